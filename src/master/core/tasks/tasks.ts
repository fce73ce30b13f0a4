/**
 * Adding, updating and removing tasks. A terminal state is final and releases the resources immediately. The task is
 * kept until its terminal status is acknowledged.
 */
import { defined } from '../../../base/defined.js';
import { withRedactedCommand } from '../../../protocol/messages/redact-command.js';
import { volumeUseOf } from '../../../protocol/messages/volume-use.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { isTerminal, type TaskInfo, type TaskState, type TaskStatus } from '../../../protocol/messages/task.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import type { Resources } from '../../../resources/resources.js';
import { volumeIdsIn } from '../../../resources/task-resources.js';
import { taskUpdated } from '../changes.js';
import { countReason } from '../counters.js';
import { recordEnd } from '../ended-tasks.js';
import { countUse, hasReleasedResources } from '../usage.js';
import { evictOldest } from '../history.js';
import { noteTask } from '../flow/responses.js';
import { forgetEnd } from '../offers/time-limits.js';
import type { Agent, Framework, RecordedStatus, MasterState, Task, TaskExtras } from '../state.js';
import { reofferAfter } from '../offers/reoffer.js';
import { noteRemoval } from './lost-tasks.js';
import { countTerminated } from './master-statuses.js';
import { clearUpdateUuid } from './update-uuid.js';
import { toResources } from '../validation/resources.js';

/** Maximum number of statuses per task; the oldest is dropped. */
const MAX_STATUSES = 64;

export { hasReleasedResources };

/** Describes a task that a framework has launched or an agent has reported. */
export type TaskSource = Pick<TaskInfo, 'name' | 'taskId'> & TaskExtras;

export interface TaskPlacement {
  readonly framework: Framework;
  readonly agent: Agent;
  readonly executorId: Task['executorId'];
  readonly role: string;
  readonly resources: Resources;
  readonly user: string | undefined;
}

/** Keeps only the fields that the API shows. Keeping the task's `data` would pin a whole network buffer in memory. */
function extrasOf(source: TaskSource): TaskExtras {
  const { labels, discovery, container, healthCheck, killPolicy, limits } = source;
  if (
    labels === undefined &&
    discovery === undefined &&
    container === undefined &&
    healthCheck === undefined &&
    killPolicy === undefined &&
    limits === undefined
  ) {
    return NO_EXTRAS;
  }
  const shownCheck = healthCheck && withRedactedCommand(healthCheck);
  return defined({ labels, discovery, container, healthCheck: shownCheck, killPolicy, limits });
}

const NO_EXTRAS: TaskExtras = Object.freeze({});
const NO_STATUSES: readonly RecordedStatus[] = [];

/**
 * Converts a task's list of resources to `Resources`. If the framework's previous task had equal resources, returns
 * that task's object, whose encoding is cached. Resources with disk information are not reused in this way, because
 * `equals` ignores the path and mode of volumes.
 */
export function resourcesOf(framework: Framework, { resources: list }: Pick<TaskInfo, 'resources'>): Resources {
  // This is usually a cache hit: the validation of the launch has just converted the same list.
  const converted = toResources(list);
  const value = typeof converted === 'string' ? resourcesFromMessages(list) : converted;
  const isPlain = value.lots.every(({ descriptor }) => descriptor.disk === null);
  if (!isPlain || framework.latestResources?.equals(value) !== true) framework.latestResources = value;
  return framework.latestResources;
}

/** Creates the record of a task, without adding it to its framework or agent. */
export function newTask(source: TaskSource, placement: TaskPlacement, state: TaskState, startedMs: number): Task {
  return recordOf(source.taskId, source.name, extrasOf(source), placement, placement.agent, state, startedMs);
}

/** The only constructor of task records, so that all have the same hidden class in V8. */
function recordOf(
  id: Task['id'],
  name: string,
  extras: TaskExtras,
  placement: Omit<TaskPlacement, 'agent'>,
  agent: Agent,
  state: TaskState,
  startedMs: number,
): Task {
  return {
    id,
    name,
    framework: placement.framework,
    agentId: agent.id,
    agent,
    executorId: placement.executorId,
    role: placement.role,
    resources: placement.resources,
    user: placement.user,
    extras,
    startedMs,
    endedMs: null,
    origin: 'launched',
    state,
    statuses: NO_STATUSES,
    updateState: null,
    uuidWord0: null,
    uuidWord1: 0,
    uuidWord2: 0,
    uuidWord3: 0,
    previousOnAgent: null,
    nextOnAgent: null,
    kill: null,
  };
}

