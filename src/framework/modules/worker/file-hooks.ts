/** Leads the functions of `node:fs` to sent copies. Resolvers such as Prettier's search for packages with them. */
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { type Change, changeArguments, changeFileFunctions, pathIn } from './change-arguments.js';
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

function onlyReads(flags: unknown): boolean {
  return typeof flags === 'number' ? flags === fs.constants.O_RDONLY : typeof flags !== 'string' || flags === 'r';
}

function lead(copies: SentCopies, given: unknown[], at: number, use: Use): void {
  const path = usesRealPaths() ? null : pathIn(given[at]);
  if (path === null || !copies.mayLead(path, use)) return;

  const whole = resolve(path);
  const found = copies.find(whole, use);
  // A last slash matters in the prefix of `mkdtemp`.
  if (found !== whole) given[at] = path.endsWith('/') ? `${found}/` : found;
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

/** A folder may have real files and copies. */
function hookListing(object: object, name: string, own: OwnCopies): void {
  const original = Reflect.get(object, name) as (...given: unknown[]) => unknown;

  const apply = (target: typeof original, self: unknown, given: unknown[]): unknown => {
    const path = usesRealPaths() ? null : pathIn(given[0]);
    if (path === null || path.includes('node_modules')) return target.apply(self, given);

    const callback = given.at(-1);
    const options = typeof given[1] === 'function' ? undefined : given[1];
    const complete = (found: Listed[]): Listed[] =>
      withRealPaths(() => own.listing(resolve(path), [path, options], found));

    if (typeof callback === 'function') {
      const done = callback as (error: unknown, all?: Listed[]) => void;
      return target.call(self, given[0], options, (error: unknown, found: Listed[]) =>
        error === null
          ? done(
              null,
              orElse(() => complete(found), found),
            )
          : done(error),
      );
    }

    const found = target.apply(self, given) as Listed[] | Promise<Listed[]>;
    return Array.isArray(found) ? complete(found) : found.then(complete);
  };
  Reflect.set(object, name, new Proxy(original, { apply }));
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
  hookListing(fs, 'readdir', own);
  hookListing(fs, 'readdirSync', own);
  hookListing(fs.promises, 'readdir', own);
}
