/** Page of a task: why it failed, its agent, its files and its history; and the page of its output. */
import type { AgentJson, TaskJson, TaskStatusJson } from '../../protocol/master-responses.js';
import type { AgentStateJson } from '../../protocol/agent-responses.js';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { jobNameOf } from '../columns/jobs.js';
import { directoriesOf, LIVE_STATES, networksOf, userText, messageOf } from '../columns/tasks.js';
import { agentOf } from '../common/runs.js';
import { KillTask } from './actions.jsx';
import { filesOf, useAgent } from './agent-client.jsx';
import { type Fact, FactList, Page, type ParentPages, State, Time } from './components.jsx';
import { usePageContext } from './context.js';
import { ErrorNotice, Pending } from './error-notice.jsx';
import { executorOf } from './executor-ids.js';
import { type FileSource, fileQuery } from './file-source.js';
import { browse, FileList } from './files.jsx';
import { shortId } from '../columns/ids.js';
import { agentName, amounts } from './format.js';
import { createTaskFinder, type FoundTask } from './find-runs.js';
import { readMaster } from './http-client.js';
import { createMerger, type MergedOutput } from './merged-output.js';
import { OutputView } from './output-view.jsx';
import { useFollow, usePoll } from './poll.js';
import { link } from './route.js';
import { type Column, Table } from './table.jsx';
import { EXPLAINED } from './task-states.js';
import { TerminalText } from './terminal-text.jsx';
import { WhyPanel } from './why.jsx';
import { useUsageFacts } from './usage.js';

/** Files of ended tasks do not change. */
const SLOWLY_MS = 30_000;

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
  const whole = from === 0 ? text : `…\n${text.slice(text.indexOf('\n') + 1)}`;
  return whole.replace(OWN_LINES, '');
}

interface OutputProps {
  readonly agent: AgentJson;
  readonly paths: readonly string[];
}

function ErrorOutput({ agent, paths }: OutputProps): JSX.Element | null {
  const files = filesOf(agent);
  // The list of files below has the notice if the agent cannot be read.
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

function TaskFacts({ task, agent, past }: TaskProps & FoundTask): JSX.Element {
  const state = useAgent<AgentStateJson>(agent, 'state', SLOWLY_MS).data;
  const usage = useUsageFacts(LIVE_STATES.has(task.state) ? agent : undefined, executorOf(task));
  const { slave_id: agentId, framework_id: frameworkId, executor_id: executorId } = task;
  const host = task.hostname === '' ? agent : task;
  const place =
    host === undefined ? (
      `${shortId(agentId)}, not registered`
    ) : (
      <a href={link(['agents', agentId])}>{agentName(host)}</a>
    );
  const executor = link(['agents', agentId, 'frameworks', frameworkId, 'executors', executorOf(task).executorId]);
  return (
    <FactList
      of={[
        { name: 'State', value: <State of={task.state} /> },
        { name: 'Output', value: <a href={link(['frameworks', frameworkId, 'tasks', task.id, 'logs'])}>logs</a> },
        { name: 'Started', value: past?.start === undefined ? '' : <Time at={past.start} /> },
        { name: 'Ended', value: past?.end === undefined ? '' : <Time at={past.end} /> },
        { name: 'Agent', value: place },
        {
          name: 'Log of the agent',
          value: host === undefined ? '' : <a href={link(['agents', agentId, 'log'])}>follow</a>,
        },
        { name: 'Executor', value: <a href={executor}>{executorId === '' ? 'command' : executorId}</a> },
        { name: 'Resources', value: amounts(task.resources) },
        ...usage,
        { name: 'Role', value: task.role },
        { name: 'User', value: past === undefined ? userText(task, state) : '' },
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

function useParents(frameworkId: string, task: TaskJson | undefined): ParentPages {
  const { frameworks, completed_frameworks: completed } = usePageContext().overview;
  const job = task === undefined ? undefined : jobNameOf(task);
  if (job !== undefined)
    return [
      ['Jobs', link(['jobs'])],
      [job, link(['jobs', job])],
    ];
  const name = [...frameworks, ...completed].find(({ id }) => id === frameworkId)?.name ?? task?.framework_name ?? '';
  return [
    ['Frameworks', link(['frameworks'])],
    [name || frameworkId, link(['frameworks', frameworkId])],
  ];
}

interface TaskIds {
  readonly frameworkId: string;
  readonly id: string;
}

const NOT_FOUND = 'Task not found. Neither the master nor its history has it.';

export function TaskLogsPage({ frameworkId, id }: TaskIds): JSX.Element {
  const [read] = useState(() => {
    const [find, merge] = [createTaskFinder(frameworkId, id), createMerger()];
    return async (): Promise<MergedOutput> => {
      const found = await find();
      return merge(found === null ? [] : [found.task]);
    };
  });
  const polled = useFollow('logs', read);
  const task = polled.data?.outputs[0]?.task;
  const parents = useParents(frameworkId, task);
  return (
    <Page title="Logs" parents={[...parents, [task?.name || id, link(['frameworks', frameworkId, 'tasks', id])]]}>
      <OutputView of={polled} label="Output of the task" noTasks={NOT_FOUND} />
    </Page>
  );
}

export function TaskPage({ frameworkId, id }: TaskIds): JSX.Element {
  const isJournal = usePageContext().overview.journal !== undefined;
  const [find] = useState(() => createTaskFinder(frameworkId, id, isJournal));
  const { data, error } = usePoll('task', async () => ({ result: await find() }));
  const { task: found, past } = data?.result ?? {};
  const place = usePoll(found === undefined ? null : `agent ${found.slave_id}`, async () => ({
    agent: await agentOf(readMaster, found!),
  }));
  const agent = place.data?.agent;
  const parents = useParents(frameworkId, found);
  if (found === undefined) {
    return (
      <Page title={id} parents={parents}>
        <ErrorNotice error={error} />
        {data === null ? <Pending error={error} /> : <p>{NOT_FOUND}</p>}
      </Page>
    );
  }
  const isLive = LIVE_STATES.has(found.state);
  const isWaiting = found.state === 'TASK_UNREACHABLE' || (isLive && found.state !== 'TASK_RUNNING');
  return (
    <Page title={found.name === '' ? id : found.name} parents={parents}>
      <ErrorNotice error={error ?? place.error} />
      <TaskFacts task={found} agent={agent} past={past} />
      <Reason task={found} />
      {isLive ? (
        <p class="actions">
          <KillTask task={found} />
        </p>
      ) : null}
      {isWaiting ? <WhyPanel of={{ task: id, framework: frameworkId }} title="Progress" /> : null}
      <Files task={found} agent={agent} />
      {place.data !== null && agent === undefined ? (
        <p class="notice">Its files cannot be read, because its agent is not registered.</p>
      ) : null}
      {past !== undefined ? null : (
        <Table
          name="history"
          title="History"
          rows={found.statuses}
          columns={HISTORY}
          keyOf={({ state, timestamp }) => `${state} ${timestamp}`}
          empty="No status update yet."
        />
      )}
    </Page>
  );
}
