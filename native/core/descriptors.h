/**
 * Descriptors: the properties of resources except their amounts, by number. Twin of
 * src/allocator/engine/descriptors.ts.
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
  /** The thousandths in one copy of an indivisible resource; 1 for other resources. */
  double unit;
  /**
   * The first descriptor of the same resource. Two descriptors of one resource differ in details that only the caller
   * knows, such as where a volume is mounted. Their lots combine.
   */
  int32_t identity;
  int32_t kind;
  /** The role that the resource is reserved for; -1: none. */
  int32_t role;
  /** Bits of `LotFlag`; none for a plain resource. */
  uint8_t flags;
};

class DescriptorTable {
 public:
  /** The roles for which a resource was ever reserved. */
  std::unordered_set<int> reservedRoles;

  int size() const { return static_cast<int>(list_.size()); }

  /** `number` is a double, as in a packed lot. */
  const Descriptor& operator[](double number) const { return list_[static_cast<int32_t>(number)]; }

  /** The key orders the lots of a value, as words in a dictionary. A variant has that of its identity. */
  void add(const Descriptor descriptor, std::vector<double> key) {
    if (descriptor.role >= 0) reservedRoles.insert(descriptor.role);
    list_.push_back(descriptor);
    keys_.push_back(std::move(key));
  }

  /** Negative if the lots of `a` come before those of `b`, and 0 if they combine. */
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
