/**
 * The client's side of a lease: a task that holds resources for a short while, and whose worker runs calls that the
 * client sends straight to it. To the master it is a task like any other, so shares, quota and preemption apply.
 *
 * Invariants: a lease has at most one batch; only the first unanswered call of the batch, its head, can be running; and
 * each call that it takes is answered, settled or given back exactly once.
 */
import { thrownText } from '../../../framework/modules/shell/stack-mapper.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import type { Call } from '../call.js';
import { Alarm, type Clock } from '../clock.js';
import type { LeaseLimits } from './lease-terms.js';
import { BATCH_MS, Frame } from './lease-wire.js';
import { STREAMS } from '../../../framework/modules/worker/output.js';
import { decodeValue } from '../../../framework/modules/worker/values.js';

/** The connection to the worker. It passes frames to `Lease.received`, and calls `Lease.closed` once. */
export interface LeaseLink {
  /** For the task. */
  readonly data: Uint8Array;
  /** Returns whether the worker has to load code first. It then sends STARTED. */
  send(batch: readonly Call[]): boolean;
  /** Its task has a new status. After the last one, the link closes when it has delivered what was under way. */
  updated(status: TaskStatus, hasEnded: boolean): void;
  close(): void;
}

export interface LeaseOwner {
  readonly clock: Clock;
  limits(): LeaseLimits;
  /** The lease can take a batch. */
  ready(lease: Lease): void;
  answered(call: Call, type: number, body: Buffer, runMs: number): void;
  /** These calls have not started. */
  giveBack(calls: readonly Call[]): void;
  warn(text: string): void;
  /** Without `graceMs`, the policy of the task applies. */
  kill(lease: Lease, graceMs?: number): void;
  /** The task has ended and the link is closed. `head` was running. */
  ended(lease: Lease, status: TaskStatus, head: Call | undefined): void;
}

/** A head that blocks its thread cannot give the rest of its batch back. After this time the client takes it. */
const BLOCKED_MS = 20 * BATCH_MS;
/** A cancelled call that ends within this time does not cost a thread. */
const CANCEL_MS = 50;
/** Loading code does not count toward the timeout of a call, but has this timeout, or that of the call. */
const LOAD_MS = 60_000;
/** The same for a call without a timeout. It is longer than the loss of a silent agent takes. */
const UNTIMED_LOAD_MS = 300_000;
/** Both begin before the argument is sent, so they are extended by the time that this takes on a slow network. */
const SLOWEST_BYTES_PER_MS = 1000;
/** A task that outlives its connection is killed. Not at once: the status would lose the reason of a crash. */
const ORPHAN_MS = 5000;

export class Lease {
  /** `ending`: it takes no further batch. */
  state: 'launched' | 'open' | 'ending' | 'closed' = 'launched';
  hasConnected = false;
  /** The calls that it has answered. */
  answers = 0;
  readonly launchedMs: number;
  private link!: LeaseLink;
  /** The unanswered calls, the head last. */
  private batch: Call[] = [];
  private status: TaskStatus | null = null;
  private openedMs = 0;
  /** When it last sent a batch, got an answer, or changed its state. */
  private sinceMs = 0;
  /** That of the alarm when it last rang. Asking the alarm for each result would read the clock each time. */
  private resumedMs = -Infinity;
  private hasStarted = false;
  private needsLoad = false;
  /** While its head waits for a package on demand: the deadline of that load. */
  private fetchDeadlineMs = -Infinity;
  /** Its worker may have a module that did not load. It takes only calls that wait already; later ones load again. */
  private hasFailed = false;
  private hasLateError = false;
  private cancelledMs = Infinity;
  private isKilled = false;
  private readonly alarm: Alarm;
  private readonly cancelled = (): void => {
    this.cancelledMs = Math.min(this.cancelledMs, this.owner.clock.now());
    this.alarm.set(this.deadline());
  };

  constructor(private readonly owner: LeaseOwner) {
    this.launchedMs = owner.clock.now();
    this.alarm = new Alarm(owner.clock, () => this.check());
  }

