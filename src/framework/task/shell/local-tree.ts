/** Lists the files, folders and links of this machine that a sandbox gets. */
import { basename, isAbsolute, join, posix, resolve } from 'node:path';
import { errorMessage, invalid, MeteError } from '../../../base/errors.js';
import { shownAs } from '../../../base/file-names.js';
import { printableCell } from '../../../base/printable.js';
import { CONTENT_ARCHIVE } from '../../../protocol/file-store.js';
import { PACKAGES_FOLDER } from '../../modules/worker/sent-code.js';
import { type FileInFolder, refuseCredentials } from './credentials.js';
import { pathBelow } from './ignore-rules.js';
import type { TreeEntry } from './tree-entry.js';
import { TreeWalk, type WalkOptions } from './tree-walk.js';

/** The name of standard input in the sandbox. */
export const INPUT_FILE = '.stdin';

/** The sandbox has files of its own with these names. */
export const RESERVED_NAMES: readonly string[] = [INPUT_FILE, CONTENT_ARCHIVE, PACKAGES_FOLDER];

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
  /** Further paths that the user has given with it, but that are read separately. */
  readonly beside?: readonly string[] | undefined;
}

/** A path below the working directory stays as it is, so that the command finds it; of others the last part stays. */
export function nameInSandbox(path: string, base = '.'): string {
  const whole = resolve(base, path);
  return (isAbsolute(path) ? null : pathBelow(base, whole)) ?? basename(whole);
}

export function modeOf(isExecutable: boolean): number {
  return isExecutable ? 0o755 : 0o644;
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
 * The entries of the sources, each once and with folders before their contents. Throws MeteError INVALID_ARGUMENT; for
 * credentials only after the last entry, so send none before.
 */
export function* readTree(
  sources: readonly FileSource[],
  options: Partial<Pick<WalkOptions, 'keepsLinks' | 'warn' | 'observe'>> = {},
): Generator<TreeEntry> {
  const { keepsLinks = true, observe } = options;
  const warn = (text: string): void => options.warn?.(printableCell(shownAs(text)));
  const named = sources.map((source) => {
    const name = source.name ?? nameInSandbox(source.path, source.base);
    return { ...source, name: name === '.' ? '' : name };
  });
  const names = new Set(named.map(({ name }) => name));
  const isInOther = ({ name }: { name: string }): boolean =>
    name !== '' && ['', ...parentsOf(name)].some((parent) => names.has(parent));
  const inner = named.filter(isInOther).sort((a, b) => a.name.length - b.name.length);

  const tree = new Map<string, TreeEntry>();
  const unnamed: FileInFolder[] = [];
  for (const source of [...named.filter((one) => !isInOther(one)), ...inner]) {
    const { field, base, name, executable } = source;
    try {
      if (source.path === '') throw new Error('it is empty');
      checkName(name);

      const walk = new TreeWalk({ base: resolve(base), keepsLinks, warn, observe });
      const folder = resolve(base, source.path);
      for (const entry of walk.entriesOf(folder, name)) {
        const [top = ''] = entry.name.split('/');
        if (RESERVED_NAMES.includes(top)) throw new Error(`the sandbox has another file called ${top}`);
        if (isPresent(tree, entry)) continue;

        tree.set(entry.name, entry);
        if (entry.kind !== 'folder' && entry.path !== folder) unnamed.push({ folder, path: entry.path });
        yield entry.kind === 'file' && executable !== undefined ? { ...entry, mode: modeOf(executable) } : entry;
      }
    } catch (error) {
      if (error instanceof MeteError) throw error;
      const hint = 'check the path, rename the file, or leave it out with .meteignore';
      throw invalid(field, source.path, printableCell(errorMessage(error)), hint, error);
    }
  }
  const paths = sources.flatMap(({ base, path, beside = [] }) => [path, ...beside].map((one) => resolve(base, one)));
  refuseCredentials(sources[0]?.field ?? '', paths, unnamed);
}
