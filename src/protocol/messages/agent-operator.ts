/**
 * The operator API of agents: calls and responses of Mesos' v1 agent.proto, structured like operator.ts. For calls that
 * agents do not support yet, only the required fields are defined.
 */
import type { Type } from 'typebox';
import { commandInfo, resource } from './common.js';
import { containerInfo, containerStatus, image, ttyInfo } from './container.js';
import { agentInfo, frameworkInfo } from './framework.js';
import { drainConfig, operationRecord } from './operator-shapes.js';
import { bare, form, OPERATOR_CALLS, OPERATOR_RESPONSES, type OperatorForm } from './operator.js';
import {
  bytes,
  containerId,
  durationMs,
  executorId,
  flag,
  frameworkId,
  integer,
  list,
  number,
  object,
  oneOf,
  optional,
  resourceProviderId,
  text,
  timeMs,
} from '../schema/schema.js';
import { executorInfo, limits, task } from './task.js';

/** A call with an optional body. */
function loose<T extends Type.TSchema>(typeNumber: number, field: number, body: T): OperatorForm<T> {
  return { ...form(typeNumber, field, body), bodyIsOptional: true };
}

/** A container id, with the parent if it is nested. */
export const nestedId = object(
  { value: text('Id.'), parent: optional(object({ value: text('Id.') }, 'A container.')) },
  'A container.',
);

const imagesToKeep = object(
  { excludedImages: optional(list(image, 'Images to keep.')) },
  'Deletes images that no container uses.',
);
const ofContainer = object({ containerId: nestedId }, 'Names a container.');
const session = object(
  { containerId: nestedId, command: optional(commandInfo), container: optional(containerInfo) },
  'A command beside the processes of a container.',
);
/** A record of the input or output of a process. */
const data = object(
  {
    type: oneOf(['UNKNOWN', 'STDIN', 'STDOUT', 'STDERR'], 'Stream.'),
    data: bytes('Data; empty: the end of the input.'),
  },
  'Input or output.',
);
const control = object(
  {
    type: oneOf(['UNKNOWN', 'TTY_INFO', 'HEARTBEAT'], 'What.'),
    ttyInfo: optional(ttyInfo),
    heartbeat: optional(object({ intervalMs: optional(durationMs('Time between two.', 'interval')) }, 'A heartbeat.')),
  },
  'Control data of the stream.',
);
const input = object(
  {
    type: optional(
      oneOf(['UNKNOWN', 'CONTAINER_ID', 'PROCESS_IO'], 'Which field is set. The first record names the container.'),
    ),
    containerId: optional(nestedId),
    processIo: optional(
      object(
        {
          type: oneOf(['UNKNOWN', 'DATA', 'CONTROL'], 'Which of the fields is set.'),
          data: optional(data),
          control: optional(control),
        },
        'A record for the process.',
      ),
    ),
  },
  'Input of a container.',
);
const standalone = object(
  {
    containerId: nestedId,
    command: optional(commandInfo),
    resources: optional(list(resource, 'Requested resources.')),
    container: optional(containerInfo),
    limits: optional(limits),
  },
  'A container that belongs to no framework, or is nested in that of an executor.',
);
const killing = object(
  { containerId: nestedId, signal: optional(integer('Signal number; absent: SIGKILL.')) },
  'Kills a container.',
);
const providerInfo = object({ type: text('Type.'), name: text('Name.') }, 'A resource provider.');
const ofProvider = object({ info: providerInfo }, 'Configures a resource provider.');

const { GET_HEALTH, GET_FLAGS, GET_VERSION, GET_METRICS, GET_LOGGING_LEVEL } = OPERATOR_CALLS;
const { SET_LOGGING_LEVEL, LIST_FILES, READ_FILE, GET_STATE } = OPERATOR_CALLS;

