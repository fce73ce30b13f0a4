/** Conformance tests of the registries in real ZooKeeper and etcd. */
import { after } from 'node:test';
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import { openRegistryAt } from '../../../src/platform/ha/open-registry.js';
import { conform, type TestStore } from '../storage/conformance.js';
import { NO_ETCD, startEtcd } from './etcd-server.js';
import { NO_ZOOKEEPER, startZooKeeper } from './zookeeper-servers.js';

/** Shared servers; each test has its own path. */
function storesOn(
  start: () => Promise<{ url(path: string): string; close(): Promise<void> }>,
): () => Promise<TestStore> {
  let servers: ReturnType<typeof start> | null = null;
  let stores = 0;
  after(async () => (await servers)?.close());
  return async () => {
    const url = parseEnsembleUrl((await (servers ??= start())).url(`/cluster-${stores++}/mete`), 'url');
    return {
      open: () => openRegistryAt({ url, timeoutMs: 30_000, log: () => undefined }),
      close: () => Promise.resolve(),
    };
  };
}

conform({
  name: 'zookeeper',
  allowsTwo: true,
  manyAgents: 100_000,
  skip: NO_ZOOKEEPER,
  createStore: storesOn(() => startZooKeeper(1)),
});

conform({
  name: 'etcd',
  allowsTwo: true,
  manyAgents: 20_000,
  skip: NO_ETCD,
  createStore: storesOn(() => startEtcd()),
});
