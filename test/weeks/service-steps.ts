/** What the team does to its two services. Each step is taken by a random member. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { TEAM } from './access.js';
import { DB, type Release, type Service, SERVICES, WEB } from './model.js';
import type { SERVICE_KINDS } from './plan.js';
import { applying, newRelease, serviceJob, VOLUME } from './project.js';
import type { Random } from './random.js';
import { type Action, expectStatus, succeed, type World } from './world.js';
import { usedAllowances } from './promises.js';

const EXIT_FAILED = 1;
const EXIT_UNKNOWN = 64;
const EXIT_UNAVAILABLE = 75;

export function listedServices({ model }: World): [string, Service][] {
  return [...model.services].filter(([, { isListed }]) => isListed);
}

/** The master looks for an unknown job in the history, too. It cannot tell while the shared folder hangs. */
async function expectUnknown(world: World, args: readonly string[]): Promise<void> {
  const { status, summary } = await world.client.mete(TEAM[0], args);
  if (status === EXIT_UNKNOWN) return;

  const isExcused = status === EXIT_UNAVAILABLE && world.faultEnd !== null;
  world.judge.check('statuses', isExcused, `expected status ${EXIT_UNKNOWN}, but ${summary}`);
  usedAllowances.add('a command failed during a fault');
  await world.faultEnd;
  await expectStatus(world, TEAM[0], args, EXIT_UNKNOWN);
}

/** The listed services in random order. If there is none, the command must fail. */
async function targets(world: World, random: Random, command: string, ...args: string[]) {
  const order = random.shuffled(SERVICES);
  const listed = listedServices(world).sort(([a], [b]) => order.indexOf(a) - order.indexOf(b));
  if (listed.length === 0) await expectUnknown(world, [command, WEB, ...args]);

  return listed;
}

export async function applyServices(
  world: World,
  owner: string,
  releaseOf: (name: string) => Release,
  names: readonly string[] = SERVICES,
): Promise<void> {
  const { model } = world;
  const jobs = names.map((name) => {
    const before = model.services.get(name);
    const release = releaseOf(name);
    const count = before?.count ?? 2;
    const revisions = before?.isListed ? before.revisions : new Map();

    if (before?.release.id !== release.id || before.owner !== owner) model.steady.delete(name);
    model.services.set(name, { release, owner, count, isStopped: false, isListed: true, revisions });
    return serviceJob(world, name, release, count);
  });

  // mete may refuse a project that has a folder at the path of the volume. The user then removes that folder.
  const clash = join(releaseOf(DB).directory, VOLUME);
  if (existsSync(clash)) {
    const { status } = await world.client.mete(owner, applying(world, jobs));
    if (status === 0) return;
    rmSync(clash, { recursive: true });
  }
  await succeed(world, owner, applying(world, jobs));
}

/** After a restore, the owner of the database applies its latest file, or downgrades it, as the job's message asks. */
export async function describeDatabase(world: World): Promise<void> {
  const { client, model } = world;
  const { isDatabaseOutdated, mayNeedDowngrade } = model;
  if (!isDatabaseOutdated && !mayNeedDowngrade) return;

  const { owner, release } = model.services.get(DB)!;
  model.isDatabaseOutdated = false;
  model.mayNeedDowngrade = false;
  if (isDatabaseOutdated) await applyServices(world, owner, () => release, [DB]);
  if (!mayNeedDowngrade) return;

  const { message } = await client.job(DB);
  if (message.includes(`mete release ${DB}`)) await succeed(world, owner, ['release', DB]);
}

/** A new release. Sometimes it crashes, and the master must roll it back. */
const deploy: Action = async (world, random) => {
  const user = random.pick(TEAM);
  const crashes = random.oneIn(6);
  const release = newRelease(world, random);

  const web = world.model.services.get(WEB);
  const hasFallback = web?.isListed && !web.isStopped && world.model.steady.has(WEB);
  if (!crashes || !hasFallback) return applyServices(world, user, () => release);

  world.model.steady.delete(WEB);
  web.owner = user;
  await succeed(world, user, applying(world, [serviceJob(world, WEB, release, web.count, true)]));
  await expectStatus(world, user, ['wait', WEB], EXIT_FAILED);
};

