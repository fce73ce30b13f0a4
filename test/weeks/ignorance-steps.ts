/**
 * The masters lose all jobs: their registry is empty, or the restored backup is older than the first job. No agent
 * reports before the team has submitted other work. The agent of a volume reports last; with an odd seed, never.
 */
import { OPERATOR, TEAM } from './access.js';
import { listedRuns } from './audit.js';
import type { Machine } from './cluster.js';
import { DB, MARK, SERVICES, WEB } from './model.js';
import { cut } from './network-steps.js';
import { backup, restoreFile } from './operator-steps.js';
import type { IgnoranceKind } from './plan.js';
import { applying, batchJob } from './project.js';
import { Random } from './random.js';
import { powerOff, registered, startLeader, stopMasters } from './servers.js';
import { applyServices } from './service-steps.js';
import { settle } from './settle.js';
import { succeed, type World } from './world.js';

/** REQUIRES: the first backup of the play has no jobs. */
export async function loseJobs(world: World, kind: IgnoranceKind): Promise<void> {
  const { cluster, backups, model } = world;

  await stopMasters(world, 'SIGKILL');
  await cluster.eraseRegistry();
  if (kind === 'empty-backup') await restoreFile(world, backups[0]!.file);

  for (const batch of model.batches.values()) batch.isForgotten = true;
  for (const run of SERVICES.flatMap((name) => model.running(name))) model.kept.add(run);
  await startLeader(world);
}

/** Its job gets a framework and a number, before the master knows those of the running services. */
async function submitOtherWork(world: World): Promise<void> {
  const { owner } = world.model.services.get(WEB)!;
  const batch = { name: `${MARK}-meanwhile`, owner, statuses: [0] };

  world.model.batches.set(batch.name, batch);
  await succeed(world, owner, applying(world, [batchJob(world, batch)]));
}

/** Waits until the master lists the instances on all agents but this one. */
export function awaitListed(world: World, absent?: Machine): Promise<void> {
  const { client, judge, model } = world;

  return judge.eventually('ignorance', async () => {
    for (const name of SERVICES) {
      const { length } = model.running(name).filter(({ host }) => host !== absent?.host);
      if (((await client.job(name))?.running ?? 0) !== length) return `${name} does not have its ${length} instances`;
    }

    const serving = model.running(WEB).filter(({ host }) => host !== absent?.host);
    const isListed = serving.length === 0 || (await listedRuns(world)).length === serving.length;
    return isListed ? null : `load balancers lack an instance of ${WEB}`;
  });
}

async function applyAgain(world: World, name: string): Promise<void> {
  const { owner, release } = world.model.services.get(name)!;
  await applyServices(world, owner, () => release, [name]);
}

function awaitNamed({ client, judge }: World, { host }: Machine): Promise<void> {
  return judge.eventually('ignorance', async () => {
    const { message } = await client.job(DB);
    return message.includes(host) ? null : `${DB} does not name the agent ${host} that it waits for: ${message}`;
  });
}

async function deleteWeb(world: World): Promise<void> {
  const { model } = world;

  model.services.delete(WEB);
  model.allowOutage(WEB);
  for (const run of model.running(WEB)) model.kept.delete(run);
  await succeed(world, TEAM[0], ['delete', WEB]);
}

async function giveUp(world: World, agent: Machine): Promise<void> {
  const { model } = world;

  for (const run of model.kept) if (run.host === agent.host) model.kept.delete(run);
  await powerOff(world, agent);
  for (const [index, { host }] of model.volumes) if (host === agent.host) model.volumes.delete(index);
}

export async function takeIgnoranceStep(world: World, kind: IgnoranceKind, seed: number): Promise<void> {
  const { cluster, model } = world;
  const random = new Random(seed);
  const late = cluster.agents.find(({ host }) => host === model.volumes.get(0)!.host)!;
  const others = cluster.agents.filter((agent) => agent !== late);
  const { id } = await registered(world, late);

  await backup(world, random);
  const healLate = cut(world, [late], cluster.masters, random);
  const healOthers = cut(world, others, cluster.masters, random);
  await loseJobs(world, kind);
  await submitOtherWork(world);

  healOthers();
  for (const agent of others) await registered(world, agent);
  await awaitListed(world, late);

  // Only a backup can name the agent.
  if (kind === 'empty-backup') {
    await applyAgain(world, DB);
    await awaitNamed(world, late);
  }

  if (seed % 2 === 1) {
    await giveUp(world, late);
    if (kind === 'empty-backup') await succeed(world, OPERATOR, ['agent', 'mark-gone', id]);
    for (const name of SERVICES) await applyAgain(world, name);
  } else if (kind === 'empty-backup') {
    await deleteWeb(world);
    healLate();
  } else {
    healLate();
    await awaitListed(world);

    await stopMasters(world, 'SIGTERM');
    await restoreFile(world, world.backups.at(-1)!.file);
    await startLeader(world);
  }
  await settle(world);
}
