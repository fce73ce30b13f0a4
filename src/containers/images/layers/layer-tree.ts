/**
 * Places the entries of a layer inside its folder. It knows all directories and symlinks that were unpacked, so the
 * path of an entry never leads through a symlink: symlinks are resolved here, as if the folder were the root file
 * system. Entries that would leave the folder, or replace a directory or a symlink, are rejected.
 */
import type { TarHeader } from '../../archive/tar-header.js';

/** As in Linux. */
const MAX_LINKS = 40;
/** Maximum depth of a path, including the targets of its symlinks. */
const MAX_STEPS = 512;

/** Maximum length of a path in Linux. */
const MAX_PATH = 4096;
/** Maximum length of all remembered paths together, so that no layer fills the memory. */
const MAX_CHARACTERS = 1 << 26;

function partsOf(path: string): string[] {
  if (path.length > MAX_PATH) throw new Error(`a path has ${path.length} bytes, more than ${MAX_PATH}`);
  if (path.includes('\0')) throw new Error(`the path ${JSON.stringify(path)} contains a NUL`);
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  if (parts.includes('..')) throw new Error(`the path ${JSON.stringify(path)} leads out of the layer`);
  return parts;
}

function join(directory: string, name: string): string {
  return directory === '' ? name : `${directory}/${name}`;
}

export class LayerTree {
  private readonly links = new Map<string, string>();
  private readonly directories = new Set(['']);
  /** Directories with deletions: they may get an entry later, but no other file may take their place. */
  private readonly expected = new Set<string>();
  private characters = 0;
  /** The last resolved directory: most entries have the same one as the entry before. */
  private last = { given: '', real: '' };

  /** The real path of an entry relative to the folder, '' for the folder itself. Throws Error if it is not allowed. */
  readonly place = (header: TarHeader): string => {
    const { name, type, linkName } = header;
    const path = this.real(name);
    const target = type === 'symlink' ? linkName : type === 'link' ? this.links.get(this.targetOf(header)) : undefined;
    const isDirectory = this.directories.has(path) || this.expected.has(path);
    const isReplaced = isDirectory ? type !== 'directory' : this.links.has(path) && target === undefined;
    if (isReplaced) throw new Error(`the path ${JSON.stringify(name)} is in the layer twice, with different types`);
    if (type === 'directory') this.directories.add(this.count(path));
    if (target !== undefined) {
      this.links.set(this.count(path), this.count(target));
      this.last = { given: '', real: '' };
    }
    return path;
  };

  /** The path that a link names. Throws Error if it is outside. */
  readonly targetOf = ({ linkName }: TarHeader): string => this.real(linkName);

  /** The real path of `name` in a directory, which needs no entry of its own. Throws Error if it is outside. */
  readonly placeIn = (directory: string, name: string): string => {
    if (['', '.', '..'].includes(name)) throw new Error(`${JSON.stringify(name)} is not the name of a file`);
    return this.count(join(this.placeDirectory(directory), name));
  };

  /** The real path of a directory with a deletion. Throws Error if it is outside. */
  readonly placeDirectory = (directory: string): string => {
    const path = this.resolve(partsOf(directory));
    for (let own = path; own !== '' && !this.expected.has(own); own = own.slice(0, Math.max(0, own.lastIndexOf('/')))) {
      this.expected.add(this.count(own));
    }
    return path;
  };

  /** Directories on the way to `path` that have had no entry; from now on they count as known. */
  readonly missingParents = (path: string): string[] => {
    const missing: string[] = [];
    for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
      const parent = path.slice(0, end);
      if (this.directories.has(parent)) break;
      missing.unshift(parent);
      this.directories.add(this.count(parent));
    }
    return missing;
  };

  /** Counts a path that is remembered. */
  private count(path: string): string {
    this.characters += path.length;
    if (this.characters > MAX_CHARACTERS) throw new Error('too many directories, symlinks and deletions');
    return path;
  }

  /** Resolves the symlinks in a path, but not its last part. */
  private real(path: string): string {
    const parts = partsOf(path);
    const name = parts.pop();
    return name === undefined ? '' : join(this.resolve(parts), name);
  }

  private resolve(parts: readonly string[]): string {
    const given = parts.join('/');
    if (given !== this.last.given) this.last = { given, real: this.follow(parts) };
    return this.last.real;
  }

  private follow(parts: readonly string[]): string {
    const rest = [...parts].reverse();
    let directory = '';
    let links = 0;
    for (let steps = 0; rest.length > 0; steps++) {
      if (links > MAX_LINKS || steps > MAX_STEPS) {
        throw new Error(`too many symlinks or levels in the path ${JSON.stringify(parts.join('/'))}`);
      }
      const part = rest.pop()!;
      if (part === '..') directory = directory.slice(0, Math.max(0, directory.lastIndexOf('/')));
      if (part === '' || part === '.' || part === '..') continue;
      const next = join(directory, part);
      const target = this.links.get(next);
      if (target === undefined) {
        directory = next;
        continue;
      }
      links++;
      if (target.startsWith('/')) directory = '';
      rest.push(...target.split('/').reverse());
    }
    return directory;
  }
}
