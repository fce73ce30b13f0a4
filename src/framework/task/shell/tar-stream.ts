/**
 * Writes entries as a tar archive in GNU's format. It has no owners and no real times, so equal files give equal bytes
 * on every machine.
 */
import { closeSync, constants, fstatSync, openSync } from 'node:fs';
import { errorMessage } from '../../../base/errors.js';
import { pathOf } from '../../../base/file-names.js';
import { MIB } from '../../../base/size.js';
import { readAt } from '../../../platform/system/files.js';
import { skipOrThrow, type TreeEntry, Unsendable } from './tree-entry.js';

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
  for (let at = 0; at < BLOCK_BYTES; at++) checksum += header[at]!;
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

function headersOf({ kind, mode, ...entry }: TreeEntry, bytes: number): Buffer[] {
  const name = Buffer.from(pathOf(kind === 'folder' ? `${entry.name}/` : entry.name));
  const target = Buffer.from(pathOf(entry.target ?? ''));
  return [...longName('K', target), ...longName('L', name), headerOf(name, TYPES[kind], mode, bytes, target)];
}

/** A file may have changed since it was listed. It is sent as long as it is when its first piece is read. */
function* tarFile(entry: TreeEntry): Generator<Uint8Array> {
  const file = openSync(pathOf(entry.path), constants.O_RDONLY | constants.O_NONBLOCK);
  let hasBegun = false;

  try {
    const found = fstatSync(file);
    if (!found.isFile()) throw new Unsendable('it is not a regular file');

    const first = readAt(file, 0, Math.min(found.size, PIECE_BYTES));
    const bytes = first.length < PIECE_BYTES ? first.length : found.size;
    hasBegun = true;
    yield* [...headersOf(entry, bytes), first];

    for (let at = first.length; at < bytes;) {
      const piece = readAt(file, at, Math.min(bytes - at, PIECE_BYTES));
      if (piece.length === 0) throw new Error('it was truncated while it was read');
      at += piece.length;
      yield piece;
    }
    yield paddingAfter(bytes);
  } catch (cause) {
    // Without its code, the error is no reason to skip the file, of which the archive already has a part.
    throw hasBegun ? new Error(errorMessage(cause), { cause }) : cause;
  } finally {
    closeSync(file);
  }
}

/** The bytes of one entry; none if it is skipped. Throws MeteError INVALID_ARGUMENT. */
export function* tarEntry(entry: TreeEntry): Generator<Uint8Array> {
  const { content } = entry;
  if (content !== undefined) return yield* [...headersOf(entry, content.length), content, paddingAfter(content.length)];

  try {
    yield* entry.kind === 'file' ? tarFile(entry) : headersOf(entry, 0);
  } catch (error) {
    skipOrThrow(entry, error);
  }
}
