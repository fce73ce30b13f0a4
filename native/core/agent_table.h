/**
 * The agents of an engine: their available resources, and which of them are worth a visit. Twin of
 * src/allocator/engine/agent-table.ts.
 *
 * Plain resources (unreserved, non-revocable, without disk information) are one vector per agent; everything else is a
 * lot. An agent is open if something changed since a visit without a grant; a cycle visits open agents, and closed ones
 * only for fresh clients. `headroom` is the sum over all agents of unreserved non-revocable scalars that are neither
 * offered nor allocated.
 *
 * Invariants between cycles: `open` lists exactly the agents marked open, `named` exactly those marked named, each
 * once; an agent that does not exist has no available resources.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "core/cache_aligned.h"
#include "core/opcodes.h"
#include "core/prefetch.h"
#include "core/simd.h"

namespace mete {

/** Flags that keep a lot out of the quantities which quota and headroom count. */
inline constexpr int OUTSIDE_QUOTA = LotFlag::NON_SCALAR | LotFlag::RESERVED | LotFlag::REVOCABLE | LotFlag::SHARED;

/** Flags that make what an agent offers depend on the role or the client. */
inline constexpr int NOT_UNIFORM = LotFlag::RESERVED | LotFlag::REVOCABLE | LotFlag::SHARED | LotFlag::REFINED;

struct EngineLot {
  /** In thousandths; ranges and sets have 1000 for each item. 0 if the lot was granted. */
  double amount;
  /** The last run in which a shared lot was offered; it is offered once per run. */
  double offeredRun;
  int32_t descriptor;
  int32_t kind;
  int32_t role;
  /** Number of the content of a range or set, see `ValueTable`; -1 for scalars. */
  int32_t value;
  uint8_t flags;
};

/** Whether a lot is an unreserved non-revocable scalar: the part that quota limits and headroom govern. */
inline bool isQuotaLot(const EngineLot& lot) {
  return (lot.flags & OUTSIDE_QUOTA) == 0;
}

using Lots = std::vector<EngineLot>;

/** Half a cache line: cycles read agents in random order. */
struct alignas(CACHE_LINE / 2) Agent {
  /** Null if there are none. Equal agents share one list, which stays in the cache; the twin copies it. */
  std::shared_ptr<Lots> lots;
  /** The last run with a grant on the agent. */
  double grantedRun = 0;
  uint32_t ordinal = 0;
  uint8_t bars = 0;
  /** Whether one grant took all resources. The table keeps their amounts for `recover`. */
  bool taken = false;
  bool open = false;
  bool named : 1 = false;
  bool known : 1 = false;
  bool offerable : 1 = false;
  /** Whether the offer would be the same for every client of every role. */
  bool uniform : 1 = false;
  /** Whether there is an indivisible unreserved lot. */
  bool indivisible : 1 = false;
  /** Whether any lot is a scalar, which counts for shares. */
  bool hasScalarLots : 1 = false;
  /** Open, but it counts as closed in stage 1. */
  bool forSurplus : 1 = false;
  /** Whether headroom has reduced an offer for a guarantee since the surplus last grew. */
  bool heldInStage1 : 1 = false;
};

class AgentTable {
 public:
  explicit AgentTable(int kinds) : kinds(kinds), headroom(kinds, 0.0), free_(kinds) {}

  AgentTable(const AgentTable&) = delete;
  AgentTable& operator=(const AgentTable&) = delete;

  const int kinds;
  std::vector<Agent> agents;
  std::vector<double> headroom;
  std::vector<int32_t> open;
  std::vector<int32_t> named;

  /** The capacity of the twin, which limits new ids. */
  int capacity() const { return capacity_; }

  /** Number of initialized rows; ids are below it. */
  int rows() const { return static_cast<int>(agents.size()); }

  bool exists(int agent) const { return agent >= 0 && agent < rows() && agents[agent].known; }

  /** The agent's `kinds` plain amounts. */
  double* plain(int agent) { return plain_.data() + index(agent); }
  const double* plain(int agent) const { return plain_.data() + index(agent); }

  /** Valid until the agent's resources are replaced; after `ownLots` it may be the list of other agents. */
  const Lots& lots(int agent) const { return agents[agent].lots == nullptr ? noLots_ : *agents[agent].lots; }

  /** Does not read the list, which would miss the cache. */
  bool hasLots(int agent) const { return agents[agent].lots != nullptr; }

  /** The agent's lots, in a list that no other agent has. REQUIRES: it has some. */
  Lots& ownLots(int agent);

