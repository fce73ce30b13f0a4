/** The columns of agents, and which of them `mete agents` and the web UI show. */
import { hostPort } from '../../base/host-port.js';
import type { AgentJson, DeviceJson } from '../../protocol/master-responses.js';
import { amountOf, resourceText, type SharedColumn } from './column.js';
import type { KnownAgent } from './known-agents.js';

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

/** The task or executor that has a device; '' for none, or one that the user may not view. */
function holderOf({ task_id: task, executor_id: executor }: DeviceJson): string {
  return task ?? executor ?? '';
}

/** `4 NVIDIA A100, 1 lost; used by train.0 train.1` */
function devicesText({ devices = [] }: AgentJson): string {
  const counts = new Map<string, number>();
  for (const { model, resource } of devices) counts.set(model || resource, (counts.get(model || resource) ?? 0) + 1);
  const lost = devices.filter(({ state }) => state === 'lost').length;
  if (lost > 0) counts.set('lost', lost);
  const holders = [...new Set(devices.map(holderOf))].filter((id) => id !== '');
  const text = [...counts].map(([name, count]) => `${count} ${name}`).join(', ');
  return holders.length === 0 ? text : `${text}; used by ${holders.join(' ')}`;
}

export const DEVICE_COLUMNS = {
  resource: { title: 'Resource', value: ({ resource }) => resource },
  id: { title: 'Device', value: ({ id }) => id },
  model: { title: 'Model', value: ({ model }) => model },
  memory: { title: 'Memory', value: ({ memory_mb: mb }) => mb ?? '', format: 'mem' },
  state: { title: 'State', value: ({ state }) => state },
  holder: { title: 'Task', value: holderOf },
} as const satisfies Readonly<Record<string, SharedColumn<DeviceJson>>>;

function activityOf({ active, failing, silent, disk_pressure: hasDiskPressure }: AgentJson): string {
  if (silent === true) return 'silent';
  if (hasDiskPressure === true) return 'disk-full';
  if (!active) return 'inactive';
  return failing === undefined ? 'active' : 'failing';
}

/** The version of mete that an agent runs. Its first releases did not report one. */
export function releaseOf({ release = 'older' }: Pick<AgentJson, 'release'>): string {
  return release;
}

const COLUMNS = {
  id: { title: 'ID', value: ({ id }) => id, format: 'id' },
  host: { title: 'Agent', heading: 'HOST', value: ({ hostname, port }) => hostPort(hostname, port) },
  state: { title: 'State', value: agentState },
  /** Whether it gets offers. */
  activity: { title: 'State', value: activityOf },
  /** For scripts, which have `activity` under the heading of the state. */
  detail: { title: 'Detail', value: agentState },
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
    value: ({ attributes }) =>
      Object.entries(attributes)
        .map(([name, value]) => `${name}:${value}`)
        .join(' '),
  },
  devices: { title: 'Devices', value: devicesText },
  /** For scripts: empty if the agent reports none. */
  release: { title: 'Release', value: ({ release = '' }) => release },
  version: { title: 'Version', value: releaseOf },
  registered: { title: 'Registered', value: ({ registered_time: at }) => at, format: 'time' },
} satisfies Readonly<Record<string, SharedColumn<AgentJson>>>;

export type AgentColumn = keyof typeof COLUMNS;

export const AGENT_COLUMNS: Readonly<Record<AgentColumn, SharedColumn<AgentJson>>> = COLUMNS;

/** Scripts rely on the order: new columns come last. */
export const AGENT_LISTS = {
  script: ['id', 'host', 'activity', 'total', 'used', 'offered', 'release', 'devices', 'detail'],
  /** Without GPUs and devices if no agent has any. */
  terminal: ['id', 'host', 'state', 'version', 'cpus', 'gpus', 'mem', 'disk', 'devices'],
  wideTerminal: ['id', 'host', 'state', 'version', 'cpus', 'gpus', 'mem', 'disk', 'devices', 'offered'],
  web: [
    'host',
    'state',
    'cpus',
    'mem',
    'disk',
    'gpus',
    'devices',
    'domain',
    'attributes',
    'version',
    'registered',
    'id',
  ],
} as const satisfies Readonly<Record<string, readonly AgentColumn[]>>;

export function agentState(agent: KnownAgent): string {
  const { connected, silent, deactivated, drain_info: drain, absence } = agent;
  const fault = absence ?? (!connected ? 'disconnected' : silent === true ? 'silent' : undefined);
  if (drain === undefined && !deactivated) return fault ?? activityOf(agent);

  const ordered = drain === undefined ? 'deactivated' : (drain.state ?? 'draining').toLowerCase();
  return fault === undefined ? ordered : `${fault}, ${ordered}`;
}
