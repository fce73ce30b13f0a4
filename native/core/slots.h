/**
 * Measures the tasks of competing clients and the free resources of agents in one unit, the slot. Twin of
 * src/allocator/engine/slots.ts.
 *
 * At first, a slot is large enough for any one task. `refine` then makes slots smaller, so that a large task takes
 * several.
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

  /** The size of a slot: for each kind, the largest amount that any task needs per slot. */
  std::vector<double> size;
  /** The number of slots that the largest task takes. */
  double mostPerTask = 1;
  /** The agents on which `countFree` has found free slots. */
  std::vector<int32_t> countedAgents;

  void begin(const std::vector<int32_t>& competitors);

  /** Counts the free slots that every competitor may use. It stops when it has found `enough`. */
  double countFree(double enough);

  /**
   * Resizes the slots by the scarcest kind. Returns the free slots of the `countedAgents`, without the agents for which
   * `needsMix` is true.
   */
  double refine();

  double perTask(const TaskRequest& request) const {
    return bottleneck_ < 0 ? 1 : needOf(request, bottleneck_) / unit_;
  }

  /** The number of free slots on an agent, including those in reserved resources. */
  double on(int agent) const { return fitting(agent, size, 0); }

  /** The number of slots that the tasks with the smallest needs could fill on an agent. */
  double atMostOn(int agent) const { return fitting(agent, leastSize_, 0); }

  /**
   * Whether the agent needs a mix of tasks: those of one request alone could use up a kind, and leave slots unused that
   * other tasks could fill.
   */
  bool needsMix(int agent) const { return hasShapes_ && on(agent) < atMostOn(agent); }

 private:
  void measure();
  int findBottleneck() const;
  bool isDeclined(int agent) const;
  double fitting(int agent, const std::vector<double>& slot, int ignored) const;

  EngineTables& tables_;
  /** For each kind, the smallest amount that any task needs per slot. */
  std::vector<double> leastSize_;
  /**
   * Whether the tasks need the kinds in different proportions, so that the largest and the smallest size of a slot
   * differ. `refine` sets it.
   */
  bool hasShapes_ = false;
  /**
   * The kind that defines the slots: a task takes one slot for each `unit_` that it needs of this kind. If it is -1,
   * each task takes one slot.
   */
  int bottleneck_ = -1;
  double unit_ = 0;
  std::vector<int32_t> competitors_;
  /** These pointers are valid until a demand is replaced, which never happens during a cycle. */
  std::vector<const TaskRequest*> requests_;
};

}  // namespace mete
