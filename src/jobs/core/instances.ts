/** Adds and removes instances, and moves them between phases. The counts and sets of their jobs follow. */
import { NO_EXIT } from '../../protocol/messages/command-exit.js';
import type { AgentId, TaskId } from '../../protocol/schema/schema.js';
import {
  type ControllerState,
  hasTask,
  type Instance,
  type InstanceTask,
  isIdle,
  isWanted,
  type Job,
  type LastingFields,
  type Phase,
  requestIdOf,
} from './state.js';
import { WaitingSet } from './waiting-set.js';
import type { SilentTask } from '../../protocol/stored/jobs.js';

/** An instance keeps its identity and its hidden class, so the object has a slot for the fields of every phase. */
interface Slots extends LastingFields {
  phase: Phase;
  task: InstanceTask | null;
  requestId: string | null;
  leader: Instance | null;
  retryMs: number;
  killMs: number;
}

export type PhaseWithoutTask = 'blocked' | 'queued' | 'ready' | 'succeeded' | 'failed' | 'stopped';
type PhaseWithTask = 'queued' | 'ready' | 'storing' | 'starting' | 'running' | 'unreachable' | 'stopping';

function slotsOf(instance: LastingFields): Slots {
  return instance as Slots;
}

export function noInstances(): Record<Phase, number> {
  return {
    blocked: 0,
    queued: 0,
    ready: 0,
    delayed: 0,
    storing: 0,
    trailing: 0,
    starting: 0,
    running: 0,
    unreachable: 0,
    stopping: 0,
    succeeded: 0,
    failed: 0,
    stopped: 0,
  };
}

export function newTask(
  { nowMs }: ControllerState,
  id: TaskId,
  agentId: AgentId,
  startedMs: number | null = null,
): InstanceTask {
  return {
    id,
    agentId,
    address: null,
    launchedMs: startedMs ?? nowMs,
    startedMs,
    runningMs: null,
    imageDigest: undefined,
    clockOffsetMs: 0,
    isChecked: false,
    isHealthy: false,
    healthyMs: null,
    healthError: '',
    isUnconfirmed: false,
    isKilling: false,
    isMoving: false,
    isSurplus: false,
    trailers: undefined,
    isSplit: false,
  };
}

export function addInstance(
  state: ControllerState,
  job: Job,
  index: number,
  phase: PhaseWithoutTask = 'ready',
): Instance {
  const slots: Slots = {
    job,
    index,
    phase,
    task: null,
    requestId: null,
    leader: null,
    retryMs: 0,
    killMs: 0,
    revision: job.stored.revision,
    generation: undefined,
    size: null,
    ended: null,
    message: '',
    exit: NO_EXIT,
    failedWith: null,
    failedOn: null,
    failedPort: 0,
    isCancelled: false,
    isUnmet: false,
    backoffs: 0,
    failures: 0,
    retries: 0,
    silent: null,
    isStored: false,
  };
  const instance = slots as Instance;

  job.instances.set(index, instance);
  job.counts[phase]++;
  updateSets(state, instance, null);
  state.changedDemand.add(job);
  return instance;
}

/** Forgets an instance. A task of it that appears later is killed as an unknown one. */
export function removeInstance(state: ControllerState, instance: Instance): void {
  const { job, phase } = instance;
  replaceTask(state, instance, null);
  setSilent(state, instance, null);

  job.counts[phase]--;
  job.instances.delete(instance.index);
  job.queued.delete(instance);
  job.ready.delete(instance);
  state.delayed.delete(instance);
  state.touched.add(job);
  updateRequest(state, instance);

  if (instance.isStored) state.changedInstances.add(instance);
  else state.changedInstances.delete(instance);
  if (isIdle(job)) state.ending.add(job);
}

/** The instance gives up any other task than `task`. If that appears later, it is killed as an unknown one. */
export function setPhase(state: ControllerState, instance: Instance, phase: PhaseWithoutTask): void;
export function setPhase(state: ControllerState, instance: Instance, phase: PhaseWithTask, task: InstanceTask): void;
export function setPhase(
  state: ControllerState,
  instance: Instance,
  phase: 'queued' | 'ready',
  task: InstanceTask | null,
): void;
export function setPhase(
  state: ControllerState,
  instance: Instance,
  phase: Phase,
  task: InstanceTask | null = null,
): void {
  if (phase === 'stopping') slotsOf(instance).killMs = Infinity;
  enter(state, instance, phase, task);
}

export function setDelayed(state: ControllerState, instance: Instance, retryMs: number): void {
  slotsOf(instance).retryMs = retryMs;
  enter(state, instance, 'delayed', null);
}

export function setTrailing(state: ControllerState, instance: Instance, leader: Instance): void {
  slotsOf(instance).leader = leader;
  instance.revision = leader.revision;
  enter(state, instance, 'trailing', null);
}

/** Ends a cancelled instance whose task does not run. */
export function setCancelled(state: ControllerState, instance: Instance): void {
  describeEnd(instance, 'it was stopped by a user');
  setPhase(state, instance, 'failed');
  state.changedInstances.add(instance);
}

