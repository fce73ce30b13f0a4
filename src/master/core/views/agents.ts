/** Agents in /state and /slaves. */
import { setOwn } from '../../../base/fields.js';
import { domainInfo } from '../../../protocol/messages/common.js';
import type {
  AgentJson,
  AgentListJson,
  AwaitedAgentJson,
  DomainJson,
  UnreachableAgentJson,
} from '../../../protocol/master-responses.js';
import type { AgentInfo } from '../../../protocol/messages/framework.js';
import { drainInfo } from '../../../protocol/messages/operator-shapes.js';
import { toV1Json } from '../../../protocol/v1/json.js';
import { attributesFromMessages, resourcesFromMessages } from '../../../resources/message-form.js';
import { resourceModel } from '../../../resources/print-model.js';
import { printRanges } from '../../../resources/print-text.js';
import type { Resources } from '../../../resources/resources.js';
import { pidOf } from './describe.js';
import type { Agent, MasterState } from '../state.js';
import { offeredOf, usedOnAgent } from '../usage.js';
import { viewDevices } from './devices.js';
import { type Pieces, printViews } from './print.js';
import type { Visibility } from './visibility.js';
import { fullResources, seconds } from './json.js';

function attributeMap(info: AgentInfo): AgentJson['attributes'] {
  const map: Record<string, string | number> = {};
  for (const attribute of attributesFromMessages(info.attributes)) {
    if (attribute.type === 'TEXT') setOwn(map, attribute.name, attribute.text);
    else if (attribute.type === 'SCALAR') setOwn(map, attribute.name, attribute.value);
    else setOwn(map, attribute.name, printRanges(attribute.ranges));
  }
  return map;
}

export function viewInfo(info: AgentInfo): AwaitedAgentJson {
  return {
    id: info.id ?? '',
    hostname: info.hostname,
    port: info.port ?? 0,
    attributes: attributeMap(info),
    ...(info.domain === undefined ? {} : { domain: toV1Json(domainInfo, info.domain) as DomainJson }),
  };
}

/** An agent that is not registered, with the resources that it had. */
function viewAbsent(info: AgentInfo): AwaitedAgentJson {
  return { ...viewInfo(info), resources: resourceModel(resourcesFromMessages(info.resources ?? [])) };
}

function byReservedRole(resources: Resources): [role: string, resources: Resources][] {
  const roles = new Set(resources.lots.flatMap(({ descriptor }) => descriptor.reservedRole ?? []));
  return [...roles].map((role) => [role, resources.reserved(role)]);
}

export function viewAgent(state: MasterState, agent: Agent, visibility: Visibility = null): AgentJson {
  const { total } = agent;
  const draining = state.draining.get(agent.id);
  const failing = state.allocator.queue.failureOf(agent.id);
  const used = usedOnAgent(agent);
  const offered = offeredOf(agent);
  const reserved = byReservedRole(total).filter(([role]) => visibility?.role(role) ?? true);
  const unreserved = total.unreserved();
  return {
    ...viewInfo(agent.info),
    pid: pidOf(agent),
    registered_time: seconds(agent.registeredMs),
    ...(agent.reregisteredMs === null ? {} : { reregistered_time: seconds(agent.reregisteredMs) }),
    resources: resourceModel(total),
    used_resources: resourceModel(used),
    offered_resources: resourceModel(offered),
    reserved_resources: Object.fromEntries(reserved.map(([role, part]) => [role, resourceModel(part)])),
    unreserved_resources: resourceModel(unreserved),
    active: agent.active,
    connected: agent.link !== null,
    deactivated: state.deactivatedAgents.has(agent.id),
    ...(agent.hasDiskPressure ? { disk_pressure: true } : {}),
    ...(failing === null ? {} : { failing }),
    version: agent.version,
    ...(agent.release === undefined ? {} : { release: agent.release }),
    ...(agent.devices === undefined ? {} : { devices: viewDevices(state, agent, visibility) }),
    capabilities: [...agent.capabilities],
    ...(draining === undefined ? {} : { drain_info: toV1Json(drainInfo, draining.info) as { state?: string } }),
    ...(draining?.startedMs == null ? {} : { estimated_drain_start_time_seconds: seconds(draining.startedMs) }),
    ...fullResourcesOf(reserved, unreserved, visible(used, visibility), visible(offered, visibility)),
  };
}

/** Resources that are unreserved or reserved for visible roles. */
function visible(resources: Resources, visibility: Visibility): Resources {
  if (visibility === null) return resources;
  return resources.filter(({ descriptor: { reservedRole } }) => reservedRole === null || visibility.role(reservedRole));
}

function fullResourcesOf(
  reserved: readonly [role: string, resources: Resources][],
  unreserved: Resources,
  used: Resources,
  offered: Resources,
): Pick<AgentJson, Extract<keyof AgentJson, `${string}_full`>> {
  return {
    reserved_resources_full: Object.fromEntries(reserved.map(([role, part]) => [role, fullResources(part)])),
    unreserved_resources_full: fullResources(unreserved),
    used_resources_full: fullResources(used),
    offered_resources_full: fullResources(offered),
  };
}

/** Selects agents; default: all. */
export interface AgentSearch {
  readonly id?: string | undefined;
  /** A part of the id or hostname, in any case. */
  readonly text?: string | undefined;
  /** Maximum number of agents. */
  readonly limit?: number | undefined;
}

interface KnownAgent {
  readonly id?: string | undefined;
  readonly hostname?: string | undefined;
}

function selected<T>(agents: Iterable<T>, { id, text, limit }: AgentSearch, of: (agent: T) => KnownAgent): T[] {
  const wanted = text?.toLowerCase() ?? '';
  const found: T[] = [];
  for (const agent of agents) {
    if (found.length === limit) break;
    const known = of(agent);
    if (id !== undefined && known.id !== id) continue;
    const names = wanted === '' ? '' : `${known.id ?? ''}\n${known.hostname ?? ''}`.toLowerCase();
    if (names.includes(wanted)) found.push(agent);
  }
  return found;
}

/** Unreachable agents as JSON; the description may be missing if a former leader marked them. */
export function printUnreachable(state: MasterState, search: AgentSearch = {}): Pieces {
  const { unreachableAgents, unreachableInfos } = state;
  const agents = selected(unreachableAgents, search, ([id]) => ({ id, ...unreachableInfos.get(id) }));
  return printViews(agents, ([id, sinceMs]): UnreachableAgentJson => {
    const info = unreachableInfos.get(id);
    return { ...(info && viewAbsent(info)), id, unreachable_time: seconds(sinceMs) };
  });
}

/** Agents as JSON, one chunk each. */
export function printAgents(
  state: MasterState,
  search: AgentSearch = {},
  visibility: Visibility = null,
): Record<Exclude<keyof AgentListJson, 'unreachable_agents'>, Pieces> {
  const agents = selected(state.agents.values(), search, ({ info }) => info);
  const recovered = selected(state.recoveredAgents.values(), search, (info) => info);
  return {
    slaves: printViews(agents, (agent) => viewAgent(state, agent, visibility)),
    recovered_slaves: printViews(recovered, viewAbsent),
  };
}
