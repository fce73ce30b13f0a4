/** Pages of an executor: resource usage, tasks, and its sandbox with directories and files. */
import type { AgentStateJson } from '../../protocol/agent-responses.js';
import type { AgentJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { findExecutor } from '../columns/tasks.js';
import { AgentErrorNotice, filesOf, useAgent } from './agent-client.jsx';
import { usePageContext } from './context.js';
import { belowSandbox, executorPath, type ExecutorIds, sandboxOf } from './executor-ids.js';
import { FileList } from './files.jsx';
import { amounts } from './format.js';
import { type ParentPages, FactList, Page } from './components.jsx';
import { OnAgent } from './on-agent.jsx';
import { link } from './route.js';
import { Tail } from './tail.jsx';
import { TaskTable } from './task-table.jsx';
import { useUsageFacts } from './usage.js';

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

function Executor({ agent, ids, parents }: Shown): JSX.Element {
  const state = useAgent<AgentStateJson>(agent, 'state');
  const usage = useUsageFacts(agent, ids);
  const { agentId, frameworkId, executorId } = ids;
  const executor = findExecutor(state.data, frameworkId, executorId);
  const among = { slave_id: agentId, framework_id: frameworkId, executor_id: executorId };
  return (
    <Page title={executorId} parents={parents}>
      <FactList
        of={[
          { name: 'Name', value: executor?.name },
          { name: 'Resources', value: executor === undefined ? '' : amounts(executor.resources) },
          ...usage,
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
