/** The calls of users. A change takes effect at once, and is answered when it is stored. */
import type { JobSpec } from '../../protocol/messages/job.js';
import type { StoredJob } from '../../protocol/stored/jobs.js';
import { followersOf } from './after.js';
import { changedFields } from './changed-fields.js';
import { countFault } from './check-job.js';
import type { ControllerEffects, JobCall, JobCalled } from './events.js';
import { needsOf } from './needs.js';
import { countOf, isService } from './policies.js';
import { changeRun, reschedule, runIfDue, startRun } from './schedule.js';
import {
  amend, type ControllerState, forgetTask, isBetweenRuns, isIdle, isOver, type Job, lastRunOf, PHASES, type Phase,
  removeInstance, setPhase,
} from './state.js';
import { stateDemandSoon } from './launch.js';
import { continueUpdateSoon, matchCount, rollBack, startUpdate } from './update.js';

/** Jobs that have ended are kept up to this number; then the oldest ones are removed. */
const MAX_ENDED_JOBS = 1000;

/** Why a call is rejected. */
export interface Refusal {
  readonly status: 400 | 404 | 409;
  readonly message: string;
}

function conflict(message: string): Refusal {
  return { status: 409, message };
}

export function handleCall(state: ControllerState, event: JobCalled, effects: ControllerEffects): void {
  const { request, call } = event;
  const isSubmission = call.type === 'CREATE' || call.type === 'APPLY';
  const name = isSubmission ? call.spec.name : call.name;
  const before = state.jobs.get(name);
  if (before !== undefined) runIfDue(state, before, effects); // a change must not drop a run that is due
  const refusal = isSubmission ? submit(state, call, effects) : change(state, call, effects);
  if (before !== undefined) continueUpdateSoon(state, before, effects);
  if (refusal !== null) {
    effects.push({ type: 'AnswerJobCall', request, name, ...refusal });
    return;
  }
  const job = state.jobs.get(name);
  const { credential = isSubmission ? undefined : before?.stored.credential } = event;
  if (job !== undefined && job.stored.credential !== credential) amend(state, job, { credential });
  state.continuations.push({ type: 'answer', request, name });
}

/** Forgets a job without a write to the registry, where the job of another principal has replaced it. */
export function forgetJob(state: ControllerState, name: string): void {
  const job = state.jobs.get(name);
  if (job !== undefined) removeJob(state, job);
  state.removedJobs.delete(name);
}

type Submission = Extract<JobCall, { type: 'CREATE' | 'APPLY' }>;

function submit(state: ControllerState, call: Submission, effects: ControllerEffects): Refusal | null {
  const { spec } = call;
  const { name, after = {}, timezone = 'UTC' } = spec;
  if (state.timeZones(timezone) === null) {
    const message = `timezone ${JSON.stringify(timezone)}: unknown time zone; use an IANA name, such as Europe/Berlin`;
    return { status: 400, message };
  }
  const job = state.jobs.get(name);
  const missing = Object.keys(after).find((other) => !state.jobs.has(other) || other === name);
  if (missing !== undefined) return conflict(`after: there is no other job ${missing}; submit it first`);
  if (call.type === 'APPLY' && call.version !== undefined && call.version !== (job?.stored.version ?? 0)) {
    return conflict(`job ${name} has changed in the meantime; apply the file again`);
  }
  if (job === undefined || isOver(job)) {
    createJob(state, spec, job, effects);
    return null;
  }
  if (call.type === 'CREATE') {
    return conflict(`job ${name} exists; change it with mete apply, or end it with mete stop ${name}`);
  }
  if (spec.schedule === undefined && isBetweenRuns(job)) {
    createJob(state, spec, job, effects);
    return null;
  }
  return modify(state, job, spec, effects);
}

