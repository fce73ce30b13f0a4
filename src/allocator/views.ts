/** Read-only views of the allocator's state for tests and the master's API. */
import type { Limits } from '../resources/limits.js';
import type { Quantities } from '../resources/quantities.js';
import type { Resources } from '../resources/resources.js';
import { copyUsed } from './agents/agent-fields.js';
import type { AgentRecord } from './agents/agent-record.js';
import { stateOf } from './demand/demand.js';
import type { DemandState, FrameworkRecord, Unavailability } from './model.js';
import { isWhitelisted, sendTotals } from './program/send.js';
import type { AllocatorState } from './state.js';

/** The holding of a framework on an agent in one role. */
export interface Holding {
  readonly frameworkId: string;
  readonly role: string;
  readonly resources: Resources;
}

export interface AgentView {
  readonly id: string;
  readonly hostname: string;
  readonly active: boolean;
  readonly whitelisted: boolean;
  readonly total: Resources;
  readonly available: Resources;
  /** The resources that are offered or allocated, including those of frameworks that have not been added yet. */
  readonly held: readonly Holding[];
  readonly unavailability: Unavailability | null;
}

export interface FrameworkView {
  readonly id: string;
  readonly active: boolean;
  readonly roles: readonly string[];
  readonly suppressedRoles: readonly string[];
  readonly capabilities: readonly string[];
  readonly held: readonly { readonly agentId: string; readonly role: string; readonly resources: Resources }[];
  /** The stated requests by role. Roles in which the framework states no demand are absent. */
  readonly demand: ReadonlyMap<string, readonly DemandState[]>;
}

export interface RoleView {
  readonly name: string;
  readonly weight: number;
  readonly guarantees: Quantities;
  readonly limits: Limits;
  /** Reserved to the role and its subroles, offered or not. */
  readonly reserved: Quantities;
  /** The weighted dominant share, as the role sorter sees it. */
  readonly share: number;
  /** Dominant share of the role and those below it, averaged over the past; null unless the role sorter uses it. */
  readonly usage: number | null;
  readonly grants: number;
  readonly frameworks: readonly string[];
}

export function viewAgent(state: AllocatorState, agent: AgentRecord): AgentView {
  const held: Holding[] = agent.holders.map((client, i) => ({
    frameworkId: client.framework.id,
    role: client.role.name,
    resources: agent.holdings[i]!,
  }));
  held.push(...agent.unclaimed.map(copyUsed));
  const { id, hostname, active, total, available } = agent;
  const unavailability = agent.maintenance?.unavailability ?? null;
  return { id, hostname, active, whitelisted: isWhitelisted(state, agent), total, available, held, unavailability };
}

/** The holdings of a framework, in the order in which their agents were added. */
function holdingsOf({ agents, ledger }: AllocatorState, framework: FrameworkRecord): FrameworkView['held'] {
  const held: { agent: number; role: string; resources: Resources }[] = [];
  for (const { index, role } of framework.clients.values()) {
    for (const { agent, resources } of ledger.holdingsOf(index)) held.push({ agent, role: role.name, resources });
  }

  held.sort((a, b) => agents.ordinals[a.agent]! - agents.ordinals[b.agent]!);
  return held.map(({ agent, role, resources }) => ({ agentId: agents.ids[agent]!, role, resources }));
}

export function viewFramework(state: AllocatorState, framework: FrameworkRecord): FrameworkView {
  const demand = new Map<string, readonly DemandState[]>();
  for (const { role, demand: requests } of framework.clients.values()) {
    if (requests !== null) demand.set(role.name, requests.map(stateOf));
  }
  return {
    id: framework.id,
    active: framework.active,
    roles: [...framework.roles],
    suppressedRoles: [...framework.suppressed],
    capabilities: [...framework.capabilities],
    held: holdingsOf(state, framework),
    demand,
  };
}

export function viewRole(state: AllocatorState, name: string): RoleView {
  const quota = state.roleTree.quota(name);
  let share = 0;
  let grants = 0;
  if (state.roleSorter.has(name)) {
    sendTotals(state);
    state.program.flush();
    const nodeValues = new Float64Array(2 + state.encoding.kinds);
    state.program.engine.readNode(state.roleSorter.leafOf(name).id, nodeValues);
    share = nodeValues[0]!;
    grants = nodeValues[1]!;
  }
  return {
    name,
    weight: state.roleTree.weight(name),
    guarantees: quota.guarantees,
    limits: quota.limits,
    reserved: state.roleTree.reservationQuantities(name),
    share,
    usage: state.usage === null ? null : (state.usage.roles.get(name)?.usage ?? 0),
    grants,
    frameworks: [...(state.roles.get(name)?.clients ?? [])].map((client) => client.framework.id),
  };
}
