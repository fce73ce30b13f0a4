/**
 * Headers of tar archives: POSIX ustar, pax and GNU. Names and attributes are strings with one character per byte
 * (latin1), since tar has no encoding.
 */

import { addRecord, type Fragment, mapRecords, SPARSE, storedBytes } from './sparse.js';

/** 'other': types of special archives, for example volume labels. 'old-sparse' becomes 'file'. */
export type TarType =
  | 'file'
  | 'link'
  | 'symlink'
  | 'character'
  | 'block'
  | 'directory'
  | 'fifo'
  | 'extended'
  | 'global'
  | 'long-name'
  | 'long-link'
  | 'old-sparse'
  | 'other';

export interface TarHeader {
  readonly name: string;
  readonly type: TarType;
  /** Bytes of content. */
  readonly size: number;
  /** Permissions, including set-user-id, set-group-id and sticky bit. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** Seconds since 1970. */
  readonly mtime: number;
  /** `mtime` with its fraction of a second, if an extended header that was read has one. */
  readonly exactMtime?: number;
  /** Target of a symlink; of a link, the name of an earlier entry. */
  readonly linkName: string;
  readonly major: number;
  readonly minor: number;
  /** Extended attributes (xattr(7)). */
  readonly attributes: ReadonlyMap<string, string>;
  /** Where a sparse file has content; absent: everywhere. */
  readonly fragments?: readonly Fragment[];
}

export const TAR_BLOCK = 512;

/** Type flags; the first one is written. NUL and '7' are regular files, too. */
const TYPES: Readonly<Record<string, TarType>> = {
  '0': 'file',
  '\0': 'file',
  '7': 'file',
  '1': 'link',
  '2': 'symlink',
  '3': 'character',
  '4': 'block',
  '5': 'directory',
  '6': 'fifo',
  x: 'extended',
  g: 'global',
  L: 'long-name',
  K: 'long-link',
  S: 'old-sparse',
};
const FLAGS = new Map(
  Object.entries(TYPES)
    .reverse()
    .map(([flag, type]) => [type, flag]),
);

const CHECKSUM_AT = 148;
const CHECKSUM_LENGTH = 8;

/** Offset and length of each field. */
const FIELDS = {
  name: [0, 100],
  mode: [100, 8],
  uid: [108, 8],
  gid: [116, 8],
  size: [124, 12],
  mtime: [136, 12],
  checksum: [CHECKSUM_AT, CHECKSUM_LENGTH],
  type: [156, 1],
  linkName: [157, 100],
  magic: [257, 8],
  major: [329, 8],
  minor: [337, 8],
  prefix: [345, 155],
} as const;
type Field = keyof typeof FIELDS;

/** Keys of pax records for extended attributes, as GNU tar, Go and libarchive write them. */
const ATTRIBUTE = 'SCHILY.xattr.';

function textIn(block: Buffer, field: Field): string {
  const [at, length] = FIELDS[field];
  return textAt(block, at, length);
}

/** The text in a range of bytes, up to its first NUL. */
export function textAt(block: Buffer, at: number, length: number): string {
  const end = block.indexOf(0, at);
  return block.toString('latin1', at, end < 0 || end > at + length ? at + length : end);
}

function numberIn(block: Buffer, field: Field): number {
  const [at, length] = FIELDS[field];
  return numberAt(block, at, length);
}

/** Octal digits, or a binary number if the first bit is set. NaN if it is neither. */
export function numberAt(block: Buffer, at: number, length: number): number {
  if ((block[at]! & 0x80) !== 0) return binaryIn(block, at, length);
  const text = textAt(block, at, length).trim();
  if (text === '') return 0;
  return /^[0-7]+$/.test(text) ? parseInt(text, 8) : NaN;
}

/** Two's complement without the first bit; times may be negative. */
function binaryIn(block: Buffer, at: number, length: number): number {
  const bits = BigInt(length * 8 - 1);
  const value = BigInt.asIntN(Number(bits), BigInt(`0x${block.toString('hex', at, at + length)}`));
  return Number(value);
}

