/** Walks the permuted order, and lists candidates by their keys. */
#include "core/visit_order.h"

#include <algorithm>
#include <span>

#include "core/inlining.h"
#include "core/mix32.h"

namespace mete {

namespace {

/** A walk is faster than a list as long as about one position in this many has a candidate. */
constexpr size_t SPARSE = 32;
/**
 * The longer a list would take to make, the more positions a walk may try without finding a candidate. The walk gets
 * one extra position for this many agents that the list would consider. The first number applies until the walk finds a
 * candidate, the second after that.
 */
constexpr size_t LISTED_PER_FIRST_TRY = 256;
constexpr size_t LISTED_PER_TRY = 48;
/**
 * If a search of many agents has found fewer candidates than this, the cluster is nearly full, so later walks give up
 * early.
 */
constexpr size_t SHORT_LIST = 512;
/**
 * A walk prefetches only one agent. So a list is faster once a walk has passed both this position and 1 / SPARSE of all
 * positions. The TypeScript engine keeps walking, with the same result.
 */
constexpr uint32_t LONG_WALK = 8192;

}  // namespace

METE_NOINLINE void VisitOrder::start(uint32_t salt, bool isPermuted) {
  salt_ = salt;
  isPermuted_ = isPermuted;
  isWalking_ = isPermuted;
  group_ = 0;
  position_ = 0;
  if (!isPermuted) return listRest();

  for (int group = 0; group < GROUPS; group++) {
    agents_.ranks[group].refresh([this](int agent) { return agents_.agents[agent].ordinal; });
    permutations_[group].choose(agents_.ranks[group].size(), salt);
  }
  credit_ = wasFull_ ? SPARSE / 2 : 2 * SPARSE + candidates_.atMost() / LISTED_PER_FIRST_TRY;
  reward_ = wasFull_ ? SPARSE : SPARSE + candidates_.atMost() / LISTED_PER_TRY;
}

int VisitOrder::next() {
  while (group_ < GROUPS) {
    const int agent = isWalking_ ? walk() : lists_[group_].next();
    if (agent < 0) {
      group_++;
      position_ = 0;
    } else if (candidates_.has(agent)) {
      return agent;
    } else if (candidates_.atMost() == 0) {
      break;
    }
  }
  return -1;
}

int VisitOrder::nextOfWalk() const {
  if (!isWalking_) return -1;

  const AgentRanks& ranks = agents_.ranks[group_];
  const Permutation& permutation = permutations_[group_];
  for (uint32_t position = position_; position < permutation.length(); position++) {
    const uint32_t rank = permutation.rankAt(position);
    if (rank < ranks.size()) return ranks.agentAt[rank];
  }
  return -1;
}

/** Walks to the next candidate of the current group. Returns -1 if there is none. */
METE_NOINLINE int VisitOrder::walk() {
  const AgentRanks& ranks = agents_.ranks[group_];
  const Permutation& permutation = permutations_[group_];
  const bool isLong = position_ > LONG_WALK && position_ * SPARSE > permutation.length();
  if (isLong || candidates_.atMost() * SPARSE < ranks.size()) credit_ = 0;

  for (; credit_ > 0; credit_--) {
    if (position_ == permutation.length()) return -1;
    const uint32_t rank = permutation.rankAt(position_++);
    if (rank >= ranks.size() || !candidates_.has(ranks.agentAt[rank])) continue;

    credit_ += reward_;
    reward_ = SPARSE;
    return ranks.agentAt[rank];
  }

  listRest();
  return lists_[group_].next();
}

/** Lists and sorts the candidates that the walk has not passed yet. */
METE_NOINLINE METE_FLATTEN void VisitOrder::listRest() {
  const std::span<const int32_t> listed = candidates_.list();
  const size_t few = agents_.all.size() / SPARSE;
  if (candidates_.atMost() > few) wasFull_ = listed.size() < std::min(few, SHORT_LIST);

  isWalking_ = false;
  for (int group = 0; group < GROUPS; group++)
    lists_[group].start(std::min(listed.size(), agents_.ranks[group].size()));

  for (const int32_t agent : listed) {
    const int group = agents_.groupOf(agent);
    if (isPermuted_) {
      addByPosition(agent, group);
    } else {
      lists_[group].add(mix32(agents_.agents[agent].ordinal ^ salt_), agent);
    }
  }
}

void VisitOrder::addByPosition(int agent, int group) {
  const Permutation& permutation = permutations_[group];
  const uint32_t position = permutation.positionOf(agents_.ranks[group].rankOf[agent]);
  const uint32_t passed = group == group_ ? position_ : 0;
  if (position >= passed) lists_[group].add((position - passed) << (32 - permutation.bits()), agent);
}

}  // namespace mete
