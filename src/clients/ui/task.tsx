/** Page of a task: why it failed, its agent, its log and its history. */
import type {
  AgentJson,
  AgentListJson,
  TaskJson,
  TaskListJson,
  TaskStatusJson,
} from '../../protocol/master-responses.js';
import type { AgentStateJson } from '../../protocol/agent-responses.js';
import type { JSX } from 'preact';
import { jobNameOf } from '../columns/jobs.js';
import { directoriesOf, LIVE_STATES, networksOf, userText, messageOf } from '../columns/tasks.js';
import { KillTask } from './actions.jsx';
import { filesOf, useAgent } from './agent-client.jsx';
import { type Fact, FactList, Page, type ParentPages, State, Time } from './components.jsx';
import { usePageContext } from './context.js';
import { ErrorNotice } from './error-notice.jsx';
import { executorOf } from './executor-ids.js';
import { type FileSource, fileQuery } from './file-source.js';
import { browse, FileList } from './files.jsx';
import { shortId } from '../columns/ids.js';
import { agentName, amounts } from './format.js';
import { requestJson } from './http-client.js';
import { usePoll } from './poll.js';
import { link } from './route.js';
import { type Column, Table } from './table.jsx';
import { EXPLAINED } from './task-states.js';
import { TerminalText } from './terminal-text.jsx';
import { WhyPanel } from './why.jsx';
import { useUsageFacts } from './usage.js';

/** Files of ended tasks do not change. */
const SLOWLY_MS = 30_000;

/** The task, or the latest one with its ID; null if there is none. Throws RequestError. */
async function findTask(query: string): Promise<TaskJson | null> {
  for (const list of ['active', 'unreachable', 'completed']) {
    const { tasks } = await requestJson<TaskListJson>(`tasks/${list}?${query}`);
    if (tasks[0] !== undefined) return tasks[0];
  }
  return null;
}

/** A task that has ended before its job was taken over is in the framework of the former owner. */
async function findTaskOfJob(id: string): Promise<TaskJson | null> {
  const { tasks } = await requestJson<TaskListJson>(`tasks/completed?${new URLSearchParams({ task_id: id })}`);
  return tasks.find((task) => jobNameOf(task) !== undefined) ?? null;
}

/** Bytes of the error output that are shown. */
const SHOWN_BYTES = 4096;

/** What the executor of mete writes at its end; it is no error of the task. */
const OWN_LINES = /^mete executor: shutting down.*\n?/gm;

/** The end of the first `stderr` below the paths; '' if there is none. Throws RequestError. */
async function readErrors(files: FileSource, paths: readonly string[]): Promise<string> {
  const file = (await browse(files, paths)).find(({ path }) => path.endsWith('/stderr'));
  if (file === undefined || file.size === 0) return '';
  const from = Math.max(0, file.size - SHOWN_BYTES);
  const text = new TextDecoder().decode(await files.requestBytes(fileQuery('download', file.path), from, file.size));
  const whole = from === 0 ? text : text.slice(text.indexOf('\n') + 1);
  return whole.replace(OWN_LINES, '');
}

interface OutputProps {
  readonly agent: AgentJson;
  readonly paths: readonly string[];
}

function ErrorOutput({ agent, paths }: OutputProps): JSX.Element | null {
  const files = filesOf(agent);
  const text = usePoll(`${files.key} errors ${paths[0]}`, () => readErrors(files, paths), SLOWLY_MS).data ?? '';
  return text === '' ? null : (
    <section class="reason">
      <h2>Error output</h2>
      <pre class="output" tabIndex={0} aria-label="Error output">
        <TerminalText text={text} />
      </pre>
    </section>
  );
}

interface TaskProps {
  readonly task: TaskJson;
  /** Undefined while it is loading, and if it is not registered. */
  readonly agent: AgentJson | undefined;
}

/** What is read from the agent: files, and the error output of a failed task. */
function Files({ task, agent }: TaskProps): JSX.Element | null {
  const { journal } = usePageContext().overview;
  if (agent === undefined || journal !== undefined) return null;
  const paths = directoriesOf(task);
  return (
    <>
      {task.state === 'TASK_FAILED' ? <ErrorOutput agent={agent} paths={paths} /> : null}
      <FileList agent={agent} ids={executorOf(task)} paths={paths} title="Sandbox" />
    </>
  );
}

const HISTORY: readonly Column<TaskStatusJson>[] = [
  { title: 'State', value: ({ state }) => state, show: ({ state }) => <State of={state} /> },
  { title: 'Time', value: ({ timestamp }) => timestamp, show: ({ timestamp }) => <Time at={timestamp} /> },
  { title: 'Health', value: ({ healthy }) => (healthy === undefined ? '' : healthy ? 'healthy' : 'unhealthy') },
];

