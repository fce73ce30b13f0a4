/**
 * The directories of persistent volumes. They outlive tasks and restarts, and are removed with their volume. Paths are
 * those of Mesos: `volumes/roles/<role>/<id>` in the work directory, or on the disk of the volume.
 */
import { createHash } from 'node:crypto';
import { chownSync, existsSync, lstatSync, mkdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import { dirname, isAbsolute, join, normalize, relative, resolve } from 'node:path';
import { MAX_VALUES, parseLimitedJson } from '../../base/parse-limits.js';
import type { Resource } from '../../protocol/messages/common.js';
import { changeOwnerBelow } from './change-owner.js';
import { guardShared } from './guards.js';
import { linkInSandbox } from './sandbox-links.js';
import { noteInStderr } from './sandbox.js';

export interface PersistentVolume {
  /** On the agent. */
  readonly path: string;
  /** Absolute, or relative to the sandbox. */
  readonly containerPath: string;
  readonly mode: 'RW' | 'RO';
}

interface Place {
  /** The directory of the disk. */
  readonly disk: string;
  /** The directory of the volume; on a MOUNT disk that of the disk. */
  readonly path: string;
}

/** Null: the resource is not a persistent volume. Relative paths of disks are in the work directory. */
function placeOf(workDir: string, { disk: { persistence, source } = {}, reservations, role }: Resource): Place | null {
  if (persistence === undefined) return null;
  const mount = source?.type === 'MOUNT' ? (source.mount?.root ?? '') : '';
  if (mount !== '') return { disk: resolve(workDir, mount), path: resolve(workDir, mount) };
  const disk = resolve(workDir, source?.path?.root ?? '');
  const owner = reservations?.at(-1)?.role ?? role ?? '*';
  const name = (text: string): string => text.replaceAll('/', ' ');
  return { disk, path: join(disk, 'volumes/roles', name(owner), name(persistence.id)) };
}

/** This folder of the work directory has a tombstone for each directory that may still have a destroyed volume's data. */
const TOMBSTONES = 'volumes/destroyed';

function tombstoneOf(workDir: string, { path }: Place): string {
  return join(workDir, TOMBSTONES, createHash('sha256').update(relative(workDir, path)).digest('hex'));
}

/** The directories of the persistent volumes among resources; they may not exist yet. */
export function volumeDirectories(workDir: string, resources: readonly Resource[]): Set<string> {
  return new Set(resources.flatMap((resource) => placeOf(workDir, resource)?.path ?? []));
}

/**
 * The persistent volumes among the resources of a task. Their directories get the owner of the sandbox. `isShared`:
 * they are those of its executor, of which the first task becomes the owner.
 */
export function openVolumes(
  workDir: string,
  resources: readonly Resource[],
  sandbox: string,
  isShared = false,
): PersistentVolume[] {
  return resources.flatMap((resource): PersistentVolume[] => {
    const place = placeOf(workDir, resource);
    const { containerPath, mode = 'RW' } = resource.disk?.volume ?? {};
    if (place === null || containerPath === undefined) return [];
    const { disk, path } = place;
    const tombstone = tombstoneOf(workDir, place);
    if (existsSync(tombstone)) {
      throw new Error(
        `${path} may still have the data of a destroyed volume; if this lasts, empty it and remove ${tombstone}`,
      );
    }

    const { uid, gid } = statSync(sandbox);
    // The parent of a MOUNT disk is the operator's.
    if (path !== disk) guardShared(disk, dirname(path), { uid, gid });
    mkdirSync(path, { recursive: true, mode: 0o750 });
    const { uid: owner } = statSync(path);
    if (owner !== uid && (!isShared || owner === process.getuid?.())) {
      // Root needs no ownership. It keeps what another task may still use, and a MOUNT disk may have the operator's files.
      const isKept = owner === 0 && (isShared || resource.shared !== undefined || path === disk);
      if (!isKept && uid !== 0 && mode === 'RW') changeOwnerBelow(path, owner, { uid, gid });
      chownSync(path, uid, gid);
      // The former owner is no longer admitted.
      if (path !== disk) guardShared(disk, dirname(path));
    }
    return [{ path, containerPath, mode }];
  });
}

/** A path below a directory of the agent: a sandbox, or a persistent volume in it. */
export interface SandboxPath {
  readonly directory: string;
  readonly path: string;
  readonly isReadOnly: boolean;
}

/** Where the files of a path in a sandbox are. */
export function pathInSandbox(sandbox: string, path: string, volumes: readonly PersistentVolume[]): SandboxPath {
  for (const { path: directory, containerPath, mode } of volumes) {
    if (isAbsolute(containerPath)) continue;
    const below = relative(join(sandbox, containerPath), join(sandbox, path));
    if (below !== '..' && !below.startsWith('../')) return { directory, path: below, isReadOnly: mode === 'RO' };
  }
  return { directory: sandbox, path, isReadOnly: false };
}

/**
 * Links volumes into the sandbox of a plain process, after its files were fetched. A fetched file or folder at the path
 * of a volume is renamed: the task would otherwise write its data into the sandbox, and lose it. `isInUse`: an executor
 * runs in the sandbox, so its files stay. Returns the paths that are not linked for that reason.
 */
export function linkVolumes(volumes: readonly PersistentVolume[], sandbox: string, isInUse = false): string[] {
  const taken: string[] = [];
  for (const { path, containerPath } of volumes) {
    const name = normalize(containerPath);
    if (isAbsolute(name) || name === '.' || name === '..' || name.startsWith('../')) continue;
    if (linkInSandbox(sandbox, name, path)) continue;
    if (isInUse) {
      taken.push(name);
      continue;
    }

    const aside = relative(sandbox, moveAside(resolve(sandbox, name)));
    noteInStderr(sandbox, `mete: ${name} is a volume; the fetched ${name} is now ${aside}\n`);
    linkInSandbox(sandbox, name, path);
  }
  return taken;
}

function moveAside(path: string): string {
  let aside = `${path}.sent`;
  for (let n = 2; lstatSync(aside, { throwIfNoEntry: false }) !== undefined; n++) aside = `${path}.sent${n}`;
  renameSync(path, aside);
  return aside;
}

/** Keeps tasks from the directory of a destroyed volume until `removeVolume` has succeeded. */
export function writeTombstone(workDir: string, volume: Resource): void {
  const place = placeOf(workDir, volume);
  if (place === null || !existsSync(place.path)) return;

  mkdirSync(join(workDir, TOMBSTONES), { recursive: true });
  writeFileSync(tombstoneOf(workDir, place), JSON.stringify(volume), { mode: 0o600, flush: true });
}

/** The destroyed volumes whose data an earlier run has not deleted. An unreadable tombstone stays in effect. */
export async function readTombstones(workDir: string): Promise<Resource[]> {
  const folder = join(workDir, TOMBSTONES);
  const names = await readdir(folder).catch(() => []);
  const read = async (name: string) =>
    parseLimitedJson(await readFile(join(folder, name), 'utf8'), MAX_VALUES.item) as Resource;
  return (await Promise.allSettled(names.map(read))).flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
}

/** Deletes the data of a destroyed volume. The directory of a MOUNT disk stays. */
export async function removeVolume(workDir: string, volume: Resource): Promise<void> {
  const place = placeOf(workDir, volume);
  if (place === null) return;

  const { disk, path } = place;
  const all = path === disk ? (await readdir(disk)).map((name) => join(disk, name)) : [path];
  for (const data of all) await rm(data, { recursive: true, force: true });
  await rm(tombstoneOf(workDir, place), { force: true });
}
