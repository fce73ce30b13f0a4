/**
 * Adds a layer to images whose directories would be wrong otherwise. Programs such as Bazel write layers without
 * entries for parent directories; these must keep the owner and the mode that older layers give them, such as 1777 of
 * `/tmp`. An image may have a volume at a path that it does not contain. And a directory with deletions must be in two
 * layers, or overlayfs lists the deleted names.
 */
import type { Stats } from 'node:fs';
import { EMPTY_HEADER, formatTarHeader } from '../../archive/tar-header.js';
import { ImageFiles } from '../layers/image-files.js';
import type { LayerLimits } from '../layers/unpack-layer.js';
import { digestOfBytes } from '../sources/image-source.js';
import { addLayer, layerPath, useLayer } from './layer-folders.js';

const MODE = 0o7777;

function differs(a: Stats, b: Stats): boolean {
  return a.uid !== b.uid || a.gid !== b.gid || (a.mode & MODE) !== (b.mode & MODE);
}

/** The directories that the additional layer must have, with all their parents. */
function wantedDirectories(files: ImageFiles, volumes: readonly string[]): string[] {
  const wanted = new Set<string>();
  const add = (path: string): void => {
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1)) wanted.add(path.slice(0, end));
  };
  for (const path of files.implied()) {
    const { found } = files.find(path);
    const described = files.directory(path);
    if (found?.path === path && described !== null && differs(found.stats, described)) add(path);
  }
  for (const path of files.unmergedDeletions()) add(path);
  for (const volume of volumes) {
    const { path, found } = files.find(Buffer.from(volume).toString('latin1'));
    if (found === null) add(path);
  }
  return [...wanted].sort();
}

function headerOf(path: string, described: Stats | null): Buffer {
  const header = { ...EMPTY_HEADER, name: `${path}/`, type: 'directory' as const, mode: 0o755 };
  if (described === null) return formatTarHeader(header);
  const { uid, gid, mode, mtimeMs } = described;
  return formatTarHeader({ ...header, uid, gid, mode: mode & MODE, mtime: Math.floor(mtimeMs / 1000) });
}

export interface DirectoriesOptions extends LayerLimits {
  readonly root: string;
  /** From the oldest to the newest. */
  readonly diffIds: readonly string[];
  /** Volumes of the image's configuration. */
  readonly volumes: readonly string[];
  readonly signal: AbortSignal;
}

/** Resolves with the diff id of the additional layer; null: none is needed. */
export async function addDirectories({ diffIds, volumes, ...options }: DirectoriesOptions): Promise<string | null> {
  const { root } = options;
  const files = new ImageFiles([...new Set([...diffIds].reverse())].map((diffId) => layerPath(root, diffId)));
  const headers = wantedDirectories(files, volumes).map((path) => headerOf(path, files.directory(path)));
  if (headers.length === 0) return null;
  const archive = Buffer.concat([...headers, Buffer.alloc(1024)]);
  const diffId = digestOfBytes(archive);
  const source = async function* (): AsyncGenerator<Buffer> {
    yield await Promise.resolve(archive);
  };
  if (!(await useLayer(root, diffId))) await addLayer({ ...options, diffId, source: source() });
  return diffId;
}
