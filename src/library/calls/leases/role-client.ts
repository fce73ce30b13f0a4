/**
 * Runs the calls of one role: it launches leases on offers, gives them batches, and runs a call again if its lease ends
 * under it. Progress: a call that waits has a lease that will take it, or is part of the stated demand.
 */
import { randomBytes } from 'node:crypto';
import { backoffMs } from '../../../base/backoff.js';
import type { LogFunction } from '../../../base/core.js';
import type { MeteError } from '../../../base/errors.js';
import { outcomeOf } from '../../../framework/task/core/outcome.js';
import { executorTaskOf } from '../../../framework/task/core/task-info.js';
import { mayRunOn, type Share, shareOf } from '../../../framework/task/core/template.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { TaskInfo, TaskStatus } from '../../../protocol/messages/task.js';
import type { AgentId, TaskId } from '../../../protocol/schema/schema.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import type { Call } from '../call.js';
import { fateOf } from '../call-fate.js';
import { type CallQueue, CallQueues, noteCost } from '../call-queues.js';
import { Alarm, type Clock } from '../clock.js';
import { Lease, type LeaseOwner } from './lease.js';
import { type LeaseLimits, LeaseTerms } from './lease-terms.js';
import { type Failure, Frame, RESPONSE_MS } from './lease-wire.js';
import { type Executor, EXECUTOR_NEEDS, RoleExecutors } from './role-executors.js';
import { closed, type Connection, RoleFramework } from './role-framework.js';
import { addFileHint, withFileHint } from '../../../framework/modules/shell/missing-file.js';
import { faultError } from '../../../framework/modules/worker/project-guard.js';
import { decodeValue } from '../../../framework/modules/worker/values.js';

/** What differs between a real cluster and a test cluster. */
export interface RoleHost {
  readonly connection: Connection;
  readonly clock: Clock;
  /** Whether each call needs a lease of its own. */
  readonly hasSingleCalls: boolean;
  /** Attaches a link to a lease that is about to be launched. */
  open(lease: Lease, memMb: number, taskId: string): void;
  /** Awaits something that depends on the cluster. */
  wait<T>(promise: Promise<T>, call?: Call): Promise<T>;
}

interface Launched {
  readonly taskId: TaskId;
  readonly queue: CallQueue;
  readonly executor: Executor;
}

/** When a call has waited so long for a lease, the idle executors of its role make room. */
const CRAMPED_MS = 1000;
/** The demand follows the queues with this delay, so that a flood of calls is no flood of messages. */
const REVIEW_MS = 10;
const SLOW_REVIEW_MS = 500;
/** After a lease has failed to start on an agent, its offers are declined for this time; the time doubles. */
const AVOID_MS = 500;
const MAX_AVOID_MS = 60_000;
const MAX_FAILED_LAUNCHES = 4;
const MAX_BACKOFF_MS = 60_000;
/**
 * A new master says nothing about the tasks of an agent that has not returned, by default for ten minutes. Their calls
 * run again after this time, in which a running master gives up a silent agent.
 */
const CONFIRM_MS = 75_000;
/** What remains of an offer is free for the next call at once. */
const NO_FILTER = { refuseSeconds: 0 };

export class RoleClient implements LeaseOwner {
  readonly clock: Clock;
  private readonly framework: RoleFramework;
  private readonly terms = new LeaseTerms();
  private readonly queues = new CallQueues();
  private readonly leases = new Map<Lease, Launched>();
  private readonly byTask = new Map<string, Lease>();
  /** Calls that wait for a retry. */
  private readonly delayed = new Set<Call>();
  private readonly executors: RoleExecutors;
  private readonly avoided = new Map<AgentId, { readonly failures: number; readonly untilMs: number }>();
  /** Queues with new calls, which are fed together at the end of this turn. */
  private readonly fresh = new Set<CallQueue>();
  private readonly alarm: Alarm;
  /** The tasks without a status since the framework has reconnected. */
  private unconfirmed = new Set<TaskId>();
  private readonly confirmAlarm: Alarm;
  private readonly prefix = randomBytes(4).toString('hex');
  private count = 0;
  private refusal: MeteError | null = null;

