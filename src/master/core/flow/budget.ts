/**
 * Rate-limits unsolicited offers. Each client (a framework in one role) has a token bucket, and an offer costs one
 * token. The budget is the total refill rate, which is split evenly among the buckets that are not full. Buckets are
 * refilled lazily: as in fair queueing, one shared counter tracks the tokens earned per bucket.
 */
import { BASE_RATE } from './constants.js';

export interface Bucket {
  /** How many offers the client can pay for. Negative if the client has received offers on credit (an overdraft). */
  tokens: number;
  /** The value of `Budget.counter` when `tokens` was last updated. Any increase since then is owed to this bucket. */
  refilledAt: number;
}

export class Budget {
  /** The fixed part of the budget, in offers per second; Infinity if offers are not limited. */
  readonly base: number;
  /**
   * The total budget, in offers per second. By default it is `base`, plus enough for one OFFERS event per client in
   * each allocation interval.
   */
  total: number;
  /**
   * Whether `base` is enough to offer every agent once in each allocation interval: 1,000 offers a second and an
   * interval of 1 s cover 1,000 agents. In a larger cluster, half of `base` is set aside for whole events, so that
   * clients still get to see every agent (whole-events.ts).
   */
  coversCluster = true;
  /** The minimum number of tokens that a client must have before it is sent an OFFERS event. */
  leastEvent = 1;
  /**
   * The capacity of a token bucket: one second of the budget, divided by the number of clients. A bucket can also go
   * this far below zero.
   */
  depth = Infinity;
  /**
   * `base` divided by the number of clients, in offers per second. On a REVIVE, a client gets this many extra tokens
   * for each second since its previous REVIVE.
   */
  basePerClient = Infinity;
  private readonly filling = new Set<Bucket>();
  private counter = 0;
  private counterMs = 0;

  /** `explicit` is the value of `--offer-budget`, if that is set. */
  constructor(
    private readonly explicit: number | undefined,
    private readonly firstOffers: number,
    private readonly intervalMs: number,
  ) {
    this.base = explicit === 0 ? Infinity : (explicit ?? BASE_RATE);
    this.total = this.base;
  }

  get isFilling(): boolean {
    return this.filling.size > 0;
  }

  resize(nowMs: number, agents: number, clients: number): void {
    if (this.base === Infinity) return;
    this.advance(nowMs);

    const seconds = this.intervalMs / 1000;
    const perClient = Math.floor(Math.max(agents, this.base * seconds) / Math.max(1, clients));
    this.coversCluster = agents <= this.base * seconds;
    this.leastEvent = Math.max(1, Math.min(this.firstOffers, perClient));
    this.basePerClient = this.base / Math.max(1, clients);
    this.total = this.explicit ?? this.base + (clients * this.leastEvent) / seconds;
    this.depth = Math.max(this.leastEvent, this.total / Math.max(1, clients));
  }

  tokensOf(bucket: Bucket, nowMs: number): number {
    if (this.base === Infinity) return Infinity;

    const income = this.advance(nowMs) - bucket.refilledAt;
    const { tokens } = bucket;
    this.set(bucket, nowMs, tokens < this.depth ? Math.min(this.depth, tokens + income) : tokens);
    return bucket.tokens;
  }

  set(bucket: Bucket, nowMs: number, tokens: number): void {
    if (this.base === Infinity) return;

    bucket.refilledAt = this.advance(nowMs);
    bucket.tokens = Math.max(-this.depth, tokens);
    if (tokens < this.depth) this.filling.add(bucket);
    else this.filling.delete(bucket);
  }

  /** How long a bucket takes to refill from `tokens` to the minimum for an OFFERS event, at the current rate. */
  waitMs(tokens: number): number {
    return (this.leastEvent - tokens) / this.ratePerMs();
  }

  private ratePerMs(): number {
    const perSecond = this.coversCluster ? this.total : this.total - this.base / 2;
    return perSecond / 1000 / this.filling.size;
  }

  private advance(nowMs: number): number {
    if (this.isFilling) this.counter += (nowMs - this.counterMs) * this.ratePerMs();
    this.counterMs = nowMs;
    return this.counter;
  }
}
