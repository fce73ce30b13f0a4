/** Sorts candidates by their mixed ordinals. */
#include "core/visit_order.h"

#include <array>
#include <utility>

#include "core/inlining.h"
#include "core/mix32.h"

namespace mete {

namespace {

constexpr int DIGIT_BITS = 11;
constexpr uint32_t DIGIT_VALUES = 1U << DIGIT_BITS;
constexpr int DIGITS = 3;
/** Up to this number all agents are sorted at once; of more agents, about half this number. */
constexpr size_t FEW_AGENTS = 64;
/** `AgentBar.GPU` of opcodes.ts. */
constexpr int GPU_BAR = 1;
constexpr double KEYS = 4294967296.0;

}  // namespace

METE_FLATTEN void VisitOrder::start(const std::vector<int32_t>& candidates, const std::vector<int32_t>& others,
                                    const std::vector<Agent>& agents, uint32_t salt) {
  sorted_.clear();
  rest_.clear();
  last_.clear();
  at_ = 0;
  const size_t count = candidates.size() + others.size();
  rest_.reserve(count);
  const double limit = count <= FEW_AGENTS ? KEYS : FEW_AGENTS / 2 * KEYS / static_cast<double>(count);
  for (const std::vector<int32_t>* list : {&candidates, &others}) {
    for (const int32_t agent : *list) {
      const uint32_t key = mix32(agents[agent].ordinal ^ salt);
      const bool hasGpus = (agents[agent].bars & GPU_BAR) != 0;
      (hasGpus ? last_ : key < limit ? sorted_ : rest_).push_back({key, agent});
    }
  }
  insertionSort();
}

void VisitOrder::insertionSort() {
  for (size_t i = 1; i < sorted_.size(); i++) {
    const Entry entry = sorted_[i];
    size_t at = i;
    for (; at > 0 && sorted_[at - 1].key > entry.key; at--) sorted_[at] = sorted_[at - 1];
    sorted_[at] = entry;
  }
}

/** Sorts the rest by radix; it becomes the current part. */
void VisitOrder::sortRest() {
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
