/** Launches that the master rejects: their statuses, and their effect on stated demand. */
import type { ExecutorInfo, TaskInfo } from '../../../protocol/messages/task.js';
import { Resources } from '../../../resources/resources.js';
import { countReason } from '../counters.js';
import type { MasterEffect } from '../events.js';
import type { Acceptance } from '../offers/acceptance.js';
import { auditFrameworkDenial, toFramework } from '../send.js';
import type { Framework, MasterState } from '../state.js';
import { toResources, validateResourceList } from '../validation/resources.js';
import { countTerminated, masterStatus, type StatusDetail } from './master-statuses.js';

/** Rejects a task before its launch: sends a status update to the framework, and updates the metrics. */
export function refuseTask(
  state: MasterState,
  framework: Framework,
  detail: StatusDetail,
  effects: MasterEffect[],
): void {
  if (detail.reason === 'REASON_TASK_UNAUTHORIZED' || detail.reason === 'REASON_TASK_GROUP_UNAUTHORIZED') {
    auditFrameworkDenial(state, framework, 'LAUNCH_TASK', { taskId: detail.taskId, reason: detail.message }, effects);
  }

  countTerminated(state, framework, detail.state);
  countReason(state.counters, detail.state, 'SOURCE_MASTER', detail.reason);
  toFramework(framework, { type: 'UPDATE', status: masterStatus(state, detail) }, effects);
}

/**
 * Counts a launch that got TASK_ERROR against stated demand, or its tasks would be offered without end. `tasks` are one
 * task, or a task group, which counts as one.
 */
export function countFailedLaunch(
  state: MasterState,
  { framework, agent, role }: Pick<Acceptance, 'framework' | 'agent' | 'role'>,
  tasks: readonly TaskInfo[],
  executor: ExecutorInfo | undefined = tasks[0]?.executor,
): void {
  if (!framework.demandRoles.has(role)) return;

  const resources = sizeOf(tasks);
  const withExecutor = executor && sizeOf([...tasks, executor]);
  const launch = { resources, runningExecutor: withExecutor?.minus(resources), count: 1 };
  state.allocator.steering.failLaunch(framework.id, role, agent.id, launch);
}

/** The sum of the resources; empty if some are invalid. */
function sizeOf(users: readonly Pick<TaskInfo, 'resources'>[]): Resources {
  const list = users.flatMap(({ resources }) => resources ?? []);
  const size = validateResourceList(list) ?? toResources(list);
  return typeof size === 'string' ? Resources.EMPTY : size;
}
