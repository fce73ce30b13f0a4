/** Creates a controller, with the jobs of the registry. Tasks that may run are reconciled, not started again. */
import type { TimeZones } from '../../base/cron.js';
import { defined } from '../../base/defined.js';
import { JOBS_FRAMEWORK_NAME, labelsOfUsers } from '../../protocol/job-identity.js';
import { restartDelayMs } from '../../protocol/messages/restart-label.js';
import type { JobEntry, JobRegistry, StoredInstance } from '../../protocol/stored/jobs.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import type { FrameworkId } from '../../protocol/schema/schema.js';
import { sequenceIn } from '../../protocol/task-sequence.js';
import { OWN_CAPABILITIES } from '../../framework/driver/core/calls.js';
import { createScheduler, type SchedulerState } from '../../framework/driver/core/scheduler-state.js';
import { checkSoon } from './after.js';
import {
  addInstance,
  describeEnd,
  newTask,
  type PhaseWithoutTask,
  setDelayed,
  setPhase,
  setSilent,
} from './instances.js';
import { addJob } from './lifecycle.js';
import type { Numbering } from './numbers.js';
import { rolesInUse, usersOf } from './permissions.js';
import { countOf, isBatch, isService, maxSurgeOf, shutdownDelayMsOf } from './policies.js';
import { recoverTrailers } from './ranges.js';
import { passSequence, skipLostSequences } from './sequence.js';
import { type ControllerState, isBetweenRuns, isRegular, isWanted, type Job } from './state.js';
import { recoverCrashLoop } from './statuses.js';
import { addMissing } from './update.js';
import { NO_VOLUMES } from './volumes/named-volumes.js';

export interface ControllerOptions {
  /** The principal of the jobs; null without authentication. */
  readonly principal: string | null;
  /** The user of the framework: that of jobs that name none. */
  readonly user: string;
  /** Absent: all jobs may start. */
  readonly refusalOf?: ControllerState['refusalOf'];
  /** Absent: in no role. */
  readonly mayManage?: ControllerState['mayManage'];
  readonly findings?: ControllerState['findings'];
  readonly rollback?: ControllerState['rollback'];
  /** Absent: agents have none. */
  readonly volumes?: ControllerState['volumes'];
  /** Absent: it is the only controller. */
  readonly numbering?: Numbering;
  /** The address in `ConnectMaster`, and for the drivers of modules. */
  readonly master: string;
  readonly timeZones: TimeZones;
  readonly seed: number;
  readonly nowMs: number;
  readonly registry: JobRegistry;
}

/** Tasks run on for this time if no master runs the jobs. */
const FAILOVER_SECONDS = 365 * 86_400;

type Identity = Pick<ControllerOptions, 'principal' | 'user' | 'master' | 'seed'>;

/** A scheduler for the framework of these jobs. `id` null: it subscribes as a new one. */
export function schedulerFor(identity: Identity, id: FrameworkId | null, jobs: readonly Job[]): SchedulerState {
  const { principal, user, master, seed } = identity;
  const roles = rolesInUse(jobs);
  const frameworkInfo: FrameworkInfo = {
    name: JOBS_FRAMEWORK_NAME,
    user,
    roles,
    labels: labelsOfUsers(usersOf(jobs, user)),
    capabilities: [...OWN_CAPABILITIES, { type: 'TASK_KILLING_STATE' }, { type: 'DEMAND' }],
    checkpoint: true,
    failoverTimeoutSeconds: FAILOVER_SECONDS,
    ...(principal === null ? {} : { principal }),
    ...(id === null ? {} : { id }),
  };
  const demand = Object.fromEntries(roles.map((role) => [role, []]));
  return createScheduler({ frameworkInfo, masters: [master], seed, demand });
}

