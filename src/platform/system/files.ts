/** Small file operations. Most read files that may be absent, or vanish at any time, such as those of /proc. */
import {
  accessSync,
  chmodSync,
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { isMissing } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';

/** The text of a file; '' if it cannot be read. */
export function readOrEmpty(path: string, encoding: BufferEncoding = 'latin1'): string {
  return orElse(() => readFileSync(path, encoding), '');
}

/** The names in a directory; none if it cannot be read. */
export function namesIn(directory: string): string[] {
  return orElse(() => readdirSync(directory), []);
}

/** The text of a file; null if it does not exist. Other failures are thrown. */
export function readIfPresent(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

/** Creates a directory with its missing parents so that all users can traverse them, whatever the umask. */
export function makeOpenDirectory(path: string): void {
  const first = mkdirSync(path, { recursive: true });
  if (first === undefined) return;
  for (let made = path; made.length >= first.length; made = dirname(made)) chmodSync(made, 0o755);
}

/** Reads `length` bytes from a position of an open file; fewer only at its end. */
export function readAt(file: number, at: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  let done = 0;
  while (done < length) {
    const count = readSync(file, bytes, done, length - done, at + done);
    if (count === 0) break;
    done += count;
  }
  return bytes.subarray(0, done);
}

/** Whether this process may access a file; `mode` is `constants.W_OK` or the like. */
export function canAccess(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}

/**
 * The first bytes of a file that a task or an image controls. It may be a link, a pipe or huge: this neither follows
 * links nor blocks. Empty if an `owner` is given and the file has another. Throws if it cannot be read.
 */
export function readUntrusted(path: string | Buffer, maxBytes: number, owner?: number): Buffer {
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    if (owner !== undefined && fstatSync(file).uid !== owner) return Buffer.alloc(0);
    const bytes = Buffer.allocUnsafe(maxBytes);
    return bytes.subarray(0, readSync(file, bytes, 0, maxBytes, 0));
  } finally {
    closeSync(file);
  }
}

/** How long after this time of a file a change may leave it as it is. Times advance in ticks, or in whole seconds. */
export function tickMsOf(timeMs: number): number {
  return timeMs % 1000 === 0 ? 1020 : 20;
}
