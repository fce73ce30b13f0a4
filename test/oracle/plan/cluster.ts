/** The agents, holdings, requests and roles of the oracle, as a plan sees them. */
import { compareUtf8 } from '../../../src/base/utf8.js';
import { topLevelRole } from '../../../src/resources/role-name.js';
import type { OracleAgent } from '../agent.js';
import { limitsMinus, minus, NOTHING } from '../amounts.js';
import { attributeOf, type OracleRequest, tasksIn } from '../demand.js';
import type { OracleFramework } from '../framework.js';
import { isDefaultQuota } from '../role-tree.js';
import { canReceiveAgent, lacksCapability, strip } from '../rules.js';
import type { SorterNode } from '../sorter.js';
import type { OracleState } from '../state.js';
import { minusParts, partsOf, plusParts, poolOf } from './records.js';
import { boundaries, type Cluster, type Request, SHORTEST_STEP_MS } from './space.js';
import type { Role } from './turns.js';

/** A request that waits for the plan, with its owner. */
export interface Waiting extends Request {
  readonly framework: OracleFramework;
  readonly role: string;
  readonly stated: OracleRequest;
}

export function stepStartMs(atMs: number): number {
  return atMs - (atMs % SHORTEST_STEP_MS);
}

export function clusterOf(state: OracleState): Cluster {
  const {
    roleTree,
    timers: { nowMs },
  } = state;
  const fromMs = stepStartMs(nowMs);
  const agents = state.agentsInOrder();
  const [, ...steps] = boundaries(fromMs + 1, { fineness: agents.length > 1000 ? 2 : 8, horizonMs: 2 ** 32 });
  const running = agents.flatMap(({ id: agent, holdings }) =>
    holdings.flatMap(({ frameworkId, role, resources }) => {
      const quota = topLevelRole(role);
      const known = state.plan.endsOf({ frameworkId, role, agentId: agent }).map(({ parts, endMs }) => {
        return { agent, quota, parts, untilMs: endMs < fromMs ? fromMs + (fromMs - endMs) : endMs };
      });
      const rest = known.map(({ parts }) => parts).reduce(minusParts, partsOf(resources));
      return [...known, { agent, quota, parts: rest, untilMs: Infinity }];
    }),
  );
  const quotas = roleTree
    .roles()
    .filter((role) => !isDefaultQuota(roleTree.quota(role)))
    .map((role) => {
      const { guarantees, limits } = roleTree.quota(role);
      const reserved = roleTree.reservationQuantities(role);
      return [role, { guarantees: minus(guarantees, reserved), limits: limitsMinus(limits, reserved) }] as const;
    });
  return {
    times: [nowMs, ...steps],
    agents: new Map(agents.map(({ id, available, held }) => [id, plusParts(partsOf(available), partsOf(held))])),
    quotas: new Map(quotas),
    running,
  };
}

export function waitingRequests(state: OracleState): Waiting[] {
  return [...state.frameworks.values()].flatMap((framework) =>
    [...framework.demands].flatMap(([role, demand]) => {
      const own = demand.filter(({ ticket, wanted }) => ticket !== undefined && wanted > 0);
      return framework.wantsOffersIn(role) ? own.map((stated) => waitingOf(state, framework, role, stated)) : [];
    }),
  );
}

function waitingOf(state: OracleState, framework: OracleFramework, role: string, stated: OracleRequest): Waiting {
  const agentOf = (id: string): OracleAgent => state.agents.get(id)!;
  const isDeclined = (id: string): boolean =>
    framework.offerFilters.some((filter) => {
      return filter.role === role && filter.agentId === id && tasksIn(stated, filter.resources) > 0;
    });
  const pools = new Map(
    state.agentsInOrder().map(({ id, total }) => {
      const lots = strip(total.allocatableTo(role), framework).lots.filter(
        (lot) => lot.descriptor.reservedRole !== null,
      );
      // The closest role first; in it, refined reservations first.
      lots.sort(({ descriptor: a }, { descriptor: b }) => {
        return b.reservedRole!.length - a.reservedRole!.length || Number(b.refined) - Number(a.refined);
      });
      return [id, [...new Set(lots.map(poolOf))]];
    }),
  );
  return {
    framework,
    role,
    stated,
    id: stated.ticket!.serial,
    sinceMs: stated.ticket!.sinceMs,
    count: stated.wanted,
    priority: stated.priority,
    need: stated.resources,
    lengthMs: stated.durationMs!,
    isGang: stated.gang,
    quota: topLevelRole(role),
    suits(id, isNow) {
      const agent = agentOf(id);
      if (!agent.activated || !state.isWhitelisted(agent) || (isNow && isDeclined(id))) return false;
      if (stated.excludes(agent) || framework.excludes(role, agent)) return false;
      return !lacksCapability(framework, role, agent) && canReceiveAgent(state.settings, framework, agent);
    },
    placeOf: (id) => attributeOf(agentOf(id), stated.near),
    poolsOn: (id) => pools.get(id)!,
  };
}

export function byName(nodes: readonly SorterNode[]): SorterNode[] {
  return [...nodes].sort((a, b) => compareUtf8(a.name, b.name));
}

/** The roles below a node of the role sorter. */
export function rolesOf(state: OracleState, waiting: readonly Waiting[], parent = state.roleSorter.root): Role[] {
  const { roleSorter, plan, timers } = state;
  return byName(parent.children).map((node) => ({
    weight: roleSorter.weightOf(node),
    share: roleSorter.shareOf(node),
    held: NOTHING,
    children: rolesOf(state, waiting, node),
    requests: node.kind === 'inner' ? [] : waiting.filter(({ role }) => role === node.client),
    mayPromise(first) {
      const { servedUntilMs } = waiting.find((one) => one === first)!.stated.ticket!;
      const isAboveEqualPart = roleSorter.shareOf(node) > 1 / roleSorter.count;
      if (!first.isGang && servedUntilMs > timers.nowMs && isAboveEqualPart) return false;
      return (plan.rests.get(node.client) ?? 0) <= timers.nowMs;
    },
  }));
}
