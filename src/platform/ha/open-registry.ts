/** Opens the registry of a URL, with its own session or that of an election. */
import type { LogFunction } from '../../base/core.js';
import { type EnsembleUrl, printEnsembleUrl } from '../../base/ensemble-url.js';
import type { RegistryBackend } from '../../base/registry-backend.js';
import type { LogRegistry } from './log-registry.js';
import type { OpenElection } from './open-election.js';
import type { SessionOptions } from './zookeeper-api.js';

/** The registry in the store of the leader election. A master whose session has expired cannot write to it. */
export async function registryOfElection(
  opened: OpenElection,
  url: EnsembleUrl,
  log: LogFunction,
): Promise<RegistryBackend> {
  const where = { path: url.path, location: printEnsembleUrl(url), log };
  if (opened.scheme === 'zk') {
    const { createZooKeeperRegistry } = await import('./zookeeper-registry.js');
    return createZooKeeperRegistry(opened.election.session, where);
  }
  const { createEtcdRegistry } = await import('./etcd-registry.js');
  return createEtcdRegistry(opened.election.client, where);
}

/** A registry with its own session, closed with it. */
export async function openRegistryAt(options: SessionOptions): Promise<LogRegistry> {
  const { url, timeoutMs, tls } = options;
  const where = { path: url.path, location: printEnsembleUrl(url) };
  if (url.scheme === 'zk') {
    const { createZooKeeperRegistry } = await import('./zookeeper-registry.js');
    const zookeeper = await import('./zookeeper-session.js');
    return createZooKeeperRegistry(new zookeeper.ZooKeeperSession(options), { ...where, ownsSession: true });
  }
  const { createEtcdRegistry } = await import('./etcd-registry.js');
  const { EtcdClient } = await import('./etcd-client.js');
  return createEtcdRegistry(new EtcdClient(url, timeoutMs, tls), { ...where, ownsClient: true });
}
