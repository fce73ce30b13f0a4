/** States of tasks: their texts, colors, and which are shown with a reason. */
import type { TaskState } from '../../protocol/messages/task.js';

export const TONES: Partial<Record<TaskState, string>> = {
  TASK_RUNNING: 'busy',
  TASK_FINISHED: 'good',
  TASK_FAILED: 'bad',
  TASK_LOST: 'bad',
  TASK_ERROR: 'bad',
  TASK_DROPPED: 'bad',
  TASK_GONE: 'bad',
  TASK_GONE_BY_OPERATOR: 'bad',
  TASK_UNREACHABLE: 'odd',
  TASK_STAGING: 'odd',
  TASK_STARTING: 'odd',
  TASK_KILLING: 'odd',
};

/** States that are shown with their message. */
export const EXPLAINED: ReadonlySet<TaskState> = new Set<TaskState>([
  'TASK_FAILED',
  'TASK_LOST',
  'TASK_ERROR',
  'TASK_DROPPED',
  'TASK_GONE',
  'TASK_GONE_BY_OPERATOR',
  'TASK_KILLED',
  'TASK_UNREACHABLE',
]);

/** `TASK_GONE_BY_OPERATOR` as `gone by operator`. */
export function stateText(state: TaskState): string {
  return state.slice('TASK_'.length).toLowerCase().replaceAll('_', ' ');
}
