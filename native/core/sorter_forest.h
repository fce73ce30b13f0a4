/**
 * The sorters: a forest of nodes ordered by weighted dominant share. Tree 0 holds the roles, and each role has another
 * tree for its frameworks. Twin of src/allocator/engine/sorter-forest.ts.
 *
 * Siblings have a total order: by share, grants, label and node number. Each internal node keeps its active children in
 * an array ordered by the keys stored at the last refresh. A change only marks the child stale; the next refresh moves
 * the stale children, so a change costs O(log n) comparisons and one block move. A walk over the children that is in
 * progress still sees the old order.
 *
 * Invariants, after every operation:
 *   - an order lists exactly the nodes marked `ordered`, strictly sorted by their stored keys, which are never NaN; the
 *     key of an only child may be out of date, because a second child causes a complete sort;
 *   - the stale children of a parent are exactly its children marked `stale`;
 *   - only internal nodes have children; a parent exists as long as its children, so every chain of parents ends.
 */
#pragma once

#include <cassert>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "core/cache_aligned.h"
#include "core/hierarchical_shares.h"
#include "core/opcodes.h"
#include "core/prefetch.h"
#include "core/sibling_order.h"
#include "core/simd.h"

namespace mete {

class SorterForest {
 public:
  /** The maximum depth of a tree. It is limited because walks over a tree are recursive. */
  static constexpr int MAX_DEPTH = 1024;

  SorterForest(int kinds, bool incremental, bool hierarchical);

  SorterForest(const SorterForest&) = delete;
  SorterForest& operator=(const SorterForest&) = delete;

  const int kinds;
  const bool incremental;

  /** All node ids are below the capacity. */
  int capacity() const { return static_cast<int>(nodes_.size()); }

  bool exists(int node) const { return node >= 0 && node < capacity() && nodes_[node].state != NodeState::FREE; }

  bool isRoot(int node) const { return exists(node) && nodes_[node].parent < 0; }

  // The accessors below require that the node exists. `parent` and `state` also accept a node that was just removed.

  int parent(int node) const { return nodes_[node].parent; }
  /** The depth of a node; 0 for a root. */
  int depth(int node) const { return nodes_[node].depth; }
  uint8_t state(int node) const { return nodes_[node].state; }
  double weight(int node) const { return nodes_[node].weight; }
  double label(int node) const { return nodes_[node].label; }
  double grants(int node) const { return nodes_[node].grants; }
  /** The node's `kinds` allocated amounts. */
  const double* allocation(int node) const { return allocation_.data() + index(node); }
  /** The number of a node's children, whether active or not. */
  int childrenOf(int node) const { return families_[node].size; }

  double total(int kind) const { return totals_[kind]; }
  bool isUnfair(int kind) const { return unfairKinds_[kind] != 0; }

  uint64_t sorts() const { return sorts_; }
  /** Incremented when nodes, states, weights or labels change. Shuffles then collect their leaves again. */
  uint64_t structureVersion() const { return structureVersion_; }

  void setTotals(const double* totals);
  void setUnfairKinds(const double* flags);

  /** REQUIRES: `node` does not exist; `parent` is -1 or exists and is internal. */
  void addNode(int node, int parent, double label, uint8_t state, double weight);
  /** REQUIRES: `node` exists and has no children. */
  void removeNode(int node);
  /** REQUIRES: a node with children stays internal. */
  void setState(int node, uint8_t state);
  void setWeight(int node, double weight);
  void setLabel(int node, double label);
  /** Sets the past use, which is added to the dominant share. REQUIRES: `usage` >= 0. */
  void setUsage(int node, double usage);

  /** Prefetches what `adjust` changes. Ignores the node -1. */
  void prefetchNode(int node) const {
    if (node < 0) return;
    prefetch(&nodes_[node].grants);
    prefetch(allocation(node));
  }

  /** Adds amounts and grants to a node and its ancestors. Ignores the node -1. */
  void allocate(int leaf, const double* vector, double grants) {
    for (int node = leaf; node >= 0; node = nodes_[node].parent) adjust(node, vector, grants);
  }
  /** Adds amounts and grants to one node, not to its ancestors. */
  void adjust(int node, const double* vector, double grants) {
    addAmounts(allocation_.data() + index(node), vector, kinds);
    Node& n = nodes_[node];
    n.grants += grants;
    if (n.parent >= 0 && (!n.stale || hierarchy_ != nullptr)) touch(node);
  }
  /** Copies the amounts and grants of one node to another. */
  void copy(int from, int to);
  /** Adds an amount of one kind to a node, but not to its ancestors. */
  void addAmount(int node, int kind, double amount);

  /**
   * Under H-DRF, invalidates all shares if the set of exhausted kinds has changed. It must not be called during a walk,
   * whose order must not change.
   */
  void checkSaturation() {
    if (hierarchy_ != nullptr && hierarchy_->updateSaturated()) totalsVersion_++;
  }

  /** Computes the node's weighted dominant share. The stored key may differ, because only a refresh updates it. */
  double currentShare(int node) const;

