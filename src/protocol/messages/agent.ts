/**
 * Messages between agents and the master: the internal messages of Mesos 1.11, with names in the style of the v1 API.
 * docs/reference/protocol.md lists the corresponding message of Mesos.
 */
import { executorRunInfo, executorInfo, killPolicy, statusUpdate, task, taskInfo, taskState } from './task.js';
import { resourceList } from './common.js';
import { agentInfo, frameworkInfo } from './framework.js';
import {
  agentId,
  bytes,
  executorId,
  flag,
  frameworkId,
  integer,
  list,
  longList,
  number,
  object,
  optional,
  since,
  taskId,
  text,
  oneOf,
} from '../schema/schema.js';
import type { Type } from 'typebox';
import { operation, operationStatus, taskGroup } from './offer.js';
import { drainConfig } from './operator-shapes.js';
import { message } from './scheduler.js';
import { volumeUse } from './volume-use.js';

const capabilities = optional(list(text('Name.'), 'Capabilities of the agent; unknown ones are ignored.'));
const defaultUsers = optional(
  list(text('Name.'), 'Users that may run tasks that would run as root without naming it, the best first.'),
);
const confines = since(11, optional(flag('It can run tasks as the task users of principals.')));
const defaultUser = optional(text('The one of these users that the ACLs permit; absent: the first.'));
const advertisedIp = optional(text('Address of the agent, if it was set; absent: that of the connection.'));
const agentKey = optional(
  bytes('With this key, the master signs tokens of operators who read from the agent; new after each start.'),
);
/** The resources of `agentInfo` without lost devices; absent: none is lost. */
const workingResources = optional(resourceList);
const hasDiskPressure = optional(flag('Its disk is nearly full, so it must not be offered.'));
const release = optional(text('Release of mete that the agent runs.'));
const acls = optional(text('From a master of 0.7.0, in place of `fullAcls`.'));
const fullAcls = optional(text('ACLs of the cluster in JSON; absent: everything is allowed.'));
const revoked = optional(longList(text('Id of a certificate.'), 'Revoked certificates.'));
const resourceVersion = optional(text('Changes when the resources of the agent change by themselves.'));
const volumeUses = since(11, optional(longList(volumeUse, 'What has last used the volumes of jobs.')));
const formerCluster = since(11, optional(text('The cluster in which it has last registered; empty: none.')));

/** Tells a work directory from its copies; see docs/internals/agent-identity.md. */
export const lineage = object(
  {
    serial: integer('Number of the latest token.'),
    tokens: list(text('Random text.'), 'The latest tokens, the oldest first. Each registration adds one.'),
    minutes: optional(integer('Grows with each ping while it has volumes, until 0.7.0 with each minute; absent: 0.')),
    isCopy: flag('It is known to be a copy of the directory that had its agent id.'),
  },
  'The registrations of a work directory.',
);
export type Lineage = Type.Static<typeof lineage>;

/** An operation with feedback, and its unacknowledged status. */
export const agentOperation = object(
  {
    frameworkId: optional(frameworkId),
    operationUuid: bytes('16 bytes, given by the master.'),
    info: operation,
    latestStatus: operationStatus,
  },
  'An operation on the resources of an agent, with its latest status.',
);
export type AgentOperation = Type.Static<typeof agentOperation>;

/** The most tasks in one COMPLETED_TASKS. */
export const MAX_COMPLETED_TASKS = 2000;

/** A task with the times that the history needs. Executors choose the timestamps of statuses; the agent sets these. */
export const reportedTask = object(
  {
    ...task.properties,
    launchedMs: optional(number('When the agent received the task, in milliseconds since 1970.')),
    endedMs: optional(number('When it ended, in milliseconds since 1970.')),
    limitMs: optional(number('Its `max_completion_time` in milliseconds.')),
  },
  'A task as an agent reports it to a master.',
);
export type ReportedTask = Type.Static<typeof reportedTask>;

export const deviceReport = object(
  {
    resource: text('The resource that counts it, such as gpus.'),
    id: text('Unique on the agent; its UUID if it has one.'),
    model: text('Empty if unknown.'),
    memoryMb: optional(integer('Its memory.')),
    isLost: flag('It has failed, and is not offered.'),
    frameworkId: optional(frameworkId),
    taskId: optional(taskId),
    executorId: optional(executorId),
  },
  'A device of an agent, with the task or executor that has it.',
);
export type DeviceReport = Type.Static<typeof deviceReport>;