/** The sum of all bytes, with spaces in place of the checksum. */
function checksumOf(block: Buffer): number {
  let sum = CHECKSUM_LENGTH * 0x20;
  for (let i = 0; i < TAR_BLOCK; i++) sum += block[i]!;
  for (let i = CHECKSUM_AT; i < CHECKSUM_AT + CHECKSUM_LENGTH; i++) sum -= block[i]!;
  return sum;
}

/** A copy of a header with another time of modification, after an extended header with its fraction of a second. */
export function withTime(block: Buffer, timeUs: number): Buffer {
  const seconds = Math.floor(timeUs / 1e6);
  const copy = Buffer.from(block);
  copy.write(`${seconds.toString(8).padStart(11, '0')}\0`, FIELDS.mtime[0], 'latin1');
  copy.write(`${checksumOf(copy).toString(8).padStart(6, '0')}\0 `, CHECKSUM_AT, 'latin1');

  const exact = `${seconds}.${String(timeUs % 1e6).padStart(6, '0')}`;
  return Buffer.concat([extendedHeader(paxRecord('mtime', exact)), copy]);
}

/** Parses a header. Null if the block is not one: wrong checksum, or a number that is none. */
export function parseTarHeader(block: Buffer): TarHeader | null {
  if (numberIn(block, 'checksum') !== checksumOf(block)) return null;
  const magic = textIn(block, 'magic');
  // GNU tar has other fields in place of the prefix.
  const prefix = magic === 'ustar' ? textIn(block, 'prefix') : '';
  const name = textIn(block, 'name');
  const type = TYPES[block.toString('latin1', 156, 157)] ?? 'other';
  const header: TarHeader = {
    name: prefix === '' ? name : `${prefix}/${name}`,
    // Archives from before POSIX mark directories by their names only.
    type: type === 'file' && name.endsWith('/') ? 'directory' : type,
    size: numberIn(block, 'size'),
    mode: numberIn(block, 'mode') & 0o7777,
    uid: numberIn(block, 'uid'),
    gid: numberIn(block, 'gid'),
    mtime: numberIn(block, 'mtime'),
    linkName: textIn(block, 'linkName'),
    major: numberIn(block, 'major'),
    minor: numberIn(block, 'minor'),
    attributes: new Map(),
  };
  const { size, uid, gid, mtime } = header;
  return size >= 0 && uid >= 0 && gid >= 0 && !Number.isNaN(mtime) && size <= Number.MAX_SAFE_INTEGER ? header : null;
}

/** The records of an extended header: `LENGTH KEY=VALUE\n`. Null if they are malformed. */
export function parsePaxRecords(content: Buffer): Map<string, string> | null {
  const records = new Map<string, string>();
  for (let at = 0; at < content.length;) {
    const space = content.indexOf(0x20, at);
    const length = /^\d{1,9}$/.test(content.toString('latin1', at, Math.max(at, space)))
      ? Number(content.toString('latin1', at, space))
      : 0;
    const end = at + length;
    const equals = content.indexOf(0x3d, space);
    if (end > content.length || equals < 0 || equals >= end || content[end - 1] !== 0x0a) return null;
    addRecord(records, content.toString('latin1', space + 1, equals), content.toString('latin1', equals + 1, end - 1));
    at = end;
  }
  return records;
}

