/** Sorts the first agents by insertion, and the rest by radix. */
#include "core/key_order.h"

#include <array>
#include <utility>

#include "core/inlining.h"

namespace mete {

namespace {

constexpr int DIGIT_BITS = 11;
constexpr uint32_t DIGIT_VALUES = 1U << DIGIT_BITS;
constexpr int DIGITS = 3;
/** Up to this many agents are all sorted at once. If there are more, the first sorted part has about half this many. */
constexpr size_t FEW_AGENTS = 64;
constexpr uint64_t KEYS = uint64_t{1} << 32;

}  // namespace

void KeyOrder::start(size_t count) {
  sorted_.clear();
  rest_.clear();
  rest_.reserve(count);
  at_ = 0;
  limit_ = count <= FEW_AGENTS ? KEYS : FEW_AGENTS / 2 * KEYS / count;
}

void KeyOrder::insert(Entry entry) {
  size_t at = sorted_.size();
  sorted_.push_back(entry);
  for (; at > 0 && sorted_[at - 1].key > entry.key; at--) sorted_[at] = sorted_[at - 1];
  sorted_[at] = entry;
}

/** Sorts the remaining agents with a radix sort, and makes them the part that `next` reads. */
METE_NOINLINE void KeyOrder::sortRest() {
  std::array<std::array<uint32_t, DIGIT_VALUES>, DIGITS> places{};
  for (const Entry& entry : rest_) {
    for (int pass = 0; pass < DIGITS; pass++) places[pass][(entry.key >> (pass * DIGIT_BITS)) & (DIGIT_VALUES - 1)]++;
  }
  sorted_.resize(rest_.size());
  for (int pass = 0; pass < DIGITS; pass++) {
    uint32_t sum = 0;
    for (uint32_t& place : places[pass]) {
      const uint32_t size = place;
      place = sum;
      sum += size;
    }
    for (const Entry& entry : rest_) {
      sorted_[places[pass][(entry.key >> (pass * DIGIT_BITS)) & (DIGIT_VALUES - 1)]++] = entry;
    }
    std::swap(sorted_, rest_);
  }
  std::swap(sorted_, rest_);
  rest_.clear();
  at_ = 0;
}

}  // namespace mete