/**
 * Creates the record of another task with the same placement, resources and state as `like`. The new task is not added
 * to its framework or agent.
 */
export function taskLike(like: Task, taskId: Task['id'], name: string): Task {
  return recordOf(taskId, name, like.extras, like, like.agent!, like.state, like.startedMs);
}

/** Adds a task to its framework and agent. For a newly launched task, `state` is TASK_STAGING. */
export function addTask(master: MasterState, source: TaskSource, placement: TaskPlacement, state: TaskState): Task {
  const { framework, agent } = placement;
  const task = newTask(source, placement, state, master.nowMs);
  framework.tasks.add(task);
  agent.tasks.add(task);
  framework.counters.live[state]++;
  noteTask(master, framework, task.resources);
  if (!agent.checkpointed.isEmpty && framework.info.runsJobs === true) noteVolumeUses(agent, task);

  // Report a new launch to the scheduler, which checks whether it has overtaken a waiting request. The test for
  // TASK_STAGING leaves out the running tasks of a reregistering agent. Those are not new, and an allocator call for
  // each would defeat the batching of agent registrations (allocator-batches.ts).
  if (state === 'TASK_STAGING' && master.settings.adaptiveOffers) {
    master.allocator.steering.noteLaunch(framework.id, task.role, agent.id);
  }

  if (!hasReleasedResources(state)) countUse(master, task, 1);
  return task;
}

/** An ended task that an agent reports may be earlier than the use that it has recorded. */
function noteVolumeUses({ volumeUses }: Agent, { id: taskId, resources, extras: { labels = [] }, state }: Task): void {
  for (const id of volumeIdsIn(resources)) {
    if (!hasReleasedResources(state) || !volumeUses.has(id)) volumeUses.set(id, volumeUseOf(id, { taskId, labels }));
  }
}

/** The status without its data, uuid and task id. */
export function recordedStatus(status: TaskStatus): RecordedStatus {
  const { state, source, agentId, executorId, timestamp, containerStatus } = status;
  // Fast path: most statuses have only these fields, and copying with a rest pattern is slow.
  const isPlain =
    source !== undefined &&
    agentId !== undefined &&
    timestamp !== undefined &&
    status.message === undefined &&
    status.reason === undefined &&
    status.healthy === undefined &&
    status.checkStatus === undefined &&
    status.labels === undefined &&
    status.unreachableTimeMs === undefined &&
    (status.exitCode ?? status.signal ?? status.takenPort) === undefined;
  if (isPlain && executorId === undefined && containerStatus === undefined) {
    return { state, source, agentId, timestamp };
  }
  if (isPlain && executorId !== undefined && containerStatus !== undefined) {
    return { state, source, agentId, executorId, timestamp, containerStatus };
  }
  const { data: _data, uuid: _uuid, taskId: _taskId, ...rest } = status;
  return rest;
}

/**
 * Returns a copy of `statuses` that ends with `recorded`. If the last status has the same state, `recorded` replaces
 * it. The list is copied because `push` would allocate spare capacity, which adds up over the many ended tasks that are
 * kept.
 */
export function withStatus(statuses: Task['statuses'], recorded: RecordedStatus): Task['statuses'] {
  const kept = statuses.at(-1)?.state === recorded.state ? statuses.length - 1 : statuses.length;
  if (kept === 0) return [recorded];
  if (kept === 1) return [statuses[0]!, recorded];
  return [...statuses.slice(Math.max(0, kept + 1 - MAX_STATUSES), kept), recorded];
}

/**
 * Updates the state of a task. `latestState` is the newest state known to the agent, and may be ahead of `status`. A
 * terminal `latestState` releases the resources at once, even while earlier statuses are still being delivered.
 */
