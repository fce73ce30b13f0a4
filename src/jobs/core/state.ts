/**
 * State of the job controller: the jobs of one principal, their instances, and the framework that runs them. The
 * registry has a copy of everything that a new leader needs (record.ts).
 */
import type { TimeZones } from '../../base/cron.js';
import { type CommandExit, NO_EXIT } from '../../protocol/messages/command-exit.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { AgentId, FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import type {
  Address,
  EndedTask,
  StoredJob,
  StoredRun,
  StoredVersion,
  StoredVolume,
} from '../../protocol/stored/jobs.js';
import type { SchedulerState } from '../../framework/driver/core/scheduler-state.js';
import type { AgentList } from './agent-watch.js';
import type { Continuation } from './continuation.js';
import type { Numbering } from './numbers.js';
import type { FailingAgents, Placement } from './placement.js';
import { WaitingSet } from './waiting-set.js';
import { countOf, hasIndex, indicesOf } from './policies.js';
import { printRequestId } from '../../protocol/messages/request-id.js';
import type { Findings } from './restore/findings.js';

/**
 * `blocked` waits for instances of other jobs.
 * `queued`, `ready` and `delayed` wait for their turn under `parallelism` or in a gang, for an offer, or for the end of
 * the backoff; `storing` until their launch is stored. The task of `starting`, `running`, `unreachable` and `stopping`
 * may run. `succeeded` and `failed` do not start again. `stopped` has run, but its job was stopped before its end.
 */
export const PHASES = [
  'blocked',
  'queued',
  'ready',
  'delayed',
  'storing',
  'starting',
  'running',
  'unreachable',
  'stopping',
  'succeeded',
  'failed',
  'stopped',
] as const;
export type Phase = (typeof PHASES)[number];

export interface Instance {
  readonly job: Job;
  readonly index: number;
  phase: Phase;
  /** Revision of the job that its task was launched with. */
  revision: number;
  /** The latest task; null if it has ended. A `ready` instance has one if its agent is unreachable. */
  taskId: TaskId | null;
  agentId: AgentId | null;
  /** Null unless its job has health. */
  address: Address | null;
  /** The resources of its present or last task, if its job has a layout (layout.ts). */
  size: Readonly<Record<string, number>> | null;
  runningMs: number | null;
  /** When it got its task. */
  launchedMs: number;
  /** Added to the times that the agent of its task reports (run-times.ts). */
  clockOffsetMs: number;
  /** When its task began to run; if that was under a former leader, when it was launched. */
  startedMs: number | null;
  /** Its last task that has ended. */
  ended: EndedTask | null;
  /** Its task has a health check. */
  isChecked: boolean;
  /** It is among the addresses of its service. A new leader takes this from the registry. */
  isHealthy: boolean;
  /** When its task was first healthy, as far as this leader knows. */
  healthyMs: number | null;
  /** Why the latest health check of its task failed; empty if it did not. */
  healthError: string;
  /** Its agent is draining. */
  isMoving: boolean;
  /** Its index is no longer wanted, but it serves until enough others are healthy. */
  isSurplus: boolean;
  /** A user has stopped this index. */
  isCancelled: boolean;
  /** With `isCancelled`: `stopIfUnmet` has cancelled it, not a user. */
  isUnmet: boolean;
  /** The highest port of its last task, if that has failed; else 0. The next task gets higher ones. */
  failedPort: number;
  /** While `stopping`: its task is not killed before this time. */
  killMs: number;
  /** Consecutive runs that ended soon: the exponent of the backoff. */
  backoffs: number;
  /** Its failures with this revision, since it last ran for an hour. */
  failures: number;
  /** How often it has started again after a failure. */
  retries: number;
  /** End of the backoff. */
  retryMs: number;
  /** How its last task ended; `describeEnd` sets these three. */
  message: string;
  exit: CommandExit;
  /** The index of the instance whose failure has stopped its gang; `exit` is then that of this instance. */
  failedWith: number | null;
  /** The request in which it waits; null unless it is `ready` or `storing`. */
  requestId: string | null;
  /** The agent on which its last task has failed, which its retry avoids. Null for services. */
  failedOn: AgentId | null;
  /** For a service: the agent of its last task, on which its resources are held until it starts again. */
  keptOn: AgentId | null;
  /** The registry has an entry for it. */
  isStored: boolean;
  /** Other instances that its task may run (ranges.ts); empty if it is the last one of a range. */
  trailers: Instance[] | undefined;
}

