/**
 * Sparse files in tar archives: only their fragments are stored, and a map says where they belong. Facts: "Storing
 * Sparse Files" in the manual of GNU tar, which has an old format and the versions 0.0, 0.1 and 1.0 for POSIX archives.
 */

/** Where a sparse file has content; holes read as zeros. */
export interface Fragment {
  readonly offset: number;
  readonly bytes: number;
}

/** Keys of extended headers. */
export const SPARSE = 'GNU.sparse.';
const MAP = `${SPARSE}map`;
const OFFSET = `${SPARSE}offset`;
const BYTES = `${SPARSE}numbytes`;

/** Maximum number of fragments; each takes memory. */
const MAX_FRAGMENTS = 1 << 20;
/** Zeros are read in chunks of this size. */
const HOLE_BYTES = 1 << 18;

const malformed = (): Error => new Error('the map of a sparse file is malformed');

/** Adds a record to those of an extended header. Version 0.0 repeats keys, in place of one list. */
export function addRecord(records: Map<string, string>, key: string, value: string): void {
  if (key !== OFFSET && key !== BYTES) {
    records.set(key, value);
    return;
  }
  const before = records.get(MAP);
  records.set(MAP, before === undefined ? value : `${before},${value}`);
}

/** Fragments from a list of numbers: offset, size, offset … Throws Error unless they are in order and in the file. */
export function fragmentsOf(numbers: readonly number[], fileBytes: number): Fragment[] {
  if (numbers.length % 2 !== 0 || numbers.length > 2 * MAX_FRAGMENTS) throw malformed();
  const fragments: Fragment[] = [];
  let end = 0;
  for (let i = 0; i < numbers.length; i += 2) {
    const offset = numbers[i]!;
    const bytes = numbers[i + 1]!;
    if (!Number.isSafeInteger(offset) || !(bytes >= 0) || offset < end || offset + bytes > fileBytes) throw malformed();
    end = offset + bytes;
    fragments.push({ offset, bytes });
  }
  return fragments;
}

function numberOf(text: string): number {
  if (!/^\d{1,16}$/.test(text)) throw malformed();
  return Number(text);
}

/** The size of a sparse file and its fragments, or null if these come before its content, as in version 1.0. */
export function sparseRecords(records: ReadonlyMap<string, string>): {
  readonly size: number;
  readonly fragments: readonly Fragment[] | null;
} {
  const size = numberOf(records.get(`${SPARSE}realsize`) ?? records.get(`${SPARSE}size`) ?? '');
  if (records.get(`${SPARSE}major`) === '1') return { size, fragments: null };
  const map = records.get(MAP) ?? '';
  return { size, fragments: fragmentsOf(map === '' ? [] : map.split(',').map(numberOf), size) };
}

/** Reads the map of version 1.0: the number of fragments, then offset and size of each, in lines. */
export async function readMap(nextBlock: () => Promise<Buffer>, fileBytes: number): Promise<readonly Fragment[]> {
  const numbers: number[] = [];
  let text = '';
  do {
    text += (await nextBlock()).toString('latin1');
    const lines = text.split('\n');
    text = lines.pop()!;
    for (const line of lines) {
      numbers.push(numberOf(line));
      // The rest of the block is padding.
      if (numbers.length === 2 * numbers[0]! + 1) return fragmentsOf(numbers.slice(1), fileBytes);
    }
  } while (numbers.length <= 2 * MAX_FRAGMENTS);
  throw malformed();
}

/** The records of version 0.1 for a sparse file. */
export function mapRecords(fragments: readonly Fragment[], fileBytes: number): (readonly [string, string])[] {
  const map = fragments.flatMap(({ offset, bytes }) => [offset, bytes]).join(',');
  return [
    [`${SPARSE}size`, String(fileBytes)],
    [`${SPARSE}numblocks`, String(fragments.length)],
    [MAP, map],
  ];
}

export function storedBytes(fragments: readonly Fragment[]): number {
  return fragments.reduce((sum, { bytes }) => sum + bytes, 0);
}

function* zeros(count: number): Generator<Buffer, void, void> {
  const hole = Buffer.alloc(Math.min(count, HOLE_BYTES));
  for (let left = count; left > 0; left -= hole.length) yield hole.subarray(0, left);
}

/** Fragments with zeros after each; `after` has their number. */
async function* padded(
  stored: AsyncIterable<Buffer>,
  fragments: readonly Fragment[],
  after: readonly number[],
): AsyncGenerator<Buffer, void, void> {
  let current = 0;
  let left = fragments[0]?.bytes ?? 0;
  const finish = function* (): Generator<Buffer, void, void> {
    while (left === 0 && current < fragments.length) {
      yield* zeros(after[current]!);
      left = fragments[++current]?.bytes ?? 0;
    }
  };
  yield* finish();
  for await (const chunk of stored) {
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + left);
      yield part;
      at += part.length;
      left -= part.length;
      yield* finish();
    }
  }
}

const endOf = ({ offset, bytes }: Fragment): number => offset + bytes;

/** The whole content of a file: its fragments with the holes between them. */
export async function* withHoles(
  stored: AsyncIterable<Buffer>,
  fragments: readonly Fragment[],
  fileBytes: number,
): AsyncGenerator<Buffer, void, void> {
  yield* zeros(fragments[0]?.offset ?? fileBytes);
  const after = fragments.map((fragment, i) => (fragments[i + 1]?.offset ?? fileBytes) - endOf(fragment));
  yield* padded(stored, fragments, after);
}

/** GNU tar reads each fragment from a new block, so only the last one may end within a block. */
const BLOCK = 512;

/** The fragments of a file in the form that GNU tar reads, with their content. */
export function forGnuTar(
  stored: AsyncIterable<Buffer>,
  fragments: readonly Fragment[],
  fileBytes: number,
): { readonly fragments: readonly Fragment[]; readonly stored: AsyncIterable<Buffer> } {
  const aligned: Fragment[] = [];
  let start: number | null = null;
  const after = fragments.map((fragment, i) => {
    start ??= fragment.offset;
    const next = fragments[i + 1]?.offset ?? fileBytes;
    const end = start + Math.ceil((endOf(fragment) - start) / BLOCK) * BLOCK;
    // Fragments that share a block become one.
    if (end > next && i + 1 < fragments.length) return next - endOf(fragment);
    aligned.push({ offset: start, bytes: Math.min(end, next) - start });
    start = null;
    return Math.min(end, next) - endOf(fragment);
  });
  // The last fragment sets the size of the file.
  const last = aligned.at(-1);
  if (last === undefined || endOf(last) < fileBytes) aligned.push({ offset: fileBytes, bytes: 0 });
  return { fragments: aligned, stored: padded(stored, fragments, after) };
}
