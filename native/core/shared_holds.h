/**
 * Copies of shared lots by sorter node. Twin of src/allocator/engine/shared-holds.ts.
 *
 * A shared persistent volume may be held in several copies, but counts once for the share of each sorter node, however
 * many clients below that node hold it. So each shared lot has a count of copies per node.
 *
 * Invariant: counts are positive and belong to existing nodes (`dropNode` removes those of a node).
 */
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "core/sorter_forest.h"

namespace mete {

class SharedHolds {
 public:
  explicit SharedHolds(SorterForest& forest) : forest_(forest) {}

  /**
   * Adds copies of a shared lot to a leaf and its ancestors; a negative number removes copies. A node's allocation
   * includes the lot's amount once, as long as the node has any copy. Ignores the leaf -1.
   */
  void change(int leaf, int agent, int descriptor, int kind, double amount, double copies);

  /**
   * Gives the node `to` the same copies as `from`. When a leaf becomes a parent, its virtual leaf gets its copies this
   * way.
   */
  void copyNode(int from, int to);

  void dropNode(int node);

 private:
  struct Hold {
    int32_t node;
    double copies;
  };
  using Holds = std::vector<Hold>;

  static Holds::iterator find(Holds& holds, int node);

  SorterForest& forest_;
  std::unordered_map<uint64_t, Holds> byLot_;
};

}  // namespace mete