export interface Job {
  /** Replaced by every change. */
  stored: StoredJob;
  /** Why its identity may not start instances; empty if it may. */
  refusal: string;
  /** Its former versions, the latest first; and those that the registry has. */
  versions: readonly StoredVersion[];
  storedVersions: readonly StoredVersion[];
  readonly instances: Map<number, Instance>;
  /** Number of instances by phase. */
  readonly counts: Record<Phase, number>;
  readonly ready: Set<Instance>;
  readonly queued: Set<Instance>;
  /** With `everyAgent`: the agent of each wanted index. */
  readonly agents: Map<number, AgentId>;
  /** Number of healthy instances. */
  healthy: number;
  /** It has not started: it waits for other jobs. */
  isHeld: boolean;
  /** Its `notBefore` is still to come. */
  isEarly: boolean;
  /** After a restore: agents that have yet to reregister may have its tasks or volumes. */
  awaitsAgents: boolean;
  /** Additional indices during an update, up to `maxSurge`, so that new instances run before old ones end. */
  surge: number;
  readonly placement: Placement<Instance>;
  /** When its update began, or an instance last became healthy. */
  progressMs: number;
  /** When a service reports that it has `ready` instances; null while it has none. */
  unplacedMs: number | null;
  /** The most indices for its next task (ranges.ts); absent: one. */
  rangeSize?: number;
  /** How many instances follow another one in a range; absent: none. */
  trailerCount?: number;
  /** Trailers that a range has not run, by index. Under `parallelism` they go before the other `queued` ones. */
  released?: Instance[];
  /** Tasks that were launched before its duration changed (time-limits.ts). */
  withFormerLimit?: Set<TaskId>;
  /** Tasks of a service that have ended unplanned under this leader; absent: none. */
  restarts?: number;
  /** When a task of it last ended. */
  endedMs: number;
  /** The latest failure of an instance that keeps failing. */
  crash: { readonly text: string; readonly atMs: number } | null;
  /** Indices that were found on an agent that violates the constraints; they may have moved since. */
  misplaced?: Set<number>;
  /** A description of it whose files have something at the path of its volume. */
  coveringSpec?: JobSpec;
  /** Failed attempts to deliver its first notification. */
  attempts: number;
  /** Its first notification is being delivered. */
  isNotifying: boolean;
  /** When it last notified of an instance that keeps failing. */
  failingMs: number;
}

/** A job as it was before its removal from the registry. */
export interface RemovedJob extends Job {
  /** A user has removed it, not a later job. */
  readonly isDeleted: boolean;
}

