/**
 * Makes the instances of a job match its description: starts missing ones, stops those that are not wanted, and
 * replaces those of an older revision or on a draining agent. During such an update some additional instances start
 * first, and a healthy old one stops only if enough others are healthy.
 */
import { obstacleFor } from './after.js';
import type { ControllerEffects } from './events.js';
import { stopTask } from './health.js';
import { stateDemandSoon } from './launch.js';
import { needsOf } from './needs.js';
import { notify } from './notify.js';
import { countOf, isService, maxSurgeOf, minHealthyOf, msOf, progressDeadlineOf } from './policies.js';
import {
  addInstance, amend, type ControllerState, forgetTask, type Instance, isBetweenRuns, isIdle, isWanted, type Job,
  mayRun, removeInstance, setPhase, timerOf, TIMERS,
} from './state.js';

/** Adds missing instances and ends those that are not wanted. */
export function matchCount(state: ControllerState, job: Job, effects: ControllerEffects): void {
  for (const instance of [...job.instances.values()]) {
    if (!isWanted(job, instance.index)) endInstance(state, instance);
  }
  const mayStart = job.stored.stopped !== true && !isBetweenRuns(job);
  if (mayStart && !(job.isHeld && obstacleFor(state, job) !== null)) {
    job.isHeld = false;
    const wanted = countOf(job.stored.spec) + job.spares;
    for (let index = 0; index < wanted; index++) if (!job.instances.has(index)) addInstance(state, job, index);
    if (job.ready.size > 0) stateDemandSoon(state, effects);
  }
  if (isIdle(job)) state.ending.add(job);
  else if (job.stored.isEndNotified === true) amend(state, job, { isEndNotified: undefined });
}

/** Ends an instance for good. Results of a job that has stopped remain. */
function endInstance(state: ControllerState, instance: Instance): void {
  const { phase, job } = instance;
  const isResult = phase === 'succeeded' || phase === 'failed';
  if (isResult && instance.index < countOf(job.stored.spec)) return;
  if (mayRun(instance)) stopTask(state, instance);
  else removeInstance(state, instance);
}

/** Replaces the instances of older revisions. Those that do not run yet start with the new one. */
export function startUpdate(state: ControllerState, job: Job, effects: ControllerEffects): void {
  for (const instance of job.instances.values()) {
    if (instance.phase === 'storing') forgetTask(state, instance);
    else if (instance.phase !== 'delayed') continue;
    instance.failures = 0;
    instance.retryMs = 0;
    instance.message = '';
    setPhase(state, instance, 'ready');
    state.changedInstances.add(instance);
  }
  stateDemandSoon(state, effects);
  job.progressMs = state.nowMs;
  state.updating.add(job);
  continueUpdate(state, job, effects);
}

/** Replaces an instance of a service whose agent is draining. */
export function move(state: ControllerState, instance: Instance): void {
  if (!isService(instance.job.stored.spec) || instance.phase === 'stopping') return;
  instance.isMoving = true;
  state.updating.add(instance.job);
}

/** A step looks at all instances, so one step serves all events of a turn. */
export function continueUpdateSoon(state: ControllerState, job: Job, effects: ControllerEffects): void {
  if (!state.updating.has(job) || state.stale.has(job)) return;
  state.stale.add(job);
  effects.push({ type: 'SetTimer', timer: TIMERS.updates, atMs: state.nowMs });
}

export function continueUpdates(state: ControllerState, effects: ControllerEffects): void {
  const jobs = [...state.stale];
  state.stale.clear();
  for (const job of jobs) continueUpdate(state, job, effects);
}

function isOld({ revision, isMoving, job }: Instance): boolean {
  return revision < job.stored.revision || isMoving;
}

