/** Agents, their available resources, and which of them are open. */
#include "core/agent_table.h"

#include <algorithm>
#include <cstddef>

namespace mete {

namespace {

/** Rows are initialized in steps of this number. */
constexpr int ROW_STEP = 64;

/** A table with fewer rows than this allocates room for 16 times as many, a larger one for twice as many. */
constexpr int SMALL_TABLE = 32768;

}  // namespace

/** Page faults cost more than adding agents. So the table is seldom moved, and its spare memory is not touched. */
void AgentTable::reserve(int agent) {
  if (agent >= capacity_) capacity_ = std::max({64, capacity_ * 2, agent + 1});
  if (agent < rows()) return;
  const int size = (agent / ROW_STEP + 1) * ROW_STEP;
  if (static_cast<size_t>(size) > agents.capacity()) {
    const int room = std::max(size, rows() * (rows() < SMALL_TABLE ? 16 : 2));
    plain_.reserve(index(room));
    for (std::vector<double>& column : free_) column.reserve(room);
    agents.reserve(room);
  }
  plain_.resize(index(size), 0.0);
  for (std::vector<double>& column : free_) column.resize(size, 0.0);
  agents.resize(size);
}

void AgentTable::setAgent(int agent, uint32_t ordinal, bool offerable, int bars) {
  reserve(agent);
  Agent& a = agents[agent];
  const bool keepsRank = a.known && a.ordinal == ordinal && ((a.bars ^ bars) & GPU_BAR) == 0;
  if (a.known && !keepsRank) ranks[groupOf(agent)].remove(agent);

  if (!a.known) {
    a.known = true;
    a.uniform = true;
    a.grantedRun = 0;
    a.indivisible = false;
    a.hasScalarLots = false;
    a.taken = false;
    all.add(agent);
  }
  a.ordinal = ordinal;
  a.offerable = offerable;
  a.bars = static_cast<uint8_t>(bars);

  if (!keepsRank) ranks[groupOf(agent)].add(agent, ordinal);
  restock(agent);
}

void AgentTable::removeAgent(int agent) {
  if (!agents[agent].taken) countHeadroom(agent, -1);
  agents[agent].known = false;
  agents[agent].lots = nullptr;
  std::fill_n(plain(agent), kinds, 0.0);
  for (std::vector<double>& column : free_) column[agent] = 0;

  ranks[groupOf(agent)].remove(agent);
  for (AgentSet* set : {&all, &heldInStage1, &special}) set->remove(agent);
  unstock(agent);
}

void AgentTable::setUniform(int agent, bool isUniform) {
  agents[agent].uniform = isUniform;
  if (isUniform) {
    special.remove(agent);
  } else {
    special.add(agent);
  }
}

void AgentTable::countLotsInHeadroom(int agent, double sign) {
  for (const EngineLot& lot : lots(agent)) {
    if (isQuotaLot(lot)) headroom[lot.kind] += sign * lot.amount;
  }
}

Lots& AgentTable::ownLots(int agent) {
  std::shared_ptr<Lots>& list = agents[agent].lots;
  if (list.use_count() != 1) list = std::make_shared<Lots>(lots(agent));
  return *list;
}

void AgentTable::setAvailable(int agent, const double* vector, const Lots& newLots) {
  if (!agents[agent].taken) countHeadroom(agent, -1);
  copyAmounts(plain(agent), vector, kinds);
  for (int k = 0; k < kinds; k++) free(k, agent) = vector[k];
  Agent& a = agents[agent];
  if (newLots.empty()) {
    a.lots = nullptr;
  } else if (a.lots.use_count() == 1) {
    *a.lots = newLots;
  } else {
    a.lots = std::make_shared<Lots>(newLots);
  }
  int flags = 0;
  a.indivisible = false;
  a.hasScalarLots = false;
  a.taken = false;
  for (const EngineLot& lot : newLots) {
    free(lot.kind, agent) += lot.amount;
    flags |= lot.flags;
    if ((lot.flags & LotFlag::NON_SCALAR) == 0) {
      a.hasScalarLots = true;
    } else {
      isNonScalar[lot.kind] = 1;
    }
    if (!isQuotaLot(lot)) continue;
    if ((lot.flags & LotFlag::INDIVISIBLE) != 0) a.indivisible = true;
  }
  setUniform(agent, (flags & NOT_UNIFORM) == 0);
  countHeadroom(agent, 1);
  restock(agent);
}

void AgentTable::copyAvailable(int from, int agent) {
  Agent& a = agents[agent];
  if (!a.taken) countHeadroom(agent, -1);
  if (agent != from) copyAmounts(plain(agent), plain(from), kinds);
  for (int k = 0; k < kinds; k++) free(k, agent) = plain(from)[k];
  for (const EngineLot& lot : lots(from)) free(lot.kind, agent) += lot.amount;
  const Agent& source = agents[from];
  a.lots = source.lots;
  setUniform(agent, source.uniform);
  a.indivisible = source.indivisible;
  a.hasScalarLots = source.hasScalarLots;
  a.taken = false;
  countHeadroom(agent, 1);
  restock(agent);
}

void AgentTable::take(int agent, const std::vector<double>& plainAmounts, const std::vector<double>& lotAmounts) {
  double* amounts = plain(agent);
  for (int k = 0; k < kinds; k++) {
    amounts[k] -= plainAmounts[k];
    free(k, agent) -= plainAmounts[k];
    headroom[k] -= plainAmounts[k];
  }
  for (size_t l = 0; l < lots(agent).size(); l++) {
    if (lotAmounts[l] <= 0 || (lots(agent)[l].flags & LotFlag::SHARED) != 0) continue;
    EngineLot& lot = ownLots(agent)[l];
    lot.amount -= lotAmounts[l];
    free(lot.kind, agent) -= lotAmounts[l];
    if (isQuotaLot(lot)) headroom[lot.kind] -= lotAmounts[l];
  }
  if (!hasAnything(agent)) unstock(agent);
}

void AgentTable::sumLots(int agent, double sign, std::vector<double>& scalars, std::vector<double>& governed) const {
  for (const EngineLot& lot : lots(agent)) {
    if ((lot.flags & LotFlag::NON_SCALAR) != 0) continue;
    scalars[lot.kind] += sign * lot.amount;
    if (isQuotaLot(lot)) governed[lot.kind] += sign * lot.amount;
  }
}

void AgentTable::openAll() {
  if (open.size() < stocked.size()) open = stocked;
  if (hasSkipped()) openInStage1 = stocked;
}

void AgentTable::openForSurplus() {
  open = stocked;
  heldInStage1.forEach([this](int agent) { openAgent(agent); });
  heldInStage1.clear();
}

int AgentTable::scarcestKind(const std::vector<double>& least) const {
  int scarcest = -1;
  for (int k = 0; k < kinds; k++) {
    if (least[k] <= 0 || isNonScalar[k] != 0) continue;
    if (scarcest < 0 || headroom[k] / least[k] < headroom[scarcest] / least[scarcest]) scarcest = k;
  }
  return scarcest;
}

std::span<const int32_t> AgentTable::findWith(int kind, double amount) {
  if (found_.size() < agents.size()) found_.resize(agents.size());
  return {found_.data(), findAtLeast(free_[kind].data(), agents.size(), amount, found_.data())};
}

}  // namespace mete
