/** Leads the functions of `node:fs` to sent copies. Resolvers such as Prettier's search for packages with them. */
import { randomUUID } from 'node:crypto';
import fs, { type Dir, type Dirent } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { types } from 'node:util';
import { orElse } from '../../../base/or-else.js';
import { type Change, changeArguments, changeFileFunctions, formsOf, onlyReads, pathIn } from './change-arguments.js';
import { withEntries } from './listed-dir.js';
import { FILE_NOTICES } from './notices.js';
import type { Listed, OwnCopies } from './own-copies.js';
import { usesRealPaths, withRealPaths } from './real-paths.js';
import type { SentCopies, Use } from './sent-copies.js';

/** By the name of a function, the uses of its arguments. Streams call `open`. */
const READERS: Readonly<Record<string, readonly Use[]>> = {
  access: ['test'],
  exists: ['test'],
  lstat: ['test'],
  stat: ['test'],
  opendir: ['list'],
  readdir: ['list'],
  copyFile: ['read', 'write'],
  cp: ['read', 'write'],
  open: ['read'],
  readFile: ['read'],
  realpath: ['read'],
};

/** These need hooks only for own files. By name, the indexes of their paths. */
const WRITERS: Readonly<Record<string, readonly number[]>> = { link: [0, 1], rename: [0, 1], symlink: [1] };
const WITH_ONE_PATH =
  'appendFile chmod chown lchown lutimes mkdir mkdtemp openAsBlob readlink rm rmdir truncate unlink utimes watch writeFile';

let hasReportedCopy = false;

function lead(copies: SentCopies, given: unknown[], at: number, use: Use): void {
  const path = usesRealPaths() ? null : pathIn(given[at]);
  if (path === null || !copies.mayLead(path, use)) return;

  const whole = resolve(path);
  const found = copies.find(whole, use);
  if (found === whole) return;

  // A last slash matters in the prefix of `mkdtemp`.
  given[at] = path.endsWith('/') ? `${found}/` : found;

  if (hasReportedCopy || found !== copies.own?.copyOf(whole) || copies.own.sent.has(whole)) return;
  hasReportedCopy = true;
  FILE_NOTICES.post({ kind: 'copied-folder' });
}

/** Copies may be on another disk than the agent's files, where `rename` fails. So a file is moved beside its target. */
function moveBesideTarget(given: unknown[]): void {
  const [from, to] = [pathIn(given[0])!, pathIn(given[1])!];
  if (!fs.lstatSync(from).isFile() || fs.statSync(from).dev === fs.statSync(dirname(to)).dev) return;

  const beside = `${to}.${randomUUID()}`;
  fs.copyFileSync(from, beside);
  fs.unlinkSync(from);
  given[0] = beside;
}

function hookWriters(copies: SentCopies, own: OwnCopies): void {
  for (const name of [...Object.keys(WRITERS), ...WITH_ONE_PATH.split(' ')]) {
    changeFileFunctions(name, (given) => {
      const [first, second] = given;
      const path = usesRealPaths() ? null : pathIn(first);
      if (path === null) return;

      const isTree = name === 'mkdir' && (second as fs.MakeDirectoryOptions | undefined)?.recursive === true;
      for (const at of WRITERS[name] ?? [0]) lead(copies, given, at, isTree ? 'tree' : 'write');

      // The function itself reports what fails here.
      const prepare = (): void => {
        if (name === 'rename' && (given[0] === first) !== (given[1] === second)) moveBesideTarget(given);

        const twin = name === 'rm' || name === 'rmdir' ? own.twinOf(resolve(path)) : null;
        if (twin !== null)
          fs[name === 'rm' ? 'rmSync' : 'rmdirSync'](twin, typeof second === 'object' ? { ...second } : {});
      };
      withRealPaths(() => orElse(prepare, undefined));
    });
  }
}

/** A folder may have real files and copies. `complete` replaces what a function has found in it. */
function hookListing<T>(name: string, complete: (path: string, options: unknown, found: T) => T): void {
  const apply = (target: (...given: unknown[]) => unknown, self: unknown, given: unknown[]): unknown => {
    const path = usesRealPaths() ? null : pathIn(given[0]);
    if (path === null || path.includes('node_modules')) return target.apply(self, given);

    const callback = given.at(-1);
    const options = typeof given[1] === 'function' ? undefined : given[1];
    const whole = (found: T): T => orElse(() => withRealPaths(() => complete(path, options, found)), found);

    if (typeof callback === 'function') {
      const done = callback as (error: unknown, all?: T) => void;
      const answer = (error: unknown, found: T): void => (error === null ? done(null, whole(found)) : done(error));
      return target.call(self, given[0], options, answer);
    }

    const found = target.apply(self, given) as T | Promise<T>;
    return types.isPromise(found) ? found.then(whole) : whole(found);
  };

  for (const [object, key] of formsOf(name)) Reflect.set(object, key, new Proxy(Reflect.get(object, key), { apply }));
}

function hookListings(own: OwnCopies): void {
  hookListing<Listed[]>('readdir', (path, options, found) => own.listing(resolve(path), [path, options], found));

  hookListing<Dir>('opendir', (path, options, opened) => {
    const folder = resolve(path);
    if (!fs.existsSync(own.copyOf(folder))) return opened;

    const typed = { ...(options as object), withFileTypes: true } as const;
    const real = own.twinOf(folder) === null ? [] : fs.readdirSync(path, typed);
    return withEntries(opened, own.listing(folder, [path, typed], real) as Dirent[]);
  });
}

/** Node copies a tree in native code, unless it has a filter. With one, it uses the functions that have hooks. */
function filterCopy(given: unknown[], own: OwnCopies): void {
  const [path, options] = [pathIn(given[0]), given[2]];
  if (path === null || typeof options !== 'object' || withRealPaths(() => own.twinOf(resolve(path))) === null) return;

  const { filter = () => true, force = true } = { ...options } as fs.CopyOptions;
  const prepare = (from: string, to: string): unknown => {
    const isWanted = filter(from, to);

    // Native code also replaces an existing file.
    const isCopy = withRealPaths(() => own.find(resolve(from)) !== null) && fs.lstatSync(from).isFile();
    if (isCopy && force && isWanted && !types.isPromise(isWanted)) orElse(() => fs.unlinkSync(to), undefined);
    return isWanted;
  };
  given[2] = { ...options, filter: prepare };
}

export function hookFiles(copies: SentCopies): void {
  for (const [name, uses] of Object.entries(READERS)) {
    const change: Change = (given) => {
      const writes = name === 'open' && !onlyReads(given[1]);
      for (const [at, use] of uses.entries()) lead(copies, given, at, writes ? 'write' : use);
    };

    if (name === 'realpath') for (const one of [fs.realpath, fs.realpathSync]) changeArguments(one, 'native', change);
    changeFileFunctions(name, change);
  }

  const { own } = copies;
  if (own === null) return;

  hookWriters(copies, own);
  hookListings(own);
  changeFileFunctions('cp', (given) => filterCopy(given, own));
}
