/** Reads a job file: mete's own, or one of Marathon or Chronos. It has one job, or a list. */
import { createReadStream } from 'node:fs';
import { dirname } from 'node:path';
import { invalid, MeteError } from '../../base/errors.js';
import { isObject } from '../../base/fields.js';
import { printableCell } from '../../base/printable.js';
import { MIB } from '../../base/size.js';
import { decodeText } from '../../base/text-decoder.js';
import { unpackerOf } from '../../containers/sandbox/unpackers.js';
import { type JobSpec, jobSpec } from '../../protocol/messages/job.js';
import type { JobFile } from '../../protocol/messages/task-spec.js';
import { nodeOf } from '../../protocol/schema/shape.js';
import { checkJob } from '../core/check-job.js';
import { chronosJobs, isChronos } from './chronos.js';
import { Fields, type Remark } from './foreign-fields.js';
import { isMarathon, marathonJobs } from './marathon.js';

const STANDARD_INPUT = '-';
const MAX_BYTES = 32 * MIB;
const NO_ARCHIVE =
  'it needs a file that is not `executable`, with a `name` that ends in .tar, .tgz, .gz, .zip, .tar.bz2 or .tar.xz';

export interface JobFileContent {
  readonly jobs: readonly JobSpec[];
  readonly remarks: readonly Remark[];
}

/** An item of `files` that names a file or directory of this machine. */
export interface LocalFile extends Partial<Pick<JobFile, 'name' | 'executable' | 'extract'>> {
  readonly path: string;
  /** The paths of all such items of the job. */
  readonly beside?: readonly string[];
}

/** Reads local files; a relative path begins in `directory`. Throws MeteError INVALID_ARGUMENT. */
export type EmbedFiles = (local: LocalFile, directory: string) => JobFile[];

interface Origin {
  /** The role that the caller gives to jobs that name none. */
  readonly role?: string | undefined;
  readonly placeOf?: (field: string) => string;
  readonly embed?: (local: LocalFile) => JobFile[];
}

async function readBytes(path: string): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    const stream: AsyncIterable<Buffer> = path === STANDARD_INPUT ? process.stdin : createReadStream(path);
    for await (const chunk of stream) {
      chunks.push(chunk);
      length += chunk.length;
      if (length > MAX_BYTES) break;
    }
  } catch (error) {
    throw invalid('file', path, (error as Error).message, 'give the path of a job file');
  }
  if (length > MAX_BYTES) throw invalid('file', path, `it is larger than ${MAX_BYTES / MIB} MiB`, 'split it');
  return Buffer.concat(chunks);
}

/** Null if the item has its content or URL. */
function localFileIn(item: unknown, field: string): LocalFile | null {
  if (typeof item === 'string') return { path: item };
  if (!isObject(item) || !Object.hasOwn(item, 'path')) return null;
  const types = { path: 'string', name: 'string', executable: 'boolean', extract: 'boolean' };
  for (const [name, value] of Object.entries(item)) {
    if (Object.entries(types).some(([known, type]) => known === name && type === typeof value)) continue;
    const hint = 'give `path` and `name` as text, `executable` and `extract` as true or false, and nothing else';
    throw invalid(`${field}.${name}`, value, 'it does not describe a local file', hint);
  }
  return item as unknown as LocalFile;
}

/** Whether an item asks for an extraction, which none of the files that it stands for gets. */
function extractsNothing(item: unknown, files: readonly unknown[]): boolean {
  const isExtracted = (file: unknown): boolean => isObject(file) && unpackerOf(file, String(file['name'])) !== null;
  return isObject(item) && item['extract'] === true && !files.some(isExtracted);
}

