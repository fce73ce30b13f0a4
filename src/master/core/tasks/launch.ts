/**
 * Performs the operations LAUNCH and LAUNCH_GROUP. This is the hot path: frameworks launch thousands of tasks that
 * differ only in their ids. Such tasks share the objects for their resources and executor, so that the cached encodings
 * of those objects are reused.
 */
import { addLaunch } from '../../../allocator/demand/answered-offers.js';
import { withFields } from '../../../base/with-fields.js';
import type { ContainerInfo } from '../../../protocol/messages/container.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { ExecutorInfo, TaskInfo } from '../../../protocol/messages/task.js';
import { resourcesFromMessages, resourcesToMessages } from '../../../resources/message-form.js';
import { Resources } from '../../../resources/resources.js';
import type { Acceptance } from '../offers/acceptance.js';
import { containerOf, defaultUserOf, groupRefusal, launchRefusal } from '../authorization.js';
import { taskAdded } from '../changes.js';
import { loseTask } from '../agents/loss.js';
import type { MasterEffect, MasterEvent } from '../events.js';
import { type Launched, launchEqual } from './equal-launches.js';
import { addExecutor, executorOf, removeExecutor } from './executors.js';
import { countFailedLaunch, refuseTask } from './failed-launches.js';
import { toAgent } from '../send.js';
import type { Agent, Executor, Framework, MasterState } from '../state.js';
import { addTask, resourcesOf } from './tasks.js';
import {
  completeTask,
  completeTaskGroup,
  equalMessages,
  type TaskGroupContext,
  validateTask,
  validateTaskGroup,
} from '../validation/index.js';

/**
 * Performs a LAUNCH operation. Each task is validated on its own: a rejected task gets TASK_ERROR, and the others still
 * start.
 */
export function launch(
  state: MasterState,
  acceptance: Acceptance,
  tasks: readonly TaskInfo[],
  effects: MasterEffect[],
): void {
  const { framework, agent } = acceptance;
  const context = contextOf(acceptance);
  for (let next = 0; next < tasks.length;) {
    const given = tasks[next++]!;
    const forbidden = launchRefusal(state, framework, agent, given);
    if (forbidden !== null) {
      const { taskId, agentId } = given;
      const detail = { taskId, agentId, state: 'TASK_ERROR', reason: 'REASON_TASK_UNAUTHORIZED' } as const;
      refuseTask(state, framework, { ...detail, message: forbidden }, effects);
      countFailedLaunch(state, acceptance, [given]);
      continue;
    }
    const task = completed(framework, agent, given);
    const refusal = validateTask(task, context, availableIn(acceptance));
    if (refusal === null) {
      const launched = launchOne(state, acceptance, task, given, effects);
      if (launched !== null) next = launchEqual(state, acceptance, launched, tasks, next, effects);
      continue;
    }
    const { taskId, agentId } = task;
    const reason = 'REASON_TASK_INVALID';
    refuseTask(state, framework, { taskId, agentId, state: 'TASK_ERROR', reason, message: refusal }, effects);
    countFailedLaunch(state, acceptance, [task]);
  }
}

/**
 * Launches a validated task. `given` is the task as the framework sent it; `task` also has the omitted fields filled
 * in. Returns a template for the fast launch of equal tasks (`launchEqual`), or null if this task started a new
 * executor.
 */
function launchOne(
  state: MasterState,
  acceptance: Acceptance,
  task: TaskInfo,
  given: TaskInfo,
  effects: MasterEffect[],
): Launched | null {
  const { framework, agent, role } = acceptance;
  const resources = resourcesOf(framework, task);
  let consumed = resources;
  let executor: Executor | undefined;
  let isNew = false;
  if (task.executor !== undefined) {
    executor = executorOf(agent, framework.id, task.executor.executorId);
    isNew = executor === undefined;
    executor ??= startExecutor(state, acceptance, task.executor, given.executor ?? task.executor);
    if (isNew) consumed = executor.resources.plus(resources);
  }
  const executorId = executor?.info.executorId ?? null;
  const placement = { framework, agent, executorId, role, resources, user: userOf(framework, task) };
  const record = addTask(state, task, placement, 'TASK_STAGING');
  taskAdded(state, record);
  consume(acceptance, consumed, isNew ? undefined : executor);
  framework.counters.operations.LAUNCH++;
  const run = runTask(acceptance, task, executor, resources, isNew || task.executor === undefined);
  const message = withDefaultUser(state, acceptance, run, containerOf(task));
  toAgent(agent, message, effects);
  return isNew ? null : { given, task: record, message };
}

