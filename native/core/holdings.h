/**
 * Holdings: for each agent, the clients that hold resources there, and the value that each one holds, oldest first.
 * Twin of src/allocator/engine/holdings.ts.
 *
 * Most offers are declined before anything reads the holdings of their agent. So the latest grant on an agent is
 * **pending**: it stays outside the agent's list until `count`, `find` or `agentCount` is called.
 *
 * The table has a reference to each of its values. Only the ledger changes it.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/agent_lists.h"
#include "core/agent_set.h"
#include "core/values.h"

namespace mete {

/**
 * Takes the place of the client in a holding of a framework that an agent has reported, but that is not a client yet.
 * An agent may have several such holdings.
 */
inline constexpr int UNCLAIMED = -1;

class HoldingTable {
 public:
  explicit HoldingTable(ValueStore& values) : values_(values) {}

  /** Makes room for all agent ids below `idLimit`. */
  void reserve(size_t idLimit) {
    lists_.reserve(idLimit);
    if (idLimit > grants_.size()) grants_.resize(idLimit);
  }

  /** The number of holdings on an agent. A holding's place is its index among them. */
  int count(int agent) {
    settle(agent);
    return lists_.count(agent);
  }

  /** The place of a client's holding; -1 if it has none. */
  int find(int agent, int client) {
    settle(agent);
    return lists_.find(agent, client);
  }

  int agentCount(int client) {
    pending_.forEach([this](int agent) { settle(agent); });
    return static_cast<size_t>(client) < agentCounts_.size() ? agentCounts_[client] : 0;
  }

  int client(int agent, int place) const { return *lists_.entry(agent, place); }
  Value& value(int agent, int place) { return lists_.entry(agent, place)[VALUE]; }

  /** Prefetching an agent's holdings takes three steps. Each one reads what the previous one has loaded. */
  void prefetchList(int agent) const {
    prefetch(&grants_[agent]);
    lists_.prefetchList(agent);
  }
  void prefetchEntries(int agent) const { lists_.prefetchEntries(agent); }
  void prefetchValue(int agent, int client) const {
    const bool isPending = grants_[agent].value != EMPTY && grants_[agent].client == client;
    const int place = isPending ? -1 : lists_.find(agent, client);
    values_.prefetchValue(place < 0 ? grants_[agent].value : lists_.entry(agent, place)[VALUE]);
  }

  /** Adds a value to the client's holding, as the agent's pending grant. REQUIRES: the value is not empty. */
  void add(int agent, int client, Value value) {
    settle(agent);
    grants_[agent] = {client, values_.keep(value).detach()};
    pending_.add(agent);
  }

  /** The client's pending value on the agent; `EMPTY` if it has none. */
  Value pending(int agent, int client) const { return grants_[agent].client == client ? grants_[agent].value : EMPTY; }

  /** Removes the pending value, and gives its reference to the caller. */
  Value takePending(int agent) {
    pending_.remove(agent);
    return std::exchange(grants_[agent].value, EMPTY);
  }

  void remove(int agent, int place) {
    if (client(agent, place) != UNCLAIMED) agentCounts_[client(agent, place)]--;
    values_.drop(value(agent, place));
    lists_.remove(agent, place);
  }

 private:
  /** A holding has two integers: the client and the value. */
  static constexpr int WIDTH = 2;
  static constexpr int VALUE = 1;

  struct Grant {
    int32_t client = UNCLAIMED;
    Value value = EMPTY;
  };

  void settle(int agent) {
    if (grants_[agent].value != EMPTY) enter(agent, grants_[agent].client, takePending(agent));
  }

  /** Enters a value in the agent's list, and takes over the caller's reference to it. */
  void enter(int agent, int client, Value added) {
    const int place = client == UNCLAIMED ? -1 : lists_.find(agent, client);
    if (place >= 0) {
      values_.assign(value(agent, place), values_.plus(value(agent, place), added));
      return values_.drop(added);
    }

    int32_t* entry = lists_.append(agent);
    entry[0] = client;
    entry[VALUE] = added;
    if (client == UNCLAIMED) return;

    if (static_cast<size_t>(client) >= agentCounts_.size()) agentCounts_.resize(2 * client + 32);
    agentCounts_[client]++;
  }

  ValueStore& values_;
  AgentLists<WIDTH> lists_;
  /** The pending grant of each agent, and the agents that have one. */
  AlignedVector<Grant> grants_;
  AgentSet pending_;
  /** For each client, the number of agents in whose lists it has a holding. */
  std::vector<int32_t> agentCounts_;
};

}  // namespace mete