  constructor(
    role: string,
    private readonly host: RoleHost,
    log: LogFunction | undefined,
  ) {
    this.clock = host.clock;
    this.alarm = new Alarm(this.clock, () => this.review());
    this.confirmAlarm = new Alarm(this.clock, () => {
      const message = 'its agent has not returned to the master';
      for (const taskId of this.unconfirmed) this.updated({ taskId, state: 'TASK_UNREACHABLE', message });
    });
    this.executors = new RoleExecutors(({ info: { executorId }, agentId }) => {
      this.framework.driver.call({ type: 'SHUTDOWN', executorId, agentId });
    });
    this.framework = new RoleFramework(
      role,
      host.connection,
      {
        resourceOffers: (_driver, offers) => this.useOffers(offers),
        statusUpdate: (_driver, status) => this.updated(status),
        othersWait: (_driver, areWaiting) => {
          this.terms.setContended(areWaiting, this.clock.now());
          if (areWaiting) this.releaseIdle();
          this.review();
        },
        connectionChanged: (isConnected) => {
          this.confirmAlarm.clear();
          this.unconfirmed = new Set([...this.leases.values()].map(({ taskId }) => taskId));
          if (isConnected && this.refusal === null) this.confirmAlarm.set(this.clock.now() + CONFIRM_MS);
        },
        removed: (message) => {
          for (const { taskId } of [...this.leases.values()]) this.updated({ taskId, state: 'TASK_LOST', message });
          this.review();
        },
        failed: (error) => this.fail(error),
      },
      log,
    );
  }

  start(): Promise<void> {
    return this.host.wait(this.framework.start());
  }

  async close(): Promise<void> {
    this.fail(closed());
    await this.host.wait(this.framework.stop()).catch(() => undefined);
  }

  private fail(error: MeteError): void {
    this.refusal ??= error;
    this.alarm.clear();
    this.confirmAlarm.clear();
    for (const lease of this.leases.keys()) lease.abandon(this.refusal);
    for (const call of this.delayed) call.settle(false, this.refusal);
    for (const queue of this.queues.values()) queue.rejectAll(() => error);
  }

  get leaseCount(): number {
    return this.leases.size;
  }

  limits(): LeaseLimits {
    return this.terms.limits;
  }

  add(call: Call): void {
    if (this.refusal !== null) call.settle(false, this.refusal);
    else this.feedSoon(this.queues.push(call, this.clock.now()));
  }

  giveBack(calls: readonly Call[]): void {
    for (const call of calls.toReversed()) {
      if (this.refusal !== null) call.settle(false, this.refusal);
      if (!call.isSettled) this.feedSoon(this.queues.unshift(call, this.clock.now()));
    }
  }

  private feedSoon(queue: CallQueue): void {
    if (this.fresh.size === 0) {
      this.clock.soon(() => {
        const queues = [...this.fresh];
        this.fresh.clear();
        for (const each of queues) this.feed(each);
        if (!queues.some(({ size, leases }) => size > 0 && leases.size === 0)) return;
        this.review();
        this.alarm.set(this.clock.now() + REVIEW_MS);
      });
    }
    this.fresh.add(queue);
  }

  ready(lease: Lease): void {
    const { queue, executor } = this.leases.get(lease)!;
    queue.failedLaunches = 0;
    this.avoided.delete(executor.agentId);
    queue.idle.push(lease);
    this.feed(queue);
  }

  /** Gives the waiting calls of a queue to its idle leases. */
  private feed(queue: CallQueue): void {
    const nowMs = this.clock.now();
    const isSingle = this.host.hasSingleCalls || queue.isIsolated || queue.template.duration !== undefined;
    while (queue.size > 0 && queue.idle.length > 0) {
      const lease = queue.idle.pop()!;
      if (!lease.isIdle) continue;
      if (this.queues.isHeld(queue)) {
        lease.release();
        continue;
      }
      const batch = queue.take(isSingle);
      queue.servedMs = nowMs;
      lease.run(batch, isSingle);
    }
    if (queue.size > 0 || this.framework.hasDemand) this.alarm.set(nowMs + REVIEW_MS);
  }

