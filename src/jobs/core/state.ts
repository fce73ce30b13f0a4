/**
 * State of the job controller: the jobs of one principal, their instances, and the framework that runs them. The
 * registry has a copy of everything that a new leader needs (record.ts).
 */
import type { TimeZones } from '../../base/cron.js';
import type { CommandExit } from '../../protocol/messages/command-exit.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import type { AgentId, FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import {
  type Address,
  type EndedTask,
  type SilentTask,
  startedRunOf,
  type StoredJob,
  type StoredRun,
  type StoredVersion,
  type StoredVolume,
} from '../../protocol/stored/jobs.js';
import type { DeletedJob } from '../../protocol/stored/late-agents.js';
import type { Mark } from '../../protocol/stored/job-runs.js';
import type { SchedulerState } from '../../framework/driver/core/scheduler-state.js';
import type { AgentList } from './agent-watch.js';
import type { Continuation } from './continuation.js';
import type { Numbering } from './numbers.js';
import type { FailingAgents, Placement } from './placement.js';
import { countOf, hasIndex, indicesOf, isLost } from './policies.js';
import { printRequestId } from '../../base/request-id.js';
import type { Findings } from './restore/findings.js';
import type { NamedVolumes } from './volumes/named-volumes.js';

/** The task of an instance, until it has ended or is given up. */
export interface InstanceTask {
  readonly id: TaskId;
  readonly agentId: AgentId;
  /** Null unless its job has health. */
  address: Address | null;
  readonly launchedMs: number;
  /** When it began to run; if that was under a former leader, when it was launched. */
  startedMs: number | null;
  /** When this leader first saw it running. */
  runningMs: number | null;
  /** Added to the times that its agent reports (run-times.ts). */
  clockOffsetMs: number;
  /** It has a health check. */
  isChecked: boolean;
  /** It is among the addresses of its service. A new leader takes this from the registry. */
  isHealthy: boolean;
  /** When it was first healthy, as far as this leader knows. */
  healthyMs: number | null;
  /** What the tag `latest` stood for at its start, if this leader has seen that. */
  imageDigest: string | undefined;
  /** Why its latest health check failed; empty if it did not. */
  healthError: string;
  /** Its agent has not reported it since it was unreachable, or since the failover. */
  isUnconfirmed: boolean;
  /** Its agent has acknowledged a kill. */
  isKilling: boolean;
  /** Its agent is draining. */
  isMoving: boolean;
  /** Its index is no longer wanted, but it serves until enough others are healthy. */
  isSurplus: boolean;
  /** Other instances that it may run (ranges.ts); empty if it runs the last index of a range. */
  trailers: Instance[] | undefined;
  /** This leader has split its range. The split may not be stored yet, so a resent status must wait for that too. */
  isSplit: boolean;
}

/** The phases of an instance, and the fields that each has. Only instances.ts changes the phase. */
export type PhaseFields =
  /** It waits for instances of other jobs. */
  | { readonly phase: 'blocked'; readonly task: null }
  /** It waits for its turn under `parallelism` or in a gang. A task that it has is on an unreachable agent. */
  | { readonly phase: 'queued'; readonly task: InstanceTask | null }
  /** It waits for an offer. A task that it has is on an unreachable agent. */
  | { readonly phase: 'ready'; readonly task: InstanceTask | null; readonly requestId: string }
  /** It waits for the end of its backoff. */
  | { readonly phase: 'delayed'; readonly task: null; readonly retryMs: number }
  /** Its launch is being stored, and its offer is still open. */
  | { readonly phase: 'storing'; readonly task: InstanceTask; readonly requestId: string }
  /** The task of another instance may run it (ranges.ts). */
  | { readonly phase: 'trailing'; readonly task: null; readonly leader: Instance }
  | { readonly phase: 'starting' | 'running' | 'unreachable'; readonly task: InstanceTask }
  /** Its task is not killed before `killMs`. */
  | { readonly phase: 'stopping'; readonly task: InstanceTask; killMs: number }
  /** It does not start again. `stopped` has run, but its job was stopped before its end. */
  | { readonly phase: 'succeeded' | 'failed' | 'stopped'; readonly task: null };
export type Phase = PhaseFields['phase'];

