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

/**
 * Whether the client's offers are rationed: it sets filters, and shows no sign of waiting tasks. In a cluster beyond
 * the budget, its token bucket already spreads the offers.
 */
export function isRationed({ flow: { budget }, nowMs }: MasterState, recipient: Recipient): boolean {
  if (recipient.rationMs === null || !budget.coversCluster || budget.base === Infinity) return false;
  return !hasJustRevived(recipient, nowMs) && !wantsMore(recipient, nowMs);
}

/** How many agents Mesos offers to each client in an allocation interval, if all shares are equal. */
export function equalPart({ agents, flow }: MasterState): number {
  return Math.ceil(agents.size / flow.recipients.size);
}
