/** Runs function calls as tasks of one framework, in one role. Its executors stay warm until it is closed. */
import { randomBytes } from 'node:crypto';
import { userInfo } from 'node:os';
import { MeteError } from '../base/errors.js';
import { nameSalt } from '../base/mix32.js';
import { OWN_CAPABILITIES } from '../framework/driver/core/calls.js';
import { thrownText } from '../framework/modules/shell/stack-mapper.js';
import { type Scheduler, SchedulerDriver } from '../framework/driver/shell/scheduler-driver.js';
import type { SchedulerDriverOptions } from '../framework/driver/shell/scheduler-options.js';
import { outcomeOf } from '../framework/task/core/outcome.js';
import { executorOf, executorTaskOf } from '../framework/task/core/task-info.js';
import { mayRunOn, requestOf, type Share, shareOf, type TaskTemplate } from '../framework/task/core/template.js';
import { asTaskProgress, type JobTask } from '../modules/job-task.js';
import { pack, unpack } from '../protocol/codec/pack.js';
import type { OfferMessage } from '../protocol/messages/offer.js';
import type { ExecutorInfo, Reason, TaskInfo, TaskStatus } from '../protocol/messages/task.js';
import type { AgentId, TaskId } from '../protocol/schema/schema.js';
import { resourcesFromMessages } from '../resources/message-form.js';
import { parseResources } from '../resources/parse-text.js';
import type { RemoteCall } from './cluster-types.js';

/** A call that waits for an offer, or runs. */
export interface Call {
  readonly name: string;
  readonly code: RemoteCall<never, unknown>;
  readonly template: TaskTemplate;
  /** The task without the URL for its result. */
  readonly task: Omit<JobTask, 'resultUrl'>;
  readonly done: (result: unknown) => void;
  readonly failed: (error: MeteError) => void;
  readonly progress: (done: number) => void;
  /** Tasks that were lost before. */
  losses: number;
}

/** What differs between a real cluster and a test cluster. */
export interface RoleHost {
  readonly connection: Pick<SchedulerDriverOptions, 'masters' | 'tls' | 'credential'>;
  /** Called when a task is launched; returns where it uploads a large result. */
  resultUrl(call: Call, taskId: string): string;
  /** The result of a finished task; `data` is that of its status. */
  takeResult(call: Call, taskId: string, data: Uint8Array): Promise<unknown>;
  /** Awaits something that depends on the cluster. */
  wait<T>(promise: Promise<T>): Promise<T>;
}

/** The waiting calls with equal templates, oldest first. */
interface Queue {
  readonly template: TaskTemplate;
  readonly executor: ExecutorInfo;
  readonly calls: Set<Call>;
}

const EXECUTOR_MEM_MB = 32;
const MAX_LOSSES = 10;
/** Shorter calls have no TASK_RUNNING: it would be four of the twelve messages between a call and its result. */
const RUNNING_AFTER_MS = 100;
/** Different needs in a stated demand; the others are stated with the next offers. */
const MAX_REQUESTS = 100;
/** What remains of an offer is free for the next call at once. */
const NO_FILTER = { refuseSeconds: 0 };

const ERRORS: Partial<Record<Reason, 'LIMIT_EXCEEDED' | 'TIMED_OUT'>> = {
  REASON_CONTAINER_LIMITATION_MEMORY: 'LIMIT_EXCEEDED',
  REASON_MAX_COMPLETION_TIME_REACHED: 'TIMED_OUT',
};

const EXECUTOR_NEEDS = parseResources(`mem:${EXECUTOR_MEM_MB}`);

function needOf({ template }: Call): string {
  return JSON.stringify(template);
}

export class RoleClient {
  private readonly driver: SchedulerDriver;
  /** No queue is empty. One that was served goes to the end, so that queues take turns. */
  private readonly waiting = new Map<string, Queue>();
  private readonly running = new Map<string, Call>();
  private readonly prefix = randomBytes(4).toString('hex');
  private readonly warned = new Set<string>();
  private count = 0;
  private isAsking = false;
  private refusal: MeteError | null = null;
  private readonly whenRegistered: (() => void)[] = [];

