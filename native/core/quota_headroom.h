/**
 * Quota headroom during a cycle: the free resources that are required to meet all unmet guarantees, and the surplus,
 * which is what is free beyond them. Twin of src/allocator/engine/quota-headroom.ts.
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

  /** The sum of all unmet guarantees, by kind. */
  std::vector<double> required;
  /** Whether any guarantee is unmet. If none is, headroom does not restrict offers. */
  bool requiredAny = false;
  /** How often headroom has reduced an offer since all agents were last opened. */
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

  /** Records that headroom has reduced an offer's amount of this kind. */
  void holdBack(int kind) {
    heldBack++;
    isHeld_[kind] = 1;
  }

  /** Forgets which offers headroom has reduced. Call this when all agents have been opened again. */
  void forgetHeld() {
    heldBack = 0;
    std::fill(isHeld_.begin(), isHeld_.end(), uint8_t{0});
  }

  /** Records that a grant has met this much of a guarantee. */
  void meet(int kind, double amount) { required[kind] -= amount; }

  void recount() {
    requiredAny = false;
    for (const double amount : required) {
      if (amount > 0) requiredAny = true;
    }
  }

  /** Whether the agent has only plain resources, and no role can get any more of their kinds. */
  bool isAllSpent(int agent) const {
    if (agents_.hasLots(agent)) return false;
    const double* amounts = agents_.plain(agent);
    for (int k = 0; k < roles_.kinds; k++) {
      if (amounts[k] > 0 && isSpent_[k] == 0) return false;
    }
    return true;
  }

  /** Marks the kinds of the agent's plain resources as spent, because no role could get any of them. */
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

  /** Whether resources that headroom has held back might be offered now. Call this after `begin`. */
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
   * Marks the spent kinds of stage 2: those of which limits and headroom leave nothing for any role. Grants only reduce
   * what is left, so a kind stays spent until the end of the cycle.
   */
  std::vector<uint8_t> isSpent_;
  /** Marks the kinds that headroom has reduced since all agents were last opened. */
  std::vector<uint8_t> isHeld_;
};

}  // namespace mete
