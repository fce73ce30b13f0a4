/**
 * Refusals: resources that clients declined on an agent. Twin of src/allocator/engine/refusals.ts.
 *
 * A refusal has an agent, the declined resources, and the set of the clients that declined exactly these. It blocks an
 * offer to one of these clients if its resources contain the offer. The caller removes expired refusals.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/agent_table.h"
#include "core/client_sets.h"
#include "core/prefetch.h"
#include "core/value_table.h"

namespace mete {

struct RefusedLot {
  double amount;
  int32_t descriptor;
  int32_t value;
};

class RefusalTable {
 public:
  RefusalTable(int kinds, const ValueTable& values) : kinds(kinds), values_(values) {}

  RefusalTable(const RefusalTable&) = delete;
  RefusalTable& operator=(const RefusalTable&) = delete;

  const int kinds;

  /** Capacity of the table; ids are below it. */
  int capacity() const { return static_cast<int>(agent_.size()); }

  bool exists(int refusal) const { return refusal >= 0 && refusal < capacity() && agent_[refusal] >= 0; }

  /** The agent of a refusal that exists. */
  int agent(int refusal) const { return agent_[refusal]; }

  /** The latest refusal of an agent, and the one before another one; -1: none. */
  int latest(int agent) const { return static_cast<size_t>(agent) < latest_.size() ? latest_[agent] : -1; }
  int previous(int refusal) const { return previous_[refusal]; }

  void prefetchLatest(int agent) const {
    if (static_cast<size_t>(agent) < latest_.size()) prefetch(&latest_[agent]);
  }

  /** The steps that fetch the clients of a refusal; each reads what the one before fetched. Any number is allowed. */
  void prefetchSet(int refusal) const {
    if (refusal < 0 || refusal >= capacity()) return;
    prefetch(&previous_[refusal]);
    clients_.prefetchSet(refusal);
  }
  void prefetchClients(int refusal) const {
    if (refusal >= 0 && refusal < capacity()) clients_.prefetchBlock(refusal);
  }

  void prefetchClient(int refusal, int client) const {
    if (refusal >= 0 && refusal < capacity()) clients_.prefetchMember(refusal, client);
  }

  /** Swaps `lots` with an old list. REQUIRES: `refusal` does not exist. */
  void add(int refusal, int agent, const double* vector, std::vector<RefusedLot>& lots);
  void remove(int refusal);

  /** Adds or removes one filter of the client. */
  void setRefused(int refusal, int client, bool refused);

  bool isRefusedBy(int refusal, int client) const { return clients_.has(refusal, client); }

  /** Whether the declined resources contain an offer: plain amounts, and an amount for each lot of the agent. */
  bool contains(int refusal, const double* plain, const std::vector<EngineLot>& lots, const double* amounts) const;

 private:
  size_t index(int refusal) const { return static_cast<size_t>(refusal) * static_cast<size_t>(kinds); }
  /** For n equal indivisible lots, n of the declined lots must be equal to them. */
  bool containsLot(int refusal, const std::vector<EngineLot>& lots, const double* amounts, size_t l) const;

  const ValueTable& values_;
  std::vector<int32_t> agent_;
  AlignedVector<double> plain_;
  std::vector<std::vector<RefusedLot>> lots_;
  /** Dense chains by agent: visits read them in scattered order. */
  AlignedVector<int32_t> latest_;
  AlignedVector<int32_t> previous_;
  ClientSets clients_;
};

}  // namespace mete
