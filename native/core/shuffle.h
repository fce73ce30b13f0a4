/**
 * Weighted shuffle of the active leaves of a tree, as in Mesos' random sorter: each draw picks one of the remaining
 * leaves with probability proportional to the product of normalised weights on the leaf's path. Draws are lazy and
 * depend only on the salt. Twin of src/allocator/engine/shuffle.ts.
 */
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "core/sorter_forest.h"
#include "core/weight_tree.h"

namespace mete {

/** The shuffle of one tree. */
class Shuffle {
 public:
  /** `weights` has the weight of each of the `nodes`. `version` is the current version of the forest's structure. */
  Shuffle(uint64_t version, std::vector<int32_t> nodes, std::vector<double> weights);

  uint64_t version() const { return version_; }

  /** Restarts the shuffle with all leaves. */
  void start(uint32_t salt);

  /** The next leaf, or -1 when all are drawn. */
  int next();

 private:
  uint64_t version_;
  std::vector<int32_t> nodes_;
  WeightTree weights_;
  uint32_t salt_ = 0;
  uint32_t drawn_ = 0;
};

/** Keeps the shuffle of each root until the forest's structure changes. */
class Shuffles {
 public:
  /**
   * Starts a shuffle of the root's leaves. This ends any shuffle of the same root that is in progress.
   * REQUIRES: `root` exists.
   */
  Shuffle& start(SorterForest& forest, int root, uint32_t salt);

 private:
  std::vector<std::unique_ptr<Shuffle>> byRoot_;
};

}  // namespace mete
