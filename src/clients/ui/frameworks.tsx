/** Page of all frameworks with their shares, and page of a framework with its tasks and executors. */
import type { JSX } from 'preact';
import { amountOf } from '../columns/column.js';
import { FRAMEWORK_COLUMNS, FRAMEWORK_LISTS, type FrameworkColumn, liveTasks, rolesOf } from '../columns/frameworks.js';
import type { TaskState } from '../../protocol/messages/task.js';
import type { ExecutorJson, FrameworkJson, OverviewJson, ResourceMap } from '../../protocol/master-responses.js';
import { TearDown } from './actions.jsx';
import { requestJson } from './http-client.js';
import { usePageContext } from './context.js';
import { ErrorNotice, Pending } from './error-notice.jsx';
import { agentName, amounts, count, duration, percent } from './format.js';
import { FactList, Status, Page, State, Time } from './components.jsx';
import { usePoll } from './poll.js';
import { link } from './route.js';
import { webColumns } from './shared-columns.jsx';
import { type Column, Table } from './table.jsx';
import { TaskTable } from './task-table.jsx';
import { WhyPanel } from './why.jsx';

/** The dominant share: the maximum share of any resource. */
export function dominantShare(used: ResourceMap, { resources }: OverviewJson): number {
  const shares = Object.entries(resources).map(([kind, { total }]) => (total === 0 ? 0 : amountOf(used, kind) / total));
  return Math.max(0, ...shares);
}

/** The columns with these keys; the name is a link to the page of the framework. */
export function frameworkColumns(keys: readonly FrameworkColumn[]): readonly Column<FrameworkJson>[] {
  return webColumns(FRAMEWORK_COLUMNS, keys, {
    name: { show: ({ id, name }) => <a href={link(['frameworks', id])}>{name === '' ? id : name}</a> },
  });
}

const HOLDING = frameworkColumns(FRAMEWORK_LISTS.web);
const REGISTERED = frameworkColumns(['registered']);

function columnsIn(overview: OverviewJson): readonly Column<FrameworkJson>[] {
  const share = (framework: FrameworkJson): number => dominantShare(framework.used_resources, overview);
  const ofCluster = { title: 'Share', value: share, show: (row: FrameworkJson) => percent(share(row)), isNumber: true };
  return [...HOLDING, ofCluster, ...REGISTERED];
}

function ended({ tasks }: FrameworkJson): number {
  return Object.values(tasks).reduce((sum, value) => sum + value, 0);
}

const COMPLETED: readonly Column<FrameworkJson>[] = [
  ...frameworkColumns(FRAMEWORK_LISTS.webCompleted),
  { title: 'Tasks', value: ended, show: (framework) => count(ended(framework)), isNumber: true },
  ...frameworkColumns(['registered', 'ended']),
];

const newest = (a: FrameworkJson, b: FrameworkJson): number => b.registered_time - a.registered_time;

/** The frameworks that run no jobs; nothing if there are none. */
export function OtherFrameworks(): JSX.Element {
  const { overview } = usePageContext();
  const rows = overview.frameworks.filter(({ runs_jobs: runsJobs }) => runsJobs !== true).sort(newest);
  return (
    <Table name="frameworks" title="Frameworks" rows={rows} columns={columnsIn(overview)} keyOf={({ id }) => id} />
  );
}

export function FrameworksPage(): JSX.Element {
  const { overview } = usePageContext();
  const { frameworks, completed_frameworks: completed } = overview;
  const inactive = frameworks.filter(({ active }) => !active);
  const keyOf = ({ id }: FrameworkJson): string => id;
  const common = { columns: columnsIn(overview), keyOf };
  return (
    <Page title="Frameworks">
      <Table
        name="active"
        title="Active"
        rows={frameworks.filter(({ active }) => active).sort(newest)}
        empty="None."
        {...common}
      />
      <Table name="inactive" title="Inactive" rows={inactive.sort(newest)} {...common} />
      <Table
        name="completed"
        title="Completed"
        rows={[...completed].sort((a, b) => b.unregistered_time - a.unregistered_time)}
        columns={COMPLETED}
        keyOf={keyOf}
        empty="None."
      />
    </Page>
  );
}

/** Link to the framework's web UI; only http(s) URLs, since others could be scripts. */
function OwnPage({ url }: { readonly url: string }): JSX.Element | null {
  return /^https?:\/\//i.test(url) ? (
    <a href={url} rel="noreferrer">
      {url}
    </a>
  ) : null;
}