/**
 * Adds a default Unix user to the launch message where needed. An agent can configure default users for tasks that
 * would otherwise run as root.
 */
function withDefaultUser<M extends MessageOf<'RUN_TASK'> | MessageOf<'RUN_TASK_GROUP'>>(
  state: MasterState,
  { framework, agent }: Acceptance,
  message: M,
  container?: ContainerInfo,
): M {
  const defaultUser = defaultUserOf(state, framework, agent, container);
  return defaultUser === undefined ? message : (withFields(message, { defaultUser }) as M);
}

function runTask(
  { framework, agent, role }: Acceptance,
  task: TaskInfo,
  executor: Executor | undefined,
  resources: Resources,
  launchExecutor: boolean,
): MessageOf<'RUN_TASK'> {
  const allocated = resourcesToMessages(resources, role);
  const { resourceVersion } = agent;
  const whole =
    executor === undefined
      ? { ...task, resources: allocated }
      : { ...task, resources: allocated, executor: allocatedExecutor(executor) };
  const message = { type: 'RUN_TASK', frameworkInfo: framework.info, task: whole, launchExecutor } as const;
  return resourceVersion === undefined ? message : withFields(message, { resourceVersion });
}

/** Performs a LAUNCH_GROUP operation. If any task is rejected, no task of the group is launched. */
export function launchGroup(
  state: MasterState,
  acceptance: Acceptance,
  operation: OperationMessage,
  effects: MasterEffect[],
): void {
  const { framework, agent, role } = acceptance;
  if (operation.launchGroup === undefined) return;
  const { tasks, executor: executorInfo } = completedGroup(framework, operation.launchGroup);
  const forbidden = groupRefusal(state, framework, agent, tasks, executorInfo);
  const refusal = forbidden ?? validateTaskGroup(tasks, executorInfo, contextOf(acceptance), acceptance.remaining);
  if (refusal !== null) {
    const reason = forbidden === null ? 'REASON_TASK_GROUP_INVALID' : 'REASON_TASK_GROUP_UNAUTHORIZED';
    for (const { taskId, agentId } of tasks) {
      refuseTask(state, framework, { taskId, agentId, state: 'TASK_ERROR', reason, message: refusal }, effects);
    }
    countFailedLaunch(state, acceptance, tasks, executorInfo);
    return;
  }
  const known = executorOf(agent, framework.id, executorInfo.executorId);
  const executor = known ?? startExecutor(state, acceptance, executorInfo, operation.launchGroup.executor);
  let consumed = known === undefined ? executor.resources : Resources.EMPTY;
  const allocated = tasks.map((task) => {
    const resources = resourcesOf(framework, task);
    consumed = consumed.plus(resources);
    const { executorId } = executorInfo;
    const placement = { framework, agent, executorId, role, resources, user: userOf(framework, task) };
    taskAdded(state, addTask(state, task, placement, 'TASK_STAGING'));
    return { ...task, executor: allocatedExecutor(executor), resources: resourcesToMessages(resources, role) };
  });
  consume(acceptance, consumed, known);
  framework.counters.operations.LAUNCH_GROUP++;
  const message = {
    type: 'RUN_TASK_GROUP',
    frameworkInfo: framework.info,
    executor: allocatedExecutor(executor),
    taskGroup: { tasks: allocated },
    launchExecutor: known === undefined,
    ...(agent.resourceVersion === undefined ? {} : { resourceVersion: agent.resourceVersion }),
  } as const;
  toAgent(agent, withDefaultUser(state, acceptance, message), effects);
}

/**
 * The resources that the next task may use: what is left of the accepted offers, plus all offered shared volumes. A
 * shared volume stays available even if an earlier task uses it.
 */
function availableIn({ remaining, shared }: Acceptance): Resources {
  return shared.isEmpty ? remaining : remaining.nonShared().plus(shared);
}

/**
 * Subtracts a task's resources from the accepted offers. Shared volumes are reference-counted: if three tasks use a
 * volume that was offered once, two more references are added to the framework's allocation. `running` is the task's
 * executor, unless the task starts it.
 */
function consume(acceptance: Acceptance, consumed: Resources, running: Executor | undefined): void {
  if (acceptance.launches !== null) addLaunch(acceptance.launches, consumed, running?.resources);
  if (!acceptance.shared.isEmpty) {
    const additional = consumed.sharedOnly().minus(acceptance.remaining.sharedOnly());
    if (!additional.isEmpty) acceptance.conversions.push({ consumed: Resources.EMPTY, converted: additional });
  }
  acceptance.remaining = acceptance.remaining.minus(consumed);
}

