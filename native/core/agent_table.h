/**
 * The agents of an engine: the resources that they offer, and which of them are worth a visit. Twin of
 * src/allocator/engine/agent-table.ts.
 *
 * The ledger stores the resources that each agent offers as a value (a list of lots). For fast searches, this table
 * also keeps the amounts of that value by kind. Plain resources (unreserved, non-revocable, without disk information)
 * are one vector per agent; a visit reads the other resources as a list of lots.
 *
 * A visit that grants nothing closes the agent, and a change that may allow a grant opens it again. A cycle visits the
 * open agents. It visits closed agents only for fresh clients, which may accept more than in the last cycle. `headroom`
 * is the sum over all agents of unreserved non-revocable scalars that are neither offered nor allocated.
 *
 * Invariant between cycles: each of `openInStage1`, `open`, `stocked` and `all` is a subset of the next. An agent that
 * does not exist has no available resources.
 */
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/agent_ranks.h"
#include "core/agent_set.h"
#include "core/cache_aligned.h"
#include "core/family_table.h"
#include "core/opcodes.h"
#include "core/prefetch.h"
#include "core/simd.h"
#include "core/values.h"

namespace mete {

/** If a lot has one of these flags, the agent's offer depends on the role or the client that gets it. */
inline constexpr int NOT_UNIFORM = LotFlag::RESERVED | LotFlag::REVOCABLE | LotFlag::SHARED | LotFlag::REFINED;

/** The number of groups of agents. A stage visits the agents without GPUs first, then those with GPUs. */
inline constexpr int GROUPS = 2;
/** Equals `AgentBar.GPU` in opcodes.ts. */
inline constexpr int GPU_BAR = 1;

/**
 * A lot that is not plain, in the form that a visit reads. Each copy of an indivisible lot has its own entry, but a
 * shared lot has only one.
 */
struct EngineLot {
  /** The amount in thousandths. Ranges and sets count 1000 for each item. */
  double amount;
  int32_t identity;
  int32_t kind;
  int32_t role;
  uint8_t flags;
};

/** Whether a lot is an unreserved non-revocable scalar. Quota limits and headroom apply only to such lots. */
inline bool isQuotaLot(const EngineLot& lot) {
  return (lot.flags & OUTSIDE_QUOTA) == 0;
}

/** The number of `EngineLot` entries into which a packed lot with these flags and this amount is unpacked. */
inline double piecesOf(int flags, double amount) {
  return (flags & (LotFlag::INDIVISIBLE | LotFlag::SHARED | LotFlag::NON_SCALAR)) == LotFlag::INDIVISIBLE ? amount : 1;
}

using Lots = std::vector<EngineLot>;

/** An agent's record takes half a cache line, because cycles read agents in random order. */
struct alignas(CACHE_LINE / 2) Agent {
  /**
   * The number of the last run that made a grant on the agent, or that found tasks of a mixed demand to fit there
   * (`fitsDemand` of the visit). The agent stays open after that run.
   */
  double grantedRun = 0;
  /** The resources that the agent offers, unless `taken` is set. The table holds a reference to this value. */
  Value value = EMPTY;
  uint32_t ordinal = 0;
  /** The index of the agent's first lot in `dryRunLots_`; -1 if no dry run has booked a step on the agent. */
  int32_t dryRunAt = -1;
  uint8_t bars = 0;
  /** The union of the flags of the agent's lots. */
  uint8_t lotFlags = 0;
  /**
   * Whether one grant took all resources of the agent. The table keeps the amounts anyway, because most offers are
   * declined and the same resources return.
   */
  bool taken = false;
  bool offerable = false;
  /** Whether the agent has an indivisible lot that counts for quota. */
  bool indivisible = false;
  /** Whether the agent has a scalar lot that is not plain. */
  bool hasScalarLots = false;
};

class AgentTable {
 public:
  AgentTable(int kinds, ValueStore& values)
      : kinds(kinds), headroom(kinds, 0.0), isNonScalar(kinds, 0), families(kinds), values_(values), free_(kinds) {}

  AgentTable(const AgentTable&) = delete;
  AgentTable& operator=(const AgentTable&) = delete;

