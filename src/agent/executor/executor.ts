/**
 * The executor: handles events of the agent, runs tasks, and reports their status. It exits when it is shut down or has
 * lost its agent. A killed task is reported as TASK_KILLED however it ended, as in Mesos; one that exceeded its maximum
 * completion time as TASK_FAILED. Every kill begins with SIGTERM, and SIGKILL follows after the grace period.
 *
 * As Mesos' default executor (ExecutorInfo of type DEFAULT) it also manages task groups: when a task of a group fails
 * or is killed, the others are killed, each by its own kill policy; other groups continue. It exits when its last task
 * has ended and the agent has acknowledged all updates. Facts: `default_executor.cpp`, which gives the other tasks
 * three seconds regardless of their kill policy.
 */
import { startTimer } from '../../base/long-timer.js';
import { KILL_GRACE_MS } from '../../base/mesos-defaults.js';
import { hasCapability } from '../../protocol/messages/framework-capabilities.js';
import type { KillCause } from '../../protocol/messages/kill-notice.js';
import type { ExecutorCall, ExecutorEvent, MessageOf } from '../../protocol/messages/messages.js';
import { labelValue } from '../../protocol/messages/preemption-labels.js';
import { HOLDER_DONE, HOLDER_LABEL, signalIn, warningIn } from '../../protocol/messages/task-signals.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { limitIn } from '../../protocol/messages/time-limit.js';
import { killAfterNotice } from './kill-notice.js';
import {
  containerStatusOf,
  finalReport,
  graceOf,
  type Group,
  type RunningTask,
  startLabelsOf,
  stopWatching,
} from './running-task.js';
import type { TaskEvents, TaskHandle } from './task-handle.js';
import { awaitLimit, awaitWarning, changeLimit } from './time-limit.js';
import { type TaskReport, Updates } from './updates.js';
import type { ExecutorEnvironment } from './environment.js';
import type { ProbePlace } from './probe.js';
import { noCheckStatus, watchTask } from './task-watch.js';
import { noticeMs } from './warning.js';

export interface ExecutorOptions {
  readonly environment: ExecutorEnvironment;
  readonly send: (call: ExecutorCall) => void;
  /** Starts the task of a command or of a module. `alone`: the executor was launched for this task only. */
  readonly startTask: (info: TaskInfo, alone: boolean, events: TaskEvents) => TaskHandle;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  readonly log: (text: string) => void;
  /** The executor has ended; no task is running. */
  readonly done: (code: number) => void;
}

/** Part of the shutdown grace period reserved for the last updates. */
const SHUTDOWN_MARGIN_MS = 1000;
/** How long an executor that was asked to shut down waits for the acknowledgement of its last updates. */
const LAST_ACKNOWLEDGEMENTS_MS = 1000;

export class Executor {
  private readonly updates: Updates;
  private readonly tasks = new Map<string, RunningTask>();
  /** Whether the framework has the capability TASK_KILLING_STATE. */
  private supportsTaskKilling = false;
  /** Whether the executor was launched for one command. */
  private alone = false;
  /** Whether it is Mesos' default executor. */
  private isDefault = false;
  /** The exit code once the executor is terminating. */
  private ending: number | null = null;
  private over = false;
  private isLinked = false;
  /** Whether a shutdown was requested. */
  private isAsked = false;
  private recoveryTimer: NodeJS.Timeout | null = null;
  /** Timeout of the last acknowledgements. */
  private lastTimer: NodeJS.Timeout | null = null;

  constructor(private readonly options: ExecutorOptions) {
    this.updates = new Updates(options.environment.executorId);
  }

  readonly linkUp = (): void => {
    this.isLinked = true;
    const { frameworkId, executorId } = this.options.environment;
    const unacknowledgedTasks = [...this.updates.tasks.values()];
    const unacknowledgedUpdates = [...this.updates.pending.values()].map((status) => ({ status }));
    const type = 'EXECUTOR_SUBSCRIBE';
    this.options.send({ type, frameworkId, executorId, unacknowledgedTasks, unacknowledgedUpdates });
    if (this.updates.pending.size > 0) this.leaveIfDone();
  };

