/**
 * The files of this machine for a task, and their form in its description: a digest of the store. Only small files
 * that arrive alike either way are written into the description, and all files if the cluster has no store.
 */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { invalid, type MeteError } from '../../../../base/errors.js';
import { pathOf } from '../../../../base/file-names.js';
import { MIB } from '../../../../base/size.js';
import type { JobFile } from '../../../../protocol/messages/task-spec.js';
import type { PackedFile } from '../detached/package.js';
import { type FileSource, modeOf, readTree } from '../../../../framework/task/shell/local-tree.js';
import { END_OF_ARCHIVE, tarEntry } from '../../../../framework/task/shell/tar-stream.js';
import { skipOrThrow, type TreeEntry } from '../../../../framework/task/shell/tree-entry.js';
import type { StoreClient, StoreObstacle } from './store-client.js';

/** Without the store, the agent copies each file with processes of its own. */
const MAX_SINGLE_FILES = 100;
/** Larger files cannot fit into the description of a job, even compressed. */
export const MAX_EMBEDDED_BYTES = 16 * MIB;

const SMALL_FILES = 4;
const SMALL_BYTES = 4096;

/** Stands for a content until it is uploaded, so that a description can be validated before. */
export const PENDING_DIGEST = `sha256:${'0'.repeat(64)}`;

type SingleFile = PackedFile & Pick<TreeEntry, 'skip'>;

export interface LocalFiles {
  readonly entries: readonly TreeEntry[];
  /** For clusters without a store: only the regular files, with all links followed; null if they are too many. */
  singleFiles(): SingleFile[] | null;
  /** For the same clusters: the folders that no file creates. */
  emptyFolders(): TreeEntry[];
}

export function packed(path: string, name: string): PackedFile {
  const { size, mtimeMs, mode } = statSync(pathOf(path));
  return { name, path: resolve(path), bytes: size, mtimeMs, isExecutable: (mode & 0o100) !== 0 };
}

/** Throws MeteError INVALID_ARGUMENT. */
export function localFiles(sources: readonly FileSource[], print?: (text: string) => void): LocalFiles {
  // The sources may be listed several times.
  const printed = new Set<string>();
  const warn = (text: string): void => {
    if (!printed.has(text)) print?.(text);
    printed.add(text);
  };

  const singleFiles = (): SingleFile[] | null => {
    const files: SingleFile[] = [];
    for (const { kind, path, name, mode, bytes, mtimeMs = 0, skip } of readTree(sources, { keepsLinks: false, warn })) {
      if (kind === 'file') files.push({ name, path, bytes, mtimeMs, isExecutable: (mode & 0o100) !== 0, skip });
      if (files.length > MAX_SINGLE_FILES) return null;
    }
    return files;
  };
  const emptyFolders = (): TreeEntry[] => {
    const all = [...readTree(sources, { keepsLinks: false, warn })];
    const parents = new Set(all.map(({ name }) => dirname(name)));
    return all.filter(({ kind, name }) => kind === 'folder' && !parents.has(name));
  };
  return { entries: [...readTree(sources, { warn })], singleFiles, emptyFolders };
}

/** Adds files that mete has made or found itself. */
export function withFiles(local: LocalFiles, more: readonly PackedFile[]): LocalFiles {
  const added = more.map(({ name, path, bytes, isExecutable = false }): TreeEntry => {
    return { kind: 'file', name, path, bytes, mode: modeOf(isExecutable) };
  });
  const singleFiles = (): SingleFile[] | null => {
    const files = local.singleFiles()?.concat(more) ?? null;
    return files === null || files.length > MAX_SINGLE_FILES ? null : files;
  };
  return { ...local, entries: [...local.entries, ...added], singleFiles };
}

function readUnlessSkipped(file: SingleFile): Buffer | null {
  try {
    return readFileSync(pathOf(file.path));
  } catch (error) {
    skipOrThrow(file, error);
    return null;
  }
}

/** An item is a file, so folders travel in an archive. Its name differs from those of the job's other archives. */
function archiveOf(folders: readonly TreeEntry[]): JobFile[] {
  if (folders.length === 0) return [];

  const archive = Buffer.concat([...folders.flatMap((folder) => [...tarEntry(folder)]), END_OF_ARCHIVE]);
  const name = `.mete-folders-${createHash('sha256').update(archive).digest('hex').slice(0, 16)}.tar.gz`;
  return [{ name, base64: gzipSync(archive).toString('base64'), extract: true }];
}

/** The files as parts of a description; null if they are far too large or many. Agents extract no executable. */
export function embedded(local: LocalFiles, mayCompress = true): JobFile[] | null {
  const files = local.singleFiles();
  if (files === null || files.reduce((sum, { bytes }) => sum + bytes, 0) > MAX_EMBEDDED_BYTES) return null;

  const names = new Set(files.map(({ name }) => name));
  const items = files.flatMap((file): JobFile | [] => {
    const { name, isExecutable = false } = file;
    const bytes = readUnlessSkipped(file);
    if (bytes === null) return [];

    // An agent would unpack all of a `.tar.gz`.
    const isCompressible = !isExecutable && !name.endsWith('.tar') && !names.has(`${name}.gz`);
    if (mayCompress && bytes.length > SMALL_BYTES && isCompressible) {
      return { name: `${name}.gz`, base64: gzipSync(bytes).toString('base64'), extract: true };
    }

    const content = isUtf8(bytes) ? { text: bytes.toString() } : { base64: bytes.toString('base64') };
    return { name, ...content, ...(isExecutable ? { executable: true } : {}) };
  });
  return [...items, ...archiveOf(local.emptyFolders())];
}

/** Whether the files arrive in a description just as through the store, and sooner. */
export function areSmall({ entries }: Pick<LocalFiles, 'entries'>): boolean {
  const isPlain = ({ kind, name, mode, bytes }: TreeEntry): boolean =>
    kind === 'file' && bytes <= SMALL_BYTES && mode === modeOf((mode & 0o100) !== 0) && /^[ -~]{1,255}$/.test(name);
  // Only the store keeps the order of times.
  const hasOrder = entries.filter(({ mtimeMs }) => mtimeMs !== undefined).length > 1;
  return entries.length <= SMALL_FILES && entries.every(isPlain) && !hasOrder;
}

/** The name of a content in a description: that of its only file or folder, or `.` for the sandbox. */
export function nameOfContent({ entries }: LocalFiles): string {
  const top = entries[0]?.name ?? '';
  const isAlone = entries.every(({ name }) => name === top || name.startsWith(`${top}/`));
  return isAlone && /^[^\p{Cc}\p{Surrogate}]{1,255}$/u.test(top) ? top : '.';
}

/** The error for files that need the store. */
export function tooLarge({ entries }: Pick<LocalFiles, 'entries'>, { reason, hint }: StoreObstacle): MeteError {
  const [largest] = entries.toSorted((a, b) => b.bytes - a.bytes);
  const limit = `so a job has at most 256 KiB as JSON, with at most ${MAX_SINGLE_FILES} files`;
  return invalid('files', largest?.name, `${reason}, ${limit}`, hint);
}

/** The items of `files` in a description. Throws MeteError. */
export async function sendFiles(
  local: LocalFiles,
  store: Pick<StoreClient, 'obstacle' | 'upload'>,
): Promise<JobFile[]> {
  if (areSmall(local)) return embedded(local)!;

  const obstacle = await store.obstacle();
  if (obstacle === null) {
    const { id } = await store.upload(local.entries);
    return [{ name: nameOfContent(local), ...id }];
  }

  const files = embedded(local);
  if (files === null) throw tooLarge(local, obstacle);
  return files;
}
