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
  /** The maximum and the current number of offers in the event. */
  allowed: number;
  offered: number;
  /** How many of the offers are charged to the budget for whole events, and not to the client's bucket. */
  paid: number;
}

/**
 * The part of the cluster's cpus that no task uses. Open offers count as unused: they pile up while a master is behind,
 * and if that caused further offers, it would never catch up.
 */
export function unusedPart({ allocator, counters }: MasterState): number {
  return Math.max(0, 1 - allocator.steering.partOfCpus(counters.used.nonRevocable.get('cpus') ?? 0));
}

export class Events {
  /** The events of the clients that have got offers in this cycle, or whose limit was changed. */
  readonly byRecipient = new Map<Recipient, OffersEvent>();

  constructor(private readonly state: MasterState) {}

  of(recipient: Recipient): OffersEvent {
    let event = this.byRecipient.get(recipient);
    if (event === undefined) {
      const tokens = this.state.flow.budget.base === Infinity ? Infinity : recipient.bucket.tokens;
      event = { allowed: eventLimit(recipient, tokens), offered: 0, paid: 0 };
      this.byRecipient.set(recipient, event);
    }
    return event;
  }

  /** Sets the size that a client's event may have in this cycle, whatever its state. */
  allow(recipient: Recipient, size: number): void {
    const event = this.of(recipient);
    event.allowed = size;
    this.state.allocator.steering.setLimits(recipient.client, Math.max(0, size - event.offered), 0);
  }

  /** Offers these agents (null: all) in the order of the sorters. */
  visit(cycle: SteeredCycle, agents: AgentSet | null, allowsOverdraft = false): void {
    const firstRow = cycle.offers.count;
    cycle.visit(agents, allowsOverdraft);

    const { clients, count } = cycle.offers;
    for (let row = firstRow; row < count; row++) {
      const recipient = this.state.flow.recipients.get(clients[row]!);
      if (recipient !== undefined) this.of(recipient).offered++;
    }
  }

  /** After the cycle: charges the offers, and moves the clients to their next states. */
  settle(): void {
    const { state } = this;
    const { flow, nowMs } = state;
    const { steering } = state.allocator;

    for (const [recipient, { allowed, offered, paid }] of this.byRecipient) {
      const { bucket, client } = recipient;
      flow.budget.set(bucket, nowMs, flow.budget.tokensOf(bucket, nowMs) - offered + paid);
      if (offered > 1) steering.countAsOneGrant(client, offered);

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
