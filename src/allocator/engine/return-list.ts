/** A list of returns: resources that clients give back on agents. Twin of `Return` in native/core/ledger.h. */
import { grown } from './grown.js';
import { EMPTY } from './values.js';

const FIRST_LENGTH = 16;

export class ReturnList {
  count = 0;
  client = new Int32Array(FIRST_LENGTH);
  agent = new Int32Array(FIRST_LENGTH);
  /** The client must hold all of this value. */
  offered = new Int32Array(FIRST_LENGTH);
  /** The part of `offered` that becomes free. The ledger may replace it by an equal value. */
  unused = new Int32Array(FIRST_LENGTH);
  /** The only counted reference: to `unused`, if uses have made that value. The ledger ignores this. */
  rest = new Int32Array(FIRST_LENGTH);
  /** Scratch space of the ledger: the client's holding before this return. */
  heldBefore = new Int32Array(FIRST_LENGTH);
  /** Scratch space of the ledger: 1 if `heldBefore` was the client's pending grant. */
  wasPending = new Int32Array(FIRST_LENGTH);
  /** 1 if the client declines the unused part. The ledger ignores this. */
  isDeclined = new Int32Array(FIRST_LENGTH);

  /** Adds a return of which all is unused. */
  add(client: number, agent: number, offered: number, isDeclined: number): void {
    const at = this.count++;
    if (at === this.client.length) this.enlarge();

    this.client[at] = client;
    this.agent[at] = agent;
    this.offered[at] = this.unused[at] = offered;
    this.rest[at] = EMPTY;
    this.isDeclined[at] = isDeclined;
  }

  private enlarge(): void {
    const length = 2 * this.client.length;
    this.client = grown(Int32Array, this.client, length);
    this.agent = grown(Int32Array, this.agent, length);
    this.offered = grown(Int32Array, this.offered, length);
    this.unused = grown(Int32Array, this.unused, length);
    this.rest = grown(Int32Array, this.rest, length);
    this.heldBefore = grown(Int32Array, this.heldBefore, length);
    this.wasPending = grown(Int32Array, this.wasPending, length);
    this.isDeclined = grown(Int32Array, this.isDeclined, length);
  }
}
