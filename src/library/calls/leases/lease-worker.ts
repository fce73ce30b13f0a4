/**
 * The worker's side of a lease: a module that the client bundles, so it runs on agents of every version. Its thread
 * connects to the client and runs the calls that arrive, one at a time. Each result is written before the next call
 * starts, so after a crash the client knows which call was running.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Socket } from 'node:net';
import { startTimer } from '../../../base/long-timer.js';
import { type ClientAddress, connectTo } from '../../../framework/modules/worker/client-address.js';
import { onWait } from '../../../framework/modules/worker/notices.js';
import { frameReader, type SentFrame, writeFrames } from '../../../framework/modules/worker/frames.js';
import { forwardOutput } from '../../../framework/modules/worker/output.js';
import { forgetAnswers, type GuardOwner, takeFault } from '../../../framework/modules/worker/project-guard.js';
import { decodeValue, encodeValue } from '../../../framework/modules/worker/values.js';
import type { RunContext } from '../../../modules/definition.js';
import { BATCH_MS, type Failure, Frame, RESPONSE_MS } from './lease-wire.js';
import { loadedCodes, loadFunction, type SentFunction } from '../functions/load-function.js';
import { type Outcome, outcomeOfCall, type RemoteContext, type RemoteFunction } from '../functions/remote-function.js';

/** The result of the module. */
interface Totals {
  calls: number;
  failures: number;
}

interface Waiting {
  readonly code: number;
  /** Null once it is decoded: a large argument must not count twice toward the memory limit. */
  argument: Uint8Array | null;
}

/** The client returns idle leases much sooner, unless it is stopped or its event loop is blocked. */
const IDLE_MS = 1000;
/** How long a call may go on after the connection was closed. */
const GRACE_MS = 3000;
/** How long a call may go on after an exception of an earlier one, which may have broken what it waits for. */
const TAINTED_MS = 10_000;
const PROGRESS_MS = 500;

/** The call from which the running code descends. */
const origin = new AsyncLocalStorage<Waiting>();

/** The lease that this thread serves now. */
let current: LeaseWorker | null = null;
const OWNER: GuardOwner = { onFault: () => current?.interrupt() };

/** It is a class because V8 is slow to create an object literal with a getter. */
class CallContext implements RemoteContext {
  constructor(
    private readonly isCancelled: () => boolean,
    readonly progress: RemoteContext['progress'],
  ) {}

  get cancelled(): boolean {
    return this.isCancelled();
  }
}

class LeaseWorker {
  private readonly totals: Totals = { calls: 0, failures: 0 };
  private readonly functions = new Map<number, RemoteFunction | Failure>();
  private loading: Promise<void>[] = [];
  private arriving: Waiting[] = [];
  private running: Waiting | null = null;
  /** Batches in progress: the next one may arrive while the last result is written. */
  private batches = 0;
  private isClosed = false;
  /** After an uncaught exception, an interrupted call or a destroyed stream, the thread ends with the lease. */
  private isTainted = false;
  /** A module did not load. The thread ends with the lease, because Node remembers the failure of a package in it. */
  private hasFailedLoad = false;
  private readonly idle = setTimeout(() => this.batches > 0 || this.leave(), IDLE_MS);
  /** The latest progress of the running call, if it is not sent yet. */
  private unsent: number | null = null;
  private nextProgressMs = 0;
  private progressTimer: NodeJS.Timeout | undefined;
  private finish = (): void => undefined;

  constructor(
    private readonly socket: Socket,
    private readonly task: RunContext<never>,
  ) {}

  async serve(): Promise<Totals> {
    const { socket } = this;
    const read = frameReader((type, number, body) => this.received(type, number, body));
    const uncaught = (error: unknown): void => this.uncaught(error);
    socket.on('data', (chunk: Buffer) => {
      this.idle.refresh();
      if (!this.isClosed) read(chunk);
    });
    socket.on('error', () => undefined).on('close', () => this.closed());
    process.on('uncaughtException', uncaught);
    const exited = (code: number): void => {
      if (this.isOwn) this.crashed(`it called process.exit(${code})`);
    };
    process.on('exit', exited);
    const endOutput = forwardOutput(socket, (index, bytes) => {
      this.send([this.isOwn ? Frame.OUTPUT : Frame.LATE_OUTPUT, index, bytes]);
    });
    const ignoreWaits = onWait((ms) => this.send(ms === null ? [Frame.FETCHING, 0] : [Frame.FETCHED, Math.ceil(ms)]));
    this.send([Frame.HELLO, 0, encodeValue(loadedCodes(), 'codes')]);
    await new Promise<void>((done) => (this.finish = done));
    clearTimeout(this.idle);
    endOutput();
    ignoreWaits();
    // This ends only the thread.
    if (this.isTainted || this.hasFailedLoad) process.exit(1);
    process.off('uncaughtException', uncaught).off('exit', exited);
    return this.totals;
  }

  /** A call must not go on with a wrong idea of its files. `answer` gives the reason. */
  interrupt(): void {
    if (this.running !== null) this.crashed('');
  }

  private send(frame: SentFrame, done?: () => void): void {
    if (this.socket.writable) writeFrames(this.socket, [frame], done);
    else done?.();
  }

  /** Whether the code that runs now is that of the running call. */
  private get isOwn(): boolean {
    return this.running !== null && origin.getStore() === this.running;
  }

