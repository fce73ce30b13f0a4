/**
 * Streams the entries of a tar archive. Only one chunk is in memory, whatever the size of the files. An archive may end
 * without the two closing blocks, and without the padding of its last entry, as some programs write it.
 */
import { type Fragment, fragmentsOf, readMap, SPARSE, sparseRecords, storedBytes, withHoles } from './sparse.js';
import {
  extendHeader,
  numberAt,
  parsePaxRecords,
  parseTarHeader,
  TAR_BLOCK,
  type TarHeader,
  tarPadding,
  type TarType,
  textAt,
} from './tar-header.js';

/** A source that can leave out bytes, such as a file. */
export interface ByteSource extends AsyncIterable<Buffer> {
  /** Continues `bytes` further. */
  skip?(bytes: number): void;
}

export interface TarEntry {
  readonly header: TarHeader;
  /** Position of the content in the archive. */
  readonly offset: number;
  /** The content in chunks; what is not read is skipped. Throws Error if the archive is truncated. */
  readonly content: () => AsyncGenerator<Buffer, void, void>;
  /** The content without the holes of a sparse file. */
  readonly stored: () => AsyncGenerator<Buffer, void, void>;
}

/** Maximum size of the extended headers and long names of an entry. */
const EXTENDED_LIMIT = 1 << 20;

const LONG: Partial<Record<TarType, string>> = { 'long-name': 'path', 'long-link': 'linkpath' };

/** Types without content; GNU tar and others store the size of the target with links. */
const EMPTY_TYPES: ReadonlySet<TarType> = new Set(['link', 'symlink', 'character', 'block', 'directory', 'fifo']);

class ByteReader {
  /** Position of the next byte. */
  offset = 0;
  private readonly chunks: AsyncIterator<Buffer>;
  private chunk: Buffer = Buffer.alloc(0);

  constructor(private readonly source: ByteSource) {
    this.chunks = source[Symbol.asyncIterator]();
  }

  /** The next bytes, at most `count`; null at the end. */
  async next(count: number): Promise<Buffer | null> {
    while (this.chunk.length === 0) {
      const next = await this.chunks.next();
      if (next.done === true) return null;
      this.chunk = next.value;
    }
    const part = this.chunk.subarray(0, count);
    this.chunk = this.chunk.subarray(part.length);
    this.offset += part.length;
    return part;
  }

  /** Exactly `count` bytes, or fewer at the end. */
  async take(count: number): Promise<Buffer> {
    const first = await this.next(count);
    if (first === null || first.length === count) return first ?? Buffer.alloc(0);
    const parts = [first];
    for (let left = count - first.length; left > 0;) {
      const part = await this.next(left);
      if (part === null) break;
      parts.push(part);
      left -= part.length;
    }
    return Buffer.concat(parts);
  }

  async skip(count: number): Promise<void> {
    let left = count;
    while (left > 0) {
      if (this.chunk.length === 0 && this.source.skip !== undefined) {
        this.source.skip(left);
        this.offset += left;
        return;
      }
      const part = await this.next(left);
      if (part === null) return;
      left -= part.length;
    }
  }

  async return(): Promise<void> {
    await this.chunks.return?.();
  }
}

const truncated = (): Error => new Error('the archive is truncated');
const malformed = ({ offset }: ByteReader): Error =>
  new Error(offset <= TAR_BLOCK ? 'it is not a tar archive' : `the archive is corrupted before byte ${offset}`);

/** Places in the header of GNU tar's old format, and in the blocks that continue its map. */
const OLD_MAP = { at: 386, entries: 4, more: 482 };
const OLD_MAP_BLOCK = { at: 0, entries: 21, more: 504 };
const OLD_SIZE_AT = 483;
const NUMBER_LENGTH = 12;
const MAX_MAP_BLOCKS = 1 << 16;

/** The numbers in a part of the map of GNU tar's old format. */
function oldNumbers(block: Buffer, { at, entries }: { readonly at: number; readonly entries: number }): number[] {
  const numbers: number[] = [];
  for (let place = at; place < at + 2 * entries * NUMBER_LENGTH; place += NUMBER_LENGTH) {
    if (block[place] === 0) break;
    numbers.push(numberAt(block, place, NUMBER_LENGTH));
  }
  return numbers;
}

