/**
 * Runs module tasks in worker threads. Each task holds resources, so each gets a thread, however few cpus it has. Idle
 * threads stay warm for a while. A thread runs one task at a time: a task that crashes, hangs or uses too much memory
 * only loses its own thread.
 */
import { startTimer } from '../../../base/long-timer.js';
import { MIB } from '../../../base/size.js';
import type { HttpClient } from '../../../platform/http/client.js';
import { checkModuleTask, type ModuleTask } from '../../../modules/module-task.js';
import { unpack } from '../../../protocol/codec/pack.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { deviceVariablesIn } from '../../../resources/devices.js';
import type { ModuleCodeCache } from './module-code.js';
import { type Cause, createModuleRun, type ModuleRun, MIN_HEAP_MB, reportOf } from './module-run.js';
import { createMemoryWatch, type MemoryWatch } from './memory-watch.js';
import type { Slot } from './slot.js';
import { createSlots, type Slots } from './slots.js';
import type { TaskEvents, TaskHandle } from '../task-handle.js';
import type { TaskReport } from '../updates.js';

export interface ModulePoolOptions {
  readonly code: ModuleCodeCache;
  /** Downloads inputs that are not on this machine. */
  readonly http: HttpClient;
  /** Reports the completed units of a running task periodically. */
  readonly progress: (taskId: string, doneUnits: number) => void;
  /** Maximum number of threads; default: one for each task. */
  readonly maxThreads?: number;
}

const PROGRESS_MS = 500;
/** Heap that a thread needs for itself and the shared code; it does not count toward the limit of a task. */
const THREAD_BYTES = 16 * MIB;

export class ModulePool {
  private readonly slots: Slots;
  private readonly watch: MemoryWatch = createMemoryWatch();
  private readonly runs = new Set<ModuleRun>();
  private queue: ModuleRun[] = [];
  private closed = false;
  private ticker: NodeJS.Timeout | null = null;

  constructor(private readonly options: ModulePoolOptions) {
    this.slots = createSlots(options.http, () => this.dispatch());
  }

  get threads(): number {
    return this.slots.count;
  }

  /** Starts a task when a thread is free, and reports its status to `events`. */
  readonly start = (info: TaskInfo, events: TaskEvents): TaskHandle => {
    let task: ModuleTask;
    try {
      task = checkModuleTask(unpack(info.data ?? new Uint8Array()));
    } catch (error) {
      const message = `Invalid module in the data of the task: ${(error as Error).message}`;
      events.ended({ state: 'TASK_ERROR', reason: 'REASON_TASK_INVALID', message });
      return { kill: () => undefined };
    }
    const run = createModuleRun(info, task, events);
    this.runs.add(run);
    this.ticker ??= setInterval(() => this.tick(), PROGRESS_MS).unref();
    this.slots.warm(run.heapMb);
    void this.prepare(run);
    return { kill: (graceMs) => this.kill(run, graceMs) };
  };

  /** Starts a first thread, so that it is ready for the next task. */
  readonly warm = (): void => {
    if (!this.closed) this.slots.warm(MIN_HEAP_MB);
  };

  /** Terminates all threads and their tasks. */
  readonly close = async (): Promise<void> => {
    this.closed = true;
    if (this.ticker !== null) clearInterval(this.ticker);
    this.watch.close();
    await this.slots.close();
  };

  private wantedThreads(): number {
    return Math.max(1, Math.min(this.options.maxThreads ?? Infinity, this.runs.size));
  }

  /** Loads the code, then queues the task for a thread. */
  private async prepare(run: ModuleRun): Promise<void> {
    const { job: module } = run.task;
    try {
      run.codePath = await this.options.code.path(module);
    } catch (error) {
      const message = `Failed to download the code of module ${module.name}: ${(error as Error).message}`;
      this.finish(run, { state: 'TASK_FAILED', message });
      return;
    }
    if (run.over || this.closed) return;
    this.queue.push(run);
    this.dispatch();
  }

  private dispatch(): void {
    while (!this.closed && this.queue.length > 0) {
      const slot = this.slots.take(this.queue[0]!.heapMb, this.wantedThreads());
      if (slot === null) return;
      void this.execute(this.queue.shift()!, slot);
    }
  }

  private async execute(run: ModuleRun, slot: Slot): Promise<void> {
    const { memoryMb, timeoutMs } = run.task.limits;
    run.slot = slot;
    const watched = { threadId: slot.threadId, limitBytes: memoryMb * MIB + THREAD_BYTES };
    this.watch.add(watched, (usedBytes) => {
      run.usedBytes = usedBytes - THREAD_BYTES;
      stop(run, 'memory');
    });
    if (timeoutMs > 0) run.timers.push(startTimer(() => stop(run, 'time'), timeoutMs));
    const { runningAfterMs = 0 } = run.task;
    if (runningAfterMs > 0) run.timers.push(startTimer(() => run.events.running(), runningAfterMs));
    else run.events.running();
    const { info, codePath } = run;
    const variables = deviceVariablesIn(info.labels);
    const end = await slot.run({ taskId: info.taskId, data: info.data!, codePath, variables });
    this.watch.remove(watched);
    if (slot.dead) this.slots.drop(slot);
    this.finish(run, reportOf(run, end));
    this.dispatch();
  }

  private finish(run: ModuleRun, report: TaskReport): void {
    if (run.over) return;
    run.over = true;
    for (const timer of run.timers) clearTimeout(timer);
    this.runs.delete(run);
    run.events.ended(report);
  }

  private kill(run: ModuleRun, graceMs: number): void {
    if (run.over) return;
    if (run.slot === null) {
      this.queue = this.queue.filter((other) => other !== run);
      this.finish(run, { state: 'TASK_KILLED', message: `Module ${run.task.job.name} was killed before it started` });
      return;
    }
    run.slot.cancel();
    const atMs = performance.now() + graceMs;
    if (atMs >= run.killAtMs) return;
    run.killAtMs = atMs;
    run.timers.push(startTimer(() => stop(run, 'kill'), graceMs));
  }

  /** Periodically reports progress, terminates idle threads, and stops itself when there is nothing to do. */
  private tick(): void {
    for (const run of this.runs) {
      const done = run.slot?.doneUnits() ?? 0;
      if (done === run.reportedUnits) continue;
      run.reportedUnits = done;
      this.options.progress(run.info.taskId, done);
    }
    const wanted = this.wantedThreads();
    this.slots.retire(wanted);
    if (this.runs.size > 0 || this.slots.count > wanted || this.ticker === null) return;
    clearInterval(this.ticker);
    this.ticker = null;
  }
}

/** Terminates the thread of a running task. The first cause wins. */
function stop(run: ModuleRun, cause: Cause): void {
  if (run.over || run.cause === 'memory' || run.cause === 'time') return;
  run.cause = cause;
  void run.slot?.destroy();
}