function startExecutor(
  state: MasterState,
  { framework, agent, role }: Acceptance,
  info: ExecutorInfo,
  given: ExecutorInfo,
): Executor {
  const resources = resourcesFromMessages(info.resources);
  return addExecutor(state, { info: copyData(info), given: copyData(given), framework, agent, role, resources });
}

/** Copies the executor's `data`. The original is a view of a network buffer, and would keep that buffer alive. */
function copyData(info: ExecutorInfo): ExecutorInfo {
  return info.data === undefined ? info : { ...info, data: info.data.slice() };
}

/** Caches the ExecutorInfo that is sent to the agent, in which each resource is marked with the executor's role. */
const allocatedExecutors = new WeakMap<Executor, ExecutorInfo>();

function allocatedExecutor(executor: Executor): ExecutorInfo {
  let made = allocatedExecutors.get(executor);
  if (made === undefined) {
    const { info, role } = executor;
    // Do not reorder the resources. The agent reports this ExecutorInfo back when it reregisters, and the framework's
    // later launches must match the reported ExecutorInfo exactly.
    const resources = info.resources?.map((resource) => ({ ...resource, allocationInfo: { role } }));
    made = resources === undefined ? info : { ...info, resources };
    allocatedExecutors.set(executor, made);
  }
  return made;
}

function userOf(framework: Framework, task: TaskInfo): string | undefined {
  return (task.command ?? task.executor?.command)?.user ?? framework.info.user;
}

/** Total size of the executors' data on an agent. */
function dataBytesOn(agent: Agent): number {
  let bytes = 0;
  for (const executors of agent.executors.values()) {
    for (const { info } of executors.values()) bytes += info.data?.length ?? 0;
  }
  return bytes;
}

export function contextOf({
  framework,
  agent,
  role,
}: Pick<Acceptance, 'framework' | 'agent' | 'role'>): TaskGroupContext {
  return {
    frameworkId: framework.id,
    allocationRole: role,
    agentId: agent.id,
    taskResourceLimits: agent.capabilities.has('TASK_RESOURCE_LIMITS'),
    executor: (id) => executorOf(agent, framework.id, id)?.info,
    executorDataBytes: () => dataBytesOn(agent),
    hasTask: (id) => framework.tasks.has(id),
    hasUnreachableTask: (id) => framework.unreachableTasks.has(id),
    containersUnder: (id) =>
      [...framework.tasks.values(), ...framework.unreachableTasks.values()]
        .filter((task) => task.executorId === id && task.agentId === agent.id)
        .map((task) => task.extras.container),
  };
}

/**
 * Fills in the fields of a task that frameworks may omit. If the same executor already exists on the agent, the task
 * reuses the master's stored ExecutorInfo.
 */
export function completed(framework: Framework, agent: Agent, given: TaskInfo): TaskInfo {
  const { executor } = given;
  const known = executor === undefined ? undefined : executorOf(agent, framework.id, executor.executorId);
  const isKnown = known !== undefined && equalMessages(known.given, executor);
  return completeTask(isKnown ? { ...given, executor: known.info } : given, framework.id);
}

/** Fills in the fields of a task group that frameworks may omit. */
export function completedGroup(
  framework: Framework,
  group: NonNullable<OperationMessage['launchGroup']>,
): { tasks: TaskInfo[]; executor: ExecutorInfo } {
  const executor = { ...group.executor };
  executor.frameworkId ??= framework.id;
  return { tasks: completeTaskGroup(group.taskGroup.tasks, executor), executor };
}

/**
 * Handles a launch that could not be sent to the agent, for example because the message was too large. Removes its
 * tasks, and reports TASK_ERROR to the framework.
 */
export function launchTooLong(
  state: MasterState,
  event: Extract<MasterEvent, { type: 'LaunchTooLong' }>,
  effects: MasterEffect[],
): void {
  const owner = state.links.get(event.link)?.owner;
  const framework = state.frameworks.get(event.frameworkId);
  if (owner?.type !== 'agent' || framework === undefined) return;
  const message = event.reason ?? `Task and executor are too large for a message to an agent: ${event.bytes} bytes`;
  for (const id of event.taskIds) {
    const task = framework.tasks.get(id);
    if (task?.agent !== owner.agent) continue;
    loseTask(state, task, 'TASK_ERROR', { message, unreachable: false, reason: 'REASON_TASK_INVALID' }, effects);
  }
  const { executorId } = event;
  const executor = executorId === null ? undefined : executorOf(owner.agent, framework.id, executorId);
  if (executor !== undefined) removeExecutor(state, executor);
}
