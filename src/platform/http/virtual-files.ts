/**
 * Files served over HTTP under virtual paths: the log file and sandboxes. A virtual path maps to a real file or
 * directory; other files of the machine are not accessible. Texts are those of Mesos' files process.
 */
import { constants } from 'node:fs';
import { type FileHandle, lstat, open, readdir, readlink, realpath } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { nameOf, pathOf, quoteName, REPLACEMENT, shownAs, unquoteName } from '../../base/file-names.js';
import type { FileInfo } from '../../protocol/messages/operator-shapes.js';
import { FileThread } from '../system/file-thread.js';
import { pathOfOpenFile } from '../system/system.js';

/** Maximum bytes per read: sixteen pages, as in Mesos. */
const MAX_READ_BYTES = 16 * 4096;
/** Files of a directory that are examined at a time. */
const BATCH = 256;

/** An error with its HTTP status. */
export class FileRefusal extends Error {
  constructor(
    readonly status: 400 | 404 | 503,
    text: string,
  ) {
    super(text);
  }
}

/** A virtual path and its real path. */
export type Root = readonly [virtual: string, real: string];

/** The accessible files and directories. */
export interface Roots {
  /** The root that contains an absolute virtual path. */
  find(path: string): Root | null;
  /** All of them. */
  all(): Iterable<Root>;
  /** Directories outside of a root to which its symlinks may lead, by its real path; absent: none. */
  linkedFrom?(real: string): Iterable<string>;
  /** Rejects if the disk of a root does not respond; absent: the roots are on a local disk. */
  probe?(real: string): Promise<void>;
}

/** A fixed set of roots. */
export function fixedRoots(roots: ReadonlyMap<string, string>): Roots {
  const disk = new FileThread();
  return {
    probe: (real) => disk.call('probe', real),
    find: (path) => [...roots].find(([virtual]) => path === virtual || path.startsWith(`${virtual}/`)) ?? null,
    all: () => roots,
  };
}

export interface VirtualFiles {
  readonly roots: Roots;
  /** Lists a directory; empty for a file. Throws FileRefusal. */
  list(path: string): Promise<FileInfo[]>;
  /** The same in parts, since a directory may have very many files. */
  listParts(path: string): Promise<AsyncIterable<readonly FileInfo[]>>;
  /** Reads at most 64 KiB of a file; empty beyond its end. Throws FileRefusal. */
  read(path: string, offset: number, length?: number): Promise<{ size: number; data: Uint8Array }>;
  /** Opens a file for download; the caller must close it. Throws FileRefusal, also for a directory. */
  open(path: string): Promise<FileHandle>;
}

/** O_NONBLOCK: opening a named pipe would block without a writer. */
const FLAGS = constants.O_RDONLY | constants.O_NONBLOCK;

/** Normalizes a virtual path: leading slash, without empty and `.` segments. `..` stays. */
export function cleanPath(path: string): string {
  return `/${path
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .join('/')}`;
}

/** An open file, and a path that leads to it. */
interface Entered {
  readonly file: FileHandle;
  readonly real: string;
}

