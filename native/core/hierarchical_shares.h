/**
 * Shares of dynamic hierarchical DRF (H-DRF, Bhattacharya et al., SoCC 2013) for the tree of roles. Twin of
 * src/allocator/engine/hierarchical-shares.ts, which explains the algorithm.
 *
 * Sums are computed on demand. Invariants: if `fresh` is 0 for a node, it is 0 for all its ancestors. The sum of a node
 * is up to date only if the sums of all its descendants are.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace mete {

class SorterForest;

class HierarchicalShares {
 public:
  /** The root of the role tree; its amounts are all allocated resources. */
  static constexpr int ROLES = 0;

  explicit HierarchicalShares(const SorterForest& forest);

  void reserve(int size);

  /** Whether the node is in the tree of roles. */
  bool has(int node) const { return nodes_[node].member; }

  void add(int node, int parent);
  void remove(int node, int parent);

  /** Invalidates the sum of a node. Returns false if it had been invalidated already. */
  bool invalidate(int node);
  /** Invalidates all sums after a change of totals. */
  void invalidateAll() { epoch_++; }

  /** Updates the set of exhausted kinds. Returns whether the set has changed. */
  bool updateSaturated();

  /** The weighted dominant share of a node of the role tree; exhausted kinds do not count. */
  double share(int node);

 private:
  struct Node {
    int32_t firstChild = -1;
    int32_t next = -1;
    int32_t previous = -1;
    bool member = false;
    bool blocked = false;
    /** The epoch in which the node's sum was computed; 0 if the sum was invalidated. */
    uint64_t fresh = 0;
  };

  size_t index(int node) const;
  bool isInternal(int node) const;
  /**
   * The amounts that count for a node: the sum of an internal node, which must be up to date, or the allocation of a
   * leaf.
   */
  const double* amountsOf(int node) const;
  double shareOf(int node) const;
  bool isBlocked(int node) const;
  void sum(int node);
  void addScaled(int node, int child, double factor);

  const SorterForest& forest_;
  std::vector<Node> nodes_;
  std::vector<double> sums_;
  std::vector<uint8_t> saturated_;
  /** Incremented to invalidate all sums. */
  uint64_t epoch_ = 1;
};

}  // namespace mete
