/**
 * Returns: resources that clients give back, such as declined offers and ended tasks. Twin of
 * src/allocator/engine/returns.ts.
 *
 * The caller first stages any number of returns, which does not change the ledger. `finish` then releases all of them
 * or none. The result is the same as if they were released one after the other.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/values.h"
#include "core/visit.h"

namespace mete {

class Returns {
 public:
  explicit Returns(EngineTables& tables) : tables_(tables) {}

  int valueCount() const { return static_cast<int>(staged_.size()); }
  int count() const { return static_cast<int>(returns_.size()); }

  /**
   * Stages a value, and takes over the caller's reference to it. Returns and uses refer to the value by its position.
   */
  void stageValue(Value value) { staged_.push_back(value); }

  void stageReturn(int client, int agent, int position, bool isDeclined) {
    const Value offered = staged_[position];
    returns_.push_back({client, agent, offered, tables_.values.keep(offered), EMPTY, isDeclined});
  }

  /** Records that the client keeps a part of a staged return for a task. */
  void stageUse(int number, int position);

  /**
   * Releases the staged returns if all are valid. With `isCheck`, it only validates them. Writes the output of
   * `Op::RELEASE`.
   */
  void finish(bool isCheck);

 private:
  struct Return {
    int32_t client;
    int32_t agent;
    /** The staged value that the client returns. The client must hold all of it. */
    Value offered;
    /**
     * The part of the value that the client does not keep for tasks. Only this part is released. The return holds a
     * reference to it.
     */
    Value unused;
    /** The client's holding before this return was subtracted. It is set only during `finish`. */
    Value heldBefore;
    /** Whether the client declines the unused part. */
    bool isDeclined;
  };

  void prefetchLists(const Return& one) const;
  void prefetchEntries(const Return& one) const;
  void prefetchValues(const Return& one) const;
  void prefetchClients(const Return& one) const;
  void prefetchAhead(size_t at) const;
  size_t subtractAll();
  void releaseAll();
  bool subtract(Return& one);
  void restore(const Return& one);
  int release(const Return& one);
  void clear();

  EngineTables& tables_;
  std::vector<Value> staged_;
  std::vector<Return> returns_;
  int useCount_ = 0;
  /** The number of the first use that did not fit into its return; -1 if all fit. */
  int misfit_ = -1;
};

}  // namespace mete
