/**
 * The code of a worker thread: decodes a task, loads its module (once per thread), runs it and encodes the result. It
 * never throws: every error of a module, including thrown non-errors, is returned as text.
 */
import { createHash } from 'node:crypto';
import { getPriority, setPriority } from 'node:os';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { MessageChannel, parentPort, threadId, workerData } from 'node:worker_threads';
import { MeteError } from '../../../base/errors.js';
import { createHttpClient, type HttpClient } from '../../../platform/http/client.js';
import type { AnyModule, RunContext } from '../../../modules/definition.js';
import {
  checkModuleTask,
  INLINE_RESULT_BYTES,
  type ModuleTask,
  type TaskResult,
} from '../../../modules/module-task.js';
import { pack, unpack } from '../../../protocol/codec/pack.js';
import { sendable } from '../../../protocol/codec/sendable.js';
import { offerCollector } from './heap-probe.js';
import { retrying } from '../retry.js';
import { markThread } from './thread-processes.js';
import { openInputs, type Inputs } from './worker-inputs.js';
import {
  cellsOf,
  type WorkerMessage,
  type WorkerSetup,
  type WorkerStarted,
  type WorkOutcome,
  type WorkRequest,
} from './worker-protocol.js';

/** Low enough to yield to the control plane, without starving next to other programs. */
const WORKER_NICENESS = 5;

offerCollector();
yieldToControl();

/**
 * Lowers the priority of this thread, so that messages of master, agent and executor are not delayed by modules that
 * use all CPUs. Only Linux has priorities per thread; elsewhere it would affect the whole process. If the agent was
 * started with `nice`, the priority may be lower already, and only root can raise it.
 */
function yieldToControl(): void {
  if (process.platform === 'linux' && getPriority() < WORKER_NICENESS) setPriority(WORKER_NICENESS);
}

let http: HttpClient | null = null;
const loaded = new Map<string, Promise<AnyModule>>();

/** Maximum length of an error's own message, and maximum number of stack lines after it. */
const MESSAGE_LENGTH = 3000;
const STACK_LINES = 5;

/** Piscina's own workers get a pair as `workerData`; this file gets what was passed to the pool. */
const cells = cellsOf((workerData as WorkerSetup).shared);
cells.kernelId[0] = markThread(threadId);

const channel = new MessageChannel();
parentPort?.postMessage({ metePort: channel.port2 } satisfies WorkerStarted, [channel.port2]);

function post(message: WorkerMessage): void {
  channel.port1.postMessage(message);
}

async function load(path: string): Promise<AnyModule> {
  const exported = (await import(pathToFileURL(path).href)) as { default?: AnyModule };
  const module = exported.default;
  if (typeof module?.run !== 'function') throw new Error('the module has no default export with a function run');
  return module;
}

function moduleAt(path: string): Promise<AnyModule> {
  let module = loaded.get(path);
  if (module === undefined) {
    module = load(path);
    loaded.set(path, module);
  }
  return module;
}

/** The message of an error, and the top of its stack, which names the place in the module. */
function errorText(error: Error): string {
  const lines = (error.stack ?? String(error)).split('\n');
  const top = lines.findLastIndex((line) => !/^\s+at /.test(line)) + 1;
  const message = lines.slice(0, top).join('\n');
  const shown = message.length <= MESSAGE_LENGTH ? message : `${message.slice(0, MESSAGE_LENGTH)}…`;
  return [shown, ...lines.slice(top, top + STACK_LINES)].join('\n');
}

/** Describes any thrown value. */
function describe(thrown: unknown): string {
  try {
    if (thrown instanceof MeteError) return thrown.message;
    if (thrown instanceof Error) return errorText(thrown);
    return `it threw ${inspect(thrown, { depth: 2, breakLength: Infinity })}`;
  } catch {
    return 'it threw a value that cannot be printed';
  }
}

async function resultOf(task: ModuleTask, part: unknown, runMs: number): Promise<Uint8Array> {
  const bytes = pack(part);
  if (bytes.length <= INLINE_RESULT_BYTES) return pack({ type: 'inline', part, runMs } satisfies TaskResult);
  http ??= createHttpClient({ maxConnections: 1 });
  const client = http;
  await retrying(() => client.put(task.resultUrl, bytes));
  const sha256 = createHash('sha256').update(bytes).digest('hex');
  return pack({ type: 'stored', sha256, bytes: bytes.length, runMs } satisfies TaskResult);
}

/** The entry point called by the pool. */
export default async function runWork(request: WorkRequest): Promise<WorkOutcome> {
  let inputs: Inputs | null = null;
  // Each thread has its own `process.env`.
  Object.assign(process.env, request.variables);
  try {
    const task = checkModuleTask(unpack(request.data));
    const module = await moduleAt(request.codePath);
    inputs = await openInputs(task.inputs, post);
    const opened = inputs;
    const context: RunContext<never> = {
      options: task.options as never,
      read: opened.read,
      progress: (doneUnits) => {
        // Modules count decompressed bytes. The progress of a compressed file is measured in compressed bytes.
        cells.doneUnits[0] = Math.max(0, doneUnits - opened.inflatedBytes);
      },
      get cancelled() {
        return Atomics.load(cells.cancelled, 0) !== 0;
      },
    };
    const startMs = performance.now();
    const part = await module.run(task.piece, context);
    const runMs = performance.now() - startMs;
    return { ok: true, data: await resultOf(task, sendable(part, 'result'), runMs) };
  } catch (thrown) {
    return { ok: false, message: describe(thrown) };
  } finally {
    inputs?.close();
  }
}
