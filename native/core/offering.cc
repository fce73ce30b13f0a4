/** Cuts offers to limits and headroom. */
#include "core/offering.h"

#include <algorithm>

#include "core/inlining.h"
#include "core/simd.h"

namespace mete {

namespace {

constexpr size_t FIRST_LOTS = 16;

uint64_t sharedLotKey(int agent, const EngineLot& lot) {
  return static_cast<uint64_t>(agent) << 32 | static_cast<uint32_t>(lot.identity);
}

}  // namespace

Offering::Offering(RoleTable& roles, AgentTable& agents, QuotaHeadroom& headroom, ValueStore& values)
    : plain(roles.kinds, 0.0),
      lots(FIRST_LOTS, 0.0),
      allocated(roles.kinds, 0.0),
      roles_(roles),
      agents_(agents),
      headroom_(headroom),
      values_(values),
      kinds_(roles.kinds),
      guaranteedPlain_(roles.kinds, 0.0),
      guaranteedLots_(FIRST_LOTS, 0.0),
      usable_(FIRST_LOTS, 0),
      budget_(roles.kinds, 0.0),
      sums_(roles.kinds, 0.0) {}

void Offering::reserveLots(size_t count) {
  if (count <= lots.size()) return;
  const size_t size = std::max(count, lots.size() * 2);
  guaranteedLots_.assign(size, 0.0);
  usable_.assign(size, 0);
  lots.assign(size, 0.0);
}

METE_NOINLINE void Offering::takeAll(int agent) {
  const Lots& agentLots = agents_.lots(agent);
  reserveLots(agentLots.size());
  guaranteed_ = false;
  copyAmounts(plain.data(), agents_.plain(agent), kinds_);
  for (size_t l = 0; l < agentLots.size(); l++) lots[l] = agentLots[l].amount;
}

bool Offering::isPointless(int agent, int role) {
  if (agents_.hasLots(agent)) return false;
  const size_t top = roles_.index(roles_.roles[role].topRole);
  const double* amounts = agents_.plain(agent);
  for (int k = 0; k < kinds_; k++) {
    if (amounts[k] <= 0 || roles_.limits[top + k] <= roles_.consumed[top + k]) continue;
    if (!headroom_.requiredAny || headroom_.surplus(k) > 0) return false;
    headroom_.holdBack(k);
  }
  return true;
}

bool Offering::beginRole(int agent, int role) {
  if (agents_.agents[agent].taken) return false;
  const Lots& agentLots = agents_.lots(agent);
  reserveLots(agentLots.size());
  bool any = false;
  const double* amounts = agents_.plain(agent);
  for (int k = 0; k < kinds_; k++) {
    if (amounts[k] > 0) any = true;
  }
  for (size_t l = 0; l < agentLots.size(); l++) {
    const EngineLot& lot = agentLots[l];
    const bool isShared = (lot.flags & LotFlag::SHARED) != 0;
    const bool spent = lot.amount <= 0 || (isShared && grantedShared.contains(sharedLotKey(agent, lot)));
    const bool usable = !spent && (lot.role < 0 || roles_.mayUse(role, lot.role));
    usable_[l] = usable ? 1 : 0;
    if (usable) any = true;
  }
  return any;
}

/** Sets the offer to the resources that the role may use and that the client's capabilities (`can`) allow. */
void Offering::readable(int agent, int can) {
  const Lots& agentLots = agents_.lots(agent);
  copyAmounts(plain.data(), agents_.plain(agent), kinds_);
  for (size_t l = 0; l < agentLots.size(); l++) {
    const bool isReadable = usable_[l] != 0 && (agentLots[l].flags & LOT_BARS & ~can) == 0;
    lots[l] = isReadable ? agentLots[l].amount : 0;
  }
}

/**
 * Reduces the amounts that count for quota to the budget, and subtracts them from the budget. If `isHeadroom` is true,
 * each reduction is recorded as caused by headroom.
 */
void Offering::cut(const Lots& agentLots, std::vector<double>& plainAmounts, std::vector<double>& lotAmounts,
                   bool isHeadroom) {
  for (int k = 0; k < kinds_; k++) {
    if (plainAmounts[k] > budget_[k]) {
      plainAmounts[k] = budget_[k];
      if (isHeadroom) headroom_.holdBack(k);
    }
    budget_[k] -= plainAmounts[k];
  }
  for (size_t l = 0; l < agentLots.size(); l++) {
    const EngineLot& lot = agentLots[l];
    if (lotAmounts[l] <= 0 || !isQuotaLot(lot)) continue;
    if (lotAmounts[l] > budget_[lot.kind]) {
      lotAmounts[l] = (lot.flags & LotFlag::INDIVISIBLE) != 0 ? 0 : budget_[lot.kind];
      if (isHeadroom) headroom_.holdBack(lot.kind);
    }
    budget_[lot.kind] -= lotAmounts[l];
  }
}

void Offering::budgetFromLimits(int top) {
  const size_t at = roles_.index(top);
  for (int k = 0; k < kinds_; k++) {
    const double rest = roles_.limits[at + k] - roles_.consumed[at + k];
    budget_[k] = rest > 0 ? rest : 0;
  }
}

void Offering::cutToHeadroom(const Lots& agentLots) {
  if (!headroom_.requiredAny) return;
  for (int k = 0; k < kinds_; k++) budget_[k] = headroom_.surplus(k);
  cut(agentLots, plain, lots, true);
}

METE_NOINLINE bool Offering::isWithheld(int agent, const double* least) {
  takeAll(agent);
  cutToHeadroom(agents_.lots(agent));
  sumUp(agent);

  for (int k = 0; least != nullptr && k < kinds_; k++) {
    if (sums_[k] < least[k]) return true;
  }
  for (size_t minimum = 0; minimum < roles_.minimums.size(); minimum++) {
    if (roles_.reachesMinimum(static_cast<int>(minimum), sums_.data())) return false;
  }
  return true;
}

bool Offering::shape(int agent, int role, int can) {
  const Lots& agentLots = agents_.lots(agent);
  guaranteed_ = false;
  readable(agent, can);
  const int top = roles_.roles[role].topRole;
  if (roles_.roles[top].hasLimits) {
    budgetFromLimits(top);
    cut(agentLots, plain, lots);
  }
  cutToHeadroom(agentLots);
  return isSomething(agentLots.size());
}

bool Offering::shapeGuarantee(int agent, int role, int can) {
  const Lots& agentLots = agents_.lots(agent);
  readable(agent, can);
  guaranteed_ = true;
  const size_t at = roles_.index(role);
  for (int k = 0; k < kinds_; k++) {
    const double unmet = roles_.guarantees[at + k] - roles_.consumed[at + k];
    budget_[k] = unmet > 0 ? unmet : 0;
    guaranteedPlain_[k] = plain[k];
  }
  for (size_t l = 0; l < agentLots.size(); l++) guaranteedLots_[l] = isQuotaLot(agentLots[l]) ? lots[l] : 0;
  cut(agentLots, guaranteedPlain_, guaranteedLots_);
  bool progress = false;
  for (int k = 0; k < kinds_; k++) {
    if (guaranteedPlain_[k] > 0) progress = true;
    plain[k] -= guaranteedPlain_[k];
  }
  for (size_t l = 0; l < agentLots.size(); l++) {
    if (guaranteedLots_[l] > 0) progress = true;
    lots[l] -= guaranteedLots_[l];
  }
  if (!progress) return false;
  cutAdditional(agentLots, role);
  for (int k = 0; k < kinds_; k++) plain[k] += guaranteedPlain_[k];
  for (size_t l = 0; l < agentLots.size(); l++) lots[l] += guaranteedLots_[l];
  return true;
}

/** Cuts the resources that are offered in addition to a guarantee to the role's limits and to the surplus headroom. */
void Offering::cutAdditional(const Lots& agentLots, int role) {
  if (roles_.roles[role].hasLimits) {
    budgetFromLimits(role);
    for (int k = 0; k < kinds_; k++) budget_[k] -= guaranteedPlain_[k];
    for (size_t l = 0; l < agentLots.size(); l++) budget_[agentLots[l].kind] -= guaranteedLots_[l];
    for (int k = 0; k < kinds_; k++) {
      if (budget_[k] < 0) budget_[k] = 0;
    }
    cut(agentLots, plain, lots);
  }
  cutToHeadroom(agentLots);
}

bool Offering::trimGuarantee(int agent) {
  if (!guaranteed_) return true;
  bool progress = false;
  for (int k = 0; k < kinds_; k++) {
    if (guaranteedPlain_[k] > plain[k]) guaranteedPlain_[k] = plain[k];
    if (guaranteedPlain_[k] > 0) progress = true;
  }
  for (size_t l = 0; l < agents_.lots(agent).size(); l++) {
    if (guaranteedLots_[l] > lots[l]) guaranteedLots_[l] = lots[l];
    if (guaranteedLots_[l] > 0) progress = true;
  }
  return progress;
}

bool Offering::isSomething(size_t lotCount) const {
  for (int k = 0; k < kinds_; k++) {
    if (plain[k] > 0) return true;
  }
  for (size_t l = 0; l < lotCount; l++) {
    if (lots[l] > 0) return true;
  }
  return false;
}

bool Offering::reachesMinimum(int agent, int minimum) {
  sumUp(agent);
  return roles_.reachesMinimum(minimum, sums_.data());
}

/** Writes the shaped offer's amount of each kind into `sums_`. */
void Offering::sumUp(int agent) {
  const Lots& agentLots = agents_.lots(agent);
  copyAmounts(sums_.data(), plain.data(), kinds_);
  for (size_t l = 0; l < agentLots.size(); l++) sums_[agentLots[l].kind] += lots[l];
}

bool Offering::isWhole(int agent) const {
  const double* amounts = agents_.plain(agent);
  for (int k = 0; k < kinds_; k++) {
    if (plain[k] != amounts[k]) return false;
  }
  const Lots& agentLots = agents_.lots(agent);
  for (size_t l = 0; l < agentLots.size(); l++) {
    if (lots[l] != agentLots[l].amount || (agentLots[l].flags & LotFlag::SHARED) != 0) return false;
  }
  return true;
}

METE_NOINLINE ValueRef Offering::toValue(int agent) {
  const Value available = agents_.available(agent);
  double* const out = values_.draftFor(values_.length(available));
  double* to = out;
  size_t l = 0;

  for (const double *lot = values_.begin(available), *end = values_.end(available); lot < end; lot = lotEnd(lot)) {
    const Descriptor& descriptor = values_.descriptors[*lot];
    const int flags = descriptor.flags;
    const bool isCounted = (flags & (LotFlag::INDIVISIBLE | LotFlag::SHARED)) != 0;
    double amount = flags == 0 ? plain[descriptor.kind] : 0;
    for (double pieces = flags == 0 ? 0 : piecesOf(flags, lot[1]); pieces > 0; pieces--, l++) {
      amount += isCounted ? static_cast<double>(lots[l] > 0) : lots[l];
    }
    if (!(amount > 0)) continue;

    double* next = copyLot(lot, to);
    if ((flags & LotFlag::NON_SCALAR) == 0) to[1] = amount;
    to = next;
  }
  return values_.make(out, to);
}

void Offering::dropShared(int agent) {
  const Lots& agentLots = agents_.lots(agent);
  for (size_t l = 0; l < agentLots.size(); l++) {
    if ((agentLots[l].flags & LotFlag::SHARED) != 0) lots[l] = 0;
  }
}

void Offering::settle(int agent) {
  for (int k = 0; guaranteed_ && k < kinds_; k++) headroom_.meet(k, guaranteedPlain_[k]);

  const Lots& agentLots = agents_.lots(agent);
  for (size_t l = 0; l < agentLots.size(); l++) {
    if (lots[l] <= 0) continue;

    const EngineLot& lot = agentLots[l];
    if ((lot.flags & LotFlag::SHARED) != 0) {
      grantedShared.insert(sharedLotKey(agent, lot));
    } else if (guaranteed_ && isQuotaLot(lot)) {
      headroom_.meet(lot.kind, guaranteedLots_[l]);
    }
  }
}

void Offering::countInDryRun(int agent, int top) {
  const size_t at = roles_.index(top);
  copyAmounts(allocated.data(), plain.data(), kinds_);
  addAmounts(roles_.consumed.data() + at, plain.data(), kinds_);

  const Lots& agentLots = agents_.lots(agent);
  for (size_t l = 0; l < agentLots.size(); l++) {
    const EngineLot& lot = agentLots[l];
    if ((lot.flags & LotFlag::NON_SCALAR) == 0) allocated[lot.kind] += lots[l];
    if (isQuotaLot(lot)) roles_.consumed[at + lot.kind] += lots[l];
  }
}

}  // namespace mete
