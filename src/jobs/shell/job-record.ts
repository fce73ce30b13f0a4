/** A job as `GET /history/jobs` lists it, and as the archive keeps it. */
import { printIndices } from '../../base/index-set.js';
import { needsOf, timeLimitMsOf } from '../../framework/task/core/template.js';
import type { InstanceRecord, JobRecord, WaitReason } from '../../protocol/job-records.js';
import type { JobSummary } from '../../protocol/job-responses.js';
import { viewExit } from '../../protocol/messages/command-exit.js';
import { quantitiesToRecord } from '../../resources/quantities.js';
import { blockedBy } from '../core/after-instances.js';
import { blockerOf } from '../core/after.js';
import { isRequeued, restartsOf } from '../core/ended-task.js';
import { needsOfTask } from '../core/layout.js';
import { beginMsOf, isLost, numberOffsetOf, numbersOf, shownPriorityOf } from '../core/policies.js';
import { listedTaskId } from '../core/ranges.js';
import {
  type ControllerState,
  type Instance,
  isOver,
  type Job,
  mayRun,
  type Phase,
  regularIndices,
  type RemovedJob,
  roleOf,
} from '../core/state.js';
import { templateOf } from '../core/task.js';
import { endOf, messageOf, summarizeJob } from '../core/view.js';
import type { EndedJob } from './archive.js';
import type { FoundJob } from './found-job.js';
import type { JobFacts } from './job-filter.js';

const STATES: Readonly<Record<Phase, InstanceRecord['state']>> = {
  blocked: 'WAITING',
  queued: 'WAITING',
  ready: 'WAITING',
  delayed: 'WAITING',
  storing: 'STARTING',
  trailing: 'STARTING',
  starting: 'STARTING',
  running: 'RUNNING',
  unreachable: 'UNREACHABLE',
  stopping: 'STOPPING',
  succeeded: 'SUCCEEDED',
  failed: 'FAILED',
  stopped: 'CANCELLED',
};

const secondsOf = (ms: number | null | undefined): number | null => (typeof ms === 'number' ? ms / 1000 : null);

/** The limit that an instance has ended with, if that of its job was changed later. */
function formerLimitOf(
  { formerLimits }: Job['stored'],
  { phase, ended }: Instance,
): Pick<InstanceRecord, 'time_limit'> {
  if (formerLimits === undefined || ended === null || STATES[phase] === 'WAITING') return {};

  const former = formerLimits.find(({ untilMs }) => ended.endedMs <= untilMs);
  return former === undefined ? {} : { time_limit: secondsOf(former.limitMs) };
}

function recordOfInstance({ hostnames }: ControllerState, { stored }: Job, instance: Instance): InstanceRecord {
  const { index, phase, task, ended, message, isCancelled } = instance;
  const number = (stored.number ?? 0) + numberOffsetOf(stored.spec, index);
  const state = phase === 'failed' && isCancelled ? 'CANCELLED' : STATES[phase];
  const sized = instance.size === null ? {} : { resources: instance.size };
  if (mayRun(instance) || phase === 'storing') {
    return {
      index,
      number,
      state,
      cause: isRequeued(instance) ? 'requeued' : null,
      exit_code: null,
      signal: null,
      restarts: restartsOf(instance),
      task_id: listedTaskId(instance),
      agent_id: task?.agentId ?? null,
      host: (task === null ? undefined : hostnames.get(task.agentId)) ?? null,
      started: secondsOf(task?.startedMs),
      ended: null,
      message: '',
      failed_with: null,
      ...sized,
    };
  }
  return {
    index,
    number,
    state,
    cause: ended?.cause ?? null,
    ...viewExit(phase === 'succeeded' ? { exitCode: 0 } : instance.exit),
    restarts: ended?.restarts ?? 0,
    task_id: ended?.taskId ?? null,
    agent_id: ended?.agentId ?? null,
    host: ended?.hostname ?? null,
    started: secondsOf(ended?.startedMs),
    ended: secondsOf(ended?.endedMs),
    message,
    failed_with: instance.failedWith,
    ...sized,
    ...formerLimitOf(stored, instance),
    ...(instance.failures === 0 ? {} : { failures: instance.failures }),
    ...(isCancelled && instance.isUnmet ? { unmet: true } : {}),
  };
}