async function readOldMap(bytes: ByteReader, header: Buffer, fileBytes: number): Promise<readonly Fragment[]> {
  const numbers = oldNumbers(header, OLD_MAP);
  let hasMore = header[OLD_MAP.more] !== 0;
  for (let blocks = 0; hasMore && blocks < MAX_MAP_BLOCKS; blocks++) {
    const block = await wholeBlock(bytes);
    numbers.push(...oldNumbers(block, OLD_MAP_BLOCK));
    hasMore = block[OLD_MAP_BLOCK.more] !== 0;
  }
  return fragmentsOf(numbers, fileBytes);
}

async function wholeBlock(bytes: ByteReader): Promise<Buffer> {
  const block = await bytes.take(TAR_BLOCK);
  if (block.length < TAR_BLOCK) throw truncated();
  return block;
}

/** Adds the size and the fragments of a sparse file, which may follow its header. */
async function withFragments(
  header: TarHeader,
  records: ReadonlyMap<string, string>,
  block: Buffer,
  bytes: ByteReader,
): Promise<TarHeader> {
  const isOld = header.type === 'old-sparse';
  if (!isOld && ![...records.keys()].some((key) => key.startsWith(SPARSE))) return header;
  const known = isOld ? { size: numberAt(block, OLD_SIZE_AT, NUMBER_LENGTH), fragments: null } : sparseRecords(records);
  const { size } = known;
  const start = bytes.offset;
  const fragments =
    known.fragments ?? (await (isOld ? readOldMap(bytes, block, size) : readMap(() => wholeBlock(bytes), size)));
  // Only the map of version 1.0 counts as content.
  const stored = header.size - (isOld ? 0 : bytes.offset - start);
  if (stored !== storedBytes(fragments)) throw malformed(bytes);
  return { ...header, type: 'file', size, fragments };
}

/** Reads the next header with its extensions; null at the end of the archive. Global headers are ignored, as in Go. */
async function readHeader(bytes: ByteReader): Promise<TarHeader | null> {
  const extensions = new Map<string, string>();
  let extendedBytes = 0;
  for (;;) {
    const block = await bytes.take(TAR_BLOCK);
    if (block.every((byte) => byte === 0)) {
      if (extendedBytes > 0) throw truncated();
      return null;
    }
    if (block.length < TAR_BLOCK) throw truncated();
    const header = parseTarHeader(block);
    if (header === null) throw malformed(bytes);
    const { type, size } = header;
    const long = LONG[type];
    if (type === 'global') {
      await bytes.skip(size + tarPadding(size));
      continue;
    }
    if (long === undefined && type !== 'extended') {
      const extended = extendHeader(header, extensions);
      if (extended === null) throw malformed(bytes);
      return EMPTY_TYPES.has(type) ? { ...extended, size: 0 } : withFragments(extended, extensions, block, bytes);
    }
    extendedBytes += size;
    if (extendedBytes > EXTENDED_LIMIT) throw new Error(`an extended header has more than ${EXTENDED_LIMIT} bytes`);
    const content = await bytes.take(size);
    if (content.length < size) throw truncated();
    await bytes.skip(tarPadding(size));
    const records = long === undefined ? parsePaxRecords(content) : new Map([[long, textAt(content, 0, size)]]);
    if (records === null) throw malformed(bytes);
    for (const [key, value] of records) extensions.set(key, value);
  }
}

/** The entries in order. Throws Error if the data is not a tar archive, or if it ends within an entry. */
export async function* tarEntries(source: ByteSource): AsyncGenerator<TarEntry, void, void> {
  const bytes = new ByteReader(source);
  try {
    for (;;) {
      const header = await readHeader(bytes);
      if (header === null) return;
      const { size, fragments } = header;
      const storedSize = fragments === undefined ? size : storedBytes(fragments);
      let left = storedSize;
      const stored = async function* (): AsyncGenerator<Buffer, void, void> {
        while (left > 0) {
          const part = await bytes.next(left);
          if (part === null) throw truncated();
          left -= part.length;
          yield part;
        }
      };
      const content = (): AsyncGenerator<Buffer, void, void> =>
        fragments === undefined ? stored() : withHoles(stored(), fragments, size);
      yield { header, offset: bytes.offset, content, stored };
      if (source.skip === undefined) for await (const part of stored()) void part;
      await bytes.skip(left + tarPadding(storedSize));
    }
  } finally {
    await bytes.return();
  }
}