export interface ControllerState {
  readonly seed: number;
  /** The address in `ConnectMaster`. */
  readonly master: string;
  readonly timeZones: TimeZones;
  /** The user of the framework: that of jobs that name none. */
  readonly user: string;
  /** Why the master does not let a job start instances; empty if it does. */
  readonly refusalOf: (job: StoredJob) => string;
  /** Whether its principal may take over the jobs of others in a role. */
  readonly mayManage: (role: string) => boolean;
  /** Null if the registry was never restored. */
  readonly findings: Findings | null;
  /** The principal of the jobs; null without authentication. */
  readonly principal: string | null;
  driver: SchedulerState;
  nowMs: number;
  /** The time of day minus `nowMs`. */
  clockOffsetMs: number;
  /** Why the master rejects the framework; empty if it does not. */
  rejection: string;
  readonly jobs: Map<string, Job>;
  readonly byKey: Map<string, Job>;
  /** By the first of their numbers. */
  readonly byNumber: Map<number, Job>;
  readonly numbering: Numbering;
  /** The highest number that it has taken since its last write; 0: none. */
  usedNumber: number;
  /** Jobs that were removed since the last write, as they were before. */
  readonly forgotten: RemovedJob[];
  /** The jobs that name a job in `after` or `afterInstances`, by its name. */
  readonly followers: Map<string, Set<Job>>;
  /** Instances of jobs with followers that have started or ended in this event. */
  readonly progressed: Set<Instance>;
  /** Followers whose conditions may have become met, or impossible, in this event (followers.ts). */
  readonly uncheckedFollowers: Set<Job>;
  /** One-time jobs that have ended, the oldest first; some may run again. */
  readonly ended: Set<Job>;
  /** Null until the first `AgentsChanged`. */
  agents: AgentList['agents'] | null;
  /** Also of agents that are lost, or not listed yet. */
  readonly hostnames: Map<AgentId, string>;
  /** The master has accepted the current framework since it leads. */
  hasSubscribed: boolean;
  /** Instances by their latest task. */
  readonly byTask: Map<TaskId, Instance>;
  /** Tasks in its framework whose job another principal has taken over (takeover.ts). */
  readonly handedOver: Set<TaskId>;
  readonly delayed: Set<Instance>;
  /** When the timer for them fires. */
  delayedTimerMs: number;
  /** Jobs whose requests the master may not know yet (demand.ts). */
  readonly changedDemand: Set<Job>;
  readonly failing: FailingAgents;
  /** Jobs whose instances are being replaced. */
  readonly updating: Set<Job>;
  /** Those of them that have changed since their last step. */
  readonly stale: Set<Job>;
  /** Jobs whose instances have changed in this event. */
  touched: Set<Job>;
  /** Jobs that may have ended in this event. */
  readonly ending: Set<Job>;
  /** Names of jobs whose healthy instances have changed in this event. */
  readonly changedServices: Set<string>;
  /** Number in the latest id of a task or notification; it only grows. */
  lastNumber: number;
  /** Jobs whose stored fields have changed in this event. */
  readonly amended: Set<Job>;
  /** The timer is set that writes the changes, and states the demand. */
  isFlushDue: boolean;
  /** Changes that are not in a write yet. */
  readonly changedJobs: Set<Job>;
  readonly removedJobs: Set<string>;
  readonly changedInstances: Set<Instance>;
  /** The framework in the registry. */
  storedFramework: FrameworkId | null;
  readonly continuations: Continuation[];
  /** Writes in progress. */
  readonly writes: Map<number, Continuation[]>;
  nextWrite: number;
  /** Tasks whose end is being stored. */
  readonly recording: Set<TaskId>;
}

/** The time of schedules and their runs. */
export function timeOfDayMs({ nowMs, clockOffsetMs }: ControllerState): number {
  return nowMs + clockOffsetMs;
}

export function roleOf({ stored }: Job): string {
  return stored.spec.role ?? '*';
}

/** The number of instances that a job should have. */
export function wantedCount({ stored: { spec, agentCount }, agents }: Job): number {
  if (spec.everyAgent === true) return agents.size;

  return (spec.tasks === undefined ? undefined : agentCount) ?? countOf(spec);
}

/** Whether a job has this index apart from updates. */
export function isRegular(job: Job, index: number): boolean {
  const { spec } = job.stored;
  if (spec.everyAgent === true) return job.agents.has(index);

  return spec.tasks === undefined ? hasIndex(spec, index) : index < wantedCount(job);
}

/** The indices for which `isRegular` holds. They ascend, except with `everyAgent`. */
export function regularIndices(job: Job): Iterable<number> {
  const { spec } = job.stored;
  if (spec.everyAgent === true) return job.agents.keys();

  return spec.tasks === undefined ? indicesOf(spec) : Array(wantedCount(job)).keys();
}

export function isWanted(job: Job, index: number): boolean {
  if (job.stored.stopped === true) return false;
  return isRegular(job, index) || (job.surge > 0 && index < wantedCount(job) + job.surge);
}

export function volumeOf({ job, index }: Instance): StoredVolume | undefined {
  return job.stored.volumes?.find((volume) => volume.index === index);
}

/** The only agent on which an instance may run; null if there is a choice. */
export function homeOf(instance: Instance): AgentId | null {
  return instance.job.agents.get(instance.index) ?? volumeOf(instance)?.agentId ?? null;
}

/** The description that a user has submitted last. */
export function latestSpecOf({ stored }: Job): JobSpec {
  return stored.pending ?? stored.spec;
}

