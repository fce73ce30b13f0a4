/** Applies the decisions of project-files.ts to the functions of `node:fs`, `node:sqlite` and `node:child_process`. */
import programs from 'node:child_process';
import fs, { type Dir, type Dirent, type RmOptions, type Stats } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { unescape } from 'node:querystring';
import type { DatabaseSyncOptions } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { orElse } from '../../../base/or-else.js';
import { type Change, changeArguments, changeFileFunctions, pathIn } from './change-arguments.js';
import { statOf } from './project-places.js';
import { type Entries, kindOf, type ProjectFiles } from './project-files.js';
import type { FileFacts } from './project-wire.js';
import { usesRealPaths, withRealPaths } from './real-paths.js';

interface ListOptions {
  readonly encoding?: BufferEncoding | 'buffer' | null;
  readonly withFileTypes?: boolean;
  readonly recursive?: boolean;
}

/** `write` replaces a file. The result of `update` depends on what the file was. `mkdir` may make the parents, too. */
type Use = 'read' | 'write' | 'update' | 'remove' | 'mkdir';

/** By the name of a function, the uses of its arguments. */
const USES: Readonly<Record<string, readonly (Use | null)[]>> = {
  copyFile: ['read', 'write'],
  link: ['update', 'write'],
  mkdir: ['mkdir'],
  mkdtemp: ['write'],
  symlink: [null, 'write'],
  ...Object.fromEntries(['openAsBlob', 'readFile', 'readlink'].map((name) => [name, ['read']])),
  ...Object.fromEntries(['chmod', 'truncate', 'utimes'].map((name) => [name, ['update']])),
};

