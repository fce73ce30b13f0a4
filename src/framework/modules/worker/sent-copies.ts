/**
 * Which file of the sandbox stands for a path that code uses. Modules keep their paths, so nothing that is sent changes a
 * value. Only the use of a path leads to a copy:
 *
 * - One of the user's own files leads to its sent copy, unless the agent has equal files at the same paths.
 * - A package in a `node_modules` of the project leads to the sent package, which is fetched if necessary.
 */
import { existsSync, mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import type { OnDemand } from './on-demand.js';
import { withRealPaths } from './real-paths.js';

/** `test` needs only the existence of a path. `load` may leave out the extension. */
export type Use = 'test' | 'list' | 'read' | 'load';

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
  private readonly ownFiles: ReadonlySet<string>;
  private readonly lateFiles: ReadonlySet<string>;
  /** By path, the late files that this thread has loaded. */
  private readonly loaded = new Map<string, string>();
  private readonly listing: string;
  private isListed = false;

  constructor(private readonly demand: OnDemand) {
    const { settings, index } = demand;
    this.ownFiles = new Set(settings.usesCopies ? index.ownFiles : []);
    this.lateFiles = new Set(index.lateFiles);
    this.listing = join(settings.root, LISTING_FOLDER);
  }

  /** False if `find` returns the path as it is, which may be relative. Most paths need only this check. */
  mayLead(path: string, use: Use): boolean {
    return use === 'list' || use === 'load' || this.ownFiles.size > 0 || path.includes('node_modules');
  }

  /** `path` is absolute. Throws Error if a fetch fails. */
  find(path: string, use: Use): string {
    return withRealPaths(() => this.ownCopy(path, use) ?? this.inPackages(path, use) ?? path);
  }

  private ownCopy(path: string, use: Use): string | null {
    const { ownFolder } = this.demand.settings;
    if (use !== 'load') return this.ownFiles.has(path) ? ownFolder + path : null;

    const original = this.originalOf(path);
    for (const ending of ENDINGS) {
      if (this.ownFiles.has(path + ending)) return ownFolder + path + ending;
      if (this.lateFiles.has(original + ending)) return this.lateCopy(path + ending, original + ending);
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
