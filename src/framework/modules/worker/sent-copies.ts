/**
 * Which file of the sandbox stands for a module or package that code uses. Modules keep their paths, so nothing that is
 * sent changes a value. Only the use of a path leads to a copy:
 *
 * - The user's own modules lead to their sent copies, unless the agent has them at the same paths.
 * - A package in a `node_modules` of the project leads to the sent package, which is fetched if necessary.
 */
import { existsSync, mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import type { OnDemand } from './on-demand.js';
import type { ProjectFiles } from './project-files.js';
import { statOf } from './project-places.js';
import type { FileUse as Use } from './project-wire.js';
import { withRealPaths } from './real-paths.js';

const ENDINGS = ['', '.js', '.json', '.node', '/index.js', '/index.json', '/index.node'];
/** The group is a package, or a scope alone. */
const IN_MODULES = /\/node_modules(?:\/((?:@[^/]+\/)?[^/]+))?(?=\/|$)/g;
/** In the root: a project whose packages are empty folders, so that a search fetches only what it opens. */
const LISTING_FOLDER = 'listing';
const EMPTY_FOLDER = 'empty';

function isSameFolder(a: string, b: string): boolean {
  return orElse(() => realpathSync(a) === realpathSync(b), false);
}

function folderAt(path: string): string {
  mkdirSync(path, { recursive: true });
  return path;
}

export class SentCopies {
  private readonly lateFiles: ReadonlySet<string>;
  /** By path, the late files that this thread has loaded. */
  private readonly loaded = new Map<string, string>();
  private readonly listing: string;
  private isListed = false;

  constructor(
    private readonly demand: OnDemand,
    private readonly project: ProjectFiles,
  ) {
    const { settings, index } = demand;
    this.lateFiles = new Set(index.lateFiles);
    this.listing = join(settings.root, LISTING_FOLDER);
  }

  /** `path` is absolute; for `load`, it may lack its extension. Throws Error if a fetch fails. */
  find(path: string, use: Use): string {
    return withRealPaths(() => (use === 'load' ? this.moduleCopy(path) : null) ?? this.inPackages(path, use) ?? path);
  }

  /** A look-up fails nothing, but a load does if the agent lacks a module of the caller. `isImport`: the path is whole. */
  checkLoad(path: string, isImport: boolean): void {
    withRealPaths(() => {
      const candidates = (isImport ? [''] : ENDINGS).map((ending) => path + ending);
      for (const one of candidates) if (statOf(this.project.find(one, 'load') as string)?.isFile() === true) return;
    });
  }

  private moduleCopy(path: string): string | null {
    if (path.includes('/node_modules/') && this.project.places.placeOf(path, false) === null) return null;

    const original = this.originalOf(path);
    for (const ending of ENDINGS) {
      const whole = path + ending;
      const isManifest = basename(whole) === 'package.json' && !this.lateFiles.has(original + ending);
      const copy = isManifest ? (this.project.find(whole, 'read') as string) : this.project.sentVersionOf(whole);
      if (copy !== whole && statOf(copy)?.isFile() === true) return copy;
      if (this.lateFiles.has(original + ending)) return this.lateCopy(whole, original + ending);
      if (statOf(whole)?.isFile() === true) return null;
    }
    return null;
  }

  /** The path on the client. */
  private originalOf(path: string): string {
    const found = this.demand.settings.folders.find(([here]) => path.startsWith(`${here}/`));
    return found === undefined ? path : found[1] + path.slice(found[0].length);
  }

  private lateCopy(path: string, original: string): string {
    const known = this.loaded.get(path);
    if (known !== undefined) return known;

    const copy = this.demand.settings.ownFolder + original;
    const isHere = existsSync(path);
    if (isHere && path !== original) return path;

    // The agent's own file may be that of a shared folder, or an old one.
    if (isHere || !existsSync(copy)) this.demand.fetchFile(original);
    const found = isHere && readFileSync(path).equals(readFileSync(copy)) ? path : copy;
    this.loaded.set(path, found);
    return found;
  }

  private inPackages(path: string, use: Use): string | null {
    const { root } = this.demand.settings;
    // Code that walks its working directory must not fetch all packages.
    if (path === root && use === 'list') return folderAt(join(root, EMPTY_FOLDER));

    const found = [...path.matchAll(IN_MODULES)].find(({ index }) => this.isHome(path.slice(0, index)));
    if (found === undefined) return null;

    const { index, 0: whole, 1: name = '' } = found;
    const home = path.slice(0, index);
    const rest = path.slice(index + whole.length);
    if (/^(?:@[^/]+)?$/.test(name)) return this.listed(home, name, use);

    if (home !== this.listing && existsSync(home + whole)) return null;
    if (!this.demand.isOffered(name) && !this.demand.isSent(name)) return null;
    if (use === 'test' && rest === '' && !this.demand.isSent(name)) return folderAt(join(root, EMPTY_FOLDER));

    this.demand.fetchPackages([name]);
    return root + whole + rest;
  }

  /** Whether the `node_modules` of a folder stands for those of the project. */
  private isHome(folder: string): boolean {
    const { settings, index } = this.demand;
    const own = [settings.root, this.listing, settings.workingDirectory];
    return own.includes(folder) || index.homes.includes(this.originalOf(`${folder}/`));
  }

  /** For `node_modules` itself, or a scope in it. One that the agent has, or that the user has sent, stays. */
  private listed(home: string, scope: string, use: Use): string | null {
    const { settings, index } = this.demand;
    const modules = join(home, 'node_modules');
    const isSent = isSameFolder(modules, join(settings.root, 'node_modules'));
    if (existsSync(join(modules, scope)) && !(isSent && use === 'list')) return null;

    const listed = join(this.listing, 'node_modules');
    if (use === 'test' && scope === '') return folderAt(listed);

    if (!this.isListed) {
      for (const name of index.names) if (!index.unlisted.includes(name)) folderAt(join(listed, name));
      this.isListed = true;
    }
    return join(listed, scope);
  }
}
