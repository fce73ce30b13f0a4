/** Makes a task that an agent has reported the task of an instance, as if this controller had launched it. */
import { call } from '../../../framework/driver/core/calls.js';
import type { Task } from '../../../master/core/state.js';
import { rangeOf, succeededIn } from '../../../protocol/messages/ranges.js';
import type { AgentId, TaskId } from '../../../protocol/schema/schema.js';
import { sequenceIn } from '../../../protocol/task-sequence.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import type { ControllerEffects } from '../events.js';
import { addInstance, describeEnd, newTask, setCancelled, setHealthy, setPhase } from '../instances.js';
import { layoutOf } from '../layout.js';
import { hasHealth, isService } from '../policies.js';
import { hasTrailers, recoverTrailers } from '../ranges.js';
import { launchOrderOf } from '../sequence.js';
import { amend, type ControllerState, hostOf, type Instance, type InstanceTask, isWanted, type Job } from '../state.js';
import { retire } from '../update.js';
import type { FoundTask } from './findings.js';

/** Kills a task that no instance has. If the call is lost, reconciliation reports the task again. */
export function killStray(state: ControllerState, taskId: TaskId, agentId: AgentId, effects: ControllerEffects): void {
  state.driver.tasks.set(taskId, { agentId, lastStatusMs: 0 });
  call(state.driver, { type: 'KILL', taskId, agentId }, effects);
}

/** How many indices a range had finished when it was split; null for other tasks, and before the split. */
export function finishedInRange({ statuses }: Task): number | null {
  return succeededIn(statuses.find(({ labels }) => labels !== undefined)?.labels)?.length ?? null;
}

/** The backup may have an instance in a range that was split, or lost, before a task with this launch. */
export function leaveRange(state: ControllerState, instance: Instance, sequence: number): void {
  const leader = instance.phase === 'trailing' ? instance.leader : instance;
  if (hasTrailers(leader) && launchOrderOf(state, leader) <= sequence) dropRange(state, leader);
}

/** The indices of a range wait again, until they adopt a task. */
export function dropRange(state: ControllerState, leader: Instance): void {
  if (leader.isCancelled) return setCancelled(state, leader);
  if (!isWanted(leader.job, leader.index)) return retire(state, leader);

  setPhase(state, leader, 'ready');
  state.changedInstances.add(leader);
}

function isWaiting(instance: Instance | undefined): instance is Instance {
  return instance?.task === null && (instance.phase === 'ready' || instance.phase === 'queued');
}

function adoptRange(state: ControllerState, instance: Instance, { task }: FoundTask): void {
  const { job, index } = instance;
  if (finishedInRange(task) !== null) {
    instance.task!.trailers = [];
    return;
  }

  const last = rangeOf({ taskId: task.id, labels: task.extras.labels ?? [] })?.last ?? index;
  let trailers = 0;
  while (index + trailers < last && isWaiting(job.instances.get(index + trailers + 1))) trailers++;
  if (trailers > 0) recoverTrailers(state, job, { index, state: 'LAUNCHED', followers: trailers });
}

/** An update stops old instances at once unless they are healthy, so this cannot wait for the next status. */
function adoptHealth(state: ControllerState, instance: Instance, own: InstanceTask, task: Task): void {
  const { discovery, healthCheck } = task.extras;
  const { ports: names = [] } = instance.job.stored.spec;
  const ports = discovery?.ports?.flatMap(({ name = '', number }) =>
    names.includes(name) ? [[name, number] as const] : [],
  );
  const hostname = task.agent?.info.hostname ?? hostOf(state, task.agentId);
  own.address = { hostname, ports: Object.fromEntries(ports ?? []) };
  own.isChecked = healthCheck !== undefined;

  const isHealthy = task.state === 'TASK_RUNNING' && (task.statuses.at(-1)?.healthy ?? !own.isChecked);
  if (isHealthy) own.healthyMs = state.nowMs;
  setHealthy(state, instance, isHealthy);
}

/** `revision`: that of the job if the task runs its description. The caller reconciles the task. */
export function adoptTask(
  state: ControllerState,
  job: Job,
  found: FoundTask,
  revision: number,
  effects: ControllerEffects,
): void {
  const { task } = found;
  const { id: taskId, agentId } = task;
  const { spec, createdMs, createdSequence = 0 } = job.stored;
  const index = found.index + (finishedInRange(task) ?? 0);
  const sequence = sequenceIn(taskId);

  // Clients take tasks that are older than their job for those of a former job with this name.
  if (sequence < createdSequence)
    amend(state, job, { createdSequence: sequence, createdMs: Math.min(createdMs, task.startedMs) });
  if (spec.everyAgent === true) {
    for (const [other, id] of job.agents) if (id === agentId) job.agents.delete(other);
    job.agents.set(index, agentId);
  }

  const instance = job.instances.get(index) ?? addInstance(state, job, index);
  leaveRange(state, instance, Infinity);
  if (instance.task !== null) killStray(state, instance.task.id, instance.task.agentId, effects);

  const own = newTask(state, taskId, agentId, task.startedMs);
  setPhase(state, instance, 'starting', own);
  describeEnd(instance, '');
  Object.assign(instance, { revision, generation: undefined, isCancelled: false, isUnmet: false });
  instance.size = layoutOf(spec) === null ? null : quantitiesToRecord(task.resources.scalarQuantities());
  own.isSurplus = !isWanted(job, index);
  adoptRange(state, instance, found);
  if (hasHealth(spec)) adoptHealth(state, instance, own, task);

  if (isService(spec) && (own.isSurplus || revision < job.stored.revision)) state.updating.add(job);
  state.changedInstances.add(instance);
  state.driver.tasks.set(taskId, { agentId, lastStatusMs: 0 });
}
