/**
 * A thread for file calls on a disk that may be remote. While a file server is silent, such a call does not return and
 * cannot be cancelled. A synchronous one would stop the cores. Four asynchronous ones would take all threads of Node's
 * pool, which the registry, name resolution and password checks need.
 *
 * - Calls run one at a time, in their order. So a late write never overtakes a newer one.
 * - When a call times out, it and all waiting calls fail. It may still take effect; the others never do.
 * - New calls then fail at once, until that call has returned.
 */
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { startInterval } from '../../base/long-timer.js';
import {
  fileOperations,
  type FileOperations,
  type FileRequest,
  type FileResponse,
  serveFiles,
  type ThreadData,
} from './file-operations.js';

type Name = keyof FileOperations;
type Arguments<N extends Name> = Parameters<FileOperations[N]>;
type Result<N extends Name> = ReturnType<FileOperations[N]>;

/** Time is counted in ticks of a timer, so that a pause of this process is not taken for one of the disk. */
const TICK_MS = 1000;
const TIMEOUT_TICKS = 8;
const FLUSH_TIMEOUT_TICKS = 20;
const FLUSHING: readonly Name[] = ['writeAndFlush', 'flushDirectory'];

/** An idle thread ends, since it takes about 10 MB. */
const IDLE_TICKS = 60;

const START_MS = 10_000;
const BLOCKING_CALL_MS = 3000;
const EXIT_MS = 3000;

/** It has the fields of the errors of `node:fs`. */
export class DiskTimeout extends Error {
  readonly code = 'ETIMEDOUT';

  constructor(readonly syscall: string) {
    super('the file system does not respond');
  }
}

interface Call {
  readonly name: Name;
  /** Null after it has failed by a timeout. */
  done: ((error: Error | null, value?: unknown) => void) | null;
  readonly hasTimeout: boolean;
}

interface Running extends ThreadData {
  readonly timer: NodeJS.Timeout;
  lastNumber: bigint;
}

const runningThreads = new Set<FileThread>();

export function isAnyDiskHung(): boolean {
  return [...runningThreads].some((thread) => thread.isHung);
}

/** Node waits for all its threads when it exits. A former leader would then keep its port and its connections. */
function exitDespiteHungCalls(status: number): void {
  if ([...runningThreads].every((thread) => thread.waitAtMost(EXIT_MS))) return;

  process.stderr.write(`mete: a file system does not respond; ending by SIGKILL, not with status ${status}\n`);
  process.kill(process.pid, 'SIGKILL');
}

function sharedNumber(value: bigint): BigInt64Array {
  return new BigInt64Array(new SharedArrayBuffer(8)).fill(value);
}

function startWorker(port: MessagePort, ended: BigInt64Array, cancelled: BigInt64Array): Worker {
  const operations = `(${fileOperations.toString()})(require('node:fs'))`;
  return new Worker(`(${serveFiles.toString()})(${operations}, require('node:worker_threads').workerData)`, {
    eval: true,
    workerData: { port, ended, cancelled } satisfies ThreadData,
    transferList: [port],
    // The thread needs none of the modules that the options of this process preload.
    execArgv: [],
    env: {},
    trackUnmanagedFds: false,
    resourceLimits: { maxYoungGenerationSizeMb: 2 },
  });
}

export class FileThread {
  /** Null before the first call, and after an idle period. */
  private running: Running | null = null;
  /** Without a response, oldest first. */
  private readonly calls: Call[] = [];
  /** Since the oldest call began, or the last one ended. */
  private ticks = 0;

  constructor(private readonly tickMs = TICK_MS) {}

  get isHung(): boolean {
    const [oldest] = this.calls;
    return oldest !== undefined && (oldest.done === null || this.ticks >= TIMEOUT_TICKS);
  }

  /** Rejects with the errors of `node:fs`, and with DiskTimeout. */
  call<N extends Name>(name: N, ...args: Arguments<N>): Promise<Result<N>> {
    return new Promise((resolve, reject) => {
      const done: Call['done'] = (error, value) => (error === null ? resolve(value as Result<N>) : reject(error));
      this.post({ name, done, hasTimeout: true }, args);
    });
  }

