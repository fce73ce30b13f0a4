/** Leader election with real ZooKeeper: leaders, detectors, ends of candidacies. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import type { RegistryBackend } from '../../../src/base/registry-backend.js';
import type { Election } from '../../../src/platform/ha/election.js';
import { openRegistryAt } from '../../../src/platform/ha/open-registry.js';
import { ZooKeeperElection } from '../../../src/platform/ha/zookeeper-election.js';
import { ZooKeeperSession } from '../../../src/platform/ha/zookeeper-session.js';
import { type MasterInfo, masterInfo as masterSchema } from '../../../src/protocol/messages/framework.js';
import { fieldsToProtobuf } from '../../../src/protocol/protobuf/operator.js';
import { electionAt, listen, masterInfo } from './masters.js';
import { NO_ZOOKEEPER, OUTLIVES_LEADER_MS, startZooKeeper, type ZooKeeperServers } from './zookeeper-servers.js';

/** It ends a hang. It is for a whole suite, which starts several Java machines. */
const LIMIT = { timeout: 300_000 };

describe('election by ZooKeeper', { skip: NO_ZOOKEEPER, ...LIMIT }, () => {
  let servers: ZooKeeperServers;
  let paths = 0;
  const closers: (() => Promise<void>)[] = [];
  const newUrl = (credentials?: string): string => servers.url(`/test/${++paths}`, credentials);

  before(async () => {
    servers = await startZooKeeper(1);
  });
  after(async () => {
    for (const close of closers.reverse()) await close();
    await servers?.close();
  });

  async function election(url: string, timeoutMs?: number): ReturnType<typeof electionAt> {
    const made = await electionAt(url, timeoutMs);
    closers.push(() => made.close());
    return made;
  }

  function session(url: string, timeoutMs = 1000): ZooKeeperSession {
    const made = new ZooKeeperSession({ url: parseEnsembleUrl(url, 'url'), timeoutMs });
    closers.push(() => made.close());
    return made;
  }

  test('[E2] [E3] [E12] the first candidate leads, then the next takes over; detectors see each', async () => {
    const url = newUrl();
    const [one, two, watcher] = [await election(url), await election(url), await election(url)];
    const leaders = listen(watcher);
    await leaders.until(null);
    const first = await one.contend(masterInfo(1));
    await leaders.until('id-1');
    const second = await two.contend(masterInfo(2));
    const otherLeaders = listen(two);
    await otherLeaders.until('id-1');
    assert.ok(first.isCertain() && second.isCertain());
    assert.deepEqual((await watcher.candidates!()).map(({ id }) => id).sort(), ['id-1', 'id-2']);
    await first.withdraw();
    assert.match(await first.lost, /withdrawn/);
    assert.equal(first.isCertain(), false);
    await Promise.all([leaders.until('id-2'), otherLeaders.until('id-2')]);
    await two.close();
    await leaders.until(null);
    assert.deepEqual(leaders.ids, [null, 'id-1', 'id-2', null]);
  });

  test('[E6] [E7] [E9] the znode has the format of Mesos, so its clients find the leader', async () => {
    const url = newUrl();
    const { path } = parseEnsembleUrl(url, 'url');
    const zk = session(url);
    await zk.ensurePath(`${path}/log_replicas`);
    await zk.ensurePath(`${path}/registry`);
    const master = await election(url);
    await master.contend(masterInfo(7));
    const names = (await zk.children(path))!;
    // PyMesos takes the lowest name except log_replicas.
    const least = names.filter((name) => name !== 'log_replicas').sort()[0]!;
    assert.match(least, /^json\.info_\d{10}$/);
    const { data, stat } = (await zk.read(`${path}/${least}`))!;
    assert.notEqual(stat.owner, null, 'it ends with the session');
    const json = JSON.parse(String(data)) as Record<string, unknown>;
    const address = { hostname: 'm7', ip: '10.0.0.7', port: 5050 };
    assert.deepEqual(json['address'], address);
    assert.deepEqual(
      [json['id'], json['ip'], json['port'], json['pid'], json['hostname'], json['version'], json['capabilities']],
      ['id-7', 0x0700000a, 5050, 'master@10.0.0.7:5050', 'm7', '1.11.0', [{ type: 'AGENT_UPDATE' }]],
    );
  });

  test('[E8] older formats of the entry are supported: protobuf, and the text of a pid', async () => {
    const url = newUrl();
    const { path } = parseEnsembleUrl(url, 'url');
    const zk = session(url);
    await zk.ensurePath(path);
    const leaders = listen(await election(url));
    const data = fieldsToProtobuf(masterSchema, masterInfo(3));
    const old = await zk.create(`${path}/info_`, data, { ephemeral: true, sequential: true });
    await leaders.until('id-3');
    await zk.create(`${path}/0000000009`, Buffer.from('master@10.0.0.9:5051'), { ephemeral: true });
    await zk.remove(old, -1);
    await leaders.until('');
    const other = await election(url);
    const leader = await new Promise<MasterInfo | null>((resolve) => other.watch(resolve));
    assert.deepEqual(leader?.address, { ip: '10.0.0.9', port: 5051, hostname: '10.0.0.9' });
  });

  test('with an invalid entry there is no leader, until it is removed', async () => {
    const url = newUrl();
    const { path } = parseEnsembleUrl(url, 'url');
    const zk = session(url);
    await zk.ensurePath(path);
    const bad = await zk.create(`${path}/json.info_`, Buffer.from('{'), { ephemeral: true, sequential: true });
    const leaders = listen(await election(url));
    await leaders.until(null);
    const candidate = await (await election(url)).contend(masterInfo(1));
    await zk.remove(bad, -1);
    await leaders.until('id-1');
    assert.ok(candidate.isCertain());
  });

  test('[E11] a candidacy ends when its znode is removed', async () => {
    const url = newUrl();
    const { path } = parseEnsembleUrl(url, 'url');
    const candidacy = await (await election(url)).contend(masterInfo(1));
    const zk = session(url);
    const [name] = (await zk.children(path))!;
    await zk.remove(`${path}/${name}`, -1);
    assert.match(await candidacy.lost, /was removed/);
    assert.equal(candidacy.isCertain(), false);
  });

  test('[E14] with digest credentials the owner has full access and others can only read', async () => {
    const url = newUrl('boss:secret');
    const { path } = parseEnsembleUrl(url, 'url');
    const master = await election(url);
    await master.contend(masterInfo(1));
    const world = session(servers.url(path));
    const leaders = listen(await election(servers.url(path)));
    await leaders.until('id-1');
    const [name] = (await world.children(path))!;
    await assert.rejects(world.write(`${path}/${name}`, Buffer.from('x'), -1), { code: 'FORBIDDEN' });
    await assert.rejects(world.create(`${path}/json.info_0000000000`, Buffer.from('x')), { code: 'FORBIDDEN' });
    const wrong = await election(servers.url(path, 'boss:guess'));
    await assert.rejects(wrong.contend(masterInfo(2)), { code: 'FORBIDDEN' });
    const owner = session(url);
    await owner.write(`${path}/${name}`, Buffer.from('x'), -1);
  });

  test('[E14] with digest credentials, others cannot read the registry, also if it was open before', async () => {
    const url = newUrl('boss:secret');
    const { path } = parseEnsembleUrl(url, 'url');
    const world = session(servers.url(path));
    const openRegistry = (at: string): Promise<RegistryBackend> =>
      openRegistryAt({ url: parseEnsembleUrl(at, 'url'), timeoutMs: 30_000, log: () => undefined });
    const isReadable = async (): Promise<boolean> => {
      const names = (await world.children(`${path}/registry`).catch(() => null)) ?? ['head'];
      const read = (name: string): Promise<boolean> =>
        world.read(`${path}/registry/${name}`).then(
          (found) => found !== null,
          () => false,
        );
      return (await Promise.all(names.map(read))).includes(true);
    };
    const former = await openRegistry(servers.url(path));
    await former.commit(0, [['a', Buffer.from('1')]]);
    await former.close();
    assert.ok(await isReadable());
    const registry = await openRegistry(url);
    assert.equal((await registry.load())?.version, 1);
    assert.ok(!(await isReadable()));
    await registry.commit(1, [['b', Buffer.from('2')]]);
    await registry.close();
    assert.ok(!(await isReadable()));
    const again = await openRegistry(url);
    assert.deepEqual((await again.load())?.entries.map(([key]) => key).sort(), ['a', 'b']);
    await again.close();
  });

  test('a master that contends twice in one session has one znode', async () => {
    const url = newUrl();
    const { path } = parseEnsembleUrl(url, 'url');
    const made = new ZooKeeperElection({
      url: parseEnsembleUrl(url, 'url'),
      sessionTimeoutMs: 1000,
      log: () => undefined,
    });
    closers.push(() => made.close());
    await made.contend(masterInfo(1));
    await made.contend(masterInfo(1));
    assert.equal((await made.session.children(path))!.length, 1);
  });
});

