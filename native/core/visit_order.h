/**
 * The order in which a stage visits its candidates (docs/internals/allocator/cycle.md). Twin of
 * src/allocator/engine/visit-order.ts.
 *
 * Agents with GPUs are visited after all others. Within each of these two groups, one of two orders applies. The hashed
 * order sorts agents by `mix32(ordinal ^ salt)`, so all candidates must be listed first. The permuted order sorts
 * agents by the position of their rank in a permutation, so it can walk from position to position without a list. If
 * few positions have a candidate, it lists the remaining candidates instead, which gives the same order.
 */
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/agent_table.h"
#include "core/candidates.h"
#include "core/key_order.h"
#include "core/permutation.h"

namespace mete {

class VisitOrder {
 public:
  VisitOrder(AgentTable& agents, Candidates& candidates) : agents_(agents), candidates_(candidates) {}

  void start(uint32_t salt, bool isPermuted);

  /** The next candidate, or -1 after the last one. */
  int next();

  /** The agent that probably comes after `steps` others, or -1. REQUIRES: `next` has returned an agent. */
  int ahead(size_t steps) const { return isWalking_ ? -1 : lists_[group_].ahead(steps); }

  /** The agent at the next position of a walk, which may be no candidate. Returns -1 if the order is a list. */
  int nextOfWalk() const;

 private:
  int walk();
  void listRest();
  void addByPosition(int agent, int group);

  AgentTable& agents_;
  Candidates& candidates_;
  std::array<Permutation, GROUPS> permutations_;
  std::array<KeyOrder, GROUPS> lists_;
  uint32_t salt_ = 0;
  bool isPermuted_ = false;
  bool isWalking_ = false;
  int group_ = 0;
  uint32_t position_ = 0;
  /**
   * `credit` is the number of positions that the walk may still try. Finding the next candidate adds `reward` to it.
   */
  size_t credit_ = 0;
  size_t reward_ = 0;
  /** Whether the last search of many agents found only a few candidates. This affects only the speed, not the order. */
  bool wasFull_ = false;
};

}  // namespace mete
