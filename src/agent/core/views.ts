/**
 * The response to Mesos' `/state`, with Mesos' names (`slave_id`, times in seconds). Pure functions of the state.
 * Facts: `Http::state`, `ExecutorWriter`, `FrameworkWriter` of Mesos' agent.
 */
import { hasCapability } from '../../protocol/messages/framework-capabilities.js';
import { agentInfo, type FrameworkInfo } from '../../protocol/messages/framework.js';
import { commandInfo, type Resource } from '../../protocol/messages/common.js';
import { containerStatus, discoveryInfo } from '../../protocol/messages/container.js';
import { redactCommand } from '../../protocol/messages/redact-command.js';
import type { AgentExecutorJson, AgentFrameworkJson, AgentStateJson } from '../../protocol/agent-responses.js';
import type { DomainJson, TaskFields } from '../../protocol/master-responses.js';
import { labelList, viewExtras, viewLimits, viewStatus } from '../../protocol/task-json.js';
import { type Json, toV1Json } from '../../protocol/v1/json.js';
import { resourcesFromMessages } from '../../resources/message-form.js';
import { reservedByRole, resourceModel } from '../../resources/print-model.js';
import { printRanges } from '../../resources/print-text.js';
import { Resources } from '../../resources/resources.js';
import { MeteError } from '../../base/errors.js';
import { setOwn } from '../../base/fields.js';
import type { AgentState, Executor, Framework, Task } from './state.js';

export type JsonObject = Record<string, Json>;

/** The state as in `/state` of Mesos' agent. The caller adds build information, flags and log paths. */
export function viewState(state: AgentState): AgentStateJson {
  const { config, info, totalResources: total } = state;
  const used = usedResources(state);
  return {
    version: config.version,
    start_time: config.startMs / 1000,
    id: info.id ?? '',
    pid: `slave(1)@${config.endpoint}`,
    hostname: info.hostname,
    capabilities: [...config.capabilities],
    ...(info.domain === undefined ? {} : { domain: toV1Json(agentInfo.properties.domain, info.domain) as DomainJson }),
    resources: resourceModel(total),
    reserved_resources: mapRoles(total, resourceModel),
    unreserved_resources: resourceModel(total.unreserved()),
    reserved_resources_full: mapRoles(total, (reserved) => reserved.toJSON()),
    unreserved_resources_full: total.unreserved().toJSON(),
    reserved_resources_allocated: mapRoles(used, resourceModel),
    unreserved_resources_allocated: resourceModel(used.unreserved()),
    resource_providers: [],
    attributes: viewAttributes(state),
    ...(state.master === null ? {} : { master_hostname: state.master.slice(0, state.master.lastIndexOf(':')) }),
    frameworks: [...state.frameworks.values()].map(viewFramework),
    completed_frameworks: [...state.completedFrameworks.values()].map(viewFramework),
  };
}

/** Resources used by all executors and their active tasks. */
export function usedResources(state: AgentState): Resources {
  let used = Resources.EMPTY;
  for (const framework of state.frameworks.values()) {
    for (const executor of framework.executors.values()) used = used.plus(executorResources(executor));
  }
  return used;
}

export function executorResources(executor: Executor): Resources {
  return withTasks(valueOf(executor.info.resources), executor);
}

/** What the master has allocated. It does not count the overhead of a generated executor. */
export function allocatedResources(executor: Executor): Resources {
  return withTasks(valueOf(executor.generated ? [] : executor.info.resources), executor);
}

function withTasks(own: Resources, executor: Executor): Resources {
  let held = own;
  for (const tasks of [executor.queued, executor.launched]) {
    for (const task of tasks.values()) held = held.plus(valueOf(task.info.resources));
  }
  return held;
}

/** Parses resources accepted by a master; invalid ones count as none. */
function valueOf(messages: readonly Resource[] | undefined): Resources {
  try {
    return resourcesFromMessages(messages);
  } catch (error) {
    if (error instanceof MeteError) return Resources.EMPTY;
    throw error;
  }
}

function mapRoles<T>(resources: Resources, view: (of: Resources) => T): Record<string, T> {
  return Object.fromEntries([...reservedByRole(resources)].map(([role, of]) => [role, view(of)]));
}

