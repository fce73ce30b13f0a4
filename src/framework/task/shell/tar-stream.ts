/**
 * Writes entries as a tar archive in GNU's format. It has no owners and one fixed time, so equal files give equal bytes
 * on every machine.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { errorMessage, invalid } from '../../../base/errors.js';
import { pathOf, shownAs } from '../../../base/file-names.js';
import { MIB } from '../../../base/size.js';
import type { TreeEntry } from './local-tree.js';

const BLOCK_BYTES = 512;
const NAME_BYTES = 100;
const PIECE_BYTES = MIB;
/** 2000-01-01; tar warns of the time 0. */
const TIME_SECONDS = 946_684_800;
/** The first size that does not fit into 11 octal digits. */
const BINARY_SIZE = 8 ** 11;

const TYPES = { file: '0', link: '2', folder: '5' } as const;
const NOTHING = Buffer.alloc(0);

export const END_OF_ARCHIVE = Buffer.alloc(2 * BLOCK_BYTES);

function headerOf(name: Buffer, type: string, mode: number, bytes: number, target: Buffer = NOTHING): Buffer {
  const header = Buffer.alloc(BLOCK_BYTES);
  const octal = (value: number, at: number, digits: number): void => {
    header.write(value.toString(8).padStart(digits, '0'), at, 'latin1');
  };

  name.copy(header, 0, 0, NAME_BYTES);
  octal(mode, 100, 7);
  octal(0, 108, 7);
  octal(0, 116, 7);
  if (bytes < BINARY_SIZE) octal(bytes, 124, 11);
  else {
    header[124] = 0x80;
    header.writeBigUInt64BE(BigInt(bytes), 128);
  }
  octal(TIME_SECONDS, 136, 11);
  header.write(type, 156, 'latin1');
  target.copy(header, 157, 0, NAME_BYTES);
  header.write('ustar  ', 257, 'latin1');

  // The checksum counts its own field as spaces.
  header.fill(' ', 148, 156);
  let checksum = 0;
  for (const byte of header) checksum += byte;
  octal(checksum, 148, 6);
  header[154] = 0;
  return header;
}

function paddingAfter(bytes: number): Buffer {
  return END_OF_ARCHIVE.subarray(0, (BLOCK_BYTES - (bytes % BLOCK_BYTES)) % BLOCK_BYTES);
}

/** The entry that precedes one with a long name (`L`) or target (`K`). */
function longName(type: 'L' | 'K', name: Buffer): Buffer[] {
  if (name.length < NAME_BYTES) return [];

  const bytes = name.length + 1;
  return [headerOf(Buffer.from('././@LongLink'), type, 0o644, bytes), name, Buffer.of(0), paddingAfter(bytes)];
}

/** A file that has grown since it was listed, such as a log, is sent as long as it was then. */
function* contentOf({ path, bytes }: TreeEntry): Generator<Uint8Array> {
  const piece = Buffer.allocUnsafe(Math.min(bytes, PIECE_BYTES));
  let file: number | null = null;

  try {
    file = openSync(pathOf(path), 'r');
    for (let at = 0; at < bytes;) {
      const length = readSync(file, piece, 0, Math.min(piece.length, bytes - at), at);
      if (length === 0) throw new Error('it was truncated while it was read');
      at += length;
      yield piece.subarray(0, length);
    }
  } catch (error) {
    throw invalid('file', shownAs(path), errorMessage(error), 'try again, or leave it out with .meteignore', error);
  } finally {
    if (file !== null) closeSync(file);
  }
}

/** The bytes of one entry. A piece is valid until the next one is taken. Throws MeteError INVALID_ARGUMENT. */
export function* tarEntry(entry: TreeEntry): Generator<Uint8Array> {
  const { kind, mode, bytes } = entry;
  const name = Buffer.from(pathOf(kind === 'folder' ? `${entry.name}/` : entry.name));
  const target = Buffer.from(pathOf(entry.target ?? ''));

  yield* longName('K', target);
  yield* longName('L', name);
  yield headerOf(name, TYPES[kind], mode, bytes, target);
  if (bytes > 0) yield* contentOf(entry);
  yield paddingAfter(bytes);
}
