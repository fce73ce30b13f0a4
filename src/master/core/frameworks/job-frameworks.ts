/**
 * The jobs of a principal run in one framework. A registry that has lost its id creates another one, and an agent that
 * reports late then has tasks in the former. The subscribed framework stands in for such **predecessors**: it gets the
 * statuses of their tasks, and its calls reach them.
 */
import type { TaskId } from '../../../protocol/schema/schema.js';
import type { Framework, MasterState } from '../state.js';

/** Call it when a framework was added or removed, or has subscribed. */
export function linkJobFrameworks({ frameworks }: MasterState, { info: { runsJobs, principal } }: Framework): void {
  if (runsJobs !== true) return;

  const all = [...frameworks.values()].filter(({ info }) => info.runsJobs === true && info.principal === principal);
  const successor = all.findLast(({ recovered }) => !recovered) ?? null;
  for (const framework of all) {
    framework.successor = framework.recovered ? successor : null;
    framework.predecessors = framework === successor ? all.filter(({ recovered }) => recovered) : [];
  }
}

/** The framework that a call about this task concerns. */
export function frameworkOfTask(caller: Framework, taskId: TaskId): Framework {
  return caller.predecessors.find(({ tasks }) => tasks.has(taskId)) ?? caller;
}

/** The same for an acknowledgement. An agent may await it for a task that the master has removed, in any framework. */
export function frameworksOfAcknowledgement(caller: Framework, taskId: TaskId): Framework[] {
  const all = [caller, ...caller.predecessors];
  const host = all.find(({ tasks }) => tasks.has(taskId));
  return host === undefined ? all : [host];
}
