/** Agents, their available resources, and the lists of open and named agents. */
#include "core/agent_table.h"

#include <algorithm>
#include <cstddef>
#include <numeric>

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
  if (!a.known) {
    a.known = true;
    a.uniform = true;
    a.grantedRun = 0;
    a.indivisible = false;
    a.hasScalarLots = false;
    a.taken = false;
    a.heldInStage1 = false;
  }
  a.ordinal = ordinal;
  a.offerable = offerable;
  a.bars = static_cast<uint8_t>(bars);
  openAgent(agent);
}

void AgentTable::removeAgent(int agent) {
  if (!agents[agent].taken) countHeadroom(agent, -1);
  agents[agent].known = false;
  agents[agent].lots = nullptr;
  std::fill_n(plain(agent), kinds, 0.0);
  for (std::vector<double>& column : free_) column[agent] = 0;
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
    if ((lot.flags & LotFlag::NON_SCALAR) == 0) a.hasScalarLots = true;
    if (!isQuotaLot(lot)) continue;
    if ((lot.flags & LotFlag::INDIVISIBLE) != 0) a.indivisible = true;
  }
  a.uniform = (flags & NOT_UNIFORM) == 0;
  countHeadroom(agent, 1);
  openAgent(agent);
}

void AgentTable::copyAvailable(int from, int agent) {
  Agent& a = agents[agent];
  if (!a.taken) countHeadroom(agent, -1);
  if (agent != from) copyAmounts(plain(agent), plain(from), kinds);
  for (int k = 0; k < kinds; k++) free(k, agent) = plain(from)[k];
  for (const EngineLot& lot : lots(from)) free(lot.kind, agent) += lot.amount;
  const Agent& source = agents[from];
  a.lots = source.lots;
  a.uniform = source.uniform;
  a.indivisible = source.indivisible;
  a.hasScalarLots = source.hasScalarLots;
  a.taken = false;
  countHeadroom(agent, 1);
  openAgent(agent);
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
}

void AgentTable::sumLots(int agent, double sign, std::vector<double>& all, std::vector<double>& governed) const {
  for (const EngineLot& lot : lots(agent)) {
    if ((lot.flags & LotFlag::NON_SCALAR) != 0) continue;
    all[lot.kind] += sign * lot.amount;
    if (isQuotaLot(lot)) governed[lot.kind] += sign * lot.amount;
  }
}

void AgentTable::openAll() {
  for (int agent = 0; agent < rows(); agent++) {
    const Agent& a = agents[agent];
    if (a.known && (!a.open || a.forSurplus) && hasAnything(agent)) openAgent(agent);
  }
}

void AgentTable::openForSurplus() {
  for (int agent = 0; agent < rows(); agent++) {
    Agent& a = agents[agent];
    if (a.heldInStage1 && a.known) {
      a.heldInStage1 = false;
      openAgent(agent);
    } else if (isIdle(agent)) {
      openAgent(agent);
      a.forSurplus = true;
    }
  }
}

bool AgentTable::hasSkipped() const {
  for (int agent = 0; agent < rows(); agent++) {
    if (isIdle(agent) || agents[agent].forSurplus) return true;
  }
  return false;
}

void AgentTable::closedWith(const std::vector<double>& least, bool allAgents, std::vector<int32_t>& list) {
  const bool needsAny = std::ranges::any_of(least, [](double amount) { return amount > 0; });
  const size_t count = allAgents ? findWith(least) : named.size();
  for (size_t i = 0; i < count; i++) {
    const int agent = allAgents ? found_[i] : named[i];
    if (!isClosedCandidate(agent)) continue;
    if (needsAny ? hasAtLeast(agent, least) : hasAnything(agent)) list.push_back(agent);
  }
}

/** Fills `found_` with the agents that have enough of the first kind that is needed; returns their number. */
size_t AgentTable::findWith(const std::vector<double>& least) {
  const size_t length = agents.size();
  if (found_.size() < length) found_.resize(length);
  const auto kind = std::ranges::find_if(least, [](double amount) { return amount > 0; });
  if (kind == least.end()) {
    std::iota(found_.begin(), found_.begin() + static_cast<std::ptrdiff_t>(length), 0);
    return length;
  }
  return findAtLeast(free_[kind - least.begin()].data(), length, *kind, found_.data());
}

void AgentTable::compactOpen() {
  std::erase_if(open, [this](int32_t agent) { return !agents[agent].open; });
}

void AgentTable::clearNamed() {
  for (const int32_t agent : named) agents[agent].named = false;
  named.clear();
}

}  // namespace mete
