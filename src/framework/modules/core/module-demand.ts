/**
 * The demand that a module states to the master. The first task on an agent also needs the resources of the executor,
 * so there are two requests, each for as many tasks as there are steps of work left.
 */
import type { DemandMessage } from '../../../protocol/messages/demand.js';
import type { ExecutorInfo } from '../../../protocol/messages/task.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import { requestOf, type TaskTemplate } from '../../task/core/template.js';
import { rolesOf, type SchedulerConfig } from '../../driver/core/scheduler-state.js';
import type { WorkSplitter } from './work-splitter.js';

/** The parts of a module's state that determine its demand. */
interface WaitingModule {
  readonly config: {
    readonly scheduler: Pick<SchedulerConfig, 'frameworkInfo'>;
    readonly task: TaskTemplate;
    readonly executor: Pick<ExecutorInfo, 'resources'>;
  };
  readonly splitter: Pick<WorkSplitter, 'unassignedUnits'> & {
    readonly shape: Pick<WorkSplitter['shape'], 'stepUnits' | 'exact'>;
  };
  readonly waiting: readonly unknown[];
  readonly speculationWanted: number;
}

/** More tasks than a module runs until it states its demand again. */
const MAX_TASKS = 100_000;

/** The tasks that could start now. */
function countTasks({ splitter, waiting, speculationWanted }: WaitingModule): number {
  const steps = Math.ceil(splitter.unassignedUnits / (splitter.shape.stepUnits ?? 1));
  return Math.min(steps + waiting.length + speculationWanted, MAX_TASKS);
}

export function moduleDemand(state: WaitingModule): DemandMessage {
  const { task, executor, scheduler } = state.config;
  const [role = '*'] = rolesOf(scheduler.frameworkInfo);
  const count = countTasks(state);
  const withExecutor = requestOf(task, resourcesFromMessages(executor.resources ?? []));
  const requests = count === 0 ? [] : [withExecutor, requestOf(task)];

  // The second request is for the same work as the first, and a task may take many steps.
  const isExact = (at: number): boolean => at === 0 && state.splitter.shape.exact === true;
  const stated = requests.filter((request) => request !== null);
  return { [role]: stated.map((request, at) => ({ ...request, count, ...(isExact(at) ? {} : { atMost: true }) })) };
}