  /**
   * Refreshes the parent's order, and returns its active children. They are valid until the next refresh.
   * REQUIRES: no walk over this parent's children is in progress.
   */
  std::span<const int32_t> children(int parent) {
    refresh(parent);
    return std::as_const(families_[parent].order).nodes();
  }

  /** Whether `a` comes before `b`, according to their stored keys. */
  bool before(int a, int b) const { return precedes(a, keys_[a], b, keys_[b]); }

  /** The position of a child in its parent's order. */
  size_t placeOf(int parent, int node) const { return placeOf(families_[parent].order, node); }

  /** Appends the active leaves below `root` in order. */
  void listLeaves(int root, std::vector<int32_t>& out);

 private:
  struct Node {
    double weight = 0;
    double label = 0;
    double usage = 0;
    double grants = 0;
    int32_t parent = -1;
    int32_t depth = 0;
    uint8_t state = NodeState::FREE;
    bool ordered = false;
    bool stale = false;
  };

  /** The sort key of a node at the last refresh. */
  struct Key {
    double share = 0;
    double grants = 0;
    double label = 0;
  };

  /** A parent's children. */
  struct Family {
    SiblingOrder order;
    std::vector<int32_t> stale;
    uint64_t sortedAtTotals = 0;
    int32_t size = 0;
    /** The number of children that are not leaves. */
    int32_t internal = 0;
  };

  /** An entry of the radix sort: a node, and its level, which is its share reduced to 24 bits. */
  struct SortEntry {
    uint32_t level;
    int32_t node;
  };

  size_t index(int node) const { return static_cast<size_t>(node) * static_cast<size_t>(kinds); }

  void reserve(int node);
  void totalsChanged();
  void countInternal(int node, int sign);

  /** Marks a node whose key or state may have changed since the last refresh of its parent. */
  void touch(int node) {
    markStale(node);
    if (hierarchy_ != nullptr) invalidateAncestors(node);
  }

  void markStale(int node) {
    Node& n = nodes_[node];
    if (n.stale) return;
    n.stale = true;
    families_[n.parent].stale.push_back(node);
  }

  /**
   * Invalidates the shares of the node's ancestors under H-DRF, where a node's share depends on all its descendants.
   */
  void invalidateAncestors(int node);

  void rekey(int node) {
    const Node& n = nodes_[node];
    keys_[node] = {currentShare(node), n.grants, n.label};
  }

  /** Whether `a` with the key `x` comes before `b` with the key `y`; computed without branches. */
  static bool precedes(int a, const Key& x, int b, const Key& y) {
    const bool byLabel = (x.label < y.label) | ((x.label == y.label) & (a < b));
    const bool byGrants = (x.grants < y.grants) | ((x.grants == y.grants) & byLabel);
    return (x.share < y.share) | ((x.share == y.share) & byGrants);
  }

  /** Like `before`, but with branches. This is faster if the processor can predict the result. */
  bool isUsuallyBefore(int a, int b) const {
    const Key& x = keys_[a];
    const Key& y = keys_[b];
    return std::tie(x.share, x.grants, x.label, a) < std::tie(y.share, y.grants, y.label, b);
  }

  /** Index of the first of `order[low, high)` that does not come before `node`; `high` if all do. */
  size_t lowerBound(const SiblingOrder& order, size_t low, size_t high, int node) const;
  /** The position of a child in its parent's order. */
  size_t placeOf(const SiblingOrder& order, int node) const;

  void takeOut(int parent, int node);
  void putIn(int parent, int node);
  void reposition(int parent, int node);
  void repositionAmongFew(std::span<int32_t> order, int node);

  void refresh(int parent) {
    if (parent == HierarchicalShares::ROLES) checkSaturation();
    const Family& family = families_[parent];
    if (family.sortedAtTotals == totalsVersion_ && family.stale.empty() && incremental) return;
    refreshStale(parent);
  }
  void refreshStale(int parent);
  /** Whether the parent has one ordered child, and nothing but that child's key has changed. */
  bool isOnlyChild(const Family& family) const {
    if (family.order.size() != 1 || family.stale.size() != 1 || hierarchy_ != nullptr) return false;
    const int node = family.order[0];
    return family.stale[0] == node && nodes_[node].state != NodeState::INACTIVE;
  }
  void resort(int parent);
  void sortOrder(std::span<int32_t> order);
  void radixSort(std::span<int32_t> order);
  void sortEqualLevels(std::span<int32_t> order);

  std::vector<Node> nodes_;
  std::vector<Key> keys_;
  AlignedVector<double> allocation_;
  std::vector<Family> families_;
  std::vector<double> totals_;
  std::vector<uint8_t> unfairKinds_;
  /** For each kind its total, or infinity if it does not count for shares. */
  std::vector<double> divisors_;
  std::vector<SortEntry> entries_;
  std::vector<SortEntry> otherEntries_;
  /** Computes the shares in the tree of roles if that tree is ordered by H-DRF; otherwise null. */
  const std::unique_ptr<HierarchicalShares> hierarchy_;
  uint64_t totalsVersion_ = 1;
  uint64_t structureVersion_ = 0;
  uint64_t sorts_ = 0;
};

}  // namespace mete
