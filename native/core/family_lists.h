/**
 * The candidates of a stage by family, each list in the order of the stage. Twin of
 * src/allocator/engine/family-lists.ts.
 *
 * The lists grow on demand, so a matching that ends early reads few agents.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/visit.h"
#include "core/visit_order.h"

namespace mete {

/** In place of a family: the candidates of all families, and those that may have reservations. */
inline constexpr int ALL_FAMILIES = -2;
inline constexpr int RESERVED_AGENTS = -3;

inline constexpr int NO_AGENT = -1;

class FamilyLists {
 public:
  FamilyLists(AgentTable& agents, VisitOrder& order, const Visit& visit)
      : agents_(agents), order_(order), visit_(visit) {}

  /** REQUIRES: the order has returned `first`, and no other agent. */
  void begin(int first) {
    if (byFamily_.size() < agents_.families.list.size()) byFamily_.resize(agents_.families.list.size());
    wanted_ = 0;
    isComplete_ = false;
    add(first);
  }

  /** The agent at a position of a family's list; `NO_AGENT` after the last one. */
  int at(int family, size_t position) {
    const std::vector<int32_t>& list = family >= 0 ? byFamily_[family] : family == ALL_FAMILIES ? all_ : reserved_;
    while (position >= list.size()) {
      if (!extend()) return NO_AGENT;
    }
    return list[position];
  }

  /** Call it after a step on an agent that was wanted. */
  void noteStep(int agent) {
    if (!visit_.isWanted(agent)) wanted_--;
  }

  /** False if no task fits on any candidate. */
  bool isAnyWanted() {
    while (wanted_ == 0) {
      if (!extend()) return false;
    }
    return true;
  }

  /** Empties the lists. If a search has read them to the end, the next one should know which families are full. */
  void end() {
    if (isComplete_ && all_.size() * WORTH_RENEWING > agents_.all.size()) agents_.renewFamilyBounds();

    for (const int32_t agent : all_) byFamily_[agents_.families.of(agent)].clear();
    all_.clear();
    reserved_.clear();
  }

 private:
  /** Renewing the bounds of the families reads all agents. It pays if at least one in so many was listed. */
  static constexpr size_t WORTH_RENEWING = 64;

  bool extend() {
    const int agent = isComplete_ ? NO_AGENT : order_.next();
    isComplete_ = agent < 0;
    if (agent >= 0) add(agent);
    return agent >= 0;
  }

  void add(int agent) {
    if (!visit_.isWanted(agent)) return;

    all_.push_back(agent);
    byFamily_[agents_.families.of(agent)].push_back(agent);
    if (!agents_.isUniform(agent)) reserved_.push_back(agent);
    wanted_++;
  }

  AgentTable& agents_;
  VisitOrder& order_;
  const Visit& visit_;
  std::vector<int32_t> all_;
  std::vector<int32_t> reserved_;
  std::vector<std::vector<int32_t>> byFamily_;
  /** The number of listed agents on which a task may still fit. */
  size_t wanted_ = 0;
  bool isComplete_ = false;
};

}  // namespace mete
