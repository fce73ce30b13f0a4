/**
 * Steps that cut machines from each other, while their tasks run on and users reach them. A long cut outlasts the
 * master's timeouts. Every cut lasts into the next step, and is then healed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { OPERATOR } from './access.js';
import { listedRuns } from './audit.js';
import type { Machine } from './cluster.js';
import { WEB } from './model.js';
import { BRIDGE_HOST } from './network.js';
import type { Problem, PromiseName } from './promises.js';
import type { Random } from './random.js';
import { ensureStandby, leaderProblem, poweredAgents, registered, upgradeAgents } from './servers.js';
import type { Action, Condition, World } from './world.js';

const INTO_NEXT_STEP_MS = 5000;
const FLAP_MS = 700;
const FLAPS = 3;

type Heal = () => void;

const hostsOf = (machines: readonly Machine[]): string[] => machines.map(({ host }) => host);

function lasting(heal: Heal): Condition {
  return { faultMs: INTO_NEXT_STEP_MS, blocksOperators: true, end: heal };
}

/** Drops the packets in one direction, or in both. */
export function cut(
  { network, model }: World,
  agents: readonly Machine[],
  masters: readonly Machine[],
  random: Random,
): Heal {
  for (const { host } of agents) model.disturbed.add(host);

  const up = (): Heal => network.drop(hostsOf(agents), hostsOf(masters));
  const down = (): Heal => network.drop(hostsOf(masters), hostsOf(agents));
  const heals = random.pick([[up], [down], [up, down]]).map((drop) => drop());
  return () => heals.forEach((heal) => heal());
}

/**
 * The end of the previous fault or upgrade needs the network. So a brief cut overlaps with it, and the
 * lasting one begins after it.
 */
async function overlapPrevious(world: World, agents: readonly Machine[], masters: readonly Machine[], random: Random) {
  await flap(world, agents, masters, random);
  await world.faultEnd;
  if (world.isUpgraded) await upgradeAgents(world);
  for (const agent of world.cluster.agents) await registered(world, agent);
}

async function flap(world: World, agents: readonly Machine[], masters: readonly Machine[], random: Random) {
  const heal = cut(world, agents, masters, random);
  await sleep(FLAP_MS);
  heal();
  await sleep(FLAP_MS);
}

/** The process stands still, but its kernel acknowledges packets. */
function freeze({ model }: World, { host, process: child }: Machine): Heal {
  model.disturbed.add(host);
  child!.kill('SIGSTOP');
  return () => child!.kill('SIGCONT');
}

/** Waits for `look`. Meanwhile, load balancers must keep a running instance, unless all are on the host `lost`. */
function whileListed(world: World, promise: PromiseName, look: () => Promise<Problem>, lost?: string): Promise<void> {
  const { model, judge } = world;
  let wasListed = false;

  return judge.eventually(promise, async () => {
    const problem = await look();
    if (!model.steady.has(WEB) || !model.services.get(WEB)?.isListed) return problem;

    const listed = await listedRuns(world);
    judge.check('listing', listed.length > 0 || !wasListed, `${WEB} runs, but is no longer listed`);
    wasListed ||= listed.some(({ host }) => host !== lost);
    return problem;
  });
}

async function stillRegistered({ client }: World, agents: readonly Machine[]): Promise<Problem> {
  for (const agent of agents)
    if (await client.agent(agent)) return `the silent agent ${agent.host} is still registered`;
  return null;
}

async function handoverProblem(world: World, former: Machine): Promise<Problem> {
  const { leader } = world.cluster;
  return leader === former ? `${former.host} leads without its agents` : leaderProblem(world, leader!);
}

const cutAgent: Action = async (world, random) => {
  const { masters } = world.cluster;
  const agent = random.pick(poweredAgents(world));
  const kind = random.pick(['short', 'long', 'long', 'flapping', 'frozen']);

  if (kind === 'flapping') for (let count = 0; count < FLAPS; count++) await flap(world, [agent], masters, random);
  await overlapPrevious(world, [agent], masters, random);
  const heal = kind === 'frozen' ? freeze(world, agent) : cut(world, [agent], masters, random);
  if (kind === 'long' || kind === 'frozen') {
    await whileListed(world, 'progress', () => stillRegistered(world, [agent]), agent.host);
  }
  return lasting(heal);
};

/** Two or all agents reach no master. */
const cutMost: Action = async (world, random) => {
  const { cluster } = world;
  await overlapPrevious(world, cluster.agents, cluster.masters, random);

  const leader = cluster.leader!;
  const agents = random.shuffled(cluster.agents).slice(random.below(2));
  const heal = cut(world, agents, cluster.masters, random);

  await whileListed(world, 'progress', () => stillRegistered(world, agents));
  const hasStandby = cluster.masters.some((master) => master !== leader && master.process !== null);
  if (hasStandby) await whileListed(world, 'leader', () => handoverProblem(world, leader));
  return lasting(heal);
};

/** The leader loses its agents, and sometimes etcd and the users, too. */
const cutLeader: Action = async (world, random) => {
  const { cluster, client, network } = world;
  await overlapPrevious(world, cluster.agents, [cluster.leader!], random);
  await ensureStandby(world);

  const leader = cluster.leader!;
  const heal = cut(world, cluster.agents, [leader], random);
  if (random.oneIn(3)) {
    const rejoin = network.drop([leader.host], [BRIDGE_HOST]);
    await cluster.awaitExit(leader);
    rejoin();
  }

  await whileListed(world, 'leader', () => handoverProblem(world, leader));
  await whileListed(world, 'leader', async () => {
    const { slaves } = await client.read(OPERATOR, '/slaves');
    return slaves.length === cluster.agents.length ? null : `the new leader has ${slaves.length} agents`;
  });
  return lasting(heal);
};

export const NETWORK_STEPS = { 'cut-agent': cutAgent, 'cut-most': cutMost, 'cut-leader': cutLeader };
