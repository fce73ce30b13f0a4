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
import { Piscina } from 'piscina';
import { errorMessage } from '../../../base/errors.js';
import type { HttpClient } from '../../../platform/http/client.js';
import { threadOptions } from './closed-directory.js';
import { createRemoteReads } from './remote-reads.js';
import { endThread } from './thread-processes.js';
import {
  cellsOf, SHARED_BYTES, type WorkerMessage, type WorkerSetup, type WorkOutcome, type WorkRequest,
} from './worker-protocol.js';

/** V8's default for such a large heap would waste tens of MB per thread. */
const YOUNG_MB = 24;

/** How a request ended: with an outcome, or with the death of the thread. */
export type SlotEnd =
  | { readonly type: 'outcome'; readonly outcome: WorkOutcome }
  /** The thread exceeded V8's heap limit. */
  | { readonly type: 'out-of-memory' }
  | { readonly type: 'died'; readonly message: string };

export interface Slot {
  /** V8's heap limit in MB. */
  readonly heapMb: number;
  readonly threadId: number;
  readonly dead: boolean;
  readonly busy: boolean;
  /** Runs a request; the slot must be free. Never rejects. */
  run(request: WorkRequest): Promise<SlotEnd>;
  /** Sets `context.cancelled`. */
  cancel(): void;
  /** Units completed by the running task. */
  doneUnits(): number;
  /** Terminates the thread and the processes that it started. A running request ends as 'died'. */
  destroy(): Promise<void>;
}

/** The worker's file: TypeScript in the source tree, else JavaScript. */
const COMPILED = new URL('./module-worker.js', import.meta.url).href;
const WORKER_FILE = import.meta.url.endsWith('.ts') ? COMPILED.replace(/\.js$/, '.ts') : COMPILED;

function endOf(error: unknown): SlotEnd {
  if ((error as { code?: unknown } | null)?.code === 'ERR_WORKER_OUT_OF_MEMORY') return { type: 'out-of-memory' };
  return { type: 'died', message: errorMessage(error) };
}

/** Starts a slot. `onDeath` is called once if its thread dies other than by `destroy`. */
export function createSlot(heapMb: number, http: HttpClient, onDeath: (slot: Slot) => void): Slot {
  const shared = new SharedArrayBuffer(SHARED_BYTES);
  const cells = cellsOf(shared);
  const reads = createRemoteReads(http);
  const pool = new Piscina<WorkRequest, WorkOutcome>({
    filename: WORKER_FILE,
    minThreads: 1,
    maxThreads: 1,
    idleTimeout: Infinity,
    recordTiming: false,
    // Otherwise the event loop of an idle thread stands still.
    atomics: 'disabled',
    workerData: { shared } satisfies WorkerSetup,
    ...threadOptions(),
    resourceLimits: { maxOldGenerationSizeMb: heapMb, maxYoungGenerationSizeMb: YOUNG_MB },
  });
  let dead = false;
  let busy = false;
  let destroyed: Promise<void> | null = null;
  const threadId = pool.threads[0]!.threadId;

  const end = (): Promise<void> => endThread(threadId, cells.kernelId[0]!, () => pool.destroy());
  const die = (): void => {
    if (dead) return;
    dead = true;
    reads.stopAll();
    if (destroyed !== null) return;
    destroyed = end();
    onDeath(slot);
  };
  pool.on('message', (message: WorkerMessage) => reads.take(message));
  pool.on('error', die);

  const slot: Slot = {
    heapMb,
    threadId,
    get dead() {
      return dead;
    },
    get busy() {
      return busy;
    },
    run: async (request) => {
      busy = true;
      cells.cancelled[0] = 0;
      cells.doneUnits[0] = 0;
      try {
        return { type: 'outcome', outcome: await pool.run(request) };
      } catch (error) {
        die();
        return endOf(error);
      } finally {
        busy = false;
      }
    },
    cancel: () => void Atomics.store(cells.cancelled, 0, 1),
    doneUnits: () => cells.doneUnits[0]!,
    destroy: () => {
      destroyed ??= end();
      die();
      return destroyed;
    },
  };
  return slot;
}