  constructor(
    role: string,
    private readonly host: RoleHost,
    log: Scheduler['log'],
  ) {
    const { connection } = host;
    const principal = connection.credential?.principal;
    this.driver = new SchedulerDriver(
      {
        registered: () => this.whenRegistered.splice(0).forEach((done) => done()),
        resourceOffers: (_driver, offers) => this.useOffers(offers),
        statusUpdate: (_driver, status) => this.updated(status),
        frameworkMessage: (_driver, _executorId, _agentId, data) => this.progressed(data),
        demandUnmet: (_driver, requests) => {
          for (const { message } of requests) this.warn(`no agent can run a call, so it waits: it ${message}`, log);
        },
        error: (_driver, reason) => {
          const hint = 'check role and credentials';
          this.fail(new MeteError('FORBIDDEN', { field: 'master', value: role, reason, hint }));
        },
        log: log ?? (() => undefined),
      },
      {
        ...connection,
        demand: [],
        frameworkInfo: {
          user: userInfo().username,
          name: `${process.title} ${process.pid}`,
          roles: [role],
          capabilities: OWN_CAPABILITIES,
          ...(principal === undefined ? {} : { principal }),
        },
      },
    );
  }

  /** Resolves when the master has accepted the framework. */
  async start(): Promise<void> {
    const registered = new Promise<void>((done) => this.whenRegistered.push(done));
    await this.driver.start();
    const ended = this.driver.join().then(() => {
      throw this.refusal ?? closed();
    });
    await this.host.wait(Promise.race([registered, ended]));
    ended.catch((error: unknown) => {
      this.fail(error instanceof MeteError ? error : closed(error));
    });
  }

  /** Queues a call. The result cancels it; a running task is killed. */
  add(call: Call): () => void {
    if (this.refusal !== null) throw this.refusal;
    this.enqueue(call);
    return () => {
      const queue = this.waiting.get(needOf(call));
      if (queue?.calls.delete(call) === true) {
        if (queue.calls.size === 0) this.waiting.delete(needOf(call));
        return;
      }
      for (const [taskId, other] of this.running) {
        if (other !== call) continue;
        this.running.delete(taskId);
        this.driver.killTask(taskId as TaskId);
      }
    };
  }

  private enqueue(call: Call): void {
    const { template } = call;
    const key = needOf(call);
    const own = JSON.stringify([template.user, template.env, template.secrets]);
    const name = own === '[null,null,null]' ? 'functions' : `functions-${nameSalt(own)}`;
    const executor = executorOf(template, name, EXECUTOR_MEM_MB);
    const queue = this.waiting.get(key) ?? { template, executor, calls: new Set<Call>() };
    queue.calls.add(call);
    this.waiting.set(key, queue);
    this.ask();
  }

  /** Without a listener, the process gets each warning once. */
  private warn(text: string, log: Scheduler['log']): void {
    if (log !== undefined) log('warn', text);
    else if (!this.warned.has(text)) process.emitWarning(text, 'MeteWarning');
    this.warned.add(text);
  }

  get runningCalls(): number {
    return this.running.size;
  }

  async close(): Promise<void> {
    this.fail(closed());
    this.driver.stop();
    await this.host.wait(this.driver.join()).catch(() => undefined);
  }

  private fail(error: MeteError): void {
    this.refusal ??= error;
    const calls = [...[...this.waiting.values()].flatMap((queue) => [...queue.calls]), ...this.running.values()];
    this.waiting.clear();
    this.running.clear();
    for (const call of calls) call.failed(this.refusal);
  }

  /** States the demand of all waiting calls, once for those of one turn of the event loop. */
  private ask(): void {
    if (this.isAsking) return;
    this.isAsking = true;
    queueMicrotask(() => {
      this.isAsking = false;
      // The first task of an agent also needs room for the executor.
      const demand = [...this.waiting.values()].slice(0, MAX_REQUESTS).map(({ template, calls }) => {
        return { ...requestOf(template, EXECUTOR_NEEDS)!, count: calls.size };
      });
      if (this.refusal === null && demand.length > 0) this.driver.reviveOffers({ demand });
    });
  }

