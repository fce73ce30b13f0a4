/**
 * Submissions of descriptions. All of a call are planned first, without a change. Then they are carried out in one
 * event, and so in one write, or not at all. A dry run returns the same plans.
 */
import { ownValue } from '../../base/fields.js';
import { withFields } from '../../base/with-fields.js';
import type { AppliedJob, ApplyStep } from '../../protocol/job-responses.js';
import { LIVE_FIELDS } from '../../protocol/live-fields.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { awaitedJobsOf, isRecurring, predecessorsOf } from './after.js';
import { changedFields, workHashOf } from './changed-fields.js';
import {
  badRequest,
  conflict,
  type ControllerEffects,
  expectedVersion,
  isDryRun,
  type Refusal,
  type Submission,
  UNNAMED,
} from './events.js';
import { createJob, recreateJob, startIfDue, stopJob } from './lifecycle.js';
import { nextName } from './numbers.js';
import { outputRefusal } from './output-files.js';
import { hasIndex, isBatch, isLost, isOutdated, isService } from './policies.js';
import { describeAgain } from './restore/lost-jobs.js';
import { announceRun } from './runs.js';
import { reschedule, runIfDue } from './schedule.js';
import { amend, type ControllerState, hasTasks, isIdle, isOver, type Job, latestSpecOf, roleOf } from './state.js';
import { announceLimit, keepFormerLimit } from './time-limits.js';
import { continueUpdateSoon } from './update.js';
import { changeSpec, isCompatible, nextVersion } from './versions.js';
import { keptVolumeRefusal } from './volumes/calls.js';

interface Plan {
  readonly step: ApplyStep;
  readonly spec: JobSpec;
  /** The description replaces the count of `mete scale`. */
  readonly hasCount: boolean;
  /** The job is stopped afterwards. */
  readonly isStopped: boolean;
  readonly key?: string | undefined;
}

/**
 * Returns what the call does to each job, predecessors first. It has no loop statement: V8 would compile that during a
 * large file, without the code behind it, and Node 20 would then deoptimize in every later call.
 */
export function submit(state: ControllerState, call: Submission, effects: ControllerEffects): AppliedJob[] | Refusal {
  const key = call.type === 'CREATE' ? call.key : undefined;
  const { spec: former, stopped = false } = (key === undefined ? undefined : state.byKey.get(key))?.stored ?? {};
  if (former !== undefined) {
    return [describe(state, { step: 'none', spec: former, hasCount: false, isStopped: stopped })];
  }
  const named = (spec: JobSpec): JobSpec =>
    spec.name === UNNAMED ? { ...spec, name: nextName(state.numbering) } : spec;
  const specs = inOrder(
    state,
    call.type === 'APPLY_ALL' ? call.specs : [afterNamesakes(state, call, named(call.spec))],
    call.pastResults,
  );
  if ('status' in specs) return specs;

  // A change must not drop a run that is due.
  specs.flatMap(({ name }) => state.jobs.get(name) ?? []).forEach((job) => runIfDue(state, job, effects));

  const outcomes = specs.map((spec) => planFor(state, call, spec));
  const refusal = outcomes.find((outcome) => 'status' in outcome);
  if (refusal !== undefined) return refusal;

  const plans = outcomes.filter((outcome) => 'step' in outcome).map((plan) => withFields(plan, { key }));
  const [sharedOutput] = plans.flatMap(({ step, spec }) => (step === 'none' ? null : outputRefusal(spec)) ?? []);
  if (sharedOutput !== undefined) return sharedOutput;

  const applied = plans.map((plan) => describe(state, plan));
  if (isDryRun(call)) return applied;

  plans.forEach((plan) => carryOut(state, plan, effects));
  plans.forEach(({ spec }) => passPastResults(state, state.jobs.get(spec.name)!, call, effects));
  return applied.map((one) => ({ ...one, version: state.jobs.get(one.name)?.stored.version ?? 0 }));
}

/** With `singleton`, a job waits for the end of its user's jobs with its display name. They are looked up only now. */
function afterNamesakes({ jobs }: ControllerState, call: Submission, spec: JobSpec): JobSpec {
  if (call.type !== 'CREATE' || call.singleton !== true) return spec;

  const after = { ...spec.after };
  for (const job of jobs.values()) {
    const { name, displayName = name, user } = job.stored.spec;
    const isNamesake = displayName === (spec.displayName ?? spec.name) && user === spec.user && name !== spec.name;
    if (isNamesake && !isOver(job) && (ownValue(after, name) ?? 'started') === 'started') after[name] = 'ended';
  }
  return Object.keys(after).length === 0 ? spec : { ...spec, after, afterOnce: true };
}