export function createController(options: ControllerOptions): ControllerState {
  const { principal, user, master, timeZones, seed, nowMs, registry } = options;
  const entries = [...registry.jobs.values()].filter(({ job }) => (job.principal ?? null) === principal);
  const state: ControllerState = {
    seed,
    // The seed has only 32 bits.
    leadership: seed.toString(36) + Math.floor(nowMs).toString(36),
    unstoredSequence: 0,
    volumes: options.volumes ?? NO_VOLUMES,
    master,
    timeZones,
    user,
    refusalOf: options.refusalOf ?? (() => ''),
    mayManage: options.mayManage ?? (() => false),
    findings: options.findings ?? null,
    rollback: options.rollback ?? null,
    earlyOffers: [],
    principal,
    driver: schedulerFor(options, null, []),
    nowMs,
    clockOffsetMs: 0,
    rejection: '',
    jobs: new Map(),
    byKey: new Map(),
    byNumber: new Map(),
    numbering: options.numbering ?? {
      last: registry.lastNumber,
      sequence: 0,
      leaderships: new Map(registry.leaderships),
      isNameTaken: (name) => state.jobs.has(name),
      isNumberTaken: (number) => state.byNumber.has(number),
    },
    usedNumber: 0,
    forgotten: [],
    deletedJobs: [],
    followers: new Map(),
    progressed: new Set(),
    uncheckedFollowers: new Set(),
    ended: new Set(),
    agents: null,
    unreachable: new Map(),
    gone: new Set(),
    outage: undefined,
    deadAfterMs: 0,
    isListRequested: false,
    silentTasks: new Map(),
    hostnames: new Map(),
    hasSubscribed: false,
    byTask: new Map(),
    handedOver: new Set(),
    delayed: new Map(),
    changedDemand: new Set(),
    failing: { agents: new Map(), isChanged: false },
    updating: new Set(),
    delayedTimerMs: Infinity,
    stale: new Set(),
    touched: new Set(),
    ending: new Set(),
    changedServices: new Set(),
    amended: new Set(),
    isFlushDue: false,
    changedJobs: new Set(),
    removedJobs: new Set(),
    changedInstances: new Set(),
    marks: new Map(),
    storedFramework: registry.frameworks.get(principal ?? '') ?? null,
    continuations: [],
    writes: new Map(),
    nextWrite: 1,
    recording: new Set(),
  };
  const isFirst = state.numbering.sequence === 0;
  passSequence(state, Math.max(0, ...state.numbering.leaderships.values()));
  for (const entry of entries) recoverJob(state, entry);
  if (isFirst) skipLostSequences(state, nowMs);
  state.driver = schedulerFor(state, state.storedFramework, [...state.jobs.values()]);
  reconcileTasks(state);
  return state;
}

/** The scheduler asks the master for the tasks that may run. */
export function reconcileTasks({ driver, byTask }: ControllerState): void {
  for (const [taskId, { task }] of byTask) driver.tasks.set(taskId, { agentId: task.agentId, lastStatusMs: 0 });
}

/** After a restore, the tasks of the principal may run in a framework that was created after the backup. */
export function adoptFramework(state: ControllerState): void {
  const { findings, principal, driver, hasSubscribed } = state;
  const id = findings?.frameworks.get(principal);
  const isUnused = driver.phase === 'DISCONNECTED' && driver.attempts === 0 && !hasSubscribed;
  if (id === undefined || id === driver.frameworkId || !isUnused) return;

  state.driver = schedulerFor(state, id, [...state.jobs.values()]);
  reconcileTasks(state);
}

