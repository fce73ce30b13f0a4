/**
 * Values: resources in flat memory, with their arithmetic. Twin of src/allocator/engine/values.ts.
 *
 * A value is a block of packed lots (packed_lots.h), and is identified by a number. A value never changes, so equal
 * agents, their offers and their filters can share one. Values are reference-counted. A `ValueRef` owns one
 * reference, and a plain `Value` is only borrowed. Large tables store plain values, which take a quarter of the room;
 * they count their references with `assign`, or with `ValueRef::detach` and `drop`.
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
#include <utility>
#include <vector>

#include "core/block_arena.h"
#include "core/descriptors.h"
#include "core/packed_lots.h"
#include "core/prefetch.h"

namespace mete {

using Value = int32_t;

/** The only value without lots. References to it need not be counted. */
inline constexpr Value EMPTY = 0;

class ValueStore;

/** Owns one reference to a value, and drops it when it is destroyed or assigned to. */
class [[nodiscard]] ValueRef {
 public:
  /** Refers to `EMPTY`. */
  ValueRef() = default;
  ValueRef(ValueRef&& other) noexcept : store_(other.store_), value_(other.detach()) {}
  ~ValueRef();

  ValueRef& operator=(ValueRef other) noexcept {
    std::swap(store_, other.store_);
    std::swap(value_, other.value_);
    return *this;
  }

  Value get() const { return value_; }

  /** Gives the reference to the caller, which must `drop` it. */
  [[nodiscard]] Value detach() { return std::exchange(value_, EMPTY); }

 private:
  friend class ValueStore;

  ValueRef(ValueStore* store, Value value) : store_(store), value_(value) {}

  ValueStore* store_ = nullptr;
  Value value_ = EMPTY;
};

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

  /** Prefetches the lots after the first cache line. It reads the length, which `prefetchHead` has loaded. */
  void prefetchLots(Value value) const {
    const size_t cells = std::min(HEAD + length(value), PREFETCHED_CELLS);
    for (size_t cell = LINE_CELLS; cell < cells; cell += LINE_CELLS) prefetch(block(value) + cell);
  }

  /** Returns a scratch array for `length` numbers, into which the caller writes the lots for `make`. */
  double* draftFor(size_t length) {
    if (length > draft_.size()) draft_.resize(2 * length);
    return draft_.data();
  }

  /** Makes a value from these lots. REQUIRES: they are not part of a stored value, because the store may move. */
  ValueRef make(const double* begin, const double* end) { return {this, makeValue(begin, end)}; }

  /** Returns another reference to the value. */
  ValueRef keep(Value value) {
    block(value)[REFERENCES]++;
    return {this, value};
  }

  /** Stores a reference in a cell of a table, and drops the one that was there. */
  void assign(Value& cell, ValueRef value) { drop(std::exchange(cell, value.detach())); }

  /** Removes a reference that no `ValueRef` owns, and frees the value if that was the last one. */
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
  ValueRef plus(Value a, Value b) {
    if (a == EMPTY) return keep(b);
    return b == EMPTY ? keep(a) : ValueRef(this, addValues(a, b));
  }

  /** Returns `a` minus `b`. An amount never drops below zero. */
  ValueRef minus(Value a, Value b) {
    if (a == b || a == EMPTY) return {};
    return b == EMPTY ? keep(a) : ValueRef(this, subtractValues(a, b));
  }

  /** The value without its shared lots. */
  ValueRef nonShared(Value value) { return {this, removeShared(value)}; }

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
  /** The processor fetches the rest of a longer value by itself. */
  static constexpr size_t PREFETCHED_CELLS = 8 * LINE_CELLS;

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
  size_t lotCount(Value value) const;
  bool isShared(const double* lot) const;

  /** These return a reference as a plain value: they are not inlined, and a `ValueRef` would be returned in memory. */
  Value makeValue(const double* begin, const double* end);
  Value addValues(Value a, Value b);
  Value subtractValues(Value a, Value b);
  Value removeShared(Value value);

  BlockArena<double> arena_;
  size_t count_ = 0;
  std::array<Recent, RECENT_VALUES> recent_;
  /** A scratch buffer. Results are written here first, because their length is not known in advance. */
  std::vector<double> draft_;
};

inline ValueRef::~ValueRef() {
  if (value_ != EMPTY) store_->drop(value_);
}

}  // namespace mete
