/**
 * Looks up the user of an image in the image's own /etc/passwd and /etc/group. Images are not trusted: their links lead
 * only to files of the image.
 */
import { invalid, type MeteError } from '../../base/errors.js';
import { readUntrusted } from '../../platform/system/files.js';
import { ImageFiles } from '../images/layers/image-files.js';
import type { User } from '../launch/users.js';

export interface ContainerUser {
  readonly uid: number;
  readonly gid: number;
  readonly additionalGids: readonly number[];
}

/** A user of the agent's machine in a container; null is root. */
export function containerUserOf(user: User | null): ContainerUser {
  const { uid = 0, gid = 0, groups = [] } = user ?? {};
  return { uid, gid, additionalGids: [...new Set([gid, ...groups])] };
}

const MAX_BYTES = 1 << 20;
const MAX_ID = 2 ** 31 - 1;

function invalidUser(user: string, reason: string): MeteError {
  return invalid('user of the image', user, reason, 'set the user of the command, or fix USER of the image');
}

/** Reads a small file of an image; '' if there is none. */
export function readImageFile(files: ImageFiles, path: string): string {
  const { found } = files.find(path);
  if (found?.stats.isFile() !== true) return '';
  return readUntrusted(found.file, Math.min(found.stats.size, MAX_BYTES)).toString();
}

function entriesOf(text: string): string[][] {
  return text.split('\n').map((line) => line.split(':'));
}

function idOf(text: string | undefined): number | null {
  return text !== undefined && /^\d{1,10}$/.test(text) && Number(text) <= MAX_ID ? Number(text) : null;
}

/**
 * `user` has the form `user[:group]`, with names or numbers. The primary group is also a supplementary one, or a
 * set-group-ID program could drop it (CVE-2022-36109). Throws MeteError INVALID_ARGUMENT.
 */
export function findImageUser(user: string, layers: readonly string[]): ContainerUser {
  const [name = '', group] = user.split(':', 2);
  const wantedUid = idOf(name);
  const files = new ImageFiles(layers);
  const accounts = entriesOf(readImageFile(files, 'etc/passwd'));
  const account = accounts.find(([known, , uid]) => (wantedUid === null ? known === name : idOf(uid) === wantedUid));
  const uid = wantedUid ?? idOf(account?.[2]);
  if (uid === null) throw invalidUser(user, `/etc/passwd of the image has no user ${name}`);
  const groups = entriesOf(readImageFile(files, 'etc/group'));
  if (group !== undefined) {
    const gid = idOf(group) ?? idOf(groups.find(([known]) => known === group)?.[2]);
    if (gid === null) throw invalidUser(user, `/etc/group of the image has no group ${group}`);
    return { uid, gid, additionalGids: [gid] };
  }
  const member = account?.[0];
  const additionalGids = groups.flatMap(([, , number, members]) => {
    const id = idOf(number);
    return id !== null && member !== undefined && members?.split(',').includes(member) === true ? [id] : [];
  });
  const gid = idOf(account?.[3]) ?? 0;
  return { uid, gid, additionalGids: [...new Set([gid, ...additionalGids])] };
}

/** Whether the image has an account with this uid, and its home directory. */
export function hasHomeIn(layers: readonly string[], uid: number): boolean {
  const files = new ImageFiles(layers);
  const home = entriesOf(readImageFile(files, 'etc/passwd')).find(([, , id]) => idOf(id) === uid)?.[5] ?? '/';
  return home !== '/' && home.startsWith('/') && files.find(home.slice(1)).found?.stats.isDirectory() === true;
}
