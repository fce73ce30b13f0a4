/** What a client sends to a worker thread so that it can load a bundle: the code, and the packages outside of it. */
import { pathToFileURL } from 'node:url';
import type { ClientAddress } from './client-address.js';
import type { Project } from './project-wire.js';

/** A package that agents may have installed themselves: one with native code, or one that the user has named. */
export interface InstalledPackage {
  readonly name: string;
  /** Its place among the packages, such as `node_modules/a/node_modules/b`. */
  readonly path: string;
  /** Its folder on the machine of the client; '' if it has none. */
  readonly folder: string;
  /** Whether a copy travels, which works on the platform of the client. */
  readonly hasCopy: boolean;
}

export interface SentPackages {
  /** The folders of `node_modules` that the bundle imports from. */
  readonly imports: readonly string[];
  readonly installed: readonly InstalledPackage[];
  /** The linked packages that travel without their credentials: the `portablePath` of each, and its place. */
  readonly incomplete: readonly (readonly [folder: string, place: string])[];
  /** The `portablePath` of the user's own code that travels as files. */
  readonly ownFiles: readonly string[];
  /** The `portablePath` of each bundled module of the user that reads its own path, or computes a request. */
  readonly placedModules: readonly string[];
  /** The linked packages on demand, by their `portablePath`. The bundle may have modules of them, too. */
  readonly linked: readonly (readonly [folder: string, name: string])[];
  /** Names the files that travel; '' if there are none. */
  readonly key: string;
  /** `platformName()` of the client. */
  readonly platform: string;
}

export const NO_PACKAGES: SentPackages = {
  imports: [],
  installed: [],
  incomplete: [],
  ownFiles: [],
  placedModules: [],
  linked: [],
  key: '',
  platform: '',
};

export interface SentCode {
  readonly sha256: string;
  /** Null: the thread has loaded it. */
  readonly bytes: Uint8Array | string | null;
  readonly packages: SentPackages;
}

/** In the sandbox of a driver: the files of `--file`, as its executors get them. */
export const CARRIED_FOLDER = '.mete-files';

/** The folder in the sandbox of an executor into which its agent fetches the packages. */
export const PACKAGES_FOLDER = '.mete-packages';

/** In it: the user's own files, each at its whole path. */
export const OWN_FOLDER = '.mete-own';
/** In it, if code may load more than the bundle has: the bundle of package-hooks.ts as CommonJS, and its `SentIndex`. */
export const HOOKS_FILE = 'hooks.cjs';
export const INDEX_FILE = 'index.json';
/** The last entry of the archive with a package on demand: `installed`, `incomplete` and `platform`, as JSON. */
export const INSTALLED_ENTRY = 'installed.json';
/** In its place if the client has failed: the message of the error. */
export const FAILURE_ENTRY = 'failure.txt';

/** What the hooks can give to code. Each path is a `portablePath`. */
export interface SentIndex {
  /** The packages on demand. */
  readonly names: readonly string[];
  /** Those of them that a listing of `node_modules` leaves out. */
  readonly unlisted: readonly string[];
  /** The folders that have these in their `node_modules`, with a slash at the end. */
  readonly homes: readonly string[];
  readonly ownFiles: readonly string[];
  /** The user's own files on demand. */
  readonly lateFiles: readonly string[];
  /** The own files that code may start, each with the packages that it imports. */
  readonly scripts: readonly (readonly [path: string, names: readonly string[]])[];
  /** The packages that these may need in a program without the hooks. */
  readonly ofPrograms: readonly string[];
}

/** What a thread asks the client for: packages by name, and `SentIndex.lateFiles`. */
export interface Wanted {
  readonly names: readonly string[];
  readonly files: readonly string[];
}

/** The places of an executor or driver. */
export interface HookPlaces {
  readonly ownFolder: string;
  /** False: the agent has the own files at the same paths. */
  readonly usesCopies: boolean;
  readonly ownFiles: readonly string[];
  readonly sandbox: string;
  readonly workingDirectory: string;
  /** The folders of the agent that stand for one of the client, from the innermost. */
  readonly folders: readonly (readonly [here: string, there: string])[];
  /** The paths of the option `files`. */
  readonly sentPaths: readonly (readonly [here: string, there: string])[];
}

/** What the thread of a call passes on to its own threads and forks. */
export interface ThreadSettings extends HookPlaces {
  /** The folder that has the hooks and `node_modules`. */
  readonly root: string;
  /** Absent in a driver, which has nothing on demand. */
  readonly address?: ClientAddress | undefined;
  /** Absent for a built-in module, and for one that was stored without a list of its project. */
  readonly project?: Project | undefined;
  /** When the executor has started. A file that was written since then is the output of a call. */
  readonly startedMs: number;
  /** In the root: the file that installs the hooks in a thread or fork, and the one to which these append their faults. */
  readonly preload: string;
  readonly faultsFile: string;
}

/** The path of a `file:` URL as all platforms can have it below a folder: with slashes, and none at its end. */
export function portablePath(url: string): string {
  return decodeURIComponent(new URL(url).pathname).replace(/\/$/, '');
}

export function portableOf(path: string): string {
  return portablePath(pathToFileURL(path).href);
}

/** The package of a request such as `a/b.js`; null for a path or a URL. */
export function packageNameOf(request: string): string | null {
  return /^(?:@[^/]+\/)?\w[^/:]*(?=\/|$)/.exec(request)?.[0] ?? null;
}

export function platformName(): string {
  return `${process.platform}-${process.arch}`;
}
