/**
 * Examines paths of the machine that tasks name: home directories, secrets, files to fetch, volumes. Those on a remote
 * file system go to a thread for that mount, so that a silent server stops neither the agent nor other tasks. Those
 * on a local one are examined directly, since a thread would cost each executor memory and time.
 *
 * The functions throw the errors of `node:fs`, and DiskTimeout.
 */
import * as fs from 'node:fs';
import { join, resolve } from 'node:path';
import { isMissing } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { type FileFacts, fileOperations } from '../../platform/system/file-operations.js';
import { asBuffer, FileThread } from '../../platform/system/file-thread.js';
import { parseMounts, readMountInfo } from './mounts.js';

/** Every other type may be remote. */
const LOCAL_TYPE = /^(ext[234]|xfs|btrfs|zfs|f2fs|vfat|overlay|squashfs|erofs|rootfs|ramfs|(dev)?tmpfs|proc|sysfs)$/;

const MOUNTS_VALID_MS = 1000;

/** As in Linux; path_resolution(7). */
const MAX_LINKS = 40;

const direct = fileOperations(fs);
const threads = new Map<string, FileThread>();
let known = { mounts: new Set<string>(), readMs: -Infinity };

/** Without the root: nothing runs while that hangs. */
function remoteMounts(): ReadonlySet<string> {
  if (performance.now() - known.readMs >= MOUNTS_VALID_MS) {
    const remote = parseMounts(readMountInfo()).filter(({ path, type }) => path !== '/' && !LOCAL_TYPE.test(type));
    known = { mounts: new Set(remote.map(({ path }) => path)), readMs: performance.now() };
  }
  return known.mounts;
}

/** The innermost remote mount on an absolute path; null if there is none. It follows only links on local disks. */
function remoteMountOf(path: string, links = 0): string | null {
  const mounts = remoteMounts();
  const names = path.split('/').slice(1);
  let found: string | null = null;
  let parent = '/';

  for (const [i, name] of names.entries()) {
    const place = join(parent, name);
    if (mounts.has(place)) found = place;

    const target = found === null && links < MAX_LINKS ? targetOf(place) : null;
    if (target !== null) return remoteMountOf(resolve(parent, target, ...names.slice(i + 1)), links + 1);
    parent = place;
  }
  return found;
}

function targetOf(path: string): string | null {
  return orElse(() => (fs.lstatSync(path).isSymbolicLink() ? fs.readlinkSync(path) : null), null);
}

function threadOf(path: string): FileThread | undefined {
  const mount = remoteMountOf(resolve(path));
  if (mount === null) return undefined;

  if (!threads.has(mount)) threads.set(mount, new FileThread());
  return threads.get(mount);
}

export async function statOnHost(path: string): Promise<FileFacts> {
  return (await threadOf(path)?.call('stat', path)) ?? direct.stat(path);
}

/** Null if there is no such file. It blocks like `FileThread.callBlocking`. */
export function findOnHost(path: string): FileFacts | null {
  try {
    return threadOf(path)?.callBlocking('stat', path) ?? direct.stat(path);
  } catch (error) {
    if (isMissing(error) || (error as NodeJS.ErrnoException).code === 'ENOTDIR') return null;
    throw error;
  }
}

/** It blocks like `FileThread.callBlocking`. */
export function readOnHost(path: string): Buffer {
  return asBuffer(threadOf(path)?.callBlocking('read', path) ?? direct.read(path));
}
