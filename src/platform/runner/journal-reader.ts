/**
 * Reads journals frame by frame, so their size does not matter. A journal may end within a frame, if the process or the
 * machine crashed during a write: such a truncated tail is reported and skipped.
 */
import { closeSync, fstatSync, openSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { errorMessage, MeteError } from '../../base/errors.js';
import { migrateEvent } from '../../protocol/stored/migrations/journal.js';
import { readAt } from '../system/files.js';
import {
  FRAME_HEAD_BYTES,
  FRAME_LIMIT_BYTES,
  JOURNAL_VERSION,
  type JournalHeader,
  MAGIC,
  unpackValue,
} from './journal-format.js';

/** The skipped tail of a journal. */
export interface TornTail {
  /** End of the last valid frame. */
  readonly atByte: number;
  readonly bytes: number;
  readonly reason: string;
}

export interface JournalReader<Event> {
  readonly header: JournalHeader;
  /** Yields the events of each write, in order; returns the truncated tail, or null. */
  turns(): Generator<readonly Event[], TornTail | null>;
  /** The same with a callback. Returns the truncated tail, or null. */
  eachTurn(callback: (events: readonly Event[]) => void): TornTail | null;
  close(): void;
}

type Frame = { readonly payload: Uint8Array; readonly end: number } | { readonly torn: string };

/** Opens a journal. Throws MeteError INVALID_JOURNAL if it has no readable header, or is of another version. */
export function openJournal<Event>(path: string): JournalReader<Event> {
  const file = open(path);
  const sizeBytes = fstatSync(file).size;
  const magic = readAt(file, 0, MAGIC.length);
  if (magic.length < MAGIC.length || magic.some((byte, i) => byte !== MAGIC[i])) {
    closeSync(file);
    const reason = 'not a journal: its first bytes are wrong';
    const hint = 'give a file written by --journal';
    throw new MeteError('INVALID_JOURNAL', {
      field: 'journal',
      value: path,
      reason,
      hint,
      facts: { kind: 'NOT_A_JOURNAL' },
    });
  }
  const first = readFrame(file, MAGIC.length, sizeBytes);
  const header = 'payload' in first ? (unpackValue(first.payload) as JournalHeader) : null;
  if (header === null || !('payload' in first)) {
    closeSync(file);
    throw invalid(path, 'its header is truncated or corrupted', 'record a new journal');
  }
  if (!(header.version <= JOURNAL_VERSION)) {
    closeSync(file);
    const reason = `unsupported version ${String(header.version)}`;
    throw invalid(path, reason, 'replay it with the version of mete that wrote it');
  }
  const start = first.end;
  const isEarlier = header.version < JOURNAL_VERSION;
  function* turns(): Generator<readonly Event[], TornTail | null> {
    let at = start;
    while (at < sizeBytes) {
      const frame = readFrame(file, at, sizeBytes);
      if ('torn' in frame) return { atByte: at, bytes: sizeBytes - at, reason: frame.torn };
      at = frame.end;
      const events = unpackValue(frame.payload) as Event[];
      yield isEarlier ? events.map(migrateEvent) : events;
    }
    return null;
  }
  return {
    header,
    turns,
    eachTurn(callback) {
      const all = turns();
      for (let turn = all.next(); ; turn = all.next()) {
        if (turn.done === true) return turn.value;
        callback(turn.value);
      }
    },
    close() {
      closeSync(file);
    },
  };
}

function readFrame(file: number, at: number, sizeBytes: number): Frame {
  const head = readAt(file, at, Math.min(FRAME_HEAD_BYTES, sizeBytes - at));
  if (head.length < FRAME_HEAD_BYTES) return { torn: 'truncated within the header of a frame' };
  const view = new DataView(head.buffer, head.byteOffset, head.length);
  const length = view.getUint32(0, true);
  const end = at + FRAME_HEAD_BYTES + length;
  if (length > FRAME_LIMIT_BYTES) return { torn: 'the length of a frame exceeds the limit' };
  if (end > sizeBytes) return { torn: 'truncated within a frame' };
  const payload = readAt(file, at + FRAME_HEAD_BYTES, length);
  if (payload.length < length) return { torn: 'truncated within a frame' };
  if (crc32(payload) !== view.getUint32(4, true)) return { torn: 'checksum mismatch in a frame' };
  return { payload, end };
}

function open(path: string): number {
  try {
    return openSync(path, 'r');
  } catch (cause) {
    const reason = `cannot read the file (${errorMessage(cause)})`;
    throw invalid(path, reason, 'give a file written by --journal', cause);
  }
}

function invalid(path: string, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError('INVALID_JOURNAL', { field: 'journal', value: path, reason, hint, cause });
}
