/**
 * A slot is one worker thread of the executor: a Piscina pool of size one, so that it can be terminated independently.
 * The thread starts with the slot, stays warm between tasks, and runs one task at a time. A slot whose thread has died
 * is replaced by its owner.
 *
 * V8's heap limit of a thread is far above the limits of tasks, and above V8's maximum object size (1 GB): V8 aborts
 * the whole process when one large allocation exceeds the limit (an array that doubles). memory-watch.ts enforces the
 * limits of tasks; V8's limit is the last resort. An allocation beyond V8's own maximum (a string of 500 million
 * characters split into letters) aborts the process in any case: the executor is lost and its tasks are retried.
 */
import { MessagePort } from 'node:worker_threads';
import { Piscina } from 'piscina';
import { errorMessage } from '../../../base/errors.js';
import type { HttpClient } from '../../../platform/http/client.js';
import { threadOptions } from '../../../platform/system/closed-directory.js';
import { createRemoteReads, type RemoteReads } from './remote-reads.js';
import { endThread } from './thread-processes.js';
import {
  cellsOf,
  SHARED_BYTES,
  type WorkerMessage,
  type WorkerSetup,
  type WorkerStarted,
  type WorkOutcome,
  type WorkRequest,
} from './worker-protocol.js';

/** V8's default for such a large heap would waste tens of MB per thread. */
const YOUNG_MB = 24;
const TERMINATE_AGAIN_MS = 250;

/** How a request ended: with an outcome, or with the death of the thread. */
export type SlotEnd =
  | { readonly type: 'outcome'; readonly outcome: WorkOutcome }
  /** The thread exceeded V8's heap limit. */
  | { readonly type: 'out-of-memory' }
  | { readonly type: 'died'; readonly message: string };

/** The worker's file: TypeScript in the source tree, else JavaScript. */
const COMPILED = new URL('./module-worker.js', import.meta.url).href;
const WORKER_FILE = import.meta.url.endsWith('.ts') ? COMPILED.replace(/\.js$/, '.ts') : COMPILED;

function endOf(error: unknown): SlotEnd {
  if ((error as { code?: unknown } | null)?.code === 'ERR_WORKER_OUT_OF_MEMORY') return { type: 'out-of-memory' };
  return { type: 'died', message: errorMessage(error) };
}

export class Slot {
  readonly threadId: number;
  dead = false;
  busy = false;
  starting = true;
  private readonly shared = new SharedArrayBuffer(SHARED_BYTES);
  private readonly cells = cellsOf(this.shared);
  private readonly reads: RemoteReads;
  private readonly pool: Piscina<WorkRequest, WorkOutcome>;
  private destroyed: Promise<void> | null = null;

  constructor(
    /** V8's heap limit in MB. */
    readonly heapMb: number,
    http: HttpClient,
    /** Called when the thread has started, and once if it dies other than by `destroy`. */
    private readonly onChange: (slot: Slot) => void,
  ) {
    this.reads = createRemoteReads(http);
    this.pool = new Piscina<WorkRequest, WorkOutcome>({
      filename: WORKER_FILE,
      minThreads: 1,
      maxThreads: 1,
      idleTimeout: Infinity,
      recordTiming: false,
      // Otherwise the event loop of an idle thread stands still.
      atomics: 'disabled',
      workerData: { shared: this.shared } satisfies WorkerSetup,
      ...threadOptions(),
      resourceLimits: { maxOldGenerationSizeMb: heapMb, maxYoungGenerationSizeMb: YOUNG_MB },
    });
    this.threadId = this.pool.threads[0]!.threadId;
    this.pool.on('message', (message: Partial<WorkerStarted> | null) => this.receive(message));
    this.pool.on('error', () => this.die());
  }

  /** Runs a request; the slot must be free. Never rejects. */
  async run(request: WorkRequest): Promise<SlotEnd> {
    this.busy = true;
    this.cells.cancelled[0] = 0;
    this.cells.doneUnits[0] = 0;
    try {
      return { type: 'outcome', outcome: await this.pool.run(request) };
    } catch (error) {
      this.die();
      return endOf(error);
    } finally {
      this.busy = false;
    }
  }

  /** Sets `context.cancelled`. */
  cancel(): void {
    Atomics.store(this.cells.cancelled, 0, 1);
  }

  /** Units completed by the running task. */
  doneUnits(): number {
    return this.cells.doneUnits[0]!;
  }

  /** Terminates the thread and the processes that it started. A running request ends as 'died'. */
  destroy(): Promise<void> {
    this.dead = true;
    this.reads.stopAll();
    return (this.destroyed ??= endThread(this.threadId, this.cells.kernelId[0]!, () => this.terminate()));
  }

  /**
   * A termination that arrives while the inspector evaluates code in the thread (heap-probe.ts) ends only that code, and
   * the interrupted task continues. So termination is retried until the thread has exited.
   */
  private async terminate(): Promise<void> {
    // Each attempt adds a listener, and native code may block a thread for long.
    const threads = this.pool.threads.map((thread) => thread.setMaxListeners(0));
    const timer = setInterval(() => {
      for (const thread of threads) void thread.terminate();
    }, TERMINATE_AGAIN_MS);

    await this.pool.destroy().finally(() => clearInterval(timer));
  }

  /** Piscina may replace the thread, which then brings a new port. Other messages on `parentPort` are those of tasks. */
  private receive(started: Partial<WorkerStarted> | null): void {
    const port = started?.metePort;
    if (!(port instanceof MessagePort)) return;

    // Like an idle thread, its port must not keep the process alive.
    port.on('message', (message: WorkerMessage) => this.reads.take(message)).unref();
    this.starting = false;
    if (!this.dead) this.onChange(this);
  }

  private die(): void {
    if (this.dead) return;
    void this.destroy();
    this.onChange(this);
  }
}