  attach(link: LeaseLink): void {
    this.link = link;
  }

  get data(): Uint8Array {
    return this.link.data;
  }

  get head(): Call | undefined {
    return this.batch.at(-1);
  }

  get isIdle(): boolean {
    return this.state === 'open' && this.batch.length === 0;
  }

  /** REQUIRES: it is idle. `isLast`: it ends after this batch. */
  run(batch: Call[], isLast: boolean): void {
    for (const call of batch) call.withdraw = this.cancelled;
    if (isLast) this.state = 'ending';
    this.needsLoad = this.link.send(batch);
    this.batch = batch.reverse();
    this.hasStarted = false;
    this.cancelledMs = Infinity;
    this.sinceMs = this.owner.clock.now();
    this.alarm.set(this.deadline());
  }

  /** It ends after its batch. */
  release(): void {
    if (this.state === 'open') this.state = 'ending';
    if (this.state === 'ending' && this.batch.length === 0) this.link.close();
  }

  received(type: number, number: number, body: Buffer): void {
    const { head, owner } = this;
    if (type === Frame.OUTPUT) return write(head, number, body, owner);
    if (type === Frame.LATE_OUTPUT) return write(undefined, number, body, owner);
    if (type === Frame.PROGRESS) return report(head, body.toString(), owner);
    if (type === Frame.WARNING) return owner.warn(body.toString());
    if (type === Frame.FETCHING || type === Frame.FETCHED) return this.noteFetch(type === Frame.FETCHING, number);
    if (type === Frame.LATE_ERROR) {
      this.hasLateError = true;
      return owner.warn(`a function or its module left an uncaught exception behind: ${String(decodeValue(body))}`);
    }
    this.sinceMs = owner.clock.now();
    if (type === Frame.HELLO) {
      [this.state, this.hasConnected, this.openedMs] = ['open', true, this.sinceMs];
    } else if (type === Frame.STARTED) this.hasStarted = true;
    else if (type === Frame.REST) this.keep(number);
    else if (type === Frame.BYE) {
      this.state = 'ending';
      // An exception before the first answer may come from the head's module, and would then end each further lease.
      this.keep(this.hasLateError && this.answers === 0 ? 1 : 0);
    } else if (head !== undefined) {
      this.batch.pop();
      this.answers++;
      this.fetchDeadlineMs = -Infinity;
      this.hasFailed ||= type === Frame.FAILED;
      head.withdraw = null;
      owner.answered(head, type, body, number / 1000);
    }
    if (this.isIdle && this.sinceMs < this.openedMs + owner.limits().ageMs) owner.ready(this);
    else if (this.batch.length === 0) this.release();
    if (this.hasFailed && this.isIdle) this.release();
    this.alarm.set(this.deadline());
  }

  /** Fetching a package counts as loading code, so it suspends the timeout of the head. */
  private noteFetch(isWaiting: boolean, waitedMs: number): void {
    const nowMs = this.owner.clock.now();
    this.fetchDeadlineMs = isWaiting ? nowMs + UNTIMED_LOAD_MS : -Infinity;
    this.sinceMs = Math.min(nowMs, this.sinceMs + waitedMs);
    this.alarm.set(this.deadline());
  }

  /** Gives back all but the first calls of the batch. */
  private keep(count: number): void {
    const rest = this.batch.splice(0, Math.max(0, this.batch.length - count));
    if (rest.length > 0) this.owner.giveBack(rest.reverse());
  }

  private timeoutMs(): number {
    const ms = this.head?.spec.timeoutMs ?? 0;
    if (this.hasStarted) return ms === 0 ? Infinity : Math.max(this.sinceMs + ms + 1, this.fetchDeadlineMs);
    if (this.head === undefined || (ms === 0 && !this.needsLoad)) return Infinity;
    const sendMs = this.head.argument.length / SLOWEST_BYTES_PER_MS;
    return this.sinceMs + sendMs + (ms === 0 ? UNTIMED_LOAD_MS : Math.max(ms, LOAD_MS));
  }

