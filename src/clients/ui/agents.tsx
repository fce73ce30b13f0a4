/** Page of all agents with their total and used resources. */
import type {
  AgentJson,
  AgentListJson,
  AwaitedAgentJson,
  UnreachableAgentJson,
  AgentConflictJson,
} from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { AGENT_COLUMNS, AGENT_LISTS, agentState } from '../columns/agents.js';
import { amountOf } from '../columns/column.js';
import { type Absence, absentAgent } from '../columns/known-agents.js';
import { toneOf } from './agent-status.js';
import { requestJson } from './http-client.js';
import { agentName } from './format.js';
import { Status, NoAgents, Page } from './components.jsx';
import { usePoll } from './poll.js';
import { link } from './route.js';
import { webColumn, webColumns } from './shared-columns.jsx';
import { type Column, Table } from './table.jsx';
import { ErrorNotice } from './error-notice.jsx';

const COLUMNS = webColumns(AGENT_COLUMNS, AGENT_LISTS.web, {
  host: { show: (agent) => <a href={link(['agents', agent.id])}>{agentName(agent)}</a> },
  state: { show: (agent) => <Status tone={toneOf(agent)}>{agentState(agent)}</Status> },
});

/** All columns, with GPUs and devices if there are any. */
function columnsFor(agents: readonly AgentJson[]): readonly Column<AgentJson>[] {
  const hasGpus = agents.some(({ resources }) => amountOf(resources, 'gpus') > 0);
  const hasDevices = agents.some(({ devices = [] }) => devices.length > 0);
  const hidden = [...(hasGpus ? [] : [AGENT_COLUMNS.gpus]), ...(hasDevices ? [] : [AGENT_COLUMNS.devices])];
  return COLUMNS.filter(({ title }) => !hidden.some((column) => column.title === title));
}

type Absent = Pick<UnreachableAgentJson, 'id' | 'hostname' | 'port'>;

function nameOrId({ id, hostname, port = 0 }: Absent): string {
  return hostname === undefined ? id : agentName({ hostname, port });
}

function agentLink(agent: Absent): JSX.Element {
  return <a href={link(['agents', agent.id])}>{nameOrId(agent)}</a>;
}

function Conflict({ of }: { readonly of: AgentConflictJson }): JSX.Element {
  const { id, hostname, ip } = of;
  if (of.other_cluster !== undefined) {
    return (
      <p class="notice">
        {hostname} ({ip}) has tasks or volumes of another cluster. <code>mete agents</code> shows how to clear it, or to
        bring it in.
      </p>
    );
  }
  return (
    <p class="notice">
      {hostname} ({ip}) has another copy of the work directory of <a href={link(['agents', id])}>an agent</a>. Decide
      with{' '}
      <code>
        mete agent resolve {id} --keep {ip}
      </code>{' '}
      to keep its data, or <code>--keep current</code> to keep that of the agent.
    </p>
  );
}

/** An agent that is away may be drained or deactivated, too. */
function stateColumn<Row extends AwaitedAgentJson | UnreachableAgentJson>(absence: Absence): Column<Row> {
  return { title: 'State', value: (agent) => agentState(absentAgent(agent, absence)) };
}

const AWAITED: readonly Column<AwaitedAgentJson>[] = [
  { title: 'Agent', value: agentName, show: agentLink },
  stateColumn('awaited'),
  webColumn({ title: 'ID', value: ({ id }) => id, format: 'id' }),
];

const UNREACHABLE: readonly Column<UnreachableAgentJson>[] = [
  { title: 'Agent', value: nameOrId, show: agentLink },
  stateColumn('unreachable'),
  webColumn({ title: 'Unreachable', value: ({ unreachable_time: at }) => at, format: 'time' }),
  webColumn({ title: 'ID', value: ({ id }) => id, format: 'id' }),
];

export function AgentsPage(): JSX.Element {
  const { data, error } = usePoll<AgentListJson>('slaves', requestJson);
  const awaited = data?.recovered_slaves ?? [];
  const unreachable = data?.unreachable_agents ?? [];
  const agents = data?.slaves ?? null;
  const columns = useMemo(() => columnsFor(agents ?? []), [agents]);
  const keyOf = ({ id }: { readonly id: string }): string => id;
  const absence =
    awaited.length === 0 ? 'All agents are unreachable.' : 'None has reregistered since the last failover.';
  return (
    <Page title="Agents" hasHeading={false}>
      <ErrorNotice error={error} />
      {data?.conflicts?.map((one) => (
        <Conflict key={`${one.ip} ${one.port}`} of={one} />
      ))}
      <Table
        title="Agents"
        rows={agents}
        error={error}
        columns={columns}
        keyOf={keyOf}
        empty={awaited.length + unreachable.length === 0 ? <NoAgents /> : absence}
      />
      <Table name="awaited" title="Awaited agents" rows={awaited} columns={AWAITED} keyOf={keyOf} />
      <Table name="unreachable" title="Unreachable agents" rows={unreachable} columns={UNREACHABLE} keyOf={keyOf} />
    </Page>
  );
}
