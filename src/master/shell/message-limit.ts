/**
 * Delays the messages of frameworks whose principal has a rate limit (`--rate-limits`). Order is kept; the end of a
 * connection waits for the messages before it. Beyond the capacity messages are dropped, and the framework gets an
 * error, as in Mesos. Only subscribed frameworks are limited.
 */
import type { LinkId } from '../../base/core.js';
import { startTimer } from '../../base/long-timer.js';
import { Bucket, limitOf, type RateLimit, type RateLimits } from '../../base/request-limit.js';

interface Waiting {
  readonly link: LinkId;
  readonly run: () => void;
}

/** The waiting messages of the principals with one limit. */
interface Queue {
  readonly bucket: Bucket;
  readonly capacity: number;
  readonly waiting: Waiting[];
  timer: NodeJS.Timeout | null;
}

export class MessageLimit {
  readonly counters = { delayed: 0, dropped: 0 };
  private readonly queues = new Map<string, Queue>();
  /** The queue of a connection with waiting messages, and their number. */
  private readonly links = new Map<LinkId, { readonly queue: Queue; count: number }>();

  constructor(
    private readonly limits: RateLimits,
    private readonly nowMs: () => number,
  ) {}

  appliesTo(principal: string): boolean {
    return limitOf(this.limits, principal) !== null;
  }

  /** Runs `run` now or later. Returns the capacity if it is exceeded: the message is dropped. */
  enter(link: LinkId, principal: string, run: () => void): number | null {
    const found = limitOf(this.limits, principal);
    if (found === null) {
      run();
      return null;
    }
    const queue = this.queueOf(found.key, found.limit);
    if (queue.waiting.length === 0 && queue.bucket.take(this.nowMs()) === 0) {
      run();
      return null;
    }
    if (queue.waiting.length >= queue.capacity) {
      this.counters.dropped++;
      return queue.capacity;
    }
    this.counters.delayed++;
    this.add(queue, link, run);
    return null;
  }

  hasWaiting(link: LinkId): boolean {
    return this.links.has(link);
  }

  /** Runs `run` after the waiting messages of a connection. */
  after(link: LinkId, run: () => void): void {
    const known = this.links.get(link);
    if (known === undefined) run();
    else this.add(known.queue, link, run);
  }

  stop(): void {
    for (const { timer } of this.queues.values()) if (timer !== null) clearTimeout(timer);
  }

  private queueOf(key: string, { qps, capacity = Infinity }: RateLimit): Queue {
    let queue = this.queues.get(key);
    if (queue === undefined) {
      queue = { bucket: new Bucket(qps!), capacity, waiting: [], timer: null };
      this.queues.set(key, queue);
    }
    return queue;
  }

  private add(queue: Queue, link: LinkId, run: () => void): void {
    queue.waiting.push({ link, run });
    const known = this.links.get(link);
    if (known === undefined) this.links.set(link, { queue, count: 1 });
    else known.count++;
    if (queue.timer === null) this.release(queue);
  }

  /** Runs the messages that are due, and sets the timer for the next one. */
  private readonly release = (queue: Queue): void => {
    queue.timer = null;
    let done = 0;
    let waitMs = 0;
    while (done < queue.waiting.length && (waitMs = queue.bucket.take(this.nowMs())) === 0) {
      const { link, run } = queue.waiting[done++]!;
      const known = this.links.get(link)!;
      if (--known.count === 0) this.links.delete(link);
      run();
    }
    queue.waiting.splice(0, done);
    if (queue.waiting.length > 0) queue.timer = startTimer(() => this.release(queue), waitMs);
  };
}
