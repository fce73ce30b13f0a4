/**
 * A model of an executor: a pure core that implements the executor protocol and simulates tasks according to their
 * behaviors. After a reconnect it resends unacknowledged updates, as executors must.
 */
import type { DriverEffect, DriverEvent, LinkId } from '../../base/core.js';
import { equalItems } from '../../base/equal-items.js';
import { nameSalt } from '../../base/mix32.js';
import type { ExecutorCall, ExecutorEvent } from '../../protocol/messages/messages.js';
import { rangeOf, succeededLabel } from '../../protocol/messages/ranges.js';
import type { ExecutorId, FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import {
  isTerminal,
  type Reason,
  type TaskInfo,
  type TaskState,
  type TaskStatus,
} from '../../protocol/messages/task.js';
import type { Connected } from './process.js';
import { healthOf, behaviorOf, type TaskBehavior } from './task-behavior.js';
import { makeUuid } from './uuid.js';

export type ExecutorModelEvent =
  | DriverEvent<ExecutorEvent>
  | Connected
  /** A script sets the state of a task, overriding its behavior. */
  | { readonly type: 'TaskUpdateRequested'; readonly at: number; readonly taskId: TaskId; readonly state: TaskState }
  | { readonly type: 'HangRequested'; readonly at: number };

export type ExecutorModelEffect =
  | DriverEffect<ExecutorCall>
  | { readonly type: 'Connect' }
  /** The process exits with this wait status. */
  | { readonly type: 'Exit'; readonly status: number };

export interface ExecutorModelConfig {
  readonly frameworkId: FrameworkId;
  readonly executorId: ExecutorId;
  /** Unique in the cluster. */
  readonly containerId: string;
  /** Keeps running without its agent and reconnects. */
  readonly checkpoint: boolean;
  /** Exits after its only task, as the command executor does. */
  readonly single: boolean;
}

interface ModelTask {
  readonly info: TaskInfo;
  readonly behavior: TaskBehavior;
  state: TaskState;
  /** With a health check: how often its result has changed, and the latest one. */
  checks?: number;
  healthy?: boolean;
}

export interface ExecutorModelState {
  readonly config: ExecutorModelConfig;
  link: LinkId | null;
  lostAtMs: number | null;
  /** Ignores all events. */
  hung: boolean;
  exited: boolean;
  readonly tasks: Map<TaskId, ModelTask>;
  /** Unacknowledged status updates, oldest first. */
  unacknowledged: TaskStatus[];
  readonly unacknowledgedTasks: Map<TaskId, TaskInfo>;
  updates: number;
}

const RECONNECT_MS = 1000;
const RECONNECT_TIMEOUT_MS = 900_000;
const SLOW_KILL_MS = 2000;
const CHECK_MS = 2000;
const HEALTHY_MS = 20_000;

export function createExecutorModel(config: ExecutorModelConfig): ExecutorModelState {
  return {
    config,
    link: null,
    lostAtMs: null,
    hung: false,
    exited: false,
    tasks: new Map(),
    unacknowledged: [],
    unacknowledgedTasks: new Map(),
    updates: 0,
  };
}

type Effects = ExecutorModelEffect[];

export function reduceExecutorModel(state: ExecutorModelState, event: ExecutorModelEvent, effects: Effects): void {
  if (state.hung || state.exited) return;
  switch (event.type) {
    case 'Connected':
      connected(state, event.at, event.link, effects);
      break;
    case 'LinkClosed':
      if (event.link === state.link) lost(state, event.at, effects);
      break;
    case 'MessageReceived':
      if (event.link === state.link) received(state, event.at, event.message, effects);
      break;
    case 'TimerFired':
      fired(state, event.at, event.timer, effects);
      break;
    case 'TaskUpdateRequested':
      if (state.tasks.has(event.taskId)) endTask(state, event.at, event.taskId, event.state, effects);
      break;
    case 'HangRequested':
      state.hung = true;
      break;
    case 'LinkOpened':
      break;
  }
}

function connected(state: ExecutorModelState, at: number, link: LinkId | null, effects: Effects): void {
  if (link === null) {
    lost(state, at, effects);
    return;
  }
  const { frameworkId, executorId } = state.config;
  state.link = link;
  state.lostAtMs = null;
  effects.push({
    type: 'Send',
    link,
    message: {
      type: 'EXECUTOR_SUBSCRIBE',
      frameworkId,
      executorId,
      unacknowledgedTasks: [...state.unacknowledgedTasks.values()],
      unacknowledgedUpdates: state.unacknowledged.map((status) => ({ status })),
    },
  });
}

function lost(state: ExecutorModelState, at: number, effects: Effects): void {
  state.link = null;
  state.lostAtMs ??= at;
  if (!state.config.checkpoint || at - state.lostAtMs > RECONNECT_TIMEOUT_MS) exit(state, 0, effects);
  else effects.push({ type: 'SetTimer', timer: 'reconnect', atMs: at + RECONNECT_MS });
}

function received(state: ExecutorModelState, at: number, message: ExecutorEvent, effects: Effects): void {
  switch (message.type) {
    case 'EXECUTOR_SUBSCRIBED':
      break;
    case 'LAUNCH':
      launch(state, at, message.task, effects);
      break;
    case 'LAUNCH_GROUP':
      for (const task of message.taskGroup.tasks) launch(state, at, task, effects);
      break;
    case 'EXECUTOR_KILL':
      kill(state, at, message.taskId, effects);
      break;
    case 'ACKNOWLEDGED':
      state.unacknowledged = state.unacknowledged.filter((status) => !equalItems(status.uuid!, message.uuid));
      state.unacknowledgedTasks.delete(message.taskId);
      leaveIfDone(state, at, effects);
      break;
    case 'EXECUTOR_SHUTDOWN':
      shutDown(state, at, effects);
      break;
    case 'EXECUTOR_ERROR':
      exit(state, 256, effects);
      break;
    case 'FRAMEWORK_MESSAGE':
      if (state.link !== null) {
        effects.push({ type: 'Send', link: state.link, message: { type: 'EXECUTOR_SEND', data: message.data } });
      }
      break;
  }
}

function launch(state: ExecutorModelState, at: number, info: TaskInfo, effects: Effects): void {
  const behavior = behaviorOf(info);
  const task: ModelTask = { info, behavior, state: 'TASK_STAGING' };
  state.tasks.set(info.taskId, task);
  state.unacknowledgedTasks.set(info.taskId, info);
  update(state, at, task, 'TASK_RUNNING', effects);
  if (info.healthCheck !== undefined) {
    const { gracePeriodSeconds = 0 } = info.healthCheck;
    const atMs = at + (healthOf(info) === 'never' ? gracePeriodSeconds * 1000 : CHECK_MS);
    effects.push({ type: 'SetTimer', timer: `check ${info.taskId}`, atMs });
  }
  if (behavior.end !== 'stay') {
    effects.push({ type: 'SetTimer', timer: `end ${info.taskId}`, atMs: at + behavior.forMs });
  }
}

function kill(state: ExecutorModelState, at: number, taskId: TaskId, effects: Effects): void {
  const task = state.tasks.get(taskId);
  if (task === undefined || task.behavior.kill === 'deaf') return;
  if (task.behavior.kill === 'obey') endTask(state, at, taskId, 'TASK_KILLED', effects);
  else effects.push({ type: 'SetTimer', timer: `kill ${taskId}`, atMs: at + SLOW_KILL_MS });
}

function fired(state: ExecutorModelState, at: number, timer: string, effects: Effects): void {
  if (timer === 'reconnect') {
    effects.push({ type: 'Connect' });
    return;
  }
  if (timer === 'exit') {
    exit(state, 0, effects);
    return;
  }
  const [what, id = ''] = timer.split(' ');
  const task = state.tasks.get(id as TaskId);
  if (task === undefined) return;
  if (what === 'check') check(state, at, task, effects);
  else if (what === 'kill') endTask(state, at, task.info.taskId, 'TASK_KILLED', effects);
  else if (task.behavior.end === 'crash') exit(state, 139, effects);
  else endTask(state, at, task.info.taskId, task.behavior.end === 'fail' ? 'TASK_FAILED' : 'TASK_FINISHED', effects);
}

/** The next change of the health of a task. */
function check(state: ExecutorModelState, at: number, task: ModelTask, effects: Effects): void {
  const health = healthOf(task.info);
  const results = { good: [true], never: [false], flaps: [true, false, true], sickens: [true, false] }[health];
  const checks = (task.checks = (task.checks ?? 0) + 1);
  const healthy = results[checks - 1];
  if (healthy === undefined) return endTask(state, at, task.info.taskId, 'TASK_KILLED', effects);
  task.healthy = healthy;
  update(state, at, task, 'TASK_RUNNING', effects, 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED');
  if (healthy && checks === results.length) return;
  effects.push({ type: 'SetTimer', timer: `check ${task.info.taskId}`, atMs: at + (healthy ? HEALTHY_MS : CHECK_MS) });
}

function endTask(state: ExecutorModelState, at: number, taskId: TaskId, end: TaskState, effects: Effects): void {
  const task = state.tasks.get(taskId)!;
  update(state, at, task, end, effects);
  if (!isTerminal(end)) return;
  state.tasks.delete(taskId);
  effects.push({ type: 'ClearTimer', timer: `end ${taskId}` }, { type: 'ClearTimer', timer: `kill ${taskId}` });
}

/**
 * How many indices of a range succeed at once, before the one that follows the behavior of the task. Null: the first
 * index runs alone, as on an older agent.
 */
export function succeededInRange(info: TaskInfo): number | null {
  const range = rangeOf(info);
  const salt = nameSalt(info.taskId) >>> 0;
  if (range === null || salt % 8 === 0) return null;
  const followers = range.last - range.first;
  return salt % 8 < 3 ? (salt >>> 3) % (followers + 1) : followers;
}

function update(
  state: ExecutorModelState,
  at: number,
  task: ModelTask,
  taskState: TaskState,
  effects: Effects,
  reason?: Reason,
): void {
  const succeeded = task.state === 'TASK_STAGING' ? succeededInRange(task.info) : null;
  task.state = taskState;
  const { executorId, containerId } = state.config;
  const status: TaskStatus = {
    taskId: task.info.taskId,
    state: taskState,
    source: 'SOURCE_EXECUTOR',
    executorId,
    timestamp: at / 1000,
    uuid: makeUuid(nameSalt(containerId), state.updates++),
    ...(reason === undefined ? {} : { reason }),
    ...(succeeded === null ? {} : { labels: [succeededLabel(Array<number>(succeeded).fill(1))] }),
    ...(task.healthy === undefined ? {} : { healthy: task.healthy }),
    ...(task.healthy === false ? { message: 'TCP connection failed' } : {}),
    ...(taskState === 'TASK_FAILED' ? { exitCode: 1 } : {}),
  };
  state.unacknowledged.push(status);
  // Also before EXECUTOR_SUBSCRIBED, as mete's executor does: the subscription had only the earlier updates.
  if (state.link !== null) {
    effects.push({ type: 'Send', link: state.link, message: { type: 'EXECUTOR_UPDATE', status } });
  }
}

/** Ends all tasks; the process exits after the agent had time to receive the updates. */
function shutDown(state: ExecutorModelState, at: number, effects: Effects): void {
  for (const task of [...state.tasks.values()]) {
    if (task.behavior.kill !== 'deaf') endTask(state, at, task.info.taskId, 'TASK_KILLED', effects);
  }
  if (state.tasks.size === 0) effects.push({ type: 'SetTimer', timer: 'exit', atMs: at + 100 });
}

function leaveIfDone(state: ExecutorModelState, at: number, effects: Effects): void {
  if (!state.config.single || state.tasks.size > 0 || state.unacknowledged.length > 0) return;
  effects.push({ type: 'SetTimer', timer: 'exit', atMs: at + 100 });
}

function exit(state: ExecutorModelState, status: number, effects: Effects): void {
  state.exited = true;
  effects.push({ type: 'Exit', status });
}
