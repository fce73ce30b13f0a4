/**
 * Values: resources in flat memory, with their arithmetic. Twin of src/allocator/engine/values.ts.
 *
 * A value is a block with packed lots (packed_lots.h), and is known by a number. It never changes, so equal agents,
 * their offers and their filters can share one. Values are reference-counted: the caller owns a returned value, and
 * must `drop` it or transfer it. Arguments are only borrowed.
 *
 * A small table remembers recent values by their hashes. A new value is usually one of them if there are few different
 * ones, as with equal tasks. So these stay in the cache, and are unpacked once for all their offers.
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

/** The only value without lots. It needs no references. */
inline constexpr Value EMPTY = 0;

class ValueStore {
 public:
  ValueStore() { setMark(arena_.take(HEAD), -1); }

  ValueStore(const ValueStore&) = delete;
  ValueStore& operator=(const ValueStore&) = delete;

  DescriptorTable descriptors;

  /** The number of values that exist, besides `EMPTY`. */
  size_t count() const { return count_; }

  /** The cells of all blocks, free or not. */
  size_t cellCount() const { return arena_.size(); }

  /** The first lot of a value. Lots may move whenever a value is made. */
  const double* begin(Value value) const { return block(value) + HEAD; }
  const double* end(Value value) const { return begin(value) + length(value); }
  size_t length(Value value) const { return static_cast<size_t>(static_cast<int32_t>(block(value)[LENGTH])); }

  /** Equal for values with the same numbers. */
  int32_t hash(Value value) const { return static_cast<int32_t>(block(value)[HASH]); }

  /** What `setMark` has stored; -1 in a new value. */
  double mark(Value value) const { return block(value)[MARK]; }
  void setMark(Value value, double mark) { block(value)[MARK] = mark; }

  void prefetchHead(Value value) const { prefetch(block(value)); }

  /** Fetches the lines that hold the usual scalars and the first ranges. */
  void prefetchValue(Value value) const {
    prefetch(block(value));
    if (static_cast<size_t>(value) + LINE_CELLS < arena_.size()) prefetch(block(value) + LINE_CELLS);
  }

  /** An array with room for `length` numbers, to write the lots for `make`. */
  double* draftFor(size_t length) {
    if (length > draft_.size()) draft_.resize(2 * length);
    return draft_.data();
  }

  /** A value with these lots. REQUIRES: they are not those of a value. */
  Value make(const double* begin, const double* end);

  /** Adds a reference. */
  Value keep(Value value) {
    block(value)[REFERENCES]++;
    return value;
  }

  /** Removes a reference; the last one frees the value. */
  void drop(Value value) {
    if (value == EMPTY || --block(value)[REFERENCES] > 0) return;

    arena_.giveBack(value, HEAD + length(value));
    block(value)[LENGTH] = 0;
    count_--;
  }

  /** Whether two values can replace each other: they have the same numbers. */
  bool isSame(Value a, Value b) const { return a == b || hasLots(a, begin(b), end(b)); }

  bool contains(Value whole, Value part) const { return whole == part || containsLots(whole, part); }

  /** Of two variants of a resource it keeps the one that `Resources.plus` keeps: that of the longer list, or of `a`. */
  Value plus(Value a, Value b) {
    if (a == EMPTY) return keep(b);
    return b == EMPTY ? keep(a) : addValues(a, b);
  }

  /** What `a` has beyond `b`. Amounts stop at zero. */
  Value minus(Value a, Value b) {
    if (a == b || a == EMPTY) return EMPTY;
    return b == EMPTY ? keep(a) : subtractValues(a, b);
  }

  /** The value without its shared lots. */
  Value nonShared(Value value);

  /**
   * Writes `sign` times the scalars of a value by kind, without shared lots; and the part of them under quota. Returns
   * the flags that any lot has.
   */
  int sum(Value value, double sign, std::vector<double>& all, std::vector<double>& governed) const;

 private:
  /** The cells of a block before its lots. */
  static constexpr size_t HEAD = 4;
  static constexpr size_t REFERENCES = 0;
  /** For the list of grants. */
  static constexpr size_t MARK = 1;
  static constexpr size_t HASH = 2;
  /** Of the lots; 0 in a free block. */
  static constexpr size_t LENGTH = 3;

  static constexpr size_t RECENT_VALUES = 4096;
  static constexpr size_t LINE_CELLS = CACHE_LINE / sizeof(double);

  /** The table has no references, so the value may be gone. */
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
  /** Results are written here first, since their length is not known before. */
  std::vector<double> draft_;
};

}  // namespace mete
