/**
 * The vector instructions of the engine: sums and comparisons of amounts, and searches in lists. GCC and Clang compile
 * their vector types to SSE2 or NEON, which every x64 and arm64 processor has. Other compilers, and builds with
 * METE_PORTABLE, use only the plain loops. Each lane computes what the loop does, so the results are equal bit for bit.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>

#include "core/inlining.h"

#if (defined(__GNUC__) || defined(__clang__)) && (defined(__SSE2__) || defined(__ARM_NEON)) && !defined(METE_PORTABLE)
#define METE_SIMD 1
#endif

namespace mete {

#ifdef METE_SIMD
namespace simd {

/** The number of kinds that has a fast path. Most clusters have four: cpus, mem, disk and ports. */
inline constexpr int USUAL_KINDS = 4;

using Doubles = double __attribute__((vector_size(16)));
using Words = uint32_t __attribute__((vector_size(16)));

template <typename Vector>
Vector load(const void* from) {
  Vector vector;
  std::memcpy(&vector, from, sizeof(Vector));
  return vector;
}

/**
 * Stores a vector without memcpy. The compiler assumes that memcpy may change any object, and would reload all pointers
 * and sizes after it.
 */
inline void store(double* to, Doubles vector) {
  typedef double Unaligned __attribute__((vector_size(16), aligned(alignof(double))));
  *reinterpret_cast<Unaligned*>(to) = vector;
}

/** Whether a comparison holds in any lane. */
template <typename Mask>
bool any(Mask mask) {
  uint64_t halves[2];
  std::memcpy(halves, &mask, sizeof(halves));
  return (halves[0] | halves[1]) != 0;
}

}  // namespace simd
#endif

// These loops handle any number of kinds. Compilers vectorize them.

METE_NOINLINE inline void addAnyAmounts(double* __restrict to, const double* amounts, int count, double factor) {
  for (int k = 0; k < count; k++) to[k] += factor * amounts[k];
}

METE_NOINLINE inline void copyAnyAmounts(double* __restrict to, const double* amounts, int count, double factor) {
  for (int k = 0; k < count; k++) to[k] = factor * amounts[k];
}

/** Adds `factor` (1 or -1) times each of `count` amounts to `to`. REQUIRES: the arrays do not overlap. */
inline void addAmounts(double* to, const double* amounts, int count, double factor = 1) {
#ifdef METE_SIMD
  using namespace simd;
  if (count == USUAL_KINDS) [[likely]] {
    store(to, load<Doubles>(to) + factor * load<Doubles>(amounts));
    store(to + 2, load<Doubles>(to + 2) + factor * load<Doubles>(amounts + 2));
    return;
  }
#endif
  addAnyAmounts(to, amounts, count, factor);
}

/** Writes `factor` times each of `count` amounts to `to`. REQUIRES: the arrays do not overlap. */
inline void copyAmounts(double* to, const double* amounts, int count, double factor = 1) {
#ifdef METE_SIMD
  using namespace simd;
  if (count == USUAL_KINDS) [[likely]] {
    store(to, factor * load<Doubles>(amounts));
    store(to + 2, factor * load<Doubles>(amounts + 2));
    return;
  }
#endif
  copyAnyAmounts(to, amounts, count, factor);
}

inline void clearAmounts(double* amounts, int count) {
#ifdef METE_SIMD
  using namespace simd;
  if (count == USUAL_KINDS) [[likely]] {
    store(amounts, Doubles{});
    store(amounts + 2, Doubles{});
    return;
  }
#endif
  for (int k = 0; k < count; k++) amounts[k] = 0;
}

/**
 * Adds to one of `count` amounts. The fast path writes a whole vector, because reading a vector is slow after a write
 * to only one of its lanes.
 */
inline void addToAmount(double* amounts, int count, int kind, double amount) {
#ifdef METE_SIMD
  using namespace simd;
  if (count == USUAL_KINDS) [[likely]] {
    static constexpr Doubles LANES[] = {{1, 0}, {0, 1}};
    double* pair = amounts + (kind & 2);
    store(pair, load<Doubles>(pair) + amount * LANES[kind & 1]);
    return;
  }
#endif
  amounts[kind] += amount;
}

/** The largest quotient of `count` amounts and their divisors, and at least +0. REQUIRES: no quotient is NaN. */
inline double largestRatio(const double* amounts, const double* divisors, int count) {
  const auto larger = [](double a, double b) { return a > b ? a : b; };
#ifdef METE_SIMD
  using namespace simd;
  if (count == USUAL_KINDS) [[likely]] {
    const Doubles low = load<Doubles>(amounts) / load<Doubles>(divisors);
    const Doubles high = load<Doubles>(amounts + 2) / load<Doubles>(divisors + 2);
    return larger(larger(larger(low[0], low[1]), larger(high[0], high[1])), 0);
  }
#endif
  double largest = 0;
  for (int k = 0; k < count; k++) largest = larger(amounts[k] / divisors[k], largest);
  return largest;
}

/** Whether the list contains the word. */
inline bool containsWord(const uint32_t* list, size_t length, uint32_t word) {
  size_t at = 0;
#ifdef METE_SIMD
  using namespace simd;
  for (; at + 4 <= length; at += 4) {
    if (any(load<Words>(list + at) == word)) return true;
  }
#endif
  for (; at < length; at++) {
    if (list[at] == word) return true;
  }
  return false;
}

/**
 * Writes the positions of the amounts that are at least `least` into `found`, and returns their number.
 * REQUIRES: `found` has `length` entries.
 */
inline size_t findAtLeast(const double* amounts, size_t length, double least, int32_t* found) {
  size_t count = 0;
  // This avoids a branch, because the processor cannot predict which amounts are enough.
  const auto test = [&](size_t at) {
    found[count] = static_cast<int32_t>(at);
    count += amounts[at] >= least ? 1 : 0;
  };
  size_t at = 0;
#ifdef METE_SIMD
  using namespace simd;
  const auto reach = [&](size_t from) { return load<Doubles>(amounts + from) >= least; };
  for (; at + 8 <= length; at += 8) {
    // Skip eight amounts at once. In a full cluster, most cache lines have no agent with enough.
    if (!any(reach(at) | reach(at + 2) | reach(at + 4) | reach(at + 6))) continue;
    for (size_t lane = 0; lane < 8; lane++) test(at + lane);
  }
#endif
  for (; at < length; at++) test(at);
  return count;
}

}  // namespace mete
