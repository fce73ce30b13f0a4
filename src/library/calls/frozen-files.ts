/**
 * A call gets its files as they were when it was made, although packing them takes many turns of the event loop.
 * Copying gigabytes at once would block the program. So the files that changed last are copied, and a change of another
 * one before it is packed rejects the call.
 */
import { invalid } from '../../base/errors.js';
import { shownAs } from '../../base/file-names.js';
import { MIB } from '../../base/size.js';
import type { PathStamps } from '../../framework/task/shell/path-stamps.js';
import { Spool } from '../../framework/task/shell/spool.js';
import { tarEntry } from '../../framework/task/shell/tar-stream.js';
import type { TreeEntry } from '../../framework/task/shell/tree-entry.js';

const COPIED_BYTES = 64 * MIB;
/** A file that has changed within this time, such as a log, is copied whatever its size. */
const RECENT_MS = 2000;

function copied(entry: TreeEntry, spool: Spool): TreeEntry {
  const readers = Array.from(tarEntry(entry), (piece) => spool.add(piece));
  return {
    ...entry,
    *archived() {
      for (const read of readers) yield read();
    },
  };
}

function checked(entry: TreeEntry, stamps: PathStamps): TreeEntry {
  return {
    ...entry,
    *archived() {
      yield* tarEntry(entry);
      if (!stamps.hasChanged(entry.path)) return;

      const hint = 'await the call before you change this file, or leave it out with .meteignore';
      throw invalid('files', shownAs(entry.path), 'it changed after the call, before it was copied', hint);
    },
  };
}

/** `stamps` must have the paths of the entries. Throws MeteError INVALID_ARGUMENT. */
export async function withFrozen<T>(
  entries: readonly TreeEntry[],
  stamps: PathStamps,
  pack: (frozen: readonly TreeEntry[]) => Promise<T>,
): Promise<T> {
  const nowMs = Date.now();
  const files = entries
    .filter(({ kind, content }) => kind === 'file' && content === undefined)
    .map((entry) => ({ entry, ageMs: nowMs - stamps.changedMs(entry.path) }))
    .sort((a, b) => a.ageMs - b.ageMs);

  const spool = new Spool();
  try {
    const frozen = new Map<TreeEntry, TreeEntry>();
    let room = COPIED_BYTES;
    for (const { entry, ageMs } of files) {
      const fits = entry.bytes <= room;
      if (fits) room -= entry.bytes;
      frozen.set(entry, fits || Math.abs(ageMs) < RECENT_MS ? copied(entry, spool) : checked(entry, stamps));
    }

    return await pack(entries.map((entry) => frozen.get(entry) ?? entry));
  } finally {
    spool.close();
  }
}
