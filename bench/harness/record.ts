/**
 * The stored record of a benchmark run, as JSON: all measurements with machine and commit. `recordFaults` validates it.
 * Fields may be added, but never change their meaning.
 */
import type { EngineCounters } from '../../src/allocator/engine/engine.js';
import type { SorterIdentity } from '../../src/allocator/roles/custom-sorter.js';
import type { EngineName } from './contenders.js';
import type { Calibration, Machine } from './machine.js';
import type { Measurement, Outcome } from './measure-case.js';
import type { ContenderName, Scale, Size } from './problem.js';

/** One contender's run of one case. Times are in milliseconds. */
export interface RunRecord {
  readonly problem: string;
  readonly case: string;
  readonly size: Size;
  readonly contender: ContenderName;
  readonly engine: EngineName;
  readonly measurements: readonly Measurement[];
  readonly counters: EngineCounters | null;
  readonly startRssMb: number;
  readonly peakRssMb: number;
  readonly warnings: readonly string[];
}

/** A contender that is unavailable, with the reason. */
export interface Absence {
  readonly contender: ContenderName;
  readonly reason: string;
}

/** A case without figures: results differed, or a run failed or was interrupted. */
export interface Failure {
  readonly problem: string;
  readonly case: string;
  readonly reason: string;
}

export const INTERRUPTED = 'interrupted by';

/** Whether a signal has ended the run in this case. The cases before it are valid. */
export function isInterruption({ reason }: Failure): boolean {
  return reason.startsWith(INTERRUPTED);
}

/** The result of a budget; `ratio` is null if a figure is missing. */
export interface Verdict {
  readonly problem: string;
  readonly budget: string;
  readonly ratio: number | null;
  readonly range: readonly [low: number, high: number];
  readonly kept: boolean;
}

export interface BenchRecord {
  readonly schema: 1;
  readonly version: string;
  readonly commit: string;
  readonly node: string;
  readonly at: string;
  readonly scale: Scale;
  /** The cluster that the user has described; absent for the built-in problems. */
  readonly cluster?: unknown;
  /** The modules among the sorters of its cases; absent: none. */
  readonly sorters?: readonly SorterIdentity[];
  readonly machine: Machine;
  readonly calibration: { readonly before: Calibration; readonly after: Calibration };
  readonly runs: readonly RunRecord[];
  readonly absent: readonly Absence[];
  readonly failures: readonly Failure[];
  readonly verdicts: readonly Verdict[];
}

export function runRecord(
  place: Pick<RunRecord, 'problem' | 'case' | 'size' | 'contender' | 'engine'>,
  outcome: Outcome,
): RunRecord {
  const { measurements, counters, startRssMb, peakRssMb, warnings } = outcome;
  return { ...place, measurements, counters, startRssMb, peakRssMb, warnings };
}

type Check = (value: unknown) => boolean;

const text: Check = (value) => typeof value === 'string' && value !== '';
const number: Check = (value) => typeof value === 'number' && Number.isFinite(value) && value >= 0;
const orNull =
  (check: Check): Check =>
  (value) =>
    value === null || check(value);
const orAbsent =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);
const listOf =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check);
const oneOf =
  (...words: string[]): Check =>
  (value) =>
    typeof value === 'string' && words.includes(value);
const fields =
  (checks: Readonly<Record<string, Check>>): Check =>
  (value) =>
    faultsOf(value, checks).length === 0;
const valuesAre =
  (check: Check): Check =>
  (value) =>
    isObject(value) && Object.values(value).every(check);

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function faultsOf(value: unknown, checks: Readonly<Record<string, Check>>): string[] {
  if (!isObject(value)) return ['it is not an object'];
  const bad = Object.keys(checks).filter((name) => !checks[name]!(value[name]));
  const strange = Object.keys(value).filter((name) => !Object.hasOwn(checks, name));
  return [...bad.map((name) => `${name} is wrong or missing`), ...strange.map((name) => `${name} is unknown`)];
}

const CALIBRATION = fields({ sort500kMs: number, reads2500kMs: number, dependentReads250kMs: number });

const MEASUREMENT = fields({
  metric: text,
  by: oneOf('hand', 'tinybench'),
  count: number,
  min: number,
  median: number,
  p99: number,
  samples: listOf(number),
  processes: orAbsent(listOf(listOf(number))),
  isCold: orAbsent((value) => value === true),
  isLowerBound: orAbsent((value) => value === true),
});

const RUN: Readonly<Record<string, Check>> = {
  problem: text,
  case: text,
  size: valuesAre((value) => number(value) || text(value)),
  contender: text,
  engine: oneOf('native', 'typescript', 'none'),
  measurements: listOf(MEASUREMENT),
  counters: orNull(valuesAre(number)),
  startRssMb: number,
  peakRssMb: number,
  warnings: listOf(text),
};

const RECORD: Readonly<Record<string, Check>> = {
  schema: (value) => value === 1,
  version: text,
  commit: text,
  node: text,
  at: (value) => text(value) && !Number.isNaN(Date.parse(value as string)),
  scale: oneOf('tiny', 'quick', 'default'),
  cluster: orAbsent(isObject),
  sorters: orAbsent(listOf(fields({ name: text, sha256: text }))),
  machine: fields({ cpu: text, cpus: number, memoryMb: number, system: text }),
  calibration: fields({ before: CALIBRATION, after: CALIBRATION }),
  runs: listOf(fields(RUN)),
  absent: listOf(fields({ contender: text, reason: text })),
  failures: listOf(fields({ problem: text, case: text, reason: text })),
  verdicts: listOf(
    fields({
      problem: text,
      budget: text,
      ratio: orNull(number),
      range: listOf(number),
      kept: (value) => typeof value === 'boolean',
    }),
  ),
};

/** Validation errors of a record read from JSON, by field; empty if it is valid. */
export function recordFaults(value: unknown): string[] {
  const faults = faultsOf(value, RECORD);
  const runs = isObject(value) && Array.isArray(value['runs']) ? (value['runs'] as unknown[]) : [];
  return [...faults, ...runs.flatMap((run, i) => faultsOf(run, RUN).map((fault) => `runs[${i}]: ${fault}`))];
}
