/** Which path of the caller a path on an agent stands for, and whether the sandbox or a shared disk has it. */
import fs, { type Stats } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { isBelow } from './link-trees.js';
import { type FolderIdentity, identityOf, isSameFolder, type Project } from './project-wire.js';
import type { ThreadSettings } from './sent-code.js';

export interface Place {
  /** The path on the agent that is meant. */
  readonly here: string;
  /** Whether it is in or around the sandbox. Whatever is there was sent, or written by calls. */
  readonly isPrivate: boolean;
  /** On the caller's machine; undefined if only the caller knows its working directory. */
  readonly original: string | undefined;
  /** For `Question.paths`. */
  readonly paths: readonly string[];
}

/** The folders of an agent around a sandbox. A search through parents takes them for those of the working directory. */
const AROUND_SANDBOX = /\/frameworks\/[^/]+\/executors\/.*/;
const IN_MODULES = /\/node_modules(?:\/|$)/;

export function statOf(path: string): Stats | undefined {
  return orElse(() => fs.statSync(path, { throwIfNoEntry: false }), undefined);
}

/** Of the path, or else of the nearest folder around it. */
export function deviceOf(path: string): number {
  return statOf(path)?.dev ?? deviceOf(dirname(path));
}

/** The path and the folders around it, from the innermost. */
export function* upFrom(path: string): Generator<string> {
  for (let one = path; one !== dirname(one); one = dirname(one)) yield one;
}

export class ProjectPlaces {
  private readonly roots = new Set<string>();
  private readonly ownFiles: ReadonlySet<string>;
  /** By the caller's path, the copies of the option `files`. */
  private readonly sent: ReadonlyMap<string, string>;
  private readonly folders: (readonly [here: string, there: string])[];
  private readonly surroundings: string;
  /** By folder that is the caller's own, its device. Another device may be mounted below it. */
  private readonly sharedDevices = new Map<string, number>();
  private readonly isSharedFolder = new Map<string, boolean>();

  constructor(private readonly settings: ThreadSettings) {
    this.ownFiles = new Set(settings.ownFiles);
    this.sent = new Map(settings.sentPaths.map(([here, there]) => [there, here]));
    this.folders = [...settings.folders];
    this.surroundings = settings.sandbox.replace(AROUND_SANDBOX, '');
  }

  add({ roots, packages }: Project): void {
    for (const root of roots) {
      this.roots.add(root.path);
      this.noteFolder(root);
    }
    for (const [folder, place] of packages) this.folders.unshift([resolve(this.settings.root, place), folder]);
  }

  noteFolder(ofCaller: FolderIdentity): void {
    const own = this.sharedDevices.has(ofCaller.path) ? undefined : identityOf(ofCaller.path);
    if (own === undefined || !isSameFolder(own, ofCaller)) return;

    this.sharedDevices.set(own.path, own.device);
    this.isSharedFolder.clear();
  }

  /** Whether the agent has the very folder in which the caller has this path. */
  isShared(path: string): boolean {
    return this.sharedDevices.has(path) || this.hasFolder(dirname(path));
  }

  /** Whether the agent has this very folder of the caller. */
  hasFolder(folder: string): boolean {
    if (!this.isSharedFolder.has(folder)) {
      const around = [...upFrom(folder)].find((one) => this.sharedDevices.has(one));
      this.isSharedFolder.set(folder, around !== undefined && this.sharedDevices.get(around) === deviceOf(folder));
    }
    return this.isSharedFolder.get(folder)!;
  }

  /** Null: the path is the agent's business, or that of the hooks for packages. `path` is absolute. */
  placeOf(path: string, writes: boolean): Place | null {
    const { ownFolder, workingDirectory } = this.settings;
    const [folder = '', there] = this.folders.find(([one]) => isBelow(one, path)) ?? [];
    const rest = path.slice(folder.length);
    if (IN_MODULES.test(rest)) return null;

    // A sent script runs as its copy, but what it does beside itself concerns its real folder.
    if (folder === ownFolder) {
      const isCopy = rest === '' || (!writes && statOf(path)?.isFile() === true);
      return isCopy ? null : { here: rest, isPrivate: false, original: rest, paths: [rest] };
    }

    if (there === undefined && !isBelow(this.surroundings, path) && !isBelow(workingDirectory, path)) {
      const isOfCaller = [...upFrom(path)].some((one) => this.roots.has(one) || this.sent.has(one));
      const isChecked = (isOfCaller || this.ownFiles.has(path)) && !isBelow(path, this.surroundings);
      return isChecked ? { here: path, isPrivate: false, original: path, paths: [path] } : null;
    }

    const near = relative(workingDirectory, path) || '.';
    const original = there === undefined || rest.includes('/.mete-') ? undefined : there + rest;
    const paths = [...(near.includes('.mete-') ? [] : [near]), ...(original === undefined ? [] : [original])];
    return paths.length === 0 ? null : { here: path, isPrivate: true, original, paths };
  }

  /** Where the option `files` has put a path of the caller, or would have if it existed; else null. */
  sentCopyOf(original: string | undefined): string | null {
    for (const one of upFrom(original ?? '/')) {
      if (this.sent.has(one)) return this.sent.get(one)! + original!.slice(one.length);
    }
    return null;
  }

  /** The copy of a path in a folder of sent scripts, if the agent lacks the path; else null. */
  folderOfScripts(path: string): string | null {
    const copy = this.settings.ownFolder + path;
    return this.settings.usesCopies && fs.existsSync(copy) && !fs.existsSync(path) ? copy : null;
  }

  /** The file that has the bytes with which a script was sent; null for other paths. */
  ownFileOf(original: string | undefined): string | null {
    if (original === undefined || !this.ownFiles.has(original)) return null;
    return this.settings.usesCopies ? this.settings.ownFolder + original : original;
  }
}
