/** The arithmetic of values: each operation merges two sorted lists of lots. */
#include "core/values.h"

#include <bit>

#include "core/inlining.h"
#include "core/opcodes.h"
#include "core/simd.h"

namespace mete {

namespace {

/** A hash covers at most this many numbers, which is enough for the usual scalars and the first ranges. */
constexpr ptrdiff_t HASHED_NUMBERS = 16;

/** Hashes a list of lots. REQUIRES: the list has an even length, as every valid list does. */
int32_t hashOfLots(const double* begin, const double* end) {
  double sum = static_cast<double>(end - begin);
  for (const double *at = begin, *last = begin + std::min(end - begin, HASHED_NUMBERS); at < last; at += 2) {
    sum = sum * 0.7548776662466927 + (at[0] * 0.5698402909980532 + at[1]);
  }

  const auto bits = std::bit_cast<uint64_t>(sum);
  const uint32_t hash = static_cast<uint32_t>(bits ^ (bits >> 32)) * 0x9e3779b1U;
  return static_cast<int32_t>(hash ^ (hash >> 16));
}

}  // namespace

METE_NOINLINE Value ValueStore::makeValue(const double* begin, const double* end) {
  if (begin == end) return EMPTY;

  const int32_t hash = hashOfLots(begin, end);
  Recent& recent = recent_[static_cast<uint32_t>(hash) % RECENT_VALUES];
  if (recent.hash == hash && hasLots(recent.value, begin, end)) return keep(recent.value).detach();

  const size_t length = static_cast<size_t>(end - begin);
  const Value value = arena_.take(HEAD + length);
  recent = {hash, value};

  double* cells = block(value);
  cells[REFERENCES] = 1;
  cells[MARK] = -1;
  cells[HASH] = hash;
  cells[LENGTH] = static_cast<double>(length);
  std::copy(begin, end, cells + HEAD);

  count_++;
  return value;
}

METE_NOINLINE bool ValueStore::containsLots(Value whole, Value part) const {
  const double* wholeEnd = end(whole);
  const double* i = begin(whole);
  for (const double *j = begin(part), *partEnd = end(part); j < partEnd; j = lotEnd(j)) {
    while (i < wholeEnd && descriptors.compare(*i, *j) != 0) i = lotEnd(i);
    if (i == wholeEnd || !containsLot(i, j)) return false;
  }
  return true;
}

METE_NOINLINE METE_FLATTEN Value ValueStore::addValues(Value a, Value b) {
  double* const out = draftFor(length(a) + length(b));
  const double* aEnd = end(a);
  const double* bEnd = end(b);
  const double* i = begin(a);
  const double* j = begin(b);
  double* to = out;

  while (i < aEnd || j < bEnd) {
    const int order = i == aEnd ? 1 : j == bEnd ? -1 : descriptors.compare(*i, *j);
    if (order == 0 && *i != *j && lotCount(a) < lotCount(b)) return addValues(b, a);

    to = order == 0 ? addLots(i, j, to) : copyLot(order < 0 ? i : j, to);
    if (order <= 0) i = lotEnd(i);
    if (order >= 0) j = lotEnd(j);
  }
  return makeValue(out, to);
}

METE_NOINLINE size_t ValueStore::lotCount(Value value) const {
  size_t count = 0;
  for (const double *lot = begin(value), *last = end(value); lot < last; lot = lotEnd(lot)) count++;
  return count;
}

METE_NOINLINE METE_FLATTEN Value ValueStore::subtractValues(Value a, Value b) {
  double* const out = draftFor(length(a) + length(b));
  const double* bEnd = end(b);
  const double* j = begin(b);
  double* to = out;

  for (const double *i = begin(a), *aEnd = end(a); i < aEnd; i = lotEnd(i)) {
    int order = -1;
    while (j < bEnd && (order = descriptors.compare(*i, *j)) > 0) j = lotEnd(j);

    to = order == 0 ? subtractLots(i, j, to) : copyLot(i, to);
    if (order == 0) j = lotEnd(j);
  }
  return makeValue(out, to);
}

METE_NOINLINE Value ValueStore::removeShared(Value value) {
  const double* last = end(value);
  const double* firstShared = begin(value);
  while (firstShared < last && !isShared(firstShared)) firstShared = lotEnd(firstShared);
  if (firstShared == last) return keep(value).detach();

  double* const out = draftFor(length(value));
  double* to = out;
  for (const double* lot = begin(value); lot < last; lot = lotEnd(lot)) {
    if (!isShared(lot)) to = copyLot(lot, to);
  }
  return makeValue(out, to);
}

bool ValueStore::isShared(const double* lot) const {
  return (descriptors[*lot].flags & LotFlag::SHARED) != 0;
}

int ValueStore::sum(Value value, double sign, std::vector<double>& all, std::vector<double>& governed) const {
  const int kinds = static_cast<int>(all.size());
  clearAmounts(all.data(), kinds);
  clearAmounts(governed.data(), kinds);

  int anyFlags = 0;
  for (const double *lot = begin(value), *last = end(value); lot < last; lot = lotEnd(lot)) {
    const Descriptor& descriptor = descriptors[*lot];
    anyFlags |= descriptor.flags;
    if ((descriptor.flags & (LotFlag::NON_SCALAR | LotFlag::SHARED)) != 0) continue;

    const double amount = sign * descriptor.unit * lot[1];
    addToAmount(all.data(), kinds, descriptor.kind, amount);
    if ((descriptor.flags & OUTSIDE_QUOTA) == 0) addToAmount(governed.data(), kinds, descriptor.kind, amount);
  }
  return anyFlags;
}

}  // namespace mete