function waitReasonOf({ state, job }: FoundJob, { warning = null }: JobSummary): WaitReason | null {
  const {
    counts: { blocked, ready, queued, delayed },
    stored: { spec },
  } = job;
  if (isOver(job) || (!job.isHeld && blocked + ready + queued + delayed === 0)) return null;
  if (job.refusal !== '') return 'permission';
  if (spec.hold === true) return 'release';

  // After a restore, an agent that has yet to report may prove that the condition was met.
  const ifUnmet = job.awaitsAgents ? 'jobs' : 'failed-jobs';
  if (job.isHeld) return blockerOf(state, job) === null ? 'jobs' : ifUnmet;
  if (ready + queued + delayed === 0) return blockedBy(state, job)?.blocker === null ? 'jobs' : ifUnmet;
  if (job.isEarly) return 'time';
  if (ready > 0) return warning === null ? 'resources' : 'larger-agents';
  return delayed > 0 || spec.gang === true ? 'backoff' : 'parallelism';
}

/** `isActiveOnly`: without the instances that have ended. */
export function recordOf(found: FoundJob, summary: JobSummary, isActiveOnly = false): JobRecord {
  const { state, job } = found;
  const { spec, number = 0 } = job.stored;
  const instances: InstanceRecord[] = [];
  const unstarted: number[] = [];
  for (const index of spec.everyAgent === true
    ? [...job.instances.keys()].sort((a, b) => a - b)
    : regularIndices(job)) {
    const instance = job.instances.get(index);
    const isWaiting = instance === undefined || STATES[instance.phase] === 'WAITING';
    if (instance === undefined || (isWaiting && instance.ended === null)) unstarted.push(index);
    else if (!isActiveOnly || isWaiting || mayRun(instance) || instance.phase === 'storing') {
      instances.push(recordOfInstance(state, job, instance));
    }
  }
  return {
    number,
    name: spec.name,
    display_name: spec.displayName ?? spec.name,
    state: summary.state,
    user: spec.user ?? state.user,
    principal: summary.principal,
    role: summary.role,
    labels: spec.labels ?? {},
    resources: quantitiesToRecord(needsOf(templateOf(spec)).scalarQuantities()),
    constraints: spec.constraints ?? {},
    priority: shownPriorityOf(spec),
    ...(spec.nice === undefined ? {} : { nice: spec.nice }),
    count: summary.count,
    indices: spec.indices ?? null,
    parallelism: spec.parallelism ?? null,
    gang: spec.gang ?? false,
    exclusive: spec.exclusive ?? false,
    ...(spec.allMemory === true ? { all_memory: true } : {}),
    ...(spec.tasks === undefined ? {} : { tasks: { count: spec.tasks.count, resources: needsOfTask(spec.tasks) } }),
    requeue: spec.requeue ?? true,
    ...(isLost(spec) ? { description_lost: true } : {}),
    after: spec.after ?? {},
    ...(spec.afterInstances === undefined ? {} : { after_instances: spec.afterInstances }),
    time_limit: secondsOf(timeLimitMsOf(spec)),
    chdir: spec.chdir ?? null,
    stdout: spec.stdout ?? null,
    stderr: spec.stderr ?? null,
    created: summary.created,
    ended: summary.ended ?? null,
    planned_start: summary.planned_start ?? (job.isEarly && !isOver(job) ? beginMsOf(spec) / 1000 : null),
    waits_for: waitReasonOf(found, summary),
    ...(summary.exceeds_quota === true ? { exceeds_quota: true } : {}),
    ...(job.stored.stopped === true && job.stored.unmet === true ? { unmet: true } : {}),
    message: summary.message,
    unstarted: printIndices(unstarted),
    instance_message: messageOf(state, job).isOfInstance,
    // It stays last: the archive, also that of releases, takes a record as complete if it ends with this list.
    instances,
  };
}

export function factsOf({ state, job }: FoundJob): JobFacts {
  const { spec, number = 0, principal = null, createdMs } = job.stored;
  return {
    first: number,
    last: number + numbersOf(spec) - 1,
    name: spec.displayName ?? spec.name,
    user: spec.user ?? state.user,
    principal,
    role: roleOf(job),
    created: createdMs / 1000,
    ended: endOf(job),
  };
}

/** What the archive keeps of a job. */
export function endedJobOf(state: ControllerState, job: RemovedJob): EndedJob {
  const found = { state, job };
  const { spec, createdSequence = 0 } = job.stored;
  const jobName = spec.name;
  const isReplaced = state.jobs.has(jobName);
  const { isDeleted, removedSequence: sequence } = job;
  const more = { jobName, isReplaced, frameworkId: state.driver.frameworkId, isDeleted, sequence, createdSequence };
  return [Object.assign(factsOf(found), more), recordOf(found, summarizeJob(state, job))];
}
