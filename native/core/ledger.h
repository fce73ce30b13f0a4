/**
 * The ledger: moves resources between an agent and its clients. Twin of src/allocator/engine/ledger.ts.
 *
 * Invariants between operations:
 *
 * 1. What is free on an agent is its total minus all its holdings. Shared lots stay free while they are held.
 * 2. The agent table offers all that is free, except what the caller withholds.
 * 3. Sorters and quota count each holding of a client. No holding is empty, and its client exists.
 * 4. An agent is overcommitted if its total does not contain all its holdings, for example after the agent has shrunk.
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

  /** Makes room for every agent id that the agent table has room for. */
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

  /** Returns all free resources of an agent, including withheld ones. The caller gets a reference to the value. */
  Value free(int agent);

  /**
   * Moves the resources of a grant from the agent to the client. Only shared lots are counted in the sorters here; the
   * cycle counts all other lots itself. REQUIRES: the agent offers the value.
   */
  void grant(int client, int agent, Value granted);

  /** Like `grant`, for all resources that the agent offers. REQUIRES: the agent offers no shared lots. */
  void grantAll(int client, int agent);

  /** Gives resources to a client outside of a cycle. The sorters count them as `grants` grants. */
  void hold(int client, int agent, Value value, double grants);

  /**
   * Frees resources that the caller has already subtracted from a client's holding, and removes the holding if it is
   * empty. REQUIRES: the caller calls `finishReleases` once it has released all that it subtracted.
   */
  void release(int client, int agent, Value released);

  /**
   * Recomputes the free resources of the overcommitted agents that had a release. The released resources cannot simply
   * be added, because such an agent may no longer have them.
   */
  void finishReleases();

  /** Frees all that a client holds on an agent. Returns false if the client holds nothing there. */
  bool releaseHolding(int client, int agent);

 private:
  /** `wanted` is what the caller wants to withhold on an agent. `kept` is the part of that which is free. */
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
  /** The overcommitted agents on which resources were released. `finishReleases` recomputes their free resources. */
  std::vector<int32_t> uncounted_;
  /** Scratch vectors for `count`: the scalars of a value, and the part of them that counts for quota. */
  std::vector<double> amounts_;
  std::vector<double> governed_;
};

}  // namespace mete
