/** What a client sends to a worker thread so that it can load a bundle: the code, and the packages outside of it. */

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
  /** Names the files that travel; '' if there are none. */
  readonly key: string;
  /** `platformName()` of the client. */
  readonly platform: string;
}

export const NO_PACKAGES: SentPackages = { imports: [], installed: [], key: '', platform: '' };

export interface SentCode {
  readonly sha256: string;
  /** Null: the thread has loaded it. */
  readonly bytes: Uint8Array | string | null;
  readonly packages: SentPackages;
}

/** The folder in the sandbox of an executor into which its agent fetches the packages. */
export const PACKAGES_FOLDER = '.mete-packages';

export function platformName(): string {
  return `${process.platform}-${process.arch}`;
}
