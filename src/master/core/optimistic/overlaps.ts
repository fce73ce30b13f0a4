/**
 * Ensures that a framework can accept all its offers together, without overcommitting an agent or exceeding quota. The
 * allocator treats the resources in optimistic offers as free, and may offer them again. This module therefore trims
 * new offers, and finds optimistic offers that no longer fit.
 */
import { governed } from '../../../allocator/preemption/loads.js';
import type { OpenOffers } from '../../../allocator/scheduler/pass/open-offers.js';
import {
  addQuantities,
  NO_QUANTITIES,
  type Quantities,
  quantitiesToRecord,
  subtractQuantities,
} from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { intersection } from '../../../resources/transform.js';
import { transition } from '../flow/client-state.js';
import { fitsTask, heldOptimistically, openOffersOf, resourcesIn } from '../offers/offer-table.js';
import { reoffer } from '../offers/reoffer.js';
import type { Agent, Framework, MasterState, Offer } from '../state.js';

type Grantee = Pick<Offer, 'framework' | 'agent' | 'role'>;

/**
 * An agent's free resources, excluding those that the scheduler or a preemption keeps for a waiting request. The
 * `returned` resources count as free.
 */
export function availableOn(
  { allocator, preemption }: MasterState,
  agent: Agent,
  returned = Resources.EMPTY,
): Resources {
  let available = allocator.optimistic.available(agent.id).plus(returned);
  for (const { rooms } of preemption?.running ?? []) {
    for (const room of rooms) if (room.agent === agent) available = available.minus(room.resources.minus(room.held));
  }
  return available;
}

/**
 * What `framework` could get on an agent: the free resources, plus those in exclusive offers that may soon be declined.
 * These are the offers to other frameworks, and all offers for stated demand. Offers that a client is gathering for a
 * large task are left out.
 */
export function obtainable(state: MasterState, agent: Agent, framework: Framework, returned?: Resources): Resources {
  const others = [...agent.offers].filter((offer) => {
    return (offer.framework !== framework || offer.isForDemand) && !state.optimistic.gathered.has(offer);
  });
  return availableOn(state, agent, returned).plus(resourcesIn(others));
}

/** What the waiting ACCEPT calls on an agent hold (paused-launches.ts). They free it again if they fail. */
export function heldByAccepts({ optimistic }: MasterState, agent: Agent): Resources {
  return (optimistic.accepts.get(agent) ?? []).reduce((sum, { held }) => sum.plus(held), Resources.EMPTY);
}

/**
 * The optimistic offers on an agent that can no longer be accepted, because their resources have gone to other work.
 */
export function takenOffers(state: MasterState, agent: Agent): Offer[] {
  const left = new Map<Framework, Resources>();
  return [...agent.optimisticOffers].filter(({ framework, resources }) => {
    const free = left.get(framework) ?? obtainable(state, agent, framework, heldByAccepts(state, agent));
    const fits = free.contains(resources);
    left.set(framework, fits ? free.minus(resources.nonShared()) : free);
    return !fits;
  });
}

/**
 * The part of `amounts` that quota forbids allocating to the role; empty if all is allowed. An allocation must stay
 * within the role's limit, and leave enough free for other roles' guarantees. The `returned` offers count as free.
 */
export function excessOverQuota(
  { allocator, quotas }: MasterState,
  role: string,
  amounts: Quantities,
  returned: readonly OpenOffers[],
): Quantities {
  return quotas.size === 0 ? NO_QUANTITIES : allocator.optimistic.beyondQuota(role, amounts, quotas.keys(), returned);
}

/** The amounts in exclusive offers that count against quotas, except those offered to `framework`, if one is given. */
export function offeredUnderQuota(state: MasterState, framework: Framework | null): OpenOffers[] {
  if (state.quotas.size === 0) return [];

  const stating = [...state.flow.stating].map((id) => state.frameworks.get(id)!);
  const others = [...new Set([...state.offered, ...stating])].filter((other) => other !== framework);
  return others.flatMap(({ id, offers }) => {
    const { all, outsideQuota } = offers.amounts();
    return [...all].map(([name, offered]) => ({
      frameworkId: id,
      role: name,
      amounts: subtractQuantities(offered, outsideQuota.get(name) ?? NO_QUANTITIES),
    }));
  });
}

/**
 * By how much a framework would exceed quota if it accepted its optimistic offers, less the amounts in `except`. All
 * offers under the top-level role of `role` count: for `eng/ads`, also those for `eng/web`.
 */
