/**
 * Filters the state of an agent by authorization, so that views need no checks: frameworks, executors, tasks and
 * containers by the users they run as. Facts: `ObjectApprovers` in the handlers of Mesos' agent.
 */
import { type Authorizer, isUnrestricted, type Subject } from '../../authorizer/authorizer.js';
import { mayReadJobs, mayViewFramework, mayViewPart, type ViewAction } from '../../authorizer/viewing.js';
import type { AgentState, Executor, Framework, Task } from '../core/state.js';

export function userOf({ info, framework }: Executor): string {
  return info.command?.user ?? framework.info.user;
}

export function roleOf({ info }: Pick<Executor, 'info'>): string | undefined {
  return info.resources?.[0]?.allocationInfo?.role;
}

function userOfTask({ info, executor }: Task): string {
  return info.command?.user ?? info.executor?.command?.user ?? executor.framework.info.user;
}

/** The state visible to `subject`; unchanged if it may do everything. */
export function visibleState(state: AgentState, authorizer: Authorizer | null, subject: Subject): AgentState {
  if (authorizer === null || isUnrestricted(authorizer, subject)) return state;
  const sees = (action: ViewAction, executor: Executor, user = userOf(executor)): boolean =>
    mayViewPart(authorizer, subject, action, executor.framework.info, user) ||
    mayReadJobs(authorizer, subject, executor.framework.info, roleOf(executor));
  const seesTask = (task: Task): boolean => sees('VIEW_TASK', task.executor, userOfTask(task));
  const seesExecutor = (executor: Executor): boolean => sees('VIEW_EXECUTOR', executor);
  const executorSeen = (executor: Executor): Executor => ({
    ...executor,
    queued: only(executor.queued, seesTask),
    launched: only(executor.launched, seesTask),
    terminated: only(executor.terminated, seesTask),
    completed: executor.completed.filter(seesTask),
  });
  const frameworkSeen = (framework: Framework): Framework => {
    const executors = [...framework.executors].filter(([, executor]) => seesExecutor(executor));
    return {
      ...framework,
      executors: new Map(executors.map(([id, executor]) => [id, executorSeen(executor)])),
      completedExecutors: framework.completedExecutors.filter(seesExecutor).map(executorSeen),
      tasks: only(framework.tasks, seesTask),
    };
  };
  const frameworksSeen = (frameworks: AgentState['frameworks']): AgentState['frameworks'] => {
    const seen = [...frameworks].filter(([, { info }]) => mayViewFramework(authorizer, subject, info));
    return new Map(seen.map(([id, framework]) => [id, frameworkSeen(framework)]));
  };
  return {
    ...state,
    frameworks: frameworksSeen(state.frameworks),
    completedFrameworks: frameworksSeen(state.completedFrameworks),
    containers: only(state.containers, (executor) => sees('VIEW_CONTAINER', executor)),
  };
}

function only<K, V>(map: ReadonlyMap<K, V>, sees: (value: V) => boolean): Map<K, V> {
  return new Map([...map].filter(([, value]) => sees(value)));
}
