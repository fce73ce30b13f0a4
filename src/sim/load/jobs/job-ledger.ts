/**
 * What became of each instance of the submitted jobs. It is recorded on the simulated agents, so it does not depend on
 * what the master reports. A task has ended when the master has acknowledged its terminal status.
 */
import type { WithColumns } from '../../../protocol/codec/columns.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { rangeIdsOf } from '../../../protocol/messages/ranges.js';
import type { TaskId } from '../../../protocol/schema/schema.js';
import { amountsOfMessages } from '../../workloads/model/amounts.js';
import { sleepMs } from '../../workloads/model/sleep-task.js';
import type { AgentObserver } from '../drive-agents.js';
import type { LatencyRecorder } from '../latency-recorder.js';
import type { WorkerContext } from '../worker-context.js';

export interface LedgerJob {
  readonly name: string;
  readonly user: string;
  /** Its instances run until they are killed. */
  readonly isService: boolean;
  readonly count: number;
  /** Its planned submission, in milliseconds since 1970. */
  readonly dueMs: number;
  /** Indices that run or have run. Of a service: those that run, with their command. */
  readonly started: Set<string>;
  /** Its tasks that have not ended. */
  tasks: number;
}

export interface LedgerTask {
  readonly job: LedgerJob;
  /** Its entry in `started` of the job. */
  readonly instance: string;
  readonly cpus: number;
  readonly lengthMs: number;
  readonly startedMs: number;
  /** It uses its cpus. */
  isRunning: boolean;
  /** It was killed, so its instance must run again. */
  isLost: boolean;
  /** Ends it now, with success. */
  readonly finish: () => void;
}

export class JobLedger {
  /** Jobs by name. */
  readonly jobs = new Map<string, LedgerJob>();
  readonly tasks = new Map<TaskId, LedgerTask>();
  /** Instances that are due and do not run. */
  waiting = 0;
  /** Time 0 of the measurement; null before it. */
  startMs: number | null = null;
  /** Called when an instance starts. */
  onStart: (job: LedgerJob, index: number) => void = () => undefined;
  /** Tasks end as soon as they start, and their latencies are not recorded. */
  private isHurried = false;

  constructor(private readonly context: Pick<WorkerContext, 'measures' | 'timers' | 'nowMs'>) {}

  add(job: Omit<LedgerJob, 'started' | 'tasks'>): LedgerJob {
    const { name, user, isService, count, dueMs } = job;
    const added = { name, user, isService, count, dueMs, started: new Set<string>(), tasks: 0 };
    this.jobs.set(name, added);
    this.waiting += count;
    this.context.measures.counts.submitted += count;
    return added;
  }

  /** Forgets a job that was never sent. */
  withdraw(job: LedgerJob): void {
    this.jobs.delete(job.name);
    this.waiting -= job.count;
    this.context.measures.counts.withdrawn += job.count;
  }

  /** Lets the backlog pass quickly: each job must still run once, but nothing waits for run times. */
  hurry(): void {
    this.recordUnfinished(this.context.measures.withdrawn, this.context.nowMs());
    this.isHurried = true;
    for (const task of this.tasks.values()) if (!task.job.isService) task.finish();
  }

  /** The planned submission of a job since time 0; negative if it was before. */
  plannedMs({ dueMs }: LedgerJob): number {
    return dueMs - (this.startMs ?? Infinity);
  }

  recordUnfinished(recorder: LatencyRecorder, nowMs: number): void {
    if (this.isHurried) return;

    for (const job of this.jobs.values()) {
      const waiting = job.count - job.started.size;
      if (waiting <= 0) continue;
      recorder.record('offerLatencyMs', nowMs - job.dueMs, this.plannedMs(job), waiting);
      if (!job.isService) recorder.record('taskLatencyMs', nowMs - job.dueMs, this.plannedMs(job), waiting);
    }
    for (const { job, lengthMs, startedMs, isLost } of this.tasks.values()) {
      if (job.isService || isLost) continue;
      recorder.record('taskLatencyMs', Math.max(startedMs, nowMs - lengthMs) - job.dueMs, this.plannedMs(job));
    }
  }