  readonly linkDown = (reason: string): void => {
    this.isLinked = false;
    // Without an agent the reason for a kill could not be reported.
    if (this.isDefault) for (const { watch } of this.tasks.values()) watch?.pause();
    if (this.over) return;
    if (this.ending !== null && this.tasks.size === 0 && !this.waitsForAgent()) {
      this.leave(this.ending);
      return;
    }
    if (this.recoveryTimer !== null) return;
    const { checkpoint, recoveryTimeoutMs } = this.options.environment;
    this.options.log(`disconnected from the agent: ${reason}`);
    const graceMs = this.options.environment.shutdownGracePeriodMs;
    const giveUp = (): void => this.shutdown('no connection to the agent within the recovery timeout', graceMs, 1);
    this.recoveryTimer = startTimer(giveUp, checkpoint ? recoveryTimeoutMs : 0);
  };

  readonly event = (event: ExecutorEvent): void => {
    const { environment } = this.options;
    switch (event.type) {
      case 'EXECUTOR_SUBSCRIBED':
        // Not before: another program may listen at the former address of the agent.
        this.stopWaiting();
        this.isDefault = event.executorInfo.type === 'DEFAULT';
        for (const { watch } of this.tasks.values()) watch?.resume();
        this.supportsTaskKilling = hasCapability(event.frameworkInfo, 'TASK_KILLING_STATE');
        return;
      case 'LAUNCH':
        if (this.isDefault) return this.shutdown('the default executor does not support LAUNCH', KILL_GRACE_MS, 0);
        return this.launch([event.task], null);
      case 'LAUNCH_GROUP':
        return this.launch(event.taskGroup.tasks, this.isDefault ? { tasks: [], broken: false } : null);
      case 'EXECUTOR_KILL':
        return this.killTask(event);
      case 'ACKNOWLEDGED':
        this.updates.acknowledge(event.taskId, event.uuid);
        return this.leaveIfDone();
      case 'EXECUTOR_SHUTDOWN':
        return this.shutdown('requested by the agent', environment.shutdownGracePeriodMs, 0);
      case 'EXECUTOR_ERROR':
        return this.shutdown(`error from the agent: ${event.message}`, environment.shutdownGracePeriodMs, 1);
      case 'FRAMEWORK_MESSAGE':
        return this.message(event.data);
    }
  };

  /** Adopts a task that a former process of this executor has started; `isReported`: the agent has TASK_RUNNING. */
  readonly adopt = (info: TaskInfo, isReported: boolean): void => {
    const task = this.enter(info, null);
    if (task !== null) this.start(task, isReported);
  };

  /** Kills all tasks, then ends the executor. */
  readonly shutdown = (reason: string, graceMs: number, code: number): void => {
    if (this.ending === null) this.options.log(`shutting down: ${reason}`);
    this.isAsked = true;
    this.ending ??= code;
    for (const task of [...this.tasks.values()]) {
      const leftMs = Math.max(0, Math.min(graceOf(task), graceMs - SHUTDOWN_MARGIN_MS));
      this.kill(task, leftMs, `Its executor was shut down: ${reason}.`);
    }
    this.leaveIfDone();
  };

  /**
   * Launches tasks together: all are registered, and reported as TASK_STARTING if they are a group, before the first
   * one starts.
   */
  private launch(infos: readonly TaskInfo[], group: Group | null): void {
    if (group !== null && this.ending !== null) {
      this.options.log('ignored a task group: shutting down');
      return;
    }
    this.stopLeaving();
    const tasks = infos.map((info) => this.enter(info, group)).filter((task) => task !== null);
    if (group !== null) for (const { info } of tasks) this.sendUpdate(info.taskId, { state: 'TASK_STARTING' });
    for (const task of tasks) this.start(task);
  }

