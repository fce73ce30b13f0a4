/** Maintains the list of clients whose offers are rate-limited, as frameworks come, go and change their demand. */
import type { Framework, MasterState } from '../state.js';
import { transition } from './client-state.js';
import { KEPT_MS, SUBSCRIBE_SECONDS } from './constants.js';
import { hasUsedSinceRevive } from './has-work.js';
import type { Recipient } from './records.js';
import { leastFirstEvent } from './whole-events.js';

function takesOffers({ active, usesQueue, roles, suppressedRoles, demandRoles }: Framework, role: string): boolean {
  return active && !usesQueue && roles.has(role) && !suppressedRoles.has(role) && !demandRoles.has(role);
}

/**
 * Adds and removes the framework's pacing records (`Recipient`). An active framework without a job queue has one for
 * each role in which it has neither suppressed offers nor stated a demand. Call this whenever that may have changed.
 */
export function updateRecipients(state: MasterState, framework: Framework): void {
  if (!state.settings.adaptiveOffers) return;

  const { id, active, usesQueue, demandRoles, roles, recipients } = framework;
  if (active && (usesQueue || demandRoles.size > 0)) state.flow.stating.add(id);
  else state.flow.stating.delete(id);

  for (const [role, recipient] of recipients) {
    if (!takesOffers(framework, role)) removeRecipient(state, framework, recipient);
  }

  for (const role of roles) {
    if (takesOffers(framework, role) && !recipients.has(role)) addRecipient(state, framework, role);
  }
}

function addRecipient(state: MasterState, framework: Framework, role: string): void {
  const { flow, agents, nowMs } = state;
  const recipient: Recipient = {
    frameworkId: framework.id,
    history: framework.offerHistory,
    client: state.allocator.steering.clientOf(framework.id, role),
    sinceMs: nowMs,
    bucket: { tokens: 0, refilledAt: 0 },
    knownAgents: agents.size,
    state: 'open',
    untilMs: Infinity,
    maxEvent: Infinity,
    filledMs: null,
    isLate: false,
    revivedMs: nowMs,
    hasRevived: false,
    usedMs: -Infinity,
    wantedMs: nowMs,
    rationMs: null,
    skipped: new Set(),
    sweep: null,
  };
  framework.recipients.set(role, recipient);
  flow.recipients.set(recipient.client, recipient);
  flow.opened.add(recipient);

  const { budget, recipients } = flow;
  budget.resize(nowMs, agents.size, recipients.size);
  const ofBudget = Math.min(agents.size, SUBSCRIBE_SECONDS * budget.basePerClient);
  budget.set(recipient.bucket, nowMs, Math.max(budget.depth, agents.size / recipients.size, ofBudget));
  transition(state, recipient, 'changed');
}

/**
 * Adds tokens to a client's rate limit when the cluster grows: the number of new agents divided by the number of
 * clients. The client thus gets its part of the agents even if they register after it has subscribed. That happens
 * after a failover, or when an autoscaler adds machines.
 */
export function creditNewAgents({ flow, agents, nowMs }: MasterState, recipient: Recipient): void {
  const { budget, recipients } = flow;
  const added = agents.size - recipient.knownAgents;
  recipient.knownAgents = agents.size;
  if (added <= 0) return;

  const tokens = budget.tokensOf(recipient.bucket, nowMs) + added / recipients.size;
  budget.set(recipient.bucket, nowMs, Math.min(tokens, agents.size + budget.depth));
}

function removeRecipient(state: MasterState, framework: Framework, recipient: Recipient): void {
  const { flow, allocator, nowMs } = state;
  const { client, bucket, skipped } = recipient;
  framework.recipients.delete(client.role.name);
  flow.recipients.delete(client);
  flow.opened.delete(recipient);

  // Mark the token bucket as full, so that it is no longer refilled.
  flow.budget.set(bucket, nowMs, Infinity);
  transition(state, recipient, 'removed');
  for (const agentId of skipped) allocator.steering.unskip(agentId, client);
}

/** Resets the pacing of a framework after SUBSCRIBE, since the call may come from a new process. */
export function noteSubscribe(state: MasterState, framework: Framework): void {
  for (const recipient of framework.recipients.values()) removeRecipient(state, framework, recipient);
  updateRecipients(state, framework);
}

/** Updates the pacing of a framework's offers after it has sent REVIVE for these roles. */
export function noteRevive(state: MasterState, framework: Framework, roles: readonly string[]): void {
  const { recipients, offerHistory } = framework;
  const wereSuppressed = roles.map((role) => !recipients.has(role));
  updateRecipients(state, framework);

  // Some frameworks answer only once they have collected enough offers, so a small OFFERS event would stall them until
  // a timeout. Allow such a framework twice as many offers as it used after its previous REVIVE.
  const collected = offerHistory.collected ?? 0;
  const leastEvent = Math.max(leastFirstEvent(state, offerHistory), 2 * collected);
  offerHistory.collected = collected > state.flow.first ? 0 : null;
  offerHistory.askedMs = state.nowMs;
  roles.forEach((role, at) => {
    const recipient = recipients.get(role);
    if (recipient !== undefined) revive(state, recipient, wereSuppressed[at]!, leastEvent);
  });
}

/**
 * Adds tokens to a client's bucket after a REVIVE:
 * - After a SUPPRESS, the client gets a token for every agent.
 * - Otherwise it gets only `basePerClient` tokens for each second since its previous REVIVE. Some frameworks revive
 *   after every task, and a full refill each time would defeat the rate limit.
 *
 * Either way, the bucket ends up with enough tokens for at least one OFFERS event.
 */
function revive(state: MasterState, recipient: Recipient, wasSuppressed: boolean, leastEvent: number): void {
  const { flow, agents, nowMs } = state;
  const { budget, first } = flow;
  const earned = wasSuppressed ? Infinity : (budget.basePerClient * (nowMs - recipient.revivedMs)) / 1000;
  const tokens = Math.min(budget.tokensOf(recipient.bucket, nowMs) + earned, agents.size + budget.depth);
  budget.set(recipient.bucket, nowMs, Math.max(first, tokens));

  // OFFERS events start small and then grow. Restart that ramp-up only if the client has sent SUPPRESS, or has used an
  // offer, since its previous REVIVE.
  const startsSmall = wasSuppressed || hasUsedSinceRevive(recipient);
  if (startsSmall) recipient.filledMs = null;
  recipient.maxEvent = Math.max(startsSmall ? first : recipient.maxEvent, leastEvent);
  recipient.revivedMs = nowMs;
  recipient.hasRevived = true;
  recipient.wantedMs = nowMs;
  recipient.skipped.clear();

  flow.opened.add(recipient);
  transition(state, recipient, 'revived');
}

/**
 * Lifts the size limit on a client's OFFERS events, once the client has been offered all available agents.
 *
 * Also takes away the extra tokens that the client got on subscribing, if it has never revived and has left an offer
 * unanswered for `KEPT_MS`. Suppose that frameworks A and B both keep their offers. When A's offers become optimistic,
 * B would otherwise spend its extra tokens and lock the whole cluster at once.
 */
export function noteSeenAll({ flow: { budget }, frameworks, nowMs }: MasterState, recipient: Recipient): void {
  const { bucket, hasRevived, frameworkId } = recipient;
  recipient.maxEvent = Infinity;
  if (hasRevived || bucket.tokens <= budget.depth) return;

  const [oldest] = frameworks.get(frameworkId)!.offers;
  if (oldest !== undefined && nowMs >= oldest.madeMs + KEPT_MS) budget.set(bucket, nowMs, budget.depth);
}