  const int kinds;
  AlignedVector<Agent> agents;
  std::vector<double> headroom;
  /** For each kind, whether an agent ever had it as ranges or a set. */
  std::vector<uint8_t> isNonScalar;
  AgentSet all;
  /** The agents that may be offered and have resources to offer. */
  AgentSet stocked;
  AgentSet open;
  /**
   * The agents that are open in stage 1. Agents that were opened only because the surplus headroom grew are left out.
   */
  AgentSet openInStage1;
  /** The agents on which headroom has reduced an offer in stage 1, since the surplus headroom last grew. */
  AgentSet heldInStage1;
  /** The agents whose offer depends on the role or the client (see `isUniform`). */
  AgentSet special;
  /** The agents that the caller has named. The next cycle considers only these, unless it runs over all agents. */
  AgentSet named;
  std::array<AgentRanks, GROUPS> ranks;
  FamilyTable families;

  /**
   * The capacity that the TypeScript table would have. It limits new ids, so that both engines accept the same ones.
   */
  int capacity() const { return capacity_; }

  /** The number of initialized entries. All agent ids are below it. */
  int idLimit() const { return static_cast<int>(agents.size()); }

  bool exists(int agent) const { return agent >= 0 && agent < idLimit() && all.has(agent); }

  int groupOf(int agent) const { return (agents[agent].bars & GPU_BAR) == 0 ? 0 : 1; }

  /** The agent's `kinds` plain amounts. */
  double* plain(int agent) { return plain_.data() + index(agent); }
  const double* plain(int agent) const { return plain_.data() + index(agent); }

  /** The resources that the agent offers. The caller gets no reference to the value. */
  Value available(int agent) const { return agents[agent].taken ? EMPTY : agents[agent].value; }

  /**
   * The agent's lots that are not plain, in order. The list is valid until the agent's value changes, or the lots of
   * another agent are read.
   */
  const Lots& lots(int agent) const {
    if (agent != unpackedAgent_) unpack(agent);
    return unpacked_;
  }

  /**
   * Whether the agent has a lot that is not plain. Only the flags are read, because reading the value would cause a
   * cache miss.
   */
  bool hasLots(int agent) const { return agents[agent].lotFlags != 0; }

  /** Whether the agent's offer would be the same for every client of every role. */
  bool isUniform(int agent) const { return (agents[agent].lotFlags & NOT_UNIFORM) == 0; }

  /** Prefetching an agent takes several steps. `prefetchValue` reads the record that `prefetchAgent` has loaded. */
  void prefetchAgent(int agent) const {
    prefetch(&agents[agent]);
    prefetch(plain(agent));
    stocked.prefetchMember(agent);
    open.prefetchMember(agent);
    openInStage1.prefetchMember(agent);
  }
  void prefetchColumns(int agent) const {
    for (int k = 0; k < kinds && k < PREFETCHED_KINDS; k++) prefetch(&free_[k][agent]);
  }
  void prefetchValue(int agent) const { values_.prefetchValue(agents[agent].value); }

  /** The agent's free amount of a kind: its plain amount plus all its lots. */
  double& free(int kind, int agent) { return free_[kind][agent]; }

  void setAgent(int agent, uint32_t ordinal, bool offerable, int bars);

  /** REQUIRES: the agent offers no resources. */
  void removeAgent(int agent);

  /** Replaces the resources that the agent offers, and opens the agent. */
  void setAvailable(int agent, ValueRef value) {
    replace(agent, value.detach());
    restock(agent);
  }

  /**
   * Replaces the agent's resources by the rest that a grant has left. Unlike `setAvailable`, it does not open the
   * agent.
   */
  void shrink(int agent, ValueRef rest) {
    replace(agent, rest.detach());
    if (!hasAnything(agent)) unstock(agent);
  }

  /** Records that a grant took all resources of the agent. The effect is that of `shrink` with an empty rest. */
  void takeAll(int agent) {
    countHeadroom(agent, -1);
    agents[agent].taken = true;
    unstock(agent);
  }

  /**
   * Subtracts a step of a dry run from the agent's amounts and from the headroom. The step consists of plain amounts
   * and an amount for each lot. The agent's value does not change, so `endDryRun` can restore the amounts from it.
   */
  void takeInDryRun(int agent, const std::vector<double>& plainAmounts, const std::vector<double>& lotAmounts);