  private enter(info: TaskInfo, group: Group | null): RunningTask | null {
    if (this.tasks.has(info.taskId)) {
      this.options.log(`ignored a duplicate launch of task ${info.taskId}`);
      return null;
    }
    this.updates.tasks.set(info.taskId, info);
    const flags = { killed: false, timedOut: false, unhealthy: false, cause: '' };
    const timers = { timer: null, warningTimer: undefined, startMs: NaN, limitMs: Infinity };
    const checks = { watch: null, healthy: undefined, checkStatus: noCheckStatus(info), containerStatus: {} };
    const task: RunningTask = { info, group, handle: null, noticePlace: null, ...timers, ...flags, ...checks };
    this.tasks.set(info.taskId, task);
    group?.tasks.push(task);
    return task;
  }

  private start(task: RunningTask, isReported = false): void {
    const { info } = task;
    this.alone = info.executor === undefined && info.command !== undefined;
    const startMs = performance.now();
    task.startMs = startMs;
    task.limitMs = info.maxCompletionTimeMs ?? Infinity;
    awaitLimit(task);
    awaitWarning(task);
    task.handle = this.options.startTask(info, this.alone, {
      running: (place) => {
        if (place === undefined) return this.sendUpdate(info.taskId, { state: 'TASK_RUNNING' });
        task.containerStatus = containerStatusOf(place);
        task.noticePlace = place;
        const { range } = place;
        if (range !== undefined) {
          task.startMs = startMs + range.delayMs;
          awaitLimit(task);
        }
        // A range is reported late. Its status has the time at which its last index started.
        const agoMs = range === undefined ? 0 : Math.max(0, performance.now() - startMs - range.delayMs);
        if (!isReported) this.sendRunning(task, startLabelsOf(place), agoMs);
        this.watch(task, place);
      },
      ended: (report) => this.ended(task, report),
    });
    // It was killed before it started.
    if (task.killed) task.handle.kill(graceOf(task));
  }

  private watch(task: RunningTask, place: ProbePlace): void {
    const { info } = task;
    if ([info.healthCheck, info.check, place.healthCheck].every((check) => check === undefined)) return;
    task.watch = watchTask({
      info,
      place,
      onHealth: (healthy, kill, message) => {
        task.healthy = healthy;
        const reason = 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED';
        this.sendRunning(task, { reason, ...(message === '' ? {} : { message }) });
        if (!kill || task.killed) return;
        task.unhealthy = true;
        this.kill(task, graceOf(task), 'Its health check failed too often.');
      },
      onCheck: (status) => {
        task.checkStatus = status;
        this.sendRunning(task, { reason: 'REASON_TASK_CHECK_STATUS_UPDATED' });
      },
    });
  }

  /** Reports TASK_RUNNING with the latest results of the checks. */
  private sendRunning(task: RunningTask, more: Partial<TaskReport>, agoMs = 0): void {
    const { info, healthy, checkStatus, containerStatus } = task;
    const found = {
      ...(healthy === undefined ? {} : { healthy }),
      ...(checkStatus === undefined ? {} : { checkStatus }),
      ...(Object.keys(containerStatus).length === 0 ? {} : { containerStatus }),
    };
    this.sendUpdate(info.taskId, { state: 'TASK_RUNNING', ...found, ...more }, agoMs);
  }

  private ended(task: RunningTask, report: TaskReport): void {
    const { taskId } = task.info;
    if (this.tasks.get(taskId) !== task) return;
    this.tasks.delete(taskId);
    stopWatching(task);
    const judged = finalReport(task, report);
    this.sendUpdate(taskId, judged);
    if (task.group !== null && judged.state !== 'TASK_FINISHED') this.killGroup(task.group);
    if (this.alone) this.ending ??= 0;
    this.leaveIfDone();
  }

  /** Kills the remaining tasks of a group, once. */
  private killGroup(group: Group): void {
    if (group.broken) return;
    group.broken = true;
    for (const task of group.tasks) {
      const isHere = this.tasks.get(task.info.taskId) === task;
      if (isHere && !task.killed) this.kill(task, graceOf(task), 'Another task of its group failed or was killed.');
    }
  }