/** Sorts descriptions so that predecessors come first. Rejects unknown predecessors and cycles. */
function inOrder(
  state: ControllerState,
  specs: readonly JobSpec[],
  past: Submission['pastResults'],
): JobSpec[] | Refusal {
  const given = new Map<string, JobSpec>();
  for (const spec of specs) {
    if (given.has(spec.name)) return badRequest(`two jobs are called ${spec.name}; rename one of them`);
    given.set(spec.name, spec);
  }
  for (const spec of specs) {
    const known = state.jobs.get(spec.name)?.stored.inputs;
    const exists = (name: string): boolean =>
      given.has(name) || state.jobs.has(name) || ownValue(known, name) !== undefined || past?.has(name) === true;
    const missing = awaitedJobsOf(spec).find((name) => !exists(name));
    if (missing === undefined) continue;
    return conflict(`job ${spec.name}: after: there is no other job ${missing} of this principal; submit it first`);
  }
  const specOf = (name: string): JobSpec | undefined => {
    const job = state.jobs.get(name);
    return given.get(name) ?? (job === undefined ? undefined : latestSpecOf(job));
  };
  for (const spec of specs) {
    for (const { job, index } of spec.afterInstances ?? []) {
      const other = specOf(job);
      if (other === undefined || index === undefined || hasIndex(other, index)) continue;
      return badRequest(`job ${spec.name}: afterInstances: job ${job} has no index ${index}`);
    }
  }
  // Depth first, without recursion: a chain may be long.
  const sorted = new Set<JobSpec>();
  const open = new Set<JobSpec>();
  const path = [...specs].reverse();
  for (let spec = path.at(-1); spec !== undefined; spec = path.at(-1)) {
    if (open.delete(spec) || sorted.has(spec)) {
      sorted.add(spec);
      path.pop();
      continue;
    }
    open.add(spec);
    const others = awaitedJobsOf(spec).flatMap((name) => specOf(name) ?? []);
    const loop = others.find((other) => open.has(other));
    if (loop === spec) return badRequest(`job ${spec.name}: after: a job cannot wait for itself`);
    if (loop !== undefined) return badRequest(`after: jobs ${spec.name} and ${loop.name} wait for each other`);
    for (const other of others) path.push(other);
  }
  return [...sorted].filter((spec) => given.get(spec.name) === spec);
}

/** Copies the description only if it has the field: a copy loses the results that validation has cached for it. */
function withoutSuspend(spec: JobSpec): JobSpec {
  if (spec.suspend === undefined) return spec;

  const { suspend: _, ...rest } = spec;
  return rest;
}

function planFor(state: ControllerState, call: Submission, submitted: JobSpec): Plan | Refusal {
  const { suspend } = submitted;
  const given = withoutSuspend(submitted);
  const { name, timezone = 'UTC' } = given;
  if (state.timeZones(timezone) === null) {
    const reason = 'unknown time zone; use an IANA name, such as Europe/Berlin';
    return badRequest(`job ${name}: timezone ${JSON.stringify(timezone)}: ${reason}`);
  }
  const job = state.jobs.get(name);
  const version = job?.stored.version ?? 0;
  if ((expectedVersion(call, name) ?? version) !== version) {
    return conflict(`job ${name} has changed in the meantime; apply the file again`);
  }
  const hasVolumes = job?.stored.volumes !== undefined && !isLost(job.stored.spec);
  const misfit = hasVolumes ? null : keptVolumeRefusal(state, given);
  if (misfit !== null) return misfit;

  const hasCount = (given.count ?? given.indices) !== undefined || given.everyAgent === true;
  const created: Plan = { step: 'create', spec: given, hasCount, isStopped: suspend === true };
  if (job === undefined) return created;
  if (isLost(job.stored.spec)) {
    const step = stepForLost(job, given, call);
    return typeof step === 'string'
      ? { ...created, step, isStopped: created.isStopped || (step === 'describe' && job.stored.stopped === true) }
      : step;
  }

  const before = latestSpecOf(job);
  if (hasVolumes && (before.volume?.size !== given.volume?.size || before.role !== given.role)) {
    return badRequest(
      `job ${name} has volumes, so its role and volume.size are fixed; to change them, copy its data to a job of another name, or give it up with mete delete --volumes ${name}`,
    );
  }
  if (call.type === 'CREATE') {
    if (isOver(job)) return created;
    return conflict(`job ${name} exists; change it with mete apply, or end it with mete stop ${name}`);
  }
  const counted = job.stored.scaled === true && !hasCount ? { ...given, count: before.count ?? 1 } : given;
  const wanted = keepsHold(call, before, given) ? { ...counted, hold: given.hold ?? true } : counted;
  const changed = changedFields(before, wanted);
  const isSame = changed.join() === 'user' && call.type === 'APPLY_ALL' && call.withoutUser?.includes(name) === true;
  const [spec, fields] = isSame ? [before, []] : [wanted, changed];
  const isLasting = isService(before) || (isRecurring(state, before) && isRecurring(state, spec));
  // Only a file describes a state. A single description is a request to run.
  const staysStopped = call.type === 'APPLY_ALL' && job.stored.stopped === true && (isLasting || fields.length === 0);
  const isStopped = suspend ?? staysStopped;
  const runsAgain = call.type === 'APPLY' && !isLasting && isOver(job) && !isStopped;
  const step = runsAgain ? 'rerun' : stepFor(job, spec, fields, isLasting, isStopped);
  return typeof step === 'string' ? { step, spec, hasCount, isStopped } : step;
}