/** Addresses and published ports of a container with networks of its own. */
function networkFacts(task: TaskJson): Fact[] {
  const networks = networksOf(task);
  const addresses = networks.flatMap(({ name, ip_addresses: all = [] }) => {
    return all.map(({ ip_address: address }) => `${address} (${name})`);
  });
  const ports = networks.flatMap(({ port_mappings: all = [] }) => {
    return all.map(({ host_port: host, container_port: own }) => `${task.hostname}:${host} → ${own}`);
  });
  return [
    { name: 'Address', value: addresses.join(', ') },
    { name: 'Published ports', value: ports.join(', ') },
  ];
}

function TaskFacts({ task, agent }: TaskProps): JSX.Element {
  const state = useAgent<AgentStateJson>(agent, 'state', SLOWLY_MS).data;
  const usage = useUsageFacts(LIVE_STATES.has(task.state) ? agent : undefined, executorOf(task));
  const { slave_id: agentId, framework_id: frameworkId, executor_id: executorId } = task;
  const isKnown = task.hostname !== '';
  const place = isKnown ? (
    <a href={link(['agents', agentId])}>{agentName(task)}</a>
  ) : (
    `${shortId(agentId)}, not registered`
  );
  const executor = link(['agents', agentId, 'frameworks', frameworkId, 'executors', executorOf(task).executorId]);
  return (
    <FactList
      of={[
        { name: 'State', value: <State of={task.state} /> },
        { name: 'Agent', value: place },
        {
          name: 'Log of the agent',
          value: task.hostname === '' ? '' : <a href={link(['agents', agentId, 'log'])}>follow</a>,
        },
        { name: 'Executor', value: <a href={executor}>{executorId === '' ? 'command' : executorId}</a> },
        { name: 'Resources', value: amounts(task.resources) },
        ...usage,
        { name: 'Role', value: task.role },
        { name: 'User', value: userText(task, state) },
        ...networkFacts(task),
        { name: 'ID', value: task.id },
      ]}
    />
  );
}

function Reason({ task }: { readonly task: TaskJson }): JSX.Element | null {
  const { state, reason } = task;
  const message = messageOf(task);
  if (!EXPLAINED.has(state) || (message === '' && reason === undefined)) return null;
  return (
    <section class="reason" aria-label="Reason">
      <h2>Reason</h2>
      <p>{message === '' ? reason : message}</p>
      {message === '' || reason === undefined ? null : <p class="soft">{reason}</p>}
    </section>
  );
}

function parentsOf(job: string | undefined, frameworkId: string, frameworkName = ''): ParentPages {
  if (job !== undefined)
    return [
      ['Jobs', link(['jobs'])],
      [job, link(['jobs', job])],
    ];
  return [
    ['Frameworks', link(['frameworks'])],
    [frameworkName || frameworkId, link(['frameworks', frameworkId])],
  ];
}

export function TaskPage({ frameworkId, id }: { readonly frameworkId: string; readonly id: string }): JSX.Element {
  const { frameworks, completed_frameworks: completed } = usePageContext().overview;
  const query = String(new URLSearchParams({ framework_id: frameworkId, task_id: id }));
  const { data, error } = usePoll(query, async () => ({ found: (await findTask(query)) ?? (await findTaskOfJob(id)) }));
  const name = [...frameworks, ...completed].find((framework) => framework.id === frameworkId)?.name;
  const found = data?.found;
  const agentPath = found ? `slaves?${new URLSearchParams({ slave_id: found.slave_id })}` : null;
  const agent = usePoll<AgentListJson>(agentPath, requestJson).data?.slaves[0];
  const parents = parentsOf(found ? jobNameOf(found) : undefined, frameworkId, name);
  if (found === undefined || found === null) {
    return (
      <Page title={id} parents={parents}>
        <ErrorNotice error={error} />
        {found === undefined && error === null ? <p>Loading…</p> : null}
        {found === null ? <p>Task not found. The master keeps the latest completed tasks of each framework.</p> : null}
      </Page>
    );
  }
  const isLive = LIVE_STATES.has(found.state);
  const isWaiting = found.state === 'TASK_UNREACHABLE' || (isLive && found.state !== 'TASK_RUNNING');
  return (
    <Page title={found.name === '' ? id : found.name} parents={parents}>
      <TaskFacts task={found} agent={agent} />
      <Reason task={found} />
      {isLive ? (
        <p class="actions">
          <KillTask task={found} />
        </p>
      ) : null}
      {isWaiting ? <WhyPanel of={{ task: id, framework: frameworkId }} title="Progress" /> : null}
      <Files task={found} agent={agent} />
      <Table
        name="history"
        title="History"
        rows={found.statuses}
        columns={HISTORY}
        keyOf={({ state, timestamp }) => `${state} ${timestamp}`}
        empty="No status update yet."
      />
    </Page>
  );
}