/** Supported calls. */
const SERVED = {
  GET_HEALTH,
  GET_FLAGS,
  GET_VERSION,
  GET_METRICS,
  GET_LOGGING_LEVEL,
  SET_LOGGING_LEVEL,
  LIST_FILES,
  READ_FILE,
  GET_STATE,
  GET_CONTAINERS: loose(
    10,
    20,
    object(
      {
        showNested: optional(flag('Include nested containers.')),
        showStandalone: optional(flag('Include standalone containers.')),
      },
      'Which containers.',
    ),
  ),
  GET_FRAMEWORKS: bare(11),
  GET_EXECUTORS: bare(12),
  GET_OPERATIONS: bare(31),
  GET_TASKS: bare(13),
  GET_AGENT: bare(20),
  GET_RESOURCE_PROVIDERS: bare(26),
  LAUNCH_NESTED_CONTAINER: form(14, 6, session),
  LAUNCH_NESTED_CONTAINER_SESSION: form(17, 9, session),
  KILL_NESTED_CONTAINER: form(16, 8, killing),
  REMOVE_NESTED_CONTAINER: form(21, 12, ofContainer),
  ATTACH_CONTAINER_INPUT: form(18, 10, input),
  ATTACH_CONTAINER_OUTPUT: form(19, 11, ofContainer),
  LAUNCH_CONTAINER: form(22, 13, standalone),
  KILL_CONTAINER: form(24, 15, killing),
  REMOVE_CONTAINER: form(25, 16, ofContainer),
  WAIT_NESTED_CONTAINER: form(15, 7, ofContainer),
  WAIT_CONTAINER: form(23, 14, ofContainer),
  PRUNE_IMAGES: loose(30, 21, imagesToKeep),
} as const satisfies Record<string, OperatorForm>;

/** Unsupported calls. */
const NOT_SERVED = {
  ADD_RESOURCE_PROVIDER_CONFIG: form(27, 17, ofProvider),
  UPDATE_RESOURCE_PROVIDER_CONFIG: form(28, 18, ofProvider),
  REMOVE_RESOURCE_PROVIDER_CONFIG: form(29, 19, providerInfo),
  MARK_RESOURCE_PROVIDER_GONE: form(32, 22, object({ resourceProviderId }, 'A resource provider.')),
} as const satisfies Record<string, OperatorForm>;

export const AGENT_OPERATOR_CALLS = { ...SERVED, ...NOT_SERVED };
export type AgentOperatorCallType = keyof typeof AGENT_OPERATOR_CALLS;

/** Known calls that agents do not support. */
export const NOT_SERVED_CALLS: ReadonlySet<string> = new Set(Object.keys(NOT_SERVED));

const taskList = (description: string) => optional(list(task, description));
export const agentTasks = object(
  {
    pendingTasks: taskList('Tasks that wait for authorization.'),
    queuedTasks: taskList('Tasks that wait for their executor.'),
    launchedTasks: taskList('Tasks sent to their executor.'),
    terminatedTasks: taskList('Terminal tasks whose status is not acknowledged.'),
    completedTasks: taskList('Completed tasks.'),
  },
  'Tasks.',
);
export type AgentTasks = Type.Static<typeof agentTasks>;

const executors = list(object({ executorInfo }, 'An executor.'), 'Executors.');
export const agentExecutors = object(
  { executors: optional(executors), completedExecutors: optional(executors) },
  'Executors.',
);
export type AgentExecutors = Type.Static<typeof agentExecutors>;

const frameworks = list(object({ frameworkInfo }, 'A framework.'), 'Frameworks.');
export const agentFrameworks = object(
  { frameworks: optional(frameworks), completedFrameworks: optional(frameworks) },
  'Frameworks.',
);
export type AgentFrameworks = Type.Static<typeof agentFrameworks>;

export const resourceStatistics = object(
  {
    timestamp: number('In seconds.'),
    cpusUserTimeSecs: optional(number('User CPU time of running processes.')),
    cpusSystemTimeSecs: optional(number('System CPU time of running processes.')),
    cpusLimit: optional(number('Limit.')),
    memRssBytes: optional(integer('Memory in use.')),
    memLimitBytes: optional(integer('Limit.')),
    cpusSoftLimit: optional(number('Request, if tasks have `limits`.')),
    memSoftLimitBytes: optional(integer('Request, if tasks have `limits`.')),
    processes: optional(integer('Running processes.')),
  },
  'Resource usage of a container.',
);
export type ResourceStatistics = Type.Static<typeof resourceStatistics>;

