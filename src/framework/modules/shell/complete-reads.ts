/**
 * File system functions for tinyglobby, which by itself omits files without an error: those in directories that cannot
 * be read, those whose names are not UTF-8, and those in a linked directory within another if the paths of both begin
 * alike, such as `v1` and `v1-logs`.
 */
import { readdir, realpath, stat } from 'node:fs';
import { basename, join } from 'node:path';
import { nameOf, pathOf, REPLACEMENT } from '../../../base/file-names.js';

/** The directory for recovered files in each ext4 file system. Only root can read it. */
const RECOVERED = 'lost+found';

interface Functions {
  readonly readdir: typeof readdir;
  readonly realpath: typeof realpath;
}

type Callback<T> = (error: NodeJS.ErrnoException | null, result?: T) => void;

/** `failed` is called for each directory that cannot be read, and each link that leads nowhere, unless it is hidden. */
export function completeReads(failed: (error: NodeJS.ErrnoException) => unknown): Functions {
  const read = (path: string, options: { withFileTypes: true }, done: Callback<unknown[]>): void => {
    readdir(pathOf(path), options, (error, entries) => {
      if (error !== null && basename(path) !== RECOVERED) failed(error);
      if (error !== null || !entries.some(({ name }) => name.includes(REPLACEMENT))) return done(error, entries);
      readBytes(path, done);
    });
  };
  // tinyglobby compares the beginnings of these paths. With a slash at the end only directories within another match.
  const resolveLink = (path: string, done: Callback<string>): void => {
    realpath(pathOf(path), (error, target) => {
      if (error?.code === 'ENOENT' && !basename(path).startsWith('.')) failed(error);
      if (error !== null) return done(error);
      stat(target, (_error, found) => done(null, found?.isDirectory() === true ? join(target, '/') : target));
    });
  };
  return { readdir: read, realpath: resolveLink } as unknown as Functions;
}

/** Reads a directory with names that are not UTF-8. */
function readBytes(path: string, done: Callback<unknown[]>): void {
  readdir(pathOf(path), { withFileTypes: true, encoding: 'buffer' }, (error, entries) => {
    if (error !== null) return done(error);
    done(
      null,
      entries.map((entry) => Object.assign(entry, { name: nameOf(entry.name as unknown as Buffer) })),
    );
  });
}
