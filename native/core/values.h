/**
 * Values: resources in flat memory, with their arithmetic. Twin of src/allocator/engine/values.ts.
 *
 * A value is a block of packed lots (packed_lots.h), and is identified by a number. A value never changes, so equal
 * agents, their offers and their filters can share one. Values are reference-counted: the caller owns a returned value,
 * and must `drop` it or transfer it. Arguments are only borrowed.
 *
 * A small table remembers recent values by their hashes. If there are few distinct values, as with equal tasks, a new
 * value usually equals a recent one, which is then reused. Such values stay in the processor's cache, and are unpacked
 * only once for all their offers.
 */
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/block_arena.h"
#include "core/descriptors.h"
#include "core/packed_lots.h"
#include "core/prefetch.h"

namespace mete {

using Value = int32_t;

/** The only value without lots. References to it need not be counted. */
inline constexpr Value EMPTY = 0;

class ValueStore {
 public:
  ValueStore() { setMark(arena_.take(HEAD), -1); }

  ValueStore(const ValueStore&) = delete;
  ValueStore& operator=(const ValueStore&) = delete;

  DescriptorTable descriptors;

  /** The number of values that exist, besides `EMPTY`. */
  size_t count() const { return count_; }

  /** The number of cells in all blocks, including the free blocks. */
  size_t cellCount() const { return arena_.size(); }

  /** Points to the first lot of a value. The pointer is valid until the next value is made. */
  const double* begin(Value value) const { return block(value) + HEAD; }
  const double* end(Value value) const { return begin(value) + length(value); }
  size_t length(Value value) const { return static_cast<size_t>(static_cast<int32_t>(block(value)[LENGTH])); }

  /** The value's hash. Values with the same lots have the same hash. */
  int32_t hash(Value value) const { return static_cast<int32_t>(block(value)[HASH]); }

  /** The number that `setMark` has stored for the value; -1 for a new value. */
  double mark(Value value) const { return block(value)[MARK]; }
  void setMark(Value value, double mark) { block(value)[MARK] = mark; }

  void prefetchHead(Value value) const { prefetch(block(value)); }

  /** Prefetches the cache lines that hold the value's usual scalars and first ranges. */
  void prefetchValue(Value value) const {
    prefetch(block(value));
    if (static_cast<size_t>(value) + LINE_CELLS < arena_.size()) prefetch(block(value) + LINE_CELLS);
  }

  /** Returns a scratch array for `length` numbers, into which the caller writes the lots for `make`. */
  double* draftFor(size_t length) {
    if (length > draft_.size()) draft_.resize(2 * length);
    return draft_.data();
  }

  /** Makes a value from these lots. REQUIRES: they are not part of a stored value, because the store may move. */
  Value make(const double* begin, const double* end);

  /** Adds a reference to the value. */
  Value keep(Value value) {
    block(value)[REFERENCES]++;
    return value;
  }

  /** Removes a reference, and frees the value if that was the last one. */
  void drop(Value value) {
    if (value == EMPTY || --block(value)[REFERENCES] > 0) return;

    arena_.giveBack(value, HEAD + length(value));
    block(value)[LENGTH] = 0;
    count_--;
  }

  /** Whether two values have exactly the same lots, so that one can replace the other. */
  bool isSame(Value a, Value b) const { return a == b || hasLots(a, begin(b), end(b)); }

  bool contains(Value whole, Value part) const { return whole == part || containsLots(whole, part); }

  /**
   * The sum of two values. If they have different descriptors for the same resource, the sum uses the same one as
   * `Resources.plus`: that of the value with more lots, or that of `a` if both have equally many.
   */
  Value plus(Value a, Value b) {
    if (a == EMPTY) return keep(b);
    return b == EMPTY ? keep(a) : addValues(a, b);
  }

  /** Returns `a` minus `b`. An amount never drops below zero. */
  Value minus(Value a, Value b) {
    if (a == b || a == EMPTY) return EMPTY;
    return b == EMPTY ? keep(a) : subtractValues(a, b);
  }

  /** The value without its shared lots. */
  Value nonShared(Value value);

  /**
   * Writes two vectors by kind, multiplied by `sign`: the value's scalars without shared lots, and the part of them
   * that counts for quota. Returns the union of the flags of the value's lots.
   */
  int sum(Value value, double sign, std::vector<double>& all, std::vector<double>& governed) const;

 private:
  /** Each block starts with this many cells. The value's lots follow them. */
  static constexpr size_t HEAD = 4;
  static constexpr size_t REFERENCES = 0;
  /** The cell for the mark, with which `GrantList` recognizes a value that it has already written. */
  static constexpr size_t MARK = 1;
  static constexpr size_t HASH = 2;
  /** The cell for the length of the lots. It is 0 in a free block. */
  static constexpr size_t LENGTH = 3;

  static constexpr size_t RECENT_VALUES = 4096;
  static constexpr size_t LINE_CELLS = CACHE_LINE / sizeof(double);

  /** A value that had this hash. The table of recent values holds no references, so the value may have been freed. */
  struct Recent {
    int32_t hash = 0;
    Value value = EMPTY;
  };

  bool hasLots(Value value, const double* first, const double* last) const {
    return std::equal(begin(value), end(value), first, last);
  }

  double* block(Value value) { return arena_.cells() + value; }
  const double* block(Value value) const { return arena_.cells() + value; }

  bool containsLots(Value whole, Value part) const;
  Value addValues(Value a, Value b);
  size_t lotCount(Value value) const;
  Value subtractValues(Value a, Value b);
  bool isShared(const double* lot) const;

  BlockArena<double> arena_;
  size_t count_ = 0;
  std::array<Recent, RECENT_VALUES> recent_;
  /** A scratch buffer. Results are written here first, because their length is not known in advance. */
  std::vector<double> draft_;
};

}  // namespace mete
