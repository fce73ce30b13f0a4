/** The packages of an app in a workspace, which package managers install outside of the app's folder. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { MAX_VALUES, parseLimitedJson } from '../../../base/parse-limits.js';
import { printableCell } from '../../../base/printable.js';
import { pathsDownTo } from './ignore-rules.js';
import type { TreeEntry } from './tree-entry.js';

const IN_PNPM_STORE = /^.*[\\/]\.pnpm[\\/]([^\\/]+)[\\/]node_modules(?=[\\/])/;
const OUTERMOST_MODULES = /^(?:[^/]+\/)*?node_modules\//;
const PROGRAM_IN_STORE = /"\$basedir\/([^"]*\/\.pnpm\/[^"]*)"/;
const WAY_TO_STORE = /"\$basedir\/[^"]*?\/\.pnpm\//g;
const MAX_NAMED = 5;

/**
 * pnpm puts a package and links to its dependencies side by side into `.pnpm/ID/node_modules`, so the package runs only
 * within that folder. Returns the folder for the target of a link, with the name that it would have if the app were
 * installed alone. Null for other links.
 */
export function pnpmFolderOf(target: string, linkName: string): Pick<TreeEntry, 'path' | 'name'> | null {
  const [path, id] = IN_PNPM_STORE.exec(target) ?? [];
  const [modules] = OUTERMOST_MODULES.exec(linkName) ?? [];
  return path === undefined || modules === undefined ? null : { path, name: `${modules}.pnpm/${id}/node_modules` };
}

/** The dependencies in a `package.json` that Node finds above its folder here, but would not find in the sandbox. */
function missingDependencies({ path, name }: TreeEntry, tree: ReadonlySet<string>): string[] {
  const { dependencies = {} } = parseLimitedJson(readFileSync(path, 'utf8'), MAX_VALUES.item, {
    field: 'file',
    value: path,
  }) as { readonly dependencies?: object };
  const parents = name.split('/').map((_, i, parts) => parts.slice(0, i).join('/'));
  const isSent = (wanted: string): boolean => parents.some((at) => tree.has(posix.join(at, 'node_modules', wanted)));
  const isAbove = (wanted: string): boolean =>
    pathsDownTo(dirname(dirname(realpathSync(path)))).some((at) => existsSync(join(at, 'node_modules', wanted)));

  return Object.keys(dependencies).filter((wanted) => !isSent(wanted) && isAbove(wanted));
}

/** The sandbox path of the program that a script of `node_modules/.bin` starts in pnpm's store; null for other files. */
function programOf({ path, name, content }: Pick<TreeEntry, 'path' | 'name' | 'content'>): string | null {
  if (name.includes('/.pnpm/') || !posix.dirname(name).endsWith('node_modules/.bin')) return null;

  const [, target] = PROGRAM_IN_STORE.exec(orElse(() => String(content ?? readFileSync(path)), '')) ?? [];
  return target === undefined ? null : posix.join(posix.dirname(name), target);
}

/**
 * A script of `node_modules/.bin` may reach pnpm's store through the root of the workspace. If that root is outside the
 * sent folder `top`, returns the script with the path to the store of `pnpmFolderOf`. Null for other files.
 */
export function movedScript(path: string, name: string, top: string): Buffer | null {
  const program = programOf({ path, name });
  if (program === null) return null;

  const isSent = top === '' ? !program.startsWith('../') : program.startsWith(`${top}/`);
  const [modules] = OUTERMOST_MODULES.exec(name) ?? [];
  if (isSent || modules === undefined) return null;

  const store = posix.relative(posix.dirname(`/${name}`), `/${modules}.pnpm`);
  return Buffer.from(readFileSync(path, 'utf8').replaceAll(WAY_TO_STORE, () => `"$basedir/${store}/`));
}

/** A warning if the apps in a tree need what their workspace has elsewhere; else null. */
export function missingPackages(entries: readonly TreeEntry[]): string | null {
  const tree = new Set(entries.map(({ name }) => name));
  const missing = new Set<string>();

  for (const entry of entries) {
    const { kind, name } = entry;
    if (kind !== 'file' || name.includes('/.pnpm/')) continue;

    if (posix.basename(name) === 'package.json') {
      for (const wanted of orElse(() => missingDependencies(entry, tree), [])) missing.add(wanted);
    }

    const program = programOf(entry);
    if (program !== null && !tree.has(program)) missing.add(`.bin/${posix.basename(name)}`);
  }
  if (missing.size === 0) return null;

  const more = missing.size > MAX_NAMED ? ` and ${missing.size - MAX_NAMED} more` : '';
  const names = printableCell([...missing].slice(0, MAX_NAMED).join(', ')) + more;
  return `the sent files lack packages of their workspace (${names}); send its root, or install them in the task`;
}
