/** Requests the history and prints it. Tasks come a page at a time, so an export may have any size. */
import type { SharedColumn } from '../../columns/column.js';
import {
  explanationOf,
  HISTORY_LISTS,
  historyNotes,
  mainUsedColumns,
  taskColumnsAt,
  usageColumns,
  usageRows,
  usedColumns,
} from '../../columns/history.js';
import { shortIdsAmong } from '../../columns/ids.js';
import { csvLine } from '../../columns/spreadsheet.js';
import type {
  Grouping,
  HistoryTaskJson,
  HistoryTasksJson,
  HistoryUsageJson,
  PeriodJson,
} from '../../../protocol/history-responses.js';
import type { CommandContext } from '../context.js';
import type { MasterClient } from '../master-client.js';
import { clockText } from '../object-text.js';
import { printableCell, printTable, wrapText } from '../table.js';
import { cellOf, headingOf } from '../views/columns.js';

/** `lines` are separated by tabs. */
export type Format = 'table' | 'lines' | 'csv' | 'json';

export interface Printing {
  readonly request: MasterClient;
  readonly parameters: Readonly<Record<string, string>>;
  readonly format: Format;
  readonly limit: number;
  readonly context: CommandContext;
}

export const SHOWN_ROWS = 50;

/** The maxima of the master. */
const PAGE_TASKS = 10_000;
const MAX_GROUPS = 100_000;

/** Tables are laid out a page at a time, which is slow for long ones. */
const TABLE_TASKS = 1000;

/** From this terminal width on, job, role and all hours are shown. */
const WIDE_COLUMNS = 120;

/** Explanations are cut after so many lines. */
const EXPLANATION_LINES = 3;

async function requestHistory<T extends PeriodJson>(request: MasterClient, path: string): Promise<T> {
  return (await request(`/history/${path}`)) as T;
}

export async function hasTasksNamed(request: MasterClient, name: string): Promise<boolean> {
  const query = new URLSearchParams({ name, limit: '1' });
  const { tasks } = await requestHistory<HistoryTasksJson>(request, `tasks?${query.toString()}`);
  return tasks.length > 0;
}

/** The lines of a table, the first with the headings. */
function linesOf<Row>(columns: readonly SharedColumn<Row>[], rows: readonly Row[], printing: Printing): string[] {
  const {
    format,
    context: { terminal },
  } = printing;
  const head = columns.map(headingOf);
  const forPeople = columns.map(({ exact: _exact, ...column }) => column);
  const isTable = format === 'table';
  const idColumns = columns.filter((column) => column.format === 'id');
  const shorten = shortIdsAmong(idColumns.flatMap(({ value }) => rows.map((row) => String(value(row)))));
  const cells = rows.map((row) =>
    (isTable ? forPeople : columns).map((column) => cellOf(column, row, isTable, shorten)),
  );
  return format === 'csv' ? [head, ...cells].map(csvLine) : printTable(head, cells, terminal).split('\n');
}

function notesOf(period: PeriodJson, needsTasks: boolean, { parameters }: Printing, isEmpty: boolean): string[] {
  const filters = Object.keys(parameters).filter((name) => name !== 'prices');
  const nothing = filters.length === 0 ? 'no task has run yet' : 'no task matches';
  const hint = parameters['name'] === undefined ? '' : '; mete history --by job lists the names';
  return [...(isEmpty ? [nothing + hint] : []), ...historyNotes(period, needsTasks, clockText)];
}

/** Returns notes for standard error. */
export async function printUsage(printing: Printing, by: Grouping): Promise<string[]> {
  const { request, parameters, format, limit, context } = printing;
  const query = new URLSearchParams({ ...parameters, by, limit: String(Math.min(limit, MAX_GROUPS)) });
  const usage = await requestHistory<HistoryUsageJson>(request, `usage?${query.toString()}`);
  const rows = usageRows(usage);
  if (format === 'json') context.out(JSON.stringify(usage, null, 2));
  else if (format !== 'table') context.out(linesOf(usageColumns(usage, false), rows, printing).join('\n'));
  else if (rows.length > 0) {
    const all = rows.length > 1 ? [...rows, { ...usage.total, name: '(total)' }] : rows;
    context.out(`From ${clockText(usage.since)} to ${clockText(usage.until)}`);
    context.out(linesOf(usageColumns(usage, true), all, printing).join('\n'));
  }
  return notesOf(usage, by === 'agent' || 'agent' in parameters, printing, rows.length === 0);
}

/** A task is followed by its explanation, which no column of a terminal has room for. */
function taskLines(page: HistoryTasksJson, printing: Printing): string[] {
  const { tasks } = page;
  const all = taskColumnsAt(Date.now() / 1000);
  const { columns: width } = printing.context.terminal;
  const isTable = printing.format === 'table';
  const isNarrow = isTable && width < WIDE_COLUMNS;
  const keys = HISTORY_LISTS[isNarrow ? 'terminal' : isTable ? 'wideTerminal' : 'script'];
  const columns: SharedColumn<HistoryTaskJson>[] = keys.map((key) => all[key]);
  columns.push(...(isNarrow ? mainUsedColumns(page, tasks) : usedColumns(page, isTable ? tasks : undefined)));
  const [head = '', ...lines] = linesOf(columns, tasks, printing);
  if (!isTable) return [head, ...lines];
  const explained = (task: HistoryTaskJson): string[] =>
    wrapText(printableCell(explanationOf(task) ?? ''), width - 2, EXPLANATION_LINES).map((line) => `  ${line}`);
  return [head, ...tasks.flatMap((task, i) => [lines[i]!, ...explained(task)])];
}

function printPage(page: HistoryTasksJson, isFirst: boolean, printing: Printing): void {
  const { format, context } = printing;
  const { tasks, next: _next, ...period } = page;
  if (format === 'json') {
    if (isFirst) context.write(`${JSON.stringify(period).slice(0, -1)},"tasks":[`);
    context.write(tasks.map((task, i) => `${isFirst && i === 0 ? '' : ','}\n${JSON.stringify(task)}`).join(''));
  } else if (tasks.length > 0 || (isFirst && format !== 'table')) {
    context.out(
      taskLines(page, printing)
        .slice(isFirst || format === 'table' ? 0 : 1)
        .join('\n'),
    );
  }
}

/** Returns notes for standard error. */
export async function printTasks(printing: Printing): Promise<string[]> {
  const { request, parameters, format, limit, context } = printing;
  let page: HistoryTasksJson | undefined;
  let count = 0;
  do {
    const size = Math.min(limit - count, format === 'table' ? TABLE_TASKS : PAGE_TASKS);
    const after = page?.next === undefined ? {} : { after: page.next };
    const query = new URLSearchParams({ ...parameters, limit: String(size), ...after });
    page = await requestHistory<HistoryTasksJson>(request, `tasks?${query.toString()}`);
    printPage(page, count === 0, printing);
    count += page.tasks.length;
    await context.drained?.();
  } while (page.next !== undefined && count < limit);
  if (format === 'json') context.out('\n]}');
  if (page.next === undefined) return notesOf(page, true, printing, count === 0);
  const more = `these are the latest ${count} tasks; --all shows all, --by job sums them up`;
  return [more, ...notesOf(page, false, printing, false)];
}
