/**
 * The grants of one cycle, as `AllocationEngine.grants` in src/allocator/engine/engine.ts describes them. Twin of
 * src/allocator/engine/grants.ts.
 */
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/values.h"

namespace mete {

struct Grant {
  int32_t client;
  int32_t agent;
  /** The index of the grant's value among the values of the cycle, in the order of their first grants. */
  int32_t value;
  /** The position of the value in the output. */
  int32_t offset;
};

/** The caller reads each grant as this many integers. */
inline constexpr size_t GRANT_STRIDE = 4;
static_assert(sizeof(Grant) == GRANT_STRIDE * sizeof(int32_t));

class GrantList {
 public:
  explicit GrantList(ValueStore& values) : values_(values) {}

  std::vector<Grant> records;
  /**
   * The granted values, indexed by `Grant::value`. The list holds a reference to each, because most of them are
   * returned before the next cycle.
   */
  std::vector<Value> granted;

  size_t count() const { return records.size(); }

  void clear() {
    earlier_ += static_cast<double>(count());
    records.clear();
    tasks_.clear();
    outputLength_ = 0;

    for (size_t at = 0; at < granted.size(); at++) {
      prefetchAfter(at);
      values_.drop(granted[at]);
    }
    granted.clear();
  }

  /** `tasks` has the number of tasks for each request that the client has stated. */
  void add(int client, int agent, Value value, std::span<const double> tasks) {
    const double equalGrant = values_.mark(value) - earlier_;
    if (equalGrant >= 0 && tasks.empty()) {
      const Grant equal = records[static_cast<int32_t>(equalGrant)];
      return records.push_back({client, agent, equal.value, equal.offset});
    }

    if (tasks.empty()) values_.setMark(value, earlier_ + static_cast<double>(count()));
    records.push_back({client, agent, static_cast<int32_t>(granted.size()), static_cast<int32_t>(outputLength_)});
    granted.push_back(values_.keep(value).detach());

    tasks_.push_back(static_cast<double>(tasks.size()));
    for (const double count : tasks) tasks_.push_back(count);
    outputLength_ += 2 + values_.length(value) + tasks.size();
  }

  size_t outputLength() const { return outputLength_; }

  /** Writes the output of the cycle. It can take megabytes, so it goes from the values straight to the caller. */
  void writeOutput(double* out) const {
    const double* tasks = tasks_.data();
    for (size_t at = 0; at < granted.size(); at++) {
      prefetchAfter(at);
      if (at + VALUES_AHEAD / 2 < granted.size()) values_.prefetchLots(granted[at + VALUES_AHEAD / 2]);

      *out++ = static_cast<double>(values_.length(granted[at]));
      out = std::copy(values_.begin(granted[at]), values_.end(granted[at]), out);
      for (const double* end = tasks + 1 + static_cast<int32_t>(*tasks); tasks < end;) *out++ = *tasks++;
    }
  }

 private:
  static constexpr size_t VALUES_AHEAD = 16;

  /** Prefetches a value that comes later than `at`, for a loop that reads the values in order. */
  void prefetchAfter(size_t at) const {
    if (at + VALUES_AHEAD < granted.size()) values_.prefetchHead(granted[at + VALUES_AHEAD]);
  }

  ValueStore& values_;
  /** For each granted value, the number of its client's requests, then the number of tasks for each. */
  std::vector<double> tasks_;
  size_t outputLength_ = 0;
  /**
   * The number of grants in all earlier cycles. When a grant adds a value to `granted`, the value is marked with the
   * grant's number, counted over all cycles. So marks from earlier cycles need no clearing.
   */
  double earlier_ = 0;
};

}  // namespace mete
