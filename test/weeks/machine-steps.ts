/** Steps that clone a machine, or boot it with other properties. */
import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { OPERATOR } from './access.js';
import type { Machine } from './cluster.js';
import type { Random } from './random.js';
import { poweredAgents, powerOff, registered, restartAgent, startLeader, stopMasters } from './servers.js';
import { type Action, succeed, type World } from './world.js';

const CLOCK_TOLERANCE_SECONDS = 60;

/** An agent that runs the mete of the masters; if possible one with a volume. */
function pickAgent(world: World, random: Random): Machine {
  const { model, impaired, cluster } = world;
  const agents = poweredAgents(world).filter((one) => !impaired.has(one) && one.program === cluster.program);
  const withData = agents.filter((one) => [...model.volumes.values()].some(({ host }) => host === one.host));
  return random.pick(withData.length > 0 ? withData : agents);
}

/** A snapshot of a running machine. */
function copyDisk(from: Machine, to: Machine): void {
  const parts = ['meta', 'volumes'].map((name) => join(from.directory, 'state', name)).filter(existsSync);
  mkdirSync(join(to.directory, 'state'));

  from.process!.kill('SIGSTOP');
  // The files of a command may vanish meanwhile, so the status does not count.
  spawnSync('cp', ['-a', ...parts, join(to.directory, 'state')]);
  from.process!.kill('SIGCONT');
}

/** A second machine boots from the disk of an agent. With volumes, it keeps trying during the next step. */
const clone: Action = async (world, random) => {
  const { cluster, client, judge } = world;

  const original = pickAgent(world, random);
  const { id, reserved_resources_full: reserved } = await registered(world, original);
  const copy = cluster.newAgent();
  copyDisk(original, copy);
  if (!random.oneIn(3)) copy.hostname = original.host;

  // A copy without volumes joins. No task fits on it, since the other steps count on three agents.
  copy.memoryMb = JSON.stringify(reserved).includes('persistence') ? original.memoryMb : 1;
  cluster.startAgent(copy);

  let joined;
  await judge.eventually('identity', async () => {
    const { conflicts = [] } = await client.read(OPERATOR, '/slaves');
    joined = await client.agent(copy);
    return joined || conflicts.some(({ ip }) => ip === copy.host)
      ? null
      : `the leader does not list the clone ${copy.host}`;
  });
  if (joined === undefined) return { end: () => cluster.cutPower(copy) };

  judge.check('identity', joined.id !== id, `the clone ${copy.host} has taken the id of ${original.host}`);
  const hasVolumes = JSON.stringify(joined.reserved_resources_full).includes('persistence');
  judge.check('identity', !hasVolumes, `the clone ${copy.host} offers the volumes of ${original.host}`);

  await cluster.cutPower(copy);
  await succeed(world, OPERATOR, ['agent', 'mark-gone', joined.id]);
  return undefined;
};

/** A machine loses power, and boots with another size, or with another address and name. */
const changeMachine: Action = async (world, random) => {
  const { cluster, model, judge } = world;

  const agent = pickAgent(world, random);
  const { host } = agent;
  const { id } = await registered(world, agent);
  await powerOff(world, agent);

  if (random.oneIn(2)) cluster.readdress(agent);
  else agent.memoryMb += random.pick([-512, 1024]);
  for (const volume of model.volumes.values()) if (volume.host === host) volume.host = agent.host;
  world.cleaned.add(host);

  await restartAgent(world, agent, 'SIGKILL');
  judge.check('identity', (await registered(world, agent)).id === id, `${host} is back as ${agent.host} with a new id`);
};

/** Gives the next server of a machine a clock that is a day off. Returns a function that corrects it, as NTP does. */
function skewClock(machine: Machine, offset: string): () => void {
  const file = `${machine.directory}.clock`;
  writeFileSync(file, offset);
  machine.env = {
    LD_PRELOAD: execFileSync('faketime', ['-m', '-f', '+0', 'printenv', 'LD_PRELOAD'], { encoding: 'utf8' }).trim(),
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_CACHE_DURATION: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    FAKETIME_FORCE_MONOTONIC_FIX: '0',
    NO_FAKE_STAT: '1',
  };

  return () => {
    writeFileSync(file, '+0');
    machine.env = {};
  };
}

/** The leader starts with a clock that is off by this time, and is then corrected. */
export async function leadWithWrongClock(world: World, offset: '-1d' | '+1d'): Promise<void> {
  const { cluster, client, judge, model } = world;

  await stopMasters(world, 'SIGTERM');
  model.promised = null;
  const correct = skewClock(cluster.masters[0]!, offset);
  await startLeader(world);
  correct();

  await judge.eventually('lookup', async () => {
    const seconds = Math.round((await client.read(OPERATOR, '/overview')).now - Date.now() / 1000);
    return Math.abs(seconds) < CLOCK_TOLERANCE_SECONDS ? null : `the leader misdates its records by ${seconds} s`;
  });
}

const wrongClock: Action = (world, random) => leadWithWrongClock(world, random.pick(['-1d', '+1d'] as const));

export const MACHINE_STEPS = { clone, 'change-machine': changeMachine, 'wrong-clock': wrongClock };
