/** The history: who used what in a period, and the latest tasks. Each row has a time line. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import {
  explanationOf,
  GROUPINGS,
  HISTORY_LISTS,
  historyNotes,
  mainUsedColumns,
  taskColumnsAt,
  USAGE_COLUMNS,
  usageColumns,
  usageRows,
} from '../columns/history.js';
import { csvLine } from '../columns/spreadsheet.js';
import type {
  Grouping,
  HistoryTaskJson,
  HistoryTasksJson,
  HistoryUsageJson,
  UsageJson,
} from '../../protocol/history-responses.js';
import { FactList, Page, State } from './components.jsx';
import { usePageContext } from './context.js';
import { ErrorNotice, Pending } from './error-notice.jsx';
import { shortId } from '../columns/ids.js';
import { count, exact } from './format.js';
import { type RequestError, requestJson, sentence } from './http-client.js';
import { type Searched, useSearchPoll } from './poll.js';
import { link, setParameters } from './route.js';
import { webColumn, webColumns } from './shared-columns.jsx';
import { type Column, Table, useSearch } from './table.jsx';
import { Axis, type Span, TaskBar, UsageLine } from './time-line.jsx';

const POLL_MS = 10_000;
const SLOTS = 96;
const MAX_GROUPS = 500;
const MAX_TASKS = 200;

const monthStart = (now: number, months: number): number => {
  const date = new Date(now * 1000);
  return new Date(date.getFullYear(), date.getMonth() + months).getTime() / 1000;
};

const lastHours = (hours: number) => (now: number) => ({ since: now - hours * 3600 });

/** By the value of `period` in the address. */
const PERIODS = new Map<string, readonly [title: string, limits: (now: number) => Record<string, number>]>([
  ['hour', ['Last hour', lastHours(1)]],
  ['day', ['Last 24 hours', lastHours(24)]],
  ['week', ['Last 7 days', lastHours(7 * 24)]],
  ['month', ['This month', (now) => ({ since: monthStart(now, 0) })]],
  ['last-month', ['Last month', (now) => ({ since: monthStart(now, -1), until: monthStart(now, 0) })]],
  ['all', ['All', () => ({})]],
]);

/** What the address selects. */
interface Selection {
  readonly period: string;
  readonly by: Grouping;
  readonly filters: Readonly<Partial<Record<Grouping, string>>>;
}

function selectionOf(query: URLSearchParams): Selection {
  const period = query.get('period') ?? '';
  return {
    period: PERIODS.has(period) ? period : 'day',
    by: GROUPINGS.find((by) => by === query.get('by')) ?? 'job',
    filters: Object.fromEntries(GROUPINGS.flatMap((name) => (query.get(name) ? [[name, query.get(name)!]] : []))),
  };
}

function linkTo({ period, by, filters }: Selection): string {
  return link(['history'], { period, by, ...filters });
}

/** A link that adds this filter. Its page groups by agent if the filter is a job or framework, else by job. */
function narrowed({ period, filters }: Selection, name: Grouping, value: string): string {
  const by = name === 'job' || name === 'framework' ? 'agent' : 'job';
  return linkTo({ period, by, filters: { ...filters, [name]: value } });
}

function urlOf(path: string, { period, filters }: Selection, now: number, more: Record<string, string>): string {
  const limits = Object.entries(PERIODS.get(period)![1](now)).map(([name, at]) => [name, String(at)]);
  return `history/${path}?${new URLSearchParams([...limits, ...Object.entries({ ...filters, ...more })])}`;
}

function searchOf(search: string): Record<string, string> {
  return search.trim() === '' ? {} : { search };
}

/** The period moves with the master's clock. */
function useHistory<T>(path: string, selection: Selection, more: Record<string, string>): Searched<T> {
  const ahead = usePageContext().now - Date.now() / 1000;
  const request = (): Promise<T> => requestJson(urlOf(path, selection, Date.now() / 1000 + ahead, more));
  const { search = '', ...rest } = more;
  return useSearchPoll(urlOf(path, selection, 0, rest) + selection.period, search, request, POLL_MS);
}

