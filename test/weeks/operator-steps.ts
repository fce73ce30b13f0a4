/** What the operator does to the cluster, by the manual. */
import { join } from 'node:path';
import { GUEST, OPERATOR, ROLE, TEAM } from './access.js';
import type { Machine } from './cluster.js';
import type { Random } from './random.js';
import { describeDatabase } from './service-steps.js';
import {
  failOver,
  poweredAgents,
  registered,
  restartAgent,
  startLeader,
  stopMasters,
  upgradeAgents,
} from './servers.js';
import { type Action, succeed, type World } from './world.js';

function stopSignal(random: Random): NodeJS.Signals {
  return random.oneIn(3) ? 'SIGKILL' : 'SIGTERM';
}

export const backup: Action = async (world) => {
  const file = join(world.directory, `backup-${world.backups.length}.json`);
  const agents = [...world.cluster.agents];
  world.backups.push({ file, snapshot: world.model.snapshot(), agents });
  await succeed(world, OPERATOR, ['registry', 'backup', file, '--force', ...world.cluster.storageFlags], 'backups');
};

/** The registry also has the states of agents, so the operator repeats what has changed in them since the backup. */
async function correctAgents(world: World): Promise<void> {
  const { recovered_slaves: awaited, unreachable_agents: lost = [] } = await world.client.read(
    OPERATOR,
    '/slaves?search=-S',
  );
  for (const { id } of [...awaited, ...lost]) {
    if (world.gone.includes(id)) await succeed(world, OPERATOR, ['agent', 'mark-gone', id]);
  }

  for (const agent of poweredAgents(world)) await undrain(world, agent);
}

/** Puts an agent back into service, if the leader has it drained. */
export async function undrain(world: World, agent: Machine): Promise<void> {
  const { id, deactivated } = await registered(world, agent);
  world.model.closed.delete(agent.host);
  if (!deactivated) return;

  await world.judge.eventually('progress', async () => {
    const { state } = await world.client.read(OPERATOR, `/drains/${id}`);
    return state === 'DRAINING' ? `the drain of ${agent.host} does not end` : null;
  });
  await succeed(world, OPERATOR, ['agent', 'undrain', id]);
}

export function restoreFile(world: World, file: string): Promise<void> {
  return succeed(world, OPERATOR, ['registry', 'restore', file, '--force', ...world.cluster.storageFlags], 'backups');
}

/** Restores the latest backup, or sometimes an older one. */
const restore: Action = async (world, random) => {
  const { backups, cluster, model } = world;

  if (backups.length === 0) await backup(world, random);
  const { file, snapshot, agents } = random.oneIn(3) ? random.pick(backups) : backups.at(-1)!;

  await stopMasters(world, 'SIGTERM');
  await restoreFile(world, file);

  world.readWitness();
  model.restore(snapshot);
  for (const { host } of world.drained) model.closed.delete(host);
  for (const agent of cluster.agents) if (!agents.includes(agent)) world.forgotten.add(agent);

  await startLeader(world);
  await correctAgents(world);
  await describeDatabase(world);
};

const restartMaster: Action = async (world, random) => {
  await stopMasters(world, stopSignal(random));
  await startLeader(world);
};

/** Changes the password of a member, and lets the guest join or leave the team. The ACLs then name teams. */
const reload: Action = async (world, random) => {
  const { access, client, cluster, judge } = world;
  const user = random.pick(TEAM);
  const password = access.passwords.get(user)!;

  access.passwords.set(user, `${password}+`);
  access.isGuestInTeam = !access.isGuestInTeam;
  access.usesTeams = true;
  access.write();

  const servers = [...cluster.masters, ...cluster.agents].filter((machine) => machine.process !== null);
  if (random.oneIn(2)) for (const server of servers) server.process!.kill('SIGHUP');

  await judge.eventually('reloads', async () => {
    for (const to of servers) {
      const { status } = await client.request(user, '/metrics/snapshot', { to, password });
      if (status !== 401) return `${to.host} answers the former password of ${user} with status ${status}`;
    }

    const body = { jobs: [{ name: 'visit', role: ROLE, command: 'true' }], dry_run: true };
    const { status } = await client.request(GUEST, '/apply', { method: 'POST', body });
    return status === (access.isGuestInTeam ? 200 : 403) ? null : `a job of the guest gets status ${status}`;
  });
};

async function upgradeMasters(world: World): Promise<void> {
  const { cluster, options } = world;
  cluster.program = options.program;
  for (const master of cluster.masters) master.program = options.program;

  const standby = cluster.masters.find((master) => master !== cluster.leader);
  if (standby === undefined) {
    await stopMasters(world, 'SIGTERM');
    await startLeader(world);
  } else {
    await cluster.stop(standby, 'SIGTERM');
    await failOver(world, 'SIGTERM');
  }
  world.isUpgraded = true;
}

/** Masters first, then agents. The last agent keeps the former release during the next step. */
const upgrade: Action = async (world, random) => {
  if (world.isUpgraded) return upgradeAgents(world);

  await upgradeMasters(world);
  await upgradeAgents(world, random.pick(world.cluster.agents));
  return { end: () => upgradeAgents(world) };
};

export const OPERATOR_STEPS = {
  backup,
  restore,
  'restart-master': restartMaster,
  failover: (world, random) => failOver(world, stopSignal(random)),
  'restart-agent': (world, random) => restartAgent(world, random.pick(poweredAgents(world)), stopSignal(random)),
  reload,
  upgrade,
} satisfies Record<string, Action>;