export function updateTask(state: MasterState, task: Task, status: TaskStatus, latestState?: TaskState): void {
  const before = task.state;
  const next = latestState ?? status.state;
  setState(state, task, next);
  taskUpdated(state, task, status);
  task.statuses = withStatus(task.statuses, recordedStatus(status));
  countUpdates(state, task, before, next, status, 1);
}

/** Sets the state in the task's record. The caller must then update counters and resources with `countUpdates`. */
export function setState(state: MasterState, task: Task, next: TaskState): void {
  if (isTerminal(task.state)) return;
  if (task.state !== 'TASK_UNREACHABLE' && hasReleasedResources(next)) {
    task.endedMs = state.nowMs;
    forgetEnd(state, task, isTerminal(next));
  }
  task.state = next;
}

/**
 * Updates the counters after `count` tasks have moved from state `before` to state `next`. If the tasks have ended,
 * also releases their resources. Every task has the same agent, role and resources as `task`.
 */
export function countUpdates(
  state: MasterState,
  task: Task,
  before: TaskState,
  next: TaskState,
  status: RecordedStatus,
  count: number,
): void {
  const { agent, framework } = task;
  if (isTerminal(before)) return;
  // The `live` counters cover only tasks that are still on an agent.
  if (agent !== null && next !== before) {
    framework.counters.live[before] -= count;
    framework.counters.live[next] += count;
  }
  if (hasReleasedResources(before) || !hasReleasedResources(next)) return;
  if (agent !== null) countUse(state, task, -count);
  state.batches.release(framework.id, task.agentId, task.role, task.resources, count);
  reofferAfter(state, task);
  countTerminated(state, framework, next, count);
  // Count the status's reason only if this status ended the task. It may be an older one: an agent can still be
  // delivering TASK_RUNNING (`status`) when it reports that the latest state is TASK_FAILED (`next`).
  if (status.state !== next || status.reason === undefined) return;
  for (let i = 0; i < count; i++) countReason(state.counters, next, status.source ?? 'SOURCE_MASTER', status.reason);
}

/** Removes a task from its agent and moves it to the completed or unreachable tasks of its framework. */
export function removeTask(state: MasterState, task: Task, unreachable = false): void {
  const { framework, agent } = task;
  if (!hasReleasedResources(task.state)) {
    forgetEnd(state, task);
    state.allocator.recoverResources(framework.id, task.agentId, task.role, task.resources);
    if (agent !== null) countUse(state, task, -1);
  }
  if (framework.tasks.delete(task.id)) framework.counters.live[task.state]--;
  noteRemoval(state, task);
  if (
    agent?.tasks.delete(task) === true &&
    agent.tasks.size === 0 &&
    (agent.rejectsTasks || state.draining.has(agent.id))
  ) {
    state.drainCandidates.add(agent);
  }
  if (agent !== null) recordEnd(state, task, agent);
  task.agent = null;
  if (!unreachable) {
    framework.completedTasks.add(task);
    return;
  }
  const owners = state.unreachableOwners.get(task.agentId);
  if (owners === undefined) state.unreachableOwners.set(task.agentId, new Set([framework.id]));
  else owners.add(framework.id);
  framework.unreachableTasks.set(task.id, task);
  evictOldest(framework.unreachableTasks, state.settings.maxUnreachableTasksPerFramework);
}

/**
 * Puts an unreachable task back on its agent, which has reregistered. The task holds no resources while the master
 * waits for the agent to report the task's state.
 */
export function restoreTask(task: Task, agent: Agent): void {
  const { framework } = task;
  task.agent = agent;
  task.updateState = null;
  clearUpdateUuid(task);
  agent.tasks.add(task);
  framework.tasks.add(task);
  framework.counters.live[task.state]++;
}

/**
 * Returns the tasks that were on an agent when it became unreachable, and have not been reported since. Also deletes
 * the agent's entry in `unreachableOwners`, so a second call returns an empty list.
 */
export function takeUnreachableTasks(state: MasterState, id: AgentId): Task[] {
  const owners = [...(state.unreachableOwners.get(id) ?? [])];
  state.unreachableOwners.delete(id);
  return owners.flatMap((owner) => {
    const tasks = state.frameworks.get(owner)?.unreachableTasks.values() ?? [];
    return [...tasks].filter(({ agentId }) => agentId === id);
  });
}
