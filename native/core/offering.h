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
  /** The scalar amounts of a step of a dry run. `countInDryRun` writes them. */
  std::vector<double> allocated;
  /** The shared lots that this cycle has granted, by agent and descriptor. A cycle offers each shared lot only once. */
  std::unordered_set<uint64_t> grantedShared;

  /** Shapes an offer of all available resources of the agent. */
  void takeAll(int agent);

  /**
   * For stage 2: whether the agent has only plain resources, and limits or headroom leave none of them for the role.
   */
  bool isPointless(int agent, int role);

  /**
   * For stage 2: whether headroom leaves too little of the agent for any client. Too little means less than `least`, if
   * that is given, or less than every minimum.
   * REQUIRES: the agent has no indivisible lots. Only then is this the most that a client can get.
   */
  bool isWithheld(int agent, const double* least);

  /** Finds the agent's lots that the role may use. Returns false if the agent has nothing left for the role. */
  bool beginRole(int agent, int role);

  /** Shapes the client's offer in stage 2. Returns false if the offer is empty. REQUIRES: `beginRole` was called. */
  bool shape(int agent, int role, int can);

  /**
   * Shapes the client's offer in stage 1: the resources that count towards the role's unmet guarantee, and the
   * additional resources that are offered with them. Returns false if nothing counts towards the guarantee.
   * REQUIRES: `beginRole` was called.
   */
  bool shapeGuarantee(int agent, int role, int can);

  /**
   * After the shaped offer was reduced, reduces the part that counts towards the guarantee to match. Returns false if
   * the offer is for a guarantee and nothing of that part remains.
   */
  bool trimGuarantee(int agent);

  /** Whether the shaped offer reaches the client's minimum; ranges and sets count by their items. */
  bool reachesMinimum(int agent, int minimum);

  /** Whether the shaped offer is all that the agent has left, and contains no shared lots. */
  bool isWhole(int agent) const;

  /** Returns the shaped offer as a value. Ranges and sets are included whole. */
  ValueRef toValue(int agent);

  /** Removes shared lots from the shaped offer. A dry run cannot book them, and no task needs them. */
  void dropShared(int agent);

  /** Records that the cycle has placed the shaped offer: what it meets of a guarantee, and its shared lots. */
  void settle(int agent);

  /**
   * Counts the shaped offer in the quota of a top-level role, and writes `allocated`. Only a dry run needs this,
   * because the ledger counts real grants. REQUIRES: the offer has no shared lots.
   */
  void countInDryRun(int agent, int top);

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
  /** In stage 1, the part of the offer that counts towards the role's guarantee. */
  std::vector<double> guaranteedPlain_;
  std::vector<double> guaranteedLots_;
  bool guaranteed_ = false;
  std::vector<uint8_t> usable_;
  std::vector<double> budget_;
  std::vector<double> sums_;
};

}  // namespace mete
