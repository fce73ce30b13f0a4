/** State of a module task in the pool, and its final report. */
import { MIB } from '../../../base/size.js';
import type { ModuleTask } from '../../../modules/module-task.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { Slot, SlotEnd } from './slot.js';
import type { TaskEvents } from '../task-handle.js';
import type { TaskReport } from '../updates.js';

/** Minimum heap limit of a thread in MB; see slot.ts for why it is above the limits of tasks. */
export const MIN_HEAP_MB = 4096;

/** Why a running task is being terminated. */
export type Cause = 'kill' | 'time' | 'memory';

export interface ModuleRun {
  readonly info: TaskInfo;
  readonly task: ModuleTask;
  readonly events: TaskEvents;
  /** Minimum heap of its thread. */
  readonly heapMb: number;
  codePath: string;
  /** Its thread; null before it runs. */
  slot: Slot | null;
  over: boolean;
  cause: Cause | null;
  /** Memory usage when it exceeded the limit. */
  usedBytes: number;
  /** Units in the last progress report. */
  reportedUnits: number;
  killAtMs: number;
  timers: NodeJS.Timeout[];
}

export function createModuleRun(info: TaskInfo, task: ModuleTask, events: TaskEvents): ModuleRun {
  return {
    info,
    task,
    events,
    heapMb: heapMbFor(task.limits.memoryMb),
    codePath: '',
    slot: null,
    over: false,
    cause: null,
    usedBytes: 0,
    reportedUnits: 0,
    killAtMs: Infinity,
    timers: [],
  };
}

/** Rounds the heap up to a power of two, so that threads can be reused for many tasks. */
function heapMbFor(memoryMb: number): number {
  return Math.max(MIN_HEAP_MB, 2 ** Math.ceil(Math.log2(memoryMb * 2)));
}

function memoryReport(run: ModuleRun): TaskReport {
  const used = run.usedBytes === 0 ? 'more' : `${Math.ceil(run.usedBytes / MIB)} MB`;
  const message = `Memory limit exceeded: requested ${run.task.limits.memoryMb} MB, used ${used}`;
  return { state: 'TASK_FAILED', reason: 'REASON_CONTAINER_LIMITATION_MEMORY', message };
}

/** The final report of a task. A completed result wins over a concurrent kill or timeout. */
export function reportOf(run: ModuleRun, end: SlotEnd): TaskReport {
  const { job: module, limits } = run.task;
  if (end.type === 'outcome' && end.outcome.ok) return { state: 'TASK_FINISHED', data: end.outcome.data };
  if (run.cause === 'memory' || end.type === 'out-of-memory') return memoryReport(run);
  if (run.cause === 'time') {
    const message = `Module ${module.name} exceeded its timeout of ${limits.timeoutMs} ms`;
    return { state: 'TASK_FAILED', reason: 'REASON_MAX_COMPLETION_TIME_REACHED', message };
  }
  if (run.cause === 'kill') return { state: 'TASK_KILLED', message: `Module ${module.name} was killed` };
  const died = end.type === 'died' ? `its worker thread exited: ${end.message}` : '';
  const text = end.type === 'outcome' && !end.outcome.ok ? end.outcome.message : died;
  return { state: 'TASK_FAILED', message: `Module ${module.name} failed: ${text}` };
}
