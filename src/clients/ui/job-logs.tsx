/** The output of all instances of a job in one view. Lines have no times, so they are in the order of their arrival. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { frameworksOfJob, indexOf, instanceTasks, latestTasks } from '../columns/jobs.js';
import { LIVE_STATES } from '../columns/tasks.js';
import type { JobView } from '../../protocol/job-responses.js';
import type { AgentJson, AgentListJson, TaskJson, TaskListJson } from '../../protocol/master-responses.js';
import { AgentErrorNotice, filesOf } from './agent-client.jsx';
import { Page } from './components.jsx';
import { usePageContext } from './context.js';
import { ErrorNotice } from './error-notice.jsx';
import { executorOf, sandboxOf } from './executor-ids.js';
import { fileQuery } from './file-source.js';
import { RequestError, requestJson } from './http-client.js';
import { useFollow } from './poll.js';
import { link, setParameters } from './route.js';
import { TerminalText } from './terminal-text.jsx';

const MAX_INSTANCES = 30;
const MAX_LINES = 3_000;
/** Most bytes of a file that one request reads; what comes before them is skipped. */
const PIECE_BYTES = 16 * 1024;
const COLORS = 6;
const LINE_END = 10;

const STREAMS = ['stdout', 'stderr'] as const;
type Stream = (typeof STREAMS)[number];

interface Line {
  readonly key: number;
  readonly index: number;
  readonly stream: Stream;
  readonly text: string;
}

interface Source {
  agent: AgentJson | undefined;
  /** The end of what is shown of each file. */
  readonly positions: Record<Stream, number>;
  isDone: boolean;
}

interface Seen {
  readonly lines: readonly Line[];
  readonly instances: number;
  /** The first agent that could not be read. */
  readonly failure: { readonly agent: AgentJson; readonly error: RequestError } | null;
}

/** The new lines of a file. An unfinished line waits, unless the task has ended. Throws RequestError. */
async function readLines(task: TaskJson, { agent, positions }: Source, stream: Stream): Promise<string[]> {
  const files = filesOf(agent!);
  const path = `${sandboxOf(executorOf(task))}/${stream}`;
  const { offset: size } = await files.requestJson<{ offset: number }>(fileQuery('read', path, { offset: '-1' }));
  // A rotated file begins again.
  const known = size < positions[stream] ? 0 : positions[stream];
  const from = Math.max(known, size - PIECE_BYTES);
  if (from === size) return [];
  const bytes = await files.requestBytes(fileQuery('download', path), from, size);
  const whole = bytes.lastIndexOf(LINE_END) + 1;
  const end = !LIVE_STATES.has(task.state) || (whole === 0 && from > known) ? bytes.length : whole;
  positions[stream] = from + end;
  if (end === 0) return [];
  const lines = new TextDecoder().decode(bytes.subarray(0, end)).replace(/\n$/, '').split('\n');
  return from === known ? lines : [`… ${lines[0]!}`, ...lines.slice(1)];
}