  /** Like `call`, for code that cannot await. A disk that hangs blocks the caller once, for `BLOCKING_CALL_MS`. */
  callBlocking<N extends Name>(name: N, ...args: Arguments<N>): Result<N> {
    let outcome: [Error | null, unknown?] = [null];
    this.receive();
    this.post({ name, done: (...given) => (outcome = given), hasTimeout: true }, args);
    if (this.calls[0]?.done !== null && !this.waitAtMost(BLOCKING_CALL_MS)) this.timeOut();

    const [error, value] = outcome;
    if (error !== null) throw error;
    return value as Result<N>;
  }

  /**
   * A call without a timeout, for one that must not be repeated unless it has failed. It does not keep the process
   * alive. Use it only on a thread that gets no other kind of calls.
   */
  send<N extends Name>(name: N, args: Arguments<N>, done: (error: Error | null, value: Result<N>) => void): void {
    this.post({ name, done: (error, value) => done(error, value as Result<N>), hasTimeout: false }, args);
  }

  /** Blocks until all calls have ended, also those that their callbacks add. Returns false if the time is over first. */
  waitAtMost(limitMs: number): boolean {
    if (this.running === null || this.calls.length === 0) return true;

    const { ended } = this.running;
    Atomics.wait(ended, 0, -1n, START_MS);

    const untilMs = performance.now() + limitMs;
    for (;;) {
      const seen = Atomics.load(ended, 0);
      this.receive();
      if (this.calls.length === 0) return true;
      if (Atomics.wait(ended, 0, seen, untilMs - performance.now()) === 'timed-out') return false;
    }
  }

  private post(call: Call, args: readonly unknown[]): void {
    if (this.calls[0]?.done === null) return call.done?.(new DiskTimeout(call.name));

    try {
      this.running ??= this.start();
    } catch (error) {
      return call.done?.(error as Error);
    }

    const { port } = this.running;
    port.postMessage([++this.running.lastNumber, call.name, args] satisfies FileRequest);
    if (this.calls.push(call) === 1) this.ticks = 0;
    if (call.hasTimeout) port.ref();
  }

  private start(): Running {
    const { port1: port, port2: otherPort } = new MessageChannel();
    const ended = sharedNumber(-1n);
    const cancelled = sharedNumber(0n);

    const worker = startWorker(otherPort, ended, cancelled);
    // It fails if the process has no free file descriptors or memory. The next call starts another one.
    worker.on('error', (error: Error) => {
      if (this.running?.port !== port) return;
      this.stop();
      for (const { done } of this.calls.splice(0)) done?.(error);
    });
    worker.unref();
    port.on('message', (response: FileResponse) => this.settle(response)).unref();

    if (runningThreads.size === 0) process.on('exit', exitDespiteHungCalls);
    runningThreads.add(this);
    return { port, ended, cancelled, lastNumber: 0n, timer: startInterval(() => this.tick(), this.tickMs).unref() };
  }

  /** The thread ends when its port closes. */
  private stop(): void {
    clearInterval(this.running?.timer);
    this.running?.port.close();
    this.running = null;

    runningThreads.delete(this);
    if (runningThreads.size === 0) process.off('exit', exitDespiteHungCalls);
  }

  /** Takes the responses that the event loop has not delivered yet. */
  private receive(): void {
    while (this.running !== null) {
      const received = receiveMessageOnPort(this.running.port);
      if (received === undefined) return;
      this.settle(received.message as FileResponse);
    }
  }

  private settle({ value, error }: FileResponse): void {
    const call = this.calls.shift();
    this.ticks = 0;
    if (this.calls.length === 0) this.running?.port.unref();

    call?.done?.(error === undefined ? null : Object.assign(new Error(error.message), error), value);
  }

  private tick(): void {
    this.receive();
    if (this.running === null || Atomics.load(this.running.ended, 0) < 0n) return;
    this.ticks++;

    const [oldest] = this.calls;
    if (oldest === undefined) {
      if (this.ticks >= IDLE_TICKS) this.stop();
      return;
    }

    const limit = FLUSHING.includes(oldest.name) ? FLUSH_TIMEOUT_TICKS : TIMEOUT_TICKS;
    if (oldest.hasTimeout && this.ticks >= limit) this.timeOut();
  }

  private timeOut(): void {
    const { cancelled, lastNumber, port } = this.running!;
    Atomics.store(cancelled, 0, lastNumber);
    port.unref();

    for (const call of this.calls) {
      call.done?.(new DiskTimeout(call.name));
      call.done = null;
    }
  }
}

/** A view of bytes that a thread has read. */
export function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}
