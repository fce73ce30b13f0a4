/** What the flow learns when a task is launched, an offer is used or declined, and resources become free. */
import type { Filters } from '../../../allocator/model.js';
import { refuseMs } from '../../../allocator/offers/allocated-resources.js';
import { isUsable } from '../../../allocator/scheduler/pass/open-offers.js';
import { groupBy } from '../../../base/group-by.js';
import type { AgentId, FrameworkId } from '../../../protocol/schema/schema.js';
import { containsQuantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { fitsTask } from '../offers/offer-table.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { RESPONSE_MS, transition } from './client-state.js';
import { passOn } from './rotations.js';
import { noteFilter } from './whole-events.js';

/** An agent is new, a task or executor on it has ended, or an offer of it has become optimistic. */
export function noteFreed({ flow }: MasterState, agentId: AgentId): void {
  if (flow.recipients.size > 0) flow.freed.add(agentId);
}

export function noteTask({ nowMs }: MasterState, { offerHistory: history }: Framework, resources: Resources): void {
  history.askedMs = nowMs;
  if (resources === history.latestTask) return;

  history.latestTask = resources;
  const own = resources.scalarQuantities();
  if (history.smallestTask !== null && containsQuantities(own, history.smallestTask)) return;

  const common = [...(history.smallestTask ?? own)].filter(([name]) => own.has(name));
  history.smallestTask = new Map(common.map(([name, amount]) => [name, Math.min(amount, own.get(name)!)]));
}

/** Call it when an offer stops being exclusive. A response to the latest event shows that all offers have arrived. */
export function noteAnswered(state: MasterState, { framework, role, madeMs }: Offer): void {
  const recipient = framework.recipients.get(role);
  if (recipient?.state === 'holding') transition(state, recipient, 'changed');
  if (recipient === undefined || (recipient.state !== 'awaiting' && !recipient.isLate)) return;

  if (madeMs >= (recipient.filledMs ?? Infinity) || framework.offers.size === 0)
    transition(state, recipient, 'answered');
}

/** Call it when offers were sent to a framework. */
export function noteSent(state: MasterState, { offerHistory, recipients }: Framework): void {
  if (offerHistory.declinesPromptly) return;
  for (const recipient of recipients.values()) transition(state, recipient, 'changed');
}

/** Stops awaiting a client whose offer the master has dropped instead of sending it, unless the client has others. */
export function noteUnsent(state: MasterState, frameworkId: string, role: string): void {
  const framework = state.frameworks.get(frameworkId as FrameworkId);
  const recipient = framework?.recipients.get(role);
  if (recipient !== undefined && framework!.offers.size === 0) transition(state, recipient, 'answered');
}

/** Call it when a framework has declined an offer, or has kept it until it became optimistic. */
export function noteUnused(state: MasterState, offer: Offer): void {
  const recipient = offer.framework.recipients.get(offer.role);
  if (recipient === undefined || recipient.wantedMs === -Infinity || !fitsTask(offer)) return;

  recipient.wantedMs = -Infinity;
  transition(state, recipient, 'changed');
}

/**
 * Call it after an ACCEPT has returned its unused resources (`rest`). They are passed on to other clients, unless
 * `refuseSeconds` is 0, which asks for them again.
 */
export function noteUsed(state: MasterState, offer: Offer, rest: Resources, filters: Filters): void {
  const { flow, agents, nowMs } = state;
  const { framework, role, agentId } = offer;
  const recipient = framework.recipients.get(role);
  if (recipient !== undefined) {
    // Reward a used offer with the tokens for another event, and at least two, so that the client gains tokens.
    const { budget } = flow;
    const tokens = budget.tokensOf(recipient.bucket, nowMs) + Math.max(budget.leastEvent, 2);
    budget.set(recipient.bucket, nowMs, Math.min(tokens, agents.size + budget.depth));

    const { history, isLate } = recipient;
    if (isLate || history.collected !== null) history.collected = (history.collected ?? 0) + 1;

    recipient.usedMs = nowMs;
    recipient.wantedMs = nowMs;
    transition(state, recipient, 'used');
  }

  if (filters.refuseSeconds !== 0 && !rest.isEmpty) passOn(state, offer, [agentId]);
}

/** Call it when offers of one framework were declined, and are recovered. */
export function noteDeclined(state: MasterState, offers: readonly Offer[], filters: Filters): void {
  if (offers.length === 0) return;

  const { flow, nowMs } = state;
  const { offerHistory, recipients } = offers[0]!.framework;
  const untilMs = state.allocator.steering.filterDeadlineMs(filters);
  offerHistory.declinedMs = nowMs;
  offerHistory.declinesPromptly = nowMs < offers[0]!.madeMs + RESPONSE_MS;
  offerHistory.refuseMs = refuseMs(filters);

  for (const offer of offers) {
    const { role, agentId, resources } = offer;
    const recipient = recipients.get(role);
    if (recipient === undefined) continue;

    noteUnused(state, offer);
    if (flow.first !== Infinity && isUsable(resources)) noteFilter(state, recipient, untilMs);
    if (flow.passesOn) flow.declines.push({ recipient, agentId, resources, revivedMs: recipient.revivedMs, untilMs });
  }

  // Clients with stated demand take no part in rotations. Without a filter, they would get the agent back at once.
  const movable = untilMs === 0 ? offers.filter(({ isForDemand }) => !isForDemand) : offers;
  for (const [role, ofRole] of groupBy(movable, (offer) => offer.role)) {
    // Under a quota, a role may get cpus and memory in separate offers. Do not pass those on at once, or they would
    // never be free together for one usable offer.
    const hasQuota = state.quotas.has(topLevelRole(role));
    const agentIds = ofRole.filter(({ resources }) => !hasQuota || isUsable(resources)).map(({ agentId }) => agentId);
    if (agentIds.length > 0) passOn(state, ofRole[0]!, agentIds);
  }
}
