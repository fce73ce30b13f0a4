/**
 * Allocates blocks of numbers within one array, and reuses freed blocks. Twin of src/allocator/engine/block-arena.ts.
 *
 * The size of a block is a power of two, and a block is identified by the index of its first cell. The free blocks of
 * each size form a linked list through their first cells. The array may be reallocated whenever a block is taken.
 */
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <new>

#include "core/cache_aligned.h"
#include "core/inlining.h"
#include "core/prefetch.h"

namespace mete {

/** The binary logarithm of the smallest block size that holds `count` cells. REQUIRES: `count` > 0. */
inline int sizeClassOf(size_t count) {
  return static_cast<int>(std::bit_width(count - 1));
}

template <typename Cell>
class BlockArena {
 public:
  BlockArena() { firstFree_.fill(NONE); }

  Cell* cells() { return cells_.data(); }
  const Cell* cells() const { return cells_.data(); }

  /** The number of cells in all blocks, including the free blocks. */
  size_t size() const { return cells_.size(); }

  /** Allocates a block with at least `count` cells, and returns its start. REQUIRES: `count` > 0. */
  int32_t take(size_t count) {
    const int sizeClass = sizeClassOf(count);
    const int32_t block = firstFree_[sizeClass];
    if (block == NONE) return append(size_t{1} << sizeClass);

    const auto next = static_cast<int32_t>(cells_[block]);
    if (next != NONE) prefetch(&cells_[next]);
    firstFree_[sizeClass] = next;
    return block;
  }

  /** Frees a block that was taken for `count` cells. */
  void giveBack(int32_t block, size_t count) {
    const int sizeClass = sizeClassOf(count);
    cells_[block] = firstFree_[sizeClass];
    firstFree_[sizeClass] = block;
  }

 private:
  static constexpr int32_t NONE = -1;
  /** The index of each cell must fit into a 32-bit integer. */
  static constexpr size_t MAX_CELLS = std::numeric_limits<int32_t>::max();

  METE_NOINLINE int32_t append(size_t count) {
    // Align the block, so that it spans as few cache lines as possible.
    const size_t alignment = std::min(count, CACHE_LINE / sizeof(Cell));
    const size_t block = (cells_.size() + alignment - 1) / alignment * alignment;
    if (block + count > MAX_CELLS) throw std::bad_alloc();

    cells_.resize(block + count);
    return static_cast<int32_t>(block);
  }

  AlignedVector<Cell> cells_;
  std::array<int32_t, 64> firstFree_;
};

}  // namespace mete
