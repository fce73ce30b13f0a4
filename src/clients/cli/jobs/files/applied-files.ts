/** The files of the jobs in a job file: local ones and those at URLs become contents of the store. */
import { join } from 'node:path';
import { invalid, MeteError } from '../../../../base/errors.js';
import { printableCell } from '../../../../base/printable.js';
import { hidePassword } from '../../../../base/url-passwords.js';
import type { ContentId } from '../../../../framework/task/shell/pack-content.js';
import { changedFields } from '../../../../jobs/core/changed-fields.js';
import { checkJob } from '../../../../jobs/core/check-job.js';
import type { LocalFile } from '../../../../jobs/files/job-file.js';
import { withTemporaryDirectory } from '../../../../platform/system/temporary-directory.js';
import type { JobSpec } from '../../../../protocol/messages/job.js';
import type { JobFile } from '../../../../protocol/messages/task-spec.js';
import {
  areSmall,
  embedded,
  type LocalFiles,
  localFiles,
  nameOfContent,
  PENDING_DIGEST,
  tooLarge,
} from './local-files.js';
import { modeOf } from '../../../../framework/task/shell/local-tree.js';
import { missingPackages } from '../../../../framework/task/shell/node-packages.js';
import type { TreeEntry } from '../../../../framework/task/shell/tree-entry.js';
import { contentIdOf, type StoreClient, type StoreObstacle } from './store-client.js';

/** A URL that only agents can reach must not hold the command up for long. */
const STALL_TIMEOUT_MS = 15_000;

/** The fields that the master fills in if a file lacks them. */
const FILLED_FIELDS: readonly string[] = ['user', 'count', 'hold', 'suspend'];

/** The local files for which an item of `files` stands until they are sent. */
const pending = new WeakMap<JobFile, LocalFiles>();

/** The items for a path of a job file, which is in `base`. Throws MeteError INVALID_ARGUMENT. */
export function readLocal(
  { path, name, executable, extract = false, beside }: LocalFile,
  base: string,
  warn?: SendOptions['warn'],
): JobFile[] {
  const read = (source: Pick<LocalFile, 'path' | 'name'>): LocalFiles =>
    localFiles([{ ...source, field: 'files', base, beside, executable: extract ? false : executable }], warn);

  // The agent extracts an item by its name, so each archive needs one.
  const whole = read({ path, ...(name === undefined ? {} : { name }) });
  const all = extract ? whole.entries.filter(({ kind }) => kind === 'file').map(read) : [whole];

  return all.map((local) => {
    const item = { name: nameOfContent(local), digest: PENDING_DIGEST, ...(extract ? { extract } : {}) };
    pending.set(item, local);
    return item;
  });
}

function embeddedItems(item: JobFile, local: LocalFiles): JobFile[] | null {
  const { extract = false } = item;
  return embedded(local, !extract)?.map((file) => (extract ? { ...file, extract } : file)) ?? null;
}

function contentKeyOf({ executable: _executable, ...file }: JobFile): string {
  return JSON.stringify(file);
}

/** The job with its local files in its description; null if they do not fit. */
function withEmbeddedFiles(spec: JobSpec): JobSpec | null {
  const files = spec.files?.map((item) => (pending.has(item) ? embeddedItems(item, pending.get(item)!) : [item]));
  if (files === undefined) return spec;
  if (files.includes(null)) return null;

  // Items may overlap, as `.` and `.env` do. The later one decides whether a file is executable.
  const byContent = files.flatMap((items) => items ?? []).map((file) => [contentKeyOf(file), file] as const);
  const whole = { ...spec, files: [...new Map(byContent).values()] };
  try {
    // The role of a volume may come later.
    checkJob({ role: 'any', ...whole });
    return whole;
  } catch (error) {
    if (error instanceof MeteError && ['job', 'files'].includes(error.field)) return null;
    throw error;
  }
}

/** The job for a cluster without a store. Throws MeteError INVALID_ARGUMENT. */
function withoutStore(spec: JobSpec, obstacle: StoreObstacle): JobSpec {
  const whole = withEmbeddedFiles(spec);
  if (whole !== null) return whole;

  const entries = spec.files?.flatMap((item) => pending.get(item)?.entries ?? []) ?? [];
  throw tooLarge({ entries }, obstacle);
}

