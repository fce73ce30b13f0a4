/** Reads a job file: mete's own, or one of Marathon or Chronos. It has one job, or a list. */
import { closeSync, openSync, readSync } from 'node:fs';
import { MeteError } from '../../base/errors.js';
import { MIB } from '../../base/size.js';
import { decodeText } from '../../base/text-decoder.js';
import { printableCell } from '../../clients/columns/spreadsheet.js';
import { checkJob } from '../core/check-job.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { chronosJobs, isChronos } from './chronos.js';
import { Fields, isObject, type Remark } from './foreign-fields.js';
import { isMarathon, marathonJobs } from './marathon.js';

const STANDARD_INPUT = '-';
const MAX_BYTES = 32 * MIB;

export interface JobFileContent {
  readonly jobs: readonly JobSpec[];
  readonly remarks: readonly Remark[];
}

function invalidFile(path: string, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field: 'file', value: path, reason, hint, cause });
}

function readBytes(path: string): Uint8Array {
  const bytes = Buffer.allocUnsafe(MAX_BYTES + 1);
  let length = 0;
  try {
    const file = path === STANDARD_INPUT ? 0 : openSync(path, 'r');
    try {
      for (let more = 1; more > 0; length += more) more = readSync(file, bytes, length, bytes.length - length, null);
    } finally {
      if (file !== 0) closeSync(file);
    }
  } catch (cause) {
    throw invalidFile(path, (cause as Error).message, 'give the path of a job file', cause);
  }
  if (length > MAX_BYTES) throw invalidFile(path, `it is larger than ${MAX_BYTES / MIB} MiB`, 'split it');
  return bytes.subarray(0, length);
}

/** Errors name the job if there may be several, or if its fields are not those of the file. */
function checkNamed(job: unknown, isNamed: boolean): JobSpec {
  try {
    return checkJob(job);
  } catch (error) {
    const name = isObject(job) ? job['name'] : undefined;
    if (!(error instanceof MeteError) || !isNamed || typeof name !== 'string' || error.field === 'name') throw error;
    const { field, value, reason, hint } = error;
    throw new MeteError(error.code, { field, value, reason: `in job ${name.slice(0, 63)}: ${reason}`, hint });
  }
}

/** The jobs in the JSON of a file. Throws MeteError INVALID_ARGUMENT. */
export function jobsIn(value: unknown, nowMs: number): JobFileContent {
  const remarks: Remark[] = [];
  const isList = Array.isArray(value);
  const items: readonly unknown[] = isList ? value : [value];
  const jobs = items.flatMap((item, i) => {
    if (!isMarathon(item) && !isChronos(item)) return [checkNamed(item, isList)];
    const fields = new Fields(item, isList ? `[${i}]` : '', remarks);
    return (isMarathon(item) ? marathonJobs(fields) : chronosJobs(fields, nowMs)).map((job) => checkNamed(job, true));
  });
  return { jobs, remarks };
}

/** `-` is standard input. Throws MeteError INVALID_ARGUMENT. */
export function readJobFile(path: string): JobFileContent {
  const text = decodeText(readBytes(path), { field: 'file', value: path });
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    const reason = `it is not JSON: ${printableCell((cause as Error).message)}`;
    throw invalidFile(path, reason, 'docs/run/services.md has an example', cause);
  }
  const content = jobsIn(value, Date.now());
  const names = new Set<string>();
  for (const { name } of content.jobs) {
    if (names.has(name)) throw invalidFile(path, `it has two jobs called ${name}`, 'use different names');
    names.add(name);
  }
  return content;
}
