/** How a job is added, replaced, stopped and removed. */
import { defined } from '../../base/defined.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { StoredJob } from '../../protocol/stored/jobs.js';
import {
  addFollower,
  awaitedJobsOf,
  checkSoon,
  followersOf,
  inputsFor,
  isRecurring,
  obstacleFor,
  predecessorsOf,
  removeFollower,
} from './after.js';
import { changedFields } from './changed-fields.js';
import type { ControllerEffects } from './events.js';
import { noInstances, removeInstance } from './instances.js';
import { newJobId, takeNumbers } from './numbers.js';
import { newPlacement } from './placement.js';
import { beginMsOf, isLost, isService, numbersOf } from './policies.js';
import { announceRun } from './runs.js';
import { reschedule } from './schedule.js';
import { nextRun, nextSequence } from './sequence.js';
import { amend, type ControllerState, isOver, type Job, setHeld, timeOfDayMs } from './state.js';
import { matchCount, startUpdate } from './update.js';
import { changeSpec, fallbackOf, isCompatible, nextVersion } from './versions.js';

export function addJob(state: ControllerState, stored: StoredJob): Job {
  const job: Job = {
    stored,
    refusal: state.refusalOf(stored),
    versions: [],
    storedVersions: [],
    instances: new Map(),
    counts: noInstances(),
    ready: new Set(),
    queued: new Set(),
    agents: new Map(),
    healthy: 0,
    isHeld: stored.held === true,
    isEarly: beginMsOf(stored.spec) > timeOfDayMs(state),
    awaitsAgents: state.findings?.isInGrace === true || (state.findings !== null && isLost(stored.spec)),
    surge: 0,
    placement: newPlacement(),
    progressMs: state.nowMs,
    lossMs: state.nowMs,
    unplacedMs: null,
    endedMs: 0,
    crash: null,
    attempts: 0,
    isNotifying: false,
    failingMs: -Infinity,
  };
  state.jobs.set(stored.spec.name, job);
  if (stored.key !== undefined) state.byKey.set(stored.key, job);
  if (stored.number !== undefined) state.byNumber.set(stored.number, job);
  addFollower(state, job);
  return job;
}

/** Adds a job. It takes over only the counters, runs, notifications and volumes of an ended job with this name. */
export function createJob(state: ControllerState, spec: JobSpec, effects: ControllerEffects, key?: string): Job {
  const job = replace(state, spec, false, { key });
  begin(state, job, 'new-job', effects);
  return job;
}

/** Runs a job without running tasks again, perhaps with a new description. */
export function recreateJob(state: ControllerState, former: Job, spec: JobSpec, effects: ControllerEffects): Job {
  const { spec: before, stopped, wasHealthy, imageDigest, scaled, createdMs, createdSequence } = former.stored;
  const isChanged = changedFields(before, spec).length > 0;
  if (isChanged) nextVersion(state, former, spec);
  // A follower of a schedule that is resumed waits for the next run.
  const number = before.indices === spec.indices ? former.stored.number : undefined;
  const job = replace(state, spec, stopped === true && isRecurring(state, spec), { number, key: former.stored.key });
  job.versions = former.versions;
  amend(state, job, {
    scaled,
    deployedBy: former.stored.deployedBy,
    ...(isChanged ? {} : { wasHealthy, imageDigest }),
  });
  const isResumed = isCompatible(before, spec) && (isService(spec) || spec.schedule !== undefined);
  if (isResumed) amend(state, job, { createdMs, createdSequence });
  if (job.stored.wasHealthy !== true && fallbackOf(job) !== undefined) amend(state, job, { onTrial: true });
  begin(state, job, 'run', effects);
  return job;
}

interface Identity {
  /** Absent: it gets a new one. */
  readonly number?: number | undefined;
  readonly key: string | undefined;
}

/** Keeps the tasks of a lost job running until the next job adopts them: an unreachable agent reports them late. */
function awaitAdoption({ findings }: ControllerState, lost: Job): void {
  for (const { task } of lost.instances.values()) {
    if (task === null) continue;

    findings?.decided.delete(task.id);
    findings?.predating.add(task.id);
  }
}

