/** The files that the user sends with a function or a module, and the folder for which their sandbox stands. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { nameInSandbox, readTree } from '../../task/shell/local-tree.js';
import { generatedEntry, type TreeEntry } from '../../task/shell/tree-entry.js';
import { TreeWalk } from '../../task/shell/tree-walk.js';
import { linkTree } from '../worker/link-trees.js';
import { CARRIED_FOLDER, portableOf } from '../worker/sent-code.js';
import { PATHS_FILE, type SentPaths, type Sources } from '../worker/sent-places.js';

export interface SentFiles extends Sources {
  readonly entries: readonly TreeEntry[];
}

/** The folder of this machine for which the sandbox stands: the working directory, or the one around the first path. */
export function originOf(paths: readonly string[]): string {
  const isBelow = paths.some((path) => resolve(nameInSandbox(path)) === resolve(path));
  if (paths.length === 0 || isBelow) return process.cwd();

  // Node knows a module by its real path. A missing folder is reported when the files are read.
  const folder = dirname(resolve(paths[0]!));
  return orElse(() => realpathSync(folder), folder);
}

export function sourcesOf(paths: readonly string[]): Sources {
  return { directory: originOf(paths), paths: paths.map((path) => resolve(path)) };
}

/** The paths by which modules may know a sent one: as it was given, and without links. */
function aliasesOf(given: string): Set<string> {
  const path = resolve(given);
  const inRealFolder = join(realpathSync(dirname(path)), basename(path));
  return new Set([path, inRealFolder, statSync(path).isDirectory() ? realpathSync(path) : path]);
}

/** The file that says where the paths are on this machine. */
export function pathsFile(paths: readonly string[]): TreeEntry[] {
  if (paths.length === 0) return [];

  const all = paths.flatMap((given) => [...aliasesOf(given)].map((path) => ({ path, name: nameInSandbox(given) })));
  const sent: SentPaths = all.map(({ path, name }) => [portableOf(path), name]);
  return [generatedEntry(PATHS_FILE, JSON.stringify(sent))];
}

export function isCarried(paths: readonly string[]): boolean {
  return paths.length === 1 && paths[0] === CARRIED_FOLDER;
}

/** A driver also gets the files itself, since it runs the module's other parts. The client has chosen among them. */
function carriedEntries(): TreeEntry[] {
  const folder = resolve(CARRIED_FOLDER);
  if (!existsSync(folder)) return [];

  linkTree(folder, process.cwd());
  linkTree(join(folder, PATHS_FILE), resolve(PATHS_FILE));
  return [...new TreeWalk({ base: folder, keepsLinks: true, ignored: 'sent' }).entriesOf(folder, '')];
}

/** The files of `--file`; undefined without any. Throws MeteError INVALID_ARGUMENT. */
export function filesOfModule(paths: readonly string[], warn?: (text: string) => void): SentFiles | undefined {
  if (paths.length === 0) return undefined;
  if (isCarried(paths)) return { ...sourcesOf(paths), entries: carriedEntries() };

  const sources = paths.map((path) => ({ field: '--file', path, base: '.' }));
  const tree = [...readTree(sources, warn && { warn })];
  return { ...sourcesOf(paths), entries: [...tree, ...pathsFile(paths)] };
}
