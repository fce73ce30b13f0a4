/**
 * The order in which the entries of a content were modified, which programs such as make depend on. The archive has no
 * times, so that equal files give equal parts. Its manifest has the age of each entry instead: the number of later
 * times among the files of its job. An agent turns an age into as many seconds before the fetch.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { orElse } from '../../base/or-else.js';
import { MIB } from '../../base/size.js';
import { parseTarHeader, TAR_BLOCK, tarPadding, withTime } from '../archive/tar-header.js';

/** Far more than the ages that fit into a manifest. */
const MAX_TEXT_BYTES = 256 * MIB;

/** The types of the headers that hold a long name or target of the next entry. */
const NAME_TYPES = 'LK';
const TYPE_AT = 156;

interface Timed {
  /** Absent: it counts as one of the newest. */
  readonly mtimeMs?: number | undefined;
}

/** `all` includes the entries. */
export function agesOf(entries: readonly Timed[], all: readonly Timed[]): number[] {
  const times = [...new Set(all.flatMap(({ mtimeMs }) => mtimeMs ?? []))].sort((a, b) => b - a);
  const ageOf = new Map<number | undefined, number>(times.map((ms, age) => [ms, age]));
  return entries.map(({ mtimeMs }) => ageOf.get(mtimeMs) ?? 0);
}

/** The ages for a manifest; undefined if all are 0. */
export function printAges(entries: readonly Timed[], all: readonly Timed[]): string | undefined {
  const ages = agesOf(entries, all);
  if (ages.every((age) => age === 0)) return undefined;

  // Neighbours have similar ages, so their differences compress well.
  const steps = ages.map((age, i) => age - (ages[i - 1] ?? 0));
  return deflateRawSync(steps.join()).toString('base64');
}

/** Null if the text is malformed. */
export function parseAges(text: string): number[] | null {
  const steps = orElse(() => inflateRawSync(Buffer.from(text, 'base64'), { maxOutputLength: MAX_TEXT_BYTES }), null);
  if (steps === null) return null;

  let age = 0;
  const ages = steps
    .toString()
    .split(',')
    .map((step) => (age += Number(step)));
  return ages.every((one) => Number.isInteger(one) && one >= 0) ? ages : null;
}

/** The archive, in which each entry has the time of its age. What is not a header passes unchanged. */
export async function* withTimes(
  archive: AsyncIterable<Uint8Array>,
  ages: readonly number[],
  nowSeconds: number,
): AsyncGenerator<Uint8Array> {
  let rest = Buffer.alloc(0);
  // The offset of the next header from the start of `rest`.
  let at = 0;
  let entry = 0;

  for await (const part of archive) {
    const bytes = Buffer.concat([rest, part]);
    while (at + TAR_BLOCK <= bytes.length) {
      const block = bytes.subarray(at, at + TAR_BLOCK);
      const header = parseTarHeader(block);
      const size = header?.size ?? 0;
      at += TAR_BLOCK + size + tarPadding(size);

      if (header === null || NAME_TYPES.includes(String.fromCharCode(block[TYPE_AT]!))) continue;
      block.set(withTime(block, Math.max(1, nowSeconds - (ages[entry++] ?? 0))));
    }

    const done = Math.min(at, bytes.length);
    yield bytes.subarray(0, done);
    rest = bytes.subarray(done);
    at -= done;
  }
  if (rest.length > 0) yield rest;
}
