/**
 * Prepares the directory of an agent in cgroup v2. There a cgroup has either processes or controllers for its children,
 * except for the root of the machine. An agent in a container, or in a systemd unit with `Delegate=yes`, starts in the
 * very cgroup that it is to manage. Facts: "No Internal Process Constraint" and "Delegation" in the kernel's cgroup-v2.
 */
import { constants, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { canAccess } from '../../platform/system/files.js';
import { ownUnifiedCgroup } from './own-limits.js';

/** The child into which the processes of such a cgroup are moved. */
const AGENT_LEAF = 'agent';
/** Processes may fork while they are moved. */
const MAX_ROUNDS = 10;

function words(path: string): string[] {
  return readFileSync(path, 'latin1')
    .split(/\s+/)
    .filter((word) => word !== '');
}

/** The cgroup that this process was started in, also after it has been moved. */
function startingCgroup(): string | null {
  const own = ownUnifiedCgroup();
  return own !== null && basename(own) === AGENT_LEAF ? dirname(own) : own;
}

function isWritable(cgroup: string): boolean {
  return canAccess(join(cgroup, 'cgroup.subtree_control'), constants.W_OK);
}

/** `directory` below the mount point; but below the cgroup of this process if only that is delegated to its user. */
export function delegatedDirectory(mountPoint: string, directory: string): string {
  const own = startingCgroup();
  if (own === null || isWritable(mountPoint) || !isWritable(own)) return directory;
  const base = relative(mountPoint, own);
  return directory.startsWith(`${base}/`) ? directory : join(base, directory);
}

function moveToLeaf(cgroup: string): void {
  mkdirSync(join(cgroup, AGENT_LEAF), { recursive: true });
  for (const pid of words(join(cgroup, 'cgroup.procs'))) {
    try {
      writeFileSync(join(cgroup, AGENT_LEAF, 'cgroup.procs'), pid);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

/** Only missing controllers are written, since the cgroups above a delegated one are read-only. */
export function enableControllers(cgroup: string, controllers: readonly string[]): void {
  const file = join(cgroup, 'cgroup.subtree_control');
  const missing = controllers.filter((name) => !words(file).includes(name));
  for (let round = 0; missing.length > 0; round++) {
    try {
      return writeFileSync(file, missing.map((name) => `+${name}`).join(' '));
    } catch (error) {
      const isOwn = (error as NodeJS.ErrnoException).code === 'EBUSY' && cgroup === startingCgroup();
      if (!isOwn || round === MAX_ROUNDS) throw error;
      moveToLeaf(cgroup);
    }
  }
}

/** Creates a directory below the mount point, with the controllers enabled in it and in all its parents. */
export function prepareUnified(mountPoint: string, directory: string, controllers: readonly string[]): void {
  let cgroup = mountPoint;
  for (const name of ['', ...directory.split('/')]) {
    cgroup = join(cgroup, name);
    mkdirSync(cgroup, { recursive: true });
    enableControllers(cgroup, controllers);
  }
}