export const agentContainer = object(
  {
    frameworkId: optional(frameworkId),
    executorId: optional(executorId),
    executorName: optional(text('Name.')),
    containerId,
    containerStatus: optional(containerStatus),
    resourceStatistics: optional(resourceStatistics),
  },
  'A container of an executor.',
);
export type AgentContainer = Type.Static<typeof agentContainer>;

export const agentState = object(
  {
    getTasks: optional(agentTasks),
    getExecutors: optional(agentExecutors),
    getFrameworks: optional(agentFrameworks),
  },
  'Everything.',
);

const containerEnd = object(
  { exitStatus: optional(integer('Wait status: exit code times 256, or a signal.')) },
  'The end of a container.',
);

/** Output of an attached process. */
export const PROCESS_IO = {
  DATA: form(1, 2, data),
  CONTROL: form(2, 3, control),
} as const satisfies Record<string, OperatorForm>;

const RESPONSES = OPERATOR_RESPONSES;

export const AGENT_OPERATOR_RESPONSES = {
  GET_HEALTH: RESPONSES.GET_HEALTH,
  GET_FLAGS: RESPONSES.GET_FLAGS,
  GET_VERSION: RESPONSES.GET_VERSION,
  GET_METRICS: RESPONSES.GET_METRICS,
  GET_LOGGING_LEVEL: RESPONSES.GET_LOGGING_LEVEL,
  LIST_FILES: RESPONSES.LIST_FILES,
  READ_FILE: RESPONSES.READ_FILE,
  GET_STATE: form(8, 9, agentState),
  GET_CONTAINERS: form(9, 10, object({ containers: optional(list(agentContainer, 'Containers.')) }, 'Containers.')),
  GET_FRAMEWORKS: form(10, 11, agentFrameworks),
  GET_EXECUTORS: form(11, 12, agentExecutors),
  GET_OPERATIONS: form(17, 18, object({ operations: list(operationRecord, 'Operations.') }, 'Operations.')),
  GET_TASKS: form(12, 13, agentTasks),
  GET_AGENT: form(
    14,
    15,
    object(
      {
        agentInfo: optional(agentInfo),
        drainConfig: optional(drainConfig),
        estimatedDrainStartMs: optional(timeMs('When.', 'estimated_drain_start_time')),
      },
      'The agent.',
    ),
  ),
  GET_RESOURCE_PROVIDERS: form(
    16,
    17,
    object(
      {
        resourceProviders: list(
          object({ resourceProviderInfo: providerInfo, totalResources: list(resource, 'All.') }, 'A provider.'),
          'Resource providers.',
        ),
      },
      'Resource providers.',
    ),
  ),
  WAIT_NESTED_CONTAINER: form(13, 14, containerEnd),
  WAIT_CONTAINER: form(15, 16, containerEnd),
} as const satisfies Record<string, OperatorForm>;
export type AgentOperatorResponseType = keyof typeof AGENT_OPERATOR_RESPONSES;

type BodyOf<F> = F extends OperatorForm<infer B> ? (B extends Type.TSchema ? Type.Static<B> : undefined) : never;
export type AgentOperatorCallBody<T extends AgentOperatorCallType> = BodyOf<(typeof AGENT_OPERATOR_CALLS)[T]>;
export type AgentOperatorResponseBody<T extends AgentOperatorResponseType> = BodyOf<
  (typeof AGENT_OPERATOR_RESPONSES)[T]
>;

/** A record of the output of a process. */
export type ProcessIo = {
  [T in keyof typeof PROCESS_IO]: { readonly type: T; readonly body: BodyOf<(typeof PROCESS_IO)[T]> };
}[keyof typeof PROCESS_IO];

/** A call with its body, by type. UNKNOWN is a type of the API that is not supported. */
export type AgentOperatorRequest = Requests[AgentOperatorCallType] | { readonly type: 'UNKNOWN' };
type Requests = { [T in AgentOperatorCallType]: { readonly type: T; readonly body: AgentOperatorCallBody<T> } };
