/** The program of one play, which isolate.ts starts. It takes PlayOptions as JSON, and prints an Outcome. */
import { setTimeout as sleep } from 'node:timers/promises';
import { TEAM } from './access.js';
import { audit } from './audit.js';
import { BATCH_STEPS } from './batch-steps.js';
import { AGENT_COUNT, signal } from './cluster.js';
import { FAULT_STEPS } from './fault-steps.js';
import { takeFinalStep } from './final-steps.js';
import { takeIgnoranceStep } from './ignorance-steps.js';
import { backup, OPERATOR_STEPS } from './operator-steps.js';
import { formatSteps, isFinal, isIgnorance, type Kind, type Step } from './plan.js';
import { Violation, usedAllowances } from './promises.js';
import { Random } from './random.js';
import { poweredAgents, registered, startLeader } from './servers.js';
import { formerRevisions, listedServices, rollBackTo, SERVICE_STEPS } from './service-steps.js';
import { settle, settleService } from './settle.js';
import { VOLUME_STEPS } from './volume-steps.js';
import { type Action, type Condition, createWorld, type PlayOptions, type World } from './world.js';
import { MACHINE_STEPS } from './machine-steps.js';
import { NETWORK_STEPS } from './network-steps.js';

export interface Outcome {
  /** The number of steps that have passed. */
  readonly passed: number;
  readonly allowances: readonly string[];
  /** `promise` is `error` for an exception in the play itself. */
  readonly failure: { readonly promise: string; readonly message: string } | null;
}

const ACTIONS: Record<Kind, Action> = {
  ...SERVICE_STEPS,
  ...BATCH_STEPS,
  ...OPERATOR_STEPS,
  ...FAULT_STEPS,
  ...NETWORK_STEPS,
  ...MACHINE_STEPS,
  ...VOLUME_STEPS,
};
const WITNESS_INTERVAL_MS = 100;

/** Whether the next step begins while the cluster still works on this one. */
function isHurried(world: World, step: Step, next: Step | undefined): boolean {
  if (next === undefined) return false;
  if (!world.isUpgraded) return next.kind === 'upgrade';

  // The model must know which state a backup has, and which one a restore or a user changes.
  const needsKnownState =
    next.kind in SERVICE_STEPS || next.kind in VOLUME_STEPS || next.kind === 'backup' || next.kind === 'restore';
  return !needsKnownState && new Random(`hurry ${step.seed}`).oneIn(2);
}

/** Takes a step under the condition that the previous one has left, ends that condition, and returns the new one. */
async function takeStep(world: World, step: Step, next: Step | undefined, previous: Condition | void) {
  const random = new Random(formatSteps([step]));
  const settles = !(step.kind in FAULT_STEPS || step.kind in NETWORK_STEPS) && !isHurried(world, step, next);
  const acted = ACTIONS[step.kind as Kind](world, random);
  const completed = acted.then(() => (settles ? settle(world) : undefined));

  async function endFault(fault: Condition): Promise<void> {
    await Promise.race([completed, sleep(fault.faultMs)]);

    // The operator, who also ends the fault, does one thing at a time.
    const isOfUser = step.kind in SERVICE_STEPS || step.kind in BATCH_STEPS;
    if (!isOfUser && !(step.kind in NETWORK_STEPS) && !fault.blocksOperators) await acted;

    await fault.end();
    world.log('the fault has ended');
  }

  world.faultEnd = previous?.faultMs === undefined ? null : endFault(previous);
  await Promise.all([completed, world.faultEnd]);
  if (world.faultEnd === null) await previous?.end();
  world.faultEnd = null;

  if (settles && world.isUpgraded) {
    for (const agent of poweredAgents(world)) await registered(world, agent);
    if (previous) await settle(world);
    await audit(world, random);
    world.model.disturbed.clear();
  }
  world.isSettled = settles;
  return acted;
}

/** Runs each release that the services still list. That also reads their volumes once more. */
async function runAllVersions(world: World): Promise<void> {
  const isDown = [...world.model.services.values()].some(({ isStopped, isListed }) => isStopped || !isListed);
  if (isDown) await ACTIONS['apply-again'](world, new Random(0));
  await settle(world);

  const rollbacks = listedServices(world).map(async ([name, service]) => {
    const seen = new Set([service.release.id]);
    for (const revision of await formerRevisions(world, name)) {
      const { id } = service.revisions.get(revision)!;
      if (seen.has(id)) continue;
      seen.add(id);

      await rollBackTo(world, TEAM[0], name, revision);
      await settleService(world, name);
    }
  });
  await Promise.all(rollbacks);
}

/** Passes the reports of tasks to the model, and releases the indices whose gate is open. */
function watchTasks({ readWitness, model }: World): void {
  readWitness();
  for (const { job, pid } of model.running()) {
    if (model.batches.get(job)?.isGated === false) signal(pid, 'SIGUSR2');
  }
}

let passed = 0;

function finish(failure: Outcome['failure']): never {
  console.log(JSON.stringify({ passed, failure, allowances: [...usedAllowances] }));
  process.exit();
}

function fail(error: Error): never {
  if (error instanceof Violation) finish({ promise: error.promise, message: error.message });
  finish({ promise: 'error', message: error.stack ?? String(error) });
}

async function play(options: PlayOptions): Promise<void> {
  const world = await createWorld(options, fail);
  setInterval(() => watchTasks(world), WITNESS_INTERVAL_MS);

  await startLeader(world);
  await Promise.all(Array.from({ length: AGENT_COUNT }, () => registered(world, world.cluster.addAgent())));

  // Every wait has a timeout of its own, except that for the exit of a process.
  const watchdog = setTimeout(() => fail(new Violation('progress', 'the step does not end')), 5 * options.timeoutMs);

  const last = options.steps.at(-1);
  if (last?.kind === 'empty-backup') await backup(world, new Random(0));

  let condition: Condition | void = undefined;
  const steps = options.steps.filter(({ kind }) => !isFinal(kind));
  for (const [i, step] of steps.entries()) {
    world.log(`=== ${formatSteps([step])}`);
    condition = await takeStep(world, step, steps[i + 1], condition);
    watchdog.refresh();
    passed++;
  }

  world.log('=== the end: all listed versions');
  await condition?.end();
  await runAllVersions(world);

  if (last === undefined || !isFinal(last.kind)) return;

  world.log(`=== ${formatSteps([last])}`);
  watchdog.refresh();
  await ACTIONS['apply-again'](world, new Random(0));
  await settle(world);
  if (isIgnorance(last.kind)) await takeIgnoranceStep(world, last.kind, last.seed);
  else await takeFinalStep(world, last.kind, last.seed);
  passed++;
}

process.on('uncaughtException', fail);
play(JSON.parse(process.argv[2]!)).then(() => finish(null), fail);
