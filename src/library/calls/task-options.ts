/** Turns the options of `run`, `map` and `exec` into the template of a task. */
import { existsSync } from 'node:fs';
import { parseDuration, printDuration } from '../../base/duration.js';
import { invalid, MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { shapeFault, taskFault } from '../../framework/task/core/check-task.js';
import { DEFAULT_RESOURCES, type TaskTemplate } from '../../framework/task/core/template.js';
import { COMMAND_FIELDS, TASK_FIELDS, taskSpec } from '../../protocol/messages/task-spec.js';
import { nodeOf } from '../../protocol/schema/shape.js';
import type { TaskOptions } from './cluster-types.js';

const NOT_OPTIONS: readonly string[] = [...COMMAND_FIELDS, 'timeout'];

/** The options that are fields of a task as they are. */
export const TASK_OPTIONS: readonly string[] = Object.keys(TASK_FIELDS).filter((name) => !NOT_OPTIONS.includes(name));

/** The options of `run`, `map` and `exec`. */
export const COMMON_OPTIONS = [
  ...TASK_OPTIONS,
  'cpus',
  'memMb',
  'timeout',
  'environment',
  'signal',
  'onOutput',
  'files',
];
export const EXEC_OPTIONS = [...COMMON_OPTIONS, 'image'];

/** `process.env`, and objects without a prototype or from another realm, as plain objects. */
function plain(value: unknown): unknown {
  if (Object.prototype.toString.call(value) !== '[object Object]') return value;
  return Object.fromEntries(Object.entries(value as object).filter(([, inner]) => inner !== undefined));
}

/** The options as they are now, for work that starts later: the caller may reuse its object. */
export function copyOfOptions<T extends object>(options: T): T {
  if (typeof options !== 'object' || options === null) return options;
  const copy = { ...options } as Record<string, unknown>;
  for (const name of [...TASK_OPTIONS, 'environment', 'files']) {
    // What cannot be copied is invalid, and refused later.
    if (typeof copy[name] === 'object') copy[name] = orElse(() => structuredClone(plain(copy[name])), copy[name]);
  }
  return copy as T;
}

/** Checks the option `files`. Throws MeteError INVALID_ARGUMENT. */
export function checkPaths(paths: unknown): void {
  if (!Array.isArray(paths)) throw invalid('files', paths, 'it is not a list', "write ['input.txt']");

  for (const path of paths) {
    if (typeof path !== 'string' || !existsSync(path))
      throw invalid('files', path, 'it is not a file or folder', 'check the path');
  }
}

function positive(field: string, value: number): number {
  if (typeof value === 'number' && value > 0 && Number.isFinite(value)) return value;
  throw invalid(field, value, 'it is not a positive number', `give ${field}, such as 1`);
}

/** 0: none. */
export function durationMsOf(field: string, value: number | string = 0): number {
  const ms = typeof value === 'string' ? parseDuration(value) : value;
  if (ms !== null && Number.isFinite(ms) && ms >= 0) return Math.ceil(ms);
  throw invalid(field, value, 'it is not a duration', "give milliseconds, or text such as '2m'");
}

/** `role`: that of the connection. Throws MeteError INVALID_ARGUMENT. */
export function templateOf(options: TaskOptions, role = '*'): TaskTemplate {
  const given = Object.entries(options)
    .filter(([name, value]) => value !== undefined && TASK_OPTIONS.includes(name))
    .map(([name, value]) => [name, plain(value)] as const);
  const { resources, environment, env } = options;
  const { cpus = resources?.['cpus'] ?? DEFAULT_RESOURCES.cpus, memMb = resources?.['mem'] ?? DEFAULT_RESOURCES.mem } =
    options;
  const amounts = { ...resources, cpus: positive('cpus', cpus), mem: positive('memMb', memMb) };
  const variables = environment === undefined ? {} : { env: plain({ ...environment, ...env }) };
  const template = { role, ...Object.fromEntries(given), ...variables, resources: amounts } as TaskTemplate;
  const found = shapeFault(nodeOf(taskSpec), template) ?? taskFault(template);
  if (found !== null) throw new MeteError('INVALID_ARGUMENT', found);
  const timeoutMs = durationMsOf('timeout', options.timeout);
  return timeoutMs === 0 ? template : { ...template, timeout: printDuration(timeoutMs) };
}