  answered(call: Call, type: number, body: Buffer, runMs: number): void {
    noteCost(call, runMs, call.argument.length + body.length);
    this.queues.noteAnswer(runMs);
    if (call.isSettled) return;
    let value: unknown;
    try {
      value = decodeValue(body, call.spec.code.mapStack);
    } catch (error) {
      return call.settle(false, call.errorOf('UNSENDABLE_RESULT', `this Node cannot read it: ${String(error)}`));
    }
    if (type === Frame.RESULT) return call.settle(true, value);

    const option = { name: 'the option "files"', sent: call.spec.files };
    if (type === Frame.THROWN) return this.retry(call, addFileHint(value, option));
    const { code, reason: text, cause } = value as Failure;
    if (code === 'FILE_NOT_SENT') return call.settle(false, faultError(text, call.spec.name));

    const reason = withFileHint(text, cause, option);
    if (code === 'CRASHED') this.retry(call, call.errorOf(code, reason, cause));
    else call.settle(false, call.errorOf(code, reason, cause));
  }

  private retry(call: Call, error: unknown): void {
    const { retries, backoffMs: firstMs } = call.spec;
    if (call.failures++ >= retries) return call.settle(false, error);
    if (firstMs === 0) return this.add(call);
    const cancel = this.clock.after(backoffMs(call.failures - 1, firstMs, Math.max(firstMs, MAX_BACKOFF_MS)), () => {
      this.delayed.delete(call);
      this.add(call);
    });
    this.delayed.add(call);
    call.withdraw = () => {
      this.delayed.delete(call);
      cancel();
    };
  }

  warn(text: string): void {
    this.framework.warn(text);
  }

  kill(lease: Lease, gracePeriodMs?: number): void {
    const {
      taskId,
      executor: { agentId },
    } = this.leases.get(lease)!;
    const policy = gracePeriodMs === undefined ? {} : { killPolicy: { gracePeriodMs } };
    this.framework.driver.call({ type: 'KILL', taskId, agentId, ...policy });
  }

  private updated(status: TaskStatus): void {
    const lease = this.byTask.get(status.taskId);
    const outcome = outcomeOf(status);
    this.unconfirmed.delete(status.taskId);
    // It may come back with its agent.
    if (outcome === 'unreachable' || (lease === undefined && status.state === 'TASK_RUNNING')) {
      this.framework.driver.killTask(status.taskId, status.agentId);
    }
    lease?.updated(status, outcome !== 'running');
  }

  ended(lease: Lease, status: TaskStatus, head: Call | undefined): void {
    const { taskId, queue, executor } = this.leases.get(lease)!;
    const outcome = outcomeOf(status);
    this.leases.delete(lease);
    this.byTask.delete(taskId);
    queue.leases.delete(lease);
    queue.idle.splice(0, Infinity, ...queue.idle.filter(({ isIdle }) => isIdle));
    if (this.refusal !== null) return;
    const isReusable = !queue.isIsolated && (status.source === 'SOURCE_EXECUTOR' || outcome === 'not-launched');
    this.executors.release(executor, isReusable, this.clock.now());
    if (head !== undefined) {
      const fate = fateOf(head, status, lease.answers === 0);
      head.isSuspect ||= fate === 'isolate';
      if (typeof fate === 'string') this.giveBack([head]);
      else if (fate.code === 'CRASHED') this.retry(head, fate);
      else head.settle(false, fate);
    } else if (!lease.hasConnected && (status.state === 'TASK_FAILED' || status.state === 'TASK_ERROR')) {
      // A lease cannot connect while this process is paused.
      const wasPaused = status.state === 'TASK_FAILED' && this.alarm.resumedMs > lease.launchedMs + RESPONSE_MS;
      if (!wasPaused) this.launchFailed(queue, executor.agentId, status);
    }
    if (queue.size > 0) this.feedSoon(queue);
    this.alarm.set(this.clock.now() + REVIEW_MS);
  }

  /** Other agents are tried first. If no lease starts anywhere, the waiting calls fail. */
  private launchFailed(queue: CallQueue, agentId: AgentId, { state, reason, message = state }: TaskStatus): void {
    const nowMs = this.clock.now();
    const { failures = 0, untilMs = 0 } = this.avoided.get(agentId) ?? {};
    if (state === 'TASK_FAILED') {
      if (nowMs < untilMs) return;
      const avoidMs = backoffMs(failures, AVOID_MS, MAX_AVOID_MS);
      this.avoided.set(agentId, { failures: failures + 1, untilMs: nowMs + avoidMs });
      this.framework.warn(`calls cannot start on agent ${agentId}: ${message}`);
      if ([...queue.leases].some(({ hasConnected }) => hasConnected)) return;
      if (++queue.failedLaunches < MAX_FAILED_LAUNCHES) return;
    }
    const code = reason === 'REASON_TASK_UNAUTHORIZED' ? 'FORBIDDEN' : 'UNAVAILABLE';
    queue.rejectAll((call) => call.errorOf(code, `it cannot start: ${message}`));
    this.avoided.delete(agentId);
  }

