/** Steps that take a part of the cluster out of service. It stays so during the next step. */
import { OPERATOR } from './access.js';
import type { Machine } from './cluster.js';
import { fillDisk } from './disks.js';
import { undrain } from './operator-steps.js';
import type { Random } from './random.js';
import { ensureStandby, leaderProblem, powerOff, registered, restartAgent } from './servers.js';
import { type Action, type Condition, expectStatus, succeed, type World } from './world.js';
import { usedAllowances } from './promises.js';

const NOT_FOUND_STATUS = 64;

const SHORT_MS = 5000;
/** Longer than a master waits for the pings of an agent, or for its shared folder. */
const LONG_MS = 22_000;
const LEFT_ON_AGENT_BYTES = 3_000_000;

function duration(random: Random): number {
  return random.oneIn(4) ? LONG_MS : SHORT_MS;
}

function impairAgent({ cluster, impaired }: World, random: Random): Machine {
  const agent = random.pick(cluster.agents.filter((one) => !impaired.has(one)));
  impaired.add(agent);
  return agent;
}

const drain: Action = async (world, random) => {
  const agent = impairAgent(world, random);
  const { id } = await registered(world, agent);

  world.drained.add(agent);
  world.model.evict(agent.host, 'drain');
  await succeed(world, OPERATOR, ['agent', 'drain', id]);

  world.readWitness();
  const left = world.model.running().find(({ host }) => host === agent.host);
  world.judge.check('statuses', left === undefined, `${agent.host} is called drained, but runs ${left?.job}`);
  world.model.closed.add(agent.host);

  async function end(): Promise<void> {
    await undrain(world, agent);
    world.model.evicting.delete(agent.host);
    world.drained.delete(agent);
    world.impaired.delete(agent);
  }
  return { faultMs: SHORT_MS, end };
};

/** A machine loses power. It comes back with its disk, or the operator gives it up and adds a new one. */
const loseAgent: Action = async (world, random) => {
  const { cluster, model } = world;
  const agent = impairAgent(world, random);
  const isForGood = random.oneIn(2);
  const { id } = await registered(world, agent);
  world.forgotten.delete(agent);

  await powerOff(world, agent);

  async function comeBack(): Promise<void> {
    await restartAgent(world, agent, 'SIGKILL');
    await undrain(world, agent); // a backup with its drain may have been restored meanwhile
    world.impaired.delete(agent);
  }

  async function replace(): Promise<void> {
    for (const [index, { host }] of model.volumes) if (host === agent.host) model.volumes.delete(index);
    cluster.agents.splice(cluster.agents.indexOf(agent), 1);
    world.gone.push(id);

    const successor = cluster.addAgent();
    if (world.forgotten.has(agent)) usedAllowances.add('an agent that a restore had lost was unknown');
    await expectStatus(world, OPERATOR, ['agent', 'mark-gone', id], world.forgotten.has(agent) ? NOT_FOUND_STATUS : 0);
    await registered(world, successor);
  }

  world.cleaned.add(agent.host);
  return { faultMs: duration(random), end: isForGood ? replace : comeBack };
};

function fillSharedFolder(world: World): Condition {
  const free = fillDisk(world.shared.disk, 0);
  world.isSharedFolderFull = true;

  function end(): void {
    free();
    world.isSharedFolderFull = false;
  }
  return { faultMs: SHORT_MS, blocksOperators: true, end };
}

async function fillAgent(world: World, agent: Machine): Promise<Condition> {
  const { client, judge, model } = world;
  const reportsFull = (expected: boolean): Promise<void> =>
    judge.eventually('placement', async () => {
      const isFull = Boolean((await client.agent(agent)).disk_pressure);
      return isFull === expected ? null : `the leader lists the disk of ${agent.host} as ${isFull ? 'full' : 'free'}`;
    });

  const free = fillDisk(agent.directory, LEFT_ON_AGENT_BYTES);
  world.cleaned.add(agent.host);
  model.promised = null;

  await reportsFull(true);

  // Otherwise a task may have been sent to the agent before its report.
  if (world.isSettled) model.closed.add(agent.host);

  async function end(): Promise<void> {
    model.closed.delete(agent.host);
    free();
    await reportsFull(false);
    world.impaired.delete(agent);
  }
  return { faultMs: SHORT_MS, end };
}

const fullDisk: Action = async (world, random) => {
  if (random.oneIn(3) && !world.isSharedFolderFull) return fillSharedFolder(world);
  return fillAgent(world, impairAgent(world, random));
};

/** The folder with the file store and the history hangs. The leader must answer before the hang ends. */
const hang: Action = async (world, random) => {
  const { cluster, judge } = world;

  await ensureStandby(world);
  const resume = world.shared.hang();

  async function end(): Promise<void> {
    await judge.eventually('leader', () => (cluster.leader ? leaderProblem(world, cluster.leader) : null));
    resume();
  }
  return { faultMs: duration(random), blocksOperators: true, end };
};

export const FAULT_STEPS = { drain, 'lose-agent': loseAgent, 'full-disk': fullDisk, hang };
