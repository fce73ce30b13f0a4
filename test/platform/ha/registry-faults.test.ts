/**
 * Faults of registries in real ZooKeeper and etcd: a writer killed at every step, servers killed during writes,
 * corrupted and missing cells.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, test } from 'node:test';
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import type { RegistryImage } from '../../../src/base/registry-backend.js';
import { LOG_STEPS } from '../../../src/platform/ha/log-registry.js';
import { openRegistryAt } from '../../../src/platform/ha/open-registry.js';
import { ZooKeeperSession } from '../../../src/platform/ha/zookeeper-session.js';
import { readRegistry } from '../../../src/protocol/stored/registry-form.js';
import { programArguments } from '../../base/child-program.js';
import { admit, registrarOn } from '../storage/conformance.js';
import { NO_ETCD, startEtcdCluster } from './etcd-server.js';
import { NO_ZOOKEEPER, OUTLIVES_LEADER_MS, startZooKeeper } from './zookeeper-servers.js';

const CHILD = programArguments(new URL('./registry-child.ts', import.meta.url));

async function imageAt(address: string): Promise<RegistryImage | null> {
  const url = parseEnsembleUrl(address, 'url');
  const backend = await openRegistryAt({ url, timeoutMs: 30_000, log: () => undefined });
  try {
    return await backend.load();
  } finally {
    await backend.close();
  }
}

/** Returns the number of stored agents; the registry must be consistent. */
async function stored(address: string): Promise<number> {
  const image = await imageAt(address);
  if (image === null) return 0;
  const { agents } = readRegistry(image.entries, address).registry;
  assert.deepEqual(
    [...agents.keys()],
    Array.from(agents.keys(), (_, i) => `S${i}`),
  );
  assert.equal(agents.size % 2, 0, 'half of a write');
  return agents.size;
}

async function cellsAt(address: string): Promise<string[]> {
  const url = parseEnsembleUrl(address, 'url');
  const session = new ZooKeeperSession({ url, timeoutMs: 30_000 });
  try {
    return (await session.children(`${url.path}/registry`)) ?? [];
  } finally {
    await session.close();
  }
}

