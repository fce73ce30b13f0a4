/**
 * A principal takes over the job of another. The job moves to the controller of its new principal as it would to a new
 * leader, with its versions, volumes and instances. Tasks that run stay in the framework of the former principal until
 * they end, and the driver of the controllers passes their statuses and calls between the two.
 */
import { defined } from '../../base/defined.js';
import type { AppliedJob } from '../../protocol/job-responses.js';
import type { AgentId, TaskId } from '../../protocol/schema/schema.js';
import { type JobEntry, noJobs } from '../../protocol/stored/jobs.js';
import { awaitedJobsOf } from './after.js';
import { submit } from './apply.js';
import { change } from './calls.js';
import { createController, recoverJob } from './create.js';
import { conflict, isSubmission, type JobCall, type Refusal } from './events.js';
import { forgetJob } from './lifecycle.js';
import { recordOf } from './record.js';
import { amend, type ControllerState, type Job } from './state.js';

export interface ForeignJob {
  readonly state: ControllerState;
  readonly job: Job;
}

/** The tasks of a job, with their agents. A silent task counts, since the job takes it back if it returns in time. */
function tasksOf({ instances }: Job): Map<TaskId, AgentId> {
  const tasks = new Map<TaskId, AgentId>();
  for (const { task, silent } of instances.values()) {
    if (task !== null) tasks.set(task.id, task.agentId);
    if (silent !== null) tasks.set(silent.taskId, silent.agentId);
  }
  return tasks;
}

/** The principals in whose frameworks the inherited tasks of a job run; '' stands for none. */
export function inheritedTasks(job: Job): [TaskId, string][] {
  const { inherited } = job.stored;
  if (inherited === undefined) return [];

  const tasks = [...tasksOf(job).keys()];
  return tasks.filter((taskId) => Object.hasOwn(inherited, taskId)).map((taskId) => [taskId, inherited[taskId]!]);
}

/** A job as the registry would have it for a new principal. Its former versions act as that principal, too. */
function entryFor(job: Job, principal: string | null, credential: string | undefined): JobEntry {
  const { principal: owner = '', credential: _credential, ...rest } = job.stored;
  const stored = [...job.instances.values()].filter(({ isStored }) => isStored);
  const versions = job.versions.map(({ credential: _former, ...one }) => ({
    deployedBy: owner,
    ...one,
    ...defined({ credential }),
  }));
  return {
    job: { deployedBy: owner, ...rest, ...defined({ principal: principal ?? undefined, credential }) },
    instances: new Map(stored.map((instance) => [instance.index, recordOf(instance)])),
    versions: new Map(versions.map((version) => [version.revision, version])),
  };
}

/** Jobs wait only for those of their own principal, so the jobs of a chain move together. */
function chainRefusal(foreign: readonly ForeignJob[]): Refusal | null {
  const moving = new Set(foreign.map(({ job }) => job));
  for (const { state, job } of foreign) {
    const { spec } = job.stored;
    const predecessors = awaitedJobsOf(spec).flatMap((name) => state.jobs.get(name) ?? []);
    const left = [...predecessors, ...(state.followers.get(spec.name) ?? [])].find((other) => !moving.has(other));
    if (left === undefined) continue;
    const { name } = left.stored.spec;
    return conflict(
      `jobs ${spec.name} and ${name} are linked by after; take both over with one file, or delete ${name}`,
    );
  }
  return null;
}

/** What a call would do after these jobs were handed over. It is made on a copy of the controller. */
export function planTakeover(
  to: ControllerState,
  foreign: readonly ForeignJob[],
  call: JobCall,
): AppliedJob[] | Refusal {
  const refusal = chainRefusal(foreign);
  if (refusal !== null) return refusal;

  const registry = noJobs();
  for (const job of [...to.jobs.values(), ...foreign.map((one) => one.job)]) {
    registry.jobs.set(job.stored.spec.name, entryFor(job, to.principal, undefined));
  }
  const { principal, user, master, timeZones, seed, nowMs, volumes, mayManage } = to;
  const copy = createController({ principal, user, master, timeZones, seed, nowMs, volumes, mayManage, registry });
  return isSubmission(call) ? submit(copy, call, []) : (change(copy, call, []) ?? []);
}

/** Moves a job. Each controller must then get an event: `JobTakenOver`, and `JobsInherited`. */
export function handOver({ state: from, job }: ForeignJob, to: ControllerState, credential: string | undefined): Job {
  const { name } = job.stored.spec;
  const earlier = new Map(inheritedTasks(job));
  const hostOf = (taskId: TaskId): string => earlier.get(taskId) ?? from.principal ?? '';
  const tasks = [...tasksOf(job)].map(([taskId, agentId]) => ({ taskId, agentId, host: hostOf(taskId) }));
  recoverJob(to, entryFor(job, to.principal, credential));
  const moved = to.jobs.get(name)!;
  moved.restarts = job.restarts ?? 0;

  forgetJob(from, name);
  // The job keeps running, so it is not archived.
  from.forgotten.pop();
  for (const { taskId, agentId } of tasks) {
    from.handedOver.add(taskId);
    from.driver.tasks.delete(taskId);
    to.handedOver.delete(taskId);
    to.driver.tasks.set(taskId, { agentId, lastStatusMs: 0 });
  }

  const foreign = tasks.filter(({ host }) => host !== (to.principal ?? ''));
  const inherited = Object.fromEntries(foreign.map(({ taskId, host }) => [taskId, host]));
  amend(to, moved, { inherited: foreign.length === 0 ? undefined : inherited });
  // The registry gets the versions and instances again, under their new principal.
  moved.storedVersions = [];
  for (const instance of moved.instances.values()) if (instance.isStored) to.changedInstances.add(instance);
  return moved;
}
