/**
 * Collects the offers of one allocation cycle. The cycle may go over the agents several times, but each client gets one
 * OFFERS event.
 */
import type { AgentSet } from '../../../allocator/engine/agent-set.js';
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { MasterState } from '../state.js';
import { eventLimit, transition } from './client-state.js';
import type { Recipient } from './records.js';

interface OffersEvent {
  /** The maximum number of offers in this OFFERS event. */
  allowed: number;
  /** The number of offers in this OFFERS event so far. */
  offered: number;
  /**
   * How many of the offers cost the client no tokens. These are the offers of a whole event, which have a separate rate
   * limit (whole-events.ts).
   */
  prepaid: number;
}

/**
 * The fraction of the cluster's cpus that no task or executor uses. Offered cpus count as unused, because unanswered
 * offers pile up when the master is overloaded. If those cpus counted as used, slow clients would seem to be falling
 * behind, and would be sent even more offers (awaited.ts).
 */
export function unusedPart({ allocator, counters }: MasterState): number {
  return Math.max(0, 1 - allocator.steering.partOfCpus(counters.used.nonRevocable.get('cpus') ?? 0));
}

export class Events {
  /** The OFFERS events being built in this cycle. A client's entry is created on first use. */
  readonly byRecipient = new Map<Recipient, OffersEvent>();

  constructor(private readonly state: MasterState) {}

  of(recipient: Recipient): OffersEvent {
    let event = this.byRecipient.get(recipient);
    if (event === undefined) {
      const tokens = this.state.flow.budget.base === Infinity ? Infinity : recipient.bucket.tokens;
      event = { allowed: eventLimit(this.state, recipient, tokens), offered: 0, prepaid: 0 };
      this.byRecipient.set(recipient, event);
    }
    return event;
  }

  /** Lets the client get up to `size` offers in total in this cycle, regardless of its pacing state. */
  allow(recipient: Recipient, size: number): void {
    const event = this.of(recipient);
    event.allowed = size;
    this.state.allocator.steering.setLimits(recipient.client, Math.max(0, size - event.offered), 0);
  }

  /** Makes offers of these agents to the frameworks, in fair-share order. Null stands for all agents. */
  visit(cycle: SteeredCycle, agents: AgentSet | null, allowsOverdraft = false): void {
    const firstRow = cycle.offers.count;
    cycle.visit(agents, allowsOverdraft);

    const { clients, count } = cycle.offers;
    for (let row = firstRow; row < count; row++) {
      const recipient = this.state.flow.recipients.get(clients[row]!);
      if (recipient !== undefined) this.of(recipient).offered++;
    }
  }

  /** Ends the cycle: charges each client's token bucket for its offers, and updates its pacing state. */
  settle(): void {
    const { state } = this;
    const { flow, nowMs } = state;
    const { steering } = state.allocator;

    for (const [recipient, { allowed, offered, prepaid }] of this.byRecipient) {
      const { bucket, client } = recipient;
      flow.budget.set(bucket, nowMs, flow.budget.tokensOf(bucket, nowMs) - offered + prepaid);

      // When shares are equal, the allocator prefers the client with the fewest past allocations (grants). Count all
      // offers in this event as one grant. Otherwise a client that got 500 offers would lose ties for a long time.
      if (offered > 1) steering.addGrants(client, 1 - offered);

      if (offered === 0 || offered < allowed) {
        transition(state, recipient, 'changed');
        continue;
      }

      transition(state, recipient, 'filled');
      flow.awaited.delete(recipient);
      if (recipient.state === 'awaiting') flow.awaited.set(recipient, unusedPart(state));
    }
    this.byRecipient.clear();
  }
}
