/**
 * Tells whether a socket was opened in a container. A container that shares the machine's network has sockets like any
 * process, often with uid 0. But the kernel notes the cgroup of each socket, and all processes in the cgroup of a
 * container have a PID namespace below ours.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { RecentMap } from '../../base/recent-map.js';
import { readOrEmpty } from './files.js';

/** Where cgroup v2 is mounted: beside the controllers of v1, or alone. */
const MOUNTS = ['/sys/fs/cgroup/unified', '/sys/fs/cgroup'];

const MAX_KNOWN = 1000;

/** Directories by the ids of their cgroups, which are never reused; null: this process cannot see it. */
const directories = new RecentMap<number, string | null>(MAX_KNOWN);

/** The id of a cgroup is the inode of its directory. */
function findBelow(directory: string, id: number): string | null {
  if (statSync(directory, { throwIfNoEntry: false })?.ino === id) return directory;

  for (const entry of orElse(() => readdirSync(directory, { withFileTypes: true }), [])) {
    const found = entry.isDirectory() ? findBelow(join(directory, entry.name), id) : null;
    if (found !== null) return found;
  }
  return null;
}

function directoryOf(id: number): string | null {
  const known = directories.get(id);
  if (known !== undefined) return known;

  const mount = MOUNTS.find((path) => statSync(join(path, 'cgroup.controllers'), { throwIfNoEntry: false }));
  const found = mount === undefined ? null : findBelow(mount, id);
  directories.set(id, found);
  return found;
}

/** How many PID namespaces contain a process; 0 if it has ended or is hidden. */
function depthOf(pid: string): number {
  const ids = /^NSpid:(.*)$/m.exec(readOrEmpty(`/proc/${pid}/status`, 'latin1'))?.[1];
  return ids === undefined ? 0 : ids.trim().split(/\s+/).length;
}

/** The root cgroup has the kernel's threads, and is that of all processes where nothing else uses cgroup v2. */
const ROOT_ID = 1;

export function isCgroupOfContainer(id: number): boolean {
  const directory = id <= ROOT_ID ? null : directoryOf(id);
  if (directory === null) return false;

  const ownDepth = depthOf('self');
  let hasNested = false;
  for (const pid of readOrEmpty(join(directory, 'cgroup.procs'), 'latin1').split('\n')) {
    const depth = pid === '' ? 0 : depthOf(pid);
    if (depth === ownDepth) return false;
    hasNested ||= depth > ownDepth;
  }
  return hasNested;
}
