/** Agents, their available resources, and which of them are open. */
#include "core/agent_table.h"

#include <algorithm>
#include <cstddef>

#include "core/demand.h"
#include "core/inlining.h"

namespace mete {

namespace {

/** The table initializes this many entries at a time. */
constexpr int ENTRY_STEP = 64;

/** When a table is full, its capacity grows 16-fold if it has fewer entries than this, and doubles otherwise. */
constexpr int SMALL_TABLE = 32768;

}  // namespace

/**
 * Makes room for an agent. Page faults cost more than adding the agent itself, so the table is reallocated rarely, and
 * its spare memory is left untouched.
 */
void AgentTable::reserve(int agent) {
  if (agent >= capacity_) capacity_ = std::max({64, capacity_ * 2, agent + 1});
  if (agent < idLimit()) return;
  const int size = (agent / ENTRY_STEP + 1) * ENTRY_STEP;
  if (static_cast<size_t>(size) > agents.capacity()) {
    const int room = std::max(size, idLimit() * (idLimit() < SMALL_TABLE ? 16 : 2));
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
  const bool isKnown = all.has(agent);
  const bool keepsRank = isKnown && a.ordinal == ordinal && ((a.bars ^ bars) & GPU_BAR) == 0;
  if (isKnown && !keepsRank) ranks[groupOf(agent)].remove(agent);

  if (!isKnown) {
    a.grantedRun = 0;
    all.add(agent);
  }
  a.ordinal = ordinal;
  a.offerable = offerable;
  a.bars = static_cast<uint8_t>(bars);

  if (!keepsRank) ranks[groupOf(agent)].add(agent, ordinal);
  restock(agent);
}

void AgentTable::removeAgent(int agent) {
  ranks[groupOf(agent)].remove(agent);
  all.remove(agent);
  heldInStage1.remove(agent);
}

/** Takes over the caller's reference to the value. */
void AgentTable::replace(int agent, Value value) {
  Agent& a = agents[agent];
  const Value before = a.value;
  if (!a.taken) countHeadroom(agent, -1);

  a.value = value;
  a.taken = false;
  if (value != before) readAmounts(agent);
  values_.drop(before);
  countHeadroom(agent, 1);
}

/** Derives the agent's amounts and flags from its value. */
METE_NOINLINE METE_FLATTEN void AgentTable::readAmounts(int agent) {
  Agent& a = agents[agent];
  clearAmounts(plain(agent), kinds);
  for (std::vector<double>& column : free_) column[agent] = 0;
  a.indivisible = a.hasScalarLots = false;

  int anyFlags = 0;
  for (const double *lot = values_.begin(a.value), *end = values_.end(a.value); lot < end; lot = lotEnd(lot)) {
    const int kind = values_.descriptors[*lot].kind;
    const int flags = values_.descriptors[*lot].flags;
    const double amount = amountOf(lot);
    free(kind, agent) += amount;
    anyFlags |= flags;

    if (flags == 0) {
      addToAmount(plain(agent), kinds, kind, amount);
    } else if ((flags & LotFlag::NON_SCALAR) == 0) {
      a.hasScalarLots = true;
    } else {
      isNonScalar[kind] = 1;
    }
    if ((flags & (OUTSIDE_QUOTA | LotFlag::INDIVISIBLE)) == LotFlag::INDIVISIBLE) a.indivisible = true;
  }

  a.lotFlags = static_cast<uint8_t>(anyFlags);
  if (isUniform(agent)) {
    special.remove(agent);
  } else {
    special.add(agent);
  }
  if (agent == unpackedAgent_) unpackedAgent_ = NO_AGENT;
}

/**
 * The amount that a packed lot adds to its kind: the thousandths of a scalar, or 1000 for each item of ranges or a set.
 * A shared lot counts as one copy.
 */
double AgentTable::amountOf(const double* lot) const {
  const Descriptor& descriptor = values_.descriptors[*lot];
  if ((descriptor.flags & LotFlag::NON_SCALAR) != 0) return 1000 * countItems(lot);
  return (descriptor.flags & LotFlag::SHARED) == 0 ? descriptor.unit * lot[1] : descriptor.unit;
}

METE_NOINLINE void AgentTable::countLotsInHeadroom(int agent, double sign) {
  const Value value = agents[agent].value;
  for (const double *lot = values_.begin(value), *end = values_.end(value); lot < end; lot = lotEnd(lot)) {
    const Descriptor& descriptor = values_.descriptors[*lot];
    if (descriptor.flags != 0 && (descriptor.flags & OUTSIDE_QUOTA) == 0)
      headroom[descriptor.kind] += sign * amountOf(lot);
  }
}

METE_NOINLINE void AgentTable::unpack(int agent) const {
  const Value value = agents[agent].value;
  unpackedAgent_ = agent;
  unpacked_.clear();
  if (!hasLots(agent)) return;

  for (const double *lot = values_.begin(value), *end = values_.end(value); lot < end; lot = lotEnd(lot)) {
    const auto [unit, identity, kind, role, flags] = values_.descriptors[*lot];
    const double pieces = flags == 0 ? 0 : piecesOf(flags, lot[1]);
    for (double count = 0; count < pieces; count++) {
      unpacked_.push_back({amountOf(lot) / pieces, identity, kind, role, flags});
    }
  }

  if (!isInDryRun(agent)) return;
  for (size_t l = 0; l < unpacked_.size(); l++) unpacked_[l].amount = dryRunLots_[agents[agent].dryRunAt + l];
}

void AgentTable::takeInDryRun(int agent, const std::vector<double>& plainAmounts,
                              const std::vector<double>& lotAmounts) {
  bool isAnyLeft = false;
  double* amounts = plain(agent);
  for (int k = 0; k < kinds; k++) {
    amounts[k] -= plainAmounts[k];
    free(k, agent) -= plainAmounts[k];
    headroom[k] -= plainAmounts[k];
    if (amounts[k] > 0) isAnyLeft = true;
  }

  const size_t count = lots(agent).size();
  if (!isInDryRun(agent)) {
    inDryRun_.push_back(agent);
    agents[agent].dryRunAt = static_cast<int32_t>(dryRunLots_.size());
    dryRunLots_.resize(dryRunLots_.size() + count);
  }

  for (size_t l = 0; l < count; l++) {
    EngineLot& lot = unpacked_[l];
    lot.amount -= lotAmounts[l];
    dryRunLots_[agents[agent].dryRunAt + l] = lot.amount;
    free(lot.kind, agent) -= lotAmounts[l];
    if (isQuotaLot(lot)) headroom[lot.kind] -= lotAmounts[l];
    if (lot.amount > 0) isAnyLeft = true;
  }
  if (!isAnyLeft) agents[agent].taken = true;
}

void AgentTable::endDryRun(const std::vector<double>& before) {
  for (const int32_t agent : inDryRun_) {
    agents[agent].taken = false;
    agents[agent].dryRunAt = -1;
    readAmounts(agent);
  }
  inDryRun_.clear();
  dryRunLots_.clear();
  headroom = before;
}

bool AgentTable::hasRoomFor(int agent, const TaskRequest& request) const {
  return std::ranges::none_of(request.entries,
                              [&](const TaskEntry& entry) { return free_[entry.kind][agent] < entry.amount; });
}

void AgentTable::renewFamilyBounds() {
  families.forgetFree();
  stocked.forEach([this](int agent) { families.noteFree(agent, free_); });
}

double AgentTable::amountWithout(int agent, int kind, int flags) const {
  if ((agents[agent].lotFlags & flags) == 0) return free_[kind][agent];

  double amount = plain(agent)[kind];
  for (const EngineLot& lot : lots(agent)) {
    if (lot.kind == kind && (lot.flags & flags) == 0) amount += lot.amount;
  }
  return amount;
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
