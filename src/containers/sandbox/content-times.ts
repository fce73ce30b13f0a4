/**
 * The order in which the entries of a content were modified, which programs such as make depend on. The archive has no
 * times, so that equal files give equal parts. Its manifest has the age of each entry instead: the number of later
 * times among the files of its job.
 *
 * An agent keeps that order, and dates no entry before its fetch. So an edited file is newer than all that was built
 * from its last version, whatever the clock of the client says. Nor is an entry in the future when its task starts.
 */
import { createHash } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { orElse } from '../../base/or-else.js';
import { MIB } from '../../base/size.js';
import { sleep } from '../../base/wait.js';
import type { ContentTimes } from '../../protocol/file-store.js';
import { parseTarHeader, TAR_BLOCK, tarPadding, textAt, withTime } from '../archive/tar-header.js';

/** Far more than the ages that fit into a manifest. */
const MAX_TEXT_BYTES = 256 * MIB;

/** The newest entries are a millisecond apart, since many programs see no finer times; the others a microsecond. */
const COARSE_AGES = 20;
/** The kernel dates new files by a clock that may be so much behind. */
const CLOCK_LAG_MS = 10;

/** The types of the headers that hold a long name or target of the next entry. */
const NAME_TYPES = 'LK';
const TYPE_AT = 156;
/** More than any file system takes. */
const MAX_NAME_BYTES = 64 * 1024;

export interface DatedEntry {
  /** One character per byte. */
  readonly name: string;
  readonly timeUs: number;
}

interface Timed {
  readonly kind: string;
  /** Absent: it counts as one of the newest. */
  readonly mtimeMs?: number | undefined;
}

/** `all` includes the entries. */
function agesOf(entries: readonly Timed[], all: readonly Timed[]): number[] {
  const times = [...new Set(all.flatMap(({ mtimeMs }) => mtimeMs ?? []))].sort((a, b) => b - a);
  const ageOf = new Map<number | undefined, number>(times.map((ms, age) => [ms, age]));
  return entries.map(({ mtimeMs }) => ageOf.get(mtimeMs) ?? 0);
}

/** The ages for a manifest; undefined if all are 0. */
function printAges(entries: readonly Timed[], all: readonly Timed[]): string | undefined {
  const ages = agesOf(entries, all);
  if (ages.every((age) => age === 0)) return undefined;

  // Neighbours have similar ages, so their differences compress well.
  const steps = ages.map((age, i) => age - (ages[i - 1] ?? 0));
  return deflateRawSync(steps.join()).toString('base64');
}

/** `all`: the entries of all contents of the job. */
export function timesOf(entries: readonly Timed[], all: readonly Timed[]): ContentTimes {
  const times = entries.flatMap(({ kind, mtimeMs }) => (kind === 'file' ? (mtimeMs ?? []) : []));
  const edition = createHash('sha256').update(times.join()).digest('base64url');
  return { ages: printAges(entries, all), edition: times.length === 0 ? undefined : edition };
}

function microsecondsOf(age: number): number {
  return 999 * Math.min(age, COARSE_AGES) + age;
}

/** The time of the newest entry of a fetch that began at `startMs`. It resolves when that time has passed. */
export async function awaitNewest(startMs: number, ages: readonly number[]): Promise<number> {
  // No age can be a reason to wait for long: a job has no more times than entries.
  const oldest = Math.min(
    ages.reduce((most, age) => Math.max(most, age), 0),
    ages.length + COARSE_AGES,
  );
  const spanMs = Math.ceil(microsecondsOf(oldest) / 1000);

  const waitMs = spanMs + CLOCK_LAG_MS - Math.abs(Date.now() - startMs);
  if (waitMs > 0) await sleep(waitMs);
  return startMs + spanMs;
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
  archive: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  ages: readonly number[],
  newestMs: number,
  onEntry?: (entry: DatedEntry) => void,
): AsyncGenerator<Uint8Array> {
  let rest = Buffer.alloc(0);
  // The offset of the next header from the start of `rest`.
  let at = 0;
  let entry = 0;
  let longName: string | undefined;

  for await (const part of archive) {
    const bytes = Buffer.concat([rest, part]);
    const pieces: Buffer[] = [];
    let from = 0;
    while (at + TAR_BLOCK <= bytes.length) {
      const start = at;
      const block = bytes.subarray(at, at + TAR_BLOCK);
      const header = parseTarHeader(block);
      const size = header?.size ?? 0;
      if (header?.type === 'long-name' && size <= MAX_NAME_BYTES) {
        if (at + TAR_BLOCK + size > bytes.length) break;
        longName = textAt(bytes, at + TAR_BLOCK, size);
      }
      at += TAR_BLOCK + size + tarPadding(size);

      if (header === null || NAME_TYPES.includes(String.fromCharCode(block[TYPE_AT]!))) continue;
      const timeUs = Math.max(1e6, 1000 * newestMs - microsecondsOf(ages[entry++] ?? 0));
      pieces.push(bytes.subarray(from, start), withTime(block, timeUs));
      from = start + TAR_BLOCK;

      onEntry?.({ name: longName ?? header.name, timeUs });
      longName = undefined;
    }

    const done = Math.min(at, bytes.length);
    yield Buffer.concat([...pieces, bytes.subarray(from, done)]);
    rest = bytes.subarray(done);
    at -= done;
  }
  if (rest.length > 0) yield rest;
}
