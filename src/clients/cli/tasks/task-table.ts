/** Lists tasks of a framework or agent with their age and reason. */
import { describeSignal } from '../../../containers/launch/wait-status.js';
import { exitInResponse } from '../../../protocol/messages/command-exit.js';
import { reasonOf } from '../../columns/tasks.js';
import { searchTasks } from '../../common/task-lists.js';
import type { TaskJson, TaskListJson } from '../../../protocol/master-responses.js';
import type { CommandContext } from '../context.js';
import type { MasterClient } from '../master-client.js';
import { ageText, awaitedText, shortTaskId } from '../object-text.js';
import { printTable, type TerminalSize } from '../table.js';

/** The states of tasks that ended with a failure, for `state=`. */
export const FAILED = 'TASK_FAILED,TASK_ERROR,TASK_LOST,TASK_DROPPED,TASK_GONE';

/** From this terminal width on, reasons are complete. */
export const WIDE_COLUMNS = 120;

/** On a narrow terminal, only how the command ended, which is not cut: `exit status 3`, `signal Killed`. */
export function shownReason(task: TaskJson, { isTerminal, columns }: TerminalSize): string {
  // Another reason, or a failed health check, says more than the exit.
  const { message, reason = 'REASON_COMMAND_EXECUTOR_FAILED', statuses } = task;
  const isPlain =
    message !== undefined && reason === 'REASON_COMMAND_EXECUTOR_FAILED' && statuses.at(-1)?.healthy !== false;
  if (!isTerminal || columns >= WIDE_COLUMNS || !isPlain) return reasonOf(task);

  const { exitCode, signal } = exitInResponse(task);
  if (signal !== undefined) return `signal ${describeSignal(signal)}`;
  // A task that has failed with code 0 has lost output, which only its message says.
  const isTelling = exitCode !== undefined && (exitCode !== 0 || task.state !== 'TASK_FAILED');
  return isTelling ? `exit status ${exitCode}` : reasonOf(task);
}

/** Says after a failover that tasks are missing; null if none is. */
export async function missingTasks(request: MasterClient): Promise<string | null> {
  const list = await searchTasks(request, 'active', {}, 0).catch(() => null);
  return awaitedText(list?.awaited_agents ?? 0);
}

/** A table of tasks below a title; '' without tasks, or with `--output tsv`, which prints one table. */
export function taskTable(title: string, { total, tasks }: TaskListJson, { terminal }: CommandContext): string {
  if (tasks.length === 0 || terminal.isTsv === true) return '';
  const rows = tasks.map((task) => {
    const at = task.statuses.at(-1)?.timestamp;
    const id = terminal.isTerminal ? shortTaskId(task.id) : task.id;
    return [id, task.name, task.state, at === undefined ? '' : ageText(at), shownReason(task, terminal)];
  });
  const shown = total > tasks.length ? ` (${tasks.length} of ${total})` : '';
  return `\n\n${title}${shown}:\n${printTable(['ID', 'NAME', 'STATE', 'AGE', 'REASON'], rows, terminal)}`;
}
