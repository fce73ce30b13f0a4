/** What a client sends to a worker thread so that it can load a bundle: the code, and the packages outside of it. */
import type { ClientAddress } from './client-address.js';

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
  /** The user's own code that travels as files: its `portablePath`, and the inode of its folder on the client. */
  readonly ownFiles: readonly (readonly [path: string, folderInode: number])[];
  /** The `portablePath` of each bundled module of the user that reads its own path, or computes a request. */
  readonly placedModules: readonly string[];
  /** Names the files that travel; '' if there are none. */
  readonly key: string;
  /** `platformName()` of the client. */
  readonly platform: string;
}

export const NO_PACKAGES: SentPackages = {
  imports: [],
  installed: [],
  ownFiles: [],
  placedModules: [],
  key: '',
  platform: '',
};

export interface SentCode {
  readonly sha256: string;
  /** Null: the thread has loaded it. */
  readonly bytes: Uint8Array | string | null;
  readonly packages: SentPackages;
}

/** The folder in the sandbox of an executor into which its agent fetches the packages. */
export const PACKAGES_FOLDER = '.mete-packages';

/** In it: the user's own files, each at its whole path. */
export const OWN_FOLDER = '.mete-own';
/** In it, if there are packages on demand: the bundle of package-hooks.ts, as CommonJS. */
export const HOOKS_FILE = 'hooks.cjs';
/** The last entry of the archive with a package on demand: `installed` and `platform` of its packages, as JSON. */
export const INSTALLED_ENTRY = 'installed.json';

/** Where a thread fetches packages on demand, and which. */
export interface PackageSource extends ClientAddress {
  readonly names: readonly string[];
  /** Whether an `import` may need them, not only a `require`. */
  readonly hasImports: boolean;
}

/** The path of a `file:` URL as all platforms can have it below a folder: with slashes, and none at its end. */
export function portablePath(url: string): string {
  return decodeURIComponent(new URL(url).pathname).replace(/\/$/, '');
}

/** The package of a request such as `a/b.js`; null for a path or a URL. */
export function packageNameOf(request: string): string | null {
  return /^(?:@[^/]+\/)?\w[^/:]*(?=\/|$)/.exec(request)?.[0] ?? null;
}

export function platformName(): string {
  return `${process.platform}-${process.arch}`;
}
