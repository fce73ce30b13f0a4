/** The columns of agents, and which of them `mete agents` and the web UI show. */
import { hostPort } from '../../base/host-port.js';
import type { AgentJson } from '../../protocol/master-responses.js';
import { amountOf, resourceText, type SharedColumn } from './column.js';

/** `europe / a` */
function domainText({ domain }: AgentJson): string {
  const { region, zone } = domain?.fault_domain ?? {};
  return region === undefined || zone === undefined ? '' : `${region.name} / ${zone.name}`;
}

function useOf(kind: string, title: string): SharedColumn<AgentJson> {
  const total = ({ resources }: AgentJson): number => amountOf(resources, kind);
  const value = ({ used_resources: used }: AgentJson): number => amountOf(used, kind);
  return { title, heading: kind.toUpperCase(), value, use: { kind, total } };
}

const COLUMNS = {
  id: { title: 'ID', value: ({ id }) => id, format: 'id' },
  host: { title: 'Agent', heading: 'HOST', value: ({ hostname, port }) => hostPort(hostname, port) },
  state: { title: 'State', value: agentState },
  /** Whether it gets offers. */
  activity: { title: 'State', value: ({ active }) => (active ? 'active' : 'inactive') },
  cpus: useOf('cpus', 'CPUs'),
  gpus: useOf('gpus', 'GPUs'),
  mem: useOf('mem', 'Memory'),
  disk: useOf('disk', 'Disk'),
  total: { title: 'Total', value: ({ resources }) => resourceText(resources) },
  used: { title: 'Used', value: ({ used_resources: used }) => resourceText(used) },
  offered: { title: 'Offered', value: ({ offered_resources: offered }) => resourceText(offered) },
  domain: { title: 'Domain', value: domainText },
  attributes: {
    title: 'Attributes',
    value: ({ attributes }) => Object.entries(attributes).map(([name, value]) => `${name}:${value}`).join(' '),
  },
  release: { title: 'Release', value: ({ release = '' }) => release },
  registered: { title: 'Registered', value: ({ registered_time: at }) => at, format: 'time' },
} satisfies Readonly<Record<string, SharedColumn<AgentJson>>>;

export type AgentColumn = keyof typeof COLUMNS;

export const AGENT_COLUMNS: Readonly<Record<AgentColumn, SharedColumn<AgentJson>>> = COLUMNS;

/** Scripts rely on the order: new columns come last. */
export const AGENT_LISTS = {
  script: ['id', 'host', 'activity', 'total', 'used', 'offered', 'release'],
  /** Without GPUs if no agent has any, and without the release if all have the same. */
  terminal: ['id', 'host', 'state', 'release', 'cpus', 'gpus', 'mem', 'disk'],
  wideTerminal: ['id', 'host', 'state', 'release', 'cpus', 'gpus', 'mem', 'disk', 'offered'],
  web: ['host', 'state', 'cpus', 'mem', 'disk', 'gpus', 'domain', 'attributes', 'release', 'registered', 'id'],
} as const satisfies Readonly<Record<string, readonly AgentColumn[]>>;

export function agentState({ active, connected, deactivated, drain_info: drain }: AgentJson): string {
  if (drain !== undefined) return (drain.state ?? 'draining').toLowerCase();
  if (deactivated) return 'deactivated';
  if (!connected) return 'disconnected';
  return active ? 'active' : 'inactive';
}
