/**
 * The user's own code that is named by a path which no bundler follows: the file of a `Worker`, or what a `require` of
 * `createRequire` loads. It travels as files, with the files that it imports. Data, which may be secret, does not.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { holdsCredentials } from '../../task/shell/credentials.js';
import { pathsDownTo, rulesBehindLink } from '../../task/shell/ignore-rules.js';
import { TreeWalk } from '../../task/shell/tree-walk.js';
import { nearestPackage } from '../worker/nearest-package.js';
import { packageNameOf } from '../worker/sent-code.js';
import { loadsIn, plainCode, type Request } from './code-loads.js';
import { lateRequests, resolvesLate } from './late-imports.js';
import { folderOf, type Package, packageOf } from './package-folders.js';

const SCRIPT = /\.[cm]?[jt]sx?$/;
const CODE = /\.(?:[cm]?[jt]s|wasm|node)$/;

/** Stands for the computed part of a path. No file has a NUL in its name, so only a wildcard matches it. */
const ANY_NAME = '\0';

/** Any variable may hold the folder of the module. A false alarm only sends more code. */
const FOLDER = String.raw`(?:\b__dirname|import\.meta\.dirname|import\.meta\.url\)\)|\b(?:join|resolve)\)?\([\w$]+(?=,))`;
/** In plain code, the forms of a path that is relative to its module. */
const PATHS = [
  /\bURL\(["`]([^"`]+)["`],import\.meta\.url/g,
  /\b(?:require|import\.meta)\.resolve\("(\.[^"]+)"/g,
  new RegExp(String.raw`${FOLDER}[,+]"([^"]+(?:","[^"]+)*)"`, 'g'),
  new RegExp(String.raw`${FOLDER}\}([^\x60$]+)\x60`, 'g'),
];
/** What precedes a path that Node resolves as a module: it may lack its extension, or name JSON. */
const BEFORE_LOADED = /\b(?:require|fork)\((?:require\("[\w:]+"\)|\(0,)?[\w.]*(?:\)?\(|`\$\{)?$/;
const STARTS_ITSELF =
  /(?:\b(?:Worker|fork)\)?\(|\bfilename:)(?:new URL\(|fileURLToPath\()?(?:__filename|import\.meta\.(?:url|filename))/;
const IMPORT = /\b(?:from|import\(?)"([^"]+)"/g;

/** The folders around the module that names a path do not count as ignored: its own code travels, too. */
export function staysAtHome(path: string, isFolder: boolean, module: string): boolean {
  const isIgnored = (one: string): boolean => rulesBehindLink(one, isFolder, process.cwd(), [dirname(module)]) === null;
  return isIgnored(path) || isIgnored(realpathSync(path));
}

/** The files below a folder, without hidden ones and packages. */
function filesIn(folder: string, allowedPaths?: readonly string[]): string[] {
  const omits = (name: string): boolean => /^(?:\.|node_modules$)/.test(basename(name));
  const walk = new TreeWalk({
    base: process.cwd(),
    keepsLinks: false,
    omits,
    allowedPaths,
    onUnreadable: () => undefined,
  });
  const entries = orElse(() => [...walk.entriesOf(folder, '')], []);
  return entries.filter(({ kind }) => kind === 'file').map(({ name }) => name);
}

/** A match of a computed path may never be loaded, so credentials stay at home. So does a file that cannot be read. */
function mayTravel(folder: string, name: string): boolean {
  return orElse(() => !holdsCredentials(folder, join(folder, name)), false);
}

/** The scripts whose whole name, with its extension, a computed path can spell. `NAME/secrets` spells none. */
function scriptsSpelledBy(path: string): string[] {
  if (path.endsWith(ANY_NAME)) return ['.js', '.cjs', '.mjs'].map((extension) => path + extension);
  return SCRIPT.test(path) ? [path] : [];
}

interface Computed {
  /** The literal start of the request, up to its last slash, and the folder that it means. */
  readonly prefix: string;
  readonly folder: string;
  readonly pattern: RegExp;
  /** A request such as `./${name}` says too little to bundle the JSON files of a whole project, or ignored scripts. */
  readonly isSpecific: boolean;
}

/** Null unless the request is relative and computed, and its folder exists. */
function computedOf(module: string, request: Request): Computed | null {
  const [start = ''] = request;
  if (request.length === 1 || !/^\.\.?\//.test(start)) return null;

  const prefix = start.slice(0, start.lastIndexOf('/') + 1);
  const folder = resolve(dirname(module), prefix);
  if (!existsSync(folder)) return null;

  const literals = request.map((part) => part.replace(/[^\w/]/g, '\\$&'));
  const source = literals.reduce((all, part) => `${all}${all.endsWith('/') ? '.*' : '[^/]*'}${part}`);
  const pattern = new RegExp(String.raw`^${source}(?:(?:/index)?\.\w+)?$`);
  return { prefix, folder, pattern, isSpecific: /[^./]/.test(request.join('')) };
}

/** The JSON files that a request may mean, but `matchesOf` leaves out. Each travels only when it is loaded. */
function lateMatchesOf(module: string, request: Request): string[] {
  const computed = computedOf(module, request);
  if (computed === null || computed.isSpecific || staysAtHome(computed.folder, true, module)) return [];

  const { prefix, folder, pattern } = computed;
  const names = filesIn(folder).filter((name) => name.endsWith('.json') && pattern.test(prefix + name));
  return names.filter((name) => mayTravel(folder, name)).map((name) => join(folder, name));
}

/** The requests for the files that a relative, computed one may mean, such as `./formats/${name}`. */
export function matchesOf(module: string, request: Request): string[] {
  const computed = computedOf(module, request);
  if (computed === null) return [];

  const { prefix, folder, pattern, isSpecific } = computed;
  const dataName = request.at(-1)!.endsWith('.txt') ? /\.(?:txt|json)$/ : /\.json$/;

  // Generated code is often ignored. A pattern that excludes the script whatever name is computed (`gen/*`, `*.js`)
  // would make every call fail, so it does not apply. A pattern that picks some computed names may protect a secret.
  const allowedPaths = isSpecific ? scriptsSpelledBy(request.join(ANY_NAME).slice(prefix.length)) : undefined;
  const scripts = filesIn(folder, allowedPaths).filter((name) => SCRIPT.test(name));

  const takesData = isSpecific && !SCRIPT.test(request.at(-1)!) && !staysAtHome(folder, true, module);
  const data = takesData ? filesIn(folder).filter((name) => dataName.test(name)) : [];

  const matches = [...scripts, ...data].filter((name) => pattern.test(prefix + name) && mayTravel(folder, name));
  return matches.map((name) => prefix + name);
}

export class NamedFiles {
  readonly paths = new Set<string>();
  /** The packages that the files import, each with the folder whose `node_modules` has it. */
  readonly packages: (Package & { readonly home: string })[] = [];
  /** The files that are named by a path, and so may be started. */
  readonly started = new Set<string>();
  readonly lateFiles = new Set<string>();
  /** By file, the paths of the files and the names of the packages that it imports. */
  private readonly imports = new Map<string, string[]>();

  /** `onScript` gets each script that travels. `servesOnDemand` false: late files travel, but none from subfolders. */
  constructor(
    private readonly onScript: (path: string, text: string) => void,
    private readonly servesOnDemand: boolean,
  ) {}

  /** The names of the packages that one of the files needs. */
  packagesOf(path: string): string[] {
    // The loop also visits the files that it adds.
    const all = new Set([path]);
    for (const one of all) for (const imported of this.imports.get(one) ?? []) all.add(imported);
    return [...all].filter((one) => !isAbsolute(one));
  }

  noteComputed(module: string, requests: readonly Request[]): void {
    for (const request of requests) {
      for (const path of lateMatchesOf(module, request)) {
        if (this.servesOnDemand) this.lateFiles.add(path);
        else if (dirname(path) === computedOf(module, request)!.folder) this.paths.add(path);
      }
    }
  }

  /** Adds what a bundled file names. */
  async note(module: string, text: string): Promise<void> {
    const code = await plainCode(module, text);
    await this.addPaths(module, code);

    const late = /\bcreateRequire\b/.test(code) ? [...lateRequests(code)] : [];
    for (const request of late) if (request.startsWith('.')) await this.addRequest(module, request);
  }

  private async addPaths(module: string, code: string): Promise<void> {
    const paths = STARTS_ITSELF.test(code) ? [await this.add(module, module)] : [];

    for (const { index, 0: whole, 1: parts = '' } of PATHS.flatMap((form) => [...code.matchAll(form)])) {
      const path = join(dirname(module), ...parts.split('","'));
      const isLoaded = whole.startsWith('require.') || BEFORE_LOADED.test(code.slice(Math.max(0, index - 60), index));
      if (isLoaded) paths.push(await this.addRequest(module, path));
      else if (CODE.test(path)) paths.push(await this.add(module, path));
    }
    for (const path of paths) if (path !== null && SCRIPT.test(path)) this.started.add(path);
  }

  /** Returns the path of the file or the name of the package; null if it stays. */
  private async addRequest(module: string, request: string): Promise<string | null> {
    if (isBuiltin(request)) return null;

    const name = packageNameOf(request);
    const folder = name === null ? '' : folderOf(name, dirname(module));
    if (name !== null && folder !== '') {
      const home = pathsDownTo(dirname(module)).findLast((one) => existsSync(join(one, 'node_modules', name)))!;
      this.packages.push({ name, folder, home });
      return name;
    }

    const path = orElse(() => createRequire(module).resolve(request), '');
    return CODE.test(path) || path.endsWith('.json') ? this.add(module, path) : null;
  }

  /** Returns the path; null if the file stays. */
  private async add(module: string, path: string): Promise<string | null> {
    if (this.paths.has(path)) return path;
    if (packageOf(path) !== null || !orElse(() => statSync(path).isFile(), false)) return null;
    if (staysAtHome(path, false, module)) return null;

    this.paths.add(path);
    if (SCRIPT.test(path)) await this.follow(path);
    return path;
  }

  private async follow(path: string): Promise<void> {
    // The nearest manifest says whether a script is an ES module, and resolves its requests that begin with `#`.
    const folder = nearestPackage(dirname(path));
    if (folder !== null) await this.add(path, join(folder, 'package.json'));

    const text = readFileSync(path, 'utf8');
    const code = await plainCode(path, text);
    this.onScript(path, text);
    await this.addPaths(path, code);

    const loaded = (await loadsIn(path, code, 'all')).flatMap((load) => load.requests);
    const requests = [
      ...Array.from(code.matchAll(IMPORT), ([, request]) => request!),
      ...loaded.flatMap((request) => (request.length === 1 ? request : matchesOf(path, request))),
      ...(resolvesLate(code) ? lateRequests(code) : []),
    ];
    this.noteComputed(path, loaded);

    const imports: string[] = [];
    for (const request of new Set(requests)) {
      const imported = await this.addRequest(path, request);
      if (imported !== null) imports.push(imported);
    }
    this.imports.set(path, imports);
  }
}
