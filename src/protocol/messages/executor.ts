/** Messages between executors and their agent: calls and events of Mesos' executor API, flat as in scheduler.ts. */
import { agentInfo, frameworkInfo } from './framework.js';
import {
  bytes,
  containerId,
  executorId,
  flag,
  frameworkId,
  list,
  object,
  optional,
  taskId,
  text,
} from '../schema/schema.js';
import { message } from './scheduler.js';
import { taskGroup } from './offer.js';
import { executorInfo, killPolicy, taskInfo, taskStatus } from './task.js';

const unacknowledgedUpdate = object({ status: taskStatus }, 'A status update that the agent has not acknowledged.');

/** Executor to agent. */
export const EXECUTOR_CALLS = {
  EXECUTOR_SUBSCRIBE: message('EXECUTOR_SUBSCRIBE', 'An executor subscribes or resubscribes (SUBSCRIBE in v1).', {
    frameworkId,
    executorId,
    unacknowledgedTasks: optional(list(taskInfo, 'Tasks without an acknowledged status update.')),
    unacknowledgedUpdates: optional(list(unacknowledgedUpdate, 'Status updates that the agent has not acknowledged.')),
  }),
  EXECUTOR_UPDATE: message('EXECUTOR_UPDATE', 'A task status update (UPDATE in v1).', { status: taskStatus }),
  EXECUTOR_SEND: message('EXECUTOR_SEND', 'Data for the framework (MESSAGE in v1).', { data: bytes('Bytes.') }),
  EXECUTOR_HEARTBEAT: message('EXECUTOR_HEARTBEAT', 'Heartbeat of the executor (HEARTBEAT in v1).', {}),
} as const;

/** Agent to executor. */
export const EXECUTOR_EVENTS = {
  EXECUTOR_SUBSCRIBED: message('EXECUTOR_SUBSCRIBED', 'The executor is subscribed (SUBSCRIBED in v1).', {
    executorInfo,
    frameworkInfo,
    agentInfo,
    containerId: optional(containerId),
  }),
  LAUNCH: message('LAUNCH', 'Launch a task.', { task: taskInfo }),
  LAUNCH_GROUP: message('LAUNCH_GROUP', 'Launch a task group.', { taskGroup }),
  EXECUTOR_KILL: message('EXECUTOR_KILL', 'Kill a task (KILL in v1).', {
    taskId,
    killPolicy: optional(killPolicy),
    preempted: optional(flag('It is preempted, and has asked for a warning.', { native: true })),
  }),
  ACKNOWLEDGED: message('ACKNOWLEDGED', 'The agent stored a status update.', { taskId, uuid: bytes('Of the status.') }),
  FRAMEWORK_MESSAGE: message('FRAMEWORK_MESSAGE', 'Data from the framework (MESSAGE in v1).', {
    data: bytes('Bytes.'),
  }),
  EXECUTOR_SHUTDOWN: message('EXECUTOR_SHUTDOWN', 'Shut down within the grace period (SHUTDOWN in v1).', {}),
  EXECUTOR_ERROR: message('EXECUTOR_ERROR', 'The agent has rejected or ended the subscription (ERROR in v1).', {
    message: text('Reason.'),
  }),
} as const;