describe('a registry in ZooKeeper', { skip: NO_ZOOKEEPER, timeout: 240_000 }, () => {
  test('[B20] a crash at any step leaves the old or the new state, with all completed writes', async () => {
    const servers = await startZooKeeper(1);
    try {
      const address = servers.url('/mete');
      let before = 0;
      for (const step of LOG_STEPS) {
        const { signal, stdout } = spawnSync(process.execPath, [...CHILD, address, step, '2'], {
          encoding: 'utf8',
          timeout: 60_000,
        });
        assert.equal(signal, 'SIGKILL', `${step}: ${stdout}`);
        const answered = 2 * stdout.split('\n').filter((line) => line === 'stored').length;
        const after = await stored(address);
        assert.ok(after >= before + answered && after <= before + answered + 2, `${step}: ${after} of ${before}`);
        before = after;
      }
      assert.ok(before > 20);
      // Later writers remove the cells left by crashes: head, snapshot and a short log remain.
      const { registrar } = await registrarOn(
        await openRegistryAt({
          url: parseEnsembleUrl(address, 'url'),
          timeoutMs: 30_000,
          log: () => undefined,
        }),
      );
      for (let i = 0; i < 600; i++) await admit(registrar, `S${before + i}`);
      await registrar.close();
      assert.equal(await stored(address), before + 600);
      const cells = await cellsAt(address);
      const snapshots = new Set(cells.filter((name) => name.startsWith('snap')).map((name) => name.split('-')[1]));
      assert.equal(snapshots.size, 1, cells.join(' '));
      assert.ok(cells.length < 520, `${cells.length} cells`);
    } finally {
      await servers.close();
    }
  });

  test('[E19] equivalent of the replicated log: killed servers lose no completed write and repeat none', async () => {
    const servers = await startZooKeeper(3);
    try {
      const url = parseEnsembleUrl(servers.url('/mete'), 'url');
      const backend = await openRegistryAt({ url, timeoutMs: OUTLIVES_LEADER_MS, log: () => undefined });
      const { registrar, failures } = await registrarOn(backend);
      let answered = 0;
      let asked = 0;
      const ask = (count: number): Promise<unknown> => {
        const names = Array.from({ length: count }, () => `S${asked++}`);
        return Promise.all(names.map(async (name) => assert.equal(await admit(registrar, name), true, name)));
      };
      for (let round = 0; round < 3; round++) {
        const writing = (async () => {
          for (let i = 0; i < 100; i++) await ask(2).then(() => (answered += 2));
        })();
        const leader = await servers.leader();
        await leader.kill();
        await writing;
        await leader.start();
      }
      assert.deepEqual([answered, failures], [600, []]);
      await registrar.close();
      assert.equal(await stored(servers.url('/mete')), 600);
    } finally {
      await servers.close();
    }
  });

  test('[E20] equivalent of the quorum: one server of three stores nothing, two have all writes', async () => {
    const servers = await startZooKeeper(3);
    try {
      const url = parseEnsembleUrl(servers.url('/mete'), 'url');
      const backend = await openRegistryAt({ url, timeoutMs: 10_000, log: () => undefined });
      const { registrar } = await registrarOn(backend);
      const names = ['S0', 'S1', 'S2'];
      for (const name of names) assert.equal(await admit(registrar, name), true);
      const [first, second] = servers.servers;
      await Promise.all([first!.kill(), second!.kill()]);
      await assert.rejects(admit(registrar, 'S3'), { code: 'REGISTRY_UNAVAILABLE' });
      await second!.start();
      const image = await imageAt(servers.url('/mete'));
      const { agents } = readRegistry(image!.entries, 'ZooKeeper').registry;
      // A write that was not completed may have been stored.
      assert.deepEqual([...agents.keys()].slice(0, names.length), names);
    } finally {
      await servers.close();
    }
  });

  test('missing or corrupted cells are reported by name', async () => {
    const servers = await startZooKeeper(1);
    try {
      const address = servers.url('/mete');
      const url = parseEnsembleUrl(address, 'url');
      const { registrar } = await registrarOn(await openRegistryAt({ url, timeoutMs: 30_000, log: () => undefined }));
      await admit(registrar, 'S0');
      await registrar.close();
      const session = new ZooKeeperSession({ url, timeoutMs: 30_000 });
      const at = (name: string): string => `${url.path}/registry/${name}`;
      const change = async (name: string, data: Uint8Array): Promise<void> => {
        const before = (await session.read(at(name)))!.data;
        await session.write(at(name), data, -1);
        await assert.rejects(stored(address), /REGISTRY_CORRUPT|REGISTRY_TOO_NEW/);
        await session.write(at(name), before, -1);
        assert.equal((await imageAt(address))?.version, 2);
      };
      const log = (await session.read(at('log-2-0')))!.data;
      await change('log-2-0', log.subarray(0, log.length - 3));
      await change('log-2-0', Buffer.concat([log.subarray(0, -1), Buffer.from('x')]));
      await change('head', Buffer.from('{}'));
      await change('head', Buffer.from('{"layout":2}'));
      await session.remove(at('log-2-0'), -1);
      await assert.rejects(imageAt(address), /REGISTRY_CORRUPT.*log-2-0.*missing.*mete registry restore/);
      await session.remove(at('head'), -1);
      await assert.rejects(imageAt(address), /REGISTRY_CORRUPT.*head.*other entries exist/);
      await session.close();
    } finally {
      await servers.close();
    }
  });
});

describe('a registry in etcd', { skip: NO_ETCD, timeout: 240_000 }, () => {
  test('[E19, E20] equivalent of log and quorum: two servers of three keep all writes, one stores none', async () => {
    const cluster = await startEtcdCluster(3);
    try {
      const url = parseEnsembleUrl(cluster.url('/mete'), 'url');
      const open = { url, timeoutMs: 10_000, log: () => undefined };
      const { registrar, failures } = await registrarOn(await openRegistryAt(open), 'M', 20_000);
      let count = 0;
      // One of the killed servers is the leader.
      for (const server of cluster.servers) {
        await server.kill();
        for (let i = 0; i < 10; i++) assert.equal(await admit(registrar, `S${count++}`), true);
        await server.start();
      }
      assert.deepEqual(failures, []);
      const [first, second] = cluster.servers;
      await Promise.all([first!.kill(), second!.kill()]);
      await assert.rejects(admit(registrar, 'late'), { code: 'TIMED_OUT' });
      await second!.start();
      const { agents } = readRegistry((await imageAt(cluster.url('/mete')))!.entries, 'etcd').registry;
      // A write that was not completed may have been stored.
      assert.deepEqual(
        [...agents.keys()].slice(0, count),
        Array.from({ length: count }, (_, i) => `S${i}`),
      );
    } finally {
      await cluster.close();
    }
  });
});
