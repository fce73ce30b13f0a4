/**
 * The scheduler of a framework with a single task. It accepts the first sufficient offer, declines all others, and
 * launches the task again only if it was not launched.
 */
import type { LogFunction } from '../../../base/core.js';
import { defined } from '../../../base/defined.js';
import type { MeteError } from '../../../base/errors.js';
import { startTimer } from '../../../base/long-timer.js';
import { REFUSE_SECONDS } from '../../../base/mesos-defaults.js';
import type { TlsIdentity } from '../../../platform/tls/tls.js';
import type { FrameworkInfo, MasterInfo } from '../../../protocol/messages/framework.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import type { FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import { leavingCall } from '../../driver/core/calls.js';
import type { Masters } from '../../driver/shell/master-source.js';
import { type Scheduler, SchedulerDriver } from '../../driver/shell/scheduler-driver.js';
import type { SchedulerDriverOptions } from '../../driver/shell/scheduler-options.js';
import { type OnWaiting, WaitNotice } from '../../driver/shell/wait-notice.js';
import { outcomeOf } from '../core/outcome.js';
import { commandTaskOf } from '../core/task-info.js';
import { mayRunOn, needsOf, requestOf, roleOf, shareOf, type TaskTemplate } from '../core/template.js';
import { misnamedInDemand, misnamedResource, noMasterError, rejectedError, tooSmall } from './execute-errors.js';

/** How a client reaches the cluster, and what it learns while it waits. */
export interface ClientOptions extends Pick<SchedulerDriverOptions, 'sessionTimeoutMs' | 'transport' | 'credential'> {
  readonly masters: Masters;
  /** Certificates for connections to the cluster. */
  readonly tls?: TlsIdentity;
  /** Timeout of the first subscription. */
  readonly connectTimeoutMs: number;
  readonly onLog?: LogFunction;
  /** Called once if there is no suitable offer for some seconds, and `onLog` has got no reason. */
  readonly onWaiting?: OnWaiting;
  /** Aborting it tears the framework down, which kills the task. */
  readonly signal?: AbortSignal;
}

export interface Placement {
  /** The offer on which the task was launched. */
  readonly offer: OfferMessage;
  /** The current leader. */
  readonly master: () => MasterInfo | undefined;
}

export interface OneTask {
  /** With an id, this process is a task of the framework, and takes it over. */
  readonly frameworkInfo: FrameworkInfo;
  readonly template: TaskTemplate;
  readonly name: string;
  /** Called at each subscription; returns the id of the task. */
  subscribed(frameworkId: FrameworkId, master: MasterInfo | undefined): TaskId;
  /** Called for each status before the end. `fail` ends the run with an error. */
  running?(status: TaskStatus, placement: Placement, fail: (error: MeteError) => void): void;
  /** The task has ended, or its agent is unreachable. The framework ends afterwards. */
  ended(status: TaskStatus, placement: Placement): Promise<void>;
}

/** `taken-over`: another scheduler has subscribed with the id of the framework. */
export type OneTaskEnd = 'ended' | 'cancelled' | 'taken-over';

class OneTaskScheduler {
  private readonly driver: SchedulerDriver;
  private readonly notice: WaitNotice;
  private readonly connectTimer: NodeJS.Timeout;
  /** Null before the first subscription. */
  private taskId: TaskId | null = null;
  /** The offer on which the task was launched; null while it waits. */
  private offer: OfferMessage | null = null;
  private master: MasterInfo | undefined;
  private hasEnded = false;
  private end: OneTaskEnd = 'cancelled';
  private failure: Error | null = null;

  constructor(
    private readonly task: OneTask,
    private readonly options: ClientOptions,
  ) {
    const { masters, sessionTimeoutMs, transport, credential, tls, onLog, onWaiting, connectTimeoutMs } = options;
    const request = requestOf(task.template);
    this.notice = new WaitNotice(onWaiting, onLog);
    this.driver = new SchedulerDriver(this.callbacks(), {
      masters,
      ...defined({ sessionTimeoutMs, transport, credential, tls }),
      frameworkInfo: task.frameworkInfo,
      demand: request === null ? {} : { [roleOf(task.template)]: [{ ...request, count: 1 }] },
    });
    this.connectTimer = startTimer(() => this.fail(noMasterError(options)), connectTimeoutMs);
  }

