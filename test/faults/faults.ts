/**
 * The faults: what is done to the cluster, and whether running tasks must survive it. A fault need not clean up;
 * `restore` heals partitions and restarts processes.
 */
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '../e2e/ground.js';
import type { FaultCluster } from './cluster.js';
import type { Service } from './service.js';

export interface Fault {
  readonly name: string;
  /** Whether running tasks and their executors survive. */
  readonly sparesTasks: boolean;
  /** The reason if it is impossible on this machine; false if it is possible. */
  readonly missing?: string | false;
  act(cluster: FaultCluster, pick: (count: number) => number): Promise<void>;
}

export const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Longer than the session timeout of masters and the ping timeout of agents. */
const PAST_SESSION_MS = 2500;

const FAKETIME = '/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1';

async function isUnreachable(cluster: FaultCluster): Promise<void> {
  const isSeen = async (): Promise<boolean> => (await cluster.state()).activated_slaves < cluster.agents.length;
  await waitFor('the agent to be missed', isSeen, () => cluster.state());
}

/** Waits until another master is the leader. */
async function isSucceeded(cluster: FaultCluster, leader: Service): Promise<void> {
  await waitFor('another leader', async () => (await cluster.leader()) !== leader);
}

/** Fills the disk of 64 MB; other processes may write at the same time. */
function fillDisk(filler: string): void {
  const piece = Buffer.alloc(4096);
  const write = (): void => {
    for (let pieces = 0; pieces < 20_000; pieces++) appendFileSync(filler, piece);
  };
  assert.throws(write, { code: 'ENOSPC' });
}

/** A leader whose session has expired exits with the reason. */
async function endsItself(leader: Service): Promise<void> {
  const code = await leader.ended();
  assert.notEqual(code, 0, `${leader.name} ended with ${code}`);
}

async function withFakedTime(cluster: FaultCluster, service: Service): Promise<void> {
  const file = join(cluster.ground.directory, 'clock');
  writeFileSync(file, '+0');
  await service.kill('SIGKILL');
  await service.start({
    LD_PRELOAD: FAKETIME,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_CACHE_DURATION: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    FAKETIME_DONT_RESET: '1',
  });
  for (const offset of ['+1d', '-1d', '+0']) {
    writeFileSync(file, offset);
    await pause(1500);
    assert.ok(service.isRunning, `${service.name} ended when the clock jumped by ${offset}: ${service.words()}`);
  }
  await service.kill('SIGKILL');
}

const anyAgent = (cluster: FaultCluster, pick: (count: number) => number): Service =>
  cluster.agents[pick(cluster.agents.length)]!;
const addressesOf = (services: readonly Service[]): string[] => services.map(({ host }) => host.address);

