/** The variants of steps in which machines do not return, and no operator acts. Such a step ends its play. */
import { OPERATOR } from './access.js';
import type { Machine } from './cluster.js';
import { cut } from './network-steps.js';
import { undrain } from './operator-steps.js';
import { checkOutage, type Loss, startExposedJobs } from './outage.js';
import type { FinalKind } from './plan.js';
import { Postgres } from './postgres.js';
import { Random } from './random.js';
import { ensureStandby, leaderProblem, powerOff, registered, restartAgent, startLeader } from './servers.js';
import { succeed, type World } from './world.js';

/** Takes the agents in the order in which it loses them. */
type Fault = (world: World, agents: readonly [Machine, Machine, Machine], random: Random) => Loss | Promise<Loss>;

const FAULTS: Record<FinalKind, Fault> = {
  async 'lose-agent-for-good'(world, [agent]) {
    await powerOff(world, agent);
    return { agents: [agent] };
  },

  /** Two machines are switched off for a change, and do not boot. */
  async 'change-machine-for-good'(world, [first, second]) {
    await Promise.all([powerOff(world, first), powerOff(world, second)]);
    return { agents: [first, second] };
  },

  /** The agent does not start again, and its tasks run on. */
  async 'restart-agent-for-good'({ cluster, model }, [agent]) {
    model.disturbed.add(agent.host);
    await cluster.stop(agent, 'SIGTERM');
    return { agents: [agent] };
  },

  async 'drain-for-good'(world, [agent]) {
    const { id } = await registered(world, agent);
    world.model.evict(agent.host, 'drain');
    await succeed(world, OPERATOR, ['agent', 'drain', id]);

    await powerOff(world, agent);
    return { agents: [agent] };
  },

  /** All machines lose power. A master and one agent boot again. */
  async 'restart-master-for-good'(world, [first, second, survivor]) {
    const { cluster } = world;
    cluster.leader = null;
    await Promise.all(cluster.masters.map((master) => cluster.cutPower(master)));
    await Promise.all(cluster.agents.map((agent) => powerOff(world, agent)));

    await startLeader(world);
    await restartAgent(world, survivor, 'SIGKILL');
    return { agents: [first, second] };
  },

  /** The leader loses power together with an agent. */
  async 'failover-for-good'(world, [agent]) {
    const { cluster, judge } = world;
    const standby = (await ensureStandby(world))!;
    await Promise.all([cluster.cutPower(cluster.leader!), powerOff(world, agent)]);

    cluster.leader = standby;
    await judge.eventually('leader', () => leaderProblem(world, standby));
    return { agents: [agent] };
  },

  'cut-agent-for-good'(world, [agent], random) {
    cut(world, [agent], world.cluster.masters, random);
    return { agents: [agent] };
  },

  'cut-most-for-good'(world, [first, second], random) {
    cut(world, [first, second], world.cluster.masters, random);
    return { agents: [first, second], staysListed: true };
  },

  'cut-leader-for-good'(world, agents, random) {
    cut(world, agents, [world.cluster.leader!], random);
    return { agents: [], staysListed: true };
  },
};

/** With an odd seed, the machine of PostgreSQL is the first to be lost; otherwise it is spared. */
export async function takeFinalStep(world: World, kind: FinalKind, seed: number): Promise<void> {
  const { cluster, network, options } = world;
  const random = new Random(`${kind} ${seed}`);
  const postgres = options.ignored.includes('volumes') ? null : new Postgres(world);
  const home = (await postgres?.start()) ?? random.pick(cluster.agents);
  const [first, second] = random.shuffled(cluster.agents.filter((agent) => agent !== home)) as [Machine, Machine];

  await ensureStandby(world);
  await startExposedJobs(world);

  const loss = await FAULTS[kind](world, seed % 2 === 1 ? [home, first, second] : [first, second, home], random);
  world.log(`lost for good: [${loss.agents.map(({ host }) => host).join()}]`);
  await checkOutage(world, loss, postgres !== null && loss.agents.includes(home));
  if (postgres === null) return;

  // The outage has been judged. Only its own machine can show what a dead database has kept.
  postgres.checkNeverEmpty();
  if (!network.isPlugged(home.host)) {
    await restartAgent(world, home, 'SIGKILL');
    await undrain(world, home);
  }
  await postgres.checkWrites();
}
