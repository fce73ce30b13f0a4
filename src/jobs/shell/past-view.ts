/** A job of the archive in the form of `GET /jobs/NAME`. Its record has no command, files or variables. */
import { defined } from '../../base/defined.js';
import type { InstanceRecord, JobRecord } from '../../protocol/job-records.js';
import type { InstanceView, JobSummary, JobView } from '../../protocol/job-responses.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { PastJob } from './past-jobs.js';

export function succeededIn({ instances }: JobRecord): number {
  return instances.filter(({ state }) => state === 'SUCCEEDED').length;
}

export function summarizePastJob({ name, facts, record }: PastJob): JobSummary {
  const { state, role, principal, count, created, ended, message, number, priority, instances } = record;
  const succeeded = succeededIn(record);
  return {
    name,
    state,
    role,
    principal,
    service: false,
    count,
    running: 0,
    healthy: 0,
    waiting: 0,
    succeeded,
    failed:
      state === 'STOPPED' ? instances.filter((one) => one.state === 'FAILED').length : instances.length - succeeded,
    schedule: null,
    timezone: null,
    next_run: null,
    last_run: null,
    // A client that submits this name with the version that it has read adds a new job.
    version: 0,
    created,
    changed: ended ?? created,
    ...defined({ created_sequence: facts.createdSequence }),
    message,
    number,
    display_name: record.display_name === name ? null : record.display_name,
    ended,
    change_failure: null,
    priority,
    archived: true,
  };
}

function specOf({ name, record }: PastJob): JobSpec {
  const { user, role, labels, resources, constraints, after, count, indices, time_limit: limit } = record;
  const optional = defined({
    count: indices === null ? count : undefined,
    indices: indices ?? undefined,
    gang: record.gang || undefined,
    priority: record.priority + (record.nice ?? 0) || undefined,
    nice: record.nice,
    parallelism: record.parallelism ?? undefined,
    duration: limit === null ? undefined : `${limit}secs`,
    chdir: record.chdir ?? undefined,
    stdout: record.stdout ?? undefined,
    stderr: record.stderr ?? undefined,
  });
  return { name, user, role, labels, resources, constraints, after, ...optional };
}

function viewInstance(instance: InstanceRecord): InstanceView {
  const { index, state, task_id, agent_id, message, started, ended, exit_code, signal, failed_with = null } = instance;
  return {
    index,
    state,
    task_id,
    agent_id,
    healthy: false,
    failures: instance.failures ?? Number(state === 'FAILED'),
    retry: null,
    message,
    started,
    ended,
    exit_code,
    signal,
    failed_with,
  };
}

/** As `viewJob`. */
export function viewPastJob(job: PastJob, limit: number, indices?: readonly number[]): JobView {
  const { instances } = job.record;
  const selected = new Set(indices);
  const wanted = instances.filter(({ index }) => indices === undefined || selected.has(index));
  wanted.sort((a, b) => Number(a.state === 'SUCCEEDED') - Number(b.state === 'SUCCEEDED'));

  return {
    ...summarizePastJob(job),
    request_id: job.name,
    framework_id: job.facts.frameworkId ?? null,
    spec: specOf(job),
    previous: null,
    instances: wanted.slice(0, limit).map(viewInstance),
    instances_total: instances.length,
    runs: [],
    versions: [],
    volumes: [],
  };
}
