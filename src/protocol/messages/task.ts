/** Tasks, executors and statuses: Mesos' v1 messages with the same names, and the tables of states and reasons. */
import type { Type } from 'typebox';
import { commandInfo, labels, resourceList } from './common.js';
import {
  agentId,
  bytes,
  containerId,
  durationMs,
  executorId,
  flag,
  frameworkId,
  integer,
  list,
  map,
  number,
  object,
  oneOf,
  optional,
  taskId,
  text,
  timeMs,
} from '../schema/schema.js';
import { checkInfo, checkStatusInfo, containerInfo, containerStatus, discoveryInfo, healthCheck } from './container.js';

/** Task states with their v1 numbers. */
export const TASK_STATES = {
  TASK_STARTING: 0,
  TASK_RUNNING: 1,
  TASK_FINISHED: 2,
  TASK_FAILED: 3,
  TASK_KILLED: 4,
  TASK_LOST: 5,
  TASK_STAGING: 6,
  TASK_ERROR: 7,
  TASK_KILLING: 8,
  TASK_DROPPED: 9,
  TASK_UNREACHABLE: 10,
  TASK_GONE: 11,
  TASK_GONE_BY_OPERATOR: 12,
  TASK_UNKNOWN: 13,
} as const;
export type TaskState = keyof typeof TASK_STATES;

/** Terminal states (TASK_LOST and TASK_GONE_BY_OPERATOR: in practice). A switch is faster than a set. */
export function isTerminal(state: TaskState): boolean {
  switch (state) {
    case 'TASK_FINISHED':
    case 'TASK_FAILED':
    case 'TASK_KILLED':
    case 'TASK_ERROR':
    case 'TASK_LOST':
    case 'TASK_DROPPED':
    case 'TASK_GONE':
    case 'TASK_GONE_BY_OPERATOR':
      return true;
    default:
      return false;
  }
}

/** Status update reasons with their v1 numbers. */
export const REASONS = {
  REASON_COMMAND_EXECUTOR_FAILED: 0,
  REASON_EXECUTOR_TERMINATED: 1,
  REASON_EXECUTOR_UNREGISTERED: 2,
  REASON_FRAMEWORK_REMOVED: 3,
  REASON_GC_ERROR: 4,
  REASON_INVALID_FRAMEWORKID: 5,
  REASON_INVALID_OFFERS: 6,
  REASON_MASTER_DISCONNECTED: 7,
  REASON_CONTAINER_LIMITATION_MEMORY: 8,
  REASON_RECONCILIATION: 9,
  REASON_AGENT_DISCONNECTED: 10,
  REASON_AGENT_REMOVED: 11,
  REASON_AGENT_RESTARTED: 12,
  REASON_AGENT_UNKNOWN: 13,
  REASON_TASK_INVALID: 14,
  REASON_TASK_UNAUTHORIZED: 15,
  REASON_TASK_UNKNOWN: 16,
  REASON_CONTAINER_PREEMPTED: 17,
  REASON_RESOURCES_UNKNOWN: 18,
  REASON_CONTAINER_LIMITATION: 19,
  REASON_CONTAINER_LIMITATION_DISK: 20,
  REASON_CONTAINER_LAUNCH_FAILED: 21,
  REASON_CONTAINER_UPDATE_FAILED: 22,
  REASON_EXECUTOR_REGISTRATION_TIMEOUT: 23,
  REASON_EXECUTOR_REREGISTRATION_TIMEOUT: 24,
  REASON_TASK_GROUP_INVALID: 25,
  REASON_TASK_GROUP_UNAUTHORIZED: 26,
  REASON_IO_SWITCHBOARD_EXITED: 27,
  REASON_TASK_CHECK_STATUS_UPDATED: 28,
  REASON_TASK_HEALTH_CHECK_STATUS_UPDATED: 29,
  REASON_TASK_KILLED_DURING_LAUNCH: 30,
  REASON_AGENT_REMOVED_BY_OPERATOR: 31,
  REASON_AGENT_REREGISTERED: 32,
  REASON_MAX_COMPLETION_TIME_REACHED: 33,
  REASON_AGENT_DRAINING: 34,
} as const;
export type Reason = keyof typeof REASONS;

function words<T extends string>(table: Readonly<Record<T, number>>): T[] {
  return Object.keys(table) as T[];
}

export const taskState = oneOf(words(TASK_STATES), 'State of a task.');
export const reason = oneOf(words(REASONS), 'Reason of a task status.');
export const source = oneOf(['SOURCE_MASTER', 'SOURCE_AGENT', 'SOURCE_EXECUTOR'], 'Source of the status.');
export type Source = Type.Static<typeof source>;

export const killPolicy = object(
  { gracePeriodMs: optional(durationMs('Time between SIGTERM and SIGKILL.', 'grace_period')) },
  'How a task is killed.',
);
export type KillPolicy = Type.Static<typeof killPolicy>;

