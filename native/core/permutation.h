/**
 * A random permutation of the numbers below a power of two. It is computed for one number at a time, in either
 * direction, so it needs no table. Twin of src/allocator/engine/permutation.ts.
 *
 * Each round adds a key, multiplies by an odd number, and folds the upper half of the bits into the lower half. Each of
 * these steps can be undone.
 */
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "core/mix32.h"

namespace mete {

class Permutation {
 public:
  int bits() const { return bits_; }

  /** The number of positions. */
  uint32_t length() const { return mask_ + 1; }

  /** Selects a permutation with at least `count` positions. The salt determines which one. */
  void choose(size_t count, uint32_t salt) {
    bits_ = static_cast<int>(std::bit_width(std::max<size_t>(count, 2) - 1));
    mask_ = (1U << bits_) - 1;
    half_ = (bits_ + 1) / 2;
    for (uint32_t round = 0; round < ROUNDS; round++) keys_[round] = mix32(salt + round);
  }

  uint32_t positionOf(uint32_t rank) const {
    uint32_t value = rank;
    for (const uint32_t key : keys_) {
      value = ((value + key) * FACTOR) & mask_;
      value ^= value >> half_;
    }
    return value;
  }

  uint32_t rankAt(uint32_t position) const {
    uint32_t value = position;
    for (uint32_t round = ROUNDS; round > 0; round--) {
      value ^= value >> half_;
      value = (value * INVERSE_FACTOR - keys_[round - 1]) & mask_;
    }
    return value;
  }

 private:
  static constexpr uint32_t ROUNDS = 4;
  static constexpr uint32_t FACTOR = 0x85ebca6bU;
  static constexpr uint32_t INVERSE_FACTOR = 0xa5cb9243U;
  static_assert(static_cast<uint32_t>(uint64_t{FACTOR} * INVERSE_FACTOR) == 1);

  int bits_ = 1;
  uint32_t mask_ = 1;
  int half_ = 1;
  std::array<uint32_t, ROUNDS> keys_{};
};

}  // namespace mete
