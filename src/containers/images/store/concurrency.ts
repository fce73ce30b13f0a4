/** Concurrency control for asynchronous work: single flight, semaphore and mutex. */

interface Job<T> {
  readonly done: Promise<T>;
  readonly cancel: AbortController;
  callers: number;
}

/** Concurrent calls with the same key share one run, which is cancelled when the signals of all callers are aborted. */
export class SingleFlight<T> {
  private readonly running = new Map<string, Job<T>>();
  /** Also cancelled work that is still ending. */
  private readonly unsettled = new Set<Promise<T>>();

  run(key: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    signal.throwIfAborted();
    let job = this.running.get(key);
    if (job === undefined) {
      const cancel = new AbortController();
      const done = work(cancel.signal).finally(() => {
        this.unsettled.delete(done);
        if (this.running.get(key) === job) this.running.delete(key);
      });
      this.unsettled.add(done);
      job = { done, callers: 0, cancel };
      this.running.set(key, job);
    }
    return this.follow(key, job, signal);
  }

  /** Waits for the end of all work. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.unsettled);
  }

  private follow(key: string, job: Job<T>, signal: AbortSignal): Promise<T> {
    job.callers++;
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        reject(signal.reason as Error);
        if (--job.callers > 0) return;
        this.running.delete(key);
        job.cancel.abort(signal.reason);
      };
      signal.addEventListener('abort', leave, { once: true });
      job.done.then(resolve, reject).finally(() => signal.removeEventListener('abort', leave));
    });
  }
}

/** Runs at most `slots` at a time, in the order of the calls. */
export class Semaphore {
  private readonly waiting: (() => void)[] = [];

  constructor(private slots: number) {}

  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.slots > 0) this.slots--;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = this.waiting.shift();
      if (next === undefined) this.slots++;
      else next();
    }
  }
}

/** Runs one at a time per key. */
export class KeyedMutex {
  private readonly last = new Map<string, Promise<unknown>>();

  async run<T>(key: string, work: () => Promise<T>): Promise<T> {
    const before = this.last.get(key);
    const own = (before ?? Promise.resolve()).then(work, work);
    this.last.set(key, own);
    try {
      return await own;
    } finally {
      if (this.last.get(key) === own) this.last.delete(key);
    }
  }
}