const FAULTS: readonly Fault[] = [
  {
    name: 'the leading master is killed',
    sparesTasks: true,
    act: async (cluster) => (await cluster.leader()).kill(),
  },
  {
    name: 'the leading master is frozen until its session has ended, and wakes',
    sparesTasks: true,
    act: async (cluster) => {
      const leader = await cluster.leader();
      leader.freeze();
      await isSucceeded(cluster, leader);
      leader.thaw();
      await endsItself(leader);
    },
  },
  {
    name: 'the leading master is cut off from ZooKeeper, but not from the agents',
    sparesTasks: true,
    act: async (cluster) => {
      const leader = await cluster.leader();
      leader.host.cutFromPorts(cluster.network.address, cluster.zooKeeperPorts);
      await endsItself(leader);
      await isSucceeded(cluster, leader);
    },
  },
  {
    name: 'the leading master is cut off from all hosts',
    sparesTasks: true,
    act: async (cluster) => {
      const leader = await cluster.leader();
      leader.host.cutFrom([]);
      await endsItself(leader);
      await isSucceeded(cluster, leader);
    },
  },
  {
    name: 'the leader of the ZooKeeper servers is killed',
    sparesTasks: true,
    act: async (cluster) => {
      await (await cluster.zooKeeper.leader()).kill();
      await cluster.zooKeeper.leader();
    },
  },
  {
    name: 'all ZooKeeper servers are frozen for longer than a session',
    sparesTasks: true,
    act: async (cluster) => {
      cluster.zooKeeper.servers.forEach((server) => server.freeze());
      await pause(PAST_SESSION_MS);
      cluster.zooKeeper.servers.forEach((server) => server.thaw());
      await cluster.zooKeeper.repair();
    },
  },
  {
    name: 'an agent is cut off from the masters for a moment',
    sparesTasks: true,
    act: async (cluster, pick) => {
      const agent = anyAgent(cluster, pick);
      agent.host.cutFrom(addressesOf(cluster.masters));
      await pause(800);
    },
  },
  {
    name: 'an agent is cut off from the masters until it is unreachable',
    sparesTasks: true,
    act: async (cluster, pick) => {
      anyAgent(cluster, pick).host.cutFrom(addressesOf(cluster.masters));
      await isUnreachable(cluster);
    },
  },
  {
    name: 'an agent is cut off from all hosts until it is unreachable, while the leader is killed',
    sparesTasks: true,
    act: async (cluster, pick) => {
      anyAgent(cluster, pick).host.cutFrom([]);
      await (await cluster.leader()).kill();
      await isUnreachable(cluster);
    },
  },
  {
    name: 'an agent is killed',
    sparesTasks: true,
    act: async (cluster, pick) => anyAgent(cluster, pick).kill(),
  },
  {
    name: 'an agent is killed together with the leading master',
    sparesTasks: true,
    act: async (cluster, pick) => {
      await Promise.all([anyAgent(cluster, pick).kill(), (await cluster.leader()).kill()]);
    },
  },
  {
    name: 'an agent is frozen until it is unreachable, and wakes',
    sparesTasks: true,
    act: async (cluster, pick) => {
      const agent = anyAgent(cluster, pick);
      agent.freeze();
      await isUnreachable(cluster);
      agent.thaw();
    },
  },
  {
    name: 'an executor is killed',
    sparesTasks: false,
    act: async (cluster, pick) => {
      const executors = cluster.executors();
      process.kill(executors[pick(executors.length)]!.pid, 'SIGKILL');
      await pause(200);
    },
  },
  {
    name: 'an executor is killed while its agent is down',
    sparesTasks: false,
    act: async (cluster, pick) => {
      const executors = cluster.executors();
      const { pid, agent } = executors[pick(executors.length)]!;
      await agent.kill();
      process.kill(pid, 'SIGKILL');
    },
  },
  {
    name: "an agent's disk is full",
    sparesTasks: true,
    act: async (cluster, pick) => {
      const agent = anyAgent(cluster, pick);
      const filler = join(agent.workDir, 'filler');
      fillDisk(filler);
      await pause(PAST_SESSION_MS);
      if (existsSync(filler)) rmSync(filler);
      assert.ok(agent.isRunning, agent.words());
    },
  },
  {
    name: 'the clock of an agent jumps by a day, forth and back',
    sparesTasks: true,
    missing: existsSync(FAKETIME) ? false : 'libfaketime is not installed',
    act: (cluster, pick) => withFakedTime(cluster, anyAgent(cluster, pick)),
  },
  {
    name: 'the clock of a master jumps by a day, forth and back',
    sparesTasks: true,
    missing: existsSync(FAKETIME) ? false : 'libfaketime is not installed',
    act: async (cluster) => withFakedTime(cluster, await cluster.leader()),
  },
  {
    name: 'everything is restarted, one after the other',
    sparesTasks: true,
    act: async (cluster) => {
      for (const service of [...cluster.masters, ...cluster.agents]) {
        await service.kill('SIGTERM');
        await service.start();
        await cluster.leader();
      }
      for (const server of cluster.zooKeeper.servers) {
        await server.kill('SIGTERM');
        await server.start();
      }
    },
  },
];

/** All faults. */
export function allFaults(): readonly Fault[] {
  return FAULTS;
}
