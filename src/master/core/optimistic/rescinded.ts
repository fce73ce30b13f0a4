/**
 * The offers that the optimistic flow has rescinded, and that an ACCEPT may still name. A framework may ignore RESCIND,
 * or its ACCEPT may cross one. Its tasks then start if they fit into what is free (fit.ts).
 */
import type { OfferId } from '../../../protocol/schema/schema.js';
import { RESCINDED_MS } from '../flow/constants.js';

export interface Owned {
  readonly id: OfferId;
  readonly framework: object;
  readonly agent: object;
}

export class RescindedOffers<Offer extends Owned> {
  /** In the order of their ends. */
  private readonly byId = new Map<OfferId, { readonly offer: Offer; readonly untilMs: number }>();
  /** By framework, and by agent. No set is empty. */
  private readonly byOwner = new Map<object, Set<Offer>>();

  get size(): number {
    return this.byId.size;
  }

  add(offer: Offer, nowMs: number): void {
    this.byId.set(offer.id, { offer, untilMs: nowMs + RESCINDED_MS });
    for (const owner of [offer.framework, offer.agent]) {
      this.byOwner.set(owner, (this.byOwner.get(owner) ?? new Set<Offer>()).add(offer));
    }
  }

  get(id: OfferId, nowMs: number): Offer | undefined {
    const entry = this.byId.get(id);
    return entry !== undefined && nowMs <= entry.untilMs ? entry.offer : undefined;
  }

  /** The offers of a framework or an agent, in a new array. */
  of(owner: object): Offer[] {
    return [...(this.byOwner.get(owner) ?? [])];
  }

  /** Makes an offer of this framework invalid. Other ids are ignored. */
  forget(framework: object, id: OfferId): void {
    const offer = this.byId.get(id)?.offer;
    if (offer?.framework !== framework) return;

    this.byId.delete(id);
    for (const owner of [offer.framework, offer.agent]) {
      const owned = this.byOwner.get(owner)!;
      owned.delete(offer);
      if (owned.size === 0) this.byOwner.delete(owner);
    }
  }

  forgetExpired(nowMs: number): void {
    for (const { offer, untilMs } of this.byId.values()) {
      if (nowMs <= untilMs) return;
      this.forget(offer.framework, offer.id);
    }
  }
}
