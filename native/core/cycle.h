/**
 * One allocation cycle over the open candidates: stage 1 for unmet guarantees, stage 2 for all clients. Twin of
 * src/allocator/engine/cycle.ts.
 *
 * Skipping is exact: an agent is closed only when a visit would grant nothing, and every change that could create
 * demand opens it again or makes a client fresh (docs/internals/allocator/incremental.md).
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

  /** Set when quota, consumption or headroom may have moved since the last cycle. */
  bool quotaMoved = true;
  /** Set when a client may now accept more than before on any agent. */
  bool relaxed = true;
  /** Maximum number of grants in a cycle; 0: unlimited. */
  size_t mostGrants = 0;
  /** With more agents than this, cycles with a limit on grants use the permuted order; -1: never. */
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
