/**
 * The waiting calls of a role: one queue for each shape, served by priority and then oldest first.
 *
 * A call that needs more than the leases of other queues free at a time would wait for ever. So when enough calls have
 * overtaken it, its queue holds the others back until it has a lease. Something else may be in its way, such as a
 * quota, so a hold has a deadline, and the pause before the next one doubles.
 */
import { backoffMs } from '../../base/backoff.js';
import type { TaskTemplate } from '../../framework/task/core/template.js';
import type { Call } from './call.js';
import type { Lease } from './leases/lease.js';
import { BATCH_MS } from './leases/lease-wire.js';

/** What a batch should take at most. A round trip then costs little, and no call waits long behind others. */
const TARGET_MS = 10;
const BATCH_BYTES = 256 * 1024;
const BATCH_CALLS = 1024;
/** A batch takes at most this part of a queue, so that a few calls spread over leases. */
const BATCH_PART = 1 / 8;
/** A lease that has not connected in this time may be on a silent agent, so another one is requested. */
const LAUNCH_MS = 10_000;
const MAX_OVERTAKEN = 100;
const HOLD_MS = 1000;
const MAX_PAUSE_MS = 600_000;

/** Updates the cost of a function after a call. It rises at once, and falls slowly. */
export function noteCost({ spec: { code } }: Call, runMs: number, bytes: number): void {
  const cost = Math.min(1, Math.max(runMs / TARGET_MS, bytes / BATCH_BYTES, 1 / BATCH_CALLS));
  code.cost = Math.max(cost, 0.9 * code.cost + 0.1 * cost);
}

export class CallQueue {
  first: Call | null = null;
  private last: Call | null = null;
  size = 0;
  readonly leases = new Set<Lease>();
  /** Leases that were idle, the latest last. Reusing that one lets surplus leases end. */
  readonly idle: Lease[] = [];
  /** When it last gave out a batch, or got its first call. */
  servedMs = 0;
  /** No agent is large enough. */
  isUnmet = false;
  /** Leases in a row that ended before they connected. */
  failedLaunches = 0;
  /** Calls of other queues that ran while this one was the first without a lease. */
  overtaken = 0;
  holds = 0;
  nextHoldMs = 0;

  constructor(
    readonly key: string,
    readonly template: TaskTemplate,
    /** It has one suspect call. */
    readonly isIsolated: boolean,
  ) {}

  /** Inserts a call before another one, or at the end. */
  insert(call: Call, before: Call | null): void {
    this.link(before === null ? this.last : before.previous, call);
    this.link(call, before);
    this.size++;
    call.withdraw = () => this.remove(call);
  }

  private remove(call: Call): void {
    this.link(call.previous, call.next);
    this.size--;
    [call.previous, call.next, call.withdraw] = [null, null, null];
  }

  private link(previous: Call | null, next: Call | null): void {
    if (previous === null) this.first = next;
    else previous.next = next;
    if (next === null) this.last = previous;
    else next.previous = previous;
  }

  rejectAll(errorOf: (call: Call) => Error): void {
    while (this.first !== null) this.first.settle(false, errorOf(this.first));
  }

  /** Removes the next batch. */
  take(isSingle: boolean): Call[] {
    const batch: Call[] = [];
    const most = isSingle ? 1 : this.size * BATCH_PART;
    for (let call = this.first, filled = 0; call !== null && batch.length < most; call = this.first) {
      filled += Math.max(call.spec.code.cost, call.argument.length / BATCH_BYTES);
      if (filled > 1 && batch.length > 0) break;
      this.remove(call);
      batch.push(call);
    }
    return batch;
  }

  /** How many more leases it wants. While it is served quickly, short calls count as batches. */
  wanted(nowMs: number): number {
    if (this.first === null) return 0;
    const isFlowing = this.leases.size > 0 && nowMs - this.servedMs < BATCH_MS;
    let count = isFlowing ? Math.ceil(this.size * this.first.spec.code.cost) : this.size;
    for (const { state, launchedMs } of this.leases) {
      if (state === 'launched' && nowMs - launchedMs < LAUNCH_MS) count--;
    }
    return Math.max(0, count);
  }
}

function byUrgency(a: CallQueue, b: CallQueue): number {
  const priority = (b.template.priority ?? 0) - (a.template.priority ?? 0);
  return Number(a.isUnmet) - Number(b.isUnmet) || priority || a.first!.ordinal - b.first!.ordinal;
}

export class CallQueues {
  private readonly all = new Map<string, CallQueue>();
  private ordinal = 0;
  private holder: CallQueue | null = null;
  private holdMs = 0;
  private holdUntilMs = 0;
  /** Answers since the last review. */
  private answers = 0;
  /** The longest run time of the calls that overtook a queue. */
  private longestMs = 0;

  private queueOf({ spec: { shape }, isSuspect, ordinal }: Call, nowMs: number): CallQueue {
    const key = isSuspect ? `${shape.key} ${ordinal}` : shape.key;
    const queue = this.all.get(key) ?? new CallQueue(key, shape.template, isSuspect);
    if (queue.size === 0) {
      this.all.set(key, queue);
      queue.servedMs = nowMs;
      queue.overtaken = 0;
    }
    return queue;
  }

  push(call: Call, nowMs: number): CallQueue {
    call.ordinal = this.ordinal++;
    const queue = this.queueOf(call, nowMs);
    queue.insert(call, null);
    return queue;
  }

  /** Puts a call back at the front. */
  unshift(call: Call, nowMs: number): CallQueue {
    const queue = this.queueOf(call, nowMs);
    queue.insert(call, queue.first);
    return queue;
  }

  isHeld(queue: CallQueue): boolean {
    return this.holder !== null && this.holder !== queue;
  }

  noteAnswer(runMs: number): void {
    this.answers++;
    this.longestMs = Math.max(this.longestMs, runMs);
  }

  get size(): number {
    return this.all.size;
  }

  values(): Iterable<CallQueue> {
    return this.all.values();
  }

  /** The queues that may get leases now, the most urgent first. Also begins and ends holds. */
  review(nowMs: number): CallQueue[] {
    for (const { key, size, leases } of this.all.values()) if (size + leases.size === 0) this.all.delete(key);
    const waiting = [...this.all.values()].filter(({ size }) => size > 0).sort(byUrgency);
    const isStarving = ({ size, leases, isUnmet }: CallQueue): boolean => size > 0 && leases.size === 0 && !isUnmet;
    const { holder } = this;
    if (holder !== null && (!isStarving(holder) || nowMs >= this.holdUntilMs)) {
      holder.holds = isStarving(holder) ? holder.holds + 1 : 0;
      holder.nextHoldMs = holder.holds === 0 ? 0 : nowMs + backoffMs(holder.holds, 2 * this.holdMs, MAX_PAUSE_MS);
      holder.overtaken = 0;
      this.holder = null;
    }
    const next = waiting.find((queue) => !isStarving(queue) || nowMs >= queue.nextHoldMs);
    if (this.holder === null && next !== undefined && isStarving(next)) {
      next.overtaken += this.answers;
      if (next.overtaken >= MAX_OVERTAKEN && nowMs - next.servedMs >= HOLD_MS / 2) {
        this.holder = next;
        this.holdMs = HOLD_MS + 2 * this.longestMs;
        this.holdUntilMs = nowMs + this.holdMs;
      }
    } else this.longestMs = 0;
    this.answers = 0;
    return this.holder === null ? waiting : [this.holder];
  }
}