  private sendUpdate(taskId: TaskInfo['taskId'], report: TaskReport, agoMs = 0): void {
    const status = this.updates.make(taskId, report, this.options.now() - Math.round(agoMs));
    this.options.send({ type: 'EXECUTOR_UPDATE', status });
  }

  private killTask(event: MessageOf<'EXECUTOR_KILL'>): void {
    const task = this.tasks.get(event.taskId);
    if (task === undefined) {
      this.options.log(`cannot kill unknown task ${event.taskId}`);
      return;
    }
    const graceMs = event.killPolicy?.gracePeriodMs ?? graceOf(task);
    const warning = event.preempted === true ? warningIn(task.info.labels) : null;
    if (warning === null) return this.kill(task, graceMs, '', event.preempted === true ? 'preemption' : 'request');
    if (task.killed) return;
    this.noteKill(task, '');
    task.handle?.signal?.(warning);
    const delayMs = noticeMs(warning, graceMs, graceOf(task));
    task.warningTimer = startTimer(() => killAfterNotice(task, graceMs - delayMs, 'preemption'), delayMs);
  }

  private kill(task: RunningTask, graceMs: number, cause = '', kind: KillCause = 'request'): void {
    if (!task.killed) this.noteKill(task, cause);
    killAfterNotice(task, graceMs, kind);
  }

  private noteKill(task: RunningTask, cause: string): void {
    task.killed = true;
    task.cause ||= cause;
    task.watch?.end();
    clearTimeout(task.warningTimer);
    if (this.supportsTaskKilling) this.sendUpdate(task.info.taskId, { state: 'TASK_KILLING' });
  }

  /** This executor knows three framework messages for its command: a signal, a new time limit, and `HOLDER_DONE`. */
  private message(data: Uint8Array): void {
    const text = this.alone ? new TextDecoder().decode(data.subarray(0, 100)) : '';
    const signal = signalIn(text);
    const limitMs = limitIn(text);

    if (signal !== null) for (const { handle } of this.tasks.values()) handle?.signal?.(signal);
    else if (limitMs !== null) for (const task of this.tasks.values()) changeLimit(task, limitMs);
    else if (text === HOLDER_DONE)
      for (const task of this.tasks.values()) task.isDone = labelValue(task.info.labels, HOLDER_LABEL) !== undefined;
    else this.options.log('ignored a framework message: not supported by this executor');
  }

  /** Exits if all tasks have ended and all updates are acknowledged. */
  private leaveIfDone(): void {
    // The default executor exits by itself unless another group is launched first.
    const code = this.ending ?? (this.isDefault ? 0 : null);
    if (code === null || this.tasks.size > 0) return;
    if (this.updates.pending.size === 0) {
      this.leave(code);
      return;
    }
    if (this.waitsForAgent()) return;

    this.stopLeaving();
    this.lastTimer = startTimer(() => this.leave(code), LAST_ACKNOWLEDGEMENTS_MS);
  }

  /**
   * Whether to keep final updates until the agent has stored them, however slow it is. Without them, it would report
   * finished tasks as lost. A shutdown ends the wait, and the recovery timeout leads to one.
   */
  private waitsForAgent(): boolean {
    const { checkpoint } = this.options.environment;
    return (this.isLinked || checkpoint) && !this.isAsked && this.updates.pending.size > 0;
  }

  /** Stops all timers and checks without reporting to the agent: the container was destroyed. */
  readonly close = (): void => {
    for (const task of this.tasks.values()) stopWatching(task);
    this.tasks.clear();
    this.leave(0);
  };

  private leave(code: number): void {
    if (this.over) return;
    this.over = true;
    this.stopWaiting();
    this.stopLeaving();
    this.options.done(code);
  }

  private stopLeaving(): void {
    if (this.lastTimer !== null) clearTimeout(this.lastTimer);
    this.lastTimer = null;
  }

  private stopWaiting(): void {
    if (this.recoveryTimer !== null) clearTimeout(this.recoveryTimer);
    this.recoveryTimer = null;
  }
}
