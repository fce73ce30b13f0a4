/**
 * Calls for a master's optimistic offers (docs/internals/offer-flow.md); not part of the library's interface. They do
 * not check their arguments.
 */
import { addQuantities, NO_QUANTITIES, type Quantities, subtractQuantities } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { topLevelRole } from '../../resources/role-name.js';
import { agentOf, frameworkOf } from '../checks/checks.js';
import type { Client, Filters, ReturnedOffer } from '../model.js';
import type { OpenOffers } from '../scheduler/pass/open-offers.js';
import { addTimes } from '../scheduler/requests/records.js';
import type { AllocatorState } from '../state.js';
import { filterDeadlineMs } from './allocated-resources.js';
import { type FairShare, fairShares, type Holder } from './fair-shares.js';

export class OptimisticCalls {
  constructor(private readonly settledState: () => AllocatorState) {}

  /** What is free on an agent, and not kept for a planned start. */
  available(agentId: string): Resources {
    const state = this.settledState();
    const { available, index } = agentOf(state, agentId);
    return available.minus(state.scheduler.withheld.get(index) ?? Resources.EMPTY);
  }

  /** Whether a promised start or the restart of a service has a claim on an agent. */
  hasPromisesOn(agentId: string): boolean {
    const state = this.settledState();
    const parts = state.scheduler.cache?.hostOf.get(agentOf(state, agentId).index)?.parts ?? [];
    return parts.some(({ claim }) => claim.kind === 'place' || (claim.kind === 'start' && claim.isPromised));
  }

  /** The agents on which resources are kept for a planned start or a gang. */
  *agentsWithPlans(): Generator<string> {
    const { scheduler, gangs, agents } = this.settledState();
    for (const index of scheduler.withheld.keys()) yield agents.ids[index]!;
    yield* gangs.gathering?.gang.pieces.keys() ?? [];
  }

  /**
   * Filters the resources that a framework has in optimistic offers of an agent, so that they are not offered twice.
   */
  filterHeld(frameworkId: string, agentId: string, resources: Resources): void {
    const state = this.settledState();
    const agent = state.agents.get(agentId);
    if (agent === undefined) return;

    for (const client of frameworkOf(state, frameworkId).clients.values()) {
      state.filters.setHeld(client, agent, client.demand === null ? resources : Resources.EMPTY);
    }
  }

  /** Sets the filter of a declined optimistic offer. */
  refuse({ frameworkId, role, agentId, resources }: ReturnedOffer, filters: Filters | null): void {
    const state = this.settledState();
    const deadlineMs = filterDeadlineMs(state, filters);
    if (deadlineMs === 0) return;

    const client = frameworkOf(state, frameworkId).clients.get(role)!;
    state.filters.add(client, agentOf(state, agentId), resources, deadlineMs, state.generation);
  }

  /** Whether a filter of an earlier decline covers these resources. */
  isRefused({ frameworkId, role, agentId, resources }: ReturnedOffer): boolean {
    const state = this.settledState();
    const client = frameworkOf(state, frameworkId).clients.get(role)!;
    return state.filters.clientsRefusing(agentOf(state, agentId), resources, 'declined').has(client.index);
  }

  /**
   * By how much these amounts would exceed a role's limits, or take what the guarantees of other roles need, once the
   * `returned` offers are free. `quotaRoles` are the roles that have a quota.
   */
  beyondQuota(
    role: string,
    amounts: Quantities,
    quotaRoles: Iterable<string>,
    returned: readonly OpenOffers[],
  ): Quantities {
    const { roleTree } = this.settledState();
    const top = topLevelRole(role);
    const { limits, guarantees } = roleTree.quota(top);
    const { consumed, free } = this.readQuota(top, returned);

    let required = NO_QUANTITIES;
    for (const other of quotaRoles) {
      const promised = roleTree.quota(other).guarantees;
      if (other === top || promised.size === 0) continue;
      required = addQuantities(required, subtractQuantities(promised, this.readQuota(other, returned).consumed));
    }

    const excess = new Map<string, number>();
    for (const [name, amount] of amounts) {
      const used = consumed.get(name) ?? 0;
      const surplus = required.has(name) ? (free.get(name) ?? 0) - required.get(name)! : Infinity;
      const left = Math.min(
        (limits.get(name) ?? Infinity) - used,
        Math.max(surplus, (guarantees.get(name) ?? 0) - used),
      );
      if (amount > Math.max(0, left)) excess.set(name, amount - Math.max(0, left));
    }
    return excess;
  }

  private readQuota(top: string, returned: readonly OpenOffers[]): { consumed: Quantities; free: Quantities } {
    const { encoding, program } = this.settledState();
    const number = encoding.role(top);
    const quotaValues = new Float64Array(2 * encoding.kinds);
    program.flush();
    program.engine.readQuota!(number, quotaValues);

    const consumed = new Map(encoding.kindNames().map((name, kind) => [name, quotaValues[kind]!]));
    const free = new Map(encoding.kindNames().map((name, kind) => [name, quotaValues[encoding.kinds + kind]!]));
    for (const { role, amounts } of returned) {
      addTimes(free, amounts, 1);
      if (topLevelRole(role) === top) addTimes(consumed, amounts, -1);
    }
    return { consumed, free };
  }

  /** Computes the fair shares of holders, given the `waiting` clients and the other frameworks that use the cluster. */
  fairShares(
    holders: readonly Holder[],
    waiting: readonly Client[],
    frameworkIds: readonly string[],
    open: Iterable<OpenOffers>,
  ): FairShare[] {
    const state = this.settledState();
    const others = frameworkIds.flatMap((id) => [...(state.frameworks.get(id)?.clients.values() ?? [])]);
    return fairShares(state, holders, waiting, others, open);
  }
}
