/**
 * Returns: resources that clients give back, such as declined offers and ended tasks. Twin of
 * src/allocator/engine/returns.ts.
 *
 * The caller stages any number of them, which changes nothing else. `finish` then releases all of them or none. The
 * result is that of releasing one after the other.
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

  /** Takes the reference of the value. Returns and uses name it by its position among the staged values. */
  void stageValue(Value value) { staged_.push_back(value); }

  void stageReturn(int client, int agent, int position, bool isDeclined) {
    const Value offered = staged_[position];
    returns_.push_back({client, agent, offered, tables_.values.keep(offered), EMPTY, isDeclined});
  }

  /** The client keeps a part of a staged return, for a task. */
  void stageUse(int number, int position);

  /** Releases the staged returns if all are valid, unless `isCheck`. Writes the output of `Op::RELEASE`. */
  void finish(bool isCheck);

 private:
  struct Return {
    int32_t client;
    int32_t agent;
    /** The staged value that the client must hold. */
    Value offered;
    /** What the uses leave of it, and what is therefore released. The return has a reference. */
    Value unused;
    /** During `finish`: the client's holding before this return. */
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
  /** The first use that did not fit; -1: none. */
  int misfit_ = -1;
};

}  // namespace mete