const messageReceipt = since(
  11,
  optional(
    object(
      {
        last: integer('The highest number that has arrived; 0 if none has.'),
        kept: longList(integer('Number.'), 'Those that wait for their framework.'),
      },
      'What this master has done with the EXECUTOR_TO_FRAMEWORK messages of the agent.',
    ),
  ),
);

/** Agent to master. */
export const AGENT_CALLS = {
  REGISTER_AGENT: message('REGISTER_AGENT', 'A new agent registers.', {
    agentInfo,
    version: text('Version of Mesos that the agent is compatible with.'),
    release,
    capabilities,
    checkpointedResources: optional(resourceList),
    resourceVersion,
    defaultUsers,
    confines,
    advertisedIp,
    agentKey,
    workingResources,
    hasDiskPressure,
    lineage: optional(lineage),
    clusterId: formerCluster,
    volumeUses,
  }),
  REREGISTER_AGENT: message('REREGISTER_AGENT', 'A known agent reregisters, with its tasks and executors.', {
    agentInfo,
    version: text('Version of Mesos that the agent is compatible with.'),
    release,
    capabilities,
    checkpointedResources: optional(resourceList),
    executors: optional(list(executorRunInfo, 'Running executors.')),
    tasks: optional(list(reportedTask, 'Tasks that are running, or whose terminal status is not acknowledged.')),
    frameworks: optional(list(frameworkInfo, 'Frameworks of these tasks and executors.')),
    completedFrameworks: optional(list(frameworkInfo, 'Completed frameworks of this agent, a limited number.')),
    operations: optional(list(agentOperation, 'Operations whose status is not acknowledged.')),
    resourceVersion,
    drainConfig: optional(drainConfig),
    isRenamed: optional(flag('Its hostname has changed since its last registration.')),
    hasAllTasks: since(11, optional(flag('It reports every task that it has got and whose end is not acknowledged.'))),
    defaultUsers,
    confines,
    advertisedIp,
    agentKey,
    workingResources,
    hasDiskPressure,
    lineage: optional(lineage),
    clusterId: formerCluster,
    volumeUses,
  }),
  UNREGISTER_AGENT: message('UNREGISTER_AGENT', 'The agent shuts down and does not return.', { agentId }),
  UPDATE_AGENT: message('UPDATE_AGENT', 'The resources, devices or disk pressure of the agent have changed.', {
    agentId,
    totalResources: optional(resourceList),
    oversubscribedResources: optional(resourceList),
    devices: optional(list(deviceReport, 'All its devices; absent: unchanged.')),
    resourceVersion,
    hasDiskPressure,
  }),
  STATUS_UPDATE: message('STATUS_UPDATE', 'A task status update for the framework.', { update: statusUpdate }),
  EXITED_EXECUTOR: message('EXITED_EXECUTOR', 'An executor has terminated.', {
    agentId,
    frameworkId,
    executorId,
    status: integer('Wait status; -1 if unknown.'),
  }),
  EXECUTOR_TO_FRAMEWORK: message('EXECUTOR_TO_FRAMEWORK', 'Data from an executor to its framework.', {
    agentId,
    frameworkId,
    executorId,
    data: bytes('Bytes.'),
    number: since(11, optional(integer('Grows with each such message of the agent.'))),
  }),
  OPERATION_STATUS_UPDATE: message('OPERATION_STATUS_UPDATE', 'An operation status update for the framework.', {
    agentId,
    operation: agentOperation,
  }),
  PONG: message('PONG', 'Response to PING.', { lineage: optional(lineage) }),
  COMPLETED_TASKS: message('COMPLETED_TASKS', 'Response to LIST_COMPLETED_TASKS.', {
    frameworks: list(frameworkInfo, 'Frameworks of the tasks.'),
    tasks: list(reportedTask, 'The latest completed tasks, with their first and last status.'),
  }),
} as const;

