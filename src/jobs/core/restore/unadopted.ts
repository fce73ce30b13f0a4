/** The tasks that agents have under the name of a job from before a restore, although the job has not taken them. */
import { isTerminal } from '../../../protocol/messages/task.js';
import type { ControllerState, Job } from '../state.js';
import type { Attempt } from './evidence.js';
import { type FoundTask, foundTasks } from './findings.js';

const NAMED_IDS = 3;

export function mayAdopt(state: ControllerState, { principal, role }: Pick<Attempt, 'principal' | 'role'>): boolean {
  return principal === state.principal || state.mayManage(role);
}

export function listOf(ids: readonly string[]): string {
  return ids.slice(0, NAMED_IDS).join(', ') + (ids.length > NAMED_IDS ? ` and ${ids.length - NAMED_IDS} more` : '');
}

/** Empty if there are none. */
export function unadoptedText(state: ControllerState, { stored: { spec } }: Job): string {
  const { findings } = state;
  if (findings === null || findings.isInGrace) return '';

  const isLeft = ({ task }: FoundTask): boolean => !isTerminal(task.state) && !findings.decided.has(task.id);
  const tasks = foundTasks(findings, spec.name).filter((one) => mayAdopt(state, one) && isLeft(one));
  const ids = listOf(tasks.map(({ task }) => task.id));
  return ids === '' ? '' : `from before the restore, it has not taken back the tasks ${ids} (see mete tasks)`;
}