function heldBeyondQuota(state: MasterState, framework: Framework, role: string, except = NO_QUANTITIES): Quantities {
  if (state.quotas.size === 0) return NO_QUANTITIES;

  let held = NO_QUANTITIES;
  for (const [other, amounts] of framework.offerState.underQuota) {
    if (topLevelRole(other) === topLevelRole(role)) held = addQuantities(held, amounts);
  }
  return excessOverQuota(state, role, subtractQuantities(held, except), offeredUnderQuota(state, framework));
}

/**
 * Yields the optimistic offers that quota no longer covers. The caller must remove each offer before taking the next.
 */
export function* offersBeyondQuota(state: MasterState): Generator<Offer> {
  for (const framework of state.quotas.size === 0 ? [] : state.optimistic.holders) {
    for (const role of framework.roles) {
      let excess = heldBeyondQuota(state, framework, role);
      for (const offer of framework.optimisticOffers) {
        if (excess.size === 0) break;

        const own = offer.resources.unreserved().nonRevocable();
        if (offer.role !== role || ![...excess.keys()].some((name) => own.get(name) > 0)) continue;

        yield offer;
        excess = heldBeyondQuota(state, framework, role);
      }
    }
  }
}

/**
 * Finds fragments: a framework's optimistic offers on the agent that are each too small for a task, and that a new,
 * large enough offer of `granted` contains. The caller rescinds them, so that the new offer can be sent in one piece;
 * many frameworks cannot combine offers.
 *
 * Returns none if the framework already has a large enough offer on the agent, since it may be launching a task there.
 */
export function fragmentsIn(state: MasterState, { framework, agent, role }: Grantee, granted: Resources): Offer[] {
  const own = [...agent.optimisticOffers].filter((offer) => offer.framework === framework);
  if (own.length === 0 || openOffersOf(agent).some((offer) => offer.framework === framework && fitsTask(offer)))
    return [];

  const held = resourcesIn(own);
  const fits = (resources: Resources): boolean => fitsTask({ framework, resources });
  const overlaps = granted.contains(held) && !obtainable(state, agent, framework).contains(held);
  if (!overlaps || !fits(granted) || fits(granted.minus(held))) return [];

  // Keep the old offers if quota would trim their replacement anyway.
  return heldBeyondQuota(state, framework, role, governed(held)).size === 0 ? own : [];
}

/**
 * Trims a new offer so that the framework could accept it together with its optimistic offers, without overcommitting
 * the agent or exceeding quota. Returns what is left to offer, possibly nothing. The rest goes back to the allocator.
 */
export function trimGrant(state: MasterState, to: Grantee, granted: Resources): Resources {
  const { allocator, nowMs } = state;
  const { framework, agent, role } = to;
  const recover = (resources: Resources): void => {
    if (resources.isEmpty) return;

    allocator.recoverResources(framework.id, agent.id, role, resources);
    reoffer(state, agent.id);
  };

  const held = heldOptimistically(framework, agent);
  const onAgent = held.isEmpty ? granted : obtainable(state, agent, framework).nonShared().plus(granted).minus(held);
  const disjoint = intersection(granted, onAgent);
  recover(granted.minus(disjoint));
  if (disjoint.isEmpty) allocator.optimistic.filterHeld(framework.id, agent.id, held);

  const excess = heldBeyondQuota(state, framework, role);
  const trimmed = excess.size === 0 ? disjoint : disjoint.minus(Resources.fromScalars(quantitiesToRecord(excess)));
  recover(disjoint.minus(trimmed));

  // Pause offers to this client for one allocation interval. Otherwise the allocator would immediately make the same
  // over-quota offer again.
  const recipient = framework.recipients.get(role);
  if (excess.size > 0 && recipient !== undefined) {
    transition(state, recipient, 'at-quota', nowMs + allocator.steering.intervalMs);
  }

  // The trimmed offer may be something that the framework has already declined. The allocator has checked the offer
  // filters only against the untrimmed resources, so check them again.
  const grant = { frameworkId: framework.id, role, agentId: agent.id, resources: granted };
  const isCut = !trimmed.isEmpty && !trimmed.equals(granted);
  if (!isCut || !allocator.optimistic.isRefused({ ...grant, resources: trimmed })) return trimmed;

  allocator.optimistic.refuse(grant, { refuseSeconds: allocator.steering.intervalMs / 1000 });
  recover(trimmed);
  return Resources.EMPTY;
}
