/** Home page: summary of the cluster, and its tasks. */
import type { JSX } from 'preact';
import type { TaskState } from '../../protocol/messages/task.js';
import { RecentCharts } from './charts.jsx';
import { usePageContext } from './context.js';
import { count, hostPort } from './format.js';
import { FactList, Status, NoAgents, Page, ResourceBars, State, Time } from './components.jsx';
import { Masters } from './masters.jsx';
import { link } from './route.js';
import { TaskTable } from './task-table.jsx';

/** Always shown, so that their positions do not change. */
const MAIN_STATES = new Set<TaskState>(['TASK_STAGING', 'TASK_RUNNING', 'TASK_FINISHED', 'TASK_FAILED', 'TASK_KILLED']);
const MAIN_KINDS = new Set(['cpus', 'mem']);

interface Row {
  readonly key: string;
  readonly count: number;
  readonly name: JSX.Element;
}

function Counts({ title, rows }: { readonly title: string; readonly rows: readonly Row[] }): JSX.Element {
  return (
    <section class="counts">
      <h2>{title}</h2>
      <ul>
        {rows.map((row) => (
          <li key={row.key} class={row.count === 0 ? 'none' : ''}>
            <b>{count(row.count)}</b> {row.name}
          </li>
        ))}
      </ul>
    </section>
  );
}

const AGENTS = [
  ['active', 'good', true],
  ['inactive', 'odd', false],
  ['draining', 'odd', false],
  ['awaited', 'odd', false],
  ['unreachable', 'bad', true],
] as const;

export function Home(): JSX.Element {
  const { overview } = usePageContext();
  const { cluster, hostname, port, agents, tasks, resources, disk_pressure_agents: full = 0 } = overview;
  const states = (Object.keys(tasks) as TaskState[]).filter((state) => MAIN_STATES.has(state) || tasks[state] > 0);
  return (
    <Page title="Cluster" hasHeading={false}>
      <h1 class="unseen">{cluster ?? 'Cluster'}</h1>
      <FactList
        of={[
          { name: 'Leader', value: hostPort(hostname, port) },
          { name: 'Version', value: `mete ${overview.mete_version}, Mesos API ${overview.version}` },
          { name: 'Started', value: <Time at={overview.start_time} /> },
          { name: 'Elected', value: <Time at={overview.elected_time} /> },
          { name: 'Frameworks', value: <a href={link(['frameworks'])}>{count(overview.frameworks.length)}</a> },
          { name: 'Offers', value: <a href={link(['offers'])}>{count(overview.offers)}</a> },
          { name: 'Log', value: overview.journal === undefined ? <a href={link(['log'])}>follow</a> : '' },
        ]}
      />
      {full === 0 ? null : (
        <p class="notice" role="status">
          Agents that get no new work because their disk is nearly full: <a href={link(['agents'])}>{count(full)}</a>
        </p>
      )}
      <div class="glance">
        <ResourceBars of={Object.entries(resources).filter(([kind, { total }]) => total > 0 || MAIN_KINDS.has(kind))} />
        <Counts
          title="Agents"
          rows={AGENTS.filter(([name, , isMain]) => isMain || agents[name] > 0).map(([name, tone]) => ({
            key: name,
            count: agents[name],
            name: <Status tone={tone}>{name}</Status>,
          }))}
        />
        <Counts
          title="Tasks"
          rows={states.map((state) => ({ key: state, count: tasks[state], name: <State of={state} /> }))}
        />
      </div>
      {Object.values(agents).every((number) => number === 0) ? (
        <p class="notice">
          <NoAgents />
        </p>
      ) : null}
      <RecentCharts />
      <Masters />
      <TaskTable list="active" />
      {tasks.TASK_UNREACHABLE > 0 ? <TaskTable list="unreachable" /> : null}
      <TaskTable list="completed" />
    </Page>
  );
}