function enter(state: ControllerState, instance: Instance, phase: Phase, task: InstanceTask | null): void {
  const { job, phase: before } = instance;
  if (task !== instance.task) replaceTask(state, instance, task);

  job.counts[before]--;
  slotsOf(instance).phase = phase;
  job.counts[phase]++;
  if (phase !== 'running' && phase !== 'starting') setHealthy(state, instance, false);
  updateSets(state, instance, before);
  if (isIdle(job)) state.ending.add(job);

  const isProgress = phase === 'running' || phase === 'succeeded' || phase === 'failed' || phase === 'stopped';
  if (isProgress && state.followers.has(job.stored.spec.name)) state.progressed.add(instance);

  // The master counts these steps by itself. The demand counts a range that starts as one task.
  const isLaunch = before === 'ready' && phase === 'storing';
  const isRunning =
    before === 'starting' && (phase === 'starting' || phase === 'running') && (job.rangeSize ?? 1) === 1;
  if (!isLaunch && !isRunning) state.changedDemand.add(job);
}

function replaceTask(state: ControllerState, instance: Instance, task: InstanceTask | null): void {
  const { job, task: former } = instance;
  if (former !== null) {
    if (former.trailers !== undefined) releaseTrailers(state, job, former.trailers.splice(0));
    setHealthy(state, instance, false);
    state.byTask.delete(former.id);
    state.changedDemand.add(job);
  }

  slotsOf(instance).task = task;
  if (hasTask(instance)) state.byTask.set(instance.task.id, instance);
}

/** The task of a range will not run these instances. */
function releaseTrailers(state: ControllerState, job: Job, trailers: readonly Instance[]): void {
  if (trailers.length === 0) return;

  const isLimited = job.stored.spec.parallelism !== undefined;
  job.released = [...(job.released ?? []), ...trailers].sort((a, b) => a.index - b.index);

  for (const trailer of trailers) {
    if (!isWanted(job, trailer.index)) removeInstance(state, trailer);
    else if (trailer.isCancelled) setCancelled(state, trailer);
    else setPhase(state, trailer, isLimited ? 'queued' : 'ready');
  }
}

/** Records how an instance has ended, in place of its former end. */
export function describeEnd(
  instance: Instance,
  message: string,
  exit = NO_EXIT,
  failedWith: number | null = null,
): void {
  instance.message = message;
  instance.exit = exit;
  instance.failedWith = failedWith;
}

export function setHealthy(state: ControllerState, instance: Instance, isHealthy: boolean): void {
  const { job, task } = instance;
  if (task === null || task.isHealthy === isHealthy) return;

  task.isHealthy = isHealthy;
  if (isHealthy) setSilent(state, instance, null);
  job.healthy += isHealthy ? 1 : -1;
  state.changedInstances.add(instance);
  state.changedServices.add(job.stored.spec.name);
}

export function setSilent(state: ControllerState, instance: Instance, silent: SilentTask | null): void {
  const { job, silent: before } = instance;
  if (silent === before) return;

  if (before !== null) state.silentTasks.delete(before.taskId);
  if (silent !== null) state.silentTasks.set(silent.taskId, instance);
  instance.silent = silent;
  state.changedInstances.add(instance);
  if (before?.listed === true || silent?.listed === true) state.changedServices.add(job.stored.spec.name);
}

/** Updates the sets that contain an instance. */
function updateSets(state: ControllerState, instance: Instance, before: Phase | null): void {
  const { job, phase } = instance;
  const setOf = (of: Phase | null): Set<Instance> | null =>
    of === 'queued' ? job.queued : of === 'ready' ? job.ready : null;

  state.touched.add(job);
  if (before !== phase) setOf(before)?.delete(instance);
  setOf(phase)?.add(instance);
  if (instance.phase === 'delayed') state.delayed.set(instance, instance.retryMs);
  else if (before === 'delayed') state.delayed.delete(instance);
  moveToRequest(instance);
}

/** Puts an instance into the request in which it waits, or takes it out. */
export function updateRequest(state: ControllerState, instance: Instance): void {
  state.changedDemand.add(instance.job);
  moveToRequest(instance);
}

function moveToRequest(instance: Instance): void {
  const { job, phase, index, requestId: before } = slotsOf(instance);
  const { waiting } = job.placement;
  const isWaiting = (phase === 'ready' || phase === 'storing') && job.instances.get(index) === instance;
  const id = isWaiting ? requestIdOf(instance) : null;
  if (id !== null && phase === 'ready') waiting.get(id)?.rewind();
  if (id === before) return;

  const former = before === null ? undefined : waiting.get(before);
  former?.delete(instance);
  if (former?.size === 0) waiting.delete(before!);
  if (id !== null) waiting.set(id, (waiting.get(id) ?? new WaitingSet<Instance>()).add(instance));
  slotsOf(instance).requestId = id;
}