/** What an instance keeps through all phases. */
export interface LastingFields {
  readonly job: Job;
  readonly index: number;
  /** Revision of the job that its present or last task was launched with. */
  revision: number;
  /** That of the last restore before it has launched that task; undefined if none was, or a restore found the task. */
  generation: number | undefined;
  /** The resources of that task, if its job has a layout (layout.ts). */
  size: Readonly<Record<string, number>> | null;
  /** Its last task that has ended. */
  ended: EndedTask | null;
  /** How that task ended; `describeEnd` sets these three. */
  message: string;
  exit: CommandExit;
  /** The index of the instance whose failure has stopped its gang; `exit` is then that of this instance. */
  failedWith: number | null;
  /** The agent on which its last task has failed, which its retry avoids. Null for services. */
  failedOn: AgentId | null;
  /** The highest port of its last task, if that has failed; else 0. The next task gets higher ones. */
  failedPort: number;
  /** A user has stopped this index. */
  isCancelled: boolean;
  /** With `isCancelled`: `stopIfUnmet` has cancelled it, not a user. */
  isUnmet: boolean;
  /** Consecutive runs that ended soon: the exponent of the backoff. */
  backoffs: number;
  /** Its failures with this revision, since it last ran for an hour. */
  failures: number;
  /** How often it has started again after a failure. */
  retries: number;
  /** Its last healthy task, while the agent of that is unreachable (silent-tasks.ts). */
  silent: SilentTask | null;
  /** The registry has an entry for it. */
  isStored: boolean;
}

export type Instance = LastingFields & PhaseFields;
export type LaunchedInstance = Instance & { readonly task: InstanceTask };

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
  /** With `everyAgent`: the agents on which it keeps a place for their return (agents.ts). */
  vacancies?: Set<AgentId>;
  /** Number of instances that were last reported healthy. Users see `healthyCount`. */
  healthy: number;
  /** It has not started: it waits for other jobs. */
  isHeld: boolean;
  /** Its `notBefore` is still to come. */
  isEarly: boolean;
  /** After a restore: agents that have yet to reregister may have its tasks or volumes. */
  awaitsAgents: boolean;
  /** Additional indices in an update, so that new instances run before old ones end: up to `maxSurge` living ones. */
  surge: number;
  readonly placement: Placement<Instance>;
  /** When its update began, or an instance last became healthy. */
  progressMs: number;
  /** When an instance last became unreachable, or was released for replacement. */
  lossMs: number;
  /** When a service reports that it has `ready` instances; null while it has none. */
  unplacedMs: number | null;
  /** The most indices for its next task (ranges.ts); absent: one. */
  rangeSize?: number;
  /** Trailers that a range has not run, by index. They go before the other instances that wait. */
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
  /** Why an index cannot take its kept volume yet (volumes/review.ts). */
  awaitedVolume?: string | undefined;
  /** A user has changed it under this leader. */
  isChanged?: true;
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
  /** The latest sequence number at its removal. */
  readonly removedSequence: number;
}

