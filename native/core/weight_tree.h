/**
 * Draws weighted items without replacement, in logarithmic time. Twin of src/allocator/engine/weight-tree.ts, which
 * explains the algorithm.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace mete {

class WeightTree {
 public:
  explicit WeightTree(std::vector<double> weights);

  /**
   * Draws the item at `position`, which is a fraction from 0 to 1 of the remaining weight. Returns -1 if no item is
   * left.
   */
  int draw(double position);

  /** Puts all drawn items back. */
  void reset();

 private:
  void sumAll();
  void setWeight(int item, double weight);
  int search(double position) const;
  int walk(double position) const;

  std::vector<double> weights_;
  /** Node i has the children 2 i and 2 i + 1; item j is node `width_ + j`. Unused if there are few items. */
  size_t width_ = 0;
  std::vector<double> sums_;
  std::vector<uint8_t> isDrawn_;
  std::vector<int32_t> drawn_;
};

}  // namespace mete
