/** Agents in every state as one kind of record, so that commands and pages need not tell the master's lists apart. */
import type {
  AgentJson,
  AgentListJson,
  AgentVolumeJson,
  AwaitedAgentJson,
  UnreachableAgentJson,
} from '../../protocol/master-responses.js';

export type Absence = 'awaited' | 'unreachable';

export interface KnownAgent extends AgentJson {
  /** Why it is not registered. It then has no address in `pid`, and uses nothing. */
  readonly absence?: Absence;
}

const UNREGISTERED: Omit<AgentJson, 'id'> = {
  hostname: '',
  port: 0,
  attributes: {},
  pid: '',
  version: '',
  capabilities: [],
  active: false,
  connected: false,
  deactivated: false,
  registered_time: 0,
  resources: {},
  used_resources: {},
  offered_resources: {},
  unreserved_resources: {},
  reserved_resources: {},
  reserved_resources_full: {},
  unreserved_resources_full: [],
  used_resources_full: [],
  offered_resources_full: [],
};

export function absentAgent(agent: AwaitedAgentJson | UnreachableAgentJson, absence: Absence): KnownAgent {
  return { ...UNREGISTERED, ...agent, absence };
}

export function knownAgents(lists: AgentListJson): KnownAgent[] {
  const { slaves, recovered_slaves: awaited = [], unreachable_agents: lost = [] } = lists;
  return [
    ...slaves,
    ...awaited.map((agent) => absentAgent(agent, 'awaited')),
    ...lost.map((agent) => absentAgent(agent, 'unreachable')),
  ];
}

interface DiskJson {
  readonly scalar?: { readonly value: number };
  readonly disk?: { readonly persistence?: { readonly id: string } };
}

export function volumesOf({ volumes, reserved_resources_full: reserved }: AgentJson): readonly AgentVolumeJson[] {
  if (volumes !== undefined) return volumes;

  return Object.entries(reserved).flatMap(([role, resources]) =>
    (resources as readonly DiskJson[]).flatMap(({ disk, scalar }) =>
      disk?.persistence === undefined ? [] : [{ id: disk.persistence.id, role, size_mb: scalar?.value ?? 0 }],
    ),
  );
}

export function volumeText({ id, role, size_mb: sizeMb }: AgentVolumeJson): string {
  return `${id} (${sizeMb} MB, role ${role})`;
}
