/** Nodes, their shares, and the order of siblings. */
#include "core/sorter_forest.h"

#include <algorithm>
#include <array>
#include <bit>
#include <limits>
#include <numeric>

#include "core/inlining.h"

namespace mete {

namespace {

/** Once at most this many siblings remain, the binary search stops and compares them one by one. */
constexpr size_t FEW_SIBLINGS = 4;

/** Orders of up to SMALL nodes use insertion sort, up to MEDIUM std::sort, larger ones radix sort. */
constexpr size_t SMALL = 16;
constexpr size_t MEDIUM = 128;

/** The divisor of a kind that does not count for shares. Dividing by it gives 0. */
constexpr double NO_SHARE = std::numeric_limits<double>::infinity();

constexpr int RADIX_BITS = 8;
constexpr uint64_t BUCKETS = 1U << RADIX_BITS;
constexpr int PASSES = 3;

}  // namespace

SorterForest::SorterForest(int kinds, bool incremental, bool hierarchical)
    : kinds(kinds),
      incremental(incremental),
      totals_(kinds, 0.0),
      unfairKinds_(kinds, 0),
      divisors_(kinds, NO_SHARE),
      hierarchy_(hierarchical ? std::make_unique<HierarchicalShares>(*this) : nullptr) {}

void SorterForest::reserve(int node) {
  const int old = capacity();
  if (node < old) return;
  const int size = std::max({16, old * 2, node + 1});
  keys_.resize(size);
  allocation_.resize(static_cast<size_t>(size) * kinds);
  families_.resize(size);
  nodes_.resize(size);
  if (hierarchy_ != nullptr) hierarchy_->reserve(size);
}

void SorterForest::setTotals(const double* totals) {
  std::copy_n(totals, kinds, totals_.begin());
  totalsChanged();
}

void SorterForest::setUnfairKinds(const double* flags) {
  for (int k = 0; k < kinds; k++) unfairKinds_[k] = flags[k] == 0 ? 0 : 1;
  totalsChanged();
}

void SorterForest::totalsChanged() {
  totalsVersion_++;
  if (hierarchy_ != nullptr) hierarchy_->invalidateAll();
  for (int k = 0; k < kinds; k++) divisors_[k] = totals_[k] > 0 && unfairKinds_[k] == 0 ? totals_[k] : NO_SHARE;
}

void SorterForest::addNode(int node, int parent, double label, uint8_t state, double weight) {
  reserve(node);
  Node fresh;
  fresh.parent = parent;
  fresh.depth = parent < 0 ? 0 : nodes_[parent].depth + 1;
  fresh.state = state;
  fresh.weight = weight;
  fresh.label = label;
  nodes_[node] = fresh;
  keys_[node] = {0, 0, label};
  std::fill_n(allocation_.begin() + static_cast<ptrdiff_t>(index(node)), kinds, 0.0);
  families_[node] = Family();
  if (hierarchy_ != nullptr) hierarchy_->add(node, parent);
  structureVersion_++;
  if (parent < 0) return;
  families_[parent].size++;
  countInternal(node, 1);
  touch(node);
}

void SorterForest::countInternal(int node, int sign) {
  const Node& n = nodes_[node];
  if (n.parent >= 0 && n.state == NodeState::INTERNAL) families_[n.parent].internal += sign;
}

void SorterForest::removeNode(int node) {
  Node& n = nodes_[node];
  if (n.parent >= 0) {
    families_[n.parent].size--;
    countInternal(node, -1);
    if (hierarchy_ != nullptr) invalidateAncestors(node);
    if (n.ordered) takeOut(n.parent, node);
    if (n.stale) {
      std::vector<int32_t>& list = families_[n.parent].stale;
      list.erase(std::find(list.begin(), list.end(), node));
      n.stale = false;
    }
  }
  if (hierarchy_ != nullptr) hierarchy_->remove(node, n.parent);
  structureVersion_++;
  n.state = NodeState::FREE;
  families_[node] = Family();
}

void SorterForest::setState(int node, uint8_t state) {
  Node& n = nodes_[node];
  if (n.state == state) return;
  countInternal(node, -1);
  n.state = state;
  countInternal(node, 1);
  structureVersion_++;
  if (n.parent >= 0) touch(node);
}

void SorterForest::setWeight(int node, double weight) {
  nodes_[node].weight = weight;
  structureVersion_++;
  if (nodes_[node].parent >= 0) touch(node);
}

void SorterForest::setLabel(int node, double label) {
  nodes_[node].label = label;
  structureVersion_++;
  if (nodes_[node].parent >= 0) touch(node);
}

void SorterForest::setUsage(int node, double usage) {
  nodes_[node].usage = usage;
  if (nodes_[node].parent >= 0) touch(node);
}

void SorterForest::copy(int from, int to) {
  std::copy_n(allocation_.begin() + static_cast<ptrdiff_t>(index(from)), kinds,
              allocation_.begin() + static_cast<ptrdiff_t>(index(to)));
  nodes_[to].grants = nodes_[from].grants;
  if (nodes_[to].parent >= 0) touch(to);
}

void SorterForest::addAmount(int node, int kind, double amount) {
  allocation_[index(node) + kind] += amount;
  if (nodes_[node].parent >= 0) touch(node);
}

METE_NOINLINE void SorterForest::invalidateAncestors(int node) {
  if (!hierarchy_->has(node)) return;
  for (int above = nodes_[node].parent; above >= 0 && hierarchy_->invalidate(above); above = nodes_[above].parent) {
    if (nodes_[above].parent >= 0) markStale(above);
  }
}

double SorterForest::currentShare(int node) const {
  if (hierarchy_ != nullptr && hierarchy_->has(node)) return hierarchy_->share(node);
  const Node& n = nodes_[node];
  const double share = largestRatio(allocation(node), divisors_.data(), kinds) + n.usage;
  return n.weight == 1 ? share : share / n.weight;
}

METE_NOINLINE size_t SorterForest::lowerBound(const SiblingOrder& order, size_t low, size_t high, int node) const {
  // A binary search without branches, since the comparisons are unpredictable.
  const Key key = keys_[node];
  size_t count = high - low;
  while (count > FEW_SIBLINGS) {
    const size_t half = count / 2;
    const bool isBefore = precedes(order[low + half], keys_[order[low + half]], node, key);
    low = isBefore ? low + half + 1 : low;
    count = isBefore ? count - half - 1 : half;
  }

  // The remaining comparisons are independent of each other, so the processor can run them in parallel.
  size_t earlier = 0;
  for (size_t at = low; at < low + count; at++) earlier += precedes(order[at], keys_[order[at]], node, key) ? 1 : 0;
  return low + earlier;
}

size_t SorterForest::placeOf(const SiblingOrder& order, int node) const {
  // After a grant the node is usually the first one.
  const size_t at = order[0] == node ? 0 : lowerBound(order, 0, order.size(), node);
  assert(at < order.size() && order[at] == node);
  return at;
}

METE_NOINLINE void SorterForest::takeOut(int parent, int node) {
  SiblingOrder& order = families_[parent].order;
  order.erase(placeOf(order, node));
  nodes_[node].ordered = false;
}

METE_NOINLINE void SorterForest::putIn(int parent, int node) {
  SiblingOrder& order = families_[parent].order;
  order.insert(lowerBound(order, 0, order.size(), node), node);
  nodes_[node].ordered = true;
}

/** Works like `reposition`, by a step of insertion sort. Among few siblings, that is faster than a search. */
void SorterForest::repositionAmongFew(std::span<int32_t> order, int node) {
  auto at = std::ranges::find(order, node);
  rekey(node);
  for (; at + 1 != order.end() && isUsuallyBefore(at[1], node); ++at) *at = at[1];
  for (; at != order.begin() && isUsuallyBefore(node, at[-1]); --at) *at = at[-1];
  *at = node;
}

/** Moves a child to the position of its new key. */
void SorterForest::reposition(int parent, int node) {
  SiblingOrder& order = families_[parent].order;
  const size_t length = order.size();
  if (length <= SMALL) return repositionAmongFew(order.nodes(), node);

  const size_t from = placeOf(order, node);
  rekey(node);
  if (from + 1 < length && isUsuallyBefore(order[length - 1], node)) {
    // A node often moves to the last position, for example when equal frameworks are offered equal agents in turn.
    order.moveToEnd(from);
  } else if (from + 1 < length && before(order[from + 1], node)) {
    order.move(from, lowerBound(order, from + 1, length, node) - 1);
  } else {
    order.move(from, lowerBound(order, 0, from, node));
  }
}

/** Updates the order of a parent's children. REQUIRES: no walk over this parent's children is in progress. */
void SorterForest::refreshStale(int parent) {
  Family& family = families_[parent];
  if (isOnlyChild(family)) {
    // An only child needs no sorting; usually it is the single role of a cluster after a grant. Its key may stay out of
    // date, because a second child causes a complete sort.
    sorts_++;
    nodes_[family.stale[0]].stale = false;
    family.stale.clear();
    family.sortedAtTotals = totalsVersion_;
    return;
  }
  if (family.sortedAtTotals != totalsVersion_ || !incremental || family.stale.size() * 8 > family.order.size()) {
    resort(parent);
    return;
  }
  for (const int32_t node : family.stale) {
    Node& n = nodes_[node];
    n.stale = false;
    const bool listed = n.state != NodeState::INACTIVE;
    if (n.ordered && listed) {
      reposition(parent, node);
    } else if (n.ordered) {
      takeOut(parent, node);
    } else if (listed) {
      rekey(node);
      putIn(parent, node);
    }
  }
  family.stale.clear();
}

/** Recomputes every key of a parent's children and sorts them. */
METE_NOINLINE void SorterForest::resort(int parent) {
  sorts_++;
  Family& family = families_[parent];
  SiblingOrder& order = family.order;
  size_t length = 0;
  for (const int32_t node : order.nodes()) {
    if (nodes_[node].state == NodeState::INACTIVE) {
      nodes_[node].ordered = false;
    } else {
      order.nodes()[length++] = node;
    }
  }
  order.truncate(length);
  for (const int32_t node : family.stale) {
    Node& n = nodes_[node];
    n.stale = false;
    if (n.ordered || n.state == NodeState::INACTIVE) continue;
    n.ordered = true;
    order.append(node);
  }
  family.stale.clear();
  family.sortedAtTotals = totalsVersion_;
  for (const int32_t node : order.nodes()) rekey(node);
  sortOrder(order.nodes());
}

/** Sorts nodes by their stored keys. The order is total, so all algorithms have the same result. */
void SorterForest::sortOrder(std::span<int32_t> order) {
  const auto inOrder = [this](int32_t a, int32_t b) { return before(a, b); };
  const auto sorted = std::is_sorted_until(order.begin(), order.end(), inOrder);
  if (sorted == order.end()) return;
  if (order.size() <= SMALL) {
    for (auto next = sorted; next != order.end(); ++next) {
      std::rotate(std::upper_bound(order.begin(), next, *next, inOrder), next, next + 1);
    }
  } else if (order.size() <= MEDIUM) {
    std::sort(order.begin(), order.end(), inOrder);
  } else {
    radixSort(order);
    sortEqualLevels(order);
  }
}

/**
 * Sorts the nodes by level, starting with the least significant digit. A node's level is the leading bits of the
 * difference between the bits of its share and those of the lowest share above 0. The bits of shares sort like the
 * shares themselves, because no share is negative.
 */
void SorterForest::radixSort(std::span<int32_t> order) {
  const auto bitsOf = [this](int32_t node) { return std::bit_cast<uint64_t>(keys_[node].share); };
  uint64_t lowest = std::numeric_limits<uint64_t>::max();
  uint64_t highest = 0;
  for (const int32_t node : order) {
    if (bitsOf(node) > 0) lowest = std::min(lowest, bitsOf(node));
    highest = std::max(highest, bitsOf(node));
  }
  // Keep one bit spare, so that the share 0 has a level of its own.
  const int dropped = std::max(0, static_cast<int>(std::bit_width(highest - lowest)) + 1 - PASSES * RADIX_BITS);

  std::array<std::array<uint32_t, BUCKETS>, PASSES> places{};
  entries_.resize(order.size());
  otherEntries_.resize(order.size());
  for (size_t i = 0; i < order.size(); i++) {
    const uint64_t bits = bitsOf(order[i]);
    const uint32_t level = bits == 0 ? 0 : static_cast<uint32_t>((bits - lowest) >> dropped) + 1;
    entries_[i] = {level, order[i]};
    for (int pass = 0; pass < PASSES; pass++) places[pass][(level >> (pass * RADIX_BITS)) % BUCKETS]++;
  }

  for (int pass = 0; pass < PASSES; pass++) {
    const int shift = pass * RADIX_BITS;
    std::array<uint32_t, BUCKETS>& place = places[pass];
    if (place[(entries_[0].level >> shift) % BUCKETS] == entries_.size()) continue;
    std::exclusive_scan(place.begin(), place.end(), place.begin(), 0U);
    for (const SortEntry& entry : entries_) otherEntries_[place[(entry.level >> shift) % BUCKETS]++] = entry;
    entries_.swap(otherEntries_);
  }
  for (size_t i = 0; i < order.size(); i++) order[i] = entries_[i].node;
}

/** Sorts each run of nodes with equal levels by their full keys. REQUIRES: `radixSort` was called. */
void SorterForest::sortEqualLevels(std::span<int32_t> order) {
  // The shares in a run are mostly equal, so the processor can predict the first comparisons.
  const auto inOrder = [this](int32_t a, int32_t b) { return isUsuallyBefore(a, b); };
  for (size_t begin = 0, end = 0; begin < order.size(); begin = end) {
    while (end < order.size() && entries_[end].level == entries_[begin].level) end++;
    const std::span<int32_t> run = order.subspan(begin, end - begin);
    if (!std::ranges::is_sorted(run, inOrder)) std::ranges::sort(run, inOrder);
  }
}

void SorterForest::listLeaves(int root, std::vector<int32_t>& out) {
  const std::span<const int32_t> order = children(root);
  if (families_[root].internal == 0) {
    out.insert(out.end(), order.begin(), order.end());
    return;
  }

  for (const int32_t node : order) {
    if (nodes_[node].state == NodeState::ACTIVE) {
      out.push_back(node);
    } else {
      listLeaves(node, out);
    }
  }
}

}  // namespace mete