/** Replaces the fields of a header that an extended header has. Null if a number is malformed. */
export function extendHeader(header: TarHeader, records: ReadonlyMap<string, string>): TarHeader | null {
  if (records.size === 0) return header;
  const number = (key: string, otherwise: number): number => {
    const value = records.get(key);
    return value === undefined || value === '' ? otherwise : Math.floor(Number(value));
  };
  const attributes = new Map<string, string>();
  for (const [key, value] of records) {
    if (key.startsWith(ATTRIBUTE)) attributes.set(key.slice(ATTRIBUTE.length), value);
  }
  const exactMtime = Number(records.get('mtime') ?? 0);
  const extended: TarHeader = {
    ...header,
    ...(Number.isInteger(exactMtime) ? {} : { exactMtime }),
    name: records.get(`${SPARSE}name`) ?? records.get('path') ?? header.name,
    linkName: records.get('linkpath') ?? header.linkName,
    size: number('size', header.size),
    uid: number('uid', header.uid),
    gid: number('gid', header.gid),
    mtime: number('mtime', header.mtime),
    attributes,
  };
  const { size, uid, gid, mtime } = extended;
  const areValid = [size, uid, gid].every((value) => Number.isSafeInteger(value) && value >= 0);
  return areValid && Number.isSafeInteger(mtime) ? extended : null;
}

function writeNumber(block: Buffer, field: Field, value: number): boolean {
  const [at, length] = FIELDS[field];
  const digits = value.toString(8);
  const fits = value >= 0 && digits.length < length;
  block.write(fits ? digits.padStart(length - 1, '0') : ''.padStart(length - 1, '0'), at, 'latin1');
  return fits;
}

function writeText(block: Buffer, field: Field, value: string): boolean {
  const [at, length] = FIELDS[field];
  block.write(value.slice(0, length), at, 'latin1');
  return value.length <= length;
}

function paxRecord(key: string, value: string): string {
  const rest = key.length + value.length + 3;
  // The length includes its own digits.
  let length = rest + String(rest).length;
  if (String(length).length > String(rest).length) length++;
  return `${length} ${key}=${value}\n`;
}

/** Pads content to whole blocks. */
export function tarPadding(size: number): number {
  return (TAR_BLOCK - (size % TAR_BLOCK)) % TAR_BLOCK;
}

/** Formats a header, preceded by an extended one if a value does not fit, or `exactMtime` has a fraction. */
export function formatTarHeader(header: TarHeader, exactMtime = header.mtime): Buffer {
  const block = Buffer.alloc(TAR_BLOCK);
  const records: string[] = [];
  for (const [field, key] of [
    ['name', 'path'],
    ['linkName', 'linkpath'],
  ] as const) {
    if (!writeText(block, field, header[field])) records.push(paxRecord(key, header[field]));
  }
  const { fragments } = header;
  const numbers = { ...header, size: fragments === undefined ? header.size : storedBytes(fragments) };
  for (const field of ['size', 'uid', 'gid', 'mtime'] as const) {
    if (!writeNumber(block, field, numbers[field])) records.push(paxRecord(field, String(numbers[field])));
  }
  if (exactMtime !== header.mtime) records.push(paxRecord('mtime', exactMtime.toFixed(6)));
  if (fragments !== undefined) {
    records.push(...mapRecords(fragments, header.size).map(([key, value]) => paxRecord(key, value)));
  }
  for (const [name, value] of header.attributes) records.push(paxRecord(ATTRIBUTE + name, value));
  for (const field of ['mode', 'major', 'minor'] as const) writeNumber(block, field, header[field]);
  block.write(FLAGS.get(header.type) ?? '0', FIELDS.type[0], 'latin1');
  block.write('ustar\x0000', FIELDS.magic[0], 'latin1');
  writeNumber(block, 'checksum', checksumOf(block));
  return records.length === 0 ? block : Buffer.concat([extendedHeader(records.join('')), block]);
}

function extendedHeader(content: string): Buffer {
  const size = content.length;
  const head = formatTarHeader({ ...EMPTY_HEADER, name: 'PaxHeaders/entry', type: 'extended', size });
  return Buffer.concat([head, Buffer.from(content, 'latin1'), Buffer.alloc(tarPadding(size))]);
}

export const EMPTY_HEADER: TarHeader = {
  name: '',
  type: 'file',
  size: 0,
  mode: 0o644,
  uid: 0,
  gid: 0,
  mtime: 0,
  linkName: '',
  major: 0,
  minor: 0,
  attributes: new Map(),
};
