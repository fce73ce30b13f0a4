/** Starts and stops masters and agents as an operator does, who waits until each is in service. */
import { OPERATOR } from './access.js';
import type { Machine } from './cluster.js';
import type { Problem } from './promises.js';
import type { World } from './world.js';

/** The leader must answer a read, and a write to the registry. */
export async function leaderProblem({ client }: World, to: Machine): Promise<Problem> {
  await client.read(OPERATOR, '/jobs?limit=1', { to });

  const body = [{ role: 'probe', weight: performance.now() }];
  const written = await client.request(OPERATOR, '/weights', { to, method: 'PUT', body });
  return written.status === 200 ? null : `a write gets status ${written.status}: ${written.body}`;
}

export async function startLeader(world: World): Promise<void> {
  const master = world.cluster.masters[0]!;
  world.cluster.startMaster(master);
  await world.judge.eventually('leader', () => leaderProblem(world, master));
  world.cluster.leader = master;
}

/** The standby is started only when a step needs it, which saves CPU time. Undefined without an election. */
export async function ensureStandby({ cluster, client, judge }: World): Promise<Machine | undefined> {
  const standby = cluster.masters.find((master) => master !== cluster.leader);
  if (standby === undefined || standby.process !== null) return standby;

  cluster.startMaster(standby);
  await judge.eventually('leader', async () => {
    const { status } = await client.request(OPERATOR, '/redirect', { to: standby });
    return status === 307 ? null : `the standby knows no leader: status ${status}`;
  });
  return standby;
}

export async function failOver(world: World, name: NodeJS.Signals): Promise<void> {
  const { cluster, judge } = world;
  await ensureStandby(world);

  // A leader without agents may have given way to the new standby.
  const standby = cluster.masters.find((master) => master !== cluster.leader)!;
  const stopped = cluster.stop(cluster.leader!, name);
  cluster.leader = standby;
  await judge.eventually('leader', () => leaderProblem(world, standby));
  await stopped;
}

export async function stopMasters({ cluster }: World, name: NodeJS.Signals): Promise<void> {
  cluster.leader = null;
  await Promise.all(cluster.masters.map((master) => cluster.stop(master, name)));
}

/** Waits until the agent is connected to the leader, and returns what the leader says about it. */
export async function registered({ client, judge, hostsById }: World, agent: Machine) {
  let listed;
  await judge.eventually('progress', async () => {
    const metrics = await client.read(OPERATOR, '/metrics/snapshot', { to: agent });
    listed = await client.agent(agent);
    return metrics['slave/registered'] === 1 && listed?.connected ? null : `the agent ${agent.host} has not registered`;
  });

  hostsById.set(listed.id, agent.host);
  return listed;
}

export function poweredAgents({ cluster }: World): Machine[] {
  return cluster.agents.filter((agent) => agent.process !== null);
}

export async function powerOff({ cluster, model, readWitness }: World, agent: Machine): Promise<void> {
  model.evict(agent.host, 'loss');
  await cluster.cutPower(agent);
  readWitness();
  model.evicting.delete(agent.host);
}

/** The agent starts with the mete of the masters. */
export async function restartAgent(world: World, agent: Machine, name: NodeJS.Signals): Promise<void> {
  world.model.disturbed.add(agent.host);
  await world.cluster.stop(agent, name);
  agent.program = world.cluster.program;
  world.cluster.startAgent(agent);
  await registered(world, agent);
}

export async function upgradeAgents(world: World, except?: Machine): Promise<void> {
  const outdated = poweredAgents(world).filter((one) => one !== except && one.program !== world.options.program);
  await Promise.all(outdated.map((agent) => restartAgent(world, agent, 'SIGTERM')));
}
