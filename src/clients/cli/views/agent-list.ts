/** `mete agents`: registered agents, then those that are awaited after a failover, and unreachable ones. */
import { hostPort } from '../../../base/host-port.js';
import { AGENT_COLUMNS, AGENT_LISTS, type AgentColumn, DEVICE_COLUMNS, agentState } from '../../columns/agents.js';
import type { AgentListJson, UnreachableAgentJson } from '../../../protocol/master-responses.js';
import { ageText } from '../object-text.js';
import { cellOf, headingOf, type Rows, scriptTable } from './columns.js';
import { type KnownAgent, knownAgents } from '../../columns/known-agents.js';
import { printableCell } from '../table.js';

/** From this terminal width on, offered resources are shown. */
const WIDE_COLUMNS = 120;

function hostOf({ hostname, port }: Pick<UnreachableAgentJson, 'hostname' | 'port'>): string {
  if (hostname === undefined || hostname === '') return '';
  return port === undefined ? hostname : hostPort(hostname, port);
}

function absentAgents(lists: AgentListJson): KnownAgent[] {
  return knownAgents(lists).filter(({ absence }) => absence !== undefined);
}

function conflictRows({ conflicts = [] }: AgentListJson): [id: string, host: string, state: string][] {
  return conflicts.map(({ id, ip, port }) => [id, hostPort(ip, port), 'conflict']);
}

export function conflictNotes({ conflicts = [] }: AgentListJson): string[] {
  return conflicts.map(({ id, hostname, ip, port, other_cluster: cluster }) => {
    const machine = printableCell(hostname === ip ? ip : `${hostname} (${ip})`);
    const command = printableCell(`mete agent resolve ${id} --keep`);
    const keep = `${command} ${printableCell(hostPort(ip, port))}`;
    if (cluster === undefined) {
      return `${machine} has another copy of an agent's work directory; keep this copy, or the agent's:\n  ${keep}\n  ${command} current`;
    }
    return (
      `${machine} has tasks or volumes of another cluster; bring them in, or clear the agent:\n  ${keep}\n  ${command} current --force\n` +
      `if this master was rebuilt, and that cluster is its former one, take its id instead:\n  ${keep} --take-cluster-id`
    );
  });
}

/** For scripts: all resources, with complete ids. */
export function agentRows(lists: AgentListJson): Rows {
  const { columns, rows } = scriptTable(AGENT_COLUMNS, AGENT_LISTS.script, lists.slaves);
  const rowOf = (cells: Partial<Record<AgentColumn, string>>): string[] =>
    AGENT_LISTS.script.map((key) => cells[key] ?? '');

  const absent = absentAgents(lists).map((agent) =>
    rowOf({ id: agent.id, host: hostOf(agent), activity: agent.absence!, detail: agentState(agent) }),
  );
  const conflicts = conflictRows(lists).map(([id, host, state]) => rowOf({ id, host, activity: state, detail: state }));
  return { columns, rows: [...rows, ...absent, ...conflicts] };
}

/** `mete agents --devices`: a row for each device. */
export function deviceTable({ slaves }: AgentListJson): Rows {
  const columns = Object.values(DEVICE_COLUMNS);
  const rows = slaves.flatMap((agent) =>
    (agent.devices ?? []).map((device) => [hostOf(agent), ...columns.map((column) => cellOf(column, device, false))]),
  );
  return { columns: ['HOST', ...columns.map((column) => headingOf(column))], rows };
}

/** For terminals: a column for each amount, so that 80 columns suffice. */
export function agentTable(lists: AgentListJson, terminalColumns: number): Rows {
  const agents = lists.slaves;
  const isShown = (key: AgentColumn): boolean => {
    const { use } = AGENT_COLUMNS[key];
    if (use !== undefined) return agents.some((agent) => use.total(agent) > 0);
    return key !== 'devices' || agents.some(({ devices = [] }) => devices.length > 0);
  };
  const keys = AGENT_LISTS[terminalColumns >= WIDE_COLUMNS ? 'wideTerminal' : 'terminal'].filter(isShown);
  const lostAt = new Map((lists.unreachable_agents ?? []).map(({ id, unreachable_time: at }) => [id, at]));
  const absent = absentAgents(lists).map((agent) => {
    const at = lostAt.get(agent.id);
    const state = agentState(agent);
    return [
      agent.id,
      hostOf(agent),
      at === undefined ? state : state.replace('unreachable', `unreachable ${ageText(at)}`),
    ];
  });
  const { columns, rows } = scriptTable(AGENT_COLUMNS, keys, agents);
  return { columns, rows: [...rows, ...absent, ...conflictRows(lists)] };
}
