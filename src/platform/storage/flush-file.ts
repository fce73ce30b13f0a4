/** Flushes by file descriptor: the file handles of Yarn's Plug'n'Play implement neither `sync` nor `datasync`. */
import { fdatasync, fsync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { promisify } from 'node:util';

/** Like `file.datasync()`, but `file.close()` does not wait for it: the caller must. */
export function flushData(file: FileHandle): Promise<void> {
  return promisify(fdatasync)(file.fd);
}

/** Makes new names durable. Windows cannot flush directories. */
export async function flushDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  const directory = await open(path, 'r');
  await promisify(fsync)(directory.fd).finally(() => directory.close());
}
