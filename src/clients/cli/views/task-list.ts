/** `mete tasks` with filters, times and reasons of failures. */
import type { Command } from 'commander';
import { TASK_COLUMNS, TASK_LISTS, type TaskColumn } from '../../columns/tasks.js';
import { rejectValue } from '../../../platform/settings/setting.js';
import { integer } from '../../../platform/settings/value-types.js';
import { isTerminal, TASK_STATES } from '../../../protocol/messages/task.js';
import type { TaskJson, TaskListJson } from '../../../protocol/master-responses.js';
import type { CommandContext } from '../context.js';
import { findObject } from '../lookup/find-object.js';
import { type MasterClient, unlessNotFound } from '../master-client.js';
import { readMoment } from '../moment.js';
import { shortIdsAmong } from '../../columns/ids.js';
import { awaitedText, shortTaskId } from '../object-text.js';
import { collect, flagReader } from '../settings-flags.js';
import { printTable } from '../table.js';
import { LISTS, searchTasks } from '../../common/task-lists.js';
import { shownReason, WIDE_COLUMNS } from '../tasks/task-table.js';
import { cellOf, headingOf } from './columns.js';

export interface TaskFilters {
  readonly state?: readonly string[];
  readonly framework?: string;
  readonly agent?: string;
  readonly since?: string;
  readonly limit?: number;
  readonly all?: boolean;
}

/** Number of tasks without --limit. */
export const DEFAULT_LIMIT = 1000;
/** The largest number that masters accept. */
const UNLIMITED = 999_999_999;

export function addTaskFilters(command: Command): Command {
  return command
    .option('--state <state>', 'only tasks in a state, such as failed or running; repeatable', collect)
    .option('--framework <framework>', 'only tasks of a framework: its id, a part of it, or its name')
    .option('--agent <agent>', 'only tasks on an agent: its id, a part of it, or its hostname')
    .option('--since <duration|time>', 'only tasks whose state changed since a time, or within a duration such as 1h')
    .option(
      '--limit <n>',
      `maximum number of tasks, newest first (default: ${DEFAULT_LIMIT})`,
      flagReader(integer({ min: 1, max: UNLIMITED }), '--limit'),
    )
    .option('--all', 'no maximum, unless --limit sets one');
}

export function hasFilters({ state, framework, agent, since, limit, all }: TaskFilters): boolean {
  return [state, framework, agent, since, limit, all].some((value) => value !== undefined);
}

/** `failed,lost` to `TASK_FAILED,TASK_LOST`. */
export function readStates(given: readonly string[]): string {
  const states = given
    .flatMap((text) => text.split(','))
    .map((word) => {
      const state = `TASK_${word
        .trim()
        .toUpperCase()
        .replace(/^TASK_/, '')}`;
      if (Object.hasOwn(TASK_STATES, state)) return state;
      const known = Object.keys(TASK_STATES).map((name) => name.slice('TASK_'.length).toLowerCase());
      return rejectValue('--state', word, 'there is no such state', `use one of ${known.join(', ')}`);
    });
  return states.join(',');
}

/** The id of an agent. A complete one may belong to an agent that is no longer registered. */
async function agentIdOf(request: MasterClient, text: string): Promise<string> {
  const found = findObject(request, ['agent'], text);
  const agent = await (/^.+-S\d+$/.test(text) ? unlessNotFound(found) : found);
  return agent?.id ?? text;
}

export async function parametersOf(request: MasterClient, filters: TaskFilters): Promise<Record<string, string>> {
  const { state, framework, agent, since } = filters;
  const parameters: Record<string, string> = {};
  if (state !== undefined) parameters['state'] = readStates(state);
  if (since !== undefined) parameters['since'] = String(readMoment(since, '--since', -1) / 1000);
  if (framework !== undefined) parameters['framework_id'] = (await findObject(request, ['framework'], framework)).id;
  if (agent !== undefined) parameters['slave_id'] = await agentIdOf(request, agent);
  return parameters;
}

/** The order of the master's lists: by start, ended tasks by their end. */
export function sortKey({ state, statuses }: TaskJson): number {
  return statuses.at(isTerminal(state) ? -1 : 0)?.timestamp ?? Infinity;
}

export function limitOf({ all, limit }: TaskFilters): number {
  return limit ?? (all === true ? UNLIMITED : DEFAULT_LIMIT);
}

/** Whether a task matches these two parameters. */
export function matches({ state, since }: Readonly<Record<string, string>>, task: TaskJson): boolean {
  const isLate = since === undefined || (task.statuses.at(-1)?.timestamp ?? Infinity) >= Number(since);
  return isLate && (state === undefined || state.split(',').includes(task.state));
}

/** Tasks that match, newest first, and their total number. Throws MeteError. */
export async function listTasks(request: MasterClient, filters: TaskFilters): Promise<TaskListJson> {
  const limit = limitOf(filters);
  const parameters = await parametersOf(request, filters);
  const lists = await Promise.all(LISTS.map((list) => searchTasks(request, list, parameters, limit)));
  const tasks = lists.flatMap((list) => list.tasks);
  tasks.sort((a, b) => {
    const first = sortKey(a);
    const second = sortKey(b);
    return first === second ? 0 : second - first;
  });
  const awaited = lists.at(-1)?.awaited_agents;
  return {
    total: lists.reduce((sum, { total }) => sum + total, 0),
    tasks: tasks.slice(0, limit),
    ...(awaited === undefined ? {} : { awaited_agents: awaited }),
  };
}

/** For scripts, the columns of `mete tasks` without filters come first, with complete ids. */
export function taskRows(tasks: readonly TaskJson[], { terminal }: CommandContext): string {
  const { isTerminal: isForPeople, columns: width } = terminal;
  const keys = !isForPeople ? 'filtered' : width >= WIDE_COLUMNS ? 'wideTerminal' : 'terminal';
  const shortId = shortIdsAmong(tasks.flatMap((task) => [task.slave_id, task.framework_id]));
  const cell = (task: TaskJson, key: TaskColumn): string => {
    if (isForPeople && key === 'id') return shortTaskId(task.id);
    if (isForPeople && key === 'reason') {
      return isTerminal(task.state) || task.state === 'TASK_UNREACHABLE' ? shownReason(task, terminal) : '';
    }
    return cellOf(TASK_COLUMNS[key], task, isForPeople, shortId);
  };
  const rows = tasks.map((task) => TASK_LISTS[keys].map((key) => cell(task, key)));
  return printTable(
    TASK_LISTS[keys].map((key) => headingOf(TASK_COLUMNS[key])),
    rows,
    terminal,
  );
}

/** The number of all tasks. */
export async function countTasks(request: MasterClient): Promise<number> {
  const lists = await Promise.all(LISTS.map((list) => searchTasks(request, list, {}, 0)));
  return lists.reduce((sum, { total }) => sum + total, 0);
}

/** `1000 of 5200 tasks shown; …`; null if all are. */
export function hiddenText(total: number, shown: number): string | null {
  if (total <= shown) return null;
  return `${shown} of ${total} tasks shown; --all or --limit N shows more, --state and --since filter them`;
}

/** What a list of tasks does not show. */
export function missingTexts(list: Pick<TaskListJson, 'total' | 'awaited_agents'>, shown: number): readonly string[] {
  const texts = [hiddenText(list.total, shown), awaitedText(list.awaited_agents ?? 0)];
  return texts.filter((text) => text !== null);
}
