/**
 * The offers of the latest run that their frameworks certainly still hold, since nothing has changed on their agents
 * but answers to other offers. A return of such an offer, or of a part of it, cannot fail. So it need not wait for the
 * engine, and many of them can share one call.
 */
import { Resources } from '../../resources/resources.js';
import type { Client } from '../model.js';
import type { AllocatorState } from '../state.js';
import { OfferColumns, type Rows } from './offer-rows.js';

export class OpenRows {
  offers = new OfferColumns(null);
  /** The row after the last one that was found. It is tried first, as most callers answer offers in order. */
  private next = 0;
  /** 1 for each row that was answered without a change of its agent being noted. */
  private closed = new Uint8Array(0);
  /** The number of rows that are not `closed`. If it is 0, the end of a task need not look for its row. */
  private unanswered = 0;

  constructor(private readonly state: AllocatorState) {}

  /** Replaces the open offers. Call it after every run, even one without offers. */
  replace(offers: OfferColumns): OfferColumns {
    this.offers = offers;
    this.next = 0;
    this.unanswered = offers.count;
    if (offers.count > this.closed.length) this.closed = new Uint8Array(2 * offers.count);
    else this.closed.fill(0, 0, offers.count);
    return offers;
  }

  /** Notes the answer to an open row. */
  close(row: number): void {
    this.closed[row] = 1;
    this.unanswered--;
    this.state.ledger.noteAnswer(this.offers.agents[row]!);
  }

  /** The open row that contains a return, or -1. The arguments need not have been checked. */
  find(frameworkId: string, agentId: string, role: string, resources: Resources): number {
    const { offers, state } = this;
    const row = this.unanswered === 0 ? -1 : this.rowOn(agentId);
    if (row < 0 || !this.isOpen(row)) return -1;
    if (!state.clients.hasNames(offers.clientNumbers[row]!, frameworkId, role)) return -1;

    const values = offers.values[row]!;
    const number = offers.valueNumbers[row]!;
    if (values.is(number, resources)) return row;
    return resources instanceof Resources && !resources.isEmpty && values.contains(number, resources) ? row : -1;
  }

  /** The client of an open row, if it states a demand; otherwise null. */
  statingClient(row: number): Client | null {
    const { offers, state } = this;
    return state.clients.takesAll[offers.clientNumbers[row]!] === 1 ? null : offers.clients[row]!;
  }

  /** Whether all these rows are open, and of clients without stated demand. REQUIRES: they are rows of `offers`. */
  hasAll(offers: OfferColumns, rows: Rows): boolean {
    if (offers !== this.offers) return false;

    for (let at = 0, count = rows?.length ?? offers.count; at < count; at++) {
      const row = rows === null ? at : rows[at]!;
      if (!this.isOpen(row) || this.statingClient(row) !== null) return false;
    }
    return true;
  }

  /** Whether the row is unanswered, its agent is unchanged, and its client may defer returns. */
  private isOpen(row: number): boolean {
    const { offers, state } = this;
    const client = offers.clientNumbers[row]!;
    if (client < 0 || this.closed[row] === 1 || state.clients.mayDefer[client] === 0) return false;
    return state.ledger.isUnchangedSinceGrant(offers.agents[row]!);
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