/** Master to agent. */
export const AGENT_EVENTS = {
  AGENT_REGISTERED: message('AGENT_REGISTERED', 'The agent is registered with this id.', {
    agentId,
    masterId: text('Id of the master.'),
    clusterId: since(11, optional(text('Id of the cluster.'))),
    totalPingTimeoutSeconds: number('Without a PING for this time the agent detects the master again.'),
    acls,
    fullAcls,
    revoked,
    messages: messageReceipt,
  }),
  AGENT_REREGISTERED: message('AGENT_REREGISTERED', 'The agent is reregistered.', {
    agentId,
    masterId: text('Id of the master.'),
    clusterId: since(11, optional(text('Id of the cluster.'))),
    totalPingTimeoutSeconds: number('Without a PING for this time the agent detects the master again.'),
    acls,
    fullAcls,
    revoked,
    messages: messageReceipt,
    reconciliations: optional(
      list(
        object(
          { frameworkId, tasks: list(object({ taskId }, 'A task.'), 'Tasks that the agent did not report.') },
          'A framework.',
        ),
        'Tasks that the master expects on the agent; the agent sends a status update for each missing one.',
      ),
    ),
  }),
  RUN_TASK: message('RUN_TASK', 'Run a task.', {
    frameworkInfo,
    task: taskInfo,
    resourceVersion,
    launchExecutor: optional(flag('The task needs a new executor.')),
    defaultUser,
  }),
  RUN_TASK_GROUP: message('RUN_TASK_GROUP', 'Run tasks together.', {
    frameworkInfo,
    executor: executorInfo,
    taskGroup,
    resourceVersion,
    launchExecutor: optional(flag('The task needs a new executor.')),
    defaultUser,
  }),
  KILL_TASK: message('KILL_TASK', 'Kill a task.', {
    frameworkId,
    taskId,
    killPolicy: optional(killPolicy),
    preemption: optional(text('The task is preempted; the message for its terminal status.')),
  }),
  SHUTDOWN_EXECUTOR: message('SHUTDOWN_EXECUTOR', 'Shut down an executor.', { frameworkId, executorId }),
  SHUTDOWN_FRAMEWORK: message('SHUTDOWN_FRAMEWORK', 'Shut down all executors of a framework.', { frameworkId }),
  FRAMEWORK_TO_EXECUTOR: message('FRAMEWORK_TO_EXECUTOR', 'Data from a framework to its executor.', {
    frameworkId,
    executorId,
    data: bytes('Bytes.'),
  }),
  UPDATE_FRAMEWORK_INFO: message('UPDATE_FRAMEWORK_INFO', 'A framework changed or reregistered.', { frameworkInfo }),
  CHECKPOINT_RESOURCES: message('CHECKPOINT_RESOURCES', 'The current dynamic reservations and persistent volumes.', {
    resources: resourceList,
  }),
  APPLY_OPERATION: message('APPLY_OPERATION', 'Apply an operation to the resources of the agent.', {
    frameworkId: optional(frameworkId),
    operation,
    operationUuid: optional(bytes('Report its status with this id; it is applied already. Absent: apply it.')),
  }),
  STATUS_UPDATE_ACKNOWLEDGEMENT: message('STATUS_UPDATE_ACKNOWLEDGEMENT', 'Acknowledges a task status update.', {
    frameworkId,
    taskId,
    uuid: bytes('Of the status.'),
  }),
  OPERATION_STATUS_ACKNOWLEDGEMENT: message('OPERATION_STATUS_ACKNOWLEDGEMENT', 'Acknowledges an operation status.', {
    operationUuid: bytes('Of the operation.'),
    statusUuid: bytes('Of the status.'),
  }),
  SHUTDOWN_AGENT: message('SHUTDOWN_AGENT', 'Kill all executors and exit.', { message: text('Why.') }),
  PING: message('PING', 'Health check of the agent.', { connected: flag('The master considers the agent connected.') }),
  DRAIN: message('DRAIN', 'Drain: kill all tasks within the grace period, and start no new ones.', {
    config: drainConfig,
  }),
  LIST_COMPLETED_TASKS: message('LIST_COMPLETED_TASKS', 'A new master requests the completed tasks.', {
    limit: integer('Maximum number of tasks.'),
  }),
  UPDATE_ACCESS: message('UPDATE_ACCESS', 'The ACLs or revocations have changed.', { acls, fullAcls, revoked }),
  AGENT_CONFLICT: message('AGENT_CONFLICT', 'The work directory is a copy, or belongs to another cluster.', {
    agentId,
    action: oneOf(['WAIT', 'RENOUNCE'], 'Retry until an operator decides, or give up id, tasks and volumes.'),
    clusterId: since(11, optional(text('Id of the cluster of the master, if the agent has another one.'))),
  }),
  MESSAGE_ACKNOWLEDGEMENT: since(
    11,
    message('MESSAGE_ACKNOWLEDGEMENT', 'The master has forwarded or dropped an EXECUTOR_TO_FRAMEWORK.', {
      frameworkId,
      number: integer('Of that message.'),
    }),
  ),
  MASTER_STOPPING: since(
    11,
    message('MASTER_STOPPING', 'The master has acknowledged all messages that it will ever forward.', {}),
  ),
} as const;

export { taskState };
