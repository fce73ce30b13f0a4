/** A content that this process serves in place of the store. Later changes of its files do not alter it. */
import { type HashedPart, packContent, type PackedContent } from './pack-content.js';
import { Spool } from './spool.js';
import type { TreeEntry } from './tree-entry.js';

type Readers = Map<string, () => Uint8Array>;

export class ServedContent {
  private constructor(
    readonly packed: PackedContent,
    private readonly spool: Spool,
    /** Of the parts in the spool, by digest. */
    private readonly readers: Readers,
  ) {}

  /** Throws MeteError INVALID_ARGUMENT. */
  static async pack(entries: readonly TreeEntry[]): Promise<ServedContent> {
    const spool = new Spool();
    const readers: Readers = new Map();
    const keep = (batch: readonly HashedPart[]): void => {
      for (const { digest, content } of batch) if (!readers.has(digest)) readers.set(digest, spool.add(content));
    };

    try {
      return new ServedContent(await packContent(entries, entries, keep), spool, readers);
    } catch (error) {
      spool.close();
      throw error;
    }
  }

  /** The manifest or a part; null if it has no such object. */
  read(object: string): Uint8Array | null {
    const { manifest } = this.packed;
    if (object === manifest.digest) return manifest.content;

    return this.readers.get(object)?.() ?? null;
  }

  close(): void {
    this.readers.clear();
    this.spool.close();
  }
}
