/** Computes the weights of leaves, and draws leaves. */
#include "core/shuffle.h"

#include <algorithm>
#include <utility>

#include "core/inlining.h"
#include "core/mix32.h"

namespace mete {

namespace {

bool hasActiveLeaf(SorterForest& forest, int node) {
  if (forest.state(node) != NodeState::INTERNAL) return forest.state(node) == NodeState::ACTIVE;
  for (const int32_t child : forest.children(node)) {
    if (hasActiveLeaf(forest, child)) return true;
  }
  return false;
}

/** Lists the active leaves below `parent` with their weights. `relative` is the parent's part of the total weight. */
void collect(SorterForest& forest, int parent, double relative, std::vector<int32_t>& nodes,
             std::vector<double>& weights) {
  std::vector<int32_t> active;
  for (const int32_t node : forest.children(parent)) {
    if (hasActiveLeaf(forest, node)) active.push_back(node);
  }
  std::sort(active.begin(), active.end(), [&forest](int32_t a, int32_t b) {
    return forest.label(a) != forest.label(b) ? forest.label(a) < forest.label(b) : a < b;
  });
  double sum = 0;
  for (const int32_t node : active) sum += forest.weight(node);
  for (const int32_t node : active) {
    const double weight = relative * (forest.weight(node) / sum);
    if (forest.state(node) == NodeState::INTERNAL) {
      collect(forest, node, weight, nodes, weights);
    } else {
      nodes.push_back(node);
      weights.push_back(weight);
    }
  }
}

}  // namespace

Shuffle::Shuffle(uint64_t version, std::vector<int32_t> nodes, std::vector<double> weights)
    : version_(version), nodes_(std::move(nodes)), weights_(std::move(weights)) {}

void Shuffle::start(uint32_t salt) {
  if (drawn_ > 0) weights_.reset();
  salt_ = salt;
  drawn_ = 0;
}

METE_NOINLINE int Shuffle::next() {
  if (drawn_ == nodes_.size()) return -1;
  const uint32_t draw = drawn_++;
  // A single leaf needs no random number. This case is common, because most roles have one framework.
  return nodes_[nodes_.size() == 1 ? 0 : weights_.draw(uniform(salt_, draw))];
}

Shuffle& Shuffles::start(SorterForest& forest, int root, uint32_t salt) {
  if (static_cast<size_t>(root) >= byRoot_.size()) byRoot_.resize(static_cast<size_t>(forest.capacity()));
  std::unique_ptr<Shuffle>& shuffle = byRoot_[root];
  if (shuffle == nullptr || shuffle->version() != forest.structureVersion()) {
    std::vector<int32_t> nodes;
    std::vector<double> weights;
    collect(forest, root, 1, nodes, weights);
    shuffle = std::make_unique<Shuffle>(forest.structureVersion(), std::move(nodes), std::move(weights));
  }
  shuffle->start(salt);
  return *shuffle;
}

}  // namespace mete