  private useOffers(offers: readonly OfferMessage[]): void {
    for (const offer of offers) {
      const tasks = this.tasksFor(offer);
      if (tasks.length > 0) this.driver.launchTasks([offer.id], tasks, NO_FILTER);
      else this.driver.declineOffer(offer.id, NO_FILTER);
    }
    if (this.waiting.size > 0) this.ask();
  }

  private tasksFor(offer: OfferMessage): TaskInfo[] {
    let left = resourcesFromMessages(offer.resources);
    const executors = new Set(offer.executorIds);
    const tasks: TaskInfo[] = [];
    for (const [key, queue] of [...this.waiting]) {
      const { template, executor, calls } = queue;
      const isNew = !executors.has(executor.executorId);
      if (!mayRunOn(template, offer) || (isNew && !left.contains(EXECUTOR_NEEDS))) continue;
      let rest = isNew ? left.minus(EXECUTOR_NEEDS) : left;
      const before = tasks.length;
      for (const call of calls) {
        const share = shareOf(template, rest);
        if (share === null) break;
        rest = rest.minus(share.resources);
        calls.delete(call);
        tasks.push(this.taskOf(call, executor, offer.agentId, share));
      }
      if (tasks.length === before) continue;
      left = rest;
      executors.add(executor.executorId);
      this.waiting.delete(key);
      if (calls.size > 0) this.waiting.set(key, queue);
    }
    return tasks;
  }

  private taskOf(call: Call, executor: ExecutorInfo, agentId: AgentId, share: Share): TaskInfo {
    const taskId = `${call.name}-${this.prefix}-${++this.count}` as TaskId;
    this.running.set(taskId, call);
    const resultUrl = this.host.resultUrl(call, taskId);
    const data = pack({ ...call.task, resultUrl, runningAfterMs: RUNNING_AFTER_MS } satisfies JobTask);
    // The executor times each call by the limits in its data.
    const { timeout: _timeout, ...template } = call.template;
    return executorTaskOf(template, { name: call.name, taskId, agentId, share }, executor, data);
  }

  private progressed(data: Uint8Array): void {
    try {
      const progress = asTaskProgress(unpack(data));
      if (progress !== null) this.running.get(progress.taskId)?.progress(progress.doneUnits);
    } catch {
      // Progress is best effort.
    }
  }

  /** The server keeps an uploaded result, so the status may be acknowledged before it is read. */
  private updated(status: TaskStatus): void {
    const { taskId, state, message = state, reason, data } = status;
    const call = this.running.get(taskId);
    const outcome = outcomeOf(status);
    if (call === undefined || outcome === 'running') return;
    this.running.delete(taskId);
    if (outcome === 'finished') {
      void this.deliver(call, taskId, data);
      return;
    }
    const code = reason === undefined ? undefined : ERRORS[reason];
    if (outcome === 'evicted' || outcome === 'not-launched' || (outcome !== 'failed' && ++call.losses < MAX_LOSSES)) {
      this.enqueue(call);
      return;
    }
    const hint = code === undefined ? 'see the log of the executor' : 'allow more, or do less in one call';
    call.failed(new MeteError(code ?? 'UNAVAILABLE', { field: 'call', value: call.name, reason: message, hint }));
  }

  private async deliver(call: Call, taskId: TaskId, data: Uint8Array = new Uint8Array()): Promise<void> {
    try {
      call.done(await this.host.takeResult(call, taskId, data));
    } catch (error) {
      call.failed(error instanceof MeteError ? error : closed(error));
    }
  }

  /** Whether the server accepts a result of this task. */
  expects(taskId: string): boolean {
    return this.running.has(taskId);
  }
}

export function closed(cause?: unknown): MeteError {
  const reason = cause === undefined ? 'the connection was closed' : thrownText(cause);
  return new MeteError('UNAVAILABLE', { field: 'cluster', value: 'closed', reason, hint: 'connect again', cause });
}

