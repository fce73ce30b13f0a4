/**
 * The budget for offers that no framework has asked for. Each client has a token bucket, and an offer costs one token.
 * The budget fills all buckets that are not full at the same rate. As in fair queueing, one shared counter tracks the
 * tokens given to each bucket, so buckets are refilled lazily.
 */

/**
 * The fixed part of the default budget, in offers a second. The budget also has one OFFERS event for each client and
 * allocation interval, which the client would get in Mesos too.
 */
const BASE_RATE = 1000;

export interface Bucket {
  /** Negative after an overdraft. */
  tokens: number;
  /** The budget's counter when `tokens` was last updated. */
  refilledAt: number;
}

export class Budget {
  /** The fixed part of the budget, in offers a second; Infinity: no limit. */
  readonly base: number;
  /** The whole budget. By default that is `base`, plus one event for each client and allocation interval. */
  total: number;
  /**
   * Whether `base` suffices to offer every agent once in each allocation interval. If not, half of `base` is spent on
   * whole events (whole-events.ts).
   */
  coversCluster = true;
  /** The minimum number of tokens that a client needs to get an OFFERS event. */
  leastEvent = 1;
  /** The capacity of a bucket: one client's part of one second's budget. It is also the maximum overdraft. */
  depth = Infinity;
  /**
   * `base` divided by the number of clients. REVIVE calls earn tokens only at this rate, since the rest of the budget
   * is spent on regular events.
   */
  basePerClient = Infinity;
  private readonly filling = new Set<Bucket>();
  private counter = 0;
  private counterMs = 0;

  /** `explicit`: the value of `--offer-budget`, if it is set. */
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

  /** The time until a bucket with these tokens has enough for an event, at the current rate. */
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
