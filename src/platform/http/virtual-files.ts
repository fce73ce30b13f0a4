/**
 * Files served over HTTP under virtual paths: the log file and sandboxes. A virtual path maps to a real file or
 * directory; other files of the machine are not accessible. Texts are those of Mesos' files process.
 */
import { constants, type Stats } from 'node:fs';
import { type FileHandle, lstat, open, readdir, readlink, realpath } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { nameOf, pathOf, quoteName, REPLACEMENT, shownAs, unquoteName } from '../../base/file-names.js';
import type { FileInfo } from '../../protocol/messages/operator-shapes.js';
import { FileThread } from '../system/file-thread.js';
import { pathOfOpenFile } from '../system/system.js';
import type { FolderView } from './folder-view.js';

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
  /** A view of a root, by its path without links; absent: its files are at their paths. */
  viewOf?(root: string): FolderView | undefined;
  /** Called when a file of a root is read, with the path of the root without links. */
  noteRead?(root: string, file?: FileHandle): void;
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
  /** A text that is equal for all paths that lead to the same directory. Throws FileRefusal. */
  identify(path: string): Promise<string>;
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

const PLAIN_VIEW: FolderView = {
  isStale: false,
  resolve: (path) => realpath(pathOf(path), 'buffer').then(nameOf),
  locate: (path) => Promise.resolve(path),
  namesIn: (_path, own) => Promise.resolve(own),
  close: () => undefined,
};

interface Entered {
  readonly file: FileHandle;
  /** A path that leads to the open file. */
  readonly real: string;
  /** Its path in the view, without links. */
  readonly found: string;
  readonly view: FolderView;
  /** Where links may lead. */
  readonly places: readonly string[];
}

/** Checks the location after opening, too, because a task could replace the path by a symlink after `resolve`. */
async function openIn(view: FolderView, places: readonly string[], wanted: string): Promise<Entered> {
  const found = await view.resolve(wanted).catch(refuse);
  if (!isWithin(found, places)) outside();

  const stored = await view.locate(found);
  const file = await open(pathOf(stored), FLAGS).catch(refuse);
  const real = pathOfOpenFile(file.fd, stored);
  const place = await readlink(pathOf(real), 'buffer').then(nameOf, () => stored);
  if (place === stored || isWithin(place, places)) return { file, real, found, view, places };

  await file.close();
  return outside();
}

export function createFiles(roots: Roots): VirtualFiles {
  /** Opens and examines a path, again if its files move meanwhile. The caller closes the file. */
  const enter = async <T>(path: string, examine: (entered: Entered) => Promise<T>): Promise<[FileHandle, T]> => {
    const clean = cleanPath(path);
    const [virtual, real] = roots.find(clean) ?? notFound();
    await roots.probe?.(real).catch(unavailable);
    const root = await realpath(real).catch(refuse);
    const linked = [...(roots.linkedFrom?.(real) ?? [])].map((place) => realpath(place).catch(() => root));
    const places = [root, ...(await Promise.all(linked))];
    const wanted = await withNames(root, clean.slice(virtual.length));

    for (;;) {
      const view = roots.viewOf?.(root) ?? PLAIN_VIEW;
      let entered: Entered | undefined;
      let isKept = false;
      try {
        entered = await openIn(view, places, wanted);
        roots.noteRead?.(root, entered.file);
        const result = await examine(entered);
        isKept = !view.isStale;
        if (isKept) return [entered.file, result];
      } catch (error) {
        if (!view.isStale) throw error;
      } finally {
        view.close(entered?.found);
        if (!isKept) await entered?.file.close();
      }
    }
  };
  const enterFile = async (path: string, verb: 'read' | 'download'): Promise<{ file: FileHandle; size: number }> => {
    const [file, stat] = await enter(path, (entered) => entered.file.stat());
    if (stat.isFile()) return { file, size: stat.size };
    await file.close();
    throw new FileRefusal(400, `Cannot ${verb} ${stat.isDirectory() ? 'a directory' : 'a special file'}.\n`);
  };
  const inDirectory = async <T>(path: string, examine: (entered: Entered) => Promise<T>): Promise<T> => {
    const [file, result] = await enter(path, examine);
    await file.close();
    return result;
  };
  const partsOf = async function* (path: string, names: readonly string[]): AsyncGenerator<readonly FileInfo[]> {
    for (let at = 0; at < names.length; at += BATCH) {
      const batch = names.slice(at, at + BATCH);
      const infos = await inDirectory(path, (entered) => Promise.all(batch.map((name) => infoOf(entered, path, name))));
      yield infos.filter((info) => info !== null);
    }
  };
  const listParts = async (path: string): Promise<AsyncIterable<readonly FileInfo[]>> => {
    const names = await inDirectory(path, async ({ view, found, real }) => view.namesIn(found, await namesIn(real)));
    return partsOf(path, names.toSorted());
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
    identify: (path) => inDirectory(path, ({ found }) => Promise.resolve(found)),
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

async function namesIn(directory: string): Promise<string[]> {
  const none = (error: Error): Buffer[] => (isFault(error) ? unavailable(error) : []);
  return (await readdir(pathOf(directory), 'buffer').catch(none)).map(nameOf);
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

/** Whether the disk or this process has failed, so that the error says nothing about the file. */
function isFault(error: Error): boolean {
  return ['EIO', 'EMFILE', 'ENFILE', 'ENOMEM'].includes((error as NodeJS.ErrnoException).code ?? '');
}

function refuse(error: Error): never {
  return isFault(error) ? unavailable(error) : notFound();
}

function notFound(): never {
  throw new FileRefusal(404, '404 Not Found.');
}

/** Describes a file; a symlink as its target, as in Mesos, if that is accessible. */
async function infoOf({ real, found, view, places }: Entered, parent: string, name: string): Promise<FileInfo | null> {
  const statOf = (file: string): Promise<Stats | null> => lstat(pathOf(file)).catch(() => null);
  const virtual = join(parent, quoteName(name));
  const path = join(found, name);
  const stored = await view.locate(path);

  // A file on a failing disk stays in the list. Otherwise a download of its folder would look complete.
  const own = await lstat(pathOf(stored === path ? join(real, name) : stored)).catch((error: Error) => error);
  if (own instanceof Error) return isFault(own) ? { path: virtual, mode: constants.S_IFREG } : null;

  const target = own.isSymbolicLink() ? await view.resolve(path).catch(() => null) : null;
  const stat = (target !== null && isWithin(target, places) ? await statOf(await view.locate(target)) : null) ?? own;
  const { nlink, size, mtimeMs, mode, uid, gid } = stat;
  return { path: virtual, nlink, size, mtimeMs: Math.floor(mtimeMs), mode, uid: String(uid), gid: String(gid) };
}
