/**
 * The ledger: moves resources between an agent and its clients. Twin of src/allocator/engine/ledger.ts.
 *
 * Invariants between operations:
 *
 * 1. What is free on an agent is its total minus all its holdings. Shared lots stay free while they are held.
 * 2. The table of agents offers what is free, except what the caller withholds.
 * 3. Sorters and quota count each holding of a client. No holding is empty, and its client exists.
 * 4. An agent is overcommitted if its total lacks a part of its holdings, as after it has shrunk.
 */
#pragma once

#include <cstddef>
#include <cstdint>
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

class Ledger {
 public:
  Ledger(ValueStore& values, AgentTable& agents, HoldingTable& holdings, RoleTable& roles, SorterForest& forest,
         SharedHolds& holds);

  AgentSet overcommitted;

  /** Makes room for all numbers that the table of agents has room for. */
  void reserve();

  /** Drops the total and the holdings of an agent. */
  void removeAgent(int agent);

  void setTotal(int agent, Value total);

  /** Frees the holdings of unknown frameworks. */
  void dropUnclaimed(int agent);

  /** Computes what is free from the total and the holdings. */
  void recount(int agent);

  /** Sets the resources that cycles must not offer on an agent. */
  void withhold(int agent, Value wanted);

  /** What is free on an agent, withheld or not. The caller gets a reference. */
  Value free(int agent);

  /** Books a grant of a cycle, which counts all but its shared lots itself. REQUIRES: the agent offers the value. */
  void grant(int client, int agent, Value granted);

  /** As `grant`, for all that the agent offers. REQUIRES: that has no shared lots. */
  void grantAll(int client, int agent);

  /** Gives resources to a client outside of a cycle, and counts them with so many grants. */
  void hold(int client, int agent, Value value, double grants);

  /**
   * Frees resources that the caller has subtracted from a client's holding, and removes the holding if it is empty.
   * REQUIRES: `finishReleases` follows when all that was subtracted is released.
   */
  void release(int client, int agent, Value released);

  /** What is released on an overcommitted agent may not be there any more, so it is counted anew. */
  void finishReleases();

  /** Frees all that a client holds on an agent; false if that is nothing. */
  bool releaseHolding(int client, int agent);

 private:
  /** What the caller withholds on an agent, and the part of it that is free. */
  struct Withheld {
    Value wanted;
    Value kept;
  };

  int count(int client, int agent, Value value, double sign, double grants);
  void countShared(int client, int agent, Value value, double sign);
  void addToHolding(int client, int agent, Value value);
  Value without(int agent, Value free, Value held);
  void setFree(int agent, Value free);
  Withheld* withheldOn(int agent);

  ValueStore& values_;
  AgentTable& agents_;
  HoldingTable& holdings_;
  RoleTable& roles_;
  SorterForest& forest_;
  SharedHolds& holds_;
  std::vector<Value> totals_;
  std::unordered_map<int, Withheld> withheld_;
  /** The overcommitted agents on which resources were released. */
  std::vector<int32_t> uncounted_;
  /** The scalars of the value that is being counted, and the part of them under quota. */
  std::vector<double> amounts_;
  std::vector<double> governed_;
};

}  // namespace mete