  private releaseIdle(): void {
    for (const lease of this.leases.keys()) if (lease.isIdle) lease.release();
  }

  /** The queues that may get leases now. */
  private waitingQueues(nowMs: number): CallQueue[] {
    const waiting = this.queues.review(nowMs);
    if (!this.terms.isPaused(nowMs)) return waiting;
    for (const lease of this.leases.keys()) lease.release();
    return [];
  }

  /** States the demand, and frees what waiting calls need. `isStale`: the master has used some of it for offers. */
  private review(isStale = false): void {
    if (this.refusal !== null) return;
    const { terms, alarm, executors } = this;
    const nowMs = this.clock.now();
    const waiting = this.waitingQueues(nowMs);
    for (const queue of waiting) this.feed(queue);
    this.framework.state(waiting, nowMs, isStale);
    const waitedMs = waiting.reduce(
      (most, { leases, isUnmet, servedMs }) => (leases.size > 0 || isUnmet ? most : Math.max(most, nowMs - servedMs)),
      0,
    );
    terms.hasRivals = waitedMs >= REVIEW_MS || waiting.filter(({ isUnmet }) => !isUnmet).length > 1;
    if (waitedMs >= REVIEW_MS) this.releaseIdle();
    // Feeding has asked for a review soon, but this is one.
    alarm.clear();
    if (waiting.length > 0) alarm.set(nowMs + (isStale ? REVIEW_MS : SLOW_REVIEW_MS));
    alarm.set(executors.retire(waitedMs >= CRAMPED_MS ? CRAMPED_MS : terms.executorIdleMs(nowMs), nowMs));
    if (executors.size + this.queues.size > 0) alarm.set(terms.nextChangeMs(nowMs));
  }

  private useOffers(offers: readonly OfferMessage[]): void {
    const { driver } = this.framework;
    const nowMs = this.clock.now();
    const waiting = this.waitingQueues(nowMs);
    let isStale = false;
    for (const offer of offers) {
      const avoidMs = (this.avoided.get(offer.agentId)?.untilMs ?? 0) - nowMs;
      const tasks = avoidMs > 0 ? [] : this.tasksFor(offer, waiting, nowMs);
      if (tasks.length > 0) driver.launchTasks([offer.id], tasks, NO_FILTER);
      else driver.declineOffer(offer.id, { refuseSeconds: Math.max(0, avoidMs / 1000) });
      // A new demand would remove the filter.
      isStale ||= avoidMs <= 0;
    }
    this.review(isStale);
  }

  private tasksFor(offer: OfferMessage, waiting: readonly CallQueue[], nowMs: number): TaskInfo[] {
    let left = resourcesFromMessages(offer.resources);
    const tasks: TaskInfo[] = [];
    for (const queue of waiting) {
      const executorId = this.executors.find(queue, offer.agentId)?.info.executorId;
      const isNew = executorId === undefined || offer.executorIds?.includes(executorId) !== true;
      if (!mayRunOn(queue.template, offer) || (isNew && !left.contains(EXECUTOR_NEEDS))) continue;
      let rest = isNew ? left.minus(EXECUTOR_NEEDS) : left;
      for (let count = queue.wanted(nowMs); count > 0; count--) {
        const share = shareOf(queue.template, rest);
        if (share === null) break;
        left = rest = rest.minus(share.resources);
        tasks.push(this.launch(queue, offer.agentId, share));
      }
    }
    return tasks;
  }

  private launch(queue: CallQueue, agentId: AgentId, share: Share): TaskInfo {
    const { template } = queue;
    const { name } = queue.first!.spec;
    const taskId = `${name}-${this.prefix}-${++this.count}` as TaskId;
    const lease = new Lease(this);
    const executor = this.executors.acquire(queue, agentId);
    this.leases.set(lease, { taskId, queue, executor });
    this.byTask.set(taskId, lease);
    queue.leases.add(lease);
    queue.isUnmet = false;
    this.host.open(lease, template.resources!['mem']!, taskId);
    return executorTaskOf(template, { name, taskId, agentId, share }, executor.info, lease.data);
  }
}