function replace(state: ControllerState, spec: JobSpec, keepsUsed: boolean, { number, key }: Identity): Job {
  const { nowMs, principal } = state;
  const former = state.jobs.get(spec.name);
  const { revision = 0, version = 0, runs, notifications, inputs, credential } = former?.stored ?? {};
  // Other work may take the name of a lost job. It leaves the volumes on their agents.
  const hasSameVolumes = former !== undefined && spec.volume !== undefined && spec.role === former.stored.spec.role;
  const { volumes, rivalVolumes, outdatedVolumes } = hasSameVolumes ? former.stored : {};
  // The tasks of a lost job go on in the job that describes them.
  const isTakenBack = former !== undefined && isLost(former.stored.spec) && !isOver(former);
  if (isTakenBack) awaitAdoption(state, former);
  if (former !== undefined && number === undefined && !isTakenBack) archive(state, former);
  if (former !== undefined) dropJob(state, former);
  const owner = defined({ principal: principal ?? undefined, key });
  const times = { createdMs: nowMs, changedMs: nowMs };
  const job = addJob(state, { spec, ...owner, revision: revision + 1, version: version + 1, ...times });
  const first = number ?? takeNumbers(state, numbersOf(spec));
  const kept = number !== undefined || isTakenBack ? former?.stored : undefined;
  const begun = nextRun(state);
  // A schedule keeps its runs, and begins the next one when that is due.
  const keepsRun = spec.schedule !== undefined && former?.stored.spec.schedule !== undefined;
  const { runSequence, runGeneration } = keepsRun ? former.stored : begun;
  amend(state, job, {
    createdSequence: begun.runSequence,
    changedSequence: begun.runSequence,
    runSequence,
    runGeneration,
    id: kept?.id ?? newJobId(state, first),
    formerLaunch: kept?.formerLaunch,
    number: first,
    credential,
    notifications,
    volumes,
    rivalVolumes,
    outdatedVolumes,
    runs: spec.schedule === undefined ? undefined : runs,
    inputs: inputsFor(state, spec, inputs, keepsUsed),
  });
  state.byNumber.set(job.stored.number!, job);
  job.isNotifying = former?.isNotifying ?? false;
  if (former?.restarts !== undefined) job.restarts = former.restarts;
  setHeld(state, job, predecessorsOf(spec).length > 0);
  return job;
}

function begin(state: ControllerState, job: Job, beginning: 'run' | 'new-job', effects: ControllerEffects): void {
  if (job.stored.spec.schedule === undefined) announceRun(state, job, beginning);
  reschedule(state, job, effects);
  startIfDue(state, job, effects);
}

/** Starts a job, or rolls out the next version of a service, unless it still waits for other jobs. */
export function startIfDue(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const { pending, stopped } = job.stored;
  if (pending !== undefined && stopped !== true && obstacleFor(state, job) === null) {
    nextVersion(state, job, pending);
    job.stored = { ...job.stored, changedMs: state.nowMs, changedSequence: nextSequence(state) };
  }
  matchCount(state, job);
  const isNew = pending !== job.stored.pending || (job.stored.onTrial === true && !state.updating.has(job));
  if (isNew && !job.isHeld && isService(job.stored.spec)) startUpdate(state, job, effects);
}

export function stopJob(state: ControllerState, job: Job): void {
  const { pending } = job.stored;
  if (pending !== undefined) nextVersion(state, job, pending);
  changeSpec(state, job, job.stored.spec);
  if (job.stored.stopped !== true && job.stored.unmet === true) amend(state, job, { unmet: undefined });
  amend(state, job, { stopped: true, dueMs: undefined, onTrial: undefined });
  setHeld(state, job, false);
  matchCount(state, job);
  // The indices that have not run are over at once.
  for (const follower of followersOf(state, job)) checkSoon(state, follower);
}

/** A job that is removed while it waits counts as stopped. */
function archive(state: ControllerState, job: Job, isDeleted = false): void {
  const removedSequence = nextSequence(state);
  // The new fields come first. After the spread, they would give each copy a hidden class of its own in Node 20.
  const copy = { isDeleted, removedSequence, ...job, instances: new Map(job.instances), counts: { ...job.counts } };
  if (!isOver(job)) {
    copy.stored = { ...job.stored, stopped: true, changedMs: state.nowMs };
    copy.isHeld = false;
    for (const { index, phase } of job.instances.values()) {
      if (phase === 'succeeded' || phase === 'failed') continue;
      copy.instances.delete(index);
      copy.counts[phase]--;
    }
  }
  state.forgotten.push(copy);
}

export function removeJob(state: ControllerState, job: Job, isDeleted = false): void {
  archive(state, job, isDeleted);
  dropJob(state, job);
}

/** Removes a job without a record in the archive. */
export function dropJob(state: ControllerState, job: Job): void {
  const { spec, key, number } = job.stored;
  if (key !== undefined) state.byKey.delete(key);
  if (number !== undefined) state.byNumber.delete(number);
  for (const instance of [...job.instances.values()]) removeInstance(state, instance);
  removeFollower(state, job);
  state.jobs.delete(spec.name);
  state.updating.delete(job);
  state.ended.delete(job);
  state.changedJobs.delete(job);
  state.amended.delete(job);
  state.removedJobs.add(spec.name);
  if (isService(spec)) state.changedServices.add(spec.name);
  for (const follower of followersOf(state, job)) checkSoon(state, follower);
  for (const name of awaitedJobsOf(spec)) {
    const predecessor = state.jobs.get(name);
    if (predecessor !== undefined && !state.ended.has(predecessor)) state.ending.add(predecessor);
  }
}

/** Forgets a job without a write to the registry, where the job of another principal has replaced it. */
export function forgetJob(state: ControllerState, name: string): void {
  const job = state.jobs.get(name);
  if (job !== undefined) removeJob(state, job);
  state.removedJobs.delete(name);
}