/** The description that a file must have to leave a job as it is. A count of `mete scale` is no part of it. */
export function appliedSpecOf(job: Job): JobSpec {
  const spec = latestSpecOf(job);
  const { count: _, ...withoutCount } = spec;
  return job.stored.scaled === true ? withoutCount : spec;
}

/** A file keeps a hold that it does not mention. Only another version ends the hold of a restored service. */
function keepsHold(call: Submission, before: JobSpec, given: JobSpec): boolean {
  const isFile = call.type === 'APPLY_ALL';
  if (!isOutdated(before)) return isFile && before.hold === true && !isService(given);

  const keepsUser = isFile && call.withoutUser?.includes(given.name) === true;
  return changedFields(before, given).every((field) => LIVE_FIELDS.has(field) || (field === 'user' && keepsUser));
}

/** A new service or schedule adopts the tasks of a lost job. As ever, an unchanged file repeats no one-time job. */
function stepForLost(job: Job, spec: JobSpec, call: Submission): ApplyStep | Refusal {
  const { spec: lost } = job.stored;
  const isSameWork = (workHashOf(lost) ?? workHashOf(spec)) === workHashOf(spec) && roleOf(job) === (spec.role ?? '*');
  const hasBegun = [...job.instances.values()].some(({ task, ended }) => (task ?? ended) !== null);
  if (isSameWork && hasBegun && isBatch(spec) && isBatch(lost) && (!isOver(job) || call.type === 'APPLY_ALL'))
    return 'describe';

  const isSameKind = !isBatch(spec) && isService(spec) === isService(lost) && roleOf(job) === (spec.role ?? '*');
  if (!hasTasks(job) || (isSameKind && job.stored.stopped !== true)) return 'create';
  return conflict(`job ${spec.name} is running with another description, which a restore has lost; stop it first`);
}

function stepFor(
  job: Job,
  spec: JobSpec,
  fields: readonly string[],
  isLasting: boolean,
  isStopped: boolean,
): ApplyStep | Refusal {
  const { spec: before, stopped } = job.stored;
  const { name } = spec;
  if (stopped === true && !isStopped) {
    return isIdle(job) ? 'rerun' : conflict(`job ${name} is stopping; apply the file again when it has ended`);
  }
  if (fields.length === 0) return 'none';
  const hasLiveDuration = isBatch(before) && !isOver(job);
  if (fields.every((field) => LIVE_FIELDS.has(field) || (field === 'duration' && hasLiveDuration))) return 'adjust';
  if (isLasting && isCompatible(before, spec)) return isService(spec) && stopped !== true ? 'roll' : 'redescribe';
  if (!hasTasks(job)) return 'rerun';
  if (isLasting) return conflict(`job ${name} is running, and would become another kind of job; stop it first`);

  const fixed = fields.filter((field) => !LIVE_FIELDS.has(field) && field !== 'duration');
  const what = fixed.length === 0 ? 'duration' : fixed.join(' and ');
  return conflict(`job ${name} is running, and its ${what} cannot change now; stop it first`);
}

