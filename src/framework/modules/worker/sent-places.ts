/**
 * Where the user's modules are on an agent: their `__dirname` and `import.meta.url`. All that was sent must be at the
 * same path relative to a module as on the client.
 *
 * - With the option `files`, the working directory stands for one folder of the client, the origin. The modules below
 *   the origin are in the working directory.
 * - Another module stays at its path if the agent has it there, and every module does without that option. So programs
 *   on a shared file system read and write their own folders. Code that such a module names is found by sent-copies.ts.
 * - The rest is in the mirror: a tree of hard links, in which all that was sent has its whole path.
 *
 * If something was sent from outside the origin, the executor works in the mirror (working-folder.ts), so that `..`
 * leads to it.
 */
import * as fs from 'node:fs';
import { dirname, join, posix, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { orElse } from '../../../base/or-else.js';
import { logsOf } from '../../../containers/sandbox/log-folder.js';
import { MIRROR_FOLDER, WORKING_FOLDER_VARIABLE } from '../../../containers/sandbox/working-folder.js';
import { isClosed, OWN_DIRECTORY } from '../../../platform/system/closed-directory.js';
import { isBelow, linkPackages, linkTree } from './link-trees.js';
import { withRealPaths } from './real-paths.js';
import { CARRIED_FOLDER, type HookPlaces, PACKAGES_FOLDER, portablePath, type SentPackages } from './sent-code.js';
import { shareModules } from './shared-modules.js';

/** Of an executor with files: the URL of the origin, with a slash at its end. */
const CALLER_VARIABLE = 'METE_CALLER_DIRECTORY';
/** In a sandbox with files: their `SentPaths`, as JSON. Releases before 0.8.0 leave it out if all are below the origin. */
export const PATHS_FILE = `${PACKAGES_FOLDER}/paths.json`;

/** The `portablePath` of each path of the option `files`, and its name in the working directory. */
export type SentPaths = readonly (readonly [path: string, name: string])[];

interface Place {
  readonly filename: string;
  readonly dirname: string;
  readonly url: string;
}

/** Absolute paths on the client: the origin, and those of the option `files`. */
export interface Sources {
  readonly directory: string;
  readonly paths: readonly string[];
}

/** Called by the client: the environment of an executor with files. */
export function placeVariables({ directory, paths }: Sources, packages: SentPackages): Record<string, string> {
  const caller = pathToFileURL(`${directory}/`).href;
  const variables = { [CALLER_VARIABLE]: caller };
  if (packages.placedModules.length === 0) return variables;

  const origin = portablePath(caller);
  const start = join(directory, sep);
  const hasOuterPath =
    packages.ownFiles.some((path) => !isBelow(origin, path)) || paths.some((path) => !(path + sep).startsWith(start));
  return hasOuterPath ? { ...variables, [WORKING_FOLDER_VARIABLE]: origin } : variables;
}

/** Called by a driver: the variables of `placeVariables` that its client has given it. */
export function ownPlaceVariables(): Record<string, string> {
  const names = [CALLER_VARIABLE, WORKING_FOLDER_VARIABLE].filter((name) => name in process.env);
  return Object.fromEntries(names.map((name) => [name, process.env[name]!]));
}

/** Undefined without the option `files`. */
function currentOrigin(): string | undefined {
  const caller = process.env[CALLER_VARIABLE];
  return caller === undefined ? undefined : portablePath(caller);
}

/** The path from the sandbox to the working directory of this executor; '' if they are the same. */
function workingFolder(): string {
  const origin = currentOrigin();
  const folder = origin === undefined ? '' : join('/', MIRROR_FOLDER, origin);
  return process.cwd().endsWith(folder) ? folder : '';
}

export function currentSandbox(): string {
  const directory = process.cwd();
  return isClosed(directory) ? OWN_DIRECTORY : directory.slice(0, directory.length - workingFolder().length);
}

class SentPlaces {
  private readonly origin = currentOrigin();
  private readonly workingDirectory: string;
  private readonly paths: SentPaths = [];
  private readonly hasOwnFiles: boolean;

  constructor(
    private readonly sandbox: string,
    private readonly ownFolder: string,
    { ownFiles }: SentPackages,
    private readonly isDriver: boolean,
    private readonly usesCopies: boolean,
  ) {
    this.workingDirectory = sandbox + workingFolder();
    this.hasOwnFiles = ownFiles.length > 0;
    if (this.origin === undefined) return;

    const listed = orElse(() => JSON.parse(fs.readFileSync(join(sandbox, PATHS_FILE), 'utf8')) as SentPaths, null);
    this.paths = listed ?? [[this.origin, '']];
  }

  /** Null: the module stays at its path. */
  find(path: string): string | null {
    const { origin } = this;
    if (origin === undefined) return null;
    if (!isBelow(origin, path)) return fs.existsSync(path) ? null : this.buildMirror() + path;

    // A driver cannot work in the mirror, since its inputs and its result have paths in the sandbox.
    const needsMirror = this.isDriver && WORKING_FOLDER_VARIABLE in process.env;
    return needsMirror ? this.buildMirror() + path : this.workingDirectory + path.slice(origin.length);
  }

  get forHooks(): Omit<HookPlaces, 'ownFiles'> {
    const { origin, sandbox, ownFolder, usesCopies, workingDirectory } = this;
    const folders: [string, string][] = [[ownFolder, '']];
    if (origin !== undefined) folders.push([this.mirror, ''], [workingDirectory, origin]);

    const sentPaths = this.paths.map(([sent, name]) => [join(workingDirectory, name), sent] as const);
    return { sandbox, ownFolder, usesCopies, workingDirectory: process.cwd(), folders, sentPaths };
  }

  /** If one of these modules is in the working directory, adds what was sent at the paths by which it knows them. */
  surround(modules: readonly string[]): void {
    const { origin, sandbox, workingDirectory } = this;
    if (origin === undefined || !modules.some((path) => isBelow(origin, path))) return;

    if (workingDirectory === sandbox) this.completeSandbox(origin);
    else this.buildMirror();
  }

  /** The paths of the option `files` that are beside or above a module which stays, and so sees their originals. */
  bypassedBy(modules: readonly string[]): SentPaths {
    const { origin } = this;
    if (origin === undefined) return [];

    const staying = modules.filter((path) => !isBelow(origin, path) && fs.existsSync(path));
    const outside = this.paths.filter(([sent]) => !isBelow(origin, sent));
    return outside.filter(([sent]) => staying.some((path) => isBelow(posix.dirname(sent), path)));
  }

  private get mirror(): string {
    return join(this.parentOfMirror(), MIRROR_FOLDER);
  }

  /** Returns its path. */
  private buildMirror(): string {
    const { mirror } = this;
    const sentFolder = this.isDriver ? join(this.sandbox, CARRIED_FOLDER) : this.workingDirectory;

    this.buildOnce('mirror', () => {
      for (const [sent, name] of this.paths) linkTree(`${sentFolder}/${name}`, mirror + sent);
      linkTree(this.ownFolder, mirror);
      linkPackages(join(this.sandbox, PACKAGES_FOLDER), mirror);
    });
    return mirror;
  }

  /** Code that walks its working directory must not meet the mirror, so that is outside of it if possible. */
  private parentOfMirror(): string {
    const { sandbox, workingDirectory } = this;
    if (workingDirectory !== sandbox || this.isDriver) return sandbox;

    return fs.existsSync(logsOf(sandbox)) ? logsOf(sandbox) : join(sandbox, PACKAGES_FOLDER);
  }

  /** An absolute path of the option `files` has arrived under its base name. */
  private completeSandbox(origin: string): void {
    const { sandbox } = this;
    const renamed = this.paths.filter(
      ([sent, name]) => isBelow(origin, sent) && posix.relative(`${origin}/`, `${sent}/`) !== name,
    );
    if (renamed.length === 0 && !this.hasOwnFiles) return;

    this.buildOnce('sandbox', () => {
      for (const [sent, name] of renamed) linkTree(join(sandbox, name), sandbox + sent.slice(origin.length));
      linkTree(this.ownFolder + origin, sandbox);
      if (this.hasOwnFiles) linkPackages(join(sandbox, PACKAGES_FOLDER), sandbox);
    });
  }

  /** Later threads of the executor find a mark. */
  private buildOnce(name: string, build: () => void): void {
    const mark = join(this.sandbox, PACKAGES_FOLDER, `${name}.complete`);
    if (fs.existsSync(mark)) return;

    build();
    fs.mkdirSync(mark, { recursive: true });
  }
}

interface PlaceOptions {
  readonly usesCopies: boolean;
  readonly isDriver?: boolean;
  readonly warn?: ((text: string) => void) | undefined;
}

/** Defines the functions that bundled files call. All bundles of an executor have the same sent files. */
export function useSentPlaces(
  sandbox: string,
  ownFolder: string,
  packages: SentPackages,
  { usesCopies, isDriver = false, warn }: PlaceOptions,
): HookPlaces {
  const places = new SentPlaces(sandbox, ownFolder, packages, isDriver, usesCopies);
  places.surround(packages.placedModules);

  const [bypassed] = places.bypassedBy(packages.placedModules);
  if (bypassed !== undefined) {
    const [path, name] = bypassed;
    const reason = `the agent has the folder of the function's module, so paths relative to that module lead to ${path}`;
    warn?.(`${reason}, not to its sent copy; the copy is "${name}" in the working directory`);
  }

  const find = (url: string): string | null => withRealPaths(() => places.find(portablePath(url)));
  const metePlaceOf = (place: Place): Place => {
    const filename = find(place.url);
    return filename === null ? place : { filename, dirname: dirname(filename), url: pathToFileURL(filename).href };
  };

  Object.assign(globalThis, { metePlaceOf });
  shareModules((url) => {
    const path = portablePath(url);
    const inPackages = packages.linked
      .filter(([folder]) => isBelow(folder, path))
      .map(([folder, name]) => join(dirname(ownFolder), 'node_modules', name, path.slice(folder.length)));
    return { place: find(url) ?? path, copies: usesCopies ? [ownFolder + path] : [], inPackages };
  }, packages.linked.length > 0);

  return { ...places.forHooks, ownFiles: packages.ownFiles };
}
