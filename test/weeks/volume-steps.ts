/**
 * Steps that give one name to two things: a second volume beside those of the database, which is a kept one, one of
 * another cluster, or an empty one; and a second one-time job.
 */
import { OPERATOR, ROLE, TEAM } from './access.js';
import type { Machine } from './cluster.js';
import { awaitListed, loseJobs } from './ignorance-steps.js';
import { leadWithWrongClock } from './machine-steps.js';
import { type Batch, DB, MARK, SERVICES } from './model.js';
import { cut } from './network-steps.js';
import { backup, OPERATOR_STEPS } from './operator-steps.js';
import type { VOLUME_KINDS } from './plan.js';
import { applying, batchJob, serviceJob, VOLUME } from './project.js';
import type { Random } from './random.js';
import { leaderProblem, registered } from './servers.js';
import { applyServices, SERVICE_STEPS } from './service-steps.js';
import { settle } from './settle.js';
import { type Action, expectStatus, succeed, type World } from './world.js';

async function runServices(world: World, random: Random): Promise<void> {
  await SERVICE_STEPS['apply-again'](world, random);
  await settle(world);
}

/** The database is deleted with its data kept. Any member's file takes that again, unless it has another size. */
const keepVolumes: Action = async (world, random) => {
  const { model, client, judge } = world;
  await runServices(world, random);
  const { release, count } = model.services.get(DB)!;

  model.services.delete(DB);
  model.allowOutage(DB);
  await succeed(world, random.pick(TEAM), ['delete', DB, '--keep-volumes']);

  const larger = { ...serviceJob(world, DB, release, count), volume: { path: VOLUME, size: '6MB' } };
  const { status, summary } = await client.mete(random.pick(TEAM), applying(world, [larger]));
  judge.check('volumes', status !== 0 && summary.includes('to keep the data'), summary);

  await applyServices(world, random.pick(TEAM), () => release, [DB]);
};

/** A machine that has run a database of the same name and role in another cluster. */
async function newStranger(world: World): Promise<Machine> {
  const { cluster, client, judge } = world;
  const master = cluster.startOtherMaster();
  await judge.eventually('leader', () => leaderProblem(world, master));
  const agent = cluster.newAgent();
  cluster.startAgent(agent, master);

  const volume = { path: VOLUME, size: '5MB' };
  const body = { name: DB, role: ROLE, restart: 'always', command: 'sleep 3600', volume };
  await client.request(TEAM[0], `/jobs/${DB}`, { to: master, method: 'POST', body });
  await judge.eventually('progress', async () => {
    const job = await client.read(TEAM[0], `/jobs/${DB}`, { to: master });
    return job?.running === 1 ? null : `the database of the other cluster does not run: ${job?.message}`;
  });

  await Promise.all([cluster.stop(master, 'SIGKILL'), cluster.stop(agent, 'SIGKILL')]);
  return agent;
}

/** The machine keeps trying during the next step. */
const foreignAgent: Action = async (world) => {
  const { cluster, client, judge } = world;
  const stranger = await newStranger(world);
  cluster.startAgent(stranger);

  await judge.eventually('identity', async () => {
    judge.check('identity', (await client.agent(stranger)) === undefined, 'an agent of another cluster has joined');
    const { conflicts = [] } = await client.read(OPERATOR, '/slaves');
    return conflicts.some(({ ip }) => ip === stranger.host) ? null : `the leader does not list ${stranger.host}`;
  });
  return { end: () => cluster.cutPower(stranger) };
};

function awaitHold({ client, judge }: World, ids: readonly string[]): Promise<void> {
  return judge.eventually('volumes', async () => {
    const { message } = await client.job(DB);
    if (!ids.every((id) => message.includes(id))) return `${DB} does not name both ${ids.join(' and ')}: ${message}`;

    const { instances } = await client.read(TEAM[0], `/services/${DB}`);
    return instances.length === 0 ? null : `${DB} has two volumes, but is listed`;
  });
}

/** The registry is lost, and the database is applied again while an agent with its data is away. */
const twoVolumes: Action = async (world, random) => {
  const { cluster, model, client, judge } = world;
  await runServices(world, random);
  const firstVolume = async (): Promise<string> => (await client.job(DB)).volumes.find(({ index }) => index === 0).id;
  const [older, data] = [await firstVolume(), model.volumes.get(0)!];
  const late = cluster.agents.find(({ host }) => host === data.host)!;

  const heal = cut(world, [late], cluster.masters, random);
  await loseJobs(world, 'empty-registry');
  for (const agent of cluster.agents) if (agent !== late) await registered(world, agent);
  await awaitListed(world, late);

  // No master knows of the data, so the index starts empty.
  const [original] = model.running(DB).filter(({ index }) => index === 0);
  original!.wasUnreachable = true;
  model.volumes.delete(0);
  const { owner, release } = model.services.get(DB)!;
  await applyServices(world, owner, () => release, [DB]);
  await judge.eventually('progress', () => (model.volumes.has(0) ? null : `${DB}.0 does not start`));
  const newer = await firstVolume();

  heal();
  await awaitHold(world, [older, newer]);
  model.volumes.set(0, data);
  await succeed(world, random.pick(TEAM), ['volume', 'use', older]);
  await awaitListed(world);

  const { stdout } = await client.mete(OPERATOR, ['volume', 'show']);
  judge.check('volumes', stdout.includes(newer), `the choice of ${older} has destroyed ${newer}`);

  model.kept.clear();
  for (const name of SERVICES) {
    const service = model.services.get(name)!;
    service.revisions.clear();
    await applyServices(world, service.owner, () => service.release, [name]);
  }
};

/** A job fails under a clock that is ahead. Other work takes its name under one that is behind, and a restore loses it. */
const reuseName: Action = async (world, random) => {
  const { model, client, judge } = world;
  const [name, owner] = [`${MARK}-reused-${model.batches.size}`, random.pick(TEAM)];

  async function run(offset: '-1d' | '+1d', statuses: readonly number[]): Promise<void> {
    await leadWithWrongClock(world, offset);
    const batch: Batch = { name, owner, statuses };
    for (const one of model.runs) if (one.job === name) one.isRequeued = true;
    model.batches.set(name, batch);
    await succeed(world, owner, applying(world, [batchJob(world, batch)]));
    await settle(world);
  }

  await run('+1d', [3, 0, 0]);
  world.backups.length = 0;
  await backup(world, random);
  await run('-1d', [0, 0]);
  await OPERATOR_STEPS.restore(world, random);

  await expectStatus(world, owner, ['wait', name], 0);
  const { stdout, summary } = await client.mete(owner, ['logs', name]);
  judge.check('lookup', stdout.match(/output of/g)?.length === 2, `${name} has two indices, but ${summary}`);
};

export const VOLUME_STEPS: Record<(typeof VOLUME_KINDS)[number], Action> = {
  'keep-volumes': keepVolumes,
  'foreign-agent': foreignAgent,
  'two-volumes': twoVolumes,
  'reuse-name': reuseName,
};
