/**
 * Sorts agents by random 32-bit keys. Agents with equal keys keep their order. Twin of
 * src/allocator/engine/key-order.ts.
 *
 * Most stages end after a few agents. So the agents with the lowest keys are sorted first, and the rest only if they
 * are needed.
 */
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/cache_aligned.h"

namespace mete {

class KeyOrder {
 public:
  /** Empties the order, and prepares it for at most `count` agents. */
  void start(size_t count);

  /** REQUIRES: no call of `next` since `start`. */
  void add(uint32_t key, int32_t agent) {
    if (key < limit_) {
      insert({key, agent});
    } else {
      rest_.push_back({key, agent});
    }
  }

  /** The next agent, or -1 after the last one. */
  int next() {
    if (at_ == sorted_.size()) {
      if (rest_.empty()) return -1;
      sortRest();
    }
    return sorted_[at_++].agent;
  }

  /** The agent that `next` returns after `steps` others, or -1 if that is not known yet. */
  int ahead(size_t steps) const { return at_ + steps < sorted_.size() ? sorted_[at_ + steps].agent : -1; }

 private:
  struct Entry {
    uint32_t key;
    int32_t agent;
  };

  void insert(Entry entry);
  void sortRest();

  /** `sorted` has the part that `next` is reading. `rest` has the agents after that part, not yet sorted. */
  AlignedVector<Entry> sorted_;
  AlignedVector<Entry> rest_;
  size_t at_ = 0;
  /** Agents with keys below this limit belong to the part that is sorted first. */
  uint64_t limit_ = 0;
};

}  // namespace mete
