/**
 * The candidates of a stage: the agents that it has yet to visit. Twin of src/allocator/engine/candidates.ts.
 *
 * These are the open agents, and the closed agents on which a fresh client may get a grant. Single agents can be
 * tested, so a stage that ends early never has to list all candidates.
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

  /**
   * Starts a cycle. Until `beginStage` is called, the candidates are those of stage 2, which include those of stage 1.
   */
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

  /** An upper bound on the number of candidates. */
  size_t atMost() const { return smallest(*open_, reachOfAll_).size() + closedAtMost(); }

  /** Lists the candidates. The list is valid until the next call. */
  std::span<const int32_t> list();

  /** Removes the candidates on which quota or constraints rule out a grant for every client that still waits. */
  void narrow();

 private:
  void findLeast();
  size_t closedAtMost() const;
  const AgentSet& smallest(const AgentSet& set, const Reach& reach) const;

  EngineTables& tables_;
  AgentSet* open_;
  bool allAgents_ = true;
  int stage_ = 2;
  /** For each kind, the smallest amount that any task of the fresh clients needs. */
  std::vector<double> least_;
  Reach reachOfAll_;
  Reach reachOfFresh_;
  std::vector<int32_t> listed_;
};

}  // namespace mete
