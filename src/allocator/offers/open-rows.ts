/**
 * The offers of the latest run that their frameworks certainly still hold, since nothing has changed on their agents.
 * A return of such an offer, or of a part of it, cannot fail. So it need not wait for the engine, and many of them can
 * share one call.
 */
import { Resources } from '../../resources/resources.js';
import type { AllocatorState } from '../state.js';
import { OfferColumns } from './offer-rows.js';

export class OpenRows {
  offers = new OfferColumns(null);
  /** The row after the last one that was found. It is tried first, as most callers answer offers in order. */
  private next = 0;

  constructor(private readonly state: AllocatorState) {}

  /** Replaces the open offers. Call it after every run, even one without offers. */
  replace(offers: OfferColumns): OfferColumns {
    this.offers = offers;
    this.next = 0;
    return offers;
  }

  /**
   * The open row that contains a return, if its client is active and states no demand; otherwise -1. The arguments need
   * not have been checked.
   */
  find(frameworkId: string, agentId: string, role: string, resources: Resources): number {
    const { offers, state } = this;
    const row = this.rowOn(agentId);
    const client = row < 0 ? null : offers.clients[row]!;
    if (client === null || !state.ledger.isUnchangedSinceGrant(offers.agents[row]!)) return -1;
    if (!state.clients.hasNames(client.index, frameworkId, role)) return -1;
    if (state.clients.takesAll[client.index] === 0) return -1;

    return resources instanceof Resources && offers.values[row]!.contains(resources) && !resources.isEmpty ? row : -1;
  }

  private rowOn(agentId: string): number {
    const { offers, next } = this;
    // `Object.is` is used because `===` reads the string to learn its type, which misses the CPU cache.
    if (next < offers.count && Object.is(offers.agentIds[next], agentId)) return this.next++;

    const { agents, ledger } = this.state;
    const agent = agents.indexOf(agentId);
    if (agent < 0 || !ledger.isUnchangedSinceGrant(agent)) return -1;

    const row = agents.firstOffer[agent]!;
    if (row >= offers.count || offers.agents[row] !== agent) return -1;

    this.next = row + 1;
    return row;
  }
}