function viewAttributes(state: AgentState): AgentStateJson['attributes'] {
  const out: Record<string, string | number> = {};
  for (const { name, scalar, ranges, text } of state.info.attributes ?? []) {
    if (scalar !== undefined) setOwn(out, name, scalar);
    else if (ranges !== undefined) setOwn(out, name, printRanges(ranges.flatMap(({ begin, end }) => [begin, end])));
    else if (text !== undefined) setOwn(out, name, text);
  }
  return out;
}

function viewFramework(framework: Framework): AgentFrameworkJson {
  const { info } = framework;
  return {
    id: framework.id,
    name: info.name,
    user: info.user,
    failover_timeout: info.failoverTimeoutSeconds ?? 0,
    checkpoint: info.checkpoint ?? false,
    hostname: info.hostname ?? '',
    ...(info.principal === undefined ? {} : { principal: info.principal }),
    ...viewRoles(info),
    executors: [...framework.executors.values()].map(viewExecutor),
    completed_executors: framework.completedExecutors.map(viewExecutor),
  };
}

function viewRoles(info: FrameworkInfo): Pick<AgentFrameworkJson, 'role' | 'roles'> {
  const many = hasCapability(info, 'MULTI_ROLE');
  return many ? { roles: info.roles ?? [] } : { role: info.role ?? '*' };
}

function viewExecutor(executor: Executor): AgentExecutorJson {
  const { info } = executor;
  const role = info.resources?.[0]?.allocationInfo?.role;
  return {
    id: executor.id,
    name: info.name ?? '',
    source: info.source ?? '',
    container: executor.containerId,
    directory: executor.directory,
    resources: resourceModel(executorResources(executor)),
    ...(role === undefined ? {} : { role }),
    ...(info.labels === undefined ? {} : { labels: labelList(info.labels) }),
    ...(info.type === undefined ? {} : { type: info.type }),
    tasks: [...executor.launched.values()].map(viewTask),
    queued_tasks: [...executor.queued.values()].map(viewQueuedTask),
    completed_tasks: [...executor.completed, ...executor.terminated.values()].map(viewTask),
    runs_as: executor.user,
  };
}

/** Running executors with the names of Mesos' `/containers` and `/monitor/statistics`. */
export function viewContainers(state: AgentState): (JsonObject & { readonly container_id: string })[] {
  return [...state.containers.values()]
    .filter(({ pid, state: phase }) => pid !== null && phase !== 'TERMINATED')
    .map((executor) => ({
      container_id: executor.containerId,
      executor_id: executor.id,
      executor_name: executor.info.name ?? '',
      framework_id: executor.framework.id,
      source: executor.info.source ?? '',
      status: toV1Json(containerStatus, executor.containerStatus),
    }));
}

function viewQueuedTask({ id, info, executor }: Task): object {
  const command = info.command && redactCommand(info.command);
  return {
    id,
    name: info.name,
    slave_id: info.agentId,
    resources: resourceModel(valueOf(info.resources)),
    role: info.resources?.[0]?.allocationInfo?.role ?? '*',
    ...(command === undefined ? {} : { command: toV1Json(commandInfo, command) }),
    ...(executor.generated ? {} : { executor_id: executor.id }),
    ...(info.discovery === undefined ? {} : { discovery: toV1Json(discoveryInfo, info.discovery) }),
  };
}

function viewTask(task: Task): TaskFields {
  const { id, info, executor } = task;
  const user = info.command?.user ?? info.executor?.command?.user;
  return {
    id,
    name: info.name,
    framework_id: executor.framework.id,
    executor_id: executor.generated ? '' : executor.id,
    slave_id: info.agentId,
    state: task.state,
    resources: resourceModel(valueOf(info.resources)),
    ...(info.limits === undefined ? {} : { limits: viewLimits(info.limits) }),
    role: info.resources?.[0]?.allocationInfo?.role ?? '*',
    statuses: task.statuses.map(viewStatus),
    ...(user === undefined ? {} : { user }),
    ...viewExtras(info),
  };
}
