/**
 * Allocates blocks of numbers within one array, and reuses freed blocks. Twin of src/allocator/engine/block-arena.ts.
 *
 * The size of a block is a power of two, and a block is identified by the index of its first cell. The free blocks of
 * each size form a stack. The array may be reallocated whenever a block is taken.
 */
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <new>
#include <vector>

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
  Cell* cells() { return cells_.data(); }
  const Cell* cells() const { return cells_.data(); }

  /** The number of cells in all blocks, including the free blocks. */
  size_t size() const { return cells_.size(); }

  /** Allocates a block with at least `count` cells, and returns its start. REQUIRES: `count` > 0. */
  int32_t take(size_t count) {
    const int sizeClass = sizeClassOf(count);
    std::vector<int32_t>& free = free_[sizeClass];
    if (free.empty()) {
      if (++blockCounts_[sizeClass] > free.capacity()) free.reserve(2 * blockCounts_[sizeClass]);
      return append(size_t{1} << sizeClass);
    }

    const int32_t block = free.back();
    free.pop_back();
    const size_t ahead = free.size() < BLOCKS_AHEAD ? 0 : std::min(count, PREFETCHED_LINES * LINE_CELLS);
    for (size_t cell = 0; cell < ahead; cell += LINE_CELLS) prefetch(&cells_[free[free.size() - BLOCKS_AHEAD] + cell]);
    return block;
  }

  /** Frees a block that was taken for `count` cells. Destructors call this, so `take` has made room in the stack. */
  void giveBack(int32_t block, size_t count) { free_[sizeClassOf(count)].push_back(block); }

 private:
  static constexpr size_t LINE_CELLS = CACHE_LINE / sizeof(Cell);
  /** Free blocks are scattered, so the first lines of a block are prefetched some turns before it is taken. */
  static constexpr size_t BLOCKS_AHEAD = 4;
  static constexpr size_t PREFETCHED_LINES = 8;
  /** The index of each cell must fit into a 32-bit integer. */
  static constexpr size_t MAX_CELLS = std::numeric_limits<int32_t>::max();

  METE_NOINLINE int32_t append(size_t count) {
    // Align the block, so that it spans as few cache lines as possible.
    const size_t alignment = std::min(count, LINE_CELLS);
    const size_t block = (cells_.size() + alignment - 1) / alignment * alignment;
    if (block + count > MAX_CELLS) throw std::bad_alloc();

    cells_.resize(block + count);
    return static_cast<int32_t>(block);
  }

  AlignedVector<Cell> cells_;
  std::array<std::vector<int32_t>, 64> free_;
  std::array<size_t, 64> blockCounts_{};
};

}  // namespace mete
