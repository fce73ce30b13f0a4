/** The outcome of a module: statistics, and the result as text or file. */
import type { ErrorFacts } from '../../../base/error-facts.js';
import type { AnyModule, FinishInfo, Printed } from '../../../modules/definition.js';
import { invalid, MeteError } from '../../../base/errors.js';

export interface ModuleStats {
  readonly units: number;
  readonly unit: string;
  /** Tasks whose results were merged. The next fields count launched, failed and lost tasks. */
  readonly tasks: number;
  readonly launched: number;
  readonly failed: number;
  readonly lost: number;
  /** Agents that ran tasks. */
  readonly agents: number;
  /** From the start of `runJob` to its end. */
  readonly totalSeconds: number;
  /** From the first launch to the last result. */
  readonly runSeconds: number;
  /** From the first running task to the last result, which excludes the start of executors. */
  readonly workSeconds: number;
  /**
   * Latency from launch to TASK_RUNNING in milliseconds, for tasks whose executor was already running; null without
   * any.
   */
  readonly startMs: { readonly p50: number; readonly p99: number } | null;
  readonly mergeSeconds: number;
}

export interface FinishedModule {
  readonly status: 'finished';
  readonly stats: ModuleStats;
  readonly result: unknown;
  /** The result as printed. */
  print(): Iterable<string | Uint8Array>;
}

export type ModuleOutcome =
  | FinishedModule
  | { readonly status: 'cancelled'; readonly stats: ModuleStats; readonly reason: string }
  /** `unavailable`: no master was reachable; a retry may succeed. */
  | {
      readonly status: 'failed';
      readonly stats: ModuleStats;
      readonly unavailable: boolean;
      readonly reasons: readonly string[];
      /** Why a master has rejected the module. */
      readonly facts?: ErrorFacts;
    };

/**
 * Checks the return value of `format` or `file` and makes it iterable. Throws MeteError for other types; `by` names the
 * function of the module.
 */
export function piecesOf(printed: Printed, by: 'format' | 'file'): Iterable<string | Uint8Array> {
  if (typeof printed === 'string' || printed instanceof Uint8Array) return [printed];
  if (typeof (printed as Partial<Iterable<string>> | undefined)?.[Symbol.iterator] === 'function') return printed;
  const hint = 'return a string';
  throw invalid(`${by} of the module`, printed, 'it must return a string, bytes, or an iterable of them', hint);
}

/** The error for a function of a module that threw. `text` is what it threw, with the source file and line. */
export function threwError(by: 'split' | 'format', module: AnyModule, text: string, cause: unknown): MeteError {
  const detail = { value: module.name, reason: `it threw ${text}`, hint: 'fix the module', cause };
  return new MeteError('INVALID_ARGUMENT', { field: `${by} of the module`, ...detail });
}

/** The result as printed: formatted by the module's `format`, else as JSON. */
export function printResult(
  module: AnyModule,
  result: unknown,
  info: FinishInfo<never>,
): Iterable<string | Uint8Array> {
  if (module.format !== undefined) return piecesOf(module.format(result, info), 'format');
  return [`${JSON.stringify(result, jsonValue, 2) ?? String(result)}\n`];
}

/** JSON has no Maps, Sets or bigints, and writes {} for errors and regular expressions. */
function jsonValue(_key: string, value: unknown): unknown {
  if (value instanceof Map) return mapValue(value as Map<unknown, unknown>);
  if (value instanceof Set) return [...(value as Set<unknown>)];
  if (value instanceof Error || value instanceof RegExp) return String(value);
  return typeof value === 'bigint' ? value.toString() : value;
}

/** An object, or a list of pairs if keys are objects or collide as strings (1 and '1'). */
function mapValue(map: ReadonlyMap<unknown, unknown>): unknown {
  const keys = [...map.keys()];
  const isPlain = keys.every((key) => typeof key !== 'object' || key === null);
  return isPlain && new Set(keys.map(String)).size === map.size ? Object.fromEntries(map) : [...map];
}

/** The result as the file of `--out` has it. */
export function fileOfResult(
  module: AnyModule,
  result: unknown,
  info: FinishInfo<never>,
): Iterable<string | Uint8Array> {
  return module.file === undefined ? printResult(module, result, info) : piecesOf(module.file(result, info), 'file');
}
