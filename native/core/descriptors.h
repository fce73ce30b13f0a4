/**
 * The table of descriptors. A descriptor has all properties of a resource except its amount, and is identified by a
 * number. Twin of src/allocator/engine/descriptors.ts.
 */
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_set>
#include <utility>
#include <vector>

#include "core/inlining.h"

namespace mete {

struct Descriptor {
  /** For an indivisible resource, the amount of one copy in thousandths. For other resources, 1. */
  double unit;
  /**
   * The number of the first descriptor of the same resource. Descriptors with the same identity differ only in details
   * that the engine does not know, such as where a volume is mounted. Their lots are added up.
   */
  int32_t identity;
  int32_t kind;
  /** The role that the resource is reserved for; -1: none. */
  int32_t role;
  /** The bits of `LotFlag`; 0 for a plain resource. */
  uint8_t flags;
};

class DescriptorTable {
 public:
  /** The roles for which a resource was ever reserved. */
  std::unordered_set<int> reservedRoles;

  int size() const { return static_cast<int>(list_.size()); }

  /** The number is passed as a double, because packed lots store it that way. */
  const Descriptor& operator[](double number) const { return list_[static_cast<int32_t>(number)]; }

  /**
   * Adds a descriptor. The lots of a value are sorted by `key`, in lexicographic order. A further descriptor of a known
   * resource uses the key of the first one.
   */
  void add(const Descriptor descriptor, std::vector<double> key) {
    if (descriptor.role >= 0) reservedRoles.insert(descriptor.role);
    list_.push_back(descriptor);
    keys_.push_back(std::move(key));
  }

  /**
   * Compares two descriptors. The result is negative if lots of `a` come first, and 0 if both describe the same
   * resource.
   */
  int compare(double a, double b) const { return a == b ? 0 : compareKeys((*this)[a].identity, (*this)[b].identity); }

 private:
  METE_NOINLINE int compareKeys(int32_t a, int32_t b) const {
    if (a == b) return 0;

    const auto [left, right] = std::ranges::mismatch(keys_[a], keys_[b]);
    if (left == keys_[a].end()) return right == keys_[b].end() ? a - b : -1;
    return right == keys_[b].end() || *left > *right ? 1 : -1;
  }

  std::vector<Descriptor> list_;
  std::vector<std::vector<double>> keys_;
};

}  // namespace mete
