/**
 * Ranks a group of agents: numbers them from 0, in the order of their ordinals. Twin of
 * src/allocator/engine/agent-ranks.ts.
 *
 * Ranks have no gaps, however many agents have left. An engine that is restored from a snapshot computes the same
 * ranks.
 */
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace mete {

class AgentRanks {
 public:
  /** The agent with each rank, and the rank of each agent. Both are valid from `refresh` until the next change. */
  std::vector<int32_t> agentAt;
  std::vector<uint32_t> rankOf;

  size_t size() const { return size_; }

  void add(int agent, uint32_t ordinal) {
    if (static_cast<size_t>(agent) >= rankOf.size()) rankOf.resize(agent + ENTRIES_AHEAD);
    rankOf[agent] = static_cast<uint32_t>(agentAt.size());
    agentAt.push_back(agent);
    size_++;

    if (ordinal > highestOrdinal_) {
      highestOrdinal_ = ordinal;
    } else {
      isSorted_ = false;
    }
  }

  void remove(int agent) {
    agentAt[rankOf[agent]] = REMOVED;
    size_--;
    if (agentAt.size() > 2 * size_) renumber();
  }

  /** Brings the ranks up to date. This takes time only if an agent was removed, or was added out of order. */
  template <typename OrdinalOf>
  void refresh(OrdinalOf ordinalOf) {
    if (agentAt.size() > size_) renumber();
    if (isSorted_) return;

    std::ranges::sort(agentAt, {}, [&](int32_t agent) { return std::pair(ordinalOf(agent), agent); });
    renumber();
    isSorted_ = true;
  }

 private:
  static constexpr int32_t REMOVED = -1;
  static constexpr int ENTRIES_AHEAD = 256;

  void renumber() {
    std::erase(agentAt, REMOVED);
    for (uint32_t rank = 0; rank < agentAt.size(); rank++) rankOf[agentAt[rank]] = rank;
  }

  size_t size_ = 0;
  int64_t highestOrdinal_ = -1;
  bool isSorted_ = true;
};

}  // namespace mete
