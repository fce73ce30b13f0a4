/**
 * Rations spread the agents over the duration of a client's offer filters. A client that never revives would otherwise
 * be passed all agents at once, decline them, and get no offer until its filters end. With 300 agents and filters of
 * 5 s, a client's ration is 60 agents a second. Ticks and newly freed agents are not limited by it.
 */
import type { MasterState } from '../state.js';
import { hasJustRevived, type Recipient, wantsMore } from './records.js';

/** Counts an agent that the client has declined, with a filter that ends at `filterEndMs`. */
export function chargeRation({ agents, nowMs }: MasterState, recipient: Recipient, filterEndMs: number): void {
  const costMs = (filterEndMs - nowMs) / agents.size;
  recipient.rationMs = costMs > 0 ? Math.min(filterEndMs, Math.max(recipient.rationMs ?? 0, nowMs) + costMs) : null;
}

/** In a cluster beyond the budget, the token buckets already spread the offers. */
function hasRations({ flow: { budget } }: MasterState): boolean {
  return budget.coversCluster && budget.base !== Infinity;
}

/**
 * Whether the client's offers are rationed: it declines promptly with a filter, and shows no sign of waiting tasks. If
 * the offers of a slow client were spread, it would lock some agents at all times.
 */
export function isRationed(state: MasterState, recipient: Recipient): boolean {
  const { nowMs } = state;
  if (recipient.rationMs === null || !recipient.history.declinesPromptly || !hasRations(state)) return false;

  const hasUnmetRevive = recipient.hasRevived && recipient.usedMs < recipient.revivedMs;
  return !hasUnmetRevive && !hasJustRevived(recipient, nowMs) && !wantsMore(recipient, nowMs);
}

/**
 * The maximum size of a client's OFFERS event between ticks. It also binds a framework that has launched, but has
 * neither declined nor kept an offer yet: that may be a pool, which would lock all that the rationed clients leave.
 */
export function rationSize(state: MasterState, recipient: Recipient): number {
  const { budget } = state.flow;
  const { history, usedMs, hasRevived, frameworkId } = recipient;
  const hasOnlyLaunched = usedMs > -Infinity && history.refuseMs === null && !hasRevived && hasRations(state);
  const mayBePool = hasOnlyLaunched && state.frameworks.get(frameworkId)!.offerState.keptMs === null;

  return mayBePool || isRationed(state, recipient) ? Math.max(budget.leastEvent, equalPart(state)) : Infinity;
}

/** How many agents Mesos offers to each client in an allocation interval, if all shares are equal. */
export function equalPart({ agents, flow }: MasterState): number {
  return Math.ceil(agents.size / flow.recipients.size);
}
