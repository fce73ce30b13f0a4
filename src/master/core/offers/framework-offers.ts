/**
 * The exclusive offers of one framework, oldest first, and their summed amounts. Most offers are answered before anyone
 * reads the sums, so an offer is added to them only at the first read.
 */
import type { Resources } from '../../../resources/resources.js';

export type AmountsByRole = Map<string, Map<string, number>>;

export interface Positioned {
  readonly role: string;
  readonly resources: Resources;
  /** The offer's position in its framework's list. Only `FrameworkOffers` changes it. */
  position: number;
}

export interface OfferedAmounts {
  readonly all: AmountsByRole;
  /** The reserved or revocable part of `all`. */
  readonly outsideQuota: AmountsByRole;
}

/** Adds the scalar resources to the sums of a role, or subtracts them. */
export function countAmounts(byRole: AmountsByRole, role: string, { lots }: Resources, sign: 1 | -1): void {
  let sums = byRole.get(role);
  if (sums === undefined) byRole.set(role, (sums = new Map<string, number>()));

  for (const { descriptor, amountMilli, copies } of lots) {
    if (descriptor.type !== 'SCALAR' || descriptor.shared) continue;
    sums.set(descriptor.name, (sums.get(descriptor.name) ?? 0) + sign * amountMilli * copies);
  }
}

export class FrameworkOffers<Offer extends Positioned> implements Iterable<Offer> {
  size = 0;
  /** A removed offer leaves a gap, until gaps are the majority. */
  private offers: (Offer | null)[] = [];
  /** The position of the oldest offer. */
  private first = 0;
  /** The offers before this position are in `sums`. */
  private counted = 0;
  private readonly sums: OfferedAmounts = { all: new Map(), outsideQuota: new Map() };

  get oldest(): Offer | undefined {
    return this.size === 0 ? undefined : this.offers[this.first]!;
  }

  add(offer: Offer): void {
    if (this.offers.length > 2 * this.size) this.closeGaps();

    offer.position = this.offers.length;
    this.offers.push(offer);
    this.size++;
  }

  /** REQUIRES: the offer is in the list. */
  delete(offer: Offer): void {
    const { offers } = this;
    offers[offer.position] = null;
    this.size--;

    if (offer.position < this.counted) this.count(offer, -1);
    while (this.first < offers.length && offers[this.first] === null) this.first++;
  }

  has(offer: Offer): boolean {
    return this.offers[offer.position] === offer;
  }

  amounts(): OfferedAmounts {
    for (; this.counted < this.offers.length; this.counted++) {
      const offer = this.offers[this.counted]!;
      if (offer !== null) this.count(offer, 1);
    }
    return this.sums;
  }

  /** Offers may be removed during the iteration, but not added. */
  *[Symbol.iterator](): Generator<Offer, void> {
    const { offers } = this;
    for (let position = this.first; position < offers.length; position++) {
      const offer = offers[position]!;
      if (offer !== null) yield offer;
    }
  }

  private count({ role, resources }: Offer, sign: 1 | -1): void {
    countAmounts(this.sums.all, role, resources, sign);

    const underQuota = resources.unreserved().nonRevocable();
    if (underQuota !== resources) countAmounts(this.sums.outsideQuota, role, resources.minus(underQuota), sign);
  }

  private closeGaps(): void {
    const { offers, first, counted } = this;
    this.offers = [];
    this.first = 0;
    this.counted = 0;

    for (let position = first; position < offers.length; position++) {
      const offer = offers[position]!;
      if (offer === null) continue;

      if (position < counted) this.counted++;
      offer.position = this.offers.length;
      this.offers.push(offer);
    }
  }
}
