/**
 * The messages between framework and executor: `JobTask` is in `TaskInfo.data`, `TaskResult` in the `data` of
 * TASK_FINISHED, `TaskProgress` in executor messages. All three are encoded as msgpack. This file has their types and
 * validation.
 */
import { invalid, type MeteError } from '../base/errors.js';
import { type Fields, isObject } from '../base/fields.js';
import type { InputFile, OptionValue } from './definition.js';

/** Larger parts are uploaded to `resultUrl`; the status has only their SHA-256. */
export const INLINE_RESULT_BYTES = 64 * 1024;

/** The code of a module: one ES module, whose default export is its definition. */
export interface ModuleCode {
  readonly name: string;
  /** SHA-256 of the bundle in lower-case hex: its name in caches, verified before it is loaded. */
  readonly sha256: string;
  readonly bytes: number;
  /** Download URL. */
  readonly url: string;
}

/** An input of a piece. An agent reads the local file `path` if its size and modification time match. */
export interface TaskInput extends InputFile {
  /**
   * Download URL; supports Range. With `gzip+http://…` and `zstd+http://…` the module reads decompressed data, with
   * `utf-16le+http://…` and `utf-16be+http://…` UTF-8; executors without that feature reject the URL.
   */
  readonly url: string;
}

/** Conversions of inputs that executors can do while reading. */
const CONVERSIONS = ['gzip', 'zstd', 'utf-16le', 'utf-16be'] as const;
export type Conversion = (typeof CONVERSIONS)[number];

/** Splits the URL of an input into conversion and address. */
export function sourceOf(url: string): { readonly conversion: Conversion | undefined; readonly url: string } {
  const conversion = CONVERSIONS.find((kind) => url.startsWith(`${kind}+`));
  return { conversion, url: conversion === undefined ? url : url.slice(conversion.length + 1) };
}

export interface TaskLimits {
  /** Memory of the worker in MB. */
  readonly memoryMb: number;
  /** Timeout of the task; 0: none. */
  readonly timeoutMs: number;
}

export interface ModuleTask {
  readonly job: ModuleCode;
  readonly options: Readonly<Record<string, OptionValue>>;
  readonly piece: unknown;
  /** The inputs that the piece reads. */
  readonly inputs: readonly TaskInput[];
  /** Upload URL for a large part: PUT with the msgpack encoding as the body. */
  readonly resultUrl: string;
  readonly limits: TaskLimits;
  /**
   * TASK_RUNNING is sent only if the task still runs after this time, because the result has to wait for its
   * acknowledgement. Default: it is sent at the start. Older executors ignore this field.
   */
  readonly runningAfterMs?: number;
}

/** The result of a finished task: its part, or the reference to an uploaded part. `runMs` is the duration of `run`. */
export type TaskResult =
  | { readonly type: 'inline'; readonly part: unknown; readonly runMs: number }
  | { readonly type: 'stored'; readonly sha256: string; readonly bytes: number; readonly runMs: number };

/** Progress of a task in units of its piece. Best effort: sent periodically, not retried. */
export interface TaskProgress {
  readonly type: 'progress';
  readonly taskId: string;
  readonly doneUnits: number;
}

/** Validates a decoded task. Throws MeteError INVALID_ARGUMENT that names the field. */
export function checkModuleTask(value: unknown): ModuleTask {
  const task = fieldsOf(value, 'task.data');
  const job = fieldsOf(task['job'], 'job');
  demand(typeof job['name'] === 'string', 'job.name', job['name'], 'it is not a string');
  demand(isSha256(job['sha256']), 'job.sha256', job['sha256'], 'it is not a SHA-256 in lower-case hex');
  demand(isCount(job['bytes']), 'job.bytes', job['bytes'], 'it is not a size');
  demand(isHttp(job['url']), 'job.url', job['url'], 'it is not an http URL');
  demand(isHttp(task['resultUrl']), 'resultUrl', task['resultUrl'], 'it is not an http URL');
  const limits = fieldsOf(task['limits'], 'limits');
  demand(isAmount(limits['memoryMb']), 'limits.memoryMb', limits['memoryMb'], 'it is not a positive number');
  demand(isCount(limits['timeoutMs']), 'limits.timeoutMs', limits['timeoutMs'], 'it is not a non-negative integer');
  const { runningAfterMs = 0 } = task;
  demand(isCount(runningAfterMs), 'runningAfterMs', runningAfterMs, 'it is not a non-negative integer');
  fieldsOf(task['options'], 'options');
  const inputs = task['inputs'];
  if (!Array.isArray(inputs)) throw refusal('inputs', inputs, 'it is not a list');
  inputs.forEach(checkInput);
  return value as ModuleTask;
}

function checkInput(value: unknown, at: number): void {
  const input = fieldsOf(value, `inputs[${at}]`);
  demand(isCount(input['index']), `inputs[${at}].index`, input['index'], 'it is not a non-negative integer');
  demand(typeof input['path'] === 'string', `inputs[${at}].path`, input['path'], 'it is not a string');
  demand(isCount(input['bytes']), `inputs[${at}].bytes`, input['bytes'], 'it is not a size');
  demand(typeof input['mtimeMs'] === 'number', `inputs[${at}].mtimeMs`, input['mtimeMs'], 'it is not a number');
  const url = input['url'];
  demand(typeof url === 'string' && isHttp(sourceOf(url).url), `inputs[${at}].url`, url, 'it is not an http URL');
}

/** Validates a decoded result. Throws MeteError INVALID_ARGUMENT that names the field. */
export function checkTaskResult(value: unknown): TaskResult {
  const result = fieldsOf(value, 'status.data');
  demand(isDuration(result['runMs']), 'runMs', result['runMs'], 'it is not a duration in milliseconds');
  if (result['type'] === 'inline') {
    demand('part' in result, 'part', undefined, 'it is missing');
    return value as TaskResult;
  }
  demand(result['type'] === 'stored', 'type', result['type'], 'it is neither "inline" nor "stored"');
  demand(isSha256(result['sha256']), 'sha256', result['sha256'], 'it is not a SHA-256 in lower-case hex');
  demand(isCount(result['bytes']), 'bytes', result['bytes'], 'it is not a size');
  return value as TaskResult;
}

/** The progress in an executor message; null for other messages. */
export function asTaskProgress(value: unknown): TaskProgress | null {
  if (typeof value !== 'object' || value === null) return null;
  const fields = value as Fields;
  const doneUnits = fields['doneUnits'];
  const known = fields['type'] === 'progress' && typeof fields['taskId'] === 'string' && isDuration(doneUnits);
  return known ? (value as TaskProgress) : null;
}

function fieldsOf(value: unknown, field: string): Fields {
  if (isObject(value)) return value;
  throw refusal(field, value, 'it is not an object');
}

function demand(holds: boolean, field: string, value: unknown, reason: string): void {
  if (!holds) throw refusal(field, value, reason);
}

function refusal(field: string, value: unknown, reason: string): MeteError {
  return invalid(field, value, reason, 'use the same version of mete everywhere');
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function isAmount(value: unknown): boolean {
  return typeof value === 'number' && Number.isFinite(value) && value > 0;
}

function isDuration(value: unknown): boolean {
  return typeof value === 'number' && Number.isFinite(value) && value >= 0;
}

function isHttp(value: unknown): boolean {
  return typeof value === 'string' && /^https?:\/\//.test(value);
}

function isSha256(value: unknown): boolean {
  return typeof value === 'string' && /^[0-9a-f]{64}$/.test(value);
}
