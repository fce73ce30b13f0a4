/** The agent reads local images as root, so it checks that the user of the task could read each file. */
import type { Stats } from 'node:fs';
import { type FileHandle, readlink, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

export interface Reader {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
}

const READ = 0o4;
const SEARCH = 0o1;

function permits({ mode, uid, gid }: Stats, reader: Reader, access: number): boolean {
  const isInGroup = gid === reader.gid || reader.groups.includes(gid);
  const shift = uid === reader.uid ? 6 : isInGroup ? 3 : 0;
  return ((mode >> shift) & access) !== 0;
}

/** Checks the open file and its real path, because the links in its name may have changed since. Throws Error. */
export async function checkReader(file: FileHandle, reader: Reader | undefined): Promise<void> {
  if (reader === undefined || reader.uid === 0) return;

  let path = await readlink(`/proc/self/fd/${file.fd}`);
  let isPermitted = permits(await file.stat(), reader, READ);
  while (isPermitted && path !== dirname(path)) {
    path = dirname(path);
    isPermitted = permits(await stat(path), reader, SEARCH);
  }
  if (!isPermitted) throw new Error(`the user ${reader.name} of the task has no access to ${path}`);
}