/** The latest run that has started. */
export function lastRunOf({ stored }: Job): StoredRun | undefined {
  return stored.runs?.find(({ startedMs }) => startedMs !== undefined);
}

/** Whether a job with a schedule has no run now. */
export function isBetweenRuns(job: Job): boolean {
  return job.stored.spec.schedule !== undefined && lastRunOf(job)?.state !== 'RUNNING';
}

/** Changes what is stored of a job; undefined removes a field. */
export function amend(
  state: ControllerState,
  job: Job,
  changes: { readonly [Name in keyof StoredJob]?: StoredJob[Name] | undefined },
): void {
  // The flag describes the message, so it ends with it.
  const outdated = 'message' in changes ? { notificationLost: undefined } : {};
  const fields: Record<string, unknown> = Object.assign({}, job.stored, outdated, changes);

  // This runs several times for each job, and lists of entries take far longer.
  const stored: Record<string, unknown> = {};
  for (const name in fields) if (fields[name] !== undefined) stored[name] = fields[name];
  job.stored = stored as StoredJob;
  state.changedJobs.add(job);
  state.amended.add(job);
  state.changedDemand.add(job);
}

export function setHeld(state: ControllerState, job: Job, isHeld: boolean): void {
  if (job.isHeld !== isHeld) amend(state, job, { held: isHeld || undefined });
  job.isHeld = isHeld;
}

/** Whether the task of an instance may run, as far as the controller knows. */
export function mayRun({ phase }: Instance): boolean {
  return phase === 'starting' || phase === 'running' || phase === 'unreachable' || phase === 'stopping';
}

/** Whether a task of the job may run, or is about to. */
export function hasTasks({ instances }: Job): boolean {
  return [...instances.values()].some(({ taskId }) => taskId !== null);
}

/** Whether no instance runs or waits to start. */
export function isIdle({ instances, counts, isHeld }: Job): boolean {
  return !isHeld && counts.succeeded + counts.failed + counts.stopped === instances.size;
}

/** Whether no instance runs or will start. */
export function isOver(job: Job): boolean {
  return isIdle(job) && (job.stored.spec.schedule === undefined || job.stored.stopped === true);
}

