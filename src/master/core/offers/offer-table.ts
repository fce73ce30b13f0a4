/**
 * The tables of open offers. The allocator counts an exclusive offer as allocated to its framework. It counts the
 * resources of an optimistic offer as free, and may offer them to any framework except the one that already has the
 * offer.
 */
import { isUsable, type OpenOffers } from '../../../allocator/scheduler/pass/open-offers.js';
import type { OfferId } from '../../../protocol/schema/schema.js';
import { Resources } from '../../../resources/resources.js';
import type { Agent, Framework, MasterState, Offer } from '../state.js';
import { countAmounts } from './framework-offers.js';

export function findOffer({ offers, optimistic }: MasterState, id: OfferId): Offer | undefined {
  return offers.get(id) ?? optimistic.offers.get(id);
}

/** An offer that an ACCEPT may name: an open one, or one that the optimistic flow has recently rescinded. */
export function findAcceptable(state: MasterState, id: OfferId): Offer | undefined {
  return findOffer(state, id) ?? state.optimistic.rescinded.get(id, state.nowMs);
}

/** All open offers of an agent or framework, optimistic and exclusive, in a new array. */
export function openOffersOf({ offers, optimisticOffers }: Agent | Framework): Offer[] {
  return [...optimisticOffers, ...offers];
}

/**
 * The open offers, except optimistic offers that may overlap with other offers. Endpoints use this list, so that they
 * never show more offered resources than the cluster has.
 */
export function disjointOffersOf(of: Agent | Framework | MasterState): Offer[] {
  const optimistic = 'optimistic' in of ? of.optimistic.offers.values() : of.optimisticOffers;
  const disjoint = [...optimistic].filter(({ agent, framework }) => {
    const [oldest] = agent.optimisticOffers;
    return [oldest!, ...agent.offers].every((other) => other.framework === framework && !other.isForDemand);
  });
  return [...disjoint, ...of.offers];
}

/**
 * Whether an offer is large enough for the smallest known task of its framework. If no task size is known, any offer
 * with both cpus and memory counts.
 */
export function fitsTask({ framework, resources }: Pick<Offer, 'framework' | 'resources'>): boolean {
  const { smallestTask } = framework.offerHistory;
  if (smallestTask === null) return isUsable(resources);

  for (const name of smallestTask.keys()) if (resources.get(name) < smallestTask.get(name)!) return false;
  return true;
}

export function resourcesIn(offers: Iterable<Offer>): Resources {
  let sum = Resources.EMPTY;
  for (const { resources } of offers) sum = sum.plus(resources);
  return sum;
}

/** The amounts in the exclusive offers of these frameworks. */
export function* exclusiveAmounts(frameworks: Iterable<Framework>): Generator<OpenOffers> {
  for (const { id: frameworkId, offers } of frameworks) {
    for (const [role, amounts] of offers.amounts().all) yield { frameworkId, role, amounts };
  }
}

export function addExclusive(state: MasterState, offer: Offer): void {
  const { framework, agent } = offer;
  state.offers.add(offer);
  framework.offers.add(offer);
  agent.offers.add(offer);
  if (!offer.isForDemand) state.offered.add(framework);
}

export function deleteExclusive(state: MasterState, offer: Offer): void {
  const { optimistic } = state;
  const { framework, agent } = offer;
  state.offers.delete(offer);
  framework.offers.delete(offer);
  agent.offers.delete(offer);
  if (framework.offers.size === 0) state.offered.delete(framework);

  if (optimistic.gathered.size > 0) optimistic.gathered.delete(offer);
  if (optimistic.accepts.size > 0 && optimistic.accepts.has(agent)) optimistic.changedAgents.add(agent);
  optimistic.isAnyAnswered = true;
}

export function addOptimistic(state: MasterState, offer: Offer): void {
  offer.isOptimistic = true;
  state.optimistic.offers.set(offer.id, offer);
  state.optimistic.holders.add(offer.framework);
  offer.framework.optimisticOffers.add(offer);
  offer.agent.optimisticOffers.add(offer);
  countOptimistic(state, offer, 1);
}

export function deleteOptimistic(state: MasterState, offer: Offer): void {
  state.optimistic.offers.delete(offer.id);
  offer.framework.optimisticOffers.delete(offer);
  offer.agent.optimisticOffers.delete(offer);
  if (offer.framework.optimisticOffers.size === 0) state.optimistic.holders.delete(offer.framework);
  countOptimistic(state, offer, -1);
}

function countOptimistic(state: MasterState, { framework, agent, role, resources }: Offer, sign: 1 | -1): void {
  countAmounts(framework.offerState.optimistic, role, resources, sign);
  countAmounts(framework.offerState.underQuota, role, resources.unreserved().nonRevocable(), sign);
  state.allocator.optimistic.filterHeld(framework.id, agent.id, heldOptimistically(framework, agent));
}

export function heldOptimistically(framework: Framework, agent: Agent): Resources {
  return resourcesIn([...agent.optimisticOffers].filter((offer) => offer.framework === framework));
}
