/** Shows and searches the output of tasks. It says what is loading, left out or missing, so that no output means none. */
import { type ComponentChildren, Fragment, type JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { indexOf } from '../columns/jobs.js';
import { AgentErrorNotice } from './agent-client.jsx';
import { usePageContext } from './context.js';
import { ErrorNotice } from './error-notice.jsx';
import { executorOf, executorPath } from './executor-ids.js';
import { count } from './format.js';
import type { MergedLine, MergedOutput } from './merged-output.js';
import type { Polled } from './poll.js';
import { link, setParameters } from './route.js';
import { type OutputState, STREAMS, type TaskOutput } from './task-output.js';
import { TerminalText } from './terminal-text.jsx';

/** Lines in the document at first, and with each press of the button for earlier ones. */
const SHOWN_LINES = 3_000;
const COLORS = 6;

const nameOf = ({ task }: TaskOutput): string => task.name || task.id;

/** Why the output of some tasks is absent. */
const ABSENCES: Readonly<Partial<Record<OutputState, string>>> = {
  loading: 'Still loading',
  removed: 'The output was removed from the agent, or the command never started',
  'no agent': 'The output cannot be read, because the agent is not registered',
  failed: 'The output could not be read',
};

function Absences({
  of: outputs,
  again,
}: {
  readonly of: readonly TaskOutput[];
  readonly again: () => void;
}): JSX.Element {
  const { agent, error = null } = outputs.find(({ state }) => state === 'failed') ?? {};
  const isAllLoading = outputs.every(({ state }) => state === 'loading');
  return (
    <>
      {Object.entries(isAllLoading ? {} : ABSENCES).map(([state, text]) => {
        const names = outputs.filter((output) => output.state === state).map(nameOf);
        return names.length === 0 ? null : (
          <p key={state} class="notice" role="status">
            {text}: {names.join(', ')}.
          </p>
        );
      })}
      {agent === undefined ? <ErrorNotice error={error} /> : <AgentErrorNotice agent={agent} of={{ error, again }} />}
    </>
  );
}

/** Links to the files of which the view lacks a part. A rotated one has older files beside it. */
function Cuts({ of: { outputs, isCut } }: { readonly of: MergedOutput }): JSX.Element | null {
  const links = outputs.flatMap((output) =>
    output.files
      .filter((file) => isCut || file.isCut || file.isRotated)
      .map(({ stream, path, isRotated }) => {
        const [page, shown] = isRotated ? ['browse', path.slice(0, path.lastIndexOf('/'))] : ['tail', path];
        return [
          `${stream} of ${nameOf(output)}`,
          link([...executorPath(executorOf(output.task)), page], { path: shown }),
        ] as const;
      }),
  );
  if (links.length === 0) return null;
  return (
    <p class="notice" role="status">
      Earlier output is left out, and not searched. Open it:{' '}
      {links.map(([text, href], at) => (
        <Fragment key={text}>
          {at === 0 ? '' : ', '}
          <a href={href}>{text}</a>
        </Fragment>
      ))}
    </p>
  );
}

function Line({ line: { task, stream, text, isGap } }: { readonly line: MergedLine }): JSX.Element {
  return (
    <span class={isGap === true ? 'soft' : `line ${stream}`}>
      {task.of_job === true ? (
        <>
          <b class={`ink c${indexOf(task) % COLORS}`} title={stream}>
            {indexOf(task)}
          </b>{' '}
        </>
      ) : null}
      <TerminalText text={isGap === true ? `… ${text}` : text} />
      {'\n'}
    </span>
  );
}

/** What the box says while it has no line to show. */
function emptyText({ data, error }: Polled<MergedOutput>, noTasks: string): string {
  if (data === null) return error === null ? 'Loading…' : 'Not available.';

  const { lines, outputs } = data;
  const has = (...states: OutputState[]): boolean => outputs.some(({ state }) => states.includes(state));
  if (lines.length > 0) return 'No line matches.';
  if (outputs.length === 0) return noTasks;
  if (has('loading') || outputs.some(({ hasNewLines }) => hasNewLines)) return 'Loading…';
  if (has('removed', 'no agent', 'failed')) return 'Not available.';
  if (outputs.some(({ files }) => files.some(({ isRotated }) => isRotated))) return 'No recent output.';
  return outputs.every(({ isDone }) => isDone) ? 'No output.' : 'No output yet.';
}

interface Props {
  readonly of: Polled<MergedOutput>;
  readonly label: string;
  /** Why there is no task. */
  readonly noTasks: string;
  /** Further tools. */
  readonly children?: ComponentChildren;
}

export function OutputView({ of: polled, label, noTasks, children }: Props): JSX.Element {
  const { data, error, again } = polled;
  const { query } = usePageContext().route;
  const [follows, setFollows] = useState(true);
  const [most, setMost] = useState(SHOWN_LINES);
  const box = useRef<HTMLPreElement>(null);
  const stream = query.get('stream') ?? '';
  const search = query.get('search') ?? '';
  const matches = useMemo(() => {
    const wanted = search.toLowerCase();
    const isMatch = ({ text, isGap }: MergedLine): boolean =>
      wanted === '' || (isGap !== true && text.toLowerCase().includes(wanted));
    return (data?.lines ?? []).filter((line) => (stream === '' || line.stream === stream) && isMatch(line));
  }, [data, stream, search]);
  useLayoutEffect(() => {
    if (follows) box.current?.scrollTo({ top: box.current.scrollHeight });
  }, [matches, follows]);
  const showEarlier = (): void => {
    setFollows(false);
    setMost(most + SHOWN_LINES);
    box.current?.scrollTo({ top: 0 });
  };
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
        {children}
      </p>
      <ErrorNotice error={error} />
      {data === null ? null : <Absences of={data.outputs} again={again} />}
      {data === null ? null : <Cuts of={data} />}
      {matches.length <= most ? null : (
        <p>
          <button onClick={showEarlier}>Show earlier lines</button>{' '}
          <span class="soft">{count(matches.length - most)} above</span>
        </p>
      )}
      <pre
        ref={box}
        tabIndex={0}
        aria-label={label}
        onScroll={({ currentTarget: pre }) => setFollows(pre.scrollHeight - pre.scrollTop - pre.clientHeight < 4)}
      >
        {matches.length > 0 ? null : <span class="soft">{emptyText(polled, noTasks)}</span>}
        {matches.slice(-most).map((line) => (
          <Line key={line.key} line={line} />
        ))}
      </pre>
    </section>
  );
}
