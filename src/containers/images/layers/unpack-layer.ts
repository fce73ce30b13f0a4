/**
 * Unpacks a layer into an empty folder in the form of overlayfs. Decompression, checksum and writing overlap; memory
 * does not grow with the layer. Facts: "Image Layer Filesystem Changeset" of the OCI image specification.
 */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { decompressed } from '../../archive/decompress.js';
import { forGnuTar } from '../../archive/sparse.js';
import { type TarEntry, tarEntries } from '../../archive/tar-entries.js';
import { EMPTY_HEADER, type TarHeader } from '../../archive/tar-header.js';
import { MeteError } from '../../../base/errors.js';
import { checkDiskSpace } from '../disk-space.js';
import { writeDeletions } from './deletions.js';
import type { LayerNotes } from './image-files.js';
import { LayerTree } from './layer-tree.js';
import { startTar, type TarProgram } from './tar-program.js';

export interface LayerLimits {
  /** Maximum size of the unpacked archive. */
  readonly maxBytes: number;
  readonly maxEntries: number;
}

export interface UnpackOptions extends LayerLimits {
  /** The layer, compressed or not. */
  readonly source: AsyncIterable<Buffer>;
  /** An empty folder. After a failure the caller removes it. */
  readonly folder: string;
  /** Digest of the uncompressed archive: `sha256:…`. */
  readonly diffId: string;
  readonly signal: AbortSignal;
}

/** Marks of deletions: `.wh.NAME` for a file or directory, `.wh..wh..opq` for all that a directory had before. */
const DELETION = '.wh.';
const OPAQUE = '.wh..wh..opq';
/** Other files with this prefix are metadata of AUFS. */
const AUFS = '.wh..wh.';

/** Extended attributes that containers may set. Those of overlayfs would lead into other layers. */
const ATTRIBUTES = /^(user\.(?!overlay\.)|security\.capability$)/;

function invalidLayer(diffId: string, reason: string, cause?: unknown): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field: 'layer', value: diffId, reason, hint: 'rebuild the image', cause });
}

/** Unpacked bytes between two checks of the free disk space. */
const CHECK_BYTES = 1 << 26;

/** Counts and hashes all bytes, also those after the end of the archive. */
class Checked implements AsyncIterable<Buffer> {
  private readonly hash = createHash('sha256');
  private readonly chunks: AsyncGenerator<Buffer, void, void>;
  private bytes = 0;
  private nextCheckBytes = CHECK_BYTES;

  constructor(private readonly options: UnpackOptions) {
    this.chunks = decompressed(options.source);
  }

  // No `return`: the reader of the archive ends before the data does.
  [Symbol.asyncIterator](): AsyncIterator<Buffer> {
    return { next: () => this.next() };
  }

  async finish(): Promise<void> {
    while ((await this.next()).done !== true);
    const digest = `sha256:${this.hash.digest('hex')}`;
    const { diffId } = this.options;
    if (digest === diffId) return;
    const hint = 'pull the image again, or rebuild it';
    const reason = `digest mismatch: its content is ${digest}`;
    throw new MeteError('WRONG_DIGEST', { field: 'layer', value: diffId, reason, hint });
  }

  async close(): Promise<void> {
    await this.chunks.return();
  }

  private async next(): Promise<IteratorResult<Buffer, void>> {
    const { signal, maxBytes, diffId, folder } = this.options;
    signal.throwIfAborted();
    const next = await this.chunks.next();
    if (next.done === true) return next;
    this.bytes += next.value.length;
    if (this.bytes > maxBytes) {
      const hint = 'use a smaller image';
      const reason = `larger than the limit of ${maxBytes} bytes when unpacked`;
      throw new MeteError('LIMIT_EXCEEDED', { field: 'layer', value: diffId, reason, hint });
    }
    if (this.bytes >= this.nextCheckBytes) {
      this.nextCheckBytes += CHECK_BYTES;
      checkDiskSpace(folder);
    }
    this.hash.update(next.value);
    return next;
  }
}

