/**
 * Sorts agents by random 32-bit keys; equal keys keep their order. Twin of src/allocator/engine/key-order.ts. Most
 * stages end after a few agents, so those with the lowest keys are sorted first, and the rest only if it is needed.
 */
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/cache_aligned.h"

namespace mete {

class KeyOrder {
 public:
  /** Empties the order, for at most `count` agents. */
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

  /** The current part in order, and all that comes after it. */
  AlignedVector<Entry> sorted_;
  AlignedVector<Entry> rest_;
  size_t at_ = 0;
  /** Keys below it belong to the first part. */
  uint64_t limit_ = 0;
};

}  // namespace mete
