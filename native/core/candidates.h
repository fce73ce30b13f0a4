/**
 * The agents that a stage has yet to visit: open ones, and closed ones while a fresh client may get something on them.
 * Twin of src/allocator/engine/candidates.ts. It tests single agents, so a stage that ends early never lists them all.
 *
 * Invariant: no agent becomes a candidate during a stage.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/reach.h"
#include "core/visit.h"

namespace mete {

class Candidates {
 public:
  explicit Candidates(EngineTables& tables);

  /** Until `beginStage`, the candidates are those of stage 2, which include those of stage 1. */
  void beginCycle(bool allAgents);
  void beginStage(int stage);

  /** The agents that are open in this stage. */
  AgentSet& open() { return *open_; }

  bool has(int agent) const {
    const AgentTable& agents = tables_.agents;
    if (!allAgents_ && !agents.named.has(agent)) return false;
    if (open_->has(agent)) return reachOfAll_.has(agent);

    if (tables_.ready.fresh().empty() || !agents.stocked.has(agent)) return false;
    return reachOfFresh_.has(agent) && agents.hasAtLeast(agent, least_);
  }

  /** An upper bound of their number. */
  size_t atMost() const { return smallest(*open_, reachOfAll_).size() + closedAtMost(); }

  /** Valid until the next call. */
  std::span<const int32_t> list();

  /** Drops the agents that are out of the reach of the clients that still wait. */
  void narrow();

 private:
  void findLeast();
  size_t closedAtMost() const;
  const AgentSet& smallest(const AgentSet& set, const Reach& reach) const;

  EngineTables& tables_;
  AgentSet* open_;
  bool allAgents_ = true;
  int stage_ = 2;
  /** What each task of the fresh clients needs at least. */
  std::vector<double> least_;
  Reach reachOfAll_;
  Reach reachOfFresh_;
  std::vector<int32_t> listed_;
};

}  // namespace mete
