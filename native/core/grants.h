/**
 * The grants of one cycle, as `AllocationEngine.grants` in src/allocator/engine/engine.ts describes them. Twin of
 * src/allocator/engine/grants.ts.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/output.h"
#include "core/values.h"

namespace mete {

struct Grant {
  int32_t client;
  int32_t agent;
  /** Numbers the values of a cycle from 0, in order of their first grants. */
  int32_t value;
  /** The position of the value in the output. */
  int32_t offset;
};

/** The caller reads a grant as so many integers. */
inline constexpr size_t GRANT_STRIDE = 4;
static_assert(sizeof(Grant) == GRANT_STRIDE * sizeof(int32_t));

class GrantList {
 public:
  GrantList(ValueStore& values, Output& output) : values_(values), output_(output) {}

  std::vector<Grant> records;
  /** The values by `Grant::value`. The list has a reference, since most are given back before the next cycle. */
  std::vector<Value> granted;

  size_t count() const { return records.size(); }

  void clear() {
    earlier_ += static_cast<double>(count());
    records.clear();
    output_.clear();

    for (size_t at = 0; at < granted.size(); at++) {
      prefetchAfter(at);
      values_.drop(granted[at]);
    }
    granted.clear();
  }

  /** Fetches a later value, for a caller that reads them in order. */
  void prefetchAfter(size_t at) const {
    if (at + VALUES_AHEAD < granted.size()) values_.prefetchHead(granted[at + VALUES_AHEAD]);
  }

  /** `tasks` has the number of tasks for each request that the client has stated. */
  void add(int client, int agent, Value value, std::span<const double> tasks) {
    const double equalGrant = values_.mark(value) - earlier_;
    if (equalGrant >= 0 && tasks.empty()) {
      const Grant equal = records[static_cast<int32_t>(equalGrant)];
      return records.push_back({client, agent, equal.value, equal.offset});
    }

    if (tasks.empty()) values_.setMark(value, earlier_ + static_cast<double>(count()));
    records.push_back(
        {client, agent, static_cast<int32_t>(granted.size()), static_cast<int32_t>(output_.numbers.size())});
    granted.push_back(values_.keep(value));

    output_.pushValue(value);
    output_.push(static_cast<double>(tasks.size()));
    for (const double count : tasks) output_.push(count);
  }

 private:
  static constexpr size_t VALUES_AHEAD = 16;

  ValueStore& values_;
  Output& output_;
  /** The grants of earlier cycles. A value's mark is the number, counted over all cycles, of the grant that wrote it.
   */
  double earlier_ = 0;
};

}  // namespace mete