export function setPhase(state: ControllerState, instance: Instance, phase: Phase): void {
  const { job, phase: before } = instance;
  job.counts[before]--;
  instance.phase = phase;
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

/** Ends a cancelled instance whose task does not run. */
export function setCancelled(state: ControllerState, instance: Instance): void {
  forgetTask(state, instance);
  describeEnd(instance, 'it was stopped by a user');
  setPhase(state, instance, 'failed');
  state.changedInstances.add(instance);
}

export function setHealthy(state: ControllerState, instance: Instance, isHealthy: boolean): void {
  if (instance.isHealthy === isHealthy) return;
  const { job } = instance;
  instance.isHealthy = isHealthy;
  job.healthy += isHealthy ? 1 : -1;
  state.changedInstances.add(instance);
  state.changedServices.add(job.stored.spec.name);
}

/** Updates the sets that contain an instance. */
function updateSets(state: ControllerState, instance: Instance, before: Phase | null): void {
  const { job, phase } = instance;
  const setOf = (of: Phase | null): Set<Instance> | null =>
    of === 'queued' ? job.queued : of === 'ready' ? job.ready : of === 'delayed' ? state.delayed : null;

  state.touched.add(job);
  if (before !== phase) setOf(before)?.delete(instance);
  setOf(phase)?.add(instance);
  moveToRequest(instance);
}

export function isStartable({ refusal, isEarly, awaitsAgents, stored }: Job): boolean {
  return refusal === '' && !isEarly && !awaitsAgents && stored.spec.hold !== true;
}

/** Instances that need the same agents wait in one request. Its id begins with the name of the job. */
export function requestIdOf(instance: Instance): string {
  const {
    job: {
      stored: {
        spec: { name, gang = false },
      },
    },
    failedOn,
  } = instance;
  const home = homeOf(instance);
  if (home !== null) return printRequestId(name, 'on', home);
  return failedOn === null || gang ? name : printRequestId(name, 'not', failedOn);
}

/** Puts an instance into the request in which it waits, or takes it out. */
export function updateRequest(state: ControllerState, instance: Instance): void {
  state.changedDemand.add(instance.job);
  moveToRequest(instance);
}

function moveToRequest(instance: Instance): void {
  const { job, phase, index, requestId: before } = instance;
  const { waiting } = job.placement;
  const isWaiting = (phase === 'ready' || phase === 'storing') && job.instances.get(index) === instance;
  const id = isWaiting ? requestIdOf(instance) : null;
  if (id !== null && phase === 'ready') waiting.get(id)?.rewind();
  if (id === before) return;

  const former = before === null ? undefined : waiting.get(before);
  former?.delete(instance);
  if (former?.size === 0) waiting.delete(before!);
  if (id !== null) waiting.set(id, (waiting.get(id) ?? new WaitingSet<Instance>()).add(instance));
  instance.requestId = id;
}

export function addInstance(state: ControllerState, job: Job, at: number, phase: Phase = 'ready'): Instance {
  const instance: Instance = {
    job,
    index: at,
    phase,
    revision: job.stored.revision,
    taskId: null,
    agentId: null,
    address: null,
    size: null,
    runningMs: null,
    launchedMs: 0,
    clockOffsetMs: 0,
    startedMs: null,
    ended: null,
    isChecked: false,
    isHealthy: false,
    healthyMs: null,
    healthError: '',
    isMoving: false,
    isSurplus: false,
    isCancelled: false,
    isUnmet: false,
    failedPort: 0,
    killMs: 0,
    backoffs: 0,
    failures: 0,
    retries: 0,
    retryMs: 0,
    message: '',
    exit: NO_EXIT,
    failedWith: null,
    requestId: null,
    failedOn: null,
    keptOn: null,
    isStored: false,
    trailers: undefined,
  };
  job.instances.set(at, instance);
  job.counts[phase]++;
  updateSets(state, instance, null);
  state.changedDemand.add(job);
  return instance;
}

/** Forgets an instance. A task of it that appears later is killed as an unknown one. */
export function removeInstance(state: ControllerState, instance: Instance): void {
  const { job, phase } = instance;
  forgetTask(state, instance);
  job.counts[phase]--;
  job.instances.delete(instance.index);
  job.queued.delete(instance);
  state.touched.add(job);
  job.ready.delete(instance);
  updateRequest(state, instance);
  state.delayed.delete(instance);
  if (instance.isStored) state.changedInstances.add(instance);
  else state.changedInstances.delete(instance);
  if (isIdle(job)) state.ending.add(job);
}

export function setTask(state: ControllerState, instance: Instance, taskId: TaskId, agentId: AgentId): void {
  forgetTask(state, instance);
  instance.taskId = taskId;
  instance.agentId = agentId;
  instance.keptOn = null;
  instance.runningMs = null;
  instance.launchedMs = state.nowMs;
  instance.clockOffsetMs = 0;
  instance.startedMs = null;
  instance.healthyMs = null;
  instance.healthError = '';
  state.byTask.set(taskId, instance);
}

export function countTrailers(job: Job, change: number): void {
  job.trailerCount = (job.trailerCount ?? 0) + change;
}

/** The task of a range will not run these instances. */
function releaseTrailers(state: ControllerState, { job, trailers = [] }: Instance): void {
  if (trailers.length === 0) return;

  const isLimited = job.stored.spec.parallelism !== undefined;
  countTrailers(job, -trailers.length);
  if (isLimited) job.released = [...(job.released ?? []), ...trailers].sort((a, b) => a.index - b.index);

  for (const trailer of trailers) {
    if (!isWanted(trailer.job, trailer.index)) removeInstance(state, trailer);
    else if (trailer.isCancelled) setCancelled(state, trailer);
    else setPhase(state, trailer, isLimited ? 'queued' : 'ready');
  }
}

export function forgetTask(state: ControllerState, instance: Instance): void {
  releaseTrailers(state, instance);
  instance.trailers = undefined;
  if (instance.taskId !== null) {
    state.byTask.delete(instance.taskId);
    state.changedDemand.add(instance.job);
  }
  instance.taskId = null;
  instance.agentId = null;
  instance.address = null;
  instance.isMoving = false;
  instance.isSurplus = false;
  setHealthy(state, instance, false);
}
