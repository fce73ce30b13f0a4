/** The parts of a task in `/state` that are the same on masters and agents. */
import type { ContainerJson, ContainerStatusJson, LabelJson, TaskFields, TaskStatusJson } from './master-responses.js';
import type { Label } from './messages/common.js';
import { containerInfo, containerStatus, discoveryInfo, healthCheck } from './messages/container.js';
import type { TaskInfo, TaskStatus } from './messages/task.js';
import { toV1Json } from './v1/json.js';

/** Labels are a plain list here, unlike in the v1 API. */
export function labelList(labels: readonly Label[]): LabelJson[] {
  return labels.map(({ key, value }) => (value === undefined ? { key } : { key, value }));
}

export function viewStatus(status: Omit<TaskStatus, 'taskId'>): TaskStatusJson {
  const { labels, healthy, containerStatus: container } = status;
  return {
    state: status.state,
    timestamp: status.timestamp ?? 0,
    ...(labels === undefined ? {} : { labels: labelList(labels) }),
    ...(container && { container_status: toV1Json(containerStatus, container) as ContainerStatusJson }),
    ...(healthy === undefined ? {} : { healthy }),
  };
}

/** JSON has no infinite numbers; Mesos prints this text. */
export function viewLimits(limits: Readonly<Record<string, number>>): Record<string, number | 'Infinity'> {
  return Object.fromEntries(
    Object.entries(limits).map(([name, limit]) => [name, limit === Infinity ? 'Infinity' : limit]),
  );
}

type Extras = Pick<TaskInfo, 'labels' | 'discovery' | 'container' | 'healthCheck'>;

export function viewExtras({ labels, discovery, container, healthCheck: check }: Extras): Partial<TaskFields> {
  return {
    ...(labels === undefined ? {} : { labels: labelList(labels) }),
    ...(discovery === undefined ? {} : { discovery: toV1Json(discoveryInfo, discovery) as object }),
    ...(container === undefined ? {} : { container: toV1Json(containerInfo, container) as ContainerJson }),
    ...(check === undefined ? {} : { health_check: toV1Json(healthCheck, check) as object }),
  };
}
