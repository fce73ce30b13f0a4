/** The stored result of a load test: everything needed to show, draw and compare it later. */
import { rejectValue } from '../../platform/settings/setting.js';
import { readStoredJsonFile } from '../../platform/settings/text-file.js';
import type { Row } from './figures.js';
import type { PackedLatencies } from './histograms.js';
import type { JobFigures } from './jobs/job-figures.js';
import type { LostWork } from './lost-work.js';
import type { ReportedSorters } from './master-sorters.js';
import type { Counts } from './measures.js';
import type { ReadFigures } from './read-figures.js';
import type { Api } from './worker-context.js';
import type { Setup } from './scenarios.js';
import type { Verdict } from './verdict.js';
import type { TimedRow } from './watch.js';

const FORMAT = 1;

/** An event during the test, in milliseconds since the first submission. */
export interface Mark {
  readonly atMs: number;
  readonly text: string;
}

/** One step of a growing rate. */
export interface Step {
  /** Target rate, in tasks per second. */
  readonly rate: number;
  readonly figures: Row;
  /** Absent in results of earlier versions. */
  readonly verdict?: Verdict;
}

/** One run of the search for the highest rate. */
export interface Trial extends Step {
  /** It is a long run, which confirms a rate. */
  readonly isLong: boolean;
  readonly hasPassed: boolean;
  /** It repeats the run before, which had not enough data, for longer. */
  readonly isRepeat?: boolean;
}

/** The search for the highest rate. */
export interface Search {
  /** The condition that fails a run. */
  readonly limit: string;
  readonly trials: readonly Trial[];
  /** The confirmed rate; null: there is none. */
  readonly rate: number | null;
}

export interface Measured {
  readonly rows: readonly TimedRow[];
  /** The whole steady state; with an objective the last step before it was reached, or the first step. */
  readonly steady: Row;
  /** Of the tasks that were planned in the steady state, whenever they ended. */
  readonly latencies: PackedLatencies;
  /** How many of those have not ended. Their latencies are lower bounds. Absent in results of earlier versions. */
  readonly unfinishedTasks?: number;
  /** Of the steady state. Absent in results of earlier versions. */
  readonly verdict?: Verdict;
  /** What a scenario of jobs has measured itself. */
  readonly jobs?: JobFigures;
  /** Only with `--readers`. */
  readonly reads?: readonly ReadFigures[];
  readonly marks: readonly Mark[];
  /** Outages of the master that the test has not caused. Absent in results of earlier versions. */
  readonly events?: readonly Mark[];
  /**
   * With an objective: the steps until one failed. `isReached`: the last step has failed.
   */
  readonly objective?: { readonly text: string; readonly isReached: boolean; readonly steps: readonly Step[] };
  /** From the first submission to the last end, of a workload that ended with its last task. */
  readonly makespanMs?: number;
  /** Memory of the master per agent, and per task at the maximum of tasks; null: too few for a meaningful value. */
  readonly memory: { readonly bytesPerAgent: number | null; readonly bytesPerTask: number | null };
  /** The master's explanation, if tasks waited at the end of the submissions although the cluster had room. */
  readonly waitReason?: string;
  /** Absent if the master does not preempt. */
  readonly lostWork?: LostWork;
  /** With their failures during the test. Absent if the master does not report them. */
  readonly sorters?: ReportedSorters;
  readonly counts: Counts;
  /** The test was interrupted. */
  readonly isCut: boolean;
  /** The error that has ended the test early. */
  readonly failure?: string;
  /** Problems found at the end; empty if every task ended once and none is left. */
  readonly problems: readonly string[];
}

export interface LoadResult extends Measured {
  readonly format: typeof FORMAT;
  /** Version of mete. */
  readonly program: string;
  readonly startedAt: string;
  readonly machine: { readonly cpus: number; readonly model: string; readonly node: string; readonly load: number };
  readonly master: {
    readonly address: string;
    readonly isOwn: boolean;
    readonly engine: string;
    /** Absent if it is unknown, or in results of earlier versions. */
    readonly transport?: string;
    /** Number of masters in the election, and the session timeout of its servers. */
    readonly elected?: { readonly from: number; readonly sessionTimeoutMs: number };
  };
  readonly api: Api;
  readonly awaitsResponses?: boolean;
  readonly processes: number;
  readonly setup: Setup;
  /** SHA-256 of the tasks of a trace. Absent before 0.5. */
  readonly traceDigest?: string | undefined;
  /** Of `mete load max`; the other fields are those of its last run. */
  readonly search?: Search;
}

export function resultOf(measured: Measured, more: Omit<LoadResult, keyof Measured | 'format'>): LoadResult {
  return { format: FORMAT, ...more, ...measured };
}

/** Reads a file written by `--json`. Throws MeteError INVALID_ARGUMENT. */
export function readResult(path: string): LoadResult {
  const hint = 'give the path of a file written by mete load --json';
  const content = readStoredJsonFile(path, 'result', hint);
  if (typeof content === 'object' && content !== null && (content as LoadResult).format === FORMAT) {
    return content as LoadResult;
  }
  return rejectValue('result', path, 'it is not a result of this version of mete load', hint);
}