const EXECUTORS: readonly Column<ExecutorJson>[] = [
  {
    title: 'Executor',
    value: ({ executor_id: id }) => id,
    show: ({ executor_id: id, framework_id: framework, slave_id: agent }) => (
      <a href={link(['agents', agent, 'frameworks', framework, 'executors', id])}>{id}</a>
    ),
  },
  {
    title: 'Agent',
    value: agentName,
    show: (executor) => <a href={link(['agents', executor.slave_id])}>{agentName(executor)}</a>,
  },
  { title: 'Resources', value: ({ resources }) => amounts(resources) },
];

function Executors({ id }: { readonly id: string }): JSX.Element {
  const key = `executors?${new URLSearchParams({ framework_id: id })}`;
  const { data, error } = usePoll<{ executors: readonly ExecutorJson[] }>(key, requestJson);
  const keyOf = ({ slave_id: agent, executor_id: executor }: ExecutorJson): string => `${agent} ${executor}`;
  return (
    <>
      <ErrorNotice error={error} />
      <Table name="executors" title="Executors" rows={data?.executors ?? []} columns={EXECUTORS} keyOf={keyOf} />
    </>
  );
}

function statusOfFramework({ active, connected, recovered }: FrameworkJson): [tone: string, text: string] {
  if (active) return ['good', 'active'];
  if (recovered) return ['odd', 'recovered: its tasks are running, but it has not reregistered'];
  return connected ? ['odd', 'inactive'] : ['bad', 'disconnected'];
}

export function FrameworkPage({ id }: { readonly id: string }): JSX.Element {
  const { overview, isFresh, masterError } = usePageContext();
  const running = overview.frameworks.find((framework) => framework.id === id);
  const framework = running ?? overview.completed_frameworks.find((one) => one.id === id);
  const parents = [['Frameworks', link(['frameworks'])]] as const;
  if (framework === undefined) {
    return (
      <Page title={id} parents={parents}>
        {isFresh ? <p>Framework not found. It may have been removed.</p> : <Pending error={masterError} />}
      </Page>
    );
  }
  const wait = framework.failover_timeout;
  const [tone, text] = running === undefined ? ['', 'completed'] : statusOfFramework(running);
  const counts = (Object.keys(framework.tasks) as TaskState[]).filter((state) => framework.tasks[state] > 0);
  return (
    <Page title={framework.name === '' ? id : framework.name} parents={parents}>
      <FactList
        of={[
          { name: 'State', value: <Status tone={tone}>{text}</Status> },
          { name: 'Allocated', value: amounts(framework.used_resources) },
          { name: 'Offered', value: amounts(framework.offered_resources) },
          {
            name: 'Dominant share',
            value: running === undefined ? '' : percent(dominantShare(running.used_resources, overview)),
          },
          { name: 'Roles', value: rolesOf(framework) },
          { name: 'User', value: framework.user },
          { name: 'Principal', value: framework.principal },
          { name: 'Host', value: framework.hostname },
          { name: 'Web UI', value: framework.webui_url === '' ? '' : <OwnPage url={framework.webui_url} /> },
          { name: 'Registered', value: <Time at={framework.registered_time} /> },
          { name: 'Unregistered', value: running === undefined ? <Time at={framework.unregistered_time} /> : '' },
          { name: 'Failover timeout', value: wait === 0 ? '' : duration(wait) },
          { name: 'ID', value: id },
        ]}
      />
      <p class="states">
        {counts.map((state) => (
          <span key={state}>
            <b>{count(framework.tasks[state])}</b> <State of={state} />
          </span>
        ))}
      </p>
      {running === undefined ? null : (
        <p class="actions">
          <TearDown framework={running} live={liveTasks(running)} />
        </p>
      )}
      {running === undefined ? null : <WhyPanel of={{ framework: id }} />}
      {running === undefined ? null : <TaskTable list="active" of={{ framework_id: id }} />}
      {framework.tasks.TASK_UNREACHABLE > 0 ? <TaskTable list="unreachable" of={{ framework_id: id }} /> : null}
      {running === undefined ? null : <Executors id={id} />}
      <TaskTable list="completed" of={{ framework_id: id }} />
    </Page>
  );
}
