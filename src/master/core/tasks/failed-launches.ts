/** Counts launches that get TASK_ERROR against stated demand. Otherwise their tasks would be offered without end. */
import type { ExecutorInfo, TaskInfo } from '../../../protocol/messages/task.js';
import { Resources } from '../../../resources/resources.js';
import type { Acceptance } from '../offers/acceptance.js';
import type { MasterState } from '../state.js';
import { toResources, validateResourceList } from '../validation/resources.js';

/** `tasks` are one task, or a task group, which counts as one. */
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
