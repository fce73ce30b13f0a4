/** A content that this process serves in place of the store. Later changes of its files do not alter it. */
import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage, invalid, MeteError } from '../../../base/errors.js';
import { awaitNewest, parseAges, withTimes } from '../../../containers/sandbox/content-times.js';
import { readAt } from '../../../platform/system/files.js';
import { makeTemporaryDirectory } from '../../../platform/system/temporary-directory.js';
import { type HashedPart, packContent, type PackedContent } from './pack-content.js';
import type { TreeEntry } from './tree-entry.js';

type Places = Map<string, readonly [at: number, bytes: number]>;

/** A file without a name, so that even a killed process leaves nothing behind. */
function openSpool(): number {
  const directory = makeTemporaryDirectory('mete-files-');
  try {
    return openSync(join(directory, 'parts'), 'wx+');
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

export class ServedContent {
  private isClosed = false;

  private constructor(
    readonly packed: PackedContent,
    private readonly spool: number,
    /** Of the parts in the spool, by digest. */
    private readonly places: Places,
  ) {}

  /** Throws MeteError INVALID_ARGUMENT. */
  static async pack(entries: readonly TreeEntry[]): Promise<ServedContent> {
    const spool = openSpool();
    const places: Places = new Map();
    let end = 0;
    const keep = (batch: readonly HashedPart[]): void => {
      for (const { digest, content } of batch) {
        if (places.has(digest)) continue;

        writeFileSync(spool, content);
        places.set(digest, [end, content.length]);
        end += content.length;
      }
    };

    try {
      return new ServedContent(await packContent(entries, entries, keep), spool, places);
    } catch (cause) {
      closeSync(spool);
      if (cause instanceof MeteError) throw cause;

      const reason = `the files cannot be packed there (${errorMessage(cause)})`;
      throw invalid('TMPDIR', tmpdir(), reason, 'set TMPDIR to a directory with room for them', cause);
    }
  }

  /** The manifest or a part; null if it has no such object. */
  read(object: string): Uint8Array | null {
    const { manifest } = this.packed;
    if (object === manifest.digest) return manifest.content;

    const place = this.places.get(object);
    return place === undefined || this.isClosed ? null : readAt(this.spool, ...place);
  }

  /** For agents before 0.4.0: the whole archive, with the times that a newer agent would give its entries. */
  async *archive(): AsyncGenerator<Uint8Array> {
    const ages = parseAges(this.packed.times.ages ?? '') ?? [];
    yield* withTimes(this.parts(), ages, await awaitNewest(Date.now(), ages));
  }

  close(): void {
    if (!this.isClosed) closeSync(this.spool);
    this.isClosed = true;
  }

  private *parts(): Generator<Uint8Array> {
    for (const [digest] of this.packed.parts) {
      const part = this.read(digest);
      if (part === null) throw new Error('the content is no longer served');
      yield part;
    }
  }
}
