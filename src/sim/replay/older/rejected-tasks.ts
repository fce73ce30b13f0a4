/** Rejects the tasks of a recorded call that the recorded master has rejected. */
import type { MasterEffect } from '../../../master/core/events.js';
import { tasksOf } from '../../../master/core/offers/accept.js';
import type { Framework, MasterState } from '../../../master/core/state.js';
import { launchRefusalOf } from '../../../master/core/tasks/dry-run.js';
import { refuseTask } from '../../../master/core/tasks/failed-launches.js';
import { lossState } from '../../../master/core/tasks/master-statuses.js';
import { validateOperationForm } from '../../../master/core/validation/index.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { TaskId } from '../../../protocol/schema/schema.js';
import { neededOn } from './needs.js';
import { namedRole } from './stand-in-offers.js';

const UNREPORTED = 'No agent reports this task in the journal: its offers were invalid or too small';

/** Why the task is invalid on any offer; null if it is not. */
function faultOf(state: MasterState, framework: Framework, operation: OperationMessage, task: TaskInfo): string | null {
  const agent = state.agents.get(task.agentId);
  const malformed = validateOperationForm(operation);
  if (malformed !== null || agent === undefined || operation.type !== 'LAUNCH') return malformed;

  const alone = [{ ...operation, launch: { taskInfos: [task] } }];
  const role = namedRole(state, framework, alone) ?? [...framework.roles][0] ?? '*';
  return launchRefusalOf(state, { framework, agent, role }, neededOn(agent, framework, alone), [task]);
}

/** The operation with only these tasks; none if no task remains. A task group stays whole. */
export function withTasks(operation: OperationMessage, isKept: (task: TaskInfo) => boolean): OperationMessage[] {
  const tasks = tasksOf(operation);
  const kept = tasks.filter(isKept);
  if (kept.length === tasks.length || (operation.type === 'LAUNCH_GROUP' && kept.length > 0)) return [operation];
  return kept.length === 0 ? [] : [{ ...operation, launch: { taskInfos: kept } }];
}

/** Returns what remains of the operation. */
export function rejectTasks(
  state: MasterState,
  framework: Framework,
  operation: OperationMessage,
  rejected: ReadonlySet<TaskId>,
  effects: MasterEffect[],
): OperationMessage[] {
  const remaining = withTasks(operation, ({ taskId }) => !rejected.has(taskId));
  if (remaining[0] === operation) return remaining;

  for (const task of tasksOf(operation)) {
    const { taskId, agentId } = task;
    if (!rejected.has(taskId)) continue;

    const fault = faultOf(state, framework, operation, task);
    const taskState = fault === null ? lossState(framework, 'TASK_DROPPED') : 'TASK_ERROR';
    const reason = fault === null ? 'REASON_INVALID_OFFERS' : 'REASON_TASK_INVALID';
    refuseTask(state, framework, { taskId, agentId, state: taskState, reason, message: fault ?? UNREPORTED }, effects);
  }
  return remaining;
}
