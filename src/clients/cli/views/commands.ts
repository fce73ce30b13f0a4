/** `mete state|agents|frameworks|tasks|offers|masters|roles`: tables of the state of a cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import { ERRORS, MeteError } from '../../../base/errors.js';
import type { Fields } from '../../../base/fields.js';
import type { AgentListJson, TaskListJson } from '../../../protocol/master-responses.js';
import { clientOf, type ShowFlags, withClientFlags } from '../client-flags.js';
import { cancellable } from '../interrupts.js';
import { createLiveDisplay } from '../live-display.js';
import { type MasterClient, unlessNotFound } from '../master-client.js';
import type { CommandContext } from '../context.js';
import { shortIdsAmong } from '../../columns/ids.js';
import { withOutput } from '../output-format.js';
import { printTable } from '../table.js';
import { searchTasks } from '../../common/task-lists.js';
import { deviceTable } from './agent-list.js';
import { BATCH, printAllTasks } from './all-tasks.js';
import { type View, VIEWS } from './tables.js';
import {
  addTaskFilters,
  countTasks,
  DEFAULT_LIMIT,
  hasFilters,
  limitOf,
  listTasks,
  missingTexts,
  type TaskFilters,
  taskRows,
} from './task-list.js';

interface ViewFlags extends ShowFlags, TaskFilters {
  readonly watch?: boolean;
  readonly devices?: boolean;
}

interface Output {
  readonly text: string;
  /** What the table does not show. */
  readonly notes: readonly string[];
}

const WATCH_MS = 1000;

export function addViewCommands(program: Command, context: CommandContext): void {
  for (const view of VIEWS) {
    const flagged = withClientFlags(program.command(view.name).description(view.summary));
    const command = withOutput(flagged, context, "print the master's full response as JSON")
      .option('--watch', 'refresh every second until Ctrl-C')
      .action((flags: ViewFlags) =>
        flags.watch === true
          ? cancellable(({ signal }) => watch(view, flags, context, signal))
          : show(view, flags, context),
      );
    if (view.name === 'tasks') addTaskFilters(command);
    if (view.name === 'agents') command.option('--devices', 'list each GPU or other device, and the task that has it');
  }
}

/** The tasks with their ages and reasons; null if the master is Apache Mesos, which has no such lists. */
function tasksOf(request: MasterClient, flags: ViewFlags): Promise<TaskListJson | null> {
  const list = listTasks(request, flags);
  return hasFilters(flags) ? list : unlessNotFound(list);
}

const IDS: ReadonlySet<string> = new Set(['ID', 'FRAMEWORK', 'AGENT']);

/** On a terminal ids are short, because they would be truncated to the same prefix. */
function tableOf(view: View, response: Fields, { terminal }: CommandContext): string {
  const { columns, rows } = view.table(response, terminal);
  if (!terminal.isTerminal) return printTable(columns, rows, terminal);
  const shortId = shortIdsAmong(rows.flatMap((row) => row.filter((_cell, column) => IDS.has(columns[column]!))));
  const shorten = (cell: string, column: number): string => (IDS.has(columns[column]!) ? shortId(cell) : cell);
  return printTable(
    columns,
    rows.map((row) => row.map(shorten)),
    terminal,
  );
}

/** With `--json` the full response; a table needs no tasks, which may be many. */
async function responseOf({ path, shortPath }: View, request: MasterClient, { json }: ViewFlags): Promise<Fields> {
  if (shortPath !== undefined && json !== true) {
    const found = await unlessNotFound(request(shortPath));
    if (found !== null) return found as Fields;
  }
  return (await request(path)) as Fields;
}

async function outputOf(view: View, request: MasterClient, flags: ViewFlags, context: CommandContext): Promise<Output> {
  // Scripts get the same output as ever, unless they use a filter.
  const isTable = context.terminal.isTerminal && flags.json !== true;
  const list = view.name === 'tasks' && (isTable || hasFilters(flags)) ? await tasksOf(request, flags) : null;
  if (list !== null) {
    const text = flags.json === true ? JSON.stringify(list, null, 2) : taskRows(list.tasks, context);
    return { text, notes: missingTexts(list, list.tasks.length) };
  }
  const response = await responseOf(view, request, flags);
  if (flags.devices === true && flags.json !== true) {
    const { columns, rows } = deviceTable(response as unknown as AgentListJson);
    return { text: printTable(columns, rows, context.terminal), notes: [] };
  }
  const shown = view.name === 'tasks' ? (response['tasks'] as readonly unknown[]).length : 0;
  // Apache Mesos does not count them.
  const total = shown === DEFAULT_LIMIT ? await countTasks(request).catch(() => 0) : 0;
  const text = flags.json === true ? JSON.stringify(response, null, 2) : tableOf(view, response, context);
  return {
    text,
    notes: view.notes?.(response) ?? missingTexts({ ...(response as Partial<TaskListJson>), total }, shown),
  };
}

async function show(view: View, flags: ViewFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  if (view.name === 'tasks' && limitOf(flags) > BATCH) {
    const { total, shown } = await printAllTasks(request, flags, context);
    const list = await searchTasks(request, 'active', {}, 0).catch(() => ({}));
    for (const note of missingTexts({ ...list, total }, shown)) context.err(`mete: ${note}`);
    return;
  }
  const { text, notes } = await outputOf(view, request, flags, context);
  context.out(text);
  for (const note of notes) context.err(`mete: ${note}`);
}

/** Redraws on a terminal; otherwise prints the output again when it changes. Aborting the signal ends it at once. */
async function watch(view: View, flags: ViewFlags, context: CommandContext, signal: AbortSignal): Promise<void> {
  const request = clientOf(flags, context, '--master', signal);
  const live = createLiveDisplay(process.stdout);
  let last = '';
  while (!signal.aborted) {
    const output = await outputOf(view, request, flags, context).catch((error: unknown): Output | null => {
      if (signal.aborted) return null;
      // The master may be restarting, or another one takes over.
      if (last === '' || !(error instanceof MeteError) || !ERRORS[error.code].retry) throw error;
      return { text: last, notes: [`${error.reason}; retrying`] };
    });
    if (output === null) break;
    const { text, notes } = output;
    // The end of a long table is cut.
    if (live.redraws) live.show([...notes, ...text.split('\n')]);
    else if (text !== last) context.out(text);
    last = text;
    await sleep(WATCH_MS, undefined, { signal }).catch(() => undefined);
  }
  live.close();
}
