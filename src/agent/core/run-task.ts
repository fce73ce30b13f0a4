/**
 * Launches tasks: validates them and delivers them to their executor, or queues them until it subscribes. A rejected
 * task gets the status TASK_DROPPED (TASK_LOST for frameworks without PARTITION_AWARE). Facts: `run`, `_run`, `__run`
 * of Mesos' agent. Mesos also waits for garbage collection, authorization and container updates; mete does not, so
 * there are no pending tasks.
 */
import type { Resource } from '../../protocol/messages/common.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { FrameworkId } from '../../protocol/schema/schema.js';
import type { ExecutorInfo, Reason, TaskInfo } from '../../protocol/messages/task.js';
import { validateId } from '../../protocol/valid-id.js';
import { executorInfoOf } from './command-executor.js';
import type { Effects } from './events.js';
import { deliver } from './executors.js';
import { ensureFramework, refreshFramework } from './frameworks.js';
import { launchExecutor } from './launch.js';
import { mountRefusal } from './mounts.js';
import { knowsCheckpointed } from './resource-operations.js';
import { removeFrameworkIfIdle } from './removal.js';
import { dropMessage, log, sendExited } from './send.js';
import { shutdownExecutor } from './shutdown.js';
import {
  type AgentState,
  droppedState,
  type Executor,
  type Framework,
  type TaskGroup,
  type TaskGroupMessage,
} from './state.js';
import { enqueue } from './task-records.js';
import { updateByAgent } from './task-status.js';

/** A launch during validation. */
interface Launch {
  readonly framework: Framework;
  readonly executorInfo: ExecutorInfo;
  readonly tasks: readonly TaskInfo[];
  /** Null for a single task. */
  readonly group: TaskGroupMessage | null;
  readonly resourceVersion: string | undefined;
  /** Whether the master expects a new executor; undefined: not specified. */
  readonly launchExecutor: boolean | undefined;
  readonly defaultUser: string | undefined;
}

export function runTask(state: AgentState, message: MessageOf<'RUN_TASK'>, effects: Effects): void {
  const { frameworkInfo } = message;
  const task = withAllocation(message.task, frameworkInfo);
  run(state, message, [task], null, effects, (id) => executorInfoOf(id, task));
}

export function runTaskGroup(state: AgentState, message: MessageOf<'RUN_TASK_GROUP'>, effects: Effects): void {
  const { frameworkInfo, executor, taskGroup } = message;
  const tasks = taskGroup.tasks.map((task) => withAllocation(task, frameworkInfo));
  if (tasks.length === 0) {
    dropMessage(state, effects, 'ignoring an empty task group');
    return;
  }
  run(state, message, tasks, { tasks }, effects, (frameworkId) => ({ ...executor, frameworkId }));
}

/** Adds the allocation role to a task's resources, which masters before Mesos 1.3 omit. */
function withAllocation(task: TaskInfo, frameworkInfo: FrameworkInfo): TaskInfo {
  const { resources } = task;
  if (resources === undefined || resources.every(({ allocationInfo }) => allocationInfo !== undefined)) return task;
  const role = frameworkInfo.role ?? frameworkInfo.roles?.[0] ?? '*';
  const allocate = (resource: Resource): Resource => ({ allocationInfo: { role }, ...resource });
  return { ...task, resources: resources.map(allocate) };
}

function run(
  state: AgentState,
  message: MessageOf<'RUN_TASK'> | MessageOf<'RUN_TASK_GROUP'>,
  tasks: readonly TaskInfo[],
  group: TaskGroupMessage | null,
  effects: Effects,
  executorInfo: (frameworkId: FrameworkId) => ExecutorInfo,
): void {
  const { frameworkInfo, resourceVersion, launchExecutor: launches, defaultUser } = message;
  const { id } = frameworkInfo;
  const refusal = messageRefusal(state, frameworkInfo, tasks);
  if (id === undefined || refusal !== null) {
    dropMessage(state, effects, `ignoring a launch: ${refusal ?? ''}`, { frameworkId: id, taskId: tasks[0]?.taskId });
    return;
  }
  const framework = ensureFramework(state, id, frameworkInfo);
  const launch: Launch = {
    framework,
    executorInfo: executorInfo(id),
    tasks,
    group,
    resourceVersion,
    launchExecutor: launches,
    defaultUser,
  };
  if (framework.terminating) {
    dropMessage(state, effects, 'ignoring a launch: the framework is terminating', { frameworkId: id });
    exitedIfCounted(state, launch, effects);
    return;
  }
  refreshFramework(framework, frameworkInfo, effects);
  const [reason, text] = taskRefusal(state, launch) ?? executorRefusal(launch) ?? volumeRefusal(launch) ?? [];
  if (reason !== undefined && text !== undefined) drop(state, launch, reason, text, effects);
  else place(state, launch, effects);
}

/** Why a launch is ignored without a status. */
function messageRefusal(state: AgentState, info: FrameworkInfo, tasks: readonly TaskInfo[]): string | null {
  if (state.phase === 'RECOVERING' || state.phase === 'TERMINATING') return `the agent is ${state.phase}`;
  if (info.id === undefined || validateId(info.id) !== null) return 'the framework has no valid id';
  const framework = state.frameworks.get(info.id);
  const ids = new Set<string>();
  for (const { taskId, agentId } of tasks) {
    if (agentId !== state.info.id) return `it is for the former agent id ${agentId}`;
    if (framework?.tasks.has(taskId) === true || ids.has(taskId)) return 'the task already exists';
    if (tasks.length > 1) ids.add(taskId);
  }
  return null;
}

