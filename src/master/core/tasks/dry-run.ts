/** Finds out which launches of an ACCEPT are valid, and what they would use, without performing them. */
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { ExecutorInfo, TaskInfo } from '../../../protocol/messages/task.js';
import type { ExecutorId, TaskId } from '../../../protocol/schema/schema.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import { Resources } from '../../../resources/resources.js';
import { groupRefusal, launchRefusal } from '../authorization.js';
import type { MasterState, Offer } from '../state.js';
import { type Refusal, type TaskGroupContext, validateTask, validateTaskGroup } from '../validation/index.js';
import { completed, completedGroup, contextOf } from './launch.js';

/** Tasks that start together: one task of a LAUNCH, or a task group. Omitted fields are filled in. */
export interface Launch {
  readonly tasks: readonly TaskInfo[];
  readonly executor: ExecutorInfo | undefined;
  /** Why the launch is invalid or not authorized; null if it is neither. */
  readonly refusal: Refusal;
}

export class DryRun {
  private readonly taskIds = new Set<TaskId>();
  private readonly executors = new Map<ExecutorId, ExecutorInfo>();
  private readonly context: TaskGroupContext;

  /** `left` starts as the resources of the accepted offers. `isFreed` accepts the ids that are taken only for now. */
  constructor(
    private readonly state: MasterState,
    private readonly to: Pick<Offer, 'framework' | 'agent' | 'role'>,
    private left: Resources,
    isFreed: (id: TaskId) => boolean = () => false,
  ) {
    const real = contextOf(to);
    this.context = {
      ...real,
      executor: (id) => real.executor(id) ?? this.executors.get(id),
      hasTask: (id) => (real.hasTask(id) && !isFreed(id)) || this.taskIds.has(id),
    };
  }

  checkTask(given: TaskInfo): Launch {
    const { framework, agent } = this.to;
    const task = completed(framework, agent, given);
    const refusal = launchRefusal(this.state, framework, agent, given) ?? validateTask(task, this.context, this.left);
    return { tasks: [task], executor: task.executor, refusal };
  }

  checkGroup(group: NonNullable<OperationMessage['launchGroup']>): Launch {
    const { framework, agent } = this.to;
    const { tasks, executor } = completedGroup(framework, group);
    const forbidden = groupRefusal(this.state, framework, agent, tasks, executor);
    return { tasks, executor, refusal: forbidden ?? validateTaskGroup(tasks, executor, this.context, this.left) };
  }

  /** The resources of a valid launch. They include those of its executor, unless that has already started. */
  costOf({ tasks, executor }: Launch): Resources {
    const isNew = executor !== undefined && this.context.executor(executor.executorId) === undefined;
    const parts = isNew ? [...tasks, executor] : tasks;
    return parts.reduce((sum, { resources }) => sum.plus(resourcesFromMessages(resources)), Resources.EMPTY);
  }

  /** Assumes that a valid launch has started. Its shared volumes stay available to later tasks. */
  start(launch: Launch): void {
    const { tasks, executor } = launch;
    this.left = this.left.minus(this.costOf(launch).nonShared());
    for (const { taskId } of tasks) this.taskIds.add(taskId);
    if (executor !== undefined) this.executors.set(executor.executorId, executor);
  }
}

/** The error for the first of these tasks that a LAUNCH on `offered` would reject; null if all would start. */
export function launchRefusalOf(
  state: MasterState,
  to: Pick<Offer, 'framework' | 'agent' | 'role'>,
  offered: Resources,
  tasks: readonly TaskInfo[],
): Refusal {
  const run = new DryRun(state, to, offered);
  for (const task of tasks) {
    const launch = run.checkTask(task);
    if (launch.refusal !== null) return launch.refusal;

    run.start(launch);
  }
  return null;
}
