/**
 * The ledger: moves resources between an agent and its clients. Twin of src/allocator/engine/ledger.ts.
 *
 * Each public function keeps these invariants:
 *
 * 1. What is free on an agent is its total minus all its holdings. Shared lots stay free while they are held.
 * 2. The agent table offers all that is free, except what the caller withholds.
 * 3. Sorters and quota count each holding of a client. No holding is empty, and its client exists.
 * 4. An agent is overcommitted if its total does not contain all its holdings, for example after the agent has shrunk.
 */
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <unordered_map>
#include <vector>

#include "core/agent_set.h"
#include "core/agent_table.h"
#include "core/holdings.h"
#include "core/role_table.h"
#include "core/shared_holds.h"
#include "core/sorter_forest.h"
#include "core/values.h"

namespace mete {

/** Resources that a client gives back on an agent. */
struct Return {
  int32_t client;
  int32_t agent;
  /** The client must hold all of this value. */
  Value offered;
  /** The part of `offered` that becomes free. The ledger may replace it by an equal value. */
  Value unused;
  /** The only counted reference: to `unused`, if uses have made that value. The ledger ignores this. */
  Value rest;
  /** Scratch space of the ledger: the client's holding before this return. */
  Value heldBefore;
  /** Whether the client declines the unused part. The ledger ignores this. */
  bool isDeclined;
  /** Scratch space of the ledger: whether `heldBefore` was the client's pending grant. */
  bool wasPending = false;
};

class Ledger {
 public:
  Ledger(ValueStore& values, AgentTable& agents, HoldingTable& holdings, RoleTable& roles, SorterForest& forest,
         SharedHolds& holds);

  AgentSet overcommitted;

  /** Makes room for every agent id that the agent table has room for. */
  void reserve();

  /** Drops the total and the holdings of an agent. */
  void removeAgent(int agent);

  void setTotal(int agent, Value total);

  /** Adds a holding of a framework that is not a client yet. */
  void addUnclaimed(int agent, Value value);

  /** Frees the holdings of unknown frameworks. */
  void dropUnclaimed(int agent);

  /** Sets the resources that cycles must not offer on an agent. */
  void withhold(int agent, Value wanted);

  /** Returns all free resources of an agent, including withheld ones. */
  ValueRef free(int agent);

  /** Moves the resources of a grant from the agent to the client. REQUIRES: the agent offers the value. */
  void grant(int client, int agent, Value granted);

  /** Like `grant`, for all resources that the agent offers. REQUIRES: the agent offers no shared lots. */
  void grantAll(int client, int agent);

  /** Gives resources to a client outside of a cycle. The sorters count them as `grants` grants. */
  void hold(int client, int agent, Value value, double grants);

  /** The number of returns before the first one that its client would no longer hold. Changes nothing. */
  size_t countHeld(std::span<Return> returns);

  /**
   * Frees the unused parts of all returns, or of none if one is not held. The result is that of `countHeld`. The first
   * pass changes only the holdings, so it is easy to undo. The second one cannot fail. It calls `onFreed` with the
   * position of each return, while the data of that return is in the cache.
   */
  size_t release(std::span<Return> returns, std::invocable<size_t> auto onFreed) {
    const size_t held = subtractAll(returns);
    if (held < returns.size()) {
      restore(returns.first(held));
      return held;
    }

    for (size_t at = 0; at < held; at++) {
      if (held > CACHED_RETURNS) prefetchFor(returns, at, false, true);

      const Return& one = returns[at];
      if (!one.wasPending) removeIfEmpty(one.client, one.agent);
      if (one.unused != EMPTY) freeSubtracted(one.client, one.agent, one.unused);
      onFreed(at);
      values_.drop(one.heldBefore);
    }
    recountReleased();
    return held;
  }

  /** Frees all that a client holds on an agent. Returns false if the client holds nothing there. */
  bool releaseHolding(int client, int agent);

 private:
  /** `wanted` is what the caller wants to withhold on an agent. `kept` is the part of that which is free. */
  struct Withheld {
    ValueRef wanted;
    ValueRef kept;
  };

  /** The data of up to this many returns stays in the cache, so the first pass of a release prefetches for both. */
  static constexpr size_t CACHED_RETURNS = 256;

  void prefetchFor(std::span<const Return> returns, size_t at, bool isToSubtract, bool isToFree) const;
  size_t subtractAll(std::span<Return> returns);
  bool subtract(Return& one);
  void restore(std::span<Return> subtracted);
  void removeIfEmpty(int client, int agent);
  void freeSubtracted(int client, int agent, Value released);
  void recountReleased();
  void recount(int agent);
  int count(int client, int agent, Value value, double sign, double grants);
  void countShared(int client, int agent, Value value, double sign);
  ValueRef without(int agent, Value free, Value held);
  void setFree(int agent, ValueRef free);
  Withheld* withheldOn(int agent);

  ValueStore& values_;
  AgentTable& agents_;
  HoldingTable& holdings_;
  RoleTable& roles_;
  SorterForest& forest_;
  SharedHolds& holds_;
  std::vector<Value> totals_;
  std::unordered_map<int, Withheld> withheld_;
  /** The overcommitted agents on which resources were released. Empty between calls. */
  std::vector<int32_t> uncounted_;
  /** Scratch vectors for `count`: the scalars of a value, and the part of them that counts for quota. */
  std::vector<double> amounts_;
  std::vector<double> governed_;
};

}  // namespace mete
