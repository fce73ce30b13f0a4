/** Jobs as the HTTP API shows them. */
import type { InstanceView, JobState, JobSummary, JobView } from '../../../protocol/job-responses.js';
import { obstacleFor } from './after.js';
import {
  countOf, type ControllerState, type Instance, isHealthy, isOver, isService, type Job, type Phase,
} from './state.js';

const STATES: Readonly<Record<Phase, string>> = {
  ready: 'WAITING',
  delayed: 'BACKOFF',
  storing: 'STARTING',
  starting: 'STARTING',
  running: 'RUNNING',
  unreachable: 'UNREACHABLE',
  stopping: 'STOPPING',
  succeeded: 'SUCCEEDED',
  failed: 'FAILED',
};

function stateOf({ updating }: ControllerState, job: Job): JobState {
  const { counts, stored } = job;
  const { spec } = stored;
  if (stored.stopped === true) return isOver(job) ? 'STOPPED' : 'STOPPING';
  if (isOver(job) && !isService(spec)) return counts.failed > 0 ? 'FAILED' : 'SUCCEEDED';
  if (updating.has(job)) return 'UPDATING';
  const launched = counts.running + counts.starting + counts.storing;
  if (isService(spec)) return counts.running >= countOf(spec) ? 'RUNNING' : launched > 0 ? 'STARTING' : 'WAITING';
  return counts.running > 0 ? 'RUNNING' : launched > 0 ? 'STARTING' : 'WAITING';
}

/** How an instance failed that does not run, for jobs that are not as they should be. */
function failureIn({ counts, instances }: Job): string {
  if (counts.failed + counts.delayed === 0) return '';
  for (const { phase, index, message } of instances.values()) {
    if ((phase === 'failed' || phase === 'delayed') && message !== '') return `instance ${index}: ${message}`;
  }
  return '';
}

export function summarizeJob(state: ControllerState, job: Job): JobSummary {
  const { stored, counts } = job;
  const { spec } = stored;
  const obstacle = job.isHeld ? obstacleFor(state, job) : null;
  const rejection = state.rejection === '' ? '' : `the master rejects the framework: ${state.rejection}`;
  return {
    name: spec.name,
    state: stateOf(state, job),
    role: spec.role ?? '*',
    principal: stored.principal ?? null,
    service: isService(spec),
    count: countOf(spec),
    running: counts.running,
    healthy: [...job.instances.values()].filter((instance) => isHealthy(instance, state.nowMs)).length,
    waiting: counts.ready + counts.delayed + counts.storing + counts.starting + counts.unreachable,
    succeeded: counts.succeeded,
    failed: counts.failed,
    schedule: spec.schedule ?? null,
    timezone: spec.schedule === undefined ? null : (spec.timezone ?? 'UTC'),
    next_run: null,
    last_run: null,
    version: stored.version,
    created: stored.createdMs / 1000,
    changed: stored.changedMs / 1000,
    message: rejection || (obstacle ?? failureIn(job)) || (stored.message ?? ''),
  };
}

function viewInstance(instance: Instance, nowMs: number): InstanceView {
  const { index, phase, taskId, agentId, failures, retryMs, message } = instance;
  const healthy = isHealthy(instance, nowMs);
  const retry = phase === 'delayed' ? retryMs / 1000 : null;
  return { index, state: STATES[phase], task_id: taskId, agent_id: agentId, healthy, failures, retry, message };
}

/** Instances that need attention come before those that have succeeded. */
export function viewJob(state: ControllerState, job: Job, limit: number): JobView {
  const { stored, instances } = job;
  const sorted = limit === 0 ? [] : [...instances.values()].sort((a, b) => {
    const isDone = Number(a.phase === 'succeeded') - Number(b.phase === 'succeeded');
    return isDone !== 0 ? isDone : a.index - b.index;
  });
  return {
    ...summarizeJob(state, job),
    framework_id: state.scheduler.frameworkId,
    spec: stored.spec,
    previous: stored.previous?.spec ?? null,
    instances: sorted.slice(0, limit).map((instance) => viewInstance(instance, state.nowMs)),
    instances_total: instances.size,
    runs: [],
  };
}
