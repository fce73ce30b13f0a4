/**
 * Collects the operands of `Op::RELEASE`, which has too many for one operation: resources that clients give back, such
 * as declined offers and ended tasks. Twin of src/allocator/engine/staged-returns.ts.
 *
 * Staging does not change the ledger. `finish` releases all returns or none, and adds the filters of declined ones. The
 * result is the same as if they were released one after the other.
 */
#pragma once

#include <cstddef>
#include <cstdint>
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
  void stageValue(ValueRef value) {
    staged_.push_back(value.get());
    owned_.push_back(value.detach());
  }

  /** Stages a value of the last cycle. It is only borrowed, because counting a reference would miss the cache. */
  void stageGranted(Value value) { staged_.push_back(value); }

  /** Keeps the borrowed values alive. Call it before each cycle. */
  void keepAll() {
    for (const Value value : staged_) owned_.push_back(tables_.values.keep(value).detach());
  }

  void stageReturn(int client, int agent, int position, bool isDeclined) {
    const Value offered = staged_[position];
    returns_.push_back({client, agent, offered, offered, EMPTY, EMPTY, isDeclined});
  }

  /** Records that the client keeps a part of a staged return for a task. */
  void stageUse(int number, int position) { uses_.push_back({number, staged_[position]}); }

  /**
   * Releases the staged returns if all are valid. With `isCheck`, it only validates them. Writes the output of
   * `Op::RELEASE`.
   */
  void finish(bool isCheck);

 private:
  struct Use {
    int32_t number;
    Value value;
  };

  int subtractUses();
  void addFilter(size_t at);
  void prefetchRefusals(size_t at) const;
  void clear();

  EngineTables& tables_;
  std::vector<Value> staged_;
  /** The references that `finish` drops. */
  std::vector<Value> owned_;
  std::vector<Return> returns_;
  std::vector<Use> uses_;
};

}  // namespace mete
