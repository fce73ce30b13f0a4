/**
 * Where the user's modules are on an agent: their `__dirname` and `import.meta.url`. All that was sent must be at the
 * same path relative to a module as on the client.
 *
 * - A module stays at its path if nothing was sent, or if the agent has it there and no sent file is near it. So
 *   programs on a shared file system read and write their own folders.
 * - If the agent has it, but a sent path is beside or above it, it is in an overlay: that has the sent copies, and
 *   symbolic links to all else. A module below the folder for which the sandbox stands sees only what was sent.
 * - Else it is in the sandbox, if that stands for one folder of the client which has the module and all that was sent.
 *   Code that creates files is there, too, if it names no path outside of that folder.
 * - Else it is in a mirror: a tree of hard links, in which all that was sent has its whole path.
 */
import * as fs from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { pathToFileURL } from 'node:url';
import { orElse } from '../../../base/or-else.js';
import { logsOf } from '../../../containers/sandbox/log-folder.js';
import { linkOriginals, linkTree } from './link-trees.js';
import { PACKAGES_FOLDER, portablePath, type SentPackages } from './sent-code.js';
import { shareModules } from './shared-modules.js';

/** Of an executor with files: the URL of the caller's folder for which the sandbox stands, with a slash at its end. */
export const CALLER_VARIABLE = 'METE_CALLER_DIRECTORY';
/** In a sandbox whose files are not all from that folder: their `SentPaths`, as JSON. */
export const PATHS_FILE = `${PACKAGES_FOLDER}/paths.json`;
export const MIRROR_FOLDER = `${PACKAGES_FOLDER}/mirror`;
const OVERLAY_FOLDER = `${PACKAGES_FOLDER}/overlay`;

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

class SentPlaces {
  /** Undefined without the option `files`. */
  private readonly origin: string | undefined;
  private readonly paths: SentPaths = [];
  private readonly fitsSandbox: boolean = false;
  private readonly hasOwnFiles: boolean;
  private readonly hasOtherVersion: boolean;
  private readonly overlaidFolders = new Set<string>();

  constructor(
    private readonly sandbox: string,
    private readonly ownFolder: string,
    { ownFiles, writtenFolder }: SentPackages,
  ) {
    this.hasOwnFiles = ownFiles.length > 0;
    this.hasOtherVersion = ownFiles.some(([path, inode]) => !orElse(() => this.isSameHere(path, inode), false));

    const caller = process.env[CALLER_VARIABLE];
    if (caller === undefined) return;

    const origin = portablePath(caller);
    const listed = orElse(() => JSON.parse(fs.readFileSync(join(sandbox, PATHS_FILE), 'utf8')) as SentPaths, null);
    this.origin = origin;
    this.paths = listed ?? [[origin, '']];

    const writesThere = writtenFolder !== undefined && isBelow(origin, writtenFolder);
    const hasAllPlaces = this.paths.every(
      ([path, name]) => !isBelow(origin, path) || posix.join(origin, name) === path,
    );
    this.fitsSandbox =
      (listed === null || (writesThere && hasAllPlaces)) && ownFiles.every(([path]) => isBelow(origin, path));
  }

  /** Null: the module stays at its path. */
  find(path: string): string | null {
    const { origin, sandbox } = this;
    const canStay = (): boolean => !this.hasOtherVersion && fs.existsSync(path);
    if (origin === undefined) return !this.hasOwnFiles || canStay() ? null : this.ownFolder + path;

    if (isBelow(origin, path) && this.fitsSandbox) {
      if (this.hasOwnFiles) this.buildOnce('sandbox', () => this.addOwnFiles(origin));
      return sandbox + path.slice(origin.length);
    }

    if (!isBelow(origin, path) && canStay()) return this.findInOverlay(path, origin);

    const mirror = join(this.treeFolder(), MIRROR_FOLDER);
    this.buildOnce('mirror', () => {
      for (const [sent, name] of this.paths) linkTree(`${sandbox}/${name}`, mirror + sent);
      linkTree(this.ownFolder, mirror);
    });
    return mirror + path;
  }

  private findInOverlay(path: string, origin: string): string | null {
    const outside = this.paths.filter(([sent]) => !isBelow(origin, sent));
    if (!outside.some(([sent]) => isBelow(posix.dirname(sent), path))) return null;

    const overlay = join(this.treeFolder(), OVERLAY_FOLDER);
    this.buildOnce('overlay', () => {
      fs.mkdirSync(overlay, { recursive: true });
      for (const [sent, name] of outside) linkTree(`${this.sandbox}/${name}`, overlay + sent);
    });
    linkOriginals(overlay, path, this.overlaidFolders);
    return overlay + path;
  }

  /** Code that walks its working directory must not meet the trees, so they are beside the logs if that is possible. */
  private treeFolder(): string {
    const logs = logsOf(this.sandbox);
    if (!fs.existsSync(logs)) return this.sandbox;

    const packages = join(this.sandbox, PACKAGES_FOLDER, 'node_modules');
    this.buildOnce('packages', () => orElse(() => fs.symlinkSync(packages, join(logs, 'node_modules')), undefined));
    return logs;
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
export function useSentPlaces(sandbox: string, ownFolder: string, packages: SentPackages): void {
  const places = new SentPlaces(sandbox, ownFolder, packages);

  const metePlaceOf = (place: Place): Place => {
    const filename = places.find(portablePath(place.url));
    return filename === null ? place : { filename, dirname: dirname(filename), url: pathToFileURL(filename).href };
  };

  Object.assign(globalThis, { metePlaceOf });
  shareModules((url) => places.find(portablePath(url)) ?? portablePath(url));
}
