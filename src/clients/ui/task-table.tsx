/** Tasks of the cluster, a framework, an agent or an executor. The master does the search, since there may be many. */
import type { JSX } from 'preact';
import { jobNameOf } from '../columns/jobs.js';
import { LIVE_STATES, TASK_COLUMNS, TASK_LISTS, messageOf } from '../columns/tasks.js';
import type { TaskState } from '../../protocol/messages/task.js';
import type { OverviewJson, TaskJson, TaskListJson } from '../../protocol/master-responses.js';
import { requestJson } from './http-client.js';
import { usePageContext } from './context.js';
import { ErrorNotice } from './error-notice.jsx';
import { executorOf, executorPath } from './executor-ids.js';
import { agentName } from './format.js';
import { State } from './components.jsx';
import { usePoll } from './poll.js';
import { link } from './route.js';
import { webColumns } from './shared-columns.jsx';
import { type Column, Id, Table, useSearch } from './table.jsx';
import { EXPLAINED, stateText } from './task-states.js';

type List = 'active' | 'unreachable' | 'completed';

interface Props {
  readonly list: List;
  /** Filter by `framework_id`, `slave_id` and `executor_id`. */
  readonly of?: Readonly<Record<string, string>>;
}

/** Message, or else reason, of a task that failed or was killed. */
function reasonOf(task: TaskJson): string | null {
  return EXPLAINED.has(task.state) ? messageOf(task) || (task.reason ?? null) : null;
}

const SHARED = webColumns(TASK_COLUMNS, TASK_LISTS.web, {
  task: {
    show: (task) => (
      <a href={link(['frameworks', task.framework_id, 'tasks', task.id])} title={task.id}>
        {task.name === '' ? task.id : task.name}
      </a>
    ),
  },
  state: { value: ({ state }) => stateText(state), show: ({ state }) => <State of={state} /> },
  framework: {
    value: (task) => jobNameOf(task) ?? task.framework_name,
    show: (task) => {
      const job = jobNameOf(task);
      if (job !== undefined) return <a href={link(['jobs', job])}>job {job}</a>;
      return <a href={link(['frameworks', task.framework_id])}>{task.framework_name}</a>;
    },
  },
  role: { isMinor: true },
  cpus: { isMinor: true },
  mem: { isMinor: true },
  agent: {
    id: (task) => task.slave_id,
    show: (task) =>
      task.hostname === '' ? (
        <span>
          <Id of={task.slave_id} />, not registered
        </span>
      ) : (
        <a href={link(['agents', task.slave_id])}>{agentName(task)}</a>
      ),
  },
});

const COLUMNS: readonly Column<TaskJson>[] = [
  ...SHARED,
  {
    title: 'Sandbox',
    value: () => '',
    isMinor: true,
    show: (task) =>
      task.hostname === '' ? '' : <a href={link([...executorPath(executorOf(task)), 'browse'])}>files</a>,
  },
];

/** Redundant columns for each filter. */
const KNOWN: Readonly<Record<string, string>> = {
  framework_id: 'Framework',
  slave_id: 'Agent',
  executor_id: 'Sandbox',
};

function columnsFor(list: List, of: Readonly<Record<string, string>>): readonly Column<TaskJson>[] {
  const known = Object.keys(of).map((parameter) => KNOWN[parameter]);
  const shown = COLUMNS.filter(({ title }) => !known.includes(title) && (title !== 'Ended' || list === 'completed'));
  return list === 'completed' ? shown.map((one) => (one.title === 'Started' ? { ...one, isMinor: true } : one)) : shown;
}

const TITLES: Readonly<Record<List, string>> = {
  active: 'Active tasks',
  unreachable: 'Unreachable tasks',
  completed: 'Completed tasks',
};

/** Number of tasks that ended so far, in the cluster or a framework; 0 if it is not known. */
function endedIn(
  { tasks, frameworks, completed_frameworks: completed }: OverviewJson,
  of: Required<Props>['of'],
): number {
  const { framework_id: id, ...others } = of;
  if (Object.keys(others).length > 0) return 0;
  const counts = id === undefined ? tasks : [...frameworks, ...completed].find((one) => one.id === id)?.tasks;
  const ended = Object.entries(counts ?? {}).filter(([state]) => !LIVE_STATES.has(state as TaskState));
  return ended.reduce((sum, [state, number]) => (state === 'TASK_UNREACHABLE' ? sum : sum + number), 0);
}

export function TaskTable({ list, of = {} }: Props): JSX.Element {
  const { overview } = usePageContext();
  const search = useSearch(list);
  const { data, error } = usePoll<TaskListJson>(`tasks/${list}?${new URLSearchParams({ ...of, search })}`, requestJson);
  return (
    <>
      <ErrorNotice error={error} />
      <Table
        name={list}
        title={TITLES[list]}
        rows={data?.tasks ?? null}
        isSearchedByMaster
        total={data?.total}
        everSeen={list === 'completed' ? endedIn(overview, of) : 0}
        error={error}
        columns={columnsFor(list, of)}
        keyOf={(task) => `${task.framework_id} ${task.id}`}
        details={reasonOf}
        empty="None."
      />
      {list === 'completed' && search !== '' ? (
        <p class="soft">
          The master's memory has only the latest tasks.{' '}
          <a href={link(['history'], { period: 'all', 'tasks-search': search })}>Search the history</a>.
        </p>
      ) : null}
    </>
  );
}
