/**
 * The agents of an engine: their available resources, and which of them are worth a visit. Twin of
 * src/allocator/engine/agent-table.ts.
 *
 * Plain resources (unreserved, non-revocable, without disk information) are one vector per agent; everything else is a
 * lot. An agent is open if something changed since a visit without a grant; a cycle visits open agents, and closed ones
 * only for fresh clients. `headroom` is the sum over all agents of unreserved non-revocable scalars that are neither
 * offered nor allocated.
 *
 * Invariant between cycles: `openInStage1` is a subset of `open`, that of `stocked`, and that of `all`.
 * An agent that does not exist has no available resources.
 */
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "core/agent_ranks.h"
#include "core/agent_set.h"
#include "core/cache_aligned.h"
#include "core/opcodes.h"
#include "core/prefetch.h"
#include "core/simd.h"

namespace mete {

/** Flags that keep a lot out of the quantities which quota and headroom count. */
inline constexpr int OUTSIDE_QUOTA = LotFlag::NON_SCALAR | LotFlag::RESERVED | LotFlag::REVOCABLE | LotFlag::SHARED;

/** Flags that make what an agent offers depend on the role or the client. */
inline constexpr int NOT_UNIFORM = LotFlag::RESERVED | LotFlag::REVOCABLE | LotFlag::SHARED | LotFlag::REFINED;

/** A stage visits the agents without GPUs first, then those with GPUs. */
inline constexpr int GROUPS = 2;
/** `AgentBar.GPU` of opcodes.ts. */
inline constexpr int GPU_BAR = 1;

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
  bool known : 1 = false;
  bool offerable : 1 = false;
  /** Whether the offer would be the same for every client of every role. */
  bool uniform : 1 = false;
  /** Whether there is an indivisible unreserved lot. */
  bool indivisible : 1 = false;
  /** Whether any lot is a scalar, which counts for shares. */
  bool hasScalarLots : 1 = false;
};

class AgentTable {
 public:
  explicit AgentTable(int kinds) : kinds(kinds), headroom(kinds, 0.0), isNonScalar(kinds, 0), free_(kinds) {}

  AgentTable(const AgentTable&) = delete;
  AgentTable& operator=(const AgentTable&) = delete;

  const int kinds;
  AlignedVector<Agent> agents;
  std::vector<double> headroom;
  /** For each kind, whether an agent ever had it as ranges or a set. */
  std::vector<uint8_t> isNonScalar;
  AgentSet all;
  /** The agents that may be offered and have something. */
  AgentSet stocked;
  AgentSet open;
  /** Without the agents that were opened only because the surplus grew. */
  AgentSet openInStage1;
  /** Those on which headroom has reduced an offer for a guarantee since the surplus last grew. */
  AgentSet heldInStage1;
  /** Those that are not uniform. */
  AgentSet special;
  /** The candidates of the next cycle over named agents. */
  AgentSet named;
  std::array<AgentRanks, GROUPS> ranks;

  /** The capacity of the twin, which limits new ids. */
  int capacity() const { return capacity_; }

  /** Number of initialized rows; ids are below it. */
  int rows() const { return static_cast<int>(agents.size()); }

  bool exists(int agent) const { return agent >= 0 && agent < rows() && agents[agent].known; }

  int groupOf(int agent) const { return (agents[agent].bars & GPU_BAR) == 0 ? 0 : 1; }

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
    unstock(agent);
  }

  /** Makes available what `takeAll` removed; false if it removed nothing. */
  bool recover(int agent) {
    if (!agents[agent].taken) return false;
    agents[agent].taken = false;
    countHeadroom(agent, 1);
    restock(agent);
    return true;
  }

  /** Writes `sign` times the scalars of an agent without shared lots, and the part of them under quota. */
  void sum(int agent, double sign, std::vector<double>& scalars, std::vector<double>& governed) const {
    copyAmounts(scalars.data(), plain(agent), kinds, sign);
    copyAmounts(governed.data(), plain(agent), kinds, sign);
    if (agents[agent].hasScalarLots) sumLots(agent, sign, scalars, governed);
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

  /** The scalar kind of which the cluster has the fewest multiples of `least`; -1 if none is needed. */
  int scarcestKind(const std::vector<double>& least) const;

  /** The agents that have at least this amount of a kind; valid until the next call. */
  std::span<const int32_t> findWith(int kind, double amount);

  void openAgent(int agent) {
    if (!stocked.has(agent)) return;
    open.add(agent);
    openInStage1.add(agent);
  }

  /** Whether a stage would skip an agent that has something. */
  bool hasSkipped() const { return openInStage1.size() < stocked.size(); }

  /** Opens all agents after a change that could let any client accept more. */
  void openAll();

  /** Opens all agents after the surplus has grown; for stage 1 only those where it has reduced an offer. */
  void openForSurplus();

  void closeAgent(int agent) {
    open.remove(agent);
    openInStage1.remove(agent);
  }

  void closeAll() {
    open.clear();
    openInStage1.clear();
  }

 private:
  /** Opens an agent that has changed, if it has something to offer. */
  void restock(int agent) {
    if (!agents[agent].offerable || !hasAnything(agent)) return unstock(agent);
    stocked.add(agent);
    openAgent(agent);
  }

  void unstock(int agent) {
    stocked.remove(agent);
    closeAgent(agent);
  }

  void setUniform(int agent, bool isUniform);
  size_t index(int agent) const { return static_cast<size_t>(agent) * static_cast<size_t>(kinds); }
  void reserve(int agent);
  void countHeadroom(int agent, double sign) {
    addAmounts(headroom.data(), plain(agent), kinds, sign);
    if (agents[agent].hasScalarLots) countLotsInHeadroom(agent, sign);
  }
  void countLotsInHeadroom(int agent, double sign);
  void sumLots(int agent, double sign, std::vector<double>& scalars, std::vector<double>& governed) const;

  const Lots noLots_;
  int capacity_ = 0;
  AlignedVector<double> plain_;
  /** For each kind the amounts of all agents: one column is read fast. */
  std::vector<std::vector<double>> free_;
  std::vector<int32_t> found_;
};

}  // namespace mete
