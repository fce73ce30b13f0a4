/**
 * Measures the memory of worker threads from outside. The inspector responds from within the thread even during an
 * endless loop. A request costs the thread about a millisecond, a garbage collection its full duration, so threads are
 * only measured when the whole process looks too large. (Worker.getHeapStatistics cannot collect the garbage first.)
 */
import { Session } from 'node:inspector';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { sleep } from '../../../base/wait.js';

interface Attached {
  readonly sessionId: string;
  readonly workerInfo: { readonly title: string };
}

export interface HeapProbe {
  /** Bytes of heap and array buffers of a thread after a garbage collection; null on timeout. */
  liveBytes(threadId: number): Promise<number | null>;
  /** The same without a garbage collection. */
  usedBytes(threadId: number): Promise<number | null>;
  close(): void;
}

const RESPONSE_TIMEOUT_MS = 2000;
/** The symbol under which workers expose their garbage collector; see `offerCollector`. */
const COLLECTOR = 'mete.collectGarbage';
const USED = '(({heapUsed, arrayBuffers}) => heapUsed + arrayBuffers)(process.memoryUsage())';
const COLLECT = `globalThis[Symbol.for('${COLLECTOR}')]()`;
/** V8 frees dead array buffers in the background after a collection. The second one waits for that. */
const LIVE = `(${COLLECT}, ${COLLECT}, ${USED})`;

/**
 * Called at the start of a worker thread. Exposes `gc` to the inspector. (HeapProfiler.collectGarbage would wait until
 * the thread is idle.)
 */
export function offerCollector(): void {
  // With unrolling, V8 14.6 drops the check for interrupts from some loops, such as one that only calls
  // `new Array(1000)`. Their thread could be neither measured nor terminated.
  setFlagsFromString('--no-turboshaft-loop-unrolling');
  setFlagsFromString('--expose-gc');
  const value: unknown = runInNewContext('gc');
  Object.defineProperty(globalThis, Symbol.for(COLLECTOR), { value });
}

type Answer = { readonly id: number; readonly result?: { readonly result?: { readonly value?: unknown } } };

/** Poll interval for a response. */
const POLL_MS = 2;

/**
 * Node delivers inspector messages by interrupting running code, for example while it inserts a timer into its queue.
 * The message handlers therefore only store the message and touch no shared structures: no timers, no promises. The
 * caller polls for the response.
 */
export function createHeapProbe(): HeapProbe {
  const session = new Session();
  session.connect();
  const sessionOf = new Map<number, string>();
  const awaited = new Set<number>();
  const answers = new Map<number, unknown>();
  let nextId = 1;

  session.on('NodeWorker.attachedToWorker', ({ params }: { params: Attached }) => {
    const thread = /\d+/.exec(params.workerInfo.title)?.[0];
    if (thread !== undefined) sessionOf.set(Number(thread), params.sessionId);
  });
  session.on('NodeWorker.detachedFromWorker', ({ params }: { params: { sessionId: string } }) => {
    for (const [thread, id] of sessionOf) if (id === params.sessionId) sessionOf.delete(thread);
  });
  session.on('NodeWorker.receivedMessageFromWorker', ({ params }: { params: { message: string } }) => {
    const { id, result } = JSON.parse(params.message) as Answer;
    if (awaited.has(id)) answers.set(id, result?.result?.value);
  });
  session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });

  const evaluate = async (threadId: number, expression: string): Promise<number | null> => {
    const sessionId = sessionOf.get(threadId);
    if (sessionId === undefined) return null;
    const id = nextId++;
    const params = { expression, returnByValue: true };
    const message = JSON.stringify({ id, method: 'Runtime.evaluate', params });
    awaited.add(id);
    session.post('NodeWorker.sendMessageToWorker', { sessionId, message }, (error) => {
      if (error !== null) answers.set(id, null);
    });
    const endMs = performance.now() + RESPONSE_TIMEOUT_MS;
    do await sleep(POLL_MS);
    while (!answers.has(id) && performance.now() < endMs);
    const value = answers.get(id);
    awaited.delete(id);
    answers.delete(id);
    return typeof value === 'number' ? value : null;
  };
  return {
    usedBytes: (threadId) => evaluate(threadId, USED),
    liveBytes: (threadId) => evaluate(threadId, LIVE),
    close: () => session.disconnect(),
  };
}