export interface ControllerState {
  readonly seed: number;
  /** The random id of this controller, which lasts as long as its master leads. */
  readonly leadership: string;
  /** Its last sequence number, until that is in a write; else 0. */
  unstoredSequence: number;
  readonly volumes: NamedVolumes;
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
  findings: Findings | null;
  /** Returns other findings once agents prove a rollback (restore/rollback.ts). Null for a registry in memory. */
  readonly rollback: {
    check(): Findings | null;
    awaitsReport(agentId: AgentId, nowMs: number): boolean;
    awaitsOtherAgents(agentId: AgentId, nowMs: number): boolean;
  } | null;
  /** Offers that wait for the report of their agent's tasks (restore/early-offers.ts). */
  earlyOffers: readonly OfferMessage[];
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
  /** For the next write (restore/deletions.ts). */
  readonly deletedJobs: DeletedJob[];
  /** The jobs that name a job in `after` or `afterInstances`, by its name. */
  readonly followers: Map<string, Set<Job>>;
  /** The results of `blockerOf` since the last event. */
  blockers?: Map<Job, string | null> | undefined;
  /** Instances of jobs with followers that have started or ended in this event. */
  readonly progressed: Set<Instance>;
  /** Followers whose conditions may have become met, or impossible, in this event (followers.ts). */
  readonly uncheckedFollowers: Set<Job>;
  /** One-time jobs that have ended, the oldest first; some may run again. */
  readonly ended: Set<Job>;
  /** Null until the first `AgentsChanged`. */
  agents: AgentList['agents'] | null;
  unreachable: AgentList['unreachable'];
  gone: AgentList['gone'];
  outage: AgentList['outage'];
  deadAfterMs: AgentList['deadAfterMs'];
  /** `ListAgents` has not been answered yet. */
  isListRequested: boolean;
  /** Instances by their silent task. */
  readonly silentTasks: Map<TaskId, Instance>;
  /** Also of agents that are lost, or not listed yet. */
  readonly hostnames: Map<AgentId, string>;
  /** The master has accepted the current framework since it leads. */
  hasSubscribed: boolean;
  /** Instances by their latest task. */
  readonly byTask: Map<TaskId, LaunchedInstance>;
  /** Tasks in its framework whose job another principal has taken over (takeover.ts). */
  readonly handedOver: Set<TaskId>;
  /** The end of the backoff of each `delayed` instance. */
  readonly delayed: Map<Instance, number>;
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
  /** Jobs whose stored fields have changed in this event. */
  readonly amended: Set<Job>;
  /** The timer is set that writes the changes, and states the demand. */
  isFlushDue: boolean;
  /** The timer is set that leaves the roles without jobs. */
  isRoleCheckDue?: boolean;
  /** Changes that are not in a write yet. */
  readonly changedJobs: Set<Job>;
  readonly removedJobs: Set<string>;
  readonly changedInstances: Set<Instance>;
  /** What the next notes for the history add to the state of their jobs. */
  readonly marks: Map<Job, Mark[]>;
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
  return startedRunOf(stored);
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

/** Records that a user's change is later than the last restore. */
export function noteChanged(state: ControllerState, job: Job): void {
  job.isChanged = true;
  if (state.findings !== null) amend(state, job, { generation: state.findings.generation });
}

export function setHeld(state: ControllerState, job: Job, isHeld: boolean): void {
  if (job.isHeld !== isHeld) amend(state, job, { held: isHeld || undefined });
  job.isHeld = isHeld;
}

/** Whether an instance may run, as far as the controller knows. */
export function mayRun({ phase }: Instance): boolean {
  const isStarting = phase === 'starting' || phase === 'trailing';
  return isStarting || phase === 'running' || phase === 'unreachable' || phase === 'stopping';
}

/** Whether an instance starts again only if a user asks for it. */
export function hasResult({ phase }: Instance): boolean {
  return phase === 'succeeded' || phase === 'failed' || phase === 'stopped';
}

export function hasTask(instance: Instance): instance is LaunchedInstance {
  return instance.task !== null;
}

/** Whether an instance is among the addresses of its service. */
export function isServing({ task }: Instance): boolean {
  return task?.isHealthy === true;
}

/** Whether a task of the job may run, or is about to. */
export function hasTasks({ instances }: Job): boolean {
  return [...instances.values()].some(hasTask);
}

/** Whether no instance runs or waits to start. */
export function isIdle({ instances, counts, isHeld }: Job): boolean {
  return !isHeld && counts.succeeded + counts.failed + counts.stopped === instances.size;
}

/** Whether no instance runs or will start. */
export function isOver(job: Job): boolean {
  return isIdle(job) && (job.stored.spec.schedule === undefined || job.stored.stopped === true);
}

export function isStartable({ refusal, isEarly, awaitsAgents, stored }: Job): boolean {
  const isHeld = stored.spec.hold === true || stored.rivalVolumes !== undefined;
  return refusal === '' && !isEarly && !awaitsAgents && !isHeld && !isLost(stored.spec);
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

/** An agent as messages name it. */
export function hostOf({ hostnames, unreachable }: ControllerState, agentId: AgentId): string {
  return hostnames.get(agentId) ?? unreachable.get(agentId)?.hostname ?? agentId;
}

/** Whether an instance has failed only because its agent was unreachable, and its real end would still count. */
export function isGivenUp({ phase, ended, isCancelled, job }: Instance): boolean {
  if (phase !== 'failed' || isCancelled || job.stored.stopped === true) return false;

  return ended?.givenUp === true && ended.cause === 'timeout';
}
