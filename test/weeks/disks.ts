/** The disks of a play, which can fill up, and its shared folder, which can hang. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '../wait.js';

const FILL_ATTEMPTS = 10;

export function mountDisk(path: string, size = '200m'): void {
  mkdirSync(path, { recursive: true });
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size},mode=755`, 'tmpfs', path]);
}

/** Returns a function that frees the space again. */
export function fillDisk(path: string, leftBytes: number): () => void {
  const file = join(path, 'filler');

  // An attempt fails if a server writes to the disk after its free space was measured.
  for (let attempt = 1; ; attempt++) {
    const { bavail, bsize } = statfsSync(path);
    const { status, stderr } = spawnSync('fallocate', ['--length', String(bavail * bsize - leftBytes), file]);
    if (status === 0) return () => rmSync(file);
    if (attempt === FILL_ATTEMPTS) throw new Error(`cannot fill ${path}: ${String(stderr)}`);
  }
}

export interface SharedFolder {
  readonly path: string;
  /** The disk of the file server. */
  readonly disk: string;
  /** Returns a function that ends the hang. */
  hang(): () => void;
}

/**
 * bindfs is the file server. While it is stopped, all calls block, also those on open files. Afterwards they complete,
 * as on a hard mount of NFS.
 */
export async function shareFolder(path: string): Promise<SharedFolder> {
  const disk = `${path}-disk`;
  mountDisk(disk);
  mkdirSync(join(disk, 'history'));
  mkdirSync(path);

  const server = spawn('bindfs', ['-f', disk, path], { stdio: ['ignore', 'ignore', 'inherit'] });
  await waitFor('bindfs to mount the shared folder', () => existsSync(join(path, 'history')));

  let hangs = 0;
  function hang(): () => void {
    hangs++;
    server.kill('SIGSTOP');
    return () => {
      if (--hangs === 0) server.kill('SIGCONT');
    };
  }
  return { path, disk, hang };
}
