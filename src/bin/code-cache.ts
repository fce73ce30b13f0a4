/**
 * Stores V8's bytecode of a script between runs, in `$XDG_CACHE_HOME/mete` or `~/.cache/mete`. V8 runs a cache without
 * checking its content, and compares only the length of the source. So the name of a file has a hash of the source, the
 * file ends with a checksum, and only the user may be able to write the file and its directory. The cache is optional:
 * after any error the script is compiled.
 */
import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { replaceFile } from '../base/replace-file.js';

/** Older files are removed; each has up to a few megabytes. */
export const MAX_CACHE_FILES = 48;
const SUFFIX = '.v8';
const CHECKSUM_BYTES = 4;
const WRITABLE_BY_OTHERS = 0o022;

/** The directory of the cache; null if there is none, as on Windows, whose permissions are not checked here. */
export function cacheDirectory(environment: NodeJS.ProcessEnv): string | null {
  const { METE_CODE_CACHE: setting, XDG_CACHE_HOME: caches = '', HOME: home = '' } = environment;
  if (setting === 'off' || process.geteuid === undefined) return null;
  if (isAbsolute(caches)) return join(caches, 'mete');
  return isAbsolute(home) ? join(home, '.cache/mete') : null;
}

function isPrivate({ uid, mode }: Stats): boolean {
  return uid === process.geteuid?.() && (mode & WRITABLE_BY_OTHERS) === 0;
}

function isPrivateDirectory(path: string): boolean {
  const found = lstatSync(path);
  return found.isDirectory() && isPrivate(found);
}

/** The cached data; undefined if it is missing, corrupted, or writable by another user. */
export function readCache(directory: string, name: string): Buffer | undefined {
  let file: number | undefined;
  try {
    if (!isPrivateDirectory(directory)) return undefined;
    file = openSync(join(directory, name + SUFFIX), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    const found = fstatSync(file);
    if (!found.isFile() || !isPrivate(found)) return undefined;
    const content = readFileSync(file);
    const data = content.subarray(0, -CHECKSUM_BYTES);
    return content.readUInt32LE(data.length) === crc32(data) ? data : undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Creates a missing directory, but none in a directory of another user, as under `sudo` with that user's HOME. */
function createDirectory(path: string, levels: number): void {
  if (statSync(path, { throwIfNoEntry: false }) !== undefined || levels === 0) return;
  createDirectory(dirname(path), levels - 1);
  if (statSync(dirname(path)).uid === process.geteuid?.()) mkdirSync(path, { mode: 0o700 });
}

function removeOldest(directory: string): void {
  const paths = readdirSync(directory)
    .filter((name) => name.includes(SUFFIX))
    .map((name) => join(directory, name));
  const files = paths.map((path) => ({ path, writtenMs: lstatSync(path).mtimeMs }));
  files.sort((a, b) => b.writtenMs - a.writtenMs);
  for (const { path } of files.slice(MAX_CACHE_FILES)) rmSync(path, { force: true });
}

/** Replaces a file atomically. `create` is called only if the cache can be written. */
export function writeCache(directory: string, name: string, create: () => Buffer): void {
  try {
    createDirectory(directory, 2);
    if (!isPrivateDirectory(directory)) return;
    const write = (file: number): void => {
      const data = create();
      const checksum = Buffer.alloc(CHECKSUM_BYTES);
      checksum.writeUInt32LE(crc32(data));
      writeFileSync(file, Buffer.concat([data, checksum]));
    };
    replaceFile(join(directory, name + SUFFIX), write, { survives: 'process-crash', mode: 0o600 });
    removeOldest(directory);
  } catch {
    // The next run compiles the script again.
  }
}