/** What a layer deletes in the layers below. */
interface Deletions {
  readonly paths: string[];
  readonly opaque: string[];
}

/** Whether the entry is a deletion, which is recorded, or other metadata. */
function recordDeletion({ name }: TarHeader, tree: LayerTree, { paths, opaque }: Deletions): boolean {
  const slash = name.lastIndexOf('/') + 1;
  const directory = name.slice(0, slash);
  const base = name.slice(slash);
  if (!base.startsWith(DELETION)) return `/${name}`.includes(`/${AUFS}`);
  if (base === OPAQUE) opaque.push(tree.placeDirectory(directory));
  else if (!base.startsWith(AUFS)) paths.push(tree.placeIn(directory, base.slice(DELETION.length)));
  return true;
}

/** Where the entries of a layer go. */
interface Target {
  readonly tree: LayerTree;
  readonly tar: TarProgram;
  /** Directories without an entry so far. */
  readonly implied: Set<string>;
}

async function writeParents(path: string, { mtime }: TarHeader, { tree, tar, implied }: Target): Promise<void> {
  for (const name of tree.missingParents(path)) {
    implied.add(name);
    await tar.write({ ...EMPTY_HEADER, name, type: 'directory', mode: 0o755, mtime });
  }
}

async function writeEntry({ header, stored }: TarEntry, target: Target): Promise<void> {
  const { tree, tar, implied } = target;
  const { type } = header;
  if (type === 'other') throw new Error(`the type of ${JSON.stringify(header.name)} is not supported`);
  const name = tree.place(header);
  await writeParents(name, header, target);
  implied.delete(name);
  const linkName = type === 'link' ? `./${tree.targetOf(header)}` : header.linkName;
  const attributes = new Map([...header.attributes].filter(([attribute]) => ATTRIBUTES.test(attribute)));
  const { fragments, size } = header;
  const { stored: content, ...places } =
    fragments === undefined ? { stored: stored() } : forGnuTar(stored(), fragments, size);
  await tar.write({ ...header, ...places, name, linkName, attributes }, content);
}

async function writeEntries(checked: Checked, target: Target, options: UnpackOptions): Promise<Deletions> {
  const { diffId, maxEntries } = options;
  const deletions: Deletions = { paths: [], opaque: [] };
  let entries = 0;
  for await (const entry of tarEntries(checked)) {
    if (++entries > maxEntries) {
      const reason = `more than ${maxEntries} files`;
      throw new MeteError('LIMIT_EXCEEDED', { field: 'layer', value: diffId, reason, hint: 'use fewer files' });
    }
    if (!recordDeletion(entry.header, target.tree, deletions)) await writeEntry(entry, target);
  }
  for (const path of [...deletions.paths, ...deletions.opaque.map((directory) => `${directory}/`)]) {
    await writeParents(path, EMPTY_HEADER, target);
  }
  return deletions;
}

/** Rejects with MeteError: WRONG_DIGEST, LIMIT_EXCEEDED, INVALID_ARGUMENT (corrupted), NOT_AVAILABLE (disk, tar). */
export async function unpackLayer(options: UnpackOptions): Promise<LayerNotes> {
  const { folder, diffId, signal } = options;
  const checked = new Checked(options);
  const tar = startTar(folder);
  try {
    const implied = new Set<string>();
    const deletions = await writeEntries(checked, { tree: new LayerTree(), tar, implied }, options);
    await checked.finish();
    await tar.end();

    const opaque = await writeDeletions(folder, deletions);
    const parents = deletions.paths.filter((path) => path.includes('/')).map((path) => posix.dirname(path));
    return { implied: [...implied], opaque, withDeletions: [...new Set(parents)] };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof MeteError) throw error;
    throw invalidLayer(diffId, (error as Error).message, error);
  } finally {
    await tar.abort();
    await checked.close();
  }
}
