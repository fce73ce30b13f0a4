/**
 * Generates the ids of offers, and finds an open offer by the number in its id. A Map would hash the whole id when the
 * offer is made, and again when it is answered.
 *
 * Offers with neighbouring numbers share a page. Pages are created in the order of their numbers, and dropped when they
 * are empty, so the table lists its offers oldest first.
 */
import { type IdPrefix, idPrefixOf } from '../../../protocol/schema/cached-fields.js';
import type { OfferId } from '../../../protocol/schema/schema.js';

/** Pages are small, because one long-lived offer keeps its whole page in memory. */
const PAGE_SIZE = 32;

const ZERO = 48;

export interface Numbered {
  readonly id: OfferId;
  /** The number at the end of `id`. */
  readonly serial: number;
}

interface Page<Offer> {
  readonly offers: (Offer | undefined)[];
  size: number;
}

export class NumberedOffers<Offer extends Numbered> implements Iterable<Offer> {
  size = 0;
  /** How many numbers were given out. The next offer or inverse offer gets this one. */
  serials = 0;
  private readonly pages = new Map<number, Page<Offer>>();
  readonly prefix: IdPrefix;

  constructor(masterId: string) {
    this.prefix = idPrefixOf(`${masterId}-O`);
  }

  nextSerial(): number {
    return this.serials++;
  }

  idOf(serial: number): OfferId {
    return `${this.prefix.text}${serial}` as OfferId;
  }

  /** REQUIRES: the offer's number is higher than those of all offers in the table. */
  add(offer: Offer): void {
    const number = Math.floor(offer.serial / PAGE_SIZE);
    let page = this.pages.get(number);
    if (page === undefined) {
      page = { offers: new Array<Offer | undefined>(PAGE_SIZE), size: 0 };
      this.pages.set(number, page);
    }

    page.offers[offer.serial % PAGE_SIZE] = offer;
    page.size++;
    this.size++;
  }

  /** REQUIRES: the offer is in the table. */
  delete({ serial }: Offer): void {
    const number = Math.floor(serial / PAGE_SIZE);
    const page = this.pages.get(number)!;
    page.offers[serial % PAGE_SIZE] = undefined;
    this.size--;

    if (--page.size === 0) this.pages.delete(number);
  }

  /** Any text may be given. */
  get(id: OfferId): Offer | undefined {
    const serial = this.serialOf(id);
    return this.pages.get(Math.floor(serial / PAGE_SIZE))?.offers[serial % PAGE_SIZE];
  }

  /**
   * The number from which `idOf` makes this id; -1 if there is none. Comparing with the offer's own id would be simpler,
   * but V8 would first have to join the parts of that string.
   */
  private serialOf(id: OfferId): number {
    const { text } = this.prefix;
    if (id.length === text.length || id.slice(0, text.length) !== text) return -1;

    let serial = 0;
    for (let at = text.length; at < id.length; at++) {
      const digit = id.charCodeAt(at) - ZERO;
      if (digit < 0 || digit > 9 || (serial === 0 && at > text.length)) return -1;
      serial = 10 * serial + digit;
    }
    return serial;
  }

  has(id: OfferId): boolean {
    return this.get(id) !== undefined;
  }

  /** Yields the offers, oldest first. Offers may be removed meanwhile. */
  *[Symbol.iterator](): Generator<Offer, void> {
    for (const { offers } of this.pages.values()) {
      for (const offer of offers) if (offer !== undefined) yield offer;
    }
  }
}
