/**
 * Where the user's modules are on an agent: their `__dirname` and `import.meta.url`. All that was sent must be at the
 * same path relative to a module as on the client.
 *
 * - A module stays at its path if nothing was sent, or if the agent has it there and no sent file is near it. So
 *   programs on a shared file system read and write their own folders.
 * - Else it is in the sandbox, if that stands for one folder of the client which has the module and all that was sent.
 * - Else it is in a mirror: a tree of hard links, in which all that was sent has its whole path.
 */
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import Module, { createRequire } from 'node:module';
import { dirname, join, posix } from 'node:path';
import { pathToFileURL } from 'node:url';
import { nameOf, pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { PACKAGES_FOLDER, portablePath, type SentPackages } from './sent-code.js';

/** Of an executor with files: the URL of the caller's folder for which the sandbox stands, with a slash at its end. */
export const CALLER_VARIABLE = 'METE_CALLER_DIRECTORY';
/** In a sandbox whose files are not all from that folder: their `SentPaths`, as JSON. */
export const PATHS_FILE = `${PACKAGES_FOLDER}/paths.json`;
export const MIRROR_FOLDER = `${PACKAGES_FOLDER}/mirror`;

/** The `portablePath` of each path of the option `files`, and its name in the sandbox. */
export type SentPaths = readonly (readonly [path: string, name: string])[];

interface Place {
  readonly filename: string;
  readonly dirname: string;
  readonly url: string;
}

function isBelow(folder: string, path: string): boolean {
  return `${path}/`.startsWith(`${folder}/`);
}

function linkFile(from: string, to: string): void {
  try {
    fs.linkSync(pathOf(from), pathOf(to));
  } catch {
    if (fs.existsSync(pathOf(to))) return;

    const partial = pathOf(join(dirname(to), randomUUID()));
    fs.copyFileSync(pathOf(from), partial);
    fs.renameSync(partial, pathOf(to));
  }
}

/** Adds what `to` lacks. The threads of an executor may do so at once, while calls remove files. */
function linkTree(from: string, to: string): void {
  try {
    const found = fs.lstatSync(pathOf(from));
    fs.mkdirSync(pathOf(found.isDirectory() ? to : dirname(to)), { recursive: true });
    if (found.isSymbolicLink()) return fs.symlinkSync(fs.readlinkSync(pathOf(from), 'buffer'), pathOf(to));
    if (!found.isDirectory()) return linkFile(from, to);

    for (const part of fs.readdirSync(pathOf(from), 'buffer').map(nameOf)) {
      if (part !== PACKAGES_FOLDER) linkTree(join(from, part), join(to, part));
    }
  } catch (error) {
    if (!['EEXIST', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

class SentPlaces {
  /** Undefined without the option `files`. */
  private readonly origin: string | undefined;
  private readonly paths: SentPaths = [];
  private readonly fitsSandbox: boolean = false;
  private readonly hasOtherVersion: boolean;

  constructor(
    private readonly sandbox: string,
    private readonly ownFolder: string,
    private readonly ownFiles: SentPackages['ownFiles'],
  ) {
    this.hasOtherVersion = ownFiles.some(([path, inode]) => !orElse(() => this.isSameHere(path, inode), false));

    const caller = process.env[CALLER_VARIABLE];
    if (caller === undefined) return;

    const origin = portablePath(caller);
    const listed = orElse(() => JSON.parse(fs.readFileSync(join(sandbox, PATHS_FILE), 'utf8')) as SentPaths, null);
    this.origin = origin;
    this.paths = listed ?? [[origin, '']];
    this.fitsSandbox = listed === null && ownFiles.every(([path]) => isBelow(origin, path));
  }

  /** Null: the module stays at its path. */
  find(path: string): string | null {
    const { origin, sandbox } = this;
    const canStay = (): boolean => !this.hasOtherVersion && fs.existsSync(path);
    if (origin === undefined) return this.ownFiles.length === 0 || canStay() ? null : this.ownFolder + path;

    if (isBelow(origin, path) && this.fitsSandbox) {
      if (this.ownFiles.length > 0) this.buildOnce('sandbox', () => this.addOwnFiles(origin));
      return sandbox + path.slice(origin.length);
    }

    const folders = [origin, ...this.paths.map(([sent]) => (sent === origin ? sent : posix.dirname(sent)))];
    if (!folders.some((folder) => isBelow(folder, path)) && canStay()) return null;

    const mirror = join(sandbox, MIRROR_FOLDER);
    this.buildOnce('mirror', () => {
      for (const [sent, name] of this.paths) linkTree(`${sandbox}/${name}`, mirror + sent);
      linkTree(this.ownFolder, mirror);
    });
    return mirror + path;
  }

  /** Whether the agent has the client's own folder, or an equal file in another one. */
  private isSameHere(path: string, folderInode: number): boolean {
    if (fs.statSync(dirname(path)).ino === folderInode) return true;
    return fs.readFileSync(path).equals(fs.readFileSync(this.ownFolder + path));
  }

  private addOwnFiles(origin: string): void {
    linkTree(this.ownFolder + origin, this.sandbox);

    // An `import` does not look in NODE_PATH. The user may have sent a `node_modules`, which stays.
    const packages = `${PACKAGES_FOLDER}/node_modules`;
    if (!fs.existsSync(join(this.sandbox, packages))) return;
    orElse(() => fs.symlinkSync(packages, join(this.sandbox, 'node_modules')), undefined);
  }

  /** Later threads of the executor find a mark. */
  private buildOnce(name: string, build: () => void): void {
    const mark = join(this.sandbox, PACKAGES_FOLDER, `${name}.complete`);
    if (fs.existsSync(mark)) return;

    build();
    fs.mkdirSync(mark, { recursive: true });
  }
}

/** Defines the functions that bundled files call. All bundles of an executor have the same sent files. */
export function useSentPlaces(sandbox: string, ownFolder: string, ownFiles: SentPackages['ownFiles']): void {
  const places = new SentPlaces(sandbox, ownFolder, ownFiles);

  const metePlaceOf = (place: Place): Place => {
    const filename = places.find(portablePath(place.url));
    return filename === null ? place : { filename, dirname: dirname(filename), url: pathToFileURL(filename).href };
  };

  // Code that Node loads from a file must get the bundled instance of a CommonJS module, not a second one.
  const meteShareModule = (url: string, bundled: { readonly exports: unknown }): void => {
    const filename = places.find(portablePath(url)) ?? portablePath(url);
    const shared = Object.assign(new Module(filename), { filename, loaded: true });
    createRequire(filename).cache[filename] = Object.defineProperty(shared, 'exports', { get: () => bundled.exports });
  };

  Object.assign(globalThis, { metePlaceOf, meteShareModule });
}