/** The next step of an update. */
function continueUpdate(state: ControllerState, job: Job, effects: ControllerEffects): void {
  if (!state.updating.has(job)) return;
  const { spec, stopped, onTrial } = job.stored;
  const count = countOf(spec);
  const launched = [...job.instances.values()].filter((one) => mayRun(one) && one.phase !== 'stopping');
  const old = launched.filter(isOld);
  // A new leader does not count on instances before their agent has confirmed them.
  const healthy = launched.filter(({ isHealthy, phase }) => isHealthy && phase === 'running');
  const isComplete = old.length === 0 && healthy.filter(({ index }) => index < count).length === count;
  if (stopped === true || isComplete) {
    state.updating.delete(job);
    job.spares = 0;
    if (onTrial === true) amend(state, job, { onTrial: undefined });
    matchCount(state, job, effects);
    return;
  }
  if (onTrial === true && rollBackIfStuck(state, job, effects)) return;
  const spares = Math.min(maxSurgeOf(spec), old.length);
  if (spares > job.spares) {
    job.spares = spares;
    matchCount(state, job, effects);
  }
  let dispensable = healthy.length - minHealthyOf(spec);
  // A drain has a deadline, so its instances come first.
  for (const instance of old.sort((a, b) => Number(b.isMoving) - Number(a.isMoving))) {
    if (!instance.isHealthy || (instance.phase === 'running' && dispensable-- > 0)) stopTask(state, instance);
  }
}

/** Why an instance of the new revision is not healthy; null if it is, or if it is not of that revision. */
export function delayOf(instance: Instance): string | null {
  const { phase, isHealthy, sickness, message, revision, job } = instance;
  const { maxPerAgent } = job.stored.spec;
  const where = maxPerAgent === undefined ? '' : ` on an agent that maxPerAgent (${maxPerAgent}) allows`;
  if (phase === 'ready') return `waits for resources${where}`;
  if (isHealthy || revision < job.stored.revision || phase === 'stopping') return null;
  if (phase === 'delayed') return `has ended: ${message}`;
  if (phase === 'unreachable') return 'is unreachable';
  if (phase !== 'running') return 'is starting';
  return sickness === '' ? 'is not healthy yet' : `is not healthy: ${sickness}`;
}

function rollBackIfStuck(state: ControllerState, job: Job, effects: ControllerEffects): boolean {
  const { spec } = job.stored;
  const atMs = job.progressMs + msOf(progressDeadlineOf(spec));
  if (state.nowMs < atMs) {
    effects.push({ type: 'SetTimer', timer: timerOf('progress', spec.name), atMs });
    return false;
  }
  const late = [...job.instances.values()].find((instance) => delayOf(instance) !== null);
  if (late === undefined) {
    job.progressMs = state.nowMs; // old instances are slow to end, which is not the fault of the new ones
    return rollBackIfStuck(state, job, effects);
  }
  const why = `no progress for ${progressDeadlineOf(spec)}: instance ${late.index} ${delayOf(late)!}`;
  rollBack(state, job, why, effects);
  return true;
}

/** Returns a service to its previous description. `why` null: a user has requested it. REQUIRES: it has one. */
export function rollBack(state: ControllerState, job: Job, why: string | null, effects: ControllerEffects): void {
  const { previous, spec, revision, version } = job.stored;
  const reason = why ?? 'requested by a user';
  const message = `revision ${revision} was rolled back: ${reason}`;
  if (why !== null) notify(state, job, 'rolled-back', message);
  amend(state, job, {
    spec: { ...previous!.spec, count: countOf(spec) },
    previous: undefined,
    onTrial: undefined,
    revision: revision + 1,
    version: version + 1,
    changedMs: state.nowMs,
    message,
  });
  job.needs = needsOf(job.stored.spec);
  // Instances of the previous description stay.
  for (const instance of job.instances.values()) {
    if (instance.revision !== previous!.revision) continue;
    instance.revision = job.stored.revision;
    state.changedInstances.add(instance);
  }
  effects.push({ type: 'Log', level: 'warn', text: 'job rolled back', fields: { job: spec.name, reason } });
  startUpdate(state, job, effects);
}
