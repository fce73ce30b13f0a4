/**
 * The files of an image store. Processes share a store without locks: files and folders appear and disappear by
 * renaming, and have the digest of their content as name.
 *
 *     format                 version of this structure
 *     layers/ID/fs           an unpacked layer; ID is a short form of its diff id
 *     layers/ID/notes.json   what the layer's folder cannot say about its directories; absent: nothing
 *     layers/ID/used         the whole diff id; its modification time is the last use
 *     layers/ID/unsynced     exists until the disk has the whole layer (durability.ts)
 *     images/NAME.json       an image, by a hash of its name; its modification time is the last use
 *     holds/CONTAINER.IMAGE  an image that a container uses, by hashes of both
 *     downloads/DIGEST       the beginning of a blob; DIGEST.OWNER while a process writes to it
 *     temporary/OWNER-…      what a process unpacks, writes or removes
 */
import { createHash, randomUUID } from 'node:crypto';
import { readlinkSync } from 'node:fs';
import { chmod, mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { invalid, isMissing } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { processExists } from '../../../platform/system/processes.js';

export const STORE_FORMAT = 1;

export const FOLDERS = ['layers', 'images', 'holds', 'downloads', 'temporary'] as const;

/** Process ids are unique only in their namespace: containers may share a store. */
const NAMESPACE = pidNamespace();
/** In the names of files that only this process may use. */
export const OWNER = `${process.pid}n${NAMESPACE}`;

const ABANDONED_MS = 24 * 3600 * 1000;

function pidNamespace(): string {
  return orElse(() => readlinkSync('/proc/self/ns/pid').replace(/\D/g, ''), '');
}

/** A short name: mount options with many layers must fit into a page. 120 bits are unique enough for checksums. */
export function layerIdOf(diffId: string): string {
  return BigInt(`0x${diffId.slice('sha256:'.length).slice(0, 30)}`)
    .toString(36)
    .padStart(24, '0');
}

export function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 40);
}

/** Resolves with null if the file does not exist. */
export async function ifPresent<T>(work: Promise<T>): Promise<T | null> {
  try {
    return await work;
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

/** Sets the time of the last use. False if there is no such file. */
export async function touch(path: string): Promise<boolean> {
  const now = new Date();
  return (await ifPresent(utimes(path, now, now).then(() => true))) ?? false;
}

/** Milliseconds since 1970; 0 if there is no such file. */
export async function lastUse(path: string): Promise<number> {
  return (await ifPresent(stat(path)))?.mtimeMs ?? 0;
}

export function temporaryPath(root: string): string {
  return join(root, 'temporary', `${OWNER}-${randomUUID()}`);
}

/** Writes a whole file or none. */
export async function writeJson(root: string, path: string, value: unknown): Promise<void> {
  const fresh = temporaryPath(root);
  await writeFile(fresh, `${JSON.stringify(value)}\n`, { mode: 0o600 });
  await rename(fresh, path);
}

/** Null if the file is missing or damaged; it is a copy of what a registry has. */
export async function readJson<T>(path: string): Promise<T | null> {
  const text = await ifPresent(readFile(path, 'utf8'));
  return orElse(() => (text === null ? null : (JSON.parse(text) as T)), null);
}

/** Moves a folder away before its content is removed, so that it is never seen half empty. */
export async function removeFolder(root: string, path: string): Promise<void> {
  const trash = temporaryPath(root);
  if ((await ifPresent(rename(path, trash).then(() => true))) === null) return;
  await rm(trash, { recursive: true, force: true });
}

/** Whether a file is abandoned: the process in its name has ended. Of other containers only the age is known. */
export async function isAbandoned(path: string): Promise<boolean> {
  const owner = /(\d+)n(\d*)/.exec(basename(path));
  if (owner === null) return false;
  if (owner[2] === NAMESPACE && !processExists(Number(owner[1]))) return true;
  return Date.now() - (await lastUse(path)) > ABANDONED_MS;
}

/** Creates missing parents for all users: the work directory of an agent also has the sandboxes of their tasks. */
async function openParents(root: string): Promise<void> {
  const first = await mkdir(dirname(root), { recursive: true });
  if (first === undefined) return;
  for (let made = dirname(root); made.length >= first.length; made = dirname(made)) await chmod(made, 0o755);
}

/** Creates or opens a store, and removes what ended processes left. Rejects with MeteError for a later format. */
export async function prepareFolders(root: string): Promise<void> {
  await openParents(root);
  for (const folder of FOLDERS) await mkdir(join(root, folder), { recursive: true, mode: 0o700 });
  const path = join(root, 'format');
  const format = await readJson<number>(path);
  if (format === null) await writeJson(root, path, STORE_FORMAT);
  else if (format > STORE_FORMAT) {
    const reason = `a later version of mete wrote it (format ${format})`;
    throw invalid('image store', root, reason, 'update mete, or use another directory');
  }
  for (const name of await readdir(join(root, 'temporary'))) {
    const left = join(root, 'temporary', name);
    if (await isAbandoned(left)) await rm(left, { recursive: true, force: true });
  }
}
