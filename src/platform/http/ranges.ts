/** Byte ranges (RFC 9110, section 14). Multiple ranges and other units are ignored, so the whole body is sent. */

/** The position of the first byte of a response to `/files/download?position=…`. */
export const POSITION_HEADER = 'mete-position';

/** Bytes `from` (inclusive) to `to` (exclusive). */
export interface ByteRange {
  readonly from: number;
  readonly to: number;
}

/** Parses a `Range` header for `size` bytes. Null: the whole body; 'unsatisfiable': send 416. */
export function parseRange(header: string | undefined, size: number): ByteRange | null | 'unsatisfiable' {
  const match = /^bytes=\s*(\d*)-(\d*)\s*$/i.exec(header ?? '');
  const [, first = '', last = ''] = match ?? [];
  if (match === null || (first === '' && last === '')) return null;
  if (first === '') {
    const length = Math.min(Number(last), size);
    return length === 0 ? 'unsatisfiable' : { from: size - length, to: size };
  }
  const from = Number(first);
  const to = last === '' ? size : Math.min(Number(last) + 1, size);
  if (last !== '' && Number(last) < from) return null;
  return from >= size ? 'unsatisfiable' : { from, to };
}

/** The `Range` header for a range; `to` is exclusive. */
export function rangeHeader(from: number, to?: number): string {
  return `bytes=${from}-${to === undefined ? '' : to - 1}`;
}