/** Replaces a job with this name that has ended. Its versions, revisions, runs and notifications go on. */
function createJob(state: ControllerState, spec: JobSpec, former: Job | undefined, effects: ControllerEffects): void {
  const { nowMs, principal } = state;
  const { revision = 0, version = 0, runs, notifications } = former?.stored ?? {};
  if (former !== undefined) removeJob(state, former);
  const owner = principal === null ? {} : { principal };
  const times = { createdMs: nowMs, changedMs: nowMs };
  const job = addJob(state, { spec, ...owner, revision: revision + 1, version: version + 1, ...times });
  amend(state, job, { notifications, runs: spec.schedule === undefined ? undefined : runs });
  job.isNotifying = former?.isNotifying ?? false;
  reschedule(state, job, effects);
  matchCount(state, job, effects);
  removeOldest(state, job);
}

export function addJob(state: ControllerState, stored: StoredJob): Job {
  const job: Job = {
    stored,
    needs: needsOf(stored.spec),
    refusal: state.refusalOf(stored),
    instances: new Map(),
    counts: Object.fromEntries(PHASES.map((phase) => [phase, 0])) as Record<Phase, number>,
    ready: new Set(),
    healthy: 0,
    isHeld: stored.stopped !== true && Object.keys(stored.spec.after ?? {}).length > 0,
    spares: 0,
    spreadRound: 0,
    spreadUntilMs: null,
    progressMs: state.nowMs,
    attempts: 0,
    isNotifying: false,
    failingMs: -Infinity,
  };
  state.jobs.set(stored.spec.name, job);
  return job;
}

function removeJob(state: ControllerState, job: Job): void {
  const { name } = job.stored.spec;
  for (const instance of [...job.instances.values()]) removeInstance(state, instance);
  state.jobs.delete(name);
  state.updating.delete(job);
  state.changedJobs.delete(job);
  state.removedJobs.add(name);
}

/** Jobs that will run again, that others wait for, or that have something to deliver stay. */
function removeOldest(state: ControllerState, added: Job): void {
  if (state.jobs.size <= MAX_ENDED_JOBS) return;
  const jobs = [...state.jobs.values()];
  const ended = jobs.filter((job) => job !== added && isOver(job) && !isDormant(job));
  if (ended.length < MAX_ENDED_JOBS) return;
  const recurring = followersOf(state, jobs.filter(({ stored }) => stored.dueMs !== undefined));
  const waiting = jobs.filter((job) => job.isHeld || recurring.has(job));
  const awaited = new Set(waiting.flatMap(({ stored }) => Object.keys(stored.spec.after ?? {})));
  const unused = ended.filter((job) => !recurring.has(job) && !awaited.has(job.stored.spec.name));
  unused.sort((a, b) => a.stored.changedMs - b.stored.changedMs);
  for (const job of unused.slice(0, Math.max(0, unused.length - MAX_ENDED_JOBS + 1))) removeJob(state, job);
}

/** A service that is scaled to 0, or a job with undelivered notifications. */
function isDormant({ stored: { spec, stopped, notifications } }: Job): boolean {
  return notifications !== undefined || (isService(spec) && stopped !== true);
}

/** Fields that running instances need not be replaced for. */
const LIVE_FIELDS: ReadonlySet<string> = new Set<keyof JobSpec>([
  'count', 'unreachable', 'update', 'shutdownDelay', 'notify', 'retries',
]);

function modify(state: ControllerState, job: Job, spec: JobSpec, effects: ControllerEffects): Refusal | null {
  const before = job.stored;
  const fields = changedFields(before.spec, spec);
  if (before.stopped === true) return conflict(`job ${spec.name} is stopping; apply the file again when it has ended`);
  if (fields.length === 0) return null;
  const { revision, previous, onTrial } = before;
  const current = { spec: before.spec, revision };
  if (fields.every((field) => LIVE_FIELDS.has(field))) update(state, job, { spec });
  else if (before.spec.schedule !== undefined && spec.schedule !== undefined) {
    update(state, job, { spec, previous: current });
    reschedule(state, job, effects);
    stateDemandSoon(state, effects);
  } else if (isService(before.spec) && isService(spec)) {
    // A description that has never been healthy is nothing to return to.
    const fallback = onTrial === true ? previous : current;
    update(state, job, { spec, revision: revision + 1, previous: fallback, onTrial: true });
    matchCount(state, job, effects);
    startUpdate(state, job, effects);
  } else if (isService(before.spec) || before.spec.schedule !== undefined) {
    return conflict(`job ${spec.name} is running, and would become another kind of job; stop it first`);
  } else return conflict(`job ${spec.name} is running, and only services can change while they run; stop it first`);
  matchCount(state, job, effects);
  return null;
}

