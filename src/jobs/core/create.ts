/** Creates a controller, with the jobs of the registry. Tasks that may run are reconciled, not started again. */
import type { TimeZones } from '../../base/cron.js';
import { labelsOfUsers } from '../../protocol/job-identity.js';
import type { JobRegistry, StoredInstance } from '../../protocol/stored/jobs.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import { JOBS_FRAMEWORK } from '../../protocol/messages/job.js';
import type { FrameworkId } from '../../protocol/schema/schema.js';
import { OWN_CAPABILITIES } from '../../framework/driver/core/calls.js';
import { createScheduler, type SchedulerState } from '../../framework/driver/core/scheduler-state.js';
import { addJob } from './calls.js';
import { launchNumber } from './launch.js';
import { rolesInUse, usersOf } from './permissions.js';
import { countOf, isService, shutdownDelayMsOf } from './policies.js';
import {
  addInstance, type ControllerState, isBetweenRuns, isWanted, type Job, type Phase, setTask,
} from './state.js';

export interface ControllerOptions {
  /** The principal of the jobs; null without authentication. */
  readonly principal: string | null;
  /** The user of the framework: that of jobs that name none. */
  readonly user: string;
  /** Absent: all jobs may start. */
  readonly refusalOf?: ControllerState['refusalOf'];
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
    name: JOBS_FRAMEWORK,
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
    master,
    timeZones,
    user,
    refusalOf: options.refusalOf ?? (() => ''),
    principal,
    scheduler: schedulerFor(options, null, []),
    nowMs,
    clockOffsetMs: 0,
    rejection: '',
    jobs: new Map(),
    byTask: new Map(),
    delayed: new Set(),
    ready: new Set(),
    updating: new Set(),
    delayedTimerMs: Infinity,
    stale: new Set(),
    ending: new Set(),
    changedServices: new Set(),
    lastNumber: 0,
    changedJobs: new Set(),
    removedJobs: new Set(),
    changedInstances: new Set(),
    storedFramework: registry.frameworks.get(principal ?? '') ?? null,
    continuations: [],
    writes: new Map(),
    nextWrite: 1,
    recording: new Set(),
  };
  for (const { job, instances } of entries) recoverJob(state, addJob(state, job), instances);
  state.scheduler = schedulerFor(state, state.storedFramework, [...state.jobs.values()]);
  reconcileTasks(state);
  return state;
}

/** The scheduler asks the master for the tasks that may run. */
export function reconcileTasks({ scheduler, byTask }: ControllerState): void {
  for (const [taskId, { agentId }] of byTask) {
    if (agentId !== null) scheduler.tasks.set(taskId, { agentId, lastStatusMs: 0 });
  }
}

function recoverJob(state: ControllerState, job: Job, stored: ReadonlyMap<number, StoredInstance>): void {
  const { spec, stopped, onTrial } = job.stored;
  // Additional instances of an update, which only services have.
  let last = -1;
  for (const { index, state: phase, stopping } of stored.values()) {
    if (phase === 'LAUNCHED' && stopping !== true && index > last) last = index;
  }
  job.spares = stopped === true || !isService(spec) ? 0 : Math.max(0, last + 1 - countOf(spec));
  for (const one of stored.values()) recoverInstance(state, job, one);
  if (onTrial === true) state.updating.add(job);
  state.ending.add(job);
  if ((job.isHeld && stored.size === 0) || isBetweenRuns(job)) return;
  job.isHeld = false;
  for (let index = 0; isWanted(job, index); index++) if (!job.instances.has(index)) addInstance(state, job, index);
}

function phaseOf({ state, retryMs = 0, stopping }: StoredInstance, isNeeded: boolean, nowMs: number): Phase {
  if (state === 'SUCCEEDED') return 'succeeded';
  if (state === 'FAILED') return 'failed';
  if (state === 'LAUNCHED') return isNeeded && stopping !== true ? 'starting' : 'stopping';
  return retryMs > nowMs ? 'delayed' : 'ready';
}

function recoverInstance(state: ControllerState, job: Job, stored: StoredInstance): void {
  const { spec } = job.stored;
  const { index, revision = job.stored.revision, taskId, agentId } = stored;
  const { failures = 0, retries = 0, retryMs = 0, message = '' } = stored;
  const isNeeded = isWanted(job, index);
  const isResult = stored.state === 'SUCCEEDED' || stored.state === 'FAILED';
  if (!isNeeded && stored.state !== 'LAUNCHED' && !isResult) return;
  const instance = addInstance(state, job, index, phaseOf(stored, isNeeded, state.nowMs));
  Object.assign(instance, { revision, failures, retries, retryMs, message, isStored: true });
  if (stored.state !== 'LAUNCHED' || taskId === undefined || agentId === undefined) return;
  if ((revision < job.stored.revision || index >= countOf(spec)) && isService(spec)) state.updating.add(job);
  setTask(state, instance, taskId, agentId);
  state.lastNumber = Math.max(state.lastNumber, launchNumber(taskId));
  instance.address = stored.address ?? null;
  instance.isChecked = stored.checked === true;
  if (instance.phase === 'stopping') {
    state.continuations.push({ type: 'kill', taskId, delayMs: shutdownDelayMsOf(spec) });
    instance.killMs = Infinity;
  } else if (stored.healthy === true) {
    instance.isHealthy = true;
    instance.healthyMs = state.nowMs;
    job.healthy++;
  }
}
