/**
 * Cgroups of containers. Each container has a cgroup in the hierarchy of every isolating controller, below a directory
 * of this agent. A process joins its cgroups before it executes the program, so nothing it starts is outside. Cgroups
 * survive the agent and are found again by container id.
 */
import { accessSync, constants, existsSync, mkdirSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { readOrEmpty } from '../../platform/system/files.js';
import {
  cfsQuotaUs,
  type Excess,
  type GroupRules,
  hardLimitBytes,
  hasOomKill,
  isOomKillByLimit,
  MEMORY_FILES,
  QUOTA_FILES,
  type ResourceLimits,
  writesFor,
} from './cgroup-files.js';
import { type Controller, findController, type Place } from './cgroup-mounts.js';
import { signal } from '../processes/members.js';
import { SET_USER } from '../launch/child.js';
import { confine, type Cpuset, inheritCpuset } from './cpuset.js';
import { delegatedDirectory, enableControllers, prepareUnified } from './delegation.js';
import { type DeviceAccess, filterDevices } from './device-filter.js';
import { cgroupMountPoints, readMountInfo } from '../processes/mounts.js';

export interface CgroupsOptions extends GroupRules {
  readonly controllers: readonly Controller[];
  /** Those of containers without an image; absent: all. */
  readonly plainControllers?: readonly Controller[];
  /** Where the containers run; for the controller `cpuset`. */
  readonly cpuset?: Cpuset;
  /** The mounts of the machine, as in /proc/self/mountinfo; absent: that file. */
  readonly mountInfo?: string;
  /** Directory of this agent's cgroups below the mount point of each controller. Each agent needs its own. */
  readonly directory: string;
}

export interface ContainerGroup {
  /** The `cgroup.procs` files. A process joins by writing its pid to them. */
  readonly entrances: readonly string[];
  /** The cgroup below the mount point of each controller, starting with a slash. */
  readonly path: string;
  resize(limits: ResourceLimits): void;
  /** Its processes, including those in nested cgroups. */
  processes(): number[];
  /** Has no effect without the controller `devices`. Throws if the kernel refuses. */
  filterDevices(access: DeviceAccess): void;
  /**
   * Not null once the OOM killer killed a process of the container because of its memory limit; also after `close`.
   * `isThorough`: also in nested cgroups, which takes longer.
   */
  excess(isThorough?: boolean): Excess | null;
  /** Whether the OOM killer killed a process; only then `excess` needs a call. Asynchronous, never rejects. */
  hasOomKill(): Promise<boolean>;
  /** Kills the remaining processes and removes the cgroup. */
  close(): Promise<void>;
}

export interface GroupKind {
  /** The container has no image, and starts none. */
  readonly isPlain?: boolean;
  /** OCI runtimes create cgroups below it. */
  readonly hasNested?: boolean;
  /** Absent: all devices are allowed. */
  readonly devices?: DeviceAccess | undefined;
}

export interface Cgroups {
  /** Whether containers without an image have the controller `devices`. */
  readonly filtersDevices: boolean;
  /** `PARENT/NAME` is created in a cgroup with `hasNested`. Throws MeteError NOT_AVAILABLE if the kernel refuses. */
  create(containerId: string, limits: ResourceLimits, kind?: GroupKind): ContainerGroup;
  /** The cgroup of a container launched by a former run; null if it has none. */
  find(containerId: string): ContainerGroup | null;
  /** Kills and removes all cgroups except those of `keep`. */
  sweep(keep: ReadonlySet<string>): Promise<void>;
  /** Removes the directories of the agent unless containers still run in them. */
  release(): void;
}

interface Tree extends Place {
  readonly controllers: readonly Controller[];
  readonly root: string;
}

function refused(value: string, reason: string, cause?: unknown): MeteError {
  const hint = 'run the agent as root with writable cgroups, or with --isolation=posix';
  return new MeteError('NOT_AVAILABLE', { field: 'isolation', value, reason, hint, cause });
}

/** In v2, devices are filtered without a controller. */
function unifiedControllers(controllers: readonly Controller[]): Controller[] {
  return controllers.filter((name) => name !== 'devices');
}

function prepareTree({ version, path, root, controllers }: Tree, directory: string): void {
  if (version === 1) mkdirSync(root, { recursive: true });
  else prepareUnified(path, directory, unifiedControllers(controllers));
}

/** In v2 the cgroup of a container with nested ones has no processes itself: they are in this child. */
const LEAF = 'leaf';

/** Sets the CPUs and memory nodes of the agent's containers. */
function prepareCpuset({ version, path, root, controllers }: Tree, { directory, cpuset = {} }: CgroupsOptions): void {
  if (!controllers.includes('cpuset')) return;
  const parents = directory.split('/').slice(0, -1);
  if (version === 1) parents.forEach((_name, i) => inheritCpuset(join(path, ...parents.slice(0, i + 1))));
  confine(root, version, cpuset);
}

function findTrees({ controllers, directory, mountInfo = readMountInfo() }: CgroupsOptions): Tree[] {
  const trees = new Map<string, Tree>();
  for (const controller of controllers) {
    const place = findController(controller, mountInfo);
    if (place === null) throw refused(`cgroups/${controller}`, 'the controller is not available or not mounted');
    const known = trees.get(place.path)?.controllers ?? [];
    trees.set(place.path, { ...place, controllers: [...known, controller], root: join(place.path, directory) });
  }
  return [...trees.values()];
}

/** The hierarchies with some of these controllers, for which limits are then set. */
function treesWith(trees: readonly Tree[], wanted: readonly Controller[]): Tree[] {
  return trees.flatMap((tree) => {
    const controllers = tree.controllers.filter((name) => wanted.includes(name));
    return controllers.length === 0 ? [] : [{ ...tree, controllers }];
  });
}

/** Interval and maximum number of rounds of killing the processes of a cgroup. */
const ROUND_MS = 10;
const MAX_ROUNDS = 200;

function processesIn(path: string): number[] {
  return readOrEmpty(join(path, 'cgroup.procs'))
    .split('\n')
    .filter((line) => line !== '')
    .map(Number);
}

/** Returns true if the cgroup is removed. The kernel needs a moment after the last process has exited. */
function removeGroup(path: string): boolean {
  try {
    rmdirSync(path);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
}

function groupsIn(path: string): string[] {
  const entries = orElse(() => readdirSync(path, { withFileTypes: true }), []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
}

function processesBelow(path: string): number[] {
  return [...processesIn(path), ...groupsIn(path).flatMap((name) => processesBelow(join(path, name)))];
}

/** Also removes nested cgroups created by the container. */
async function endGroup(path: string): Promise<void> {
  for (const name of groupsIn(path)) await endGroup(join(path, name));
  for (let round = 0; round < MAX_ROUNDS && !removeGroup(path); round++) {
    for (const pid of processesIn(path)) signal(pid, 'SIGKILL');
    await sleep(ROUND_MS);
  }
}

/** The directories of an agent in hierarchies that it does not use. OCI runtimes create cgroups in all of them. */
function otherRoots(trees: readonly Tree[], directory: string): string[] {
  const used = new Set(trees.map(({ path }) => path));
  return cgroupMountPoints()
    .filter((path) => !used.has(path))
    .map((path) => join(path, directory));
}

function groupOf(
  trees: readonly Tree[],
  others: readonly string[],
  containerId: string,
  isNew: boolean,
  rules: CgroupsOptions,
): ContainerGroup {
  const pathIn = (tree: Tree): string => join(tree.root, containerId);
  const memory = trees.find(({ controllers }) => controllers.includes('memory'));
  const read = (name: string): string => {
    if (memory === undefined) return '';
    return readOrEmpty(join(pathIn(memory), name));
  };
  const files = MEMORY_FILES[memory?.version ?? 2];
  const readLimit = (): number => Number(read(files.limit).replace('max', 'Infinity'));
  let limitBytes = isNew ? null : readLimit();
  let hasQuota = !isNew && trees.some((tree) => /^\d/.test(readOrEmpty(join(pathIn(tree), QUOTA_FILES[tree.version]))));
  let found: Excess | null = null;
  const excess = (isThorough = false): Excess | null => {
    if (found !== null) return found;
    // In v1 a kill counts only in the cgroup of the killed process: that of a nested container.
    const nested = isThorough && memory?.version === 1 ? groupsIn(pathIn(memory)) : [];
    const ended = [read(files.ended), ...nested.map((name) => read(join(name, files.ended)))].filter(hasOomKill);
    if (ended.length === 0) return null;
    const limit = readLimit();
    const used = { limitBytes: limit, mostBytes: Number(read(files.most)) };
    if (ended.some((text) => isOomKillByLimit(text, used))) found = { ...used, mostBytes: used.mostBytes || limit };
    return found;
  };
  return {
    get entrances() {
      const leafIn = (tree: Tree): string => (tree.version === 2 && existsSync(join(pathIn(tree), LEAF)) ? LEAF : '');
      return trees.map((tree) => join(pathIn(tree), leafIn(tree), 'cgroup.procs'));
    },
    path: join('/', rules.directory, containerId),
    resize(wanted) {
      const needsQuota = cfsQuotaUs(wanted, rules) !== null;
      // The quota of a task with a CPU limit is lifted when its executor gets a task without one.
      const limits = hasQuota && !needsQuota ? { ...wanted, maxCpus: Infinity, needsQuota: true } : wanted;
      for (const tree of trees) {
        for (const controller of tree.controllers) {
          for (const [file, text] of writesFor(controller, tree.version, limits, limitBytes, rules)) {
            writeFileSync(join(pathIn(tree), file), text);
          }
        }
      }
      limitBytes = Math.max(limitBytes ?? 0, hardLimitBytes(limits));
      hasQuota = needsQuota;
    },
    processes: () => trees.slice(0, 1).map(pathIn).flatMap(processesBelow),
    filterDevices(access) {
      const tree = trees.find(({ controllers }) => controllers.includes('devices'));
      if (tree !== undefined) filterDevices(pathIn(tree), tree.version, access);
    },
    excess,
    hasOomKill: async () => {
      if (memory === undefined) return false;
      return hasOomKill(await readFile(join(pathIn(memory), files.ended), 'latin1').catch(() => ''));
    },
    close: async () => {
      excess(true);
      await Promise.all([...trees.map(({ root }) => root), ...others].map((root) => endGroup(join(root, containerId))));
    },
  };
}

/** Creates the directories of the agent. Throws MeteError NOT_AVAILABLE if containers cannot be isolated. */
export function openCgroups(given: CgroupsOptions): Cgroups {
  const place = findController(given.controllers[0] ?? 'cpu', given.mountInfo ?? readMountInfo());
  const directory = place?.version === 2 ? delegatedDirectory(place.path, given.directory) : given.directory;
  const options = { ...given, directory };
  const named = options.controllers.map((name) => `cgroups/${name}`).join(',');
  let trees: Tree[];
  try {
    trees = findTrees(options);
    for (const tree of trees) {
      prepareTree(tree, options.directory);
      prepareCpuset(tree, options);
    }
    accessSync(SET_USER, constants.X_OK);
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    throw refused(named, (cause as Error).message, cause);
  }
  const others = otherRoots(trees, options.directory);
  const group = (containerId: string, own: readonly Tree[] = trees, isNew = false): ContainerGroup =>
    groupOf(own, others, containerId, isNew, options);
  const plainTrees = treesWith(trees, options.plainControllers ?? options.controllers);
  const treesOf = (containerId: string): Tree[] => trees.filter(({ root }) => existsSync(join(root, containerId)));
  return {
    filtersDevices: plainTrees.some(({ controllers }) => controllers.includes('devices')),
    create(containerId, limits, { isPlain = false, hasNested = false, devices } = {}) {
      const parent = containerId.includes('/') ? dirname(containerId) : null;
      const usual = isPlain ? plainTrees : trees;
      const own = parent === null ? usual : treesOf(parent);
      const made = group(containerId, own, true);
      try {
        for (const { root, version, controllers } of own) {
          if (version === 2 && parent !== null) enableControllers(join(root, parent), unifiedControllers(controllers));
          mkdirSync(join(root, containerId));
          if (version === 1 && controllers.includes('cpuset')) inheritCpuset(join(root, containerId));
          if (version === 2 && hasNested) mkdirSync(join(root, containerId, LEAF));
        }
        made.resize(limits);
        if (devices !== undefined) made.filterDevices(devices);
        return made;
      } catch (cause) {
        void made.close();
        throw refused(named, (cause as Error).message, cause);
      }
    },
    find(containerId) {
      const own = treesOf(containerId);
      return own.length === 0 ? null : group(containerId, own);
    },
    release() {
      for (const root of [...trees.map((tree) => tree.root), ...others]) {
        const depth = options.directory.split('/').length;
        for (let own = root, i = 0; i < depth && removeGroup(own); own = dirname(own), i++);
      }
    },
    async sweep(keep) {
      const names = new Set([...trees.map(({ root }) => root), ...others].flatMap(groupsIn));
      await Promise.all([...names].filter((name) => !keep.has(name)).map((name) => group(name).close()));
    },
  };
}