/** Returns a function that reads what is new. `only`: the index of one instance. */
function createReader(name: string, only: string): () => Promise<Seen> {
  const sources = new Map<string, Source>();
  let lines: Line[] = [];
  let key = 0;
  let failure: Seen['failure'] = null;
  const readTask = async (task: TaskJson): Promise<Omit<Line, 'key'>[]> => {
    const source = sources.get(task.id) ?? { agent: undefined, positions: { stdout: 0, stderr: 0 }, isDone: false };
    sources.set(task.id, source);
    if (source.isDone || task.state === 'TASK_STAGING') return [];
    const query = new URLSearchParams({ slave_id: task.slave_id });
    const agent = (source.agent ??= (await requestJson<AgentListJson>(`slaves?${query}`)).slaves[0]);
    const found: Omit<Line, 'key'>[] = [];
    try {
      for (const stream of agent === undefined ? [] : STREAMS) {
        for (const text of await readLines(task, source, stream)) found.push({ index: indexOf(task), stream, text });
      }
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      if (error.kind !== 'notFound') {
        failure ??= { agent: agent!, error };
        return found;
      }
    }
    source.isDone = !LIVE_STATES.has(task.state);
    return found;
  };
  const read = async (): Promise<Seen> => {
    const job = await requestJson<JobView>(`jobs/${encodeURIComponent(name)}?limit=0`);
    const selection = only === '' ? { search: `${name}.` } : { task_name: `${name}.${only}` };
    const listed: TaskJson[] = [];
    for (const id of frameworksOfJob(job)) {
      const query = new URLSearchParams({ ...selection, framework_id: id, limit: '1000' });
      for (const list of ['active', 'completed']) {
        listed.push(...(await requestJson<TaskListJson>(`tasks/${list}?${query}`)).tasks);
      }
    }
    const all = instanceTasks(job, listed);
    const latest = latestTasks(all);
    const former = all.filter((task) => sources.get(task.id)?.isDone === false && !latest.includes(task));
    failure = null;
    const found = await Promise.all([...former, ...latest.slice(0, MAX_INSTANCES)].map(readTask));
    lines = [...lines, ...found.flat().map((line) => ({ ...line, key: key++ }))].slice(-MAX_LINES);
    return { lines, instances: latest.length, failure };
  };
  // A poll may begin before the last one has ended.
  let last: Promise<unknown> = Promise.resolve();
  return () => (last = last.then(read, read));
}

export function Lines({ name, only }: { readonly name: string; readonly only: string }): JSX.Element {
  const { query } = usePageContext().route;
  const [read] = useState(() => createReader(name, only));
  const { data, error, again } = useFollow(`logs ${name}`, read);
  const [follows, setFollows] = useState(true);
  const box = useRef<HTMLPreElement>(null);
  const stream = query.get('stream') ?? '';
  const search = query.get('search') ?? '';
  const shown = (data?.lines ?? []).filter(
    (line) => (stream === '' || line.stream === stream) && line.text.toLowerCase().includes(search.toLowerCase()),
  );
  useLayoutEffect(() => {
    if (follows) box.current?.scrollTo({ top: box.current.scrollHeight });
  }, [data, follows, stream, search]);
  const { failure = null, instances = 0 } = data ?? {};
  return (
    <section class="tail">
      <p class="tools">
        <select
          aria-label="Stream"
          value={stream}
          onChange={({ currentTarget }) => setParameters({ stream: currentTarget.value })}
        >
          <option value="">stdout and stderr</option>
          {STREAMS.map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
        <input
          type="search"
          aria-label="Search lines"
          placeholder="Search"
          value={search}
          onInput={({ currentTarget }) => setParameters({ search: currentTarget.value })}
        />
        <label>
          <input type="checkbox" checked={follows} onChange={() => setFollows(!follows)} />
          Follow
        </label>
        {only === '' ? null : <a href={link(['jobs', name, 'logs'])}>All instances</a>}
        {instances <= MAX_INSTANCES ? null : <span class="soft">The first {MAX_INSTANCES} instances.</span>}
      </p>
      <ErrorNotice error={error} />
      {failure === null ? null : <AgentErrorNotice agent={failure.agent} of={{ error: failure.error, again }} />}
      <pre
        ref={box}
        tabIndex={0}
        aria-label="Output of the instances"
        onScroll={({ currentTarget: pre }) => setFollows(pre.scrollHeight - pre.scrollTop - pre.clientHeight < 4)}
      >
        {shown.length > 0 ? null : <span class="soft">{data === null ? 'Loading…' : 'No output.'}</span>}
        {shown.map(({ key, index, stream: of, text }) => (
          <span key={key} class={`line ${of}`}>
            <b class={`ink c${index % COLORS}`} title={of}>
              {index}
            </b>{' '}
            <TerminalText text={text} />
            {'\n'}
          </span>
        ))}
      </pre>
    </section>
  );
}

export function JobLogsPage({ name }: { readonly name: string }): JSX.Element {
  const only = usePageContext().route.query.get('index') ?? '';
  return (
    <Page
      title={only === '' ? 'Logs' : `Logs of instance ${only}`}
      parents={[
        ['Jobs', link(['jobs'])],
        [name, link(['jobs', name])],
      ]}
    >
      <Lines key={only} name={name} only={only} />
    </Page>
  );
}