export const executorInfo = object(
  {
    type: optional(oneOf(['UNKNOWN', 'DEFAULT', 'CUSTOM'], 'DEFAULT: built into the agent; CUSTOM: runs the command.')),
    executorId,
    frameworkId: optional(frameworkId),
    command: optional(commandInfo),
    container: optional(containerInfo),
    resources: optional(resourceList),
    name: optional(text('Name.')),
    source: optional(text('Deprecated; use labels.')),
    data: optional(bytes('Passed to the executor.')),
    discovery: optional(discoveryInfo),
    shutdownGracePeriodMs: optional(durationMs('Time to shut down before it is killed.', 'shutdown_grace_period')),
    labels: optional(labels),
  },
  'An executor.',
);
export type ExecutorInfo = Type.Static<typeof executorInfo>;

export const limits = map(
  number('Amount, or Infinity.', { wrap: 'value', infinite: true }),
  'Limits of cpus and mem, above the requested resources.',
);

export const taskInfo = object(
  {
    name: text('Name.'),
    taskId,
    agentId,
    resources: optional(resourceList),
    executor: optional(executorInfo),
    command: optional(commandInfo),
    container: optional(containerInfo),
    data: optional(bytes('Passed to the executor with the task.')),
    healthCheck: optional(healthCheck),
    check: optional(checkInfo),
    killPolicy: optional(killPolicy),
    labels: optional(labels),
    discovery: optional(discoveryInfo),
    limits: optional(limits),
    maxCompletionTimeMs: optional(durationMs('The task is killed after this time.', 'max_completion_time')),
  },
  'A task to run.',
);
export type TaskInfo = Type.Static<typeof taskInfo>;

export const taskStatus = object(
  {
    taskId,
    state: taskState,
    message: optional(text('Message for humans.')),
    source: optional(source),
    reason: optional(reason),
    data: optional(bytes('Passed to the framework.')),
    agentId: optional(agentId),
    executorId: optional(executorId),
    timestamp: optional(number('Seconds since 1970.')),
    uuid: optional(bytes('16 bytes; set if the status must be acknowledged.')),
    healthy: optional(flag('Result of the health check.')),
    checkStatus: optional(checkStatusInfo),
    labels: optional(labels),
    containerStatus: optional(containerStatus),
    unreachableTimeMs: optional(timeMs('Time when the agent became unreachable.', 'unreachable_time')),
    exitCode: optional(integer('Exit code of the command; absent with TASK_FINISHED, which implies 0.')),
    signal: optional(integer('Number of the signal that has ended the command.')),
    takenPort: optional(integer('The task has not started, because another program listens on this port.')),
  },
  'Status of a task.',
);
export type TaskStatus = Type.Static<typeof taskStatus>;

/** The fields of a status that say how its command has ended, or why it has not started. */
export type EndFields = Pick<TaskStatus, 'exitCode' | 'signal' | 'takenPort'>;

/** For a status that gets another cause, such as a preemption: how its command has reacted says nothing about it. */
export function withoutEndFields(status: TaskStatus): TaskStatus {
  const { exitCode: _exitCode, signal: _signal, takenPort: _takenPort, ...rest } = status;
  return rest;
}

/** Length of the uuid of a status. */
export const UUID_BYTES = 16;

/** Maximum length of a status message, in characters. Agents and masters store it. */
const STATUS_MESSAGE_LENGTH = 65_536;

/** Cuts a long status message, and notes that in the text. */
export function shortMessage(message: string): string {
  const { length } = message;
  if (length <= STATUS_MESSAGE_LENGTH) return message;
  const note = ` … (truncated; it had ${length} characters)`;
  // Does not split a surrogate pair.
  return message.slice(0, STATUS_MESSAGE_LENGTH - note.length).replace(/[\ud800-\udbff]$/, '') + note;
}

export const task = object(
  {
    name: text('Name.'),
    taskId,
    frameworkId,
    executorId: optional(executorId),
    agentId,
    state: taskState,
    resources: optional(resourceList),
    statuses: optional(list(taskStatus, 'Status history, the last one of each state.')),
    statusUpdateState: optional(taskState),
    statusUpdateUuid: optional(bytes('Id of the status update that is being delivered.')),
    labels: optional(labels),
    discovery: optional(discoveryInfo),
    container: optional(containerInfo),
    healthCheck: optional(healthCheck),
    killPolicy: optional(killPolicy),
    user: optional(text('User that it runs as.')),
    limits: optional(limits),
  },
  'A task with its statuses.',
);
export type TaskMessage = Type.Static<typeof task>;

export const statusUpdate = object(
  {
    frameworkId,
    executorId: optional(executorId),
    agentId: optional(agentId),
    status: taskStatus,
    timestamp: number('Seconds since 1970.'),
    uuid: optional(bytes('16 bytes; the status must be acknowledged with it.')),
    latestState: optional(taskState),
  },
  'A task status update with its addresses.',
);
export type StatusUpdate = Type.Static<typeof statusUpdate>;

export const executorRunInfo = object(
  {
    executorInfo,
    frameworkId,
    containerId: optional(containerId),
    pid: optional(integer('Process id on the agent.')),
  },
  'A running executor.',
);
