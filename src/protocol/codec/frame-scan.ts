/**
 * Counts values and record definitions before a frame is decoded, because they cost more than their bytes: an empty
 * list is one byte in a frame but many in memory, and msgpackr compiles a function for each frequent definition.
 * Nesting does not matter, because headers follow each other.
 */
const DEFINITION_HEAD = 0xd4;
const DEFINITION_TYPE = 0x72;
const MAP_32 = 0xdf;

export interface FrameCounts {
  /** Number of values; records, lists and maps count as one plus their content. */
  readonly values: number;
  readonly definitions: number;
}

/** Whether a frame may exceed the limits. This is an upper bound: the same bytes can occur in texts and data. */
export function mayExceed(bytes: Uint8Array, limits: FrameCounts): boolean {
  if (bytes.length > limits.values) return true;
  let left = limits.definitions;
  for (let at = bytes.indexOf(DEFINITION_HEAD); at >= 0; at = bytes.indexOf(DEFINITION_HEAD, at + 1)) {
    if (bytes[at + 1] === DEFINITION_TYPE && left-- === 0) return true;
  }
  return false;
}

/** Returns the exact counts. `keys`: of the largest map whose length has 32 bits. */
export function countFrame(bytes: Uint8Array): FrameCounts & { readonly keys: number } {
  let keys = 0;
  let values = 0;
  let definitions = 0;
  for (let at = 0; at < bytes.length; values++) {
    if (bytes[at] === DEFINITION_HEAD && bytes[at + 1] === DEFINITION_TYPE) definitions++;
    else if (bytes[at] === MAP_32) keys = Math.max(keys, readLength(bytes, at + 1, 4));
    at += lengthOf(bytes, at);
  }
  return { values, definitions, keys };
}

/** Distance from one header to the next; the content of a list or map follows its header. */
export function lengthOf(bytes: Uint8Array, at: number): number {
  const head = bytes[at]!;
  if (head < 0xa0 || head >= 0xe0) return 1;
  if (head < 0xc0) return 1 + head - 0xa0;
  const { size, counted, extra } = HEADS[head - 0xc0]!;
  return 1 + size + (counted ? readLength(bytes, at + 1, size) + extra : 0);
}

function readLength(bytes: Uint8Array, at: number, size: number): number {
  let length = 0;
  for (let i = at; i < at + size; i++) length = length * 256 + (bytes[i] ?? 0);
  return length;
}

interface Head {
  /** Size of the number after the header. */
  readonly size: number;
  /** Whether the number is a length. */
  readonly counted: boolean;
  /** Additional bytes. */
  readonly extra: number;
}

const fixed = (size: number): Head => ({ size, counted: false, extra: 0 });
const counted = (size: number, extra = 0): Head => ({ size, counted: true, extra });

/** From 0xc0 (nil) to 0xdf (map 32). */
const HEADS: readonly Head[] = [
  ...[fixed(0), fixed(0), fixed(0), fixed(0)],
  ...[counted(1), counted(2), counted(4)],
  ...[counted(1, 1), counted(2, 1), counted(4, 1)],
  ...[fixed(4), fixed(8)],
  ...[fixed(1), fixed(2), fixed(4), fixed(8)],
  ...[fixed(1), fixed(2), fixed(4), fixed(8)],
  ...[fixed(2), fixed(3), fixed(5), fixed(9), fixed(17)],
  ...[counted(1), counted(2), counted(4)],
  ...[fixed(2), fixed(4)],
  ...[fixed(2), fixed(4)],
];
