/**
 * Runs one allocation cycle over the candidate agents. Stage 1 serves unmet guarantees, and stage 2 serves all clients.
 * Twin of src/allocator/engine/cycle.ts.
 *
 * Skipping closed agents never changes the result. An agent is closed only when a visit would grant nothing, and every
 * change that could allow a grant either opens the agent again or makes a client fresh
 * (docs/internals/allocator/incremental.md).
 */
#pragma once

#include <cstdint>
#include <vector>

#include "core/candidates.h"
#include "core/matching.h"
#include "core/visit.h"
#include "core/visit_order.h"

namespace mete {

class Cycle {
 public:
  Cycle(EngineTables& tables, const EngineOptions& options, EngineCounters& counters);

  /** Set when quota, consumption or headroom may have changed since the last cycle. */
  bool quotaMoved = true;
  /** Set when a change may let any client accept more on any agent. The next cycle then opens all agents. */
  bool relaxed = true;
  /** The maximum number of grants in a cycle; 0 means no limit. */
  size_t mostGrants = 0;
  /**
   * With more agents than this, a cycle uses the permuted order if grants are limited or a client states its demand. -1
   * means that the hashed order is always used.
   */
  int maxHashed = -1;

  /** Runs the cycle numbered `run`; the grants are in the grant list afterwards. */
  void start(double run, bool allAgents);

 private:
  void readDemands();
  void openCandidates(bool allAgents);
  void reopen();
  void refreshRelaxed(bool allAgents);
  bool isAnyNamedClosed() const;
  void runStages(double run);
  void runStage(double run, int stage);
  int firstAgent(int stage, uint32_t salt);
  void visitAgents(int first, double run, int stage);
  bool visitAgent(int agent, double run, int stage);
  void prefetchLater() const;
  void prefetchLists(int agent) const;
  bool isFull() const { return mostGrants > 0 && tables_.grants.count() >= mostGrants; }
  bool isPermuted() const;
  bool isOver(int stage) const;
  bool mayInterest(int agent, double run) const;

  EngineTables& tables_;
  const EngineOptions& options_;
  EngineCounters& counters_;
  Visit visit_;
  Candidates candidates_;
  VisitOrder order_;
  Matching matching_;
  /** Visited agents that are opened again after the cycle. */
  std::vector<int32_t> reopened_;
  bool hasReadDemands_ = false;
  bool isMatched_ = false;
};

}  // namespace mete