/** A change by a user. */
function update(state: ControllerState, job: Job, changes: Parameters<typeof amend>[2]): void {
  amend(state, job, { message: undefined, ...changes, version: job.stored.version + 1, changedMs: state.nowMs });
  job.needs = needsOf(job.stored.spec);
}

type Change = Exclude<JobCall, Submission>;

function change(state: ControllerState, call: Change, effects: ControllerEffects): Refusal | null {
  const job = state.jobs.get(call.name);
  if (job === undefined) return { status: 404, message: `there is no job ${call.name}; mete jobs lists them` };
  switch (call.type) {
    case 'SCALE': {
      const fault = countFault(call.count);
      if (fault !== null) return { status: 400, message: `count ${call.count}: ${fault.reason}; ${fault.hint}` };
      update(state, job, { spec: { ...job.stored.spec, count: call.count } });
      matchCount(state, job, effects);
      return null;
    }
    case 'STOP':
      if (job.stored.stopped === true) return null;
      update(state, job, { stopped: true, dueMs: undefined, onTrial: undefined });
      job.isHeld = false;
      matchCount(state, job, effects);
      return null;
    case 'RESTART':
      return restart(state, job, effects);
    case 'RETRY':
      return retry(state, job, effects);
    case 'ROLLBACK':
      return revert(state, job, effects);
  }
}

function revert(state: ControllerState, job: Job, effects: ControllerEffects): Refusal | null {
  const { spec, previous, stopped } = job.stored;
  if (previous === undefined) return conflict(`job ${spec.name} has no previous version`);
  if (stopped === true) return conflict(`job ${spec.name} ${isOver(job) ? 'has ended' : 'is stopping'}`);
  if (!isService(spec)) return modify(state, job, previous.spec, effects);
  rollBack(state, job, null, effects);
  return null;
}

/** Runs all instances of a job that has ended again; those of a service are replaced step by step. */
function restart(state: ControllerState, job: Job, effects: ControllerEffects): Refusal | null {
  const { spec, revision, stopped } = job.stored;
  if (isOver(job)) {
    createJob(state, spec, job, effects);
    return null;
  }
  if (stopped === true) return conflict(`job ${spec.name} is stopping; restart it when it has ended`);
  if (isBetweenRuns(job)) {
    startRun(state, job, null, effects);
    return null;
  }
  if (!isService(spec)) return conflict(`job ${spec.name} is running; stop it first`);
  update(state, job, { revision: revision + 1 });
  startUpdate(state, job, effects);
  return null;
}

/** Runs the failed instances again, and those that a stopped job has not run. */
function retry(state: ControllerState, job: Job, effects: ControllerEffects): Refusal | null {
  const { spec, stopped } = job.stored;
  const failed = [...job.instances.values()].filter(({ phase }) => phase === 'failed');
  const missing = spec.schedule === undefined ? countOf(spec) - job.instances.size : 0;
  if (stopped === true && spec.schedule !== undefined) {
    return conflict(`job ${spec.name} is stopped; resume its schedule with mete restart ${spec.name}`);
  }
  if (stopped === true && !isIdle(job)) return conflict(`job ${spec.name} is stopping; retry it when it has ended`);
  if (failed.length === 0 && missing <= 0) return conflict(`no instance of job ${spec.name} has failed`);
  update(state, job, { stopped: false });
  if (lastRunOf(job) !== undefined) {
    changeRun(state, job, ({ endedMs: _ended, message: _failure, ...run }) => ({ ...run, state: 'RUNNING' }));
  }
  for (const instance of failed) {
    forgetTask(state, instance);
    instance.failures = 0;
    instance.retries = 0;
    instance.retryMs = 0;
    setPhase(state, instance, 'ready');
    state.changedInstances.add(instance);
  }
  matchCount(state, job, effects);
  stateDemandSoon(state, effects);
  return null;
}