type Refusal = readonly [reason: Reason, text: string];

function taskRefusal(state: AgentState, launch: Launch): Refusal | null {
  if (state.drainConfig !== null) {
    return ['REASON_AGENT_DRAINING', 'Task was received while agent was already draining'];
  }
  if (state.isCheckpointStalled === true) return ['REASON_INVALID_OFFERS', 'The disk of the agent is full'];

  const { tasks, executorInfo, resourceVersion } = launch;
  for (const id of [executorInfo.executorId, ...tasks.map(({ taskId }) => taskId)]) {
    const badId = validateId(id);
    if (badId !== null) return ['REASON_TASK_INVALID', badId];
  }
  if (resourceVersion !== undefined && resourceVersion !== state.resourceVersion) {
    return ['REASON_INVALID_OFFERS', 'Task assumes outdated resource state'];
  }
  const unknown = 'are unknown to the agent';
  if (!tasks.every((task) => knowsCheckpointed(state, task.resources))) {
    const text = `The checkpointed resources being used by the task or task group ${unknown}`;
    return ['REASON_RESOURCES_UNKNOWN', text];
  }
  if (!knowsCheckpointed(state, executorInfo.resources)) {
    return ['REASON_RESOURCES_UNKNOWN', `The checkpointed resources being used by the executor ${unknown}`];
  }
  return null;
}

function executorRefusal({ framework, executorInfo, tasks, group, launchExecutor: launches }: Launch): Refusal | null {
  if (launches === undefined) return null;
  const executor = framework.executors.get(executorInfo.executorId);
  if (group === null && tasks[0]?.command !== undefined) {
    if (executor === undefined) return null;
    return ['REASON_TASK_INVALID', 'Cannot reuse an already existing executor for a command task'];
  }
  if (launches && executor !== undefined) {
    return ['REASON_EXECUTOR_TERMINATED', 'Master wants to launch executor, but one already exists'];
  }
  if (launches || executor !== undefined) return null;
  return ['REASON_EXECUTOR_TERMINATED', 'No executor is expected to launch and there is none running'];
}

function volumeRefusal({ framework, executorInfo, tasks }: Launch): Refusal | null {
  const executor = framework.executors.get(executorInfo.executorId);
  const text = executor === undefined ? null : mountRefusal(executor, tasks);
  return text === null ? null : ['REASON_TASK_INVALID', text];
}

/** Sends a status for each rejected task, and corrects the master's record of the executor. */
function drop(state: AgentState, launch: Launch, reason: Reason, text: string, effects: Effects): void {
  const { framework, executorInfo, tasks, launchExecutor: launches, group } = launch;
  const { executorId } = executorInfo;
  log(effects, 'warn', `dropping a launch: ${text}`, { frameworkId: framework.id, taskId: tasks[0]?.taskId });
  for (const { taskId } of tasks) {
    updateByAgent(state, framework, taskId, droppedState(framework), reason, text, executorId, effects);
  }
  const executor = framework.executors.get(executorId);
  const command = group === null && tasks[0]?.command !== undefined;
  if (launches !== true || (command && executor !== undefined)) return;
  if (executor === undefined || executor.state === 'TERMINATED') exitedIfCounted(state, launch, effects);
  else if (reason === 'REASON_EXECUTOR_TERMINATED' && executor.state !== 'TERMINATING') {
    shutdownExecutor(state, executor, effects);
  }
}

function exitedIfCounted(state: AgentState, launch: Launch, effects: Effects): void {
  const { framework, executorInfo, launchExecutor: launches } = launch;
  if (launches === true) sendExited(state, framework.id, executorInfo.executorId, -1, effects);
  removeFrameworkIfIdle(state, framework, effects);
}

/** Delivers tasks to their executor, which is launched if needed. */
function place(state: AgentState, launch: Launch, effects: Effects): void {
  const { framework, executorInfo, tasks, group, defaultUser } = launch;
  const known = framework.executors.get(executorInfo.executorId);
  if (known?.state === 'TERMINATING' || known?.state === 'TERMINATED') {
    const text = `Executor ${known.state.toLowerCase()}`;
    for (const { taskId } of tasks) {
      const to = droppedState(framework);
      updateByAgent(state, framework, taskId, to, 'REASON_EXECUTOR_TERMINATED', text, undefined, effects);
    }
    return;
  }
  const generated = group === null && tasks[0]?.executor === undefined;
  const executor = known ?? launchExecutor(state, framework, executorInfo, tasks, generated, defaultUser, effects);
  const queued = tasks.map((info) => enqueue(executor, info, state.nowMs));
  if (group !== null) {
    const together: TaskGroup = { tasks: queued };
    for (const task of queued) task.group = together;
    executor.queuedGroups.add(together);
  }
  if (known !== undefined) {
    linkVolumes(known, tasks, effects);
    if (state.config.isolates) effects.push({ type: 'ResizeExecutor', containerId: known.containerId });
  }
  if (state.devices.all.length > 0) state.devices.waiting.add(executor);
  else deliver(state, executor, effects);
}

/** A new executor finds the volumes of its first tasks; those of later ones are added. */
function linkVolumes({ info, directory }: Executor, tasks: readonly TaskInfo[], effects: Effects): void {
  const all = tasks.flatMap(({ resources = [] }) => resources);
  const volumes = all.filter(({ disk }) => disk?.persistence !== undefined);
  if (volumes.length > 0) effects.push({ type: 'LinkVolumes', executor: info, directory, volumes });
}