  readonly observe: AgentObserver = (message, agent, finish) => {
    if (message.type === 'RUN_TASK') {
      for (const taskId of [message.task.taskId, ...(message.more?.taskIds ?? [])]) this.start(taskId, message, finish);
    } else if (message.type === 'KILL_TASK') {
      if (agent.tasks.get(message.taskId)?.state === 'TASK_KILLED') this.kill(message.taskId);
    } else if (message.type === 'STATUS_UPDATE_ACKNOWLEDGEMENT') {
      for (const taskId of [message.taskId, ...(message.more?.taskIds ?? [])]) {
        if (!agent.tasks.has(taskId)) this.end(taskId);
      }
    }
  };

  private start(
    taskId: TaskId,
    { task: info }: WithColumns<MessageOf<'RUN_TASK'>>,
    finish: (taskId: TaskId) => void,
  ): void {
    const { measures, timers, nowMs } = this.context;
    const { counts, latencies } = measures;
    const ids = rangeIdsOf(taskId);
    const job = this.jobs.get(ids?.prefix.slice(0, -1) ?? '');
    if (ids === null || job === undefined || this.tasks.has(taskId)) return;

    const instance = job.isService ? `${ids.first} ${info.command?.value}` : String(ids.first);
    const isAgain = job.started.has(instance);
    // The tasks of an update are not part of the submission.
    const isAwaited = !isAgain && job.started.size < job.count && (!job.isService || this.waiting > 0);
    if (isAgain) counts.startedAgain++;
    if (isAwaited) this.waiting--;
    else counts.submitted++;

    const task: LedgerTask = {
      job,
      instance,
      cpus: amountsOfMessages(info.resources ?? [])['cpus'] ?? 0,
      lengthMs: sleepMs(info.command) ?? 0,
      startedMs: nowMs(),
      isRunning: true,
      isLost: false,
      finish: () => {
        this.release(task);
        finish(taskId);
      },
    };
    this.tasks.set(taskId, task);
    job.started.add(instance);
    job.tasks++;
    counts.launched++;
    counts.running++;
    counts.busyCpus += task.cpus;

    if (isAwaited && !this.isHurried)
      latencies.record('offerLatencyMs', task.startedMs - job.dueMs, this.plannedMs(job));
    if (this.isHurried && !job.isService) task.finish();
    else if (task.lengthMs < Infinity)
      timers.add(task.startedMs + task.lengthMs, { due: () => this.release(task) }, '');
    this.onStart(job, ids.first);
  }

  private release(task: LedgerTask): void {
    if (task.isRunning) this.context.measures.counts.busyCpus -= task.cpus;
    task.isRunning = false;
  }

  /** The master kills an instance of a service to replace it, and one of another job to preempt it. */
  private kill(taskId: TaskId): void {
    const task = this.tasks.get(taskId);
    if (task?.isRunning !== true) return;

    this.release(task);
    task.job.started.delete(task.instance);
    if (task.job.isService) return;

    task.isLost = true;
    this.waiting++;
  }

  private end(taskId: TaskId): void {
    const task = this.tasks.get(taskId);
    if (task === undefined) return;

    const { counts, latencies } = this.context.measures;
    const { job, lengthMs, isLost } = task;
    this.tasks.delete(taskId);
    this.release(task);
    job.tasks--;
    if (isLost) {
      counts.lost++;
      counts.lostRunning++;
      return;
    }

    counts.ended++;
    if (this.isHurried || job.isService || lengthMs === Infinity) return;
    latencies.record('taskLatencyMs', this.context.nowMs() - job.dueMs - lengthMs, this.plannedMs(job));
  }
}
