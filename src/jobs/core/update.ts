/**
 * Makes the instances of a job match its description: starts missing ones, stops those that are not wanted, and
 * replaces those of an older revision or on a draining agent. During such an update up to `maxSurge` additional
 * instances start first, and a healthy old one stops only if enough others are healthy.
 */
import { msOf } from '../../framework/task/core/template.js';
import type { StoredVersion } from '../../protocol/stored/jobs.js';
import { allUsed, checkSoon, obstacleFor } from './after.js';
import type { AgentFacts } from './agent-watch.js';
import { chooseAgents } from './agents.js';
import {
  blockedUpdateText,
  deadExtras,
  deadInstances,
  minHealthyOf,
  nextGiveUpMs,
  surgeFor,
  surgeHint,
} from './availability.js';
import type { ControllerEffects } from './events.js';
import { stopTask } from './health.js';
import { addInstance, describeEnd, removeInstance, setPhase } from './instances.js';
import { awaitsAgent, isStranded } from './lost-agents.js';
import { notify, notifyFailing } from './notify.js';
import { isBatch, isOutdated, isService, maxSurgeOf, progressDeadlineOf } from './policies.js';
import { noteStart } from './runs.js';
import {
  amend,
  type ControllerState,
  hasTask,
  homeOf,
  hostOf,
  type Instance,
  isBetweenRuns,
  isIdle,
  isRegular,
  isServing,
  isWanted,
  type Job,
  type LaunchedInstance,
  mayRun,
  regularIndices,
  setHeld,
  wantedCount,
} from './state.js';
import { timerOf, TIMERS } from './timers.js';
import { changeSpec, fallbackOf, hasUnknownImage, nextVersion, restoredSpec, unstoredFilesOf } from './versions.js';

/** Adds missing instances and ends those that are not wanted. */
export function matchCount(state: ControllerState, job: Job): void {
  const { spec, stopped, inputs, wasHealthy } = job.stored;
  if (spec.everyAgent === true) chooseAgents(state, job);
  endUnwanted(state, job);
  if (wantedCount(job) === 0) job.crash = null;
  // A version of a service waits for its predecessors once: not again when it is resumed, or restored by a rollback.
  const hasServed = isService(spec) && wasHealthy === true;
  if (job.isHeld && (hasServed || obstacleFor(state, job) === null)) {
    setHeld(state, job, false);
    amend(state, job, { inputs: inputs === undefined ? undefined : allUsed(inputs) });
    noteStart(state, job);
    job.progressMs = state.nowMs;
  }
  if (stopped !== true && !isBetweenRuns(job) && !job.isHeld) {
    addMissing(state, job);
  }
  state.touched.add(job);
  checkSoon(state, job);
  if (isIdle(job)) state.ending.add(job);
  else if (job.stored.isEndNotified === true) amend(state, job, { isEndNotified: undefined });
}

export function addMissing(state: ControllerState, job: Job): void {
  const { spec } = job.stored;
  const isSurging = job.surge > 0 && spec.everyAgent !== true;
  const indices = isSurging ? Array(wantedCount(job) + job.surge).keys() : regularIndices(job);
  const before = job.instances.size;
  const phase = spec.afterInstances === undefined ? 'ready' : 'blocked';
  for (const index of indices) if (!job.instances.has(index)) addInstance(state, job, index, phase);
  if (job.instances.size > before && !state.updating.has(job)) job.progressMs = state.nowMs;
}

/** How many healthy instances whose indices are not wanted go on serving. */
function surplusOf(job: Job): number {
  const { spec, stopped, onTrial } = job.stored;
  if (!isService(spec) || stopped === true) return 0;
  const healthy = [...job.instances.values()].filter((one) => isServing(one) && isWanted(job, one.index));
  if (spec.everyAgent !== true) return wantedCount(job) - healthy.length;
  // New constraints take effect when the new version has proved to work, since they may exclude every agent.
  return onTrial === true && healthy.every(isOld) ? Infinity : 0;
}

/**
 * Results of a job that has stopped remain. A healthy instance of a service serves on as long as one with a wanted
 * index is not healthy.
 */
