/**
 * The packed form of resources, and the arithmetic of single lots in it. Twin of native/core/packed_lots.
 *
 * A value is a list of lots in the order of their descriptors. A lot has one of two forms:
 *
 * - `descriptor, amount`: thousandths of a scalar, or the copies of an indivisible one. The amount is positive.
 * - `descriptor, -n`, then n numbers: the begin and the end of each range. The ranges are sorted, and neither overlap
 *   nor touch. A set consists of the ranges of its items' numbers.
 *
 * The functions identify a lot by its index in an array. A function that computes a lot writes it into `out` from the
 * index `to` on, and returns its end. The result is never longer than both operands together.
 */

/** Each lot starts with this many numbers. Its ranges, if it has any, follow them. */
export const LOT_HEAD = 2;

export function lotEnd(cells: Float64Array, lot: number): number {
  const amount = cells[lot + 1]!;
  return amount < 0 ? (lot + LOT_HEAD - amount) | 0 : lot + LOT_HEAD;
}

/** The number of items in a lot of ranges. */
export function countItems(cells: Float64Array, lot: number): number {
  let items = 0;
  for (let at = lot + LOT_HEAD, end = lotEnd(cells, lot); at < end; at += 2) items += cells[at + 1]! - cells[at]! + 1;
  return items;
}

export function copyLot(cells: Float64Array, lot: number, out: Float64Array, to: number): number {
  let next = to;
  for (let at = lot, end = lotEnd(cells, lot); at < end; at++) out[next++] = cells[at]!;
  return next;
}

/** Whether lot `a` contains lot `b`, which may be in another array. REQUIRES: both lots are of the same resource. */
export function containsLot(cells: Float64Array, a: number, others: Float64Array, b: number): boolean {
  if (cells[a + 1]! > 0) return cells[a + 1]! >= others[b + 1]!;

  const aEnd = lotEnd(cells, a);
  let i = a + LOT_HEAD;
  for (let j = b + LOT_HEAD, bEnd = lotEnd(others, b); j < bEnd; j += 2) {
    while (i < aEnd && cells[i + 1]! < others[j]!) i += 2;
    if (i === aEnd || cells[i]! > others[j]! || cells[i + 1]! < others[j + 1]!) return false;
  }
  return true;
}

/** Writes the sum of two lots. REQUIRES: both lots are of the same resource. */
export function addLots(cells: Float64Array, a: number, b: number, out: Float64Array, to: number): number {
  out[to] = cells[a]!;
  if (cells[a + 1]! < 0) return finishRanges(out, to, uniteRanges(cells, a, b, out, to + LOT_HEAD));

  out[to + 1] = cells[a + 1]! + cells[b + 1]!;
  return to + LOT_HEAD;
}

/** Writes `a` minus `b`, or nothing if the result is empty. REQUIRES: both lots are of the same resource. */
export function subtractLots(cells: Float64Array, a: number, b: number, out: Float64Array, to: number): number {
  out[to] = cells[a]!;
  if (cells[a + 1]! < 0) return finishRanges(out, to, subtractRanges(cells, a, b, out, to + LOT_HEAD));

  const rest = cells[a + 1]! - cells[b + 1]!;
  out[to + 1] = rest;
  return rest > 0 ? to + LOT_HEAD : to;
}

/** Completes a lot whose ranges were written up to `end`; drops it if there are none. */
function finishRanges(out: Float64Array, lot: number, end: number): number {
  out[lot + 1] = lot + LOT_HEAD - end;
  return end === lot + LOT_HEAD ? lot : end;
}

function uniteRanges(cells: Float64Array, a: number, b: number, out: Float64Array, to: number): number {
  const aEnd = lotEnd(cells, a);
  const bEnd = lotEnd(cells, b);
  let i = a + LOT_HEAD;
  let j = b + LOT_HEAD;
  let next = to;

  while (i < aEnd || j < bEnd) {
    const isOfA = j === bEnd || (i < aEnd && cells[i]! <= cells[j]!);
    const begin = cells[isOfA ? i : j]!;
    const end = cells[(isOfA ? i : j) + 1]!;
    if (isOfA) i += 2;
    else j += 2;

    if (next === to || begin > out[next - 1]! + 1) {
      out[next++] = begin;
      out[next++] = end;
    } else if (end > out[next - 1]!) {
      out[next - 1] = end;
    }
  }
  return next;
}

function subtractRanges(cells: Float64Array, a: number, b: number, out: Float64Array, to: number): number {
  const bEnd = lotEnd(cells, b);
  let j = b + LOT_HEAD;
  let next = to;

  for (let i = a + LOT_HEAD, aEnd = lotEnd(cells, a); i < aEnd; i += 2) {
    let begin = cells[i]!;
    const end = cells[i + 1]!;
    while (j < bEnd && cells[j + 1]! < begin) j += 2;

    // `j` does not advance here, because a range of `b` may also overlap the next range of `a`.
    for (let cut = j; cut < bEnd && cells[cut]! <= end; cut += 2) {
      if (cells[cut]! > begin) {
        out[next++] = begin;
        out[next++] = cells[cut]! - 1;
      }
      begin = cells[cut + 1]! + 1;
    }

    if (begin <= end) {
      out[next++] = begin;
      out[next++] = end;
    }
  }
  return next;
}
