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
import { reservedByRole, resourceModel } from '../../../resources/print-model.js';
import { printRanges } from '../../../resources/print-text.js';
import type { Resources } from '../../../resources/resources.js';
import { missesPings } from '../agents/pings.js';
import { pidOf } from './describe.js';
import type { Agent, MasterState } from '../state.js';
import { offeredOf, usedOnAgent } from '../usage.js';
import { viewDevices } from './devices.js';
import { memoizeByValue } from './memoize.js';
import { type Pieces, printInside, printItems, printViews } from './print.js';
import type { Visibility } from './visibility.js';
import { fullResources, seconds, type Sparse } from './json.js';
import { volumesOn } from '../agents/record.js';
import { conflictsIn } from '../agents/claimants.js';
import type { AgentId } from '../../../protocol/schema/schema.js';

export function attributeMap(info: AgentInfo): AgentJson['attributes'] {
  const map: Record<string, string | number> = {};
  for (const attribute of attributesFromMessages(info.attributes)) {
    // Constraints test the first value of a name.
    if (Object.hasOwn(map, attribute.name)) continue;
    if (attribute.type === 'TEXT') setOwn(map, attribute.name, attribute.text);
    else if (attribute.type === 'SCALAR') setOwn(map, attribute.name, attribute.value);
    else setOwn(map, attribute.name, printRanges(attribute.ranges));
  }
  return map;
}

/** The JSON view of an agent that is not registered now, with its last known resources. */
function viewAbsent(info: AgentInfo): Sparse<AwaitedAgentJson> {
  return {
    id: info.id ?? '',
    hostname: info.hostname,
    port: info.port ?? 0,
    attributes: attributeMap(info),
    domain: viewDomain(info),
    resources: resourceModel(resourcesFromMessages(info.resources ?? [])),
  };
}

/** Reports on an agent that is not currently registered: whether it is deactivated or draining, and its volumes. */
function viewRecord(
  state: MasterState,
  id: AgentId,
  visibility: Visibility,
): Sparse<Pick<AwaitedAgentJson, 'deactivated' | 'drain_info' | 'volumes'>> {
  const draining = state.draining.get(id);
  const volumes = volumesOn(state, id)
    .filter(({ role }) => visibility?.role(role) ?? true)
    .map(({ sizeMb, ...volume }) => ({ ...volume, size_mb: sizeMb }));
  return {
    deactivated: state.deactivatedAgents.has(id) ? true : undefined,
    drain_info: draining && (toV1Json(drainInfo, draining.info) as { state?: string }),
    volumes: volumes.length === 0 ? undefined : volumes,
  };
}

function viewDomain({ domain }: AgentInfo): DomainJson | undefined {
  return domain && (toV1Json(domainInfo, domain) as DomainJson);
}

type ResourceField = Extract<keyof AgentJson, `${string}resources${string}`>;

/** The JSON view of an agent, without the fields for its resources. */
export function viewAgent(
  state: MasterState,
  agent: Agent,
  visibility: Visibility = null,
): Sparse<Omit<AgentJson, ResourceField>> {
  const { id, info } = agent;
  const draining = state.draining.get(id);
  return {
    id,
    hostname: info.hostname,
    port: info.port ?? 0,
    attributes: attributeMap(info),
    domain: viewDomain(info),
    pid: pidOf(agent),
    registered_time: seconds(agent.registeredMs),
    reregistered_time: agent.reregisteredMs === null ? undefined : seconds(agent.reregisteredMs),
    active: agent.active,
    connected: agent.link !== null,
    deactivated: state.deactivatedAgents.has(id),
    disk_pressure: agent.hasDiskPressure ? true : undefined,
    silent: missesPings(agent) ? true : undefined,
    failing: state.allocator.queue.failureOf(id) ?? undefined,
    version: agent.version,
    release: agent.release,
    devices: agent.devices && viewDevices(state, agent, visibility),
    capabilities: [...agent.capabilities],
    drain_info: draining && (toV1Json(drainInfo, draining.info) as { state?: string }),
    estimated_drain_start_time_seconds: draining?.startedMs == null ? undefined : seconds(draining.startedMs),
  };
}

