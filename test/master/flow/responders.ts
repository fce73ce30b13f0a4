/** Frameworks that respond to their offers after a delay, in a master with the defaults of `mete master`. */
import { TypeScriptEngine } from '../../../src/allocator/engine/typescript-engine.js';
import type { MasterConfig } from '../../../src/master/core/config.js';
import type { OfferMessage } from '../../../src/protocol/messages/offer.js';
import { type FrameworkPeer, World } from '../harness.js';

export interface Responder {
  readonly peer: FrameworkPeer;
  /** The time of each offer that it has got. */
  readonly times: number[];
  delayMs: number;
  respond: (offers: OfferMessage[]) => void;
}

export class RespondingWorld extends World {
  private readonly responders: Responder[] = [];
  private readonly actions = new Map<number, (() => void)[]>();

  constructor(config: Partial<MasterConfig> = {}) {
    const allocator = { engine: (options) => new TypeScriptEngine(options), firstOffers: 8 };
    super({ reofferIntervalMs: 5, allocator, ...config });
    this.comparesRegistry = false;
  }

  /** It holds its offers until it gets a `respond`. */
  responder(peer: FrameworkPeer, delayMs = 1): Responder {
    const responder = { peer, times: [], delayMs, respond: () => undefined };
    this.responders.push(responder);
    return responder;
  }

  later(ms: number, action: () => void): void {
    const atMs = this.nowMs + ms;
    if (ms === 0) action();
    else this.actions.set(atMs, [...(this.actions.get(atMs) ?? []), action]);
  }

  play(ms: number): void {
    const endMs = this.nowMs + ms;
    while (this.nowMs < endMs) {
      this.settle();
      for (const responder of this.responders) {
        const offers = responder.peer.offers();
        responder.times.push(...offers.map(() => this.nowMs));
        if (offers.length > 0) this.later(responder.delayMs, () => responder.respond(offers));
      }

      this.nowMs = Math.min(endMs, ...this.timers.values(), ...this.actions.keys());
      for (const action of this.actions.get(this.nowMs) ?? []) action();
      this.actions.delete(this.nowMs);
    }
  }
}

export function decline(peer: FrameworkPeer, offers: readonly OfferMessage[], refuseSeconds = 5): void {
  if (offers.length === 0) return;
  peer.send({ type: 'DECLINE', offerIds: offers.map(({ id }) => id), filters: { refuseSeconds } });
}
