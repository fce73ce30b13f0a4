/** Resource usage and limits of executor containers as Mesos' ResourceStatistics, in seconds and bytes. */
import { UNLIMITED_BYTES } from '../../containers/cgroups/cgroup-files.js';
import {
  type AgentContainer,
  type ResourceStatistics,
  resourceStatistics,
} from '../../protocol/messages/agent-operator.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { toV1Json } from '../../protocol/v1/json.js';
import type { AgentState, Executor } from '../core/state.js';
import { viewContainers } from '../core/views.js';
import { isNested } from '../../containers/container-names.js';
import type { Usage } from '../../containers/processes/usage.js';
import type { AgentDriver } from './drive-agent.js';
import { executorLimits } from './container-limits.js';

export interface FiguresOptions {
  readonly state: AgentState;
  readonly driver: AgentDriver;
  readonly nowMs: () => number;
}

/** With `limits` of tasks, the requests are the soft limits. Infinite limits are omitted. */
function describeLimits(executor: Executor): Partial<ResourceStatistics> {
  const { cpus, memoryBytes, maxCpus, maxMemoryBytes } = executorLimits(executor);
  if (maxCpus === undefined || maxMemoryBytes === undefined) return { cpusLimit: cpus, memLimitBytes: memoryBytes };

  return {
    cpusSoftLimit: cpus,
    memSoftLimitBytes: memoryBytes,
    ...(maxCpus < Infinity ? { cpusLimit: maxCpus } : {}),
    ...(maxMemoryBytes < UNLIMITED_BYTES ? { memLimitBytes: Math.floor(maxMemoryBytes) } : {}),
  };
}

/** The statistics of a container's running processes. */
function statisticsOf(executor: Executor, usage: Usage | undefined, nowMs: number): ResourceStatistics {
  const limits = describeLimits(executor);
  const timestamp = nowMs / 1000;
  if (usage === undefined) return { timestamp, ...limits };
  const { userSeconds, systemSeconds, memoryBytes, processes } = usage;
  const times = { cpusUserTimeSecs: userSeconds, cpusSystemTimeSecs: systemSeconds };
  return { timestamp, ...times, memRssBytes: memoryBytes, processes, ...limits };
}

/** Running containers with statistics, as in `/containers`. */
export function viewContainersInUse(options: FiguresOptions): Record<string, unknown>[] {
  const usages = options.driver.executors.usages();
  return viewContainers(options.state).map((container) => {
    const executor = options.state.containers.get(container.container_id as ContainerId)!;
    const statistics = statisticsOf(executor, usages.get(executor.containerId), options.nowMs());
    return { ...container, statistics: toV1Json(resourceStatistics, statistics) };
  });
}

/** The same as v1 messages; with `showNested` also the containers of tasks in groups, which have no statistics. */
export function describeContainers(options: FiguresOptions, showNested: boolean): AgentContainer[] {
  const usages = options.driver.executors.usages();
  const all = [...options.state.containers.values()];
  const started = all.filter(({ pid, state }) => pid !== null && state !== 'TERMINATED');
  return started.flatMap((executor) => {
    const ids = { frameworkId: executor.framework.id, executorId: executor.id, executorName: executor.info.name ?? '' };
    const { containerId, containerStatus } = executor;
    const statistics = statisticsOf(executor, usages.get(containerId), options.nowMs());
    const nested = showNested ? taskContainers(executor) : [];
    return [
      { ...ids, containerId, containerStatus, resourceStatistics: statistics },
      ...nested.map((container) => ({ ...ids, ...container })),
    ];
  });
}

/** The containers of running tasks that are nested in that of their executor. */
function taskContainers({ launched }: Executor): Pick<AgentContainer, 'containerId' | 'containerStatus'>[] {
  return [...launched.values()].flatMap(({ statuses }) => {
    const named = statuses.flatMap(({ containerStatus }) => containerStatus ?? []);
    const containerStatus = named.findLast(({ containerId = '' }) => isNested(containerId));
    const containerId = containerStatus?.containerId;
    return containerId === undefined ? [] : [{ containerId, containerStatus: containerStatus! }];
  });
}