  /** When `check` has something to do. */
  private deadline(): number {
    const { head, state, sinceMs } = this;
    if (this.status !== null || this.isKilled) return Infinity;
    if (state === 'closed') return Math.min(this.timeoutMs(), sinceMs + ORPHAN_MS);
    if (head === undefined) return state === 'open' ? sinceMs + this.owner.limits().idleMs : Infinity;
    if (head.isSettled) return Math.max(sinceMs, this.cancelledMs) + CANCEL_MS;
    if (!this.hasStarted || this.batch.length === 1) return this.timeoutMs();

    // After a pause of this process, the results of the whole batch may still be unread.
    return Math.min(this.timeoutMs(), Math.max(sinceMs, this.resumedMs) + BLOCKED_MS);
  }

  /** Acts on a deadline that has passed. */
  private check(): void {
    const nowMs = this.owner.clock.now();
    this.resumedMs = this.alarm.resumedMs;
    if (nowMs >= this.deadline()) {
      if (nowMs >= this.timeoutMs()) this.timeOut();
      else if (this.state === 'closed' || this.head?.isSettled === true) this.kill();
      else {
        this.keep(1);
        this.release();
      }
    }
    this.alarm.set(this.deadline());
  }

  timeOut(): void {
    const { head } = this;
    const reason = this.hasStarted ? `it took over ${head?.spec.timeoutMs} ms` : 'loading its code takes too long';
    head?.settle(false, head.errorOf('TIMED_OUT', reason));
    this.kill(0);
  }

  private kill(graceMs?: number): void {
    if (this.isKilled) return;
    this.isKilled = true;
    if (this.status === null) this.owner.kill(this, graceMs);
    if (this.state !== 'closed') this.link.close();
  }

  closed(): void {
    if (this.state === 'closed') return;
    this.state = 'closed';
    this.sinceMs = this.owner.clock.now();
    this.keep(1);
    this.endIfOver();
  }

  updated(status: TaskStatus, hasEnded: boolean): void {
    if (this.status !== null) return;
    if (hasEnded) {
      this.status = status;
      if (this.state === 'open') this.state = 'ending';
    }
    if (this.state === 'closed') this.endIfOver();
    else this.link.updated(status, hasEnded);
  }

  private endIfOver(): void {
    if (this.status === null) return this.alarm.set(this.deadline());
    this.alarm.clear();
    const head = this.batch.pop();
    if (head !== undefined) head.withdraw = null;
    this.owner.ended(this, this.status, head?.isSettled === false ? head : undefined);
  }

  /** The client closes: the unanswered calls are rejected. */
  abandon(error: Error): void {
    this.isKilled = true;
    for (const call of this.batch.splice(0)) call.settle(false, error);
    this.alarm.clear();
    this.link.close();
  }
}

/** Passes progress to the listener of its call. A listener that fails costs neither the call nor the lease. */
function report(call: Call | undefined, text: string, owner: LeaseOwner): void {
  if (call?.isSettled !== false || call.spec.onProgress === undefined) return;
  const { name, onProgress } = call.spec;
  if (text === '') return owner.warn(`progress of call "${name}" is ignored: it is not a number`);
  const failed = (error: unknown): void => owner.warn(`onProgress of call "${name}" has failed: ${thrownText(error)}`);
  new Promise((done) => done(onProgress(Number(text)))).catch(failed);
}

/** Passes output to the listener of its call, or else to the stream of this process. */
function write(call: Call | undefined, index: number, bytes: Buffer, owner: LeaseOwner): void {
  const stream = STREAMS[index]!;
  const onOutput = call?.spec.onOutput;
  if (call === undefined || onOutput === undefined) return void process[stream].write(bytes);
  const failed = (error: unknown): void => {
    if (call.isSettled) owner.warn(`onOutput of call "${call.spec.name}" has failed: ${thrownText(error)}`);
    else call.settle(false, error);
  };
  // Not inside a promise: the result may be in the same chunk, and would settle the call first.
  try {
    Promise.resolve(onOutput(stream, bytes)).catch(failed);
  } catch (error) {
    failed(error);
  }
}
