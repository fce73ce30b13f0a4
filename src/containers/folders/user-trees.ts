/**
 * Reads, links, copies and removes trees that belong to the user of a task. This process may be root, and that user may
 * replace any folder by a link meanwhile. So each folder is opened without following links, and its entries are reached
 * through the descriptor. New trees are built where only the agent has access.
 *
 * The calls are synchronous, because the thread pool costs more than they do. Long work pauses for the event loop.
 */
import * as fs from 'node:fs';
import { copyFile, unlink } from 'node:fs/promises';
import { nameOf, pathOf, REPLACEMENT } from '../../base/file-names.js';
import { MIB } from '../../base/size.js';
import { pause, SLICE_MS } from '../../platform/http/time-slices.js';
import { pathOfOpenFile } from '../../platform/system/system.js';

const { COPYFILE_FICLONE, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, S_IRWXU } = fs.constants;

/** Larger files are copied and removed in the thread pool. */
const SYNC_BYTES = MIB;

let resumedMs = 0;

export async function pauseIfDue(): Promise<void> {
  if (performance.now() - resumedMs < SLICE_MS) return;

  await pause();
  resumedMs = performance.now();
}

type Work<T> = (opened: string, descriptor: number) => T | Promise<T>;

export async function withOpen<T>(path: string, flags: number, work: Work<T>): Promise<T> {
  const descriptor = fs.openSync(pathOf(path), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | flags);
  try {
    return await work(pathOfOpenFile(descriptor, path), descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}

/** Opens the folder `name`, such as `/a/b`, below `root`; '' is the root itself. */
export function inFolder<T>(root: string, name: string, work: Work<T>): Promise<T> {
  if (name === '') return withOpen(root, O_DIRECTORY, work);

  const parent = parentOf(name);
  return inFolder(root, parent, (opened) => withOpen(opened + name.slice(parent.length), O_DIRECTORY, work));
}

export function parentOf(name: string): string {
  return name.slice(0, name.lastIndexOf('/'));
}

export function partsIn(folder: string): string[] {
  const parts = fs.readdirSync(pathOf(folder));
  return parts.some((part) => part.includes(REPLACEMENT))
    ? fs.readdirSync(pathOf(folder), 'buffer').map(nameOf)
    : parts;
}

/** Node cuts a time off after its microsecond. A rounding error would then change the order of sent files. */
export function secondsOf(timeMs: number): number {
  return (Math.floor(1000 * timeMs + 0.25) + 0.5) / 1e6;
}

/** Sets owner, mode and times. `to` is a path that only the agent controls. */
export function copyAttributes(from: fs.Stats, to: string): void {
  const path = pathOf(to);
  const isLink = from.isSymbolicLink();

  if (process.getuid?.() === 0) (isLink ? fs.lchownSync : fs.chownSync)(path, from.uid, from.gid);
  if (!isLink) fs.chmodSync(path, from.mode);
  (isLink ? fs.lutimesSync : fs.utimesSync)(path, from.atimeMs / 1000, secondsOf(from.mtimeMs));
}

/** Builds folders anew, and links unless `takesLinks`. It leaves all other entries to `takeFile`. */
async function rebuild(
  from: string,
  to: string,
  takesLinks: boolean,
  takeFile: (from: string, to: string) => unknown,
): Promise<void> {
  await pauseIfDue();
  const found = fs.lstatSync(pathOf(from));

  if (found.isSymbolicLink() && !takesLinks) {
    fs.symlinkSync(fs.readlinkSync(pathOf(from), 'buffer'), pathOf(to));
    copyAttributes(found, to);
  } else if (found.isDirectory()) {
    fs.mkdirSync(pathOf(to), S_IRWXU);
    await inFolder(from, '', async (opened, descriptor) => {
      for (const part of partsIn(opened)) await rebuild(`${opened}/${part}`, `${to}/${part}`, takesLinks, takeFile);
      copyAttributes(fs.fstatSync(descriptor), to);
    });
  } else {
    await takeFile(from, to);
  }
}

/** Builds a tree of hard links. It fails if something is mounted in the tree. `onFile` may throw to stop it. */
export function linkTree(from: string, to: string, onFile: () => void): Promise<void> {
  // On other systems, link(2) follows a symbolic link.
  return rebuild(from, to, process.platform === 'linux', (file, link) => {
    onFile();
    fs.linkSync(pathOf(file), pathOf(link));
  });
}

/** Copies a tree, with reflinks where the file system has them. */
export function cloneTree(from: string, to: string): Promise<void> {
  return rebuild(from, to, false, (file, copy) =>
    withOpen(file, 0, async (opened, descriptor) => {
      const found = fs.fstatSync(descriptor);
      if (!found.isFile()) throw new Error('a special file cannot be copied');

      if (found.size > SYNC_BYTES) await copyFile(pathOf(opened), pathOf(copy), COPYFILE_FICLONE);
      else fs.copyFileSync(pathOf(opened), pathOf(copy), COPYFILE_FICLONE);
      copyAttributes(found, copy);
    }),
  );
}

/** Unlike `rm`, it starts no process, and also removes read-only folders. */
export async function removeEntry(path: string): Promise<void> {
  await pauseIfDue();
  const found = fs.lstatSync(pathOf(path), { throwIfNoEntry: false });
  if (found === undefined) return;
  if (!found.isDirectory()) return found.size > SYNC_BYTES ? unlink(pathOf(path)) : fs.unlinkSync(pathOf(path));

  await inFolder(path, '', async (opened, descriptor) => {
    fs.fchmodSync(descriptor, S_IRWXU);
    for (const part of partsIn(opened)) await removeEntry(`${opened}/${part}`);
  });
  fs.rmdirSync(pathOf(path));
}