/** The same files again. That also brings back a service that is stopped, deleted, or missing after a restore. */
const applyAgain: Action = (world, random) => {
  const { services, releases } = world.model;
  const user = random.pick(TEAM);
  const latest = releases.at(-1) ?? newRelease(world, random);
  return applyServices(world, user, (name) => services.get(name)?.release ?? latest);
};

/** The former revisions that mete lists for a service, and that the play has seen as its current one. */
export async function formerRevisions(world: World, name: string): Promise<number[]> {
  const { revisions } = world.model.services.get(name)!;
  const { versions } = await world.client.job(name);
  return versions.slice(1).flatMap(({ revision }) => (revisions.has(revision) ? [revision] : []));
}

export async function rollBackTo(world: World, user: string, name: string, revision: number): Promise<void> {
  const service = world.model.services.get(name)!;
  service.release = service.revisions.get(revision)!;
  world.model.steady.delete(name);
  await succeed(world, user, ['rollback', name, `--to=${revision}`], 'versions');
}

const rollback: Action = async (world, random) => {
  const user = random.pick(TEAM);
  for (const [name] of await targets(world, random, 'rollback')) {
    const revisions = await formerRevisions(world, name);
    if (revisions.length > 0) await rollBackTo(world, user, name, random.pick(revisions));
    else await expectStatus(world, user, ['rollback', name, '--to=999'], EXIT_UNKNOWN);
  }
};

const scale: Action = async (world, random) => {
  const user = random.pick(TEAM);
  for (const [name, service] of await targets(world, random, 'scale', '2')) {
    const count = random.pick([1, 2, 3].filter((one) => one !== service.count));
    if (count < service.count) world.model.steady.delete(name);
    if (count === 1) world.model.allowOutage(name);

    service.count = count;
    await succeed(world, user, ['scale', name, String(count)]);
  }
};

const restart: Action = async (world, random) => {
  const user = random.pick(TEAM);
  const listed = await targets(world, random, 'restart');
  if (listed.length === 0) return;

  for (const [name, service] of listed) {
    service.isStopped = false;
    world.model.steady.delete(name);
    for (const run of world.model.running(name)) run.mustEnd = true;
  }
  await succeed(world, user, ['restart', ...listed.map(([name]) => name)]);
};

/** A service whose description a restore has lost can still be ended. Returns whether there was one. */
async function endLost(world: World, user: string, command: 'stop' | 'delete'): Promise<boolean> {
  const { model, client, judge } = world;
  const service = model.services.get(WEB);
  if (service?.isListed !== false) return false;
  if (model.running(WEB).length === 0 && (await client.job(WEB)) === null) return false;

  service.isStopped = true;
  if (command === 'delete') model.services.delete(WEB);
  model.allowOutage(WEB);
  await succeed(world, user, [command, WEB]);

  await judge.eventually('progress', () => (model.running(WEB).length === 0 ? null : `the lost ${WEB} runs on`));
  return true;
}

const stop: Action = async (world, random) => {
  const user = random.pick(TEAM);
  if (await endLost(world, user, 'stop')) return;

  const [target] = await targets(world, random, 'stop');
  if (target === undefined) return;

  const [name, service] = target;
  service.isStopped = true;
  world.model.allowOutage(name);
  await succeed(world, user, ['stop', name]);
};

/** Deletes a service with its volumes, and the batch jobs that have ended. */
const remove: Action = async (world, random) => {
  const { model } = world;
  const user = random.pick(TEAM);

  const ended = [...model.batches.values()].filter((one) => one.hasEnded && !one.isDeleted && !one.isForgotten);
  for (const batch of ended) Object.assign(batch, { isDeleted: true, wasDeleted: true });
  if (ended.length > 0) await succeed(world, user, ['delete', ...ended.map(({ name }) => name)]);
  if (await endLost(world, user, 'delete')) return;

  const [name] = (await targets(world, random, 'delete'))[0] ?? [];
  if (name === undefined) return;

  model.services.delete(name);
  model.allowOutage(name);
  await succeed(world, user, ['delete', name, '--volumes']);

  world.readWitness();
  if (name === DB) model.volumes.clear();
};

export const SERVICE_STEPS: Record<(typeof SERVICE_KINDS)[number], Action> = {
  deploy,
  'apply-again': applyAgain,
  rollback,
  scale,
  restart,
  stop,
  delete: remove,
};
