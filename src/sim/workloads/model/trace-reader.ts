/** Interfaces of trace readers: every format is converted to a sequence of tasks. */
import type { TraceLine } from './trace-line.js';

/** Equal tasks of a trace; times are relative to its start. */
export interface TraceTasks {
  readonly submitMs: number;
  readonly lengthMs: number;
  /** The longest run time that the user stated; absent: unknown. It may be below `lengthMs`. */
  readonly statedMs?: number;
  /** The tasks are one parallel job. */
  readonly isGang?: boolean;
  /** The gang runs in one rack. */
  readonly isInRack?: boolean;
  readonly priority?: number;
  /** Null if the trace does not have it. */
  readonly user: string | null;
  readonly job: string;
  readonly count: number;
  readonly cpus: number;
  /** MB. */
  readonly mem: number;
  readonly gpus?: number;
}

/** Rows of numbers, sorted by the first number; their count is not limited by memory. */
export interface OrderedRows {
  add(row: readonly number[]): void;
  /** Each row is valid until the next one is read. */
  read(): Iterable<ArrayLike<number>>;
}

export interface TraceContext {
  /** The machine that shares of 1.0 (or 100 %) refer to. */
  readonly machine: { readonly cpus: number; readonly mem: number };
  readonly addTasks: (tasks: TraceTasks) => void;
  /** Counts tasks that cannot be used. */
  readonly skip: (reason: string, count?: number) => void;
  /** Counts something other than a task that is left out or replaced, such as `job steps ignored`. */
  readonly note: (what: string) => void;
  /** Counts a value of the trace that is changed, such as `gpus rounded up`; the user gets a warning. */
  readonly change: (what: string) => void;
  /** For unordered lines. */
  readonly createOrderedRows: (width: number) => OrderedRows;
}

/** Reads one trace, which may consist of several files. */
export interface TraceReader {
  /** Number of tasks known so far that are only added at the end. */
  readonly waiting: number;
  line(line: TraceLine): void;
  end(): void;
}
