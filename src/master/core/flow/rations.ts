/**
 * Spreads a client's offers over time, if it declines them with offer filters. Otherwise a client that never sends
 * REVIVE would get all agents at once, decline them, and then get no offer until its filters expire.
 *
 * With 300 agents and filters of 5 s, the client is offered 60 agents a second. That rate is its "ration". It does not
 * apply to the periodic allocation run, or to resources that have just become free.
 */
import { fitsTask } from '../offers/offer-table.js';
import type { MasterState, Offer } from '../state.js';
import { hasJustRevived, hasUnmetRevive, wantsMore } from './has-work.js';
import type { Recipient } from './records.js';

/**
 * Delays the client's next offers after it has declined one agent, or the rest of a used offer, with an offer filter.
 * With 100 agents and a filter of 5 s, each decline adds 50 ms, so going through all agents takes as long as the filter.
 */
export function chargeRation(
  state: MasterState,
  recipient: Recipient,
  declined: Pick<Offer, 'framework' | 'resources'>,
  filterEndMs: number,
): void {
  const { agents, nowMs } = state;
  if (filterEndMs <= nowMs) {
    recipient.rationMs = null;
    return;
  }

  // A filter on an offer that is too small for a task hides nothing that the client could use. A full cluster has only
  // such offers, and they would keep the client rationed while others take the resources that guarantees let go.
  if (!fitsTask(declined)) return;

  const costMs = (filterEndMs - nowMs) / agents.size;
  recipient.rationMs = Math.min(filterEndMs, Math.max(recipient.rationMs ?? 0, nowMs) + costMs);
}

/**
 * Whether rationing applies in this cluster. It is off if offers have no rate limit. It is also off if the limit is too
 * low to offer every agent in each allocation interval, since the limit then spreads the offers over time anyway.
 */
function hasRations({ flow: { budget } }: MasterState): boolean {
  return budget.coversCluster && budget.base !== Infinity;
}

/**
 * Whether the master spreads the client's offers over time, instead of offering all agents at once. It does so for a
 * client that seems to have no waiting tasks, and declines promptly with an offer filter. Slow clients are exempt: with
 * a steady trickle of offers, they would keep some agents locked at all times.
 */
export function isRationed(state: MasterState, recipient: Recipient): boolean {
  const { nowMs } = state;
  if (recipient.rationMs === null || !recipient.history.declinesPromptly || !hasRations(state)) return false;

  return !hasUnmetRevive(recipient) && !hasJustRevived(recipient, nowMs) && !wantsMore(recipient, nowMs);
}

/**
 * The maximum number of offers in a client's OFFERS event between periodic allocation runs. It is Infinity, except for
 * two kinds of client, which get about (number of agents ÷ number of clients):
 * - A rationed client (`isRationed`).
 * - A new client that has used offers, but has never declined or sent REVIVE. It may turn out to be a holder.
 *   Without a limit, it would lock all the agents that the rationed clients leave free.
 */
export function rationSize(state: MasterState, recipient: Recipient): number {
  const { budget } = state.flow;
  const { history, usedMs, hasRevived, frameworkId } = recipient;
  const hasOnlyLaunched = usedMs > -Infinity && history.refuseMs === null && !hasRevived && hasRations(state);
  const mayBeHolder = hasOnlyLaunched && state.frameworks.get(frameworkId)!.offerState.keptMs === null;

  return mayBeHolder || isRationed(state, recipient) ? Math.max(budget.leastEvent, equalPart(state)) : Infinity;
}

/** How many agents Mesos offers to each client in an allocation interval, if all shares are equal. */
export function equalPart({ agents, flow }: MasterState): number {
  return Math.ceil(agents.size / flow.recipients.size);
}