function describe(state: ControllerState, { step, spec, isStopped }: Plan): AppliedJob {
  const job = state.jobs.get(spec.name);
  const before = job === undefined || step === 'create' || step === 'describe' ? null : latestSpecOf(job);
  const wasStopped = job?.stored.stopped === true;
  // The submission has passed the checks that the job fails, and gives it a new credential.
  const unblocks = before !== null && job !== undefined && job.refusal !== '' && !isOver(job) && !isStopped;
  const isSame = step === 'none' && wasStopped === isStopped && !unblocks;
  return {
    name: spec.name,
    action: before === null ? 'create' : isSame ? 'unchanged' : 'change',
    version: job?.stored.version ?? 0,
    fields: changedFields(before ?? { name: spec.name }, spec),
    before: isSame ? null : before,
    count: spec.count ?? null,
    stopped: isStopped,
    was_stopped: wasStopped,
    ...(unblocks ? { unblocks } : {}),
    step,
  };
}

function carryOut(state: ControllerState, plan: Plan, effects: ControllerEffects): void {
  const { step, spec, hasCount, isStopped } = plan;
  let job = state.jobs.get(spec.name);
  if (job === undefined || step === 'create') job = createJob(state, spec, effects, plan.key);
  else if (step === 'describe') describeAgain(state, job, spec);
  else if (step === 'rerun') job = recreateJob(state, job, spec, effects);
  else if (step === 'adjust') adjust(state, job, spec, effects);
  else if (step === 'redescribe') redescribe(state, job, spec, effects);
  else if (step === 'roll') roll(state, job, spec, effects);
  // The file describes the version that a failed update has returned to.
  else if (job.stored.changeFailed === true) amend(state, job, { changeFailed: undefined, message: undefined });
  if (hasCount && job.stored.scaled === true) amend(state, job, { scaled: undefined });
  if (isStopped && job.stored.stopped !== true) stopJob(state, job);
  continueUpdateSoon(state, job, effects);
}

/** The job stores these results as its inputs, as it would have if its predecessors had been removed later. */
function passPastResults(
  state: ControllerState,
  job: Job,
  { pastResults }: Submission,
  effects: ControllerEffects,
): void {
  if (pastResults === undefined) return;

  const names = predecessorsOf(latestSpecOf(job)).filter((name) => pastResults.has(name) && !state.jobs.has(name));
  if (names.length === 0) return;

  const past = Object.fromEntries(names.map((name) => [name, { succeeded: pastResults.get(name)!, used: false }]));
  amend(state, job, { inputs: { ...past, ...job.stored.inputs } });
  startIfDue(state, job, effects);
}

/** Changes live fields. Of a service with a pending version, only the count applies to the running one. */
export function adjust(state: ControllerState, job: Job, spec: JobSpec, effects: ControllerEffects): void {
  const { spec: running, pending } = job.stored;
  const wasIdle = isIdle(job);
  // The time of a hold does not count towards the deadline of an update.
  if (isOutdated(running)) job.progressMs = state.nowMs;
  if (pending === undefined) changeSpec(state, job, spec);
  else changeSpec(state, job, spec.count === pending.count ? running : { ...running, count: spec.count ?? 1 }, spec);
  startIfDue(state, job, effects);
  if (spec.duration !== running.duration && pending === undefined) {
    keepFormerLimit(state, job, running);
    announceLimit(state, job, effects);
  }
  if (wasIdle && !isIdle(job) && !isService(spec)) announceRun(state, job, 'retry');
}

export function redescribe(state: ControllerState, job: Job, spec: JobSpec, effects: ControllerEffects): void {
  nextVersion(state, job, spec);
  changeSpec(state, job, spec);
  reschedule(state, job, effects);
  // A follower that has ended runs no additional instances on a result that it has used.
  if (!isIdle(job)) startIfDue(state, job, effects);
  else state.ending.add(job);
}

/** The running version stays until the predecessors of the new one have ended as it requires. */
function roll(state: ControllerState, job: Job, spec: JobSpec, effects: ControllerEffects): void {
  const running = job.stored.spec;
  if (changedFields(running, spec).every((field) => LIVE_FIELDS.has(field))) changeSpec(state, job, spec);
  else changeSpec(state, job, running, spec);
  if (job.isHeld && job.stored.pending !== undefined) nextVersion(state, job, spec);
  startIfDue(state, job, effects);
}
