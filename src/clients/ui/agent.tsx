/** Page of an agent, and page of a framework on an agent. Frameworks and executors are read from the agent. */
import type { AgentExecutorJson, AgentFrameworkJson, AgentStateJson } from '../../protocol/agent-responses.js';
import type { AgentJson, DeviceJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { amountOf } from '../columns/column.js';
import { AgentActions } from './actions.jsx';
import { AgentErrorNotice, useAgent } from './agent-client.jsx';
import { AGENT_COLUMNS, agentState, DEVICE_COLUMNS, releaseOf } from '../columns/agents.js';
import { toneOf } from './agent-status.js';
import { usePageContext } from './context.js';
import { executorPath } from './executor-ids.js';
import { agentName, amount, amounts } from './format.js';
import { OnAgent } from './on-agent.jsx';
import { type ParentPages, type Fact, FactList, Status, Page, ResourceBars, Time } from './components.jsx';
import type { Polled } from './poll.js';
import { link } from './route.js';
import { webColumn } from './shared-columns.jsx';
import { type Column, Table } from './table.jsx';
import { TaskTable } from './task-table.jsx';
import { diskFacts, useUsageFacts } from './usage.js';

function held(executors: readonly AgentExecutorJson[], kind: string): number {
  return executors.reduce((sum, { resources }) => sum + amountOf(resources, kind), 0);
}

function liveTasks({ tasks, queued_tasks: queued }: AgentExecutorJson): number {
  return tasks.length + queued.length;
}

function totalOf(executors: readonly AgentExecutorJson[], tasksOf: (executor: AgentExecutorJson) => number): number {
  return executors.reduce((sum, executor) => sum + tasksOf(executor), 0);
}

function frameworkColumns(agentId: string): readonly Column<AgentFrameworkJson>[] {
  return [
    {
      title: 'Framework',
      value: ({ name }) => name,
      show: ({ id, name }) => <a href={link(['agents', agentId, 'frameworks', id])}>{name === '' ? id : name}</a>,
    },
    { title: 'User', value: ({ user }) => user },
    { title: 'Roles', value: ({ roles, role = '' }) => roles?.join(', ') ?? role },
  ];
}

const HELD: readonly Column<AgentFrameworkJson>[] = [
  { title: 'Executors', value: ({ executors }) => executors.length, isNumber: true },
  { title: 'Tasks', value: ({ executors }) => totalOf(executors, liveTasks), isNumber: true },
  { title: 'CPUs', value: ({ executors }) => held(executors, 'cpus'), isNumber: true },
  webColumn({ title: 'Memory', value: ({ executors }) => held(executors, 'mem'), format: 'mem' }),
];

const RUN: readonly Column<AgentFrameworkJson>[] = [
  { title: 'Executors', value: ({ completed_executors: ended }) => ended.length, isNumber: true },
  {
    title: 'Tasks',
    value: ({ completed_executors: ended }) => totalOf(ended, ({ completed_tasks: tasks }) => tasks.length),
    isNumber: true,
  },
];

/** Running and completed frameworks on an agent. */
function Frameworks({
  agent,
  state,
}: {
  readonly agent: AgentJson;
  readonly state: Polled<AgentStateJson>;
}): JSX.Element | null {
  if (usePageContext().overview.journal !== undefined) return null;
  const common = { keyOf: ({ id }: AgentFrameworkJson) => id, empty: 'None.', error: state.error };
  const columns = frameworkColumns(agent.id);
  return (
    <>
      <AgentErrorNotice agent={agent} of={state} />
      <Table
        {...{ name: 'frameworks', title: 'Frameworks', columns: [...columns, ...HELD], ...common }}
        rows={state.data?.frameworks ?? null}
      />
      <Table
        {...{ name: 'ended', title: 'Completed frameworks', columns: [...columns, ...RUN], ...common }}
        rows={state.data?.completed_frameworks.toReversed() ?? null}
      />
    </>
  );
}

interface Reservation {
  readonly role: string;
  readonly resources: AgentJson['resources'];
}

const RESERVED: readonly Column<Reservation>[] = [
  { title: 'Role', value: ({ role = '' }) => role },
  { title: 'Resources', value: ({ resources }) => amounts(resources) },
];

function holderLink(device: DeviceJson): JSX.Element | string {
  const { framework_id: framework, task_id: task } = device;
  if (framework === undefined || task === undefined) return DEVICE_COLUMNS.holder.value(device);
  return <a href={link(['frameworks', framework, 'tasks', task])}>{task}</a>;
}

const DEVICES: readonly Column<DeviceJson>[] = [
  DEVICE_COLUMNS.id,
  DEVICE_COLUMNS.resource,
  DEVICE_COLUMNS.model,
  { ...DEVICE_COLUMNS.memory, show: ({ memory_mb: mb = 0 }) => (mb === 0 ? '' : amount(mb, 'mem')), isNumber: true },
  DEVICE_COLUMNS.state,
  { ...DEVICE_COLUMNS.holder, show: holderLink },
];

function factsOf(agent: AgentJson, usage: readonly Fact[]): readonly Fact[] {
  return [
    { name: 'State', value: <Status tone={toneOf(agent)}>{agentState(agent)}</Status> },
    ...usage,
    { name: 'Address', value: agent.pid.replace(/^.*@/, '') },
    { name: 'Domain', value: AGENT_COLUMNS.domain.value(agent) },
    { name: 'Version', value: releaseOf(agent) },
    { name: 'Mesos API', value: agent.version },
    { name: 'Registered', value: <Time at={agent.registered_time} /> },
    { name: 'Reregistered', value: agent.reregistered_time === undefined ? '' : <Time at={agent.reregistered_time} /> },
    { name: 'Ports', value: agent.resources['ports'] },
    { name: 'Attributes', value: AGENT_COLUMNS.attributes.value(agent) },
    { name: 'Log', value: <a href={link(['agents', agent.id, 'log'])}>follow</a> },
    { name: 'ID', value: agent.id },
  ];
}

function One({ agent, parents }: { readonly agent: AgentJson; readonly parents: ParentPages }): JSX.Element {
  const { resources, used_resources: used, offered_resources: offered, reserved_resources: reserved } = agent;
  const state = useAgent<AgentStateJson>(agent, 'state');
  const usage = [...useUsageFacts(agent), ...diskFacts(state.data)];
  const kinds = Object.keys(resources).filter((kind) => amountOf(resources, kind) > 0);
  const bars = kinds.map((kind) => {
    const total = amountOf(resources, kind);
    const allocated = amountOf(used, kind);
    return [kind, { total, allocated, offered: amountOf(offered, kind) }] as const;
  });
  const roles = Object.entries(reserved).map(([role, amountsOf]) => ({ role, resources: amountsOf }));
  const keyOf = ({ role }: Reservation): string => role;
  return (
    <Page title={agentName(agent)} parents={parents.slice(0, -1)}>
      <FactList of={factsOf(agent, usage)} />
      {agent.disk_pressure !== true ? null : (
        <p class="notice" role="status">
          The disk of its work directory is nearly full, so it gets no new work. The bars show what is allocated, not
          what is used.
        </p>
      )}
      <AgentActions agent={agent} />
      <ResourceBars of={bars} />
      <Table name="devices" title="Devices" rows={agent.devices ?? []} columns={DEVICES} keyOf={({ id }) => id} />
      <Table name="reserved" title="Reservations" rows={roles} columns={RESERVED} keyOf={keyOf} />
      <TaskTable list="active" of={{ slave_id: agent.id }} />
      <Frameworks agent={agent} state={state} />
      <TaskTable list="completed" of={{ slave_id: agent.id }} />
    </Page>
  );
}

export function AgentPage({ id }: { readonly id: string }): JSX.Element {
  return <OnAgent agentId={id} title={id} show={(agent, parents) => <One agent={agent} parents={parents} />} />;
}

function executorColumns(agentId: string, frameworkId: string): readonly Column<AgentExecutorJson>[] {
  const path = (executorId: string): string[] => executorPath({ agentId, frameworkId, executorId });
  return [
    { title: 'Executor', value: ({ id }) => id, show: ({ id }) => <a href={link(path(id))}>{id}</a> },
    { title: 'Role', value: ({ role = '' }) => role },
    { title: 'Tasks', value: liveTasks, isNumber: true },
    { title: 'Completed tasks', value: ({ completed_tasks: completed }) => completed.length, isNumber: true },
    { title: 'CPUs', value: ({ resources }) => amountOf(resources, 'cpus'), isNumber: true },
    webColumn({ title: 'Memory', value: ({ resources }) => amountOf(resources, 'mem'), format: 'mem' }),
    {
      title: 'Sandbox',
      value: ({ container }) => container,
      show: ({ id, directory }) => <a href={link([...path(id), 'browse'], { path: directory })}>files</a>,
    },
  ];
}

interface PlaceProps {
  readonly agentId: string;
  readonly frameworkId: string;
}

interface ExecutorsProps extends Pick<PlaceProps, 'frameworkId'> {
  readonly agent: AgentJson;
  readonly parents: ParentPages;
}

/** Running and completed executors of a framework on an agent. */
function Executors({ agent, frameworkId, parents }: ExecutorsProps): JSX.Element {
  const state = useAgent<AgentStateJson>(agent, 'state');
  const all = [...(state.data?.frameworks ?? []), ...(state.data?.completed_frameworks ?? [])];
  const framework = all.find(({ id }) => id === frameworkId);
  const isLoaded = state.data !== null;
  const columns = executorColumns(agent.id, frameworkId);
  const keyOf = ({ container }: AgentExecutorJson): string => container;
  const common = { columns, keyOf, error: state.error };
  const among = { slave_id: agent.id, framework_id: frameworkId };
  return (
    <Page title={framework?.name ?? frameworkId} parents={parents}>
      <FactList of={[{ name: 'Framework', value: <a href={link(['frameworks', frameworkId])}>on all agents</a> }]} />
      <AgentErrorNotice agent={agent} of={state} />
      <Table
        {...{ name: 'executors', title: 'Executors', empty: 'None.', ...common }}
        rows={isLoaded ? (framework?.executors ?? []) : null}
      />
      <Table
        {...{ name: 'ended', title: 'Completed executors', empty: 'None.', ...common }}
        rows={isLoaded ? (framework?.completed_executors.toReversed() ?? []) : null}
      />
      <TaskTable list="active" of={among} />
      <TaskTable list="completed" of={among} />
    </Page>
  );
}

export function FrameworkOnAgentPage({ agentId, frameworkId }: PlaceProps): JSX.Element {
  const show = (agent: AgentJson, parents: ParentPages): JSX.Element => (
    <Executors {...{ agent, frameworkId, parents }} />
  );
  return <OnAgent agentId={agentId} title={frameworkId} show={show} />;
}