/** A job in mete's format as the master takes it: with the content of local files, and without `$schema`. */
function ownJob(item: unknown, { embed }: Origin, ignore: (field: string, reason: string) => void): unknown {
  if (!isObject(item)) throw invalid('job', item, 'it is not an object', 'docs/run/job-files.md has an example');
  const { $schema: _schema, ...job } = item;
  if (Object.hasOwn(job, 'jobs')) {
    throw invalid('field', 'jobs', 'a job file has no such field', 'write the list of jobs alone, without `jobs:`');
  }
  if (embed === undefined || !Array.isArray(job['files'])) return job;

  const locals = job['files'].map((file: unknown, i) => localFileIn(file, `files[${i}]`));
  const beside = locals.flatMap((local) => local?.path ?? []);
  const files = job['files'].flatMap((file: unknown, i) => {
    const local = locals[i] ?? null;
    try {
      const items = local === null ? [file] : embed({ ...local, beside });
      if (extractsNothing(file, items)) ignore(`files[${i}].extract`, NO_ARCHIVE);
      return items;
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
      throw invalid(`files[${i}]`, local?.path, error.reason, `${error.hint}; paths are relative to the job file`);
    }
  });
  return { ...job, files };
}

/** A volume needs a role, which the job may get later. */
function checkInRole(job: unknown, { role = '' }: Origin): JobSpec {
  if (role === '' || !isObject(job) || 'role' in job || !('volume' in job)) return checkJob(job);
  const { role: _later, ...spec } = checkJob({ ...job, role });
  return spec;
}

/** Runs `work`. Its errors get the place of their field below `at`, and the name of `job`. */
function located<T>(work: () => T, { placeOf }: Origin, at: string, job?: unknown): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    const { field, value, reason, hint } = error;
    const name = isObject(job) && field !== 'name' ? job['name'] : undefined;
    const where = [
      ...(placeOf === undefined ? [] : [`at ${placeOf(`${at}.${field}`)}`]),
      ...(typeof name === 'string' ? [`in job ${printableCell(name.slice(0, 63))}`] : []),
    ].join(' ');
    throw where === '' ? error : new MeteError(error.code, { field, value, reason: `${where}: ${reason}`, hint });
  }
}

/** The jobs in the value of a file. Throws MeteError INVALID_ARGUMENT. */
export function jobsIn(value: unknown, nowMs: number, origin: Origin = {}): JobFileContent {
  const remarks: Remark[] = [];
  const names = new Set<string>();
  const check = (job: unknown): JobSpec => {
    const spec = checkInRole(job, origin);
    if (names.has(spec.name)) throw invalid('name', spec.name, 'two jobs have this name', 'use different names');
    names.add(spec.name);
    return spec;
  };
  const isList = Array.isArray(value);
  const items: readonly unknown[] = isList ? value : [value];
  const jobs = items.flatMap((item, i) => {
    const at = isList ? `[${i}]` : '';
    if (!isMarathon(item) && !isChronos(item)) {
      const ignore = (field: string, reason: string): void =>
        void remarks.push({ kind: 'ignored', field: isList ? `${at}.${field}` : field, reason });
      return [located(() => check(ownJob(item, origin, ignore)), origin, at, isList ? item : undefined)];
    }
    const fields = new Fields(item, at, remarks);
    const converted = located(() => (isMarathon(item) ? marathonJobs(fields) : chronosJobs(fields, nowMs)), origin, '');
    return converted.map((job) => located(() => check(job), origin, at, job));
  });
  return { jobs, remarks };
}

/** `-` is standard input. Throws MeteError INVALID_ARGUMENT. */
export async function readJobFile(path: string, embedFiles: EmbedFiles, role?: string): Promise<JobFileContent> {
  const text = decodeText(await readBytes(path), { field: 'file', value: path });
  // Other commands share a bundle with this one, and should not load the YAML parser.
  const { parseJobText } = await import('./job-syntax.js');
  const { value, placeOf } = parseJobText(path, text, nodeOf(jobSpec));
  return jobsIn(value, Date.now(), { role, placeOf, embed: (local) => embedFiles(local, dirname(path)) });
}
