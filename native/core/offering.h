/**
 * Shapes offers: the part of an agent's resources that a client of a role may be offered now. Twin of
 * src/allocator/engine/offering.ts.
 *
 * Reserved, revocable and non-scalar resources are offered whole. Unreserved non-revocable scalars are cut to the
 * limits and headroom, plain amounts first, then other lots in order; indivisible lots are offered whole or not at all.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_set>
#include <vector>

#include "core/agent_table.h"
#include "core/quota_headroom.h"
#include "core/role_table.h"
#include "core/values.h"

namespace mete {

class Offering {
 public:
  Offering(RoleTable& roles, AgentTable& agents, QuotaHeadroom& headroom, ValueStore& values);

  /** The shaped offer: plain amounts, and an amount for each lot of the agent. */
  std::vector<double> plain;
  std::vector<double> lots;
  /** After `settle`: all granted scalar amounts except shared lots. */
  std::vector<double> allocated;
  /** The shared lots that this cycle has granted, by agent and descriptor. A cycle offers each one once. */
  std::unordered_set<uint64_t> grantedShared;

  /** Shapes an offer of all available resources of the agent. */
  void takeAll(int agent);

  /** Stage 2: whether limits or headroom leave nothing for the role on an agent with plain resources only. */
  bool isPointless(int agent, int role);

  /**
   * Stage 2: whether headroom leaves too little of the agent for any client: less than `least` (null: no limit), or
   * than every minimum. REQUIRES: the agent has no indivisible lots, so no client can get more than this cut.
   */
  bool isWithheld(int agent, const double* least);

  /** Finds which lots the role may use; false when nothing is left for the role. */
  bool beginRole(int agent, int role);

  /** Stage 2: shapes the client's offer; false if it is empty. REQUIRES: `beginRole`. */
  bool shape(int agent, int role, int can);

  /**
   * Stage 1: shapes an offer that makes progress on the role's guarantee, with the resources that go along; false
   * without progress. REQUIRES: `beginRole`.
   */
  bool shapeGuarantee(int agent, int role, int can);

  /** After a cut of the shaped offer: cuts what meets guarantees, too. False if a guarantee makes no progress. */
  bool trimGuarantee(int agent);

  /** Whether the shaped offer reaches the client's minimum; ranges and sets count by their items. */
  bool reachesMinimum(int agent, int minimum);

  /** Whether the shaped offer is all that the agent has left, without shared lots. */
  bool isWhole(int agent) const;

  /** The shaped offer as a value; the caller gets its reference. Ranges and sets are whole. */
  Value toValue(int agent);

  /** Removes shared lots from the shaped offer. A dry run cannot book them, and no task needs them. */
  void dropShared(int agent);

  /** Counts the shaped offer in quota and guarantees, and writes `allocated`. The agent still has the resources. */
  void settle(int agent, int top);

  /** As `settle` for all that an agent has left, without a shaped offer. REQUIRES: stage 2, a uniform agent. */
  void settleAll(int agent, int top);

 private:
  void reserveLots(size_t count);
  void readable(int agent, int can);
  void cut(const Lots& agentLots, std::vector<double>& plainAmounts, std::vector<double>& lotAmounts,
           bool isHeadroom = false);
  void sumUp(int agent);
  void budgetFromLimits(int top);
  void cutToHeadroom(const Lots& agentLots);
  void cutAdditional(const Lots& agentLots, int role);
  bool isSomething(size_t lotCount) const;

  RoleTable& roles_;
  AgentTable& agents_;
  QuotaHeadroom& headroom_;
  ValueStore& values_;
  const int kinds_;
  /** Part of the offer that meets guarantees (stage 1). */
  std::vector<double> guaranteedPlain_;
  std::vector<double> guaranteedLots_;
  bool guaranteed_ = false;
  std::vector<uint8_t> usable_;
  std::vector<double> budget_;
  std::vector<double> sums_;
  std::vector<double> governed_;
};

}  // namespace mete
