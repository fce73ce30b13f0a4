/** Waits until the tasks that run, and what mete says about them, are what the users have asked for. */
import { TEAM } from './access.js';
import { signal } from './cluster.js';
import { type Batch, SERVICES } from './model.js';
import { type Problem, usedAllowances } from './promises.js';
import { expectStatus, type World } from './world.js';

/** A version cannot run if an instance fails so often without a fault. */
const MAX_FAILURES = 3;

/** Compares the processes of a service with the model. */
function processProblem({ model }: World, name: string): Problem {
  const service = model.services.get(name);
  if (service?.isListed === false) return null;

  const count = service === undefined || service.isStopped ? 0 : service.count;
  const wanted = Array.from({ length: count }, (_, index) => `${index}: release ${service!.release.id}`);
  const actual = model.running(name).map((run) => `${run.index}: ${run.mustEnd ? 'old ' : ''}release ${run.facts[0]}`);
  return actual.sort().join() === wanted.join() ? null : `it runs [${actual.join()}] instead of [${wanted.join()}]`;
}

export async function settleService(world: World, name: string): Promise<void> {
  const { model, judge, client } = world;
  const service = model.services.get(name);
  let fewestFailures = Infinity;

  await judge.eventually('progress', async () => {
    const job = await client.job(name);
    world.readWitness();
    const problem = processProblem(world, name);
    if (service === undefined) return job === null ? problem : `${name} should not exist, but is ${job.state}`;
    if (!service.isListed) {
      const { length } = model.running(name);
      return (job?.running ?? 0) === length ? null : `the ${length} instances of the lost ${name} are not listed`;
    }

    judge.check('lookup', job !== null, `${name} is unknown`);
    const status = `${name} is ${job.state} with ${job.healthy} healthy instances (${job.message})`;

    const failures = Math.max(0, ...job.instances.map((instance) => instance.failures));
    fewestFailures = world.faultEnd === null ? Math.min(fewestFailures, failures) : failures;
    judge.check('versions', failures < fewestFailures + MAX_FAILURES, `release ${service.release.id} fails: ${status}`);
    if (problem !== null) return `${status}; ${problem}`;

    const isUp = job.state === 'RUNNING' && job.healthy === service.count && job.running === service.count;
    const isComplete = service.isStopped ? job.state === 'STOPPED' : isUp && job.instances_total === service.count;
    if (!isComplete) return status;

    service.revisions.set(job.versions[0].revision, service.release);
    return null;
  });
  model.settled(name);
}

/** Lets each instance of a service read its files and write to its volume. The model checks the reports. */
async function inspectInstances(world: World): Promise<void> {
  const asked = SERVICES.flatMap((name) => world.model.running(name)).map((run) => ({ run, looks: run.looks }));
  for (const { run } of asked) signal(run.pid, 'SIGUSR1');

  await world.judge.eventually('progress', () => {
    world.readWitness();
    const silent = asked.find(({ run, looks }) => run.state === 'running' && run.looks === looks);
    return silent === undefined ? null : `${silent.run.job}.${silent.run.index} does not respond`;
  });
}

async function checkResults(world: World, batch: Batch): Promise<void> {
  const { model, judge, client } = world;
  const { name, owner, statuses } = batch;
  const job = await client.job(name);
  world.readWitness();

  for (const [index, status] of statuses.entries()) {
    const instance = job.instances.find((one) => one.index === index);
    const wasCutShort =
      batch.isLost &&
      instance?.state === 'FAILED' &&
      (model.runsOf(name, index).length === 0 || model.runs.some((run) => run.job === name && run.mayRepeat));
    if (wasCutShort && instance.exit_code !== status)
      return void usedAllowances.add('a lost job could not start an index');

    const isListedRight = instance?.state === (status === 0 ? 'SUCCEEDED' : 'FAILED') && instance.exit_code === status;
    const isTrue = isListedRight && model.hasFinished(name, index);
    judge.check('statuses', isTrue, `${name}.${index} exits with ${status}, but is ${JSON.stringify(instance)}`);
  }
  if (batch.isFiller || batch.isUrgent) return;

  const colleague = TEAM.find((user) => user !== owner)!;
  const hasFailed = job.instances.some(({ state }) => state === 'FAILED');
  await expectStatus(world, colleague, ['wait', name], hasFailed ? 1 : 0);

  const hasSandboxes = model.runs.every((run) => run.job !== name || !world.cleaned.has(run.host));
  if (!hasSandboxes) usedAllowances.add('output was lost with a disk');
  if (!hasSandboxes || statuses.length === 1) return;

  const output = statuses.map((_, index) => `output of ${name}.${index}\n`).join('');
  await judge.eventually('lookup', async () => {
    const { status, stdout, summary } = await client.mete(colleague, ['logs', name]);
    return status === 0 && stdout === output ? null : summary;
  });
}

async function settleBatch(world: World, batch: Batch): Promise<void> {
  const { judge, client } = world;
  const { name, after } = batch;
  if (batch.isCancelled) {
    await judge.eventually('statuses', async () => {
      const job = await client.job(name);
      return job?.state === 'STOPPED' ? null : `${name} was stopped, but is ${job?.state}`;
    });
    batch.hasEnded = true;
    return;
  }

  const mustWait = !batch.isLost && after !== undefined && (await client.job(after.name))?.state !== 'SUCCEEDED';
  if (mustWait) return;

  await judge.eventually(batch.isUrgent ? 'priority' : 'progress', async () => {
    const job = await client.job(name);
    judge.check('lookup', job !== null, `${name} is unknown`);
    return ['SUCCEEDED', 'FAILED'].includes(job.state) ? null : `${name} is ${job.state} (${job.message})`;
  });

  await checkResults(world, batch);
  batch.hasEnded = true;
}

/** A schedule has no run that is overdue, and its last run has really happened. */
async function settleSchedule({ judge, client, model }: World, { name }: Batch): Promise<void> {
  await judge.eventually('progress', async () => {
    const { state, next_run: next, last_run: last, message } = await client.job(name);
    if (state !== 'SCHEDULED' || next < Date.now() / 1000) return `${name} is ${state}, due at ${next} (${message})`;
    if (last === null) return null;

    const hasRun = model.runsOf(name, 0).some((run) => run.state === 'done' && Number(run.facts[0]) === last.scheduled);
    return hasRun && last.state === 'SUCCEEDED' ? null : `the last run of ${name} is ${JSON.stringify(last)}`;
  });
}

export async function settle(world: World): Promise<void> {
  await Promise.all(SERVICES.map((name) => settleService(world, name)));

  for (const batch of world.model.batches.values()) {
    if (batch.isGated || batch.hasEnded || batch.isForgotten) continue;
    await (batch.isScheduled ? settleSchedule(world, batch) : settleBatch(world, batch));
  }
  await inspectInstances(world);
}
