/**
 * Headroom during a cycle: the free resources required to meet all unmet guarantees, and the surplus above them. Twin
 * of src/allocator/engine/quota-headroom.ts.
 */
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/agent_table.h"
#include "core/role_table.h"

namespace mete {

class QuotaHeadroom {
 public:
  QuotaHeadroom(const RoleTable& roles, const AgentTable& agents)
      : required(roles.kinds, 0.0),
        roles_(roles),
        agents_(agents),
        surplusAtEnd_(roles.kinds, 0.0),
        isSpent_(roles.kinds, 0),
        isHeld_(roles.kinds, 0) {}

  /** Sum of unmet guarantees. */
  std::vector<double> required;
  /** Whether anything is required; if not, headroom has no effect. */
  bool requiredAny = false;
  /** Number of times that headroom has reduced an offer since all agents were last opened. */
  uint64_t heldBack = 0;

  void begin() {
    std::fill(isSpent_.begin(), isSpent_.end(), uint8_t{0});
    requiredAny = roles_.requiredHeadroom(required);
  }

  /** The free resources of a kind that no guarantee needs. */
  double surplus(int kind) const {
    const double surplus = agents_.headroom[kind] - required[kind];
    return surplus > 0 ? surplus : 0;
  }

  /** Records that headroom has cut a kind of an offer. */
  void holdBack(int kind) {
    heldBack++;
    isHeld_[kind] = 1;
  }

  /** All agents are open again. */
  void forgetHeld() {
    heldBack = 0;
    std::fill(isHeld_.begin(), isHeld_.end(), uint8_t{0});
  }

  /** Records progress on a guarantee. */
  void meet(int kind, double amount) { required[kind] -= amount; }

  void recount() {
    requiredAny = false;
    for (const double amount : required) {
      if (amount > 0) requiredAny = true;
    }
  }

  /** Whether the agent has only plain resources, all of spent kinds. */
  bool isAllSpent(int agent) const {
    if (agents_.hasLots(agent)) return false;
    const double* amounts = agents_.plain(agent);
    for (int k = 0; k < roles_.kinds; k++) {
      if (amounts[k] > 0 && isSpent_[k] == 0) return false;
    }
    return true;
  }

  /** Records that no role could get any of the agent's plain resources. */
  void noteSpent(int agent) {
    const double* amounts = agents_.plain(agent);
    for (int k = 0; k < roles_.kinds; k++) {
      if (amounts[k] > 0) isSpent_[k] = 1;
    }
  }

  void end() {
    requiredAtEnd_ = requiredAny;
    for (int k = 0; k < roles_.kinds; k++) surplusAtEnd_[k] = surplus(k);
  }

  /** Whether resources that were withheld might be offered now; call after `begin`. */
  bool hasRelaxed() const {
    if (heldBack == 0) return false;
    if (requiredAtEnd_ && !requiredAny) return true;
    for (int k = 0; k < roles_.kinds; k++) {
      if (isHeld_[k] == 1 && surplus(k) > surplusAtEnd_[k]) return true;
    }
    return false;
  }

 private:
  const RoleTable& roles_;
  const AgentTable& agents_;
  std::vector<double> surplusAtEnd_;
  bool requiredAtEnd_ = false;
  /**
   * Stage 2: kinds of which limits and headroom leave nothing to any role. Grants only reduce what is left, so this
   * holds until the end of the cycle.
   */
  std::vector<uint8_t> isSpent_;
  /** The kinds that `heldBack` counts. */
  std::vector<uint8_t> isHeld_;
};

}  // namespace mete