export function createFiles(roots: Roots): VirtualFiles {
  const resolve = async (path: string): Promise<{ found: string; places: readonly string[] }> => {
    const clean = cleanPath(path);
    const [virtual, real] = roots.find(clean) ?? notFound();
    await roots.probe?.(real).catch(unavailable);
    const wanted = await withNames(real, clean.slice(virtual.length)).catch(() => notFound());
    const found = await realOf(wanted).catch(() => notFound());
    const root = await realpath(real).catch(() => notFound());
    const linked = [...(roots.linkedFrom?.(real) ?? [])].map((place) => realpath(place).catch(() => root));
    const places = [root, ...(await Promise.all(linked))];
    return isWithin(found, places) ? { found, places } : outside();
  };
  /** Checks the location after opening, because a task could replace the path by a symlink after `resolve`. */
  const enter = async (path: string): Promise<Entered> => {
    const { found, places } = await resolve(path);
    const file = await open(pathOf(found), FLAGS).catch(() => notFound());
    const real = pathOfOpenFile(file.fd, found);
    const place = await readlink(pathOf(real), 'buffer').then(nameOf, () => found);
    if (isWithin(place, places)) return { file, real };
    await file.close();
    return outside();
  };
  const enterFile = async (path: string, verb: 'read' | 'download'): Promise<{ file: FileHandle; size: number }> => {
    const { file } = await enter(path);
    const stat = await file.stat();
    if (stat.isFile()) return { file, size: stat.size };
    await file.close();
    throw new FileRefusal(400, `Cannot ${verb} ${stat.isDirectory() ? 'a directory' : 'a special file'}.\n`);
  };
  const listParts = async (path: string): Promise<AsyncIterable<readonly FileInfo[]>> => {
    const { places } = await resolve(path);
    return partsOf(await enter(path), path, places);
  };
  return {
    roots,
    open: async (path) => (await enterFile(path, 'download')).file,
    async list(path) {
      const infos: FileInfo[] = [];
      for await (const part of await listParts(path)) infos.push(...part);
      return infos;
    },
    listParts,
    async read(path, offset, length) {
      if (offset < 0) throw new FileRefusal(400, `Negative offset provided: ${offset}.\n`);
      const { file, size } = await enterFile(path, 'read');
      try {
        const wanted = Math.min(length ?? Infinity, MAX_READ_BYTES, Math.max(0, size - offset));
        const buffer = Buffer.alloc(wanted);
        const { bytesRead } = await file.read(buffer, 0, wanted, offset);
        return { size, data: buffer.subarray(0, bytesRead) };
      } finally {
        await file.close();
      }
    },
  };
}

/** Describes the files of an open directory, and closes it. */
async function* partsOf(
  { file: directory, real }: Entered,
  path: string,
  places: readonly string[],
): AsyncGenerator<readonly FileInfo[], undefined> {
  try {
    const names = await namesIn(real).catch(() => [] as string[]);
    names.sort();
    for (let at = 0; at < names.length; at += BATCH) {
      const batch = names.slice(at, at + BATCH).map((name) => {
        return infoOf(join(real, name), join(path, quoteName(name)), places);
      });
      yield (await Promise.all(batch)).filter((info) => info !== null);
    }
  } finally {
    await directory.close();
  }
}

async function namesIn(directory: string): Promise<string[]> {
  return (await readdir(pathOf(directory), 'buffer')).map(nameOf);
}

async function realOf(path: string): Promise<string> {
  return nameOf(await realpath(pathOf(path), 'buffer'));
}

/** The path of a file below a directory. A name that is not UTF-8 is also found as a terminal shows it. */
async function withNames(directory: string, shown: string): Promise<string> {
  if (!shown.includes(REPLACEMENT)) return join(directory, shown);
  let path = directory;
  for (const part of unquoteName(shown).split('/')) {
    const names = part.includes(REPLACEMENT) ? await namesIn(path) : [part];
    path = join(path, names.includes(part) ? part : (names.find((name) => shownAs(name) === part) ?? part));
  }
  return path;
}

function isWithin(path: string, places: readonly string[]): boolean {
  return places.some((place) => path === place || path.startsWith(`${place}${sep}`));
}

function outside(): never {
  throw new FileRefusal(400, 'Resolved path is inaccessible.\n');
}

function unavailable({ message }: Error): never {
  throw new FileRefusal(503, `Cannot read the file: ${message}.\n`);
}

function notFound(): never {
  throw new FileRefusal(404, '404 Not Found.');
}

/** Describes a file; a symlink as its target, as in Mesos, if that is accessible. */
async function infoOf(real: string, virtual: string, places: readonly string[]): Promise<FileInfo | null> {
  const own = await lstat(pathOf(real)).catch(() => null);
  if (own === null) return null;
  const target = own.isSymbolicLink() ? await realOf(real).catch(() => null) : null;
  const stat = target !== null && isWithin(target, places) ? await lstat(pathOf(target)).catch(() => own) : own;
  const { nlink, size, mtimeMs, mode, uid, gid } = stat;
  return { path: virtual, nlink, size, mtimeMs: Math.floor(mtimeMs), mode, uid: String(uid), gid: String(gid) };
}
