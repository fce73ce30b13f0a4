/**
 * The agents of an engine: the resources that they offer, and which of them are worth a visit. Twin of
 * src/allocator/engine/agent-table.ts.
 *
 * The ledger gives each agent a value. For fast searches, the table also keeps its amounts by kind. Plain resources
 * (unreserved, non-revocable, without disk information) are one vector per agent; a visit reads the others as a list of
 * lots.
 *
 * An agent is open if something changed since a visit without a grant; a cycle visits open agents, and closed ones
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

/** Flags that make what an agent offers depend on the role or the client. */
inline constexpr int NOT_UNIFORM = LotFlag::RESERVED | LotFlag::REVOCABLE | LotFlag::SHARED | LotFlag::REFINED;

/** A stage visits the agents without GPUs first, then those with GPUs. */
inline constexpr int GROUPS = 2;
/** `AgentBar.GPU` of opcodes.ts. */
inline constexpr int GPU_BAR = 1;

/** A lot that is not plain, as a visit sees it. Equal indivisible lots are listed one by one, a shared one once. */
struct EngineLot {
  /** In thousandths; ranges and sets have 1000 for each item. */
  double amount;
  int32_t identity;
  int32_t kind;
  int32_t role;
  uint8_t flags;
};

/** Whether a lot is an unreserved non-revocable scalar: the part that quota limits and headroom govern. */
inline bool isQuotaLot(const EngineLot& lot) {
  return (lot.flags & OUTSIDE_QUOTA) == 0;
}

/** How many `EngineLot`s stand for a packed lot with these flags and this amount. */
inline double piecesOf(int flags, double amount) {
  return (flags & (LotFlag::INDIVISIBLE | LotFlag::SHARED | LotFlag::NON_SCALAR)) == LotFlag::INDIVISIBLE ? amount : 1;
}

using Lots = std::vector<EngineLot>;

/** Half a cache line: cycles read agents in random order. */
struct alignas(CACHE_LINE / 2) Agent {
  /** The last run with a grant on the agent. */
  double grantedRun = 0;
  /** What the agent offers, unless it is `taken`. The table has a reference. */
  Value value = EMPTY;
  uint32_t ordinal = 0;
  /** Where the table has the amounts that a dry run has left of its lots; -1: the dry run has no step on it. */
  int32_t dryRunAt = -1;
  uint8_t bars = 0;
  /** The flags that any lot of the agent has. */
  uint8_t lotFlags = 0;
  /** Whether one grant took all resources. The table keeps their amounts, since most offers are declined. */
  bool taken = false;
  bool offerable = false;
  /** Whether there is an indivisible unreserved lot. */
  bool indivisible = false;
  /** Whether any scalar is not plain. */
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
  FamilyTable families;

  /** The capacity of the twin, which limits new ids. */
  int capacity() const { return capacity_; }

  /** Number of initialized entries; ids are below it. */
  int idLimit() const { return static_cast<int>(agents.size()); }

  bool exists(int agent) const { return agent >= 0 && agent < idLimit() && all.has(agent); }

  int groupOf(int agent) const { return (agents[agent].bars & GPU_BAR) == 0 ? 0 : 1; }

  /** The agent's `kinds` plain amounts. */
  double* plain(int agent) { return plain_.data() + index(agent); }
  const double* plain(int agent) const { return plain_.data() + index(agent); }

  /** The value that the agent offers; it is borrowed. */
  Value available(int agent) const { return agents[agent].taken ? EMPTY : agents[agent].value; }

  /** The agent's lots that are not plain, in their order. Valid until its value changes, or another agent is read. */
  const Lots& lots(int agent) const {
    if (agent != unpackedAgent_) unpack(agent);
    return unpacked_;
  }

  /** Whether any lot is not plain. It does not read the value, which would miss the cache. */
  bool hasLots(int agent) const { return agents[agent].lotFlags != 0; }

  /** Whether the offer would be the same for every client of every role. */
  bool isUniform(int agent) const { return (agents[agent].lotFlags & NOT_UNIFORM) == 0; }

  /** The steps that fetch an agent; the last reads what the first has fetched. */
  void prefetchAgent(int agent) const {
    prefetch(&agents[agent]);
    prefetch(plain(agent));
  }
  void prefetchColumns(int agent) const {
    for (int k = 0; k < kinds && k < PREFETCHED_KINDS; k++) prefetch(&free_[k][agent]);
  }
  void prefetchValue(int agent) const { values_.prefetchValue(agents[agent].value); }

  /** The sum of the plain amount and all lots of a kind. */
  double& free(int kind, int agent) { return free_[kind][agent]; }

  void setAgent(int agent, uint32_t ordinal, bool offerable, int bars);

  /** REQUIRES: the agent's value is empty. */
  void removeAgent(int agent);

  /** Replaces what the agent offers, and opens it. Takes the reference of the value. */
  void setAvailable(int agent, Value value) {
    replace(agent, value);
    restock(agent);
  }

  /** As `setAvailable` for the rest after a grant, which opens nothing. */
  void shrink(int agent, Value rest) {
    replace(agent, rest);
    if (rest == EMPTY) unstock(agent);
  }

  /** As `shrink` with an empty rest. */
  void takeAll(int agent) {
    countHeadroom(agent, -1);
    agents[agent].taken = true;
    unstock(agent);
  }

  /**
   * For a dry run: subtracts plain amounts, and an amount for each lot, from all that the table derives from the
   * agent's value.
   */
  void takeInDryRun(int agent, const std::vector<double>& plainAmounts, const std::vector<double>& lotAmounts);

  bool isInDryRun(int agent) const { return agents[agent].dryRunAt >= 0; }

  /** Undoes a dry run; `before` is the headroom before it. */
  void endDryRun(const std::vector<double>& before);

  /** Writes the scalars of an agent without shared lots, and the part of them under quota. */
  void sum(int agent, std::vector<double>& scalars, std::vector<double>& governed) const {
    if (agents[agent].hasScalarLots) return static_cast<void>(values_.sum(agents[agent].value, 1, scalars, governed));

    copyAmounts(scalars.data(), plain(agent), kinds);
    copyAmounts(governed.data(), plain(agent), kinds);
  }

  /** The agent's amount of a kind, without the lots that have one of these flags. */
  double amountWithout(int agent, int kind, int flags) const;

  bool hasAnything(int agent) const { return available(agent) != EMPTY; }

  bool hasAtLeast(int agent, const std::vector<double>& least) const {
    for (int k = 0; k < kinds; k++) {
      if (least[k] > 0 && free_[k][agent] < least[k]) return false;
    }
    return true;
  }

  /** False only if a task of the request does not fit on the agent. */
  bool hasRoomFor(int agent, const TaskRequest& request) const;

  /** Lowers the families' bounds to what their agents have now. REQUIRES: no dry run. */
  void renewFamilyBounds();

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
  /** The lots of one agent. */
  mutable Lots unpacked_;
  mutable int unpackedAgent_ = NO_AGENT;
  /** The agents on which a dry run has booked steps, and the amounts that it has left of their lots. */
  std::vector<int32_t> inDryRun_;
  std::vector<double> dryRunLots_;
  int capacity_ = 0;
  AlignedVector<double> plain_;
  /** For each kind the amounts of all agents: one column is read fast. */
  std::vector<std::vector<double>> free_;
  std::vector<int32_t> found_;
};

}  // namespace mete