  private received(type: number, number: number, body: Buffer): void {
    if (type === Frame.CALL) this.arriving.push({ code: number, argument: body });
    else if (type === Frame.RUN) void this.runBatch(number === 1);
    else {
      const warn = (text: string): void => this.send([Frame.WARNING, 0, Buffer.from(text)]);
      const loaded = loadFunction(decodeValue(body) as SentFunction, OWNER, warn);
      // The function may never be called in this lease.
      const keep = (found: RemoteFunction | Failure): void => {
        this.hasFailedLoad ||= typeof found !== 'function' && found.code === 'FILE_NOT_SENT';
        this.functions.set(number, found);
      };
      this.loading.push(loaded.then(keep));
    }
  }

  private async runBatch(wantsStarted: boolean): Promise<void> {
    const batch = this.arriving.reverse();
    this.arriving = [];
    this.batches++;
    forgetAnswers();
    if (this.loading.length > 0) await Promise.all(this.loading);
    this.loading = [];
    if (wantsStarted) await new Promise<void>((done) => this.send([Frame.STARTED, 0], done));
    const giveBack = (): void => {
      if (batch.splice(0).length > 0) this.send([Frame.REST, this.running === null ? 0 : 1]);
    };
    const timer = batch.length > 1 ? setTimeout(giveBack, BATCH_MS) : undefined;
    const endMs = performance.now() + BATCH_MS;
    while (batch.length > 0 && !this.isClosed && !this.isTainted && !this.task.cancelled) {
      await this.runCall(batch.pop()!);
      if (performance.now() >= endMs) giveBack();
    }
    clearTimeout(timer);
    if (--this.batches > 0) return;
    this.idle.refresh();
    if (this.isClosed) this.finish();
    else if (this.isTainted || this.task.cancelled) this.leave();
  }

  private async runCall(call: Waiting): Promise<void> {
    const found = this.functions.get(call.code)!;
    const startMs = performance.now();
    let sawCancel = false;
    let wrongReports = 0;
    const isCancelled = (): boolean => (sawCancel ||= this.isClosed || this.task.cancelled);
    const context = new CallContext(isCancelled, (done) => {
      if (this.running !== call) return;
      if (typeof done === 'number') this.progressed(done);
      else if (wrongReports++ === 0) this.send([Frame.PROGRESS, 0]);
    });
    this.running = call;
    this.nextProgressMs = 0;
    let outcome: Outcome;
    if (typeof found === 'function') {
      const ended = origin.run(call, outcomeOfCall, found, call.argument!, context);
      call.argument = null;
      outcome = await ended;
    } else {
      this.hasFailedLoad = true;
      outcome = [Frame.FAILED, encodeValue(found, 'error')];
    }
    if (this.running !== call) return;
    this.running = null;
    // A `pipeline` that fails destroys its destination, and later calls would wait for it for ever.
    this.isTainted ||= process.stdout.destroyed || process.stderr.destroyed;
    // A function that saw `cancelled` may have returned a part of its result.
    if (sawCancel) this.isTainted = true;
    else await new Promise<void>((done) => this.answer(outcome, performance.now() - startMs, done));
  }

  private progressed(done: number): void {
    this.unsent = done;
    // The timer alone would not do: it cannot interrupt a function that computes.
    const waitMs = this.nextProgressMs - performance.now();
    if (waitMs <= 0) this.sendProgress();
    else this.progressTimer ??= startTimer(() => this.sendProgress(), waitMs);
  }

  private sendProgress(): void {
    if (this.unsent === null) return;
    this.send([Frame.PROGRESS, 0, Buffer.from(String(this.unsent))]);
    clearTimeout(this.progressTimer);
    [this.unsent, this.progressTimer, this.nextProgressMs] = [null, undefined, performance.now() + PROGRESS_MS];
  }

  private answer(outcome: Outcome, runMs: number, done: () => void): void {
    const reason = takeFault();
    this.isTainted ||= reason !== null;
    const [type, body] =
      reason === null
        ? outcome
        : [Frame.FAILED, encodeValue({ code: 'FILE_NOT_SENT', reason } satisfies Failure, 'error')];
    this.sendProgress();

    this.totals.calls++;
    if (type !== Frame.RESULT) this.totals.failures++;
    this.send([type, Math.ceil(runMs * 1000), body], done);
  }

  private uncaught(error: unknown): void {
    const cause = error instanceof Error ? error : String(error);
    this.isTainted = true;
    if (this.isOwn) return this.crashed(`uncaught exception: ${String(error)}`, cause);
    this.send([Frame.LATE_ERROR, 0, encodeValue(cause, 'error')]);
    if (this.batches > 0) setTimeout(() => this.finish(), TAINTED_MS);
    else this.leave();
  }

  private crashed(reason: string, cause?: unknown): void {
    const failure: Failure = { code: 'CRASHED', reason, cause };
    this.running = null;
    this.answer([Frame.FAILED, encodeValue(failure, 'error')], 0, () => undefined);
    this.leave();
  }

  private leave(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.send([Frame.BYE, 0]);
    this.socket.end(() => this.finish());
  }

  private closed(): void {
    this.isClosed = true;
    if (this.running === null && this.loading.length === 0) return this.finish();
    this.isTainted = true;
    setTimeout(() => this.finish(), GRACE_MS);
  }
}

export default {
  async run(piece: ClientAddress, task: RunContext<never>): Promise<Totals> {
    current = new LeaseWorker(await connectTo(piece, RESPONSE_MS, true), task);
    return current.serve();
  },
};
