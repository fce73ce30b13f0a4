/**
 * Holdings: for each agent, the clients that hold resources there, and the value that each one holds, oldest first.
 * Twin of src/allocator/engine/holdings.ts.
 *
 * The table does not count references to the values. The ledger does, and nothing else changes the table.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/agent_lists.h"
#include "core/values.h"

namespace mete {

/**
 * Takes the place of the client in a holding of a framework that an agent has reported, but that is not a client yet.
 * An agent may have several such holdings.
 */
inline constexpr int UNCLAIMED = -1;

class HoldingTable {
 public:
  /** Makes room for all agent ids below `idLimit`. */
  void reserve(size_t idLimit) { lists_.reserve(idLimit); }

  /** The number of holdings on an agent. A holding's place is its index among them. */
  int count(int agent) const { return lists_.count(agent); }

  int agentCount(int client) const {
    return static_cast<size_t>(client) < agentCounts_.size() ? agentCounts_[client] : 0;
  }

  int client(int agent, int place) const { return *lists_.entry(agent, place); }
  Value value(int agent, int place) const { return lists_.entry(agent, place)[VALUE]; }
  Value& value(int agent, int place) { return lists_.entry(agent, place)[VALUE]; }

  /** Prefetching an agent's holdings takes two steps. `prefetchEntries` reads what `prefetchList` has loaded. */
  void prefetchList(int agent) const { lists_.prefetchList(agent); }
  void prefetchEntries(int agent) const { lists_.prefetchEntries(agent); }

  /** The place of a client's holding; -1 if it has none. */
  int find(int agent, int client) const { return lists_.find(agent, client); }

  void append(int agent, int client, Value value) {
    int32_t* entry = lists_.append(agent);
    entry[0] = client;
    entry[VALUE] = value;
    if (client == UNCLAIMED) return;

    if (static_cast<size_t>(client) >= agentCounts_.size()) agentCounts_.resize(2 * client + 32);
    agentCounts_[client]++;
  }

  void remove(int agent, int place) {
    if (client(agent, place) != UNCLAIMED) agentCounts_[client(agent, place)]--;
    lists_.remove(agent, place);
  }

 private:
  /** A holding has two integers: the client and the value. */
  static constexpr int WIDTH = 2;
  static constexpr int VALUE = 1;

  AgentLists<WIDTH> lists_;
  /** For each client, the number of agents on which it holds something. */
  std::vector<int32_t> agentCounts_;
};

}  // namespace mete
