/** Pages of an executor: resource usage, tasks, and its sandbox with directories and files. */
import type { AgentExecutorJson, AgentStateJson, ContainerUseJson } from '../../protocol/agent-responses.js';
import type { AgentJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { AgentErrorNotice, filesOf, useAgent } from './agent-client.jsx';
import { usePageContext } from './context.js';
import { belowSandbox, executorPath, type ExecutorIds, sandboxOf } from './executor-ids.js';
import { FileList } from './files.jsx';
import { amount, amounts, count, percent } from './format.js';
import { type ParentPages, FactList, Page } from './components.jsx';
import { OnAgent } from './on-agent.jsx';
import { link } from './route.js';
import { Tail } from './tail.jsx';
import { TaskTable } from './task-table.jsx';

interface Shown {
  readonly agent: AgentJson;
  readonly ids: ExecutorIds;
  readonly parents: ParentPages;
}

interface OnExecutorProps {
  readonly ids: ExecutorIds;
  readonly show: (of: Shown) => JSX.Element;
}

/** A page below the page of the framework on its agent. */
function OnExecutor({ ids, show }: OnExecutorProps): JSX.Element {
  const { agentId, frameworkId, executorId } = ids;
  const { frameworks, completed_frameworks: completed, journal } = usePageContext().overview;
  if (journal !== undefined) {
    return (
      <Page title={executorId}>
        <p>A journal has no executors and files.</p>
      </Page>
    );
  }
  const name = [...frameworks, ...completed].find(({ id }) => id === frameworkId)?.name;
  const framework = [name ?? 'framework', link(['agents', agentId, 'frameworks', frameworkId])] as const;
  return (
    <OnAgent
      {...{ agentId, title: executorId }}
      show={(agent, parents) => show({ agent, ids, parents: [...parents.slice(-1), framework] })}
    />
  );
}

/** CPU usage between the last two samples. */
function useCpuRate(now: ContainerUseJson['statistics'] | undefined): number | null {
  const last = useRef<ContainerUseJson['statistics'] | null>(null);
  const rate = useRef<number | null>(null);
  const before = last.current;
  if (now === undefined) return null;
  if (before?.timestamp !== now.timestamp) {
    const seconds = (of: ContainerUseJson['statistics']): number => of.cpus_user_time_secs + of.cpus_system_time_secs;
    if (before !== null) rate.current = (seconds(now) - seconds(before)) / (now.timestamp - before.timestamp);
    last.current = now;
  }
  return rate.current;
}

function memoryText({ mem_rss_bytes: used, mem_limit_bytes: limit }: ContainerUseJson['statistics']): string {
  const text = (bytes: number): string => amount(bytes / 1024 ** 2, 'mem');
  return limit > 0 ? `${text(used)} of ${text(limit)}, ${percent(used / limit)}` : text(used);
}

function findExecutor(
  state: AgentStateJson | null,
  { frameworkId, executorId }: ExecutorIds,
): AgentExecutorJson | undefined {
  const frameworks = [...(state?.frameworks ?? []), ...(state?.completed_frameworks ?? [])];
  const framework = frameworks.find(({ id }) => id === frameworkId);
  const executors = [...(framework?.executors ?? []), ...(framework?.completed_executors ?? []).toReversed()];
  return executors.find(({ id }) => id === executorId);
}

function Executor({ agent, ids, parents }: Shown): JSX.Element {
  const state = useAgent<AgentStateJson>(agent, 'state');
  const usages = useAgent<readonly ContainerUseJson[]>(agent, 'monitor/statistics');
  const { agentId, frameworkId, executorId } = ids;
  const usage = usages.data?.find((one) => one.framework_id === frameworkId && one.executor_id === executorId);
  const figures = usage?.statistics;
  const cpus = useCpuRate(figures);
  const executor = findExecutor(state.data, ids);
  const among = { slave_id: agentId, framework_id: frameworkId, executor_id: executorId };
  return (
    <Page title={executorId} parents={parents}>
      <FactList
        of={[
          { name: 'Name', value: executor?.name },
          { name: 'Resources', value: executor === undefined ? '' : amounts(executor.resources) },
          { name: 'CPU usage', value: cpus === null ? '' : `${cpus.toFixed(2)} of ${figures!.cpus_limit}` },
          { name: 'Memory usage', value: figures === undefined ? '' : memoryText(figures) },
          { name: 'Processes', value: figures === undefined ? '' : count(figures.processes) },
          { name: 'Role', value: executor?.role },
          { name: 'Container', value: executor?.container },
        ]}
      />
      <FileList agent={agent} ids={ids} paths={[sandboxOf(ids)]} title="Sandbox" />
      <TaskTable list="active" of={among} />
      <TaskTable list="completed" of={among} />
    </Page>
  );
}

export function ExecutorPage({ ids }: { readonly ids: ExecutorIds }): JSX.Element {
  return <OnExecutor ids={ids} show={(shown) => <Executor {...shown} />} />;
}

interface FileProps {
  readonly ids: ExecutorIds;
  /** A virtual path of the agent; '' for the latest sandbox. */
  readonly path: string;
}

/** Parent pages of a path: the executor, its sandbox and directories. */
function parentsOfFile(path: string, ids: ExecutorIds): ParentPages {
  const names = belowSandbox(path)
    .split('/')
    .filter((name) => name !== '');
  const root = path.slice(0, path.length - names.join('/').length).replace(/\/$/, '');
  const folder = (depth: number): string => [root, ...names.slice(0, depth)].join('/');
  const linkTo = (depth: number): string => link([...executorPath(ids), 'browse'], { path: folder(depth) });
  return [
    [ids.executorId, link(executorPath(ids))],
    ...names.map((_, depth) => [depth === 0 ? 'sandbox' : names[depth - 1]!, linkTo(depth)] as const),
  ];
}

/** Page of a directory in a sandbox. */
export function BrowsePage({ ids, path: given }: FileProps): JSX.Element {
  const path = given === '' ? sandboxOf(ids) : given;
  const show = ({ agent, parents }: Shown): JSX.Element => (
    <Page
      title={belowSandbox(path) === '' ? 'Sandbox' : belowSandbox(path).replace(/^.*\//, '')}
      parents={[...parents, ...parentsOfFile(path, ids)]}
    >
      <FileList agent={agent} ids={ids} paths={[path]} title="Files" />
    </Page>
  );
  return <OnExecutor ids={ids} show={show} />;
}

/** Page of a file in a sandbox. */
export function TailPage({ ids, path }: FileProps): JSX.Element {
  const show = ({ agent, parents }: Shown): JSX.Element => (
    <Page title={path.replace(/^.*\//, '')} parents={[...parents, ...parentsOfFile(path, ids)]}>
      <Tail
        files={filesOf(agent)}
        path={path}
        onError={(error, again) => <AgentErrorNotice agent={agent} of={{ error, again }} />}
      />
    </Page>
  );
  return <OnExecutor ids={ids} show={show} />;
}
