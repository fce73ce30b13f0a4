/** The tenants of a FairGate: their waiting jobs in the order of arrival, and the order of the tenants. */
import type { AsyncResource } from 'node:async_hooks';

/** Thousandths by number of the resource. */
export type Amounts = number[];

export interface Waiting {
  readonly owner: GateTenant;
  readonly amounts: Amounts;
  readonly job: () => unknown;
  readonly resolve: (value: unknown) => void;
  readonly reject: (reason: unknown) => void;
  readonly signal: AbortSignal | undefined;
  /** The async context of the caller of `run`. */
  readonly context: AsyncResource;
  /** Stops listening to the signal. */
  ignoreSignal: (() => void) | null;
  isWaiting: boolean;
  /** How many jobs of other tenants started although this one came first. */
  overtaken: number;
  previous: Waiting | null;
  next: Waiting | null;
}

export class GateTenant {
  first: Waiting | null = null;
  private last: Waiting | null = null;
  waiting = 0;
  running = 0;
  readonly used: Amounts;
  guarantee: Amounts;
  /** It has options of its own, so it is not forgotten without jobs. */
  isKept = false;
  /** Its keys in the order: the dominant share divided by the weight, then `finish`, then `arrival`. */
  share = 0;
  /** The virtual finish time of its first job. */
  finish = 0;
  arrival = 0;

  constructor(
    readonly name: string,
    public weight: number,
    public limit: Amounts,
    public maxWaiting: number,
  ) {
    this.used = limit.map(() => 0);
    this.guarantee = limit.map(() => 0);
  }

  push(job: Waiting): void {
    job.previous = this.last;
    if (this.last === null) this.first = job;
    else this.last.next = job;
    this.last = job;
    this.waiting++;
  }

  remove(job: Waiting): void {
    if (job.previous === null) this.first = job.next;
    else job.previous.next = job.next;
    if (job.next === null) this.last = job.previous;
    else job.next.previous = job.previous;
    job.isWaiting = false;
    this.waiting--;
  }

  /** Whether a job of these amounts waits for other jobs of this tenant. */
  isAtLimit(amounts: Amounts): boolean {
    return amounts.some((amount, kind) => amount > 0 && this.used[kind]! + amount > this.limit[kind]!);
  }
}

function precedes(a: GateTenant, b: GateTenant): boolean {
  if (a.share !== b.share) return a.share < b.share;
  return a.finish === b.finish ? a.arrival < b.arrival : a.finish < b.finish;
}

/** The tenants that have waiting jobs, sorted. The keys of a tenant must not change while it is a member. */
export class TenantOrder {
  readonly tenants: GateTenant[] = [];

  add(tenant: GateTenant): void {
    this.tenants.splice(this.placeOf(tenant), 0, tenant);
  }

  remove(tenant: GateTenant): void {
    if (this.tenants[0] === tenant) this.tenants.shift();
    else this.tenants.splice(this.placeOf(tenant), 1);
  }

  private placeOf(tenant: GateTenant): number {
    let low = 0;
    for (let high = this.tenants.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (precedes(this.tenants[middle]!, tenant)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