function viewTotal(total: Resources, visibility: Visibility): Partial<AgentJson> {
  const reserved = [...reservedByRole(visible(total, visibility))];
  const unreserved = total.unreserved();
  return {
    resources: resourceModel(total),
    reserved_resources: Object.fromEntries(reserved.map(([role, part]) => [role, resourceModel(part)])),
    unreserved_resources: resourceModel(unreserved),
    reserved_resources_full: Object.fromEntries(reserved.map(([role, part]) => [role, fullResources(part)])),
    unreserved_resources_full: fullResources(unreserved),
  };
}

/**
 * Returns a function that prints an agent's JSON fields, without braces. Call `agentPrinter` once per response: the
 * returned function caches the text of resources, as filtered for this viewer.
 */
export function agentPrinter(state: MasterState, visibility: Visibility): (agent: Agent) => string {
  const printer = (view: (resources: Resources) => Partial<AgentJson>): ((resources: Resources) => string) =>
    memoizeByValue((resources) => printInside(view(resources)));
  const full = (resources: Resources): readonly unknown[] => fullResources(visible(resources, visibility));

  const total = printer((all) => viewTotal(all, visibility));
  const used = printer((all) => ({ used_resources: resourceModel(all), used_resources_full: full(all) }));
  const offered = printer((all) => ({ offered_resources: resourceModel(all), offered_resources_full: full(all) }));

  return (agent) => {
    const own = printInside(viewAgent(state, agent, visibility));
    return `${own},${total(agent.total)},${used(usedOnAgent(agent))},${offered(offeredOf(agent))}`;
  };
}

/** Filters out the resources that are reserved for roles which the viewer may not see. */
function visible(resources: Resources, visibility: Visibility): Resources {
  if (visibility === null) return resources;
  return resources.filter(({ descriptor }) => visibility.reservation(descriptor.reservations.at(-1) ?? {}));
}

/** A filter for lists of agents. With no field set, it matches all agents. */
export interface AgentSearch {
  readonly id?: string | undefined;
  /** A substring of the id or hostname, ignoring case. */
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

/**
 * Prints the unreachable agents as JSON. An agent may lack its hostname and resources if it was marked unreachable by a
 * master older than 0.4.0.
 */
export function printUnreachable(state: MasterState, search: AgentSearch = {}, visibility: Visibility = null): Pieces {
  const { unreachableAgents, unreachableInfos } = state;
  const agents = selected(unreachableAgents, search, ([id]) => ({ id, ...unreachableInfos.get(id) }));
  return printViews(agents, ([id, sinceMs]): Sparse<UnreachableAgentJson> => {
    const info = unreachableInfos.get(id);
    return {
      ...(info && viewAbsent(info)),
      ...viewRecord(state, id, visibility),
      id,
      unreachable_time: seconds(sinceMs),
    };
  });
}

/** Agents as JSON, one chunk each. */
export function printAgents(
  state: MasterState,
  search: AgentSearch = {},
  visibility: Visibility = null,
): Record<'slaves' | 'recovered_slaves', Pieces> {
  const agents = selected(state.agents.values(), search, ({ info }) => info);
  const recovered = selected(state.recoveredAgents.values(), search, (info) => info);
  const print = agentPrinter(state, visibility);
  return {
    slaves: printItems(agents, (agent) => `{${print(agent)}}`),
    recovered_slaves: printViews(recovered, (info) => ({
      ...viewAbsent(info),
      ...viewRecord(state, info.id!, visibility),
    })),
  };
}

/** Prints the lists of agents for the `/slaves` endpoint. */
export function printAgentLists(
  state: MasterState,
  search: AgentSearch,
  visibility: Visibility,
): Partial<Record<keyof AgentListJson, Pieces>> {
  const claimants = conflictsIn(state.claimants).map(({ agentId, hostname, ip, port, otherCluster }) => ({
    id: agentId,
    hostname,
    ip,
    port,
    ...(otherCluster === undefined ? {} : { other_cluster: otherCluster }),
  }));
  const conflicts = selected(claimants, search, (claimant) => claimant);
  const gone = search.text === undefined ? [] : selected(state.goneAgents, search, ([id]) => ({ id }));
  return {
    ...printAgents(state, search, visibility),
    unreachable_agents: printUnreachable(state, search, visibility),
    ...(conflicts.length === 0 ? {} : { conflicts: printViews(conflicts, (claimant) => claimant) }),
    ...(gone.length === 0 ? {} : { gone_agents: printViews(gone, ([id, atMs]) => ({ id, gone_time: seconds(atMs) })) }),
  };
}