  bool isInDryRun(int agent) const { return agents[agent].dryRunAt >= 0; }

  /** Undoes a dry run; `before` is the headroom before it. */
  void endDryRun(const std::vector<double>& before);

  /** Like `ValueStore::sum`. For the agent's own value it copies the amounts, as the lots may miss the cache. */
  int sum(int agent, Value value, double sign, std::vector<double>& scalars, std::vector<double>& governed) const {
    if (value != agents[agent].value || agents[agent].hasScalarLots) return values_.sum(value, sign, scalars, governed);

    copyAmounts(scalars.data(), plain(agent), kinds, sign);
    copyAmounts(governed.data(), plain(agent), kinds, sign);
    return agents[agent].lotFlags;
  }

  /** The agent's amount of a kind, without the lots that have one of these flags. */
  double amountWithout(int agent, int kind, int flags) const;

  bool hasAnything(int agent) const { return available(agent) != EMPTY; }

  bool hasAtLeast(int agent, std::span<const double> least) const {
    for (int k = 0; k < kinds; k++) {
      if (least[k] > 0 && free_[k][agent] < least[k]) return false;
    }
    return true;
  }

  /** A quick test of whether a task of the request may fit on the agent. If it returns false, the task cannot fit. */
  bool hasRoomFor(int agent, const TaskRequest& request) const;

  /**
   * Recomputes each family's upper bounds on free resources from what its agents have now.
   * REQUIRES: no dry run is in progress.
   */
  void renewFamilyBounds();

  /**
   * The scalar kind for which the cluster's headroom holds the fewest multiples of `least`; -1 if `least` needs no
   * scalar.
   */
  int scarcestKind(const std::vector<double>& least) const;

  /** Returns the agents that have at least this amount of a kind. The list is valid until the next call. */
  std::span<const int32_t> findWith(int kind, double amount);

  void openAgent(int agent) {
    if (!stocked.has(agent)) return;
    open.add(agent);
    openInStage1.add(agent);
  }

  /** Whether an agent with resources to offer is closed, in stage 1 or in both stages. */
  bool hasSkipped() const { return openInStage1.size() < stocked.size(); }

  /** Opens all agents after a change that could let any client accept more. */
  void openAll();

  /**
   * Opens agents after the surplus headroom has grown: all of them for stage 2, and for stage 1 those on which headroom
   * had reduced an offer.
   */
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
  /** Opens an agent after a change if it has something to offer, and closes it otherwise. */
  void restock(int agent) {
    if (!agents[agent].offerable || !hasAnything(agent)) return unstock(agent);
    if (!families.list.empty()) families.noteFree(agent, free_);
    stocked.add(agent);
    openAgent(agent);
  }

  void unstock(int agent) {
    stocked.remove(agent);
    closeAgent(agent);
  }

  void replace(int agent, Value value);
  void readAmounts(int agent);
  double amountOf(const double* lot) const;
  void unpack(int agent) const;
  size_t index(int agent) const { return static_cast<size_t>(agent) * static_cast<size_t>(kinds); }
  void reserve(int agent);
  void countHeadroom(int agent, double sign) {
    addAmounts(headroom.data(), plain(agent), kinds, sign);
    if (agents[agent].hasScalarLots) countLotsInHeadroom(agent, sign);
  }
  void countLotsInHeadroom(int agent, double sign);

  static constexpr int NO_AGENT = -1;
  static constexpr int PREFETCHED_KINDS = 4;

  ValueStore& values_;
  /** A cache with the lots of `unpackedAgent_`. */
  mutable Lots unpacked_;
  mutable int unpackedAgent_ = NO_AGENT;
  /** The agents on which the current dry run has booked steps, and the remaining amounts of their lots. */
  std::vector<int32_t> inDryRun_;
  std::vector<double> dryRunLots_;
  int capacity_ = 0;
  AlignedVector<double> plain_;
  /**
   * For each kind, the free amount on each agent. Each kind has its own array, so that a search for one kind is fast.
   */
  std::vector<std::vector<double>> free_;
  std::vector<int32_t> found_;
};

}  // namespace mete
