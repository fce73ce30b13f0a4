/**
 * Collects the operands of `Op::RELEASE`, which has too many for one operation: resources that clients give back, such
 * as declined offers and ended tasks. Twin of src/allocator/engine/staged-returns.ts.
 *
 * Staging does not change the ledger. `finish` releases all returns or none, and adds the filters of declined ones. The
 * result is the same as if they were released one after the other.
 */
#pragma once

#include <cstddef>
#include <vector>

#include "core/ledger.h"
#include "core/values.h"
#include "core/visit.h"

namespace mete {

class StagedReturns {
 public:
  explicit StagedReturns(EngineTables& tables) : tables_(tables) {}

  int valueCount() const { return static_cast<int>(staged_.size()); }
  int count() const { return static_cast<int>(returns_.size()); }

  /** Stages a value. Returns and uses refer to it by its position. */
  void stageValue(ValueRef value) { staged_.push_back(value.detach()); }

  void stageReturn(int client, int agent, int position, bool isDeclined) {
    const Value offered = staged_[position];
    returns_.push_back({client, agent, offered, tables_.values.keep(offered).detach(), EMPTY, isDeclined});
  }

  /** Records that the client keeps a part of a staged return for a task. */
  void stageUse(int number, int position);

  /**
   * Releases the staged returns if all are valid. With `isCheck`, it only validates them. Writes the output of
   * `Op::RELEASE`.
   */
  void finish(bool isCheck);

 private:
  void addFilters();
  void prefetchRefusals(size_t at) const;
  void clear();

  EngineTables& tables_;
  std::vector<Value> staged_;
  std::vector<Return> returns_;
  int useCount_ = 0;
  /** The number of the first use that did not fit into its return; -1 if all fit. */
  int misfit_ = -1;
};

}  // namespace mete
