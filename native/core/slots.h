/**
 * Measures the tasks of competing clients and the free resources of agents in one unit, the slot. Twin of
 * src/allocator/engine/slots.ts.
 *
 * At first a slot holds any one task. `refine` makes slots smaller, so that a large task takes several.
 */
#pragma once

#include <cstdint>
#include <vector>

#include "core/demand.h"

namespace mete {

struct EngineTables;

class Slots {
 public:
  explicit Slots(EngineTables& tables) : tables_(tables) {}

  /** For each kind, the most that a task needs for one of its slots. */
  std::vector<double> size;
  /** The slots of the largest task. */
  double mostPerTask = 1;
  /** The agents that `countFree` has counted. */
  std::vector<int32_t> countedAgents;

  void begin(const std::vector<int32_t>& competitors);

  /** Counts the free slots that every competitor may use, until there are `enough`. */
  double countFree(double enough);

  /** Sizes the slots by the scarcest kind. Returns the free slots of the `countedAgents` that need no mix. */
  double refine();

  double perTask(const TaskRequest& request) const {
    return bottleneck_ < 0 ? 1 : needOf(request, bottleneck_) / unit_;
  }

  /** The free slots of an agent, including reserved ones. */
  double on(int agent) const { return fitting(agent, size, 0); }

  /** The slots that the least demanding tasks could fill on an agent. */
  double atMostOn(int agent) const { return fitting(agent, leastSize_, 0); }

  /** Whether the tasks of one request could exhaust a kind on the agent, and strand slots that others could fill. */
  bool needsMix(int agent) const { return hasShapes_ && on(agent) < atMostOn(agent); }

 private:
  void measure();
  int findBottleneck() const;
  bool isDeclined(int agent) const;
  double fitting(int agent, const std::vector<double>& slot, int ignored) const;

  EngineTables& tables_;
  /** For each kind, the least that a task needs for one of its slots. */
  std::vector<double> leastSize_;
  /** Whether `refine` has found that the two sizes differ. */
  bool hasShapes_ = false;
  /** A task takes a slot for each `unit_` that it needs of this kind; -1: each task takes one slot. */
  int bottleneck_ = -1;
  double unit_ = 0;
  std::vector<int32_t> competitors_;
  /** Valid until a demand is replaced, which no cycle does. */
  std::vector<const TaskRequest*> requests_;
};

}  // namespace mete
