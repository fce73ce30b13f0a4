/** What the flow learns when an offer is made, used, declined or withdrawn, and when resources become free. */
import type { Filters } from '../../../allocator/model.js';
import { refuseMs } from '../../../allocator/offers/allocated-resources.js';
import { isUsable } from '../../../allocator/scheduler/pass/open-offers.js';
import { groupBy } from '../../../base/group-by.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { Resources } from '../../../resources/resources.js';
import type { MasterState, Offer } from '../state.js';
import { termsOf } from './records.js';
import { passOn } from './rounds.js';
import { requestTurn } from './timing.js';
import { noteFilter } from './whole-events.js';
import { LATELY_MS, RESPONSE_MS, used } from './window.js';

/** An agent is new, or a task or executor on it has ended. */
export function noteFreed({ flow, nowMs }: MasterState, agentId: AgentId): void {
  if (flow.recipients.size === 0) return;

  flow.freed.add(agentId);
  flow.freedMs.set(agentId, nowMs);
}

/** Adds an offer to the sum of its client's open offers, or subtracts it. */
export function countOpen({ framework, role, resources, isForDemand }: Offer, sign: 1 | -1): void {
  if (isForDemand) return;

  const { offered } = framework.conduct;
  let sums = offered.get(role);
  if (sums === undefined) offered.set(role, (sums = new Map<string, number>()));

  for (const { descriptor, amountMilli, copies } of resources.lots) {
    if (descriptor.type !== 'SCALAR' || descriptor.shared) continue;
    sums.set(descriptor.name, (sums.get(descriptor.name) ?? 0) + sign * amountMilli * copies);
  }
}

/** Call it when an offer has been removed, for whatever reason. */
export function noteRemoved(state: MasterState, offer: Offer): void {
  const { framework, role, madeMs } = offer;
  const { conduct, offers } = framework;
  countOpen(offer, -1);

  // A pool may use a new offer at once, so a prompt response alone does not clear a recent holder.
  const hasHeldLately = conduct.heldMs !== Infinity && state.nowMs - conduct.heldMs < LATELY_MS;
  if (state.nowMs - madeMs >= RESPONSE_MS) conduct.heldMs = state.nowMs;
  else if (!hasHeldLately && offers.size === 0) conduct.heldMs = -Infinity;

  // A response to the latest event shows that the framework has received all offers.
  const offerWindow = conduct.recipients.get(role)?.offerWindow;
  if (
    offerWindow === undefined ||
    offerWindow.awaitedMs === Infinity ||
    (madeMs < offerWindow.stepMs && offers.size > 0)
  )
    return;

  offerWindow.awaitedMs = Infinity;
  requestTurn(state, offerWindow);
}

/** Call it when an offer was used, and its rest is recovered. Without a filter, the framework wants the rest again. */
export function noteUsed(state: MasterState, offer: Offer, rest: Resources, filters: Filters): void {
  const { flow } = state;
  const { framework, role, agentId } = offer;
  const round = flow.rounds.get(agentId);
  if (round !== undefined) round.isOver = true;
  flow.freedMs.delete(agentId);

  const recipient = framework.conduct.recipients.get(role);
  if (recipient !== undefined) {
    used(recipient.offerWindow, termsOf(state));
    recipient.isHungry = true;
    if (recipient.sweep !== null) recipient.sweep.pause = null;
    requestTurn(state, recipient.offerWindow);
  }

  if (filters.refuseSeconds !== 0 && !rest.isEmpty) passOn(state, offer, [agentId]);
}

/** A client that has declined the rest of such an agent may have use for all of it. */
function isPartHeld({ agents }: MasterState, agentId: AgentId): boolean {
  return [...(agents.get(agentId)?.offers ?? [])].some(({ resources }) => resources.scalarQuantities().has('cpus'));
}

/** Call it when offers of one framework were declined, and are recovered. */
export function noteDeclined(state: MasterState, offers: readonly Offer[], filters: Filters): void {
  if (offers.length === 0) return;

  const { flow, nowMs } = state;
  const { framework } = offers[0]!;
  const { conduct } = framework;
  const untilMs = state.allocator.steering.filterDeadlineMs(filters);
  conduct.declinedMs = nowMs;
  conduct.refuseMs = refuseMs(filters);
  if (framework.offers.size === 0 && nowMs - offers[0]!.madeMs < RESPONSE_MS) conduct.heldMs = -Infinity;

  for (const { role, agentId, resources, madeMs } of offers) {
    const isFreed = flow.freedMs.has(agentId);
    if (isFreed) flow.freed.add(agentId);

    const recipient = conduct.recipients.get(role);
    if (recipient === undefined) continue;

    if (isFreed && isUsable(resources)) recipient.isHungry = false;
    if (recipient.claim?.given.includes(agentId) === true && !isPartHeld(state, agentId)) recipient.claim = null;
    if (flow.first !== Infinity && isUsable(resources)) noteFilter(recipient, madeMs, untilMs);

    const { revivedMs } = recipient.offerWindow;
    if (flow.passesOn) flow.declines.push({ recipient, agentId, resources, revivedMs, untilMs });
  }

  // Stated demand skips no agent, so without a filter it would get the same agent back at once.
  const movable = untilMs === 0 ? offers.filter(({ isForDemand }) => !isForDemand) : offers;
  for (const ofRole of groupBy(movable, ({ role }) => role).values()) {
    const agentIds = ofRole.map(({ agentId }) => agentId);
    passOn(state, ofRole[0]!, agentIds);
  }
}