  void prefetchAgent(int agent) const {
    prefetch(&agents[agent]);
    prefetch(plain(agent));
  }

  /** The sum of the plain amount and all lots of a kind. */
  double& free(int kind, int agent) { return free_[kind][agent]; }

  void setAgent(int agent, uint32_t ordinal, bool offerable, int bars);
  void removeAgent(int agent);

  /** Replaces the available resources of the agent. */
  void setAvailable(int agent, const double* vector, const Lots& newLots);

  /** Gives the agent what `from` has available, or had before `takeAll`. */
  void copyAvailable(int from, int agent);

  /** Removes a part from the available resources: plain amounts, and an amount for each lot. Shared lots stay. */
  void take(int agent, const std::vector<double>& plainAmounts, const std::vector<double>& lotAmounts);

  /** Removes all available resources until `recover` or `setAvailable`. REQUIRES: there are no shared lots. */
  void takeAll(int agent) {
    countHeadroom(agent, -1);
    agents[agent].taken = true;
  }

  /** Makes available what `takeAll` removed; false if it removed nothing. */
  bool recover(int agent) {
    if (!agents[agent].taken) return false;
    agents[agent].taken = false;
    countHeadroom(agent, 1);
    openAgent(agent);
    return true;
  }

  /** Writes `sign` times the scalars of an agent without shared lots, and the part of them under quota. */
  void sum(int agent, double sign, std::vector<double>& all, std::vector<double>& governed) const {
    copyAmounts(all.data(), plain(agent), kinds, sign);
    copyAmounts(governed.data(), plain(agent), kinds, sign);
    if (agents[agent].hasScalarLots) sumLots(agent, sign, all, governed);
  }

  bool hasAnything(int agent) const {
    if (agents[agent].taken) return false;
    const double* amounts = plain(agent);
    for (int k = 0; k < kinds; k++) {
      if (amounts[k] > 0) return true;
    }
    for (const EngineLot& lot : lots(agent)) {
      if (lot.amount > 0) return true;
    }
    return false;
  }

  bool hasAtLeast(int agent, const std::vector<double>& least) const {
    for (int k = 0; k < kinds; k++) {
      if (least[k] > 0 && free_[k][agent] < least[k]) return false;
    }
    return true;
  }

  void openAgent(int agent) {
    Agent& a = agents[agent];
    if (a.open) {
      a.forSurplus = false;
      return;
    }
    a.open = true;
    open.push_back(agent);
  }

  /** Whether the agent is closed, may be offered, and is not taken. */
  bool isClosedCandidate(int agent) const {
    const Agent& a = agents[agent];
    return !a.open && a.known && a.offerable && !a.taken;
  }

  /** Whether it also has something. */
  bool isIdle(int agent) const { return isClosedCandidate(agent) && hasAnything(agent); }

  /** Whether a stage would skip an agent that has something. */
  bool hasSkipped() const;

  /** Lists the idle agents that have at least these amounts: all of them, or the named ones. */
  void closedWith(const std::vector<double>& least, bool allAgents, std::vector<int32_t>& list);

  /** Opens all agents after a change that could let any client accept more. */
  void openAll();

  /** Opens all agents after the surplus has grown; for stage 1 only those where it has reduced an offer. */
  void openForSurplus();

  /** Marks the agent closed; `compactOpen` removes it from the list. */
  void closeAgent(int agent) {
    agents[agent].open = false;
    agents[agent].forSurplus = false;
  }

  void compactOpen();

  void nameAgent(int agent) {
    if (agents[agent].named) return;
    agents[agent].named = true;
    named.push_back(agent);
  }
  void clearNamed();

 private:
  size_t index(int agent) const { return static_cast<size_t>(agent) * static_cast<size_t>(kinds); }
  void reserve(int agent);
  void countHeadroom(int agent, double sign) {
    addAmounts(headroom.data(), plain(agent), kinds, sign);
    if (agents[agent].hasScalarLots) countLotsInHeadroom(agent, sign);
  }
  void countLotsInHeadroom(int agent, double sign);
  void sumLots(int agent, double sign, std::vector<double>& all, std::vector<double>& governed) const;
  size_t findWith(const std::vector<double>& least);

  const Lots noLots_;
  int capacity_ = 0;
  AlignedVector<double> plain_;
  /** For each kind the amounts of all agents: one column is read fast. */
  std::vector<std::vector<double>> free_;
  std::vector<int32_t> found_;
};

}  // namespace mete