export function recoverJob(state: ControllerState, entry: JobEntry): void {
  const stored = entry.job;
  const { spec, stopped, onTrial } = stored;
  // No leadership accounts for the numbers of a migrated job.
  passSequence(state, Math.max(stored.changedSequence ?? 0, stored.runSequence ?? 0));
  // The clock of a former leader may have been ahead.
  const createdMs = Math.min(stored.createdMs, state.nowMs);
  const job = addJob(state, { ...stored, createdMs, changedMs: Math.min(stored.changedMs, state.nowMs) });
  job.storedVersions = [...entry.versions.values()].sort((a, b) => b.revision - a.revision);
  job.versions = job.storedVersions;
  const instances = [...entry.instances.values()];
  const launched = instances.filter((one) => one.state === 'LAUNCHED' && one.stopping !== true);
  if (spec.everyAgent === true) {
    for (const { index, agentId } of launched) if (agentId !== undefined) job.agents.set(index, agentId);
    // An instance between two runs keeps its agent, and with it its backoff and its failures.
    const taken = new Set(instances.map(({ agentId }) => agentId));
    for (const { index, state: phase, ended } of instances) {
      if (phase !== 'WAITING' || ended === undefined || taken.has(ended.agentId)) continue;
      taken.add(ended.agentId);
      job.agents.set(index, ended.agentId);
    }
  } else if (stopped !== true && isService(spec)) {
    const surging = launched.map(({ index }) => index + 1 - countOf(spec)).filter((more) => more <= maxSurgeOf(spec));
    job.surge = surging.reduce((a, b) => Math.max(a, b), 0);
  }
  for (const one of instances) recoverInstance(state, job, one);
  if (onTrial === true && !job.isHeld) state.updating.add(job);
  state.ending.add(job);
  checkSoon(state, job);
  if (!job.isHeld && !isBetweenRuns(job) && stopped !== true) addMissing(state, job);
  for (const one of instances) recoverTrailers(state, job, one);
}

function phaseOf({ state }: StoredInstance, isNeeded: boolean): PhaseWithoutTask {
  if (state === 'SUCCEEDED') return 'succeeded';
  if (state === 'FAILED') return 'failed';
  return isNeeded ? 'ready' : 'stopped';
}

function recoverInstance(state: ControllerState, job: Job, stored: StoredInstance): void {
  const { spec } = job.stored;
  const { index, revision = job.stored.revision, taskId, agentId } = stored;
  const { failures: backoffs = 0, totalFailures: failures = backoffs, retries = 0 } = stored;
  const { message = '', ended = null, signal, failedWith } = stored;
  passSequence(state, sequenceIn(taskId ?? ended?.taskId ?? ''));
  const exitCode = stored.exitCode ?? (stored.state === 'SUCCEEDED' ? 0 : undefined);
  // A clock that was ahead may have dated the retry.
  const retryMs = Math.min(stored.retryMs ?? 0, state.nowMs + restartDelayMs(backoffs));
  const isSurplus = !isWanted(job, index) && stored.healthy === true && isService(spec) && job.stored.stopped !== true;
  const isNeeded = isWanted(job, index) || isSurplus;
  const hasRun = ended !== null && job.stored.stopped === true && isBatch(spec) && isRegular(job, index);
  const isResult = stored.state === 'SUCCEEDED' || stored.state === 'FAILED' || hasRun;
  if (!isNeeded && stored.state !== 'LAUNCHED' && !isResult) return;
  const instance = addInstance(state, job, index, phaseOf(stored, isNeeded));
  if (instance.phase === 'ready' && retryMs > state.nowMs) setDelayed(state, instance, retryMs);
  Object.assign(instance, {
    revision,
    generation: stored.generation,
    backoffs,
    failures,
    retries,
    ended,
    isStored: true,
  });
  describeEnd(instance, message, defined({ exitCode, signal }), failedWith);
  job.endedMs = Math.max(job.endedMs, ended?.endedMs ?? 0);
  instance.isCancelled = stored.cancelled === true;
  instance.isUnmet = stored.unmet === true;
  instance.size = stored.size ?? null;
  setSilent(state, instance, stored.silent ?? null);
  if (isService(spec)) recoverCrashLoop(state, instance);
  if (stored.state !== 'LAUNCHED' || taskId === undefined || agentId === undefined) return;
  if ((revision < job.stored.revision || !isRegular(job, index)) && isService(spec)) state.updating.add(job);

  const task = newTask(state, taskId, agentId, Math.min(stored.launchedMs ?? Infinity, state.nowMs));
  task.isUnconfirmed = true;
  task.isSurplus = isSurplus;
  task.address = stored.address ?? null;
  task.isChecked = stored.checked === true;
  setPhase(state, instance, isNeeded && stored.stopping !== true ? 'starting' : 'stopping', task);
  if (instance.phase === 'stopping') {
    state.continuations.push({ type: 'kill', taskId, delayMs: shutdownDelayMsOf(spec) });
  } else if (stored.healthy === true) {
    task.isHealthy = true;
    task.healthyMs = state.nowMs;
    job.healthy++;
  }
}