/** The same lines as those of `mete history --by … -o csv`. */
function downloadCsv(usage: HistoryUsageJson): void {
  const columns = usageColumns(usage, false);
  const head = columns.map(({ title }) => title.toUpperCase());
  const lines = [head, ...usageRows(usage).map((row) => columns.map(({ value }) => String(value(row))))].map(csvLine);
  const anchor = document.createElement('a');
  // Excel needs the byte order mark to read UTF-8.
  anchor.href = URL.createObjectURL(new Blob([`\ufeff${lines.join('\r\n')}\r\n`], { type: 'text/csv' }));
  anchor.download = `history-by-${usage.by}.csv`;
  anchor.click();
  setTimeout(() => URL.revokeObjectURL(anchor.href), POLL_MS);
}

function Controls({ selection }: { readonly selection: Selection }): JSX.Element {
  const { now } = usePageContext();
  const { period, by, filters } = selection;
  const [failure, setFailure] = useState<RequestError | null>(null);
  const download = (): void => {
    setFailure(null);
    requestJson<HistoryUsageJson>(urlOf('usage', selection, now, { by })).then(downloadCsv, setFailure);
  };
  const choice = (name: string, label: string, chosen: string, options: (readonly [string, string])[]): JSX.Element => (
    <label>
      {label}{' '}
      <select value={chosen} onChange={(event) => setParameters({ [name]: event.currentTarget.value })}>
        {options.map(([value, title]) => (
          <option key={value} value={value}>
            {title}
          </option>
        ))}
      </select>
    </label>
  );
  return (
    <p class="tools choices">
      {choice(
        'period',
        'Period',
        period,
        [...PERIODS].map(([value, [title]]) => [value, title]),
      )}
      {choice(
        'by',
        'By',
        by,
        GROUPINGS.map((name) => [name, USAGE_COLUMNS[name].title]),
      )}
      {Object.entries(filters).map(([name, value]) => (
        <button key={name} onClick={() => setParameters({ [name]: '' })} title="Remove this filter">
          {name} <b>{shortId(value)}</b> ×
        </button>
      ))}
      {failure === null ? null : <span class="failure">The download has failed. {failure.message}</span>}
      <button onClick={download}>Download CSV</button>
    </p>
  );
}

interface PartProps<T> {
  readonly of: Searched<T>;
  readonly selection: Selection;
}

function Usage({ of: { data: usage, found, error }, selection }: PartProps<HistoryUsageJson>): JSX.Element {
  const isSearched = useSearch('usage') !== '';
  if (usage === null) return <Pending error={error} />;
  const { by, groups, total } = usage;
  const span: Span = { from: Math.max(usage.since, usage.begin), to: usage.until };
  const [name, ...others] = usageColumns(usage, true).map((column) => webColumn(column));
  const named = (row: UsageJson): JSX.Element | string =>
    row.name === '' || !groups.includes(row) ? (
      String(name!.value(row))
    ) : (
      <a href={narrowed(selection, by, row.id ?? row.name)}>{row.name}</a>
    );
  const line: Column<UsageJson> = {
    title: 'CPUs over time',
    value: ({ timeline = [] }) => Math.max(0, ...timeline),
    show: ({ timeline = [] }) => <UsageLine values={timeline} />,
  };
  const output: Column<UsageJson> = {
    title: 'Links',
    value: () => '',
    show: ({ name: job, of_job: isJob }) =>
      isJob === true ? (
        <>
          <a href={link(['jobs', job])}>job</a>, <a href={link(['jobs', job, 'logs'])}>logs</a>
        </>
      ) : (
        ''
      ),
  };
  const hasJobs = groups.some(({ of_job: isJob }) => isJob === true);
  const sums = others.filter(({ isNumber }) => isNumber === true);
  return (
    <>
      <FactList of={sums.map(({ title, show }) => ({ name: title, value: show!(total) }))} />
      {usageRows(usage).length === 0 ? null : (
        <figure class="whole">
          <figcaption>CPUs in use</figcaption>
          <UsageLine values={total.timeline ?? []} />
          <Axis span={span} />
        </figure>
      )}
      <Table
        name="usage"
        title={`By ${by}`}
        rows={found === null ? null : isSearched ? groups : usageRows(usage)}
        error={error}
        columns={[{ ...name!, show: named }, ...others, ...(hasJobs ? [output] : []), line]}
        isSearchedByMaster
        keyOf={(row) => row.id ?? row.name}
        empty="Nothing ran in this period."
      />
      {isSearched && groups.length === MAX_GROUPS ? (
        <p class="soft">These are the {count(MAX_GROUPS)} largest matches.</p>
      ) : null}
    </>
  );
}

