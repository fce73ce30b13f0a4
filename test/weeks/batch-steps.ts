/** The team's batch jobs. A part of each keeps running during the next step. */
import { TEAM } from './access.js';
import { AGENT_COUNT, AGENT_CPUS } from './cluster.js';
import { type Batch, MARK, type Run } from './model.js';
import { backup } from './operator-steps.js';
import type { BATCH_KINDS } from './plan.js';
import { applying, batchJob } from './project.js';
import type { Random } from './random.js';
import { type Action, type Condition, succeed, type World } from './world.js';

/** Only one such task fits on an agent. */
const LARGE_CPUS = AGENT_CPUS / 2 + 0.1;

function addBatch({ model }: World, kind: string, fields: Omit<Batch, 'name'>): Batch {
  const batch = { name: `${MARK}-${kind}-${model.batches.size}`, ...fields };
  model.batches.set(batch.name, batch);
  return batch;
}

/** Waits until the first `gated` indices run and all others are done. The end of the condition releases them. */
async function holdAtGate({ model, judge }: World, batch: Batch, gated: number): Promise<Condition> {
  const stateOf = (index: number): Run['state'] | undefined => model.runsOf(batch.name, index).at(-1)?.state;
  await judge.eventually('progress', () => {
    const late = batch.statuses.findIndex((_, index) => stateOf(index) !== (index < gated ? 'running' : 'done'));
    return late === -1 ? null : `${batch.name}.${late} has not started`;
  });

  return { end: () => void (batch.isGated = false) };
}

function addFiller(world: World, kind: string, owner: string, count: number): Batch {
  return addBatch(world, kind, { owner, statuses: Array(count).fill(0), isGated: true, isFiller: true });
}

/** Starts a large task on each agent. */
async function fillAgents(world: World, owner: string, duration?: string): Promise<Condition> {
  // The fillers of the previous step would leave no room.
  for (const batch of world.model.batches.values()) if (batch.isFiller) batch.isGated = false;

  const filler = addFiller(world, 'filler', owner, AGENT_COUNT);
  await succeed(world, owner, applying(world, [{ ...batchJob(world, filler, AGENT_COUNT, LARGE_CPUS), duration }]));
  return holdAtGate(world, filler, AGENT_COUNT);
}

/** A wide job waits for a busy agent. A long array would fit beside the work on each agent, but must leave one out. */
async function arrayBehindPromise(world: World, owner: string): Promise<Condition> {
  const gate = await fillAgents(world, owner, '1hrs');

  const job = addFiller(world, 'wide', owner, 1);
  await succeed(world, owner, applying(world, [{ ...batchJob(world, job, 0, AGENT_CPUS - 1.1), duration: '10mins' }]));
  await world.judge.eventually('plans', async () => {
    return (await world.client.job(job.name)).promised ? null : `${job.name} has no promised start`;
  });

  const rival = addFiller(world, 'long', owner, AGENT_COUNT);
  world.model.promised = { job, rival };
  await succeed(world, owner, applying(world, [{ ...batchJob(world, rival, AGENT_COUNT, 1.15), duration: '2days' }]));

  async function end(): Promise<void> {
    job.isGated = false;
    rival.isGated = false;
    await gate.end();
  }
  return { end };
}

const array: Action = async (world, random) => {
  const owner = random.pick(TEAM);
  if (random.oneIn(3)) return arrayBehindPromise(world, owner);

  const statuses = Array.from({ length: 4 }, () => (random.oneIn(6) ? 1 + random.below(100) : 0));
  const batch = addBatch(world, 'array', { owner, statuses, isGated: true });

  await succeed(world, owner, applying(world, [batchJob(world, batch, 2)]));
  return holdAtGate(world, batch, 2);
};

const chain: Action = async (world, random) => {
  const owner = random.pick(TEAM);
  const first = addBatch(world, 'first', { owner, statuses: [random.oneIn(4) ? 3 : 0], isGated: true });
  const follower = addBatch(world, 'follower', { owner, statuses: [0], after: first });

  await succeed(world, owner, applying(world, [batchJob(world, first, 1), batchJob(world, follower)]));
  return holdAtGate(world, first, 1);
};

/** A job for every minute, which runs during the rest of the play. */
const schedule: Action = async (world, random) => {
  const owner = random.pick(TEAM);
  const batch = addBatch(world, 'schedule', { owner, statuses: [0], isScheduled: true });

  await succeed(world, owner, applying(world, [batchJob(world, batch)]));
};

/** Fills all agents, and then submits urgent work: as an array, or as single jobs. */
const urgent: Action = async (world, random) => {
  const owner = random.pick(TEAM);
  const hurried = random.pick(TEAM);
  const gate = await fillAgents(world, owner);

  const shapes = random.pick([[[0, 0]], [[0], [0]]]);
  const batches = shapes.map((shape) => addBatch(world, 'urgent', { owner: hurried, statuses: shape, isUrgent: true }));
  const jobs = batches.map((batch) => batchJob(world, batch, 0, LARGE_CPUS));
  await succeed(world, hurried, applying(world, jobs));
  return gate;
};

const gang: Action = async (world, random) => {
  const owner = random.pick(TEAM);
  const batch = addBatch(world, 'gang', { owner, statuses: [0, 0], isGated: true, isGang: true });

  await succeed(world, owner, applying(world, [batchJob(world, batch, 2)]));
  return holdAtGate(world, batch, 2);
};

/** Sometimes makes a backup, so that a later restore returns to the middle of a step. */
async function perhapsBackUp(world: World, random: Random): Promise<void> {
  if (random.oneIn(2) && world.isSettled && world.faultEnd === null) await backup(world, random);
}

/** One index of an array that has ended runs once more. */
const requeue: Action = async (world, random) => {
  const { model, judge } = world;
  const owner = random.pick(TEAM);
  const batch = addBatch(world, 'requeued', { owner, statuses: [0, 0, 0] });
  await succeed(world, owner, applying(world, [batchJob(world, batch)]));
  await succeed(world, owner, ['wait', batch.name]);
  await perhapsBackUp(world, random);

  world.readWitness();
  const runs = model.runsOf(batch.name, 1);
  runs.at(-1)!.isRequeued = true;
  await succeed(world, random.pick(TEAM), ['requeue', `${batch.name}.1`]);
  await judge.eventually('progress', () => {
    return model.runsOf(batch.name, 1).length > runs.length ? null : `${batch.name}.1 does not run again`;
  });
};

/** Stops a job that runs, and its follower, which has not begun. */
const cancel: Action = async (world, random) => {
  const owner = random.pick(TEAM);
  const first = addBatch(world, 'cancelled', { owner, statuses: [0], isGated: true });
  const follower = addBatch(world, 'unwanted', { owner, statuses: [0], after: first });
  await succeed(world, owner, applying(world, [batchJob(world, first, 1), batchJob(world, follower)]));
  await holdAtGate(world, first, 1);
  await perhapsBackUp(world, random);

  first.isGated = undefined;
  await succeed(world, random.pick(TEAM), ['stop', first.name, follower.name]);
  world.readWitness();
  first.isCancelled = true;
  follower.isCancelled = true;
};

export const BATCH_STEPS: Record<(typeof BATCH_KINDS)[number], Action> = {
  array,
  chain,
  schedule,
  urgent,
  gang,
  requeue,
  cancel,
};