/** For `--convert`, which has no master: files that do not fit into the job appear by their digests. */
export async function withOwnFiles(spec: JobSpec): Promise<JobSpec> {
  const whole = withEmbeddedFiles(spec);
  if (whole !== null) return whole;

  const all = spec.files?.flatMap((item) => pending.get(item)?.entries ?? []) ?? [];
  const files: JobFile[] = [];
  for (const item of spec.files ?? []) {
    const local = pending.get(item);
    files.push(local === undefined ? item : { ...item, ...(await contentIdOf(local.entries, all)) });
  }
  return { ...spec, files };
}

export interface SendOptions {
  readonly store: StoreClient;
  /** Only the digests are computed. */
  readonly isDryRun: boolean;
  /** The description that a job has now; null if it is new. */
  readonly currentSpec: (name: string) => Promise<JobSpec | null>;
  /** Throws MeteError if the master would deny the submission. */
  readonly checkPermitted: () => Promise<void>;
  readonly warn: (text: string) => void;
}

function isRemote({ url = '', digest }: JobFile): boolean {
  return digest === undefined && /^https?:/.test(url) && URL.canParse(url);
}

async function send(
  entries: readonly TreeEntry[],
  { store, isDryRun }: SendOptions,
  all = entries,
): Promise<ContentId> {
  return isDryRun ? contentIdOf(entries, all) : (await store.upload(entries, all)).id;
}

/** Stores the bytes that a URL has now. The client downloads them: the master must not request what users name. */
async function pinned(item: JobFile, current: JobSpec | null, options: SendOptions): Promise<JobFile> {
  const { name, url = '', executable = false } = item;
  const { download } = await import('../../../../containers/sandbox/download.js');
  const maxBytes = await options.store.quotaBytes();

  return withTemporaryDirectory('mete-url-', async (directory) => {
    const path = join(directory(), 'content');
    const limits = { maxBytes, stallTimeoutMs: STALL_TIMEOUT_MS, signal: new AbortController().signal };
    const bytes = await download(new URL(url), path, limits).catch((error: MeteError) => error);
    if (typeof bytes === 'number') {
      return {
        ...item,
        ...(await send([{ kind: 'file', name, path, bytes, mode: modeOf(executable) }], options)),
      };
    }

    // A passing fault must not become a version without its content.
    if (current?.files?.some((file) => file.url === url && file.digest !== undefined) === true) {
      throw invalid('url', url, `it cannot be downloaded: ${bytes.reason}`, 'check it, and apply the file again');
    }
    const effect = 'agents fetch it at each start, and a rollback does not restore it';
    options.warn(printableCell(`${hidePassword(url)} cannot be stored (${bytes.reason}): ${effect}`));
    return item;
  });
}

/** Whether the job is as a client without the store has submitted it. Its files moving there would run it again. */
function isUnchanged(spec: JobSpec, current: JobSpec | null): boolean {
  if (current === null || current.files?.some(({ digest }) => digest !== undefined) === true) return false;

  const whole = withEmbeddedFiles(spec);
  return whole !== null && changedFields(current, whole).every((field) => FILLED_FIELDS.includes(field));
}

/** Items may overlap, but one must not replace a file of another. Throws MeteError INVALID_ARGUMENT. */
function checkOverlaps(entries: readonly TreeEntry[]): void {
  const byName = new Map<string, TreeEntry>();

  for (const entry of entries) {
    const other = byName.get(entry.name) ?? entry;
    if (other.path !== entry.path && (other.kind !== 'folder' || entry.kind !== 'folder')) {
      throw invalid('files', entry.name, 'two files have this name in the sandbox', 'rename one of them');
    }
    byName.set(entry.name, entry);
  }
}

/** The job as the master takes it. Throws MeteError. */
export async function withSentFiles(spec: JobSpec, options: SendOptions): Promise<JobSpec> {
  const { files: items = [] } = spec;
  const entries = items.flatMap((item) => pending.get(item)?.entries ?? []);
  checkOverlaps(entries);

  const missing = missingPackages(entries);
  if (missing !== null) options.warn(missing);

  const small = areSmall({ entries }) && !items.some(isRemote) ? withEmbeddedFiles(spec) : null;
  if (small !== null) return small;

  const obstacle = await options.store.obstacle();
  if (obstacle !== null) return withoutStore(spec, obstacle);

  const current = await options.currentSpec(spec.name);
  if (isUnchanged(spec, current)) return withEmbeddedFiles(spec)!;

  if (!options.isDryRun) await options.checkPermitted();

  const files: JobFile[] = [];
  for (const item of items) {
    const local = pending.get(item);
    if (local !== undefined) files.push({ ...item, ...(await send(local.entries, options, entries)) });
    else files.push(isRemote(item) ? await pinned(item, current, options) : item);
  }
  return { ...spec, files };
}