function Tasks({ of: { data: list, found, error }, selection }: PartProps<HistoryTasksJson>): JSX.Element {
  const { now } = usePageContext();
  if (list === null) return <Pending error={error} />;
  const { tasks, since, until } = list;
  const from = Math.max(since, Math.min(...tasks.map(({ start }) => start)));
  const span: Span = { from, to: Math.min(until, Math.max(...tasks.map(({ end = until }) => end))) };
  const all = taskColumnsAt(now);
  const linked = (key: 'name' | 'user' | 'agent', filter: Grouping & keyof HistoryTaskJson) => ({
    show: (task: HistoryTaskJson) => (
      <a href={narrowed(selection, filter, task[filter])} title={`Only ${filter} ${task[filter]}`}>
        {all[key].value(task)}
      </a>
    ),
  });
  const shown = HISTORY_LISTS.web.filter((key) => !(key in selection.filters));
  const columns: Column<HistoryTaskJson>[] = [
    ...webColumns(all, shown, {
      name: linked('name', 'job'),
      state: { show: ({ state }) => <State of={state} /> },
      user: { ...linked('user', 'user'), isMinor: true },
      agent: linked('agent', 'agent'),
    }),
    ...mainUsedColumns(list, tasks).map((column) => ({ ...webColumn(column), isMinor: true })),
    {
      title: 'Links',
      value: () => '',
      show: ({ id, job, framework_id: framework, of_job: isOfJob }) => (
        <>
          {isOfJob === true ? (
            <>
              <a href={link(['jobs', job])}>job</a>,{' '}
            </>
          ) : null}
          <a href={link(['frameworks', framework, 'tasks', id])}>task</a>,{' '}
          <a href={link(['frameworks', framework, 'tasks', id, 'logs'])}>logs</a>
        </>
      ),
    },
    { title: 'Time line', value: ({ start }) => start, show: (task) => <TaskBar task={task} span={span} /> },
  ];
  return (
    <>
      <Table
        name="tasks"
        title={list.next === undefined ? 'Tasks' : 'Latest tasks'}
        rows={found === null ? null : tasks}
        error={error}
        isSearchedByMaster
        columns={columns}
        keyOf={({ id, framework_id: framework, agent_id: agent, start }) => `${id} ${framework} ${agent} ${start}`}
        details={explanationOf}
        empty="No task ran in this period."
      />
      {tasks.length === 0 ? null : (
        <p class="soft">
          Time lines of tasks: {exact(span.from)} to {exact(span.to)}.{' '}
          {list.next === undefined ? null : (
            <>
              These are the latest {count(MAX_TASKS)}. A search finds older ones, and <code>mete history --all</code>{' '}
              lists all.
            </>
          )}
        </p>
      )}
    </>
  );
}

export function HistoryPage(): JSX.Element {
  const { route, overview } = usePageContext();
  if (overview.journal !== undefined)
    return (
      <Page title="History">
        <p class="soft">A journal has no history.</p>
      </Page>
    );
  return <History selection={selectionOf(route.query)} />;
}

function History({ selection }: { readonly selection: Selection }): JSX.Element {
  const more = { by: selection.by, slots: String(SLOTS), limit: String(MAX_GROUPS), ...searchOf(useSearch('usage')) };
  const sums = useHistory<HistoryUsageJson>('usage', selection, more);
  const { data: usage, error } = sums;
  const ofTasks = { limit: String(MAX_TASKS), ...searchOf(useSearch('tasks')) };
  const list = useHistory<HistoryTasksJson>('tasks', selection, ofTasks);
  // The axis shows where the history begins.
  const notes = usage === null ? [] : historyNotes({ ...usage, begin: 0 }, true, exact);
  return (
    <Page title="History">
      {error?.kind === 'notFound' ? null : <Controls selection={selection} />}
      {[...(error === null ? [] : [error.message]), ...notes].map((note) => (
        <p key={note} class="notice">
          {sentence(note)}
        </p>
      ))}
      <Usage of={sums} selection={selection} />
      {list.error?.message === error?.message ? null : <ErrorNotice error={list.error} />}
      {usage === null ? null : <Tasks of={list} selection={selection} />}
    </Page>
  );
}
