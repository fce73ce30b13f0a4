/** Polls files of settings in another thread, since their disk may be remote. */
import { join } from 'node:path';
import type { LogFunction } from '../base/core.js';
import { errorMessage } from '../base/errors.js';
import { DiskTimeout, FileThread } from '../platform/system/file-thread.js';

const CHECK_MS = 1000;

export interface Watched {
  /** Files, and directories of files. */
  readonly paths: () => readonly string[];
  /** They may have changed. Their disk has just responded, so this may read them. */
  readonly check: (isRequested: boolean) => void;
}

export interface FileWatch {
  /** Checks all files, whether or not they have changed. */
  readonly request: () => void;
  readonly stop: () => void;
}

async function stampOf(disk: FileThread, path: string, isEntry = false): Promise<string> {
  try {
    const { isFile, isDirectory, mtimeMs, ino, size } = await disk.call('stat', path);
    if (isFile) return `${path} ${mtimeMs} ${ino} ${size}`;
    if (!isDirectory || isEntry) return '';

    const names = await disk.call('list', path);
    return (await Promise.all(names.map((name) => stampOf(disk, join(path, name), true)))).join();
  } catch (error) {
    if (error instanceof DiskTimeout) throw error;
    return errorMessage(error);
  }
}

export function watchFiles(groups: readonly Watched[], log: LogFunction): FileWatch {
  // The groups share a thread to save memory. One whose disk hangs keeps that thread, and the others get a new one.
  const shared = new FileThread();
  const states = groups.map((group) => ({ ...group, disk: shared, stamp: '', isRequested: false, hasFailed: false }));
  let isPolling = false;
  let isStopped = false;

  const pollGroup = async (group: (typeof states)[number]): Promise<void> => {
    const { disk } = group;
    const paths = group.paths();
    try {
      const stamp = (await Promise.all(paths.map((path) => stampOf(disk, path)))).join();
      group.hasFailed = false;
      if (stamp === group.stamp && !group.isRequested) return;

      await Promise.all(paths.map((path) => disk.call('probe', path)));
      const { isRequested } = group;
      group.stamp = stamp;
      group.isRequested = false;
      if (!isStopped) group.check(isRequested);
    } catch (error) {
      const fields = { paths: paths.join(', '), error: errorMessage(error) };
      if (!group.hasFailed) log('error', 'failed to check files of settings; the former ones stay in force', fields);
      group.hasFailed = true;

      for (const other of states) if (other !== group && other.disk === disk) other.disk = new FileThread();
    }
  };

  const poll = async (): Promise<void> => {
    if (isPolling) return;

    isPolling = true;
    for (const group of states) await pollGroup(group);
    isPolling = false;
  };

  const timer = setInterval(() => void poll(), CHECK_MS).unref();
  return {
    request() {
      for (const group of states) group.isRequested = true;
      void poll();
    },
    stop() {
      isStopped = true;
      clearInterval(timer);
    },
  };
}
