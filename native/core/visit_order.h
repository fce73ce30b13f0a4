/**
 * The order in which a stage visits its candidates: ascending `mix32(ordinal ^ salt)`, agents with GPUs after all
 * others. Twin of src/allocator/engine/visit-order.ts. Distinct ordinals have distinct keys, so a subset of the
 * candidates has the same order as in the whole. Candidates with equal ordinals keep their order.
 *
 * Most cycles end after a few agents, so the first ones are sorted at once, the rest only if it is needed.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/agent_table.h"

namespace mete {

class VisitOrder {
 public:
  /** Starts the order of `candidates` and `others` together; `next` returns them. */
  void start(const std::vector<int32_t>& candidates, const std::vector<int32_t>& others,
             const std::vector<Agent>& agents, uint32_t salt);

  /** The next agent, or -1 after the last one. */
  int next() {
    if (at_ == sorted_.size()) {
      if (rest_.empty()) rest_.swap(last_);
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

  void insertionSort();
  void sortRest();

  /** The current part in order, and all that comes after it. */
  std::vector<Entry> sorted_;
  std::vector<Entry> rest_;
  /** The agents with GPUs, which follow the rest. */
  std::vector<Entry> last_;
  size_t at_ = 0;
};

}  // namespace mete