function endUnwanted(state: ControllerState, job: Job): void {
  const unwanted: Instance[] = [];
  let missing = surplusOf(job);
  for (const instance of job.instances.values()) {
    if (instance.task !== null) instance.task.isSurplus = false;
    if (!isWanted(job, instance.index)) unwanted.push(instance);
  }
  for (const instance of unwanted.sort((a, b) => a.index - b.index)) {
    const { phase, index, task } = instance;
    if ((phase === 'succeeded' || phase === 'failed') && isRegular(job, index)) continue;
    const isLeaving = job.stored.spec.everyAgent === true && agentOf(state, instance)?.status === 'draining';
    if (task?.isHealthy === true && !isLeaving && missing-- > 0) {
      task.isSurplus = true;
      state.updating.add(job);
    } else if (mayRun(instance)) stopTask(state, instance);
    else retire(state, instance);
  }
}

/** Ends an instance that is not wanted and has no task. A stopped batch job still shows where and when it has run. */
export function retire(state: ControllerState, instance: Instance): void {
  const { job, index, ended } = instance;
  if (ended === null || !isBatch(job.stored.spec) || !isRegular(job, index)) return removeInstance(state, instance);
  setPhase(state, instance, 'stopped');
  state.changedInstances.add(instance);
}

/** Replaces the instances of older revisions. Those that do not run yet start with the new one. */
export function startUpdate(state: ControllerState, job: Job, effects: ControllerEffects): void {
  for (const instance of job.instances.values()) {
    instance.failures = 0;
    if (instance.phase !== 'storing' && instance.phase !== 'delayed') continue;
    instance.backoffs = 0;
    describeEnd(instance, '');
    setPhase(state, instance, 'ready');
    state.changedInstances.add(instance);
  }
  job.progressMs = state.nowMs;
  job.unplacedMs = null; // the time that the former version has waited does not count
  job.surge = Math.min(job.surge, maxSurgeOf(job.stored.spec));
  matchCount(state, job);
  state.updating.add(job);
  continueUpdate(state, job, effects);
}

