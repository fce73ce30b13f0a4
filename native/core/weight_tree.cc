/** Searches the tree of sums, and falls back to the linear walk for positions near the border between two items. */
#include "core/weight_tree.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace mete {

namespace {

/** For up to this many items, `walk` is as fast as `search`, so no tree is built. */
constexpr size_t FEW_WEIGHTS = 16;

/** Twice the combined rounding error of `walk` and `search`, per item and relative to the sum. */
constexpr double MARGIN = 0x1p-50;

/** Below this sum, floating-point products lose precision, so `walk` is used. */
constexpr double MIN_SUM = 0x1p-900;

}  // namespace

WeightTree::WeightTree(std::vector<double> weights) : weights_(std::move(weights)), isDrawn_(weights_.size(), 0) {
  if (weights_.size() <= FEW_WEIGHTS) return;
  width_ = std::bit_ceil(weights_.size());
  sums_.assign(2 * width_, 0.0);
  sumAll();
}

void WeightTree::sumAll() {
  std::ranges::copy(weights_, sums_.begin() + static_cast<ptrdiff_t>(width_));
  for (size_t node = width_ - 1; node > 0; node--) sums_[node] = sums_[2 * node] + sums_[2 * node + 1];
}

int WeightTree::draw(double position) {
  if (drawn_.size() == weights_.size()) return -1;
  int item = width_ > 0 ? search(position) : -1;
  if (item < 0) item = walk(position);
  isDrawn_[item] = 1;
  drawn_.push_back(item);
  if (width_ > 0) setWeight(item, 0);
  return item;
}

void WeightTree::reset() {
  for (const int32_t item : drawn_) isDrawn_[item] = 0;
  if (width_ > 0) {
    if (drawn_.size() * FEW_WEIGHTS > weights_.size()) {
      sumAll();
    } else {
      for (const int32_t item : drawn_) setWeight(item, weights_[item]);
    }
  }
  drawn_.clear();
}

void WeightTree::setWeight(int item, double weight) {
  size_t node = width_ + static_cast<size_t>(item);
  sums_[node] = weight;
  for (node /= 2; node > 0; node /= 2) sums_[node] = sums_[2 * node] + sums_[2 * node + 1];
}

/**
 * The item at the position, or -1 if the position is so close to another item that rounding could change the result.
 */
int WeightTree::search(double position) const {
  const double sum = sums_[1];
  if (!(sum > MIN_SUM)) return -1;
  double rest = position * sum;
  size_t node = 1;
  while (node < width_) {
    node *= 2;
    // This avoids a branch, because the processor cannot predict the path down the tree.
    const double left = sums_[node];
    const bool isRight = rest >= left;
    rest -= isRight ? left : 0;
    node += isRight ? 1 : 0;
  }
  const double margin = static_cast<double>(weights_.size()) * MARGIN * sum;
  return rest > margin && sums_[node] - rest > margin ? static_cast<int>(node - width_) : -1;
}

int WeightTree::walk(double position) const {
  double sum = 0;
  for (size_t i = 0; i < weights_.size(); i++) {
    if (isDrawn_[i] == 0) sum += weights_[i];
  }
  double rest = position * sum;
  int last = -1;
  for (size_t i = 0; i < weights_.size(); i++) {
    if (isDrawn_[i] != 0) continue;
    last = static_cast<int>(i);
    rest -= weights_[i];
    if (rest < 0) break;
  }
  return last;
}

}  // namespace mete