const SQLITE_URI = /^file:(?:\/\/(?:localhost)?(?=\/))?([^?#]*)(\?[^#]*)?/;

/** The types of entries in libuv. */
const DIRENT_TYPES = { file: 1, folder: 2, link: 3 };
const NewDirent = fs.Dirent as unknown as new (name: string | Buffer, type: number, parent: string) => Dirent;

/** Of the flags of `open`. */
function useOf(flags: unknown): Use {
  const { O_WRONLY, O_RDWR, O_CREAT, O_TRUNC, O_EXCL } = fs.constants;
  if (typeof flags === 'string') return /^w\+?$/.test(flags) ? 'write' : /[aw+]/.test(flags) ? 'update' : 'read';
  if (typeof flags !== 'number' || (flags & (O_WRONLY | O_RDWR | O_CREAT)) === 0) return 'read';
  return (flags & (O_CREAT | O_TRUNC | O_EXCL)) === (O_CREAT | O_TRUNC) ? 'write' : 'update';
}

/** Null if Node lacks it. Some versions warn when it loads, which must not show in calls that do not use it. */
function loadSqlite(): object | null {
  const emitWarning: unknown = Reflect.get(process, 'emitWarning');
  process.emitWarning = () => undefined;
  const sqlite = orElse(() => process.getBuiltinModule('node:sqlite'), null);
  Object.assign(process, { emitWarning });
  return sqlite ?? null;
}

function withFacts(stats: Stats, { mode, size, mtimeMs }: FileFacts): Stats {
  const number = typeof stats.size === 'bigint' ? (value: number) => BigInt(Math.floor(value)) : Number;
  const facts = { mode: number(mode), size: number(size), mtimeMs: number(mtimeMs), mtime: new Date(mtimeMs) };
  return Object.assign(stats, facts);
}

/** Replaces what an open folder reads. */
function withEntries(opened: Dir, entries: Dirent[]): Dir {
  const rest = entries.values();
  const readSync = (): Dirent | null => rest.next().value ?? null;

  const read = (done?: (error: null, entry: Dirent | null) => void): Promise<Dirent | null> | void =>
    done === undefined ? Promise.resolve(readSync()) : process.nextTick(done, null, readSync());

  async function* all(): AsyncGenerator<Dirent> {
    try {
      yield* rest;
    } finally {
      await opened.close();
    }
  }
  return Object.assign(opened, { readSync, read, entries: all, [Symbol.asyncIterator]: all });
}

class ProjectHooks {
  /** `standIn`: a folder that exists. A function runs on it if its result will be replaced. */
  constructor(
    private readonly files: ProjectFiles,
    private readonly standIn: string,
  ) {}

  lead(given: unknown[], at: number, use: Use): void {
    const path = pathIn(given[at]);
    if (path === null) return;

    const whole = resolve(path);
    const { files } = this;
    if (use === 'write' || use === 'update') files.checkFolder(dirname(whole));

    const found =
      use === 'read'
        ? files.find(whole, use)
        : use === 'update'
          ? files.prepareUpdate(whole)
          : files.targetOf(whole, use === 'remove');
    // A last slash matters in the prefix of `mkdtemp`.
    if (found !== whole) given[at] = (found as string) + (path.endsWith('/') ? '/' : '');
  }

  remove(name: string, given: unknown[]): void {
    const path = pathIn(given[0]);
    if (path === null) return;

    const isTree = (given[1] as RmOptions | undefined)?.recursive === true;
    const found = this.files.prepareRemoval(resolve(path), isTree ? 'tree' : name === 'rmdir' ? 'folder' : 'file');
    if (found !== resolve(path)) given[0] = found;
  }

  test(name: string, given: unknown[]): ReturnType<Change> {
    const path = pathIn(given[0]);
    const whole = path === null ? null : resolve(path);
    const found = whole === null ? null : this.files.find(whole, 'test');
    if (found === null || found === whole) return undefined;

    given[0] = typeof found === 'string' ? found : this.standIn;
    if (name === 'realpath') return (real) => (typeof real === 'string' ? whole : Buffer.from(whole!));
    if (typeof found === 'string' || !name.endsWith('stat')) return undefined;

    const mode = name === 'lstat' && found.isLink ? fs.constants.S_IFLNK | 0o777 : found.mode;
    return (stats) => withFacts(stats as Stats, { ...found, mode });
  }

  list(name: string, given: unknown[]): ReturnType<Change> {
    const path = pathIn(given[0]);
    if (path === null) return undefined;

    const options = (typeof given[1] === 'string' ? { encoding: given[1] } : Object(given[1])) as ListOptions;
    const all = this.walk(resolve(path), options.recursive === true);
    if (all === null) return void this.lead(given, 0, 'read');

    given[0] = this.standIn;
    if (typeof given[1] === 'object') given[1] = {};

    const { encoding } = options;
    const encoded = (text: string): string | Buffer =>
      encoding === 'buffer' ? Buffer.from(text) : Buffer.from(text).toString(encoding ?? 'utf8');
    const hasTypes = name === 'opendir' || options.withFileTypes === true;
    const listed = all.flatMap(([folder, entries]) =>
      [...entries.keys()].sort().map((one) => {
        const parent = folder === '' ? path : join(path, folder);
        return hasTypes
          ? new NewDirent(encoded(one), DIRENT_TYPES[entries.get(one)!], parent)
          : encoded(join(folder, one));
      }),
    );
    return (opened) => (name === 'opendir' ? withEntries(opened as Dir, listed as Dirent[]) : listed);
  }

  /** SQLite takes a path, or a `file:` URI, which may be relative and have parameters. */
  openDatabase(given: unknown[], isReadOnly: boolean): void {
    const [, inUri, query = ''] = SQLITE_URI.exec(String(given[0])) ?? [];
    const mode = new URLSearchParams(query).get('mode');
    const path = inUri === undefined ? pathIn(given[0]) : unescape(inUri);
    if (path === ':memory:' || mode === 'memory') return;

    const led = [path];
    this.lead(led, 0, isReadOnly || mode === 'ro' ? 'read' : 'update');
    if (led[0] !== path) given[0] = inUri === undefined ? led[0] : pathToFileURL(led[0]!).href + query;
  }

  /** Node copies or moves a tree in native code, so all of it must be in one place. */
  transfer(given: unknown[], use: 'read' | 'update'): void {
    const path = pathIn(given[0]);
    this.lead(given, 0, use);
    this.lead(given, 1, 'write');

    const source = pathIn(given[0]);
    for (const [folder, entries] of (path === null ? null : this.walk(resolve(path), true, true)) ?? []) {
      for (const name of entries.keys()) {
        const whole = resolve(path!, folder, name);
        if (this.files.find(whole, 'load') !== resolve(source!, folder, name)) return void this.files.refuse(whole);
      }
    }
  }

  /** The entries by their folder below `top`. Null if the agent's are right, unless `always` asks for those, too. */
  private walk(top: string, isRecursive: boolean, always = false): (readonly [string, Entries])[] | null {
    const place = this.files.places.placeOf(top, false);
    if (place === null || (!place.isPrivate && this.files.places.hasFolder(place.here))) return null;

    const all: (readonly [string, Entries])[] = [];
    const folders = [''];
    let differs = always;

    // The loop also visits the folders that it adds.
    for (const folder of folders) {
      const listed = this.files.list(join(top, folder));
      if (listed === null && !isRecursive) return null;

      const real = listed === null ? this.files.sentVersionOf(join(top, folder)) : '';
      const own = statOf(real)?.isDirectory() === true ? fs.readdirSync(real, { withFileTypes: true }) : [];
      const entries = listed ?? new Map(own.map((one) => [one.name, kindOf(one)]));
      differs ||= listed !== null;
      all.push([folder, entries]);
      const inner = isRecursive ? [...entries.keys()].filter((name) => entries.get(name) === 'folder') : [];
      for (const name of inner.sort()) folders.push(join(folder, name));
    }
    return differs ? all : null;
  }
}

/** `applies`: whether the code that runs now is the user's. */
export function hookProject(files: ProjectFiles, standIn: string, applies: () => boolean): void {
  const hooks = new ProjectHooks(files, standIn);
  const ofUser =
    (change: Change): Change =>
    (given) =>
      usesRealPaths() || !applies() ? undefined : withRealPaths(() => change(given));

  const hook = (name: string, change: Change): void => changeFileFunctions(name, ofUser(change));

  for (const [name, uses] of Object.entries(USES)) {
    hook(name, (given) => {
      for (const [at, use] of uses.entries()) if (use !== null) hooks.lead(given, at, use);
    });
  }

  const realpath = ofUser((given) => hooks.test('realpath', given));
  for (const one of [fs.realpath, fs.realpathSync]) changeArguments(one, 'native', realpath);
  for (const name of ['access', 'exists', 'lstat', 'stat', 'realpath']) hook(name, (given) => hooks.test(name, given));
  for (const name of ['opendir', 'readdir']) hook(name, (given) => hooks.list(name, given));
  for (const name of ['rm', 'rmdir', 'unlink']) hook(name, (given) => hooks.remove(name, given));
  hook('cp', (given) => hooks.transfer(given, 'read'));
  hook('rename', (given) => {
    const [source] = given;
    hooks.transfer(given, 'update');
    hooks.lead([source], 0, 'remove');
  });

  // Streams call `open`.
  hook('open', (given) => hooks.lead(given, 0, useOf(given[1])));
  for (const [name, usual] of Object.entries({ appendFile: 'a', writeFile: 'w' })) {
    hook(name, (given) => hooks.lead(given, 0, useOf((given[2] as { flag?: unknown } | undefined)?.flag ?? usual)));
  }

  const openDatabase: Change = (given) => {
    const isReadOnly = (given[1] as DatabaseSyncOptions | undefined)?.readOnly === true;
    hooks.openDatabase(given, isReadOnly);
  };
  changeArguments(loadSqlite() ?? {}, 'DatabaseSync', ofUser(openDatabase));

  // All asynchronous starts end in one method. A fork, which has `execPath`, gets these hooks itself.
  const start = ofUser(([given]) =>
    Object.hasOwn(Object(given) as object, 'execPath') ? undefined : files.checkProgram(),
  );
  changeArguments(programs.ChildProcess.prototype, 'spawn', start);
  for (const name of ['spawnSync', 'execSync', 'execFileSync']) changeArguments(programs, name, start);

  const loadEnvFile: Change = (given) => hooks.lead(Object.assign(given, [given[0] ?? '.env']), 0, 'read');
  changeArguments(process, 'loadEnvFile', ofUser(loadEnvFile));
  syncBuiltinESMExports();
}