/** Replaces an instance of a service whose agent is draining. */
export function move(state: ControllerState, instance: LaunchedInstance): void {
  if (!isService(instance.job.stored.spec) || instance.phase === 'stopping' || homeOf(instance) !== null) return;
  instance.task.isMoving = true;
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

function agentOf({ agents }: ControllerState, { task }: Instance): AgentFacts | undefined {
  return task === null ? undefined : agents?.get(task.agentId);
}

function isOld({ revision, task, job }: Instance): boolean {
  return revision < job.stored.revision || task?.isMoving === true;
}

/** The status of the only agent on which an instance may run; undefined if it has a choice, or that is unreachable. */
function homeStatusOf({ agents }: ControllerState, instance: Instance): AgentFacts['status'] | undefined {
  const home = homeOf(instance);
  return home === null ? undefined : agents?.get(home)?.status;
}

/** Why the only agent of an instance takes no new task. REQUIRES: it is not active. */
function inactivityOf({ agents }: ControllerState, instance: Instance): string {
  const facts = agents?.get(homeOf(instance)!);
  if (facts?.status === 'draining') return facts.isDrained ? 'is drained' : 'is draining';
  if (facts?.isConnected !== true) return 'is disconnected';
  return facts.hasDiskPressure ? 'has a nearly full disk' : 'is deactivated';
}

/**
 * Whether an update leaves an instance running for now, because its only agent may take no new task. The list of
 * agents is polled, so it may be behind the status of the task, or ahead of it; both must say that the agent is there.
 * Health does not matter: while its agent is silent, an instance that serves counts as unhealthy.
 */
function isIrreplaceable(state: ControllerState, instance: Instance): boolean {
  if (!isOld(instance) || homeOf(instance) === null) return false;

  const status = homeStatusOf(state, instance);
  return instance.task?.isUnconfirmed === true || (status !== 'active' && status !== 'draining');
}

/** The next step of an update. */
function continueUpdate(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const isHeld = isOutdated(job.stored.spec) || job.stored.rivalVolumes !== undefined;
  if (!state.updating.has(job) || job.awaitsAgents || isHeld) return;
  const { spec, stopped, onTrial } = job.stored;
  const dead = deadInstances(state, job);
  const count = wantedCount(job) - dead.size;
  if ([...job.instances.values()].some(({ task }) => task?.isSurplus)) endUnwanted(state, job);
  const launched = [...job.instances.values()].filter(hasTask).filter((one) => mayRun(one) && one.phase !== 'stopping');
  const old = launched.filter((one) => isOld(one) && !dead.has(one));
  // A new leader does not count on instances before their agent has confirmed them.
  const healthy = launched.filter(({ task, phase }) => task.isHealthy && phase === 'running');
  const isComplete = old.length === 0 && healthy.filter(({ index }) => isRegular(job, index)).length === count;
  if (stopped === true || isComplete) {
    state.updating.delete(job);
    job.surge = 0;
    // Without instances, the trial is still to come.
    if (isComplete && count > 0 && onTrial === true) amend(state, job, { onTrial: undefined, wasHealthy: true });
    matchCount(state, job);
    return;
  }
  const isDrain = onTrial !== true && old.every(({ revision }) => revision === job.stored.revision);
  const ignored = new Set([...dead, ...deadExtras(state, job)]);
  if (!isDrain && endIfOverdue(state, job, old, ignored, effects)) return;

  const atMs = nextGiveUpMs(state, job);
  if (atMs < Infinity) effects.push({ type: 'SetTimer', timer: timerOf('stranded', spec.name), atMs });

  const surge = surgeFor(job, Math.min(maxSurgeOf(spec), old.length), ignored);
  if (surge > job.surge) {
    job.surge = surge;
    matchCount(state, job);
  }
  // With `everyAgent`, an instance on an agent that is no longer suitable stands in for no other.
  const counts = ({ task }: LaunchedInstance): boolean => !task.isSurplus || spec.everyAgent !== true;
  let dispensable = healthy.filter(counts).length - minHealthyOf(job, dead.size);
  // A drain has a deadline, so its instances come first.
  for (const instance of old.filter(counts).sort((a, b) => Number(b.task.isMoving) - Number(a.task.isMoving))) {
    if (isIrreplaceable(state, instance)) continue;
    if (!instance.task.isHealthy || (instance.phase === 'running' && dispensable-- > 0)) stopTask(state, instance);
  }
}

/** Why an instance is not yet a healthy one of the new revision; null if it is, or if it only waits for its turn. */
export function delayOf(state: ControllerState, instance: Instance): string | null {
  const { phase, task, message, revision, job } = instance;
  if (phase === 'ready') {
    const status = homeStatusOf(state, instance);
    const place = placeText(state, instance);
    if (homeOf(instance) !== null && isStranded(state, instance)) return `waits${place}: that agent is unreachable`;
    if (status === 'draining' || status === 'inactive')
      return `waits${place}: that agent ${inactivityOf(state, instance)}`;
    return `waits for resources${place}${surgeHint(state, job)}`;
  }
  if (phase === 'running' && isIrreplaceable(state, instance)) {
    return `is not replaced while agent ${hostOf(state, task.agentId)} ${inactivityOf(state, instance)}`;
  }
  if (isServing(instance) || revision < job.stored.revision || phase === 'stopping') return null;
  if (phase === 'delayed') return `has ended: ${message}`;
  if (phase === 'unreachable') return 'is unreachable';
  const { gpuModel } = job.stored.spec;
  if (phase === 'starting' && gpuModel !== undefined) return `is starting, or its agent has no free GPU ${gpuModel}`;
  if (phase !== 'running') return 'is starting';
  return task.healthError === '' ? 'is not healthy yet' : `is not healthy: ${task.healthError}`;
}

/** The limits on the agent of an instance that `mete why` cannot know; empty if there are none. */
export function placeText(state: ControllerState, instance: Instance): string {
  const { maxPerAgent, hostPorts = {}, volume } = instance.job.stored.spec;
  const home = homeOf(instance);
  const ports = Object.values(hostPorts);
  const needs = ports.length === 0 ? '' : ` (port ${ports.join(' and ')} must be free in the agent's resource ports)`;
  if (home !== null)
    return ` on agent ${hostOf(state, home)}${volume === undefined ? '' : ', which has its volume'}${needs}`;
  const { starting, running, stopping, unreachable } = instance.job.counts;
  const isLimited = maxPerAgent !== undefined && starting + running + stopping + unreachable >= maxPerAgent;
  if (isLimited) return ` on an agent that maxPerAgent (${maxPerAgent}) allows${needs}`;
  return needs;
}

/** Why the instances of a service are late: none has become healthy for `progressDeadline`. Null if they are not. */
export function overdueText(state: ControllerState, job: Job, ignored?: ReadonlySet<Instance>): string | null {
  const deadline = progressDeadlineOf(job.stored.spec);
  if (state.nowMs < job.progressMs + msOf(deadline)) return null;

  const blocked = blockedUpdateText(state, job);
  if (blocked !== null) return `no progress for ${deadline}: ${blocked}`;

  for (const instance of job.instances.values()) {
    if (ignored?.has(instance) === true) continue;

    const delay = awaitsAgent(state, instance) ? 'is unreachable' : delayOf(state, instance);
    if (delay !== null) return `no progress for ${deadline}: instance ${instance.index} ${delay}`;
  }
  return lacksAgents(job) ? `no progress for ${deadline}: no agent is suitable` : null;
}

export function lacksAgents({ stored: { spec, stopped }, agents }: Job): boolean {
  return spec.everyAgent === true && agents.size === 0 && stopped !== true;
}

/**
 * At its deadline, a version on trial is rolled back, and a restart is given up. Other updates have nothing to return
 * to, so they are reported and go on. Returns whether the update has ended.
 */
function endIfOverdue(
  state: ControllerState,
  job: Job,
  old: readonly Instance[],
  ignored: ReadonlySet<Instance>,
  effects: ControllerEffects,
): boolean {
  const { spec, pending, revision, onTrial } = job.stored;
  const deadlineMs = msOf(progressDeadlineOf(spec));
  const why = overdueText(state, job, ignored);
  if (why === null) {
    // Old instances may be slow to end, which is not the fault of the new ones.
    if (state.nowMs >= job.progressMs + deadlineMs) job.progressMs = state.nowMs;
    effects.push({ type: 'SetTimer', timer: timerOf('progress', spec.name), atMs: job.progressMs + deadlineMs });
    return false;
  }
  const fallback = onTrial === true ? fallbackOf(job) : undefined;
  if (fallback !== undefined) {
    rollBack(state, job, fallback, why, effects);
    return true;
  }
  const isRestart = old.every((instance) => instance.revision > (job.versions[0]?.revision ?? 0));
  if (!isRestart) {
    notifyFailing(state, job, why);
    return false;
  }
  const message = `the restart was given up: ${why}`;
  changeSpec(state, job, spec, pending);
  amend(state, job, { message, changeFailed: true });
  notify(state, job, 'rolled-back', message);
  keepInstances(state, job, 0, revision);
  job.surge = 0;
  startUpdate(state, job, effects);
  return true;
}

/** The instances of these revisions have the current description, so they are not replaced. */
function keepInstances(state: ControllerState, job: Job, first: number, last: number): void {
  for (const instance of job.instances.values()) {
    if (instance.revision < first || instance.revision > last) continue;
    instance.revision = job.stored.revision;
    state.changedInstances.add(instance);
  }
}

/** Returns a service to a former version. `why` null: a user has requested it. */
export function rollBack(
  state: ControllerState,
  job: Job,
  target: StoredVersion,
  why: string | null,
  effects: ControllerEffects,
): void {
  const {
    spec: { name },
    pending,
    revision,
  } = job.stored;
  const reason = why ?? 'requested by a user';
  const unstored = unstoredFilesOf(target.spec).map((file) => file.name);
  if (hasUnknownImage(target)) unstored.push(target.spec.image!);
  const limit = unstored.length === 0 ? '' : `; not restored, but downloaded at each start: ${unstored.join(', ')}`;
  const message = `revision ${revision} was rolled back: ${reason}${limit}`;
  if (why !== null) notify(state, job, 'rolled-back', message);
  const spec = restoredSpec(job, target);
  // A version that waits for its predecessors outlasts the failure of the one before.
  const next = why === null ? undefined : pending;
  nextVersion(state, job, spec, target);
  changeSpec(state, job, spec, next);
  amend(state, job, { message, changeFailed: why !== null && next === undefined ? true : undefined });
  keepInstances(state, job, target.revision, target.revision);
  effects.push({ type: 'Log', level: 'warn', text: 'job rolled back', fields: { job: name, reason } });
  startUpdate(state, job, effects);
}
