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

/**
 * The requests that must share an agent so that no slots are stranded. A kind is tight if some tasks would exhaust it
 * before the slots. A pair of requests can balance one tight kind.
 */
enum class Mix { NONE, PAIR, ALL };

/** The free slots of one agent. */
struct Space {
  /** The slots that the most demanding tasks could fill, and those that the least demanding ones could. */
  double atLeast = 0;
  double atMost = 0;
  Mix mix = Mix::NONE;
  /** Valid for a pair. */
  int tightKind = 0;
  double tightAmount = 0;
};

class Slots {
 public:
  explicit Slots(EngineTables& tables) : tables_(tables) {}

  /** The result of the last `read`. */
  Space space;
  /** For each kind, the most that a task needs for one of its slots. */
  std::vector<double> size;
  /** The slots of the largest task. */
  double mostPerTask = 1;
  /** The agents that `countFree` has counted. */
  std::vector<int32_t> pool;

  void begin(const std::vector<int32_t>& competitors);

  /** Counts the free slots that every competitor may use, until there are `enough`. */
  double countFree(double enough);

  /** Sizes the slots by the scarcest kind. */
  void refine();

  double perTask(const TaskRequest& request) const {
    return bottleneck_ < 0 ? 1 : needOf(request, bottleneck_) / unit_;
  }

  /** Measures an agent, without the lots that have one of the `ignored` flags. */
  const Space& read(int agent, int ignored = 0);

 private:
  void measure();
  int findBottleneck() const;
  bool isDeclined(int agent) const;
  bool readAmounts(int agent, int ignored);
  double fitting(const std::vector<double>& slot) const;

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
  /** What tasks can use of the agent that was read last. */
  std::vector<double> amounts_;
};

}  // namespace mete