describe('faults of ZooKeeper', { skip: NO_ZOOKEEPER, ...LIMIT }, () => {
  test('[E10] sessions expire by the local clock while no server is reachable; a new session continues', async () => {
    const servers = await startZooKeeper(1);
    const one = await electionAt(servers.url('/mete'), 1000);
    const watcher = await electionAt(servers.url('/mete'), 1000);
    try {
      const candidacy = await one.contend(masterInfo(1));
      const leaders = listen(watcher);
      await leaders.until('id-1');
      await servers.servers[0]!.kill();
      assert.match(await candidacy.lost, /no server has responded/);
      assert.equal(candidacy.isCertain(), false);
      await leaders.until(null);
      await servers.servers[0]!.start();
      const again = await one.contend(masterInfo(2));
      await leaders.until('id-2');
      assert.ok(again.isCertain());
    } finally {
      await Promise.all([one.close(), watcher.close()]);
      await servers.close();
    }
  });

  test('the session moves to another server when its server is silent', async () => {
    const servers = await startZooKeeper(3);
    const zk = new ZooKeeperSession({ url: parseEnsembleUrl(servers.url('/mete'), 'url'), timeoutMs: 2000 });
    const frozen = new Set<number>();
    try {
      await zk.ensurePath('/mete/a');
      const leader = await servers.leader();
      const breaks: number[] = [];
      zk.onConnection((isConnected) => breaks.push(Number(isConnected)));
      // Suspends the followers one after the other, so one of them may be the server of the session.
      for (const server of servers.servers) {
        if (server === leader) continue;
        server.freeze();
        frozen.add(server.port);
        await zk.write('/mete/a', Buffer.from(String(server.port)), -1).catch((error: { code: string }) => {
          assert.equal(error.code, 'UNREACHABLE');
        });
        assert.ok(await zk.exists('/mete/a'), 'the session lives');
        server.thaw();
      }
    } finally {
      await zk.close();
      await servers.close();
    }
  });

  test('session and candidacy survive when the leader of the ensemble is killed', async () => {
    const servers = await startZooKeeper(3);
    const elect = (): Promise<Election> => electionAt(servers.url('/mete'), OUTLIVES_LEADER_MS);
    const elections = [await elect(), await elect()];
    const [one, watcher] = elections as [Election, Election];
    try {
      const candidacy = await one.contend(masterInfo(1));
      const leaders = listen(watcher);
      await leaders.until('id-1');
      // The server of the watcher may lag behind and first report no leader.
      const heard = leaders.ids.length;
      await (await servers.leader()).kill();
      const next = await servers.leader();
      assert.equal(await next.role(), 'leader');
      const late = await elect();
      elections.push(late);
      const candidate = await late.contend(masterInfo(2));
      assert.ok(candidacy.isCertain() && candidate.isCertain());
      assert.deepEqual(leaders.ids.slice(heard), []);
    } finally {
      await Promise.all(elections.map((election) => election.close()));
      await servers.close();
    }
  });
});
