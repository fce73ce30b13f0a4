/**
 * Looks up files of an image without mounting it, as overlayfs would show them: newer layers hide older ones, and
 * symbolic links lead to files of the image, never to those of this machine. Paths are strings with one character per
 * byte.
 */
import { lstatSync, readFileSync, readlinkSync, type Stats } from 'node:fs';
import { dirname, join } from 'node:path';
import { orElse } from '../../../base/or-else.js';

/** What a layer's folder cannot say about its directories: a file beside it. */
export interface LayerNotes {
  /** Directories without an entry of their own in the layer. Their owners and modes are made up. */
  readonly implied: readonly string[];
  /** Directories that hide what older layers have in them. */
  readonly opaque: readonly string[];
  /** Directories with marks of deleted files. Absent in layers that 0.3.0 or earlier has unpacked. */
  readonly withDeletions?: readonly string[];
}

export const NOTES = 'notes.json';

const MAX_LINKS = 40;
/** Parts of a path that name nothing of their own. */
const IGNORED: ReadonlySet<string> = new Set(['', '.', '..']);

interface Layer {
  readonly folder: string;
  readonly implied: ReadonlySet<string>;
  readonly opaque: ReadonlySet<string>;
  readonly withDeletions: readonly string[];
}

/** Layers without notes have no such directories, or were unpacked by an older version. */
function readNotes(folder: string): LayerNotes {
  const path = join(dirname(folder), NOTES);
  return orElse(() => JSON.parse(readFileSync(path, 'utf8')) as LayerNotes, { implied: [], opaque: [] });
}

/** Whether a layer deletes all files of the older ones. Overlayfs ignores that mark on the root of a layer. */
export function hidesOlderLayers(folder: string): boolean {
  return readNotes(folder).opaque.includes('');
}

/** A file or directory of an image. */
export interface ImageFile {
  /** In the image, without links; relative to `/`. */
  readonly path: string;
  readonly stats: Stats;
  /** On this machine. */
  readonly file: Buffer;
}

/** A directory, with the layers that have something in it, the newest first. */
interface Directory extends ImageFile {
  readonly layers: readonly Layer[];
}

export interface FoundPath {
  /** The path without links; it may lead to a place that does not exist. */
  readonly path: string;
  readonly found: ImageFile | null;
}

/** The path of a file in a folder of this machine. */
export const bytesOf = (folder: string, path: string): Buffer =>
  Buffer.concat([Buffer.from(`${folder}/`), Buffer.from(path, 'latin1')]);

export class ImageFiles {
  private readonly layers: readonly Layer[];

  /** `folders`: those of the layers, the newest first. */
  constructor(folders: readonly string[]) {
    this.layers = folders.map((folder) => {
      const { implied, opaque, withDeletions = [] } = readNotes(folder);
      return { folder, implied: new Set(implied), opaque: new Set(opaque), withDeletions };
    });
  }

  /** Directories that some layer has without an entry. */
  implied(): ReadonlySet<string> {
    return new Set(this.layers.flatMap(({ implied }) => [...implied]));
  }

  /** Directories in which overlayfs would list the marks of deleted files: it hides them only where it merges layers. */
  unmergedDeletions(): string[] {
    return this.layers.flatMap((layer) =>
      layer.withDeletions.filter((path) => this.directoryAt(path)?.layers.every((other) => other === layer)),
    );
  }

  /** Follows the links on the way and at the end. Throws Error for links in a circle and for files on the way. */
  find(path: string): FoundPath {
    const rest = path.split('/').reverse();
    const way: Directory[] = [this.root()];
    for (let links = 0; rest.length > 0;) {
      const part = rest.pop()!;
      if (part === '..' && way.length > 1) way.pop();
      if (IGNORED.has(part)) continue;
      const parent = way.at(-1)!;
      const found = this.entry(parent, part);
      const others = (): string[] => [...rest].reverse().filter((name) => !IGNORED.has(name));
      if (found === null) return { path: [parent.path, part, ...others()].filter(Boolean).join('/'), found };
      if (found.stats.isSymbolicLink()) {
        if (++links > MAX_LINKS) throw new Error(`too many symbolic links in ${JSON.stringify(path)}`);
        const target = readlinkSync(found.file, 'latin1');
        if (target.startsWith('/')) way.length = 1;
        rest.push(...target.split('/').reverse());
      } else if (found.stats.isDirectory()) {
        way.push(found);
      } else if (others().length > 0) {
        throw new Error(`${JSON.stringify(found.path)} is not a directory`);
      } else {
        return { path: found.path, found };
      }
    }
    const last = way.at(-1)!;
    return { path: last.path, found: last };
  }

  /** A directory by its path without links, as the newest layer with an entry for it describes it; null if missing. */
  directory(path: string): Stats | null {
    const current = this.directoryAt(path);
    if (current === null) return null;

    const explicit = current.layers.find(({ implied }) => !implied.has(path));
    return explicit === undefined ? current.stats : lstatSync(bytesOf(explicit.folder, path));
  }

  private directoryAt(path: string): Directory | null {
    let current: Directory = this.root();
    for (const part of path.split('/').filter(Boolean)) {
      const next = this.entry(current, part);
      if (next === null || !next.stats.isDirectory()) return null;
      current = next;
    }
    return current;
  }

  private root(): Directory {
    const [first] = this.layers;
    const folder = first?.folder ?? '/nonexistent';
    return { path: '', layers: this.layers, file: Buffer.from(folder), stats: lstatSync(folder) };
  }

  private entry({ path: parent, layers }: Directory, name: string): Directory | null {
    const path = parent === '' ? name : `${parent}/${name}`;
    let found: ImageFile | null = null;
    const own: Layer[] = [];
    for (const layer of layers) {
      const file = bytesOf(layer.folder, path);
      const stats = lstatSync(file, { throwIfNoEntry: false });
      if (stats === undefined) continue;
      // A deletion is a character device 0:0.
      const isDeletion = stats.isCharacterDevice() && stats.rdev === 0;
      if (found === null && isDeletion) return null;
      if (found !== null && !stats.isDirectory()) break;
      found ??= { path, stats, file };
      own.push(layer);
      if (!stats.isDirectory() || layer.opaque.has(path)) break;
    }
    return found && { ...found, layers: own };
  }
}