  async run(): Promise<OneTaskEnd> {
    const { signal } = this.options;
    const cancel = (): void => this.driver.stop();
    signal?.addEventListener('abort', cancel);
    try {
      await this.driver.start();
      if (signal?.aborted === true) cancel();
      await this.driver.join();
    } finally {
      signal?.removeEventListener('abort', cancel);
      clearTimeout(this.connectTimer);
      this.notice.end();
    }
    if (this.failure !== null) throw this.failure;
    return this.end;
  }

  private callbacks(): Scheduler {
    const { onLog } = this.options;
    return {
      registered: (_driver, frameworkId, master) => {
        clearTimeout(this.connectTimer);
        this.master = master;
        this.taskId = this.task.subscribed(frameworkId, master);
        this.notice.start(frameworkId);
      },
      reregistered: (_driver, master) => (this.master = master),
      resourceOffers: (_driver, offers) => this.useOffers(offers),
      demandUnmet: (_driver, requests) => {
        this.notice.end();
        const misnamed = misnamedInDemand(requests);
        if (misnamed !== null) return this.fail(misnamed);
        for (const { message } of requests) onLog?.('warn', `the task ${message}; waiting for another agent`);
      },
      statusUpdate: (_driver, status) => this.update(status),
      error: (_driver, message, facts) => {
        if (facts.kind === 'FRAMEWORK_FAILED_OVER') this.end = 'taken-over';
        else this.failure ??= rejectedError(this.task.name, { message, facts });
      },
      ...defined({ log: onLog }),
    };
  }

  private fail(error: Error): void {
    this.failure ??= error;
    this.driver.stop();
  }

  private useOffers(offers: readonly OfferMessage[]): void {
    const { template } = this.task;
    const misnamed = this.offer === null ? misnamedResource(needsOf(template), offers) : null;
    if (misnamed !== null) return this.fail(misnamed);
    for (const offer of offers) {
      if (this.offer === null && this.launchOn(offer)) continue;
      this.driver.declineOffer(offer.id, { refuseSeconds: REFUSE_SECONDS });
    }
    if (this.offer === null) this.notice.explain(tooSmall(needsOf(template), offers));
    else this.driver.suppressOffers();
  }

  private launchOn(offer: OfferMessage): boolean {
    const {
      taskId,
      task: { template, name },
    } = this;
    const share = shareOf(template, resourcesFromMessages(offer.resources));
    if (taskId === null || share === null || !mayRunOn(template, offer)) return false;
    this.offer = offer;
    this.driver.launchTasks([offer.id], [commandTaskOf(template, { name, taskId, agentId: offer.agentId, share })]);
    this.notice.stop();
    // The start of a container may take long, since its image is pulled.
    if (template.image === undefined) this.notice.end();
    else this.notice.start(offer.frameworkId, name);
    return true;
  }

  private update(status: TaskStatus): void {
    const { offer } = this;
    if (status.taskId !== this.taskId || offer === null || this.hasEnded) return;
    const outcome = outcomeOf(status);
    const placement = { offer, master: () => this.master };
    if (outcome === 'not-launched') {
      this.offer = null;
      this.driver.reviveOffers();
    } else if (outcome === 'running') {
      if (status.state === 'TASK_RUNNING') this.notice.end();
      this.task.running?.(status, placement, (error) => this.fail(error));
    } else {
      this.hasEnded = true;
      // The driver acknowledges the status when this call has returned.
      setImmediate(() => {
        this.task.ended(status, placement).then(
          () => this.endFramework(),
          (error: Error) => this.fail(error),
        );
      });
    }
  }

  /** Tears the framework down, unless this process is one of its tasks. */
  private endFramework(): void {
    const { frameworkInfo } = this.task;
    if (this.options.signal?.aborted !== true) this.end = 'ended';
    if (frameworkInfo.id !== undefined) this.driver.call(leavingCall(frameworkInfo, frameworkInfo.id));
    this.driver.stop(frameworkInfo.id !== undefined);
  }
}

/**
 * Runs the framework until it ends. Throws MeteError: UNAVAILABLE if no master responds in time, FORBIDDEN if the
 * master rejects the framework, INVALID_ARGUMENT for a misspelled resource; and the errors of `ended`.
 */
export function runOneTask(task: OneTask, options: ClientOptions): Promise<OneTaskEnd> {
  return new OneTaskScheduler(task, options).run();
}
