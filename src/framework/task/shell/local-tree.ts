/** Lists the files, folders and links of this machine that a sandbox gets. */
import {
  accessSync,
  constants,
  lstatSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  type Stats,
  statSync,
} from 'node:fs';
import { basename, dirname, isAbsolute, join, posix, resolve, sep } from 'node:path';
import { errorMessage, invalid, isMissing } from '../../../base/errors.js';
import { nameOf, pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { printableCell } from '../../../base/printable.js';
import { type IgnoreRules, isIgnored, pathBelow, rulesAbove, rulesIn } from './ignore-rules.js';

/** The name of standard input in the sandbox. */
export const INPUT_FILE = '.stdin';

/** The sandbox has files of its own with these names. */
export const RESERVED_NAMES: readonly string[] = ['stdout', 'stderr', INPUT_FILE];

/** A path that the user has given. */
export interface FileSource {
  /** The flag or field, for errors. */
  readonly field: string;
  readonly path: string;
  /** Where a relative path begins. */
  readonly base: string;
  /** Its path in the sandbox; default: `nameInSandbox`. */
  readonly name?: string | undefined;
  /** Replaces the modes of its files. */
  readonly executable?: boolean | undefined;
}

export interface TreeEntry {
  readonly kind: 'file' | 'folder' | 'link';
  /** Its path in the sandbox, with slashes. */
  readonly name: string;
  /** Its absolute path on this machine. */
  readonly path: string;
  readonly mode: number;
  readonly bytes: number;
  /** Of a file or folder that the user has sent. */
  readonly mtimeMs?: number;
  /** Of a link; relative. */
  readonly target?: string;
}

/** A path below the working directory stays as it is, so that the command finds it; of others the last part stays. */
export function nameInSandbox(path: string, base = '.'): string {
  const whole = resolve(base, path);
  return (isAbsolute(path) ? null : pathBelow(base, whole)) ?? basename(whole);
}

export function modeOf(isExecutable: boolean): number {
  return isExecutable ? 0o755 : 0o644;
}

/** A folder that is sent: one that the user has named, or the target of a link that is followed. */
interface Root {
  readonly realPath: string;
  readonly name: string;
}

interface Place {
  readonly path: string;
  readonly name: string;
  /** The roots around it, from the innermost. */
  readonly roots: readonly Root[];
  readonly rules: IgnoreRules;
}

function realPathOf(path: string): string {
  return nameOf(realpathSync.native(pathOf(path), 'buffer'));
}

/** What a link points to in the sandbox; null if it leaves the folders that are sent. */
function targetInSandbox({ path, name, roots }: Place): string | null {
  const text = nameOf(readlinkSync(pathOf(path), 'buffer'));
  const written = isAbsolute(text) ? text : `${realPathOf(dirname(path))}${sep}${text}`;
  // The last part is not resolved: it may be another link, or not exist yet.
  const target = orElse(() => join(realPathOf(dirname(written)), basename(written)), resolve(written));

  for (const root of roots) {
    const below = pathBelow(root.realPath, target);
    if (below !== null) return posix.relative(posix.dirname(`/${name}`), posix.join('/', root.name, below)) || '.';
  }
  return null;
}

/** Follows a link. Throws Error. */
function statOf(path: string): Stats {
  try {
    return statSync(pathOf(path));
  } catch (cause) {
    const target = orElse(() => nameOf(readlinkSync(pathOf(path), 'buffer')), null);
    if (target === null || !isMissing(cause)) throw cause;
    throw new Error(`${path} is a link to ${target}, which does not exist`, { cause });
  }
}

/** `isRoot`: the user has named it, or a link leads to it. */
function* entriesAt(place: Place, isRoot: boolean, keepsLinks: boolean): Generator<TreeEntry> {
  const { path, name } = place;
  const found = statOf(path);
  const mode = found.mode & 0o777;
  const { mtimeMs } = found;

  if (found.isFile()) {
    accessSync(pathOf(path), constants.R_OK);
    yield { kind: 'file', name, path, mode, bytes: found.size, mtimeMs };
    return;
  }
  if (!found.isDirectory()) throw new Error(`${path} is not a regular file`);

  // The sandbox keeps its own mode.
  if (name !== '') yield { kind: 'folder', name, path, mode, bytes: 0, mtimeMs };

  const roots = isRoot ? [{ realPath: realPathOf(path), name }, ...place.roots] : place.roots;
  const rules = rulesIn(path, place.rules);
  for (const part of readdirSync(pathOf(path), 'buffer').map(nameOf).sort()) {
    const inner = { path: join(path, part), name: posix.join(name, part), roots, rules };
    const own = lstatSync(pathOf(inner.path));
    const isLink = own.isSymbolicLink();
    const isFolder = isLink ? orElse(() => statSync(pathOf(inner.path)).isDirectory(), false) : own.isDirectory();
    if (isIgnored(rules, inner.path, isFolder)) continue;

    const target = isLink && keepsLinks ? targetInSandbox(inner) : null;
    if (target === null) yield* entriesAt(inner, isLink, keepsLinks);
    else yield { kind: 'link', name: inner.name, path: inner.path, mode: 0o777, bytes: 0, target };
  }
}

/** The names of the folders around an entry. */
function parentsOf(name: string): string[] {
  const parent = posix.dirname(name);
  return parent === '.' || parent === name ? [] : [parent, ...parentsOf(parent)];
}

function checkName(name: string): void {
  if (name === '' || (posix.normalize(name) === name && !/^(\/|\.\.?(\/|$))|\/$|\0/.test(name))) return;
  throw new Error(`its name ${name} is not a path in the sandbox`);
}

/** Whether the tree has this entry already, perhaps behind a link. Throws Error if it has another one in its place. */
function isPresent(tree: ReadonlyMap<string, TreeEntry>, { kind, name, path }: TreeEntry): boolean {
  const blocking = parentsOf(name).find((parent) => (tree.get(parent)?.kind ?? 'folder') !== 'folder');
  const other = tree.get(blocking ?? name);
  if (other === undefined) return false;

  const isSame = join(other.path, posix.relative(other.name, name)) === path;
  if (isSame || (kind === 'folder' && other.kind === 'folder')) return true;
  throw new Error(`the sandbox has another file called ${other.name}`);
}

/**
 * The entries of the sources, each once and with folders before their contents. Without `keepsLinks`, all links are
 * followed. Throws MeteError INVALID_ARGUMENT.
 */
export function* readTree(sources: readonly FileSource[], keepsLinks = true): Generator<TreeEntry> {
  const named = sources.map((source) => {
    const name = source.name ?? nameInSandbox(source.path, source.base);
    return { ...source, name: name === '.' ? '' : name };
  });
  const names = new Set(named.map(({ name }) => name));
  const isInOther = ({ name }: { name: string }): boolean =>
    name !== '' && ['', ...parentsOf(name)].some((parent) => names.has(parent));
  const inner = named.filter(isInOther).sort((a, b) => a.name.length - b.name.length);

  const tree = new Map<string, TreeEntry>();
  for (const source of [...named.filter((one) => !isInOther(one)), ...inner]) {
    const { field, base, name, executable } = source;
    try {
      if (source.path === '') throw new Error('it is empty');
      checkName(name);

      const path = resolve(base, source.path);
      const isFolder = statOf(path).isDirectory();
      if (name === '' && !isFolder) throw new Error('only a folder can have the name .');

      const rules = isFolder ? rulesAbove(path, resolve(base)) : [];
      for (const entry of entriesAt({ path, name, roots: [], rules }, true, keepsLinks)) {
        const [top = ''] = entry.name.split('/');
        if (RESERVED_NAMES.includes(top)) throw new Error(`the sandbox has another file called ${top}`);
        if (isPresent(tree, entry)) continue;

        tree.set(entry.name, entry);
        yield entry.kind === 'file' && executable !== undefined ? { ...entry, mode: modeOf(executable) } : entry;
      }
    } catch (error) {
      const hint = 'check the path, rename the file, or leave it out with .meteignore';
      throw invalid(field, source.path, printableCell(errorMessage(error)), hint, error);
    }
  }
}
