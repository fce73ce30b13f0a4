/**
 * Refusals: resources that clients declined on an agent. Twin of src/allocator/engine/refusals.ts.
 *
 * A refusal has an agent, a value, and the filters of the clients that declined exactly that value. The refusal blocks
 * an offer to one of these clients if its value contains the offer. It exists as long as it has a filter. The engine
 * never ends a filter by itself; the caller does.
 *
 * The entries in an agent's list have all that is needed to rule out most refusals, so a search rarely reads anything
 * else.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/agent_lists.h"
#include "core/cache_aligned.h"
#include "core/client_sets.h"
#include "core/prefetch.h"
#include "core/values.h"

namespace mete {

class RefusalTable {
 public:
  explicit RefusalTable(ValueStore& values) : values_(values) {}

  RefusalTable(const RefusalTable&) = delete;
  RefusalTable& operator=(const RefusalTable&) = delete;

  /** Makes room for all agent ids below `idLimit`. */
  void reserve(size_t idLimit) { lists_.reserve(idLimit); }

  bool exists(int refusal) const { return isNumber(refusal) && agents_[refusal] != NONE; }
  int agentOf(int refusal) const { return agents_[refusal]; }
  int placeOf(int refusal) const { return lists_.find(agentOf(refusal), refusal); }

  /** The number of refusals on an agent. A refusal's place is its index among them. */
  int count(int agent) const { return lists_.count(agent); }
  int number(int agent, int place) const { return *lists_.entry(agent, place); }
  Value value(int agent, int place) const { return lists_.entry(agent, place)[VALUE]; }

  bool isRefusedBy(int agent, int place, int client) const {
    const int32_t* entry = lists_.entry(agent, place);
    return (entry[CLIENT_BITS] & bitOf(client)) != 0 && clients_.has(*entry, client);
  }

  /**
   * Adds a filter for a value that the client has declined on the agent. Returns the number of the filter's refusal.
   */
  int addFilter(int client, int agent, Value value);

  /** Ends one filter of the client. Returns false if the client has no filter in this refusal. */
  bool endFilter(int refusal, int client);

  /**
   * These steps prefetch an agent's refusals, and the clients of its newest refusal. Each step reads what the previous
   * step has loaded.
   */
  void prefetchList(int agent) const { lists_.prefetchList(agent); }
  void prefetchEntries(int agent) const { lists_.prefetchEntries(agent); }
  void prefetchNewest(int agent) const {
    if (count(agent) > 0) clients_.prefetchSet(number(agent, count(agent) - 1));
  }
  void prefetchNewestClients(int agent) const {
    if (count(agent) > 0) clients_.prefetchBlock(number(agent, count(agent) - 1));
  }
  void prefetchNewestMember(int agent, int client) const {
    if (count(agent) > 0) clients_.prefetchMember(number(agent, count(agent) - 1), client);
  }

  /** These steps prefetch the data that `endFilter` needs. They ignore numbers that are not refusals. */
  void prefetchNumber(int refusal) const {
    if (!isNumber(refusal)) return;
    prefetch(&agents_[refusal]);
    clients_.prefetchSet(refusal);
  }
  void prefetchFilter(int refusal, int client) const {
    if (!exists(refusal)) return;
    clients_.prefetchMember(refusal, client);
    if (clients_.size(refusal) == 1) prefetchList(agentOf(refusal));
  }
  void prefetchRemoval(int refusal) const {
    if (exists(refusal) && clients_.size(refusal) == 1) prefetchEntries(agentOf(refusal));
  }
  void prefetchValue(int refusal) const {
    if (exists(refusal) && clients_.size(refusal) == 1) values_.prefetchHead(value(agentOf(refusal), placeOf(refusal)));
  }

 private:
  static constexpr int32_t NONE = -1;

  /** An entry in an agent's list has four integers. The first is the number of the refusal. */
  static constexpr int WIDTH = 4;
  static constexpr int VALUE = 1;
  static constexpr int HASH = 2;
  /**
   * A bit mask for a quick test: the bit `client % 32` is set for each client that has ever had a filter in the
   * refusal.
   */
  static constexpr int CLIENT_BITS = 3;

  static int32_t bitOf(int client) { return static_cast<int32_t>(1U << (client & 31)); }

  bool isNumber(int refusal) const { return static_cast<size_t>(refusal) < agents_.size(); }
  int32_t* entryFor(int agent, Value value);
  int takeNumber(int agent);
  void remove(int refusal);

  ValueStore& values_;
  AgentLists<WIDTH> lists_;
  /** The agent of each refusal; -1 if the number is free. */
  AlignedVector<int32_t> agents_;
  std::vector<int32_t> freeNumbers_;
  ClientSets clients_;
};

}  // namespace mete
