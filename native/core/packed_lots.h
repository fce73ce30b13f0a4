/**
 * The packed form of resources, and the arithmetic of single lots in it. Twin of src/allocator/engine/packed-lots.ts.
 *
 * A value is a list of lots in the order of their descriptors. A lot has one of two forms:
 *
 * - `descriptor, amount`: thousandths of a scalar, or the copies of an indivisible one. The amount is positive.
 * - `descriptor, -n`, then n numbers: the begin and the end of each range. The ranges are sorted, and neither overlap
 *   nor touch. A set consists of the ranges of its items' numbers.
 *
 * The functions identify a lot by a pointer to its first number. A function that computes a lot writes it to `out`, and
 * returns its end. The result is never longer than both operands together.
 */
#pragma once

#include <algorithm>
#include <cstddef>

namespace mete {

/** Each lot starts with this many numbers. Its ranges, if it has any, follow them. */
inline constexpr ptrdiff_t LOT_HEAD = 2;

inline const double* lotEnd(const double* lot) {
  return lot[1] < 0 ? lot + LOT_HEAD - static_cast<ptrdiff_t>(lot[1]) : lot + LOT_HEAD;
}

/** The number of items in a lot of ranges. */
inline double countItems(const double* lot) {
  double items = 0;
  for (const double *at = lot + LOT_HEAD, *end = lotEnd(lot); at < end; at += 2) items += at[1] - at[0] + 1;
  return items;
}

inline double* copyLot(const double* lot, double* out) {
  if (lot[1] < 0) return std::copy(lot, lotEnd(lot), out);

  out[0] = lot[0];
  out[1] = lot[1];
  return out + LOT_HEAD;
}

/** Whether lot `a` contains lot `b`. REQUIRES: both lots are of the same resource. */
inline bool containsLot(const double* a, const double* b) {
  if (a[1] > 0) return a[1] >= b[1];

  const double* aEnd = lotEnd(a);
  const double* i = a + LOT_HEAD;
  for (const double *j = b + LOT_HEAD, *bEnd = lotEnd(b); j < bEnd; j += 2) {
    while (i < aEnd && i[1] < j[0]) i += 2;
    if (i == aEnd || i[0] > j[0] || i[1] < j[1]) return false;
  }
  return true;
}

/** Completes a lot whose ranges were written up to `end`; drops it if there are none. */
inline double* finishRanges(double* lot, double* end) {
  lot[1] = static_cast<double>(lot + LOT_HEAD - end);
  return end == lot + LOT_HEAD ? lot : end;
}

inline double* uniteRanges(const double* a, const double* b, double* out) {
  const double* aEnd = lotEnd(a);
  const double* bEnd = lotEnd(b);
  const double* i = a + LOT_HEAD;
  const double* j = b + LOT_HEAD;
  double* next = out;

  while (i < aEnd || j < bEnd) {
    const double*& first = j == bEnd || (i < aEnd && i[0] <= j[0]) ? i : j;
    const double begin = first[0];
    const double end = first[1];
    first += 2;

    if (next == out || begin > next[-1] + 1) {
      *next++ = begin;
      *next++ = end;
    } else if (end > next[-1]) {
      next[-1] = end;
    }
  }
  return next;
}

inline double* subtractRanges(const double* a, const double* b, double* out) {
  const double* bEnd = lotEnd(b);
  const double* j = b + LOT_HEAD;

  for (const double *i = a + LOT_HEAD, *aEnd = lotEnd(a); i < aEnd; i += 2) {
    double begin = i[0];
    const double end = i[1];
    while (j < bEnd && j[1] < begin) j += 2;

    // `j` does not advance here, because a range of `b` may also overlap the next range of `a`.
    for (const double* cut = j; cut < bEnd && cut[0] <= end; cut += 2) {
      if (cut[0] > begin) {
        *out++ = begin;
        *out++ = cut[0] - 1;
      }
      begin = cut[1] + 1;
    }

    if (begin <= end) {
      *out++ = begin;
      *out++ = end;
    }
  }
  return out;
}

/** Writes the sum of two lots. REQUIRES: both lots are of the same resource. */
inline double* addLots(const double* a, const double* b, double* out) {
  out[0] = a[0];
  if (a[1] < 0) return finishRanges(out, uniteRanges(a, b, out + LOT_HEAD));

  out[1] = a[1] + b[1];
  return out + LOT_HEAD;
}

/** Writes `a` minus `b`, or nothing if the result is empty. REQUIRES: both lots are of the same resource. */
inline double* subtractLots(const double* a, const double* b, double* out) {
  out[0] = a[0];
  if (a[1] < 0) return finishRanges(out, subtractRanges(a, b, out + LOT_HEAD));

  out[1] = a[1] - b[1];
  return out[1] > 0 ? out + LOT_HEAD : out;
}

}  // namespace mete
