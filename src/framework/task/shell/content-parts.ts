/**
 * Cuts the archive of a tree into the parts of a content. The cuts depend on the bytes and names around them, not on
 * their offsets, so a change alters only the parts near it (content-defined chunking with a Gear hash).
 */
import { createHash } from 'node:crypto';
import { MAX_OBJECT_BYTES } from '../../../protocol/file-store.js';
import type { TreeEntry } from './tree-entry.js';
import { END_OF_ARCHIVE, tarEntry } from './tar-stream.js';

/** From this size on, one byte in 2 ** 19 ends a part. So parts have about 1 MiB. */
const MIN_PART_BYTES = 2 ** 19;
const CUT_SHIFT = 32 - 19;

/** The parts of a sequence of bytes. */
class Cutter {
  private readonly gears = Int32Array.from({ length: 256 }, (_, i) => hashOf(String(i)).readInt32LE());
  private readonly part = Buffer.allocUnsafe(MAX_OBJECT_BYTES);
  private length = 0;
  private hash = 0;

  *add(piece: Uint8Array): Generator<Buffer> {
    for (let rest = piece; rest.length > 0;) {
      const fitting = rest.subarray(0, MAX_OBJECT_BYTES - this.length);
      const end = this.findCut(fitting);
      const taken = fitting.subarray(0, end ?? fitting.length);

      this.part.set(taken, this.length);
      this.length += taken.length;
      rest = rest.subarray(taken.length);
      if (end !== null || this.length === MAX_OBJECT_BYTES) yield* this.cut();
    }
  }

  *cut(): Generator<Buffer> {
    const part = Buffer.from(this.part.subarray(0, this.length));
    this.length = 0;
    this.hash = 0;
    if (part.length > 0) yield part;
  }

  /** The offset in these bytes at which the part ends; null if it continues after them. */
  private findCut(bytes: Uint8Array): number | null {
    const { gears } = this;
    let { hash } = this;

    for (let at = Math.max(0, MIN_PART_BYTES - this.length); at < bytes.length; at++) {
      hash = ((hash << 1) + gears[bytes[at]!]!) | 0;
      if (hash >>> CUT_SHIFT === 0) return at + 1;
    }
    this.hash = hash;
    return null;
  }
}

function hashOf(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}

/** Adds the entries that are not skipped to `sent`. Throws MeteError INVALID_ARGUMENT if a file cannot be read. */
export function* partsOf(entries: readonly TreeEntry[], sent = new Set<TreeEntry>()): Generator<Buffer> {
  const cutter = new Cutter();

  for (const entry of entries) {
    // One name in 256 begins a part, since files with repetitive bytes have no cuts of their own.
    if (hashOf(entry.name)[0] === 0) yield* cutter.cut();
    for (const piece of entry.archived?.() ?? tarEntry(entry)) {
      sent.add(entry);
      yield* cutter.add(piece);
    }
  }

  yield* cutter.add(END_OF_ARCHIVE);
  yield* cutter.cut();
}
