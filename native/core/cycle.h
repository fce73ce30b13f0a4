/**
 * One allocation cycle over the open candidates: stage 1 for unmet guarantees, stage 2 for all clients. Twin of
 * src/allocator/engine/cycle.ts.
 *
 * Skipping is exact: an agent is closed only when a complete visit granted nothing, and every change that could create
 * demand opens it again (docs/internals/allocator.md, section 13). With no open agents a cycle does nothing.
 */
#pragma once

#include <cstdint>
#include <vector>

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

  /** Runs the cycle numbered `run`; the grants are in the grant list afterwards. */
  void start(double run, bool allAgents);

 private:
  int countWanting();
  void gather(const std::vector<int32_t>& list);
  void reopen();
  void refreshRelaxed();
  void findClosed(bool allAgents);
  void runStages(double run);
  void runStage(double run, int stage);
  void prefetchLater() const;
  bool isFull() const { return mostGrants > 0 && tables_.grants.count() >= mostGrants; }
  /** Whether no client waits for anything. Then every agent can be closed: later demand is new. */
  bool isAllMet() const { return visit_.wanting == 0 && tables_.roles.boundedCount == 0; }
  void keepOpen(double run, int first);
  bool mayInterest(int agent, double run) const;
  void close(double run);

  EngineTables& tables_;
  const EngineOptions& options_;
  EngineCounters& counters_;
  Visit visit_;
  VisitOrder order_;
  std::vector<int32_t> candidates_;
  /** Agents that are visited only for fresh clients, and those of them that must be opened. */
  std::vector<int32_t> closed_;
  std::vector<int32_t> reopened_;
  std::vector<double> least_;
};

}  // namespace mete
