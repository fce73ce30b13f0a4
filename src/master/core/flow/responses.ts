/**
 * Updates the state of offer pacing when a task is launched, an offer is used or declined, or resources become free.
 */
import type { Filters } from '../../../allocator/model.js';
import { refuseMs } from '../../../allocator/offers/allocated-resources.js';
import { isUsable } from '../../../allocator/scheduler/pass/open-offers.js';
import type { AgentId, FrameworkId } from '../../../protocol/schema/schema.js';
import type { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { filterEndMs } from '../offers/filters.js';
import { fitsTask } from '../offers/offer-table.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { transition } from './client-state.js';
import { RESPONSE_MS } from './constants.js';
import { chargeRation, isRationed } from './rations.js';
import { addDecline, passOn } from './rotations.js';
import { noteFilter } from './whole-events.js';

/**
 * Records that an agent has newly free resources: it has just registered, one of its tasks or executors has ended, or
 * one of its offers has become optimistic.
 */
export function noteFreed({ flow }: MasterState, agentId: AgentId): void {
  if (flow.recipients.size > 0) flow.freed.add(agentId);
}

export function noteTask({ nowMs }: MasterState, framework: Framework, resources: Resources): void {
  const history = framework.offerHistory;
  history.askedMs = nowMs;
  if (resources === history.latestTask) return;

  history.latestTask = resources;
  if (history.smallestTask !== null && fitsTask({ framework, resources })) return;

  const own = resources.scalarQuantities();
  const common = [...(history.smallestTask ?? own)].filter(([name]) => own.has(name));
  history.smallestTask = new Map(common.map(([name, amount]) => [name, Math.min(amount, own.get(name)!)]));
}

/** Records a launch that was lost for its offers. It still shows that the framework has work. */
export function noteLostLaunch({ nowMs }: MasterState, { offerHistory }: Framework): void {
  offerHistory.hasLostLaunch = true;
  offerHistory.askedMs = nowMs;
}

/**
 * Updates a client's pacing state when one of its exclusive offers is removed. The master stops waiting for the
 * client's answer if the offer is no older than the client's latest full OFFERS event, or if the framework has no
 * exclusive offers left.
 */
export function noteAnswered(state: MasterState, { framework, role, madeMs }: Offer): void {
  const recipient = framework.recipients.get(role);
  if (recipient?.state === 'holding') transition(state, recipient, 'changed');
  if (recipient === undefined || (recipient.state !== 'awaiting' && !recipient.isLate)) return;

  if (madeMs >= (recipient.filledMs ?? Infinity) || framework.offers.size === 0)
    transition(state, recipient, 'answered');
}

/**
 * Call this after sending offers to a framework, so that further offers can be held back until it answers. Frameworks
 * that are known to decline promptly are exempt.
 */
export function noteSent(state: MasterState, { offerHistory, recipients }: Framework): void {
  if (offerHistory.declinesPromptly) return;
  for (const recipient of recipients.values()) transition(state, recipient, 'changed');
}

/**
 * Handles an offer that the master dropped before sending it. The master stops waiting for the framework to answer,
 * unless the framework has other exclusive offers.
 */
export function noteUnsent(state: MasterState, frameworkId: string, role: string): void {
  const framework = state.frameworks.get(frameworkId as FrameworkId);
  const recipient = framework?.recipients.get(role);
  if (recipient !== undefined && framework!.offers.size === 0) transition(state, recipient, 'answered');
}

/**
 * Records that a framework has declined an offer, or has kept it until it became optimistic. If the offer was large
 * enough for a task, the client is assumed to have no waiting tasks.
 */
export function noteUnused(state: MasterState, offer: Offer): void {
  const recipient = offer.framework.recipients.get(offer.role);
  if (recipient === undefined || recipient.wantedMs === -Infinity || !fitsTask(offer)) return;

  recipient.wantedMs = -Infinity;
  transition(state, recipient, 'changed');
}

/**
 * Updates pacing after a framework has used an offer. The unused part of the offer (`rest`) counts as
 * declined, unless `refuseSeconds` is 0, which means that the framework wants to be offered that part again.
 */
export function noteUsed(state: MasterState, offer: Offer, rest: Resources, filters: Filters): void {
  const { flow, agents, nowMs } = state;
  const { framework, role, agentId } = offer;
  const isRestDeclined = filters.refuseSeconds !== 0 && !rest.isEmpty;
  const recipient = framework.recipients.get(role);
  if (recipient !== undefined) {
    // Reward the client for using an offer: clear any negative balance in its token bucket, and add enough tokens for
    // another OFFERS event. Add at least two, so that the reward exceeds the one token that the offer cost.
    const { budget } = flow;
    const tokens = Math.max(0, budget.tokensOf(recipient.bucket, nowMs)) + Math.max(budget.leastEvent, 2);
    budget.set(recipient.bucket, nowMs, Math.min(tokens, agents.size + budget.depth));

    const { history, isLate } = recipient;
    if (isLate || history.collected !== null) history.collected = (history.collected ?? 0) + 1;

    if (isRestDeclined) chargeRation(state, recipient, { framework, resources: rest }, filterEndMs(state, filters));
    recipient.usedMs = nowMs;
    recipient.wantedMs = nowMs;
    transition(state, recipient, 'used');
  }

  if (isRestDeclined) passOn(state, offer, [agentId]);
}

/** Updates pacing after a framework has declined offers. Call it once their resources are back in the allocator. */
export function noteDeclined(state: MasterState, offers: readonly Offer[], filters: Filters): void {
  if (offers.length === 0) return;

  const { flow, nowMs } = state;
  const { offerHistory, recipients } = offers[0]!.framework;
  const untilMs = filterEndMs(state, filters);
  offerHistory.declinedMs = nowMs;
  offerHistory.declinesPromptly = nowMs < offers[0]!.madeMs + RESPONSE_MS;
  offerHistory.refuseMs = refuseMs(filters);

  for (const offer of offers) {
    const recipient = recipients.get(offer.role);
    if (recipient === undefined) continue;

    chargeRation(state, recipient, offer, untilMs);
    noteUnused(state, offer);
    if (flow.first !== Infinity && isUsable(offer.resources)) noteFilter(state, recipient, untilMs);
    if (flow.passesOn) addDecline(state, recipient, offer, untilMs);
  }

  // Offer the declined agents to other clients right away. The exception is an offer for a stated demand that was
  // declined without an offer filter: its resources would go straight back to the same framework.
  const movable = untilMs === 0 ? offers.filter(({ isForDemand }) => !isForDemand) : offers;
  for (const [role, ofRole] of Map.groupBy(movable, (offer) => offer.role)) {
    const recipient = recipients.get(role);
    if (recipient !== undefined && isRationed(state, recipient)) transition(state, recipient, 'changed');

    // If the role has a quota, pass on only offers with both cpus and memory. Such a role may get an agent's cpus in
    // one offer and its memory in another. If each were offered again as soon as it is declined, the two would never be
    // free at the same time, and could never form a usable offer.
    const hasQuota = state.quotas.has(topLevelRole(role));
    const agentIds = ofRole.filter(({ resources }) => !hasQuota || isUsable(resources)).map(({ agentId }) => agentId);
    if (agentIds.length > 0) passOn(state, ofRole[0]!, agentIds);
  }
}
