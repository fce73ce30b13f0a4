/**
 * Holdings: for each agent, its clients and the value that each one holds there, oldest first. Twin of
 * src/allocator/engine/holdings.ts. The caller counts the references of the values.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/agent_lists.h"
#include "core/values.h"

namespace mete {

/** Stands for a framework that an agent has reported, and that is no client yet. An agent may have several. */
inline constexpr int UNCLAIMED = -1;

class HoldingTable {
 public:
  /** Makes room for the agents below `idLimit`. */
  void reserve(size_t idLimit) { lists_.reserve(idLimit); }

  /** The number of holdings on an agent. Their places are below it. */
  int count(int agent) const { return lists_.count(agent); }

  int agentCount(int client) const {
    return static_cast<size_t>(client) < agentCounts_.size() ? agentCounts_[client] : 0;
  }

  int client(int agent, int place) const { return *lists_.entry(agent, place); }
  Value value(int agent, int place) const { return lists_.entry(agent, place)[VALUE]; }
  void setValue(int agent, int place, Value value) { lists_.entry(agent, place)[VALUE] = value; }

  /** The steps that fetch an agent's holdings; the second reads what the first has fetched. */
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
  /** The cells of a holding: client, value. */
  static constexpr int WIDTH = 2;
  static constexpr int VALUE = 1;

  AgentLists<WIDTH> lists_;
  /** For each client, the number of agents on which it holds something. */
  std::vector<int32_t> agentCounts_;
};

}  // namespace mete
