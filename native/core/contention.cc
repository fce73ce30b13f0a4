/** Compares the tasks of competing clients with the free slots of the cluster, and with quota. */
#include "core/contention.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>

#include "core/inlining.h"
#include "core/visit.h"

namespace mete {

namespace {

/** Allows for rounding errors when two increments of a share are compared. */
constexpr double ALMOST_ALL = 0.999999;

}  // namespace

Contention::Contention(EngineTables& tables, Visit& visit)
    : tables_(tables), visit_(visit), slot_(tables.roles.kinds, 0.0), amounts_(tables.roles.kinds, 0.0) {}

void Contention::beginStage(int stage) {
  stage_ = stage;
  supply_ = Supply::ENOUGH;
  competitors_.clear();
}

METE_NOINLINE bool Contention::mustDivide(int agent) {
  if (!areSeveralWaiting()) return false;
  if (supply_ == Supply::CONTENDED) return true;

  // An incremental cycle skips the agents on which nothing is granted, so these must not change the verdict.
  const auto wouldTake = [this](int32_t client) { return visit_.wouldTake(client, stage_); };
  if (std::none_of(waiting.rbegin(), waiting.rend(), wouldTake)) return false;

  if (admitCompetitors()) supply_ = assessSupply();
  if (supply_ == Supply::SHORT) spendSlots(agent);
  return supply_ == Supply::CONTENDED;
}

/** Drops satisfied clients from the end of the list until its last two wait. */
bool Contention::areSeveralWaiting() {
  while (waiting.size() >= 2) {
    if (!tables_.ready.has(waiting.back())) {
      waiting.pop_back();
    } else if (!tables_.ready.has(waiting[waiting.size() - 2])) {
      waiting.erase(waiting.end() - 2);
    } else {
      return true;
    }
  }
  return false;
}

/** Makes competitors of the bystanders that could use the visited agent. Returns whether there are any. */
bool Contention::admitCompetitors() {
  const size_t before = competitors_.size();
  if (before == 0) bystanders_ = waiting;

  std::erase_if(bystanders_, [this](int32_t client) {
    const bool competes = visit_.wouldTake(client, 2) || (stage_ == 1 && visit_.wouldTake(client, 1));
    if (competes) competitors_.push_back(client);
    return competes;
  });
  return competitors_.size() > before;
}

Contention::Supply Contention::assessSupply() {
  const AgentTable& agents = tables_.agents;
  std::erase_if(competitors_, [this](int32_t client) { return !tables_.ready.has(client); });
  if (competitors_.size() < 2) return Supply::ENOUGH;

  double tasks = 0;
  std::fill(slot_.begin(), slot_.end(), 0.0);
  for (const int32_t client : competitors_) {
    tasks += tables_.demands.wantedBy(client);
    tables_.demands.keepLargest(client, slot_);
  }

  // In a full cluster the sum of all free resources decides, and no agent needs to be read.
  const int kind = agents.scarcestKind(slot_);
  const double count = static_cast<double>(competitors_.size());
  if (kind >= 0 && agents.headroom[kind] < count * slot_[kind]) return Supply::CONTENDED;
  if (isQuotaContended()) return Supply::CONTENDED;

  freeSlots_ = countSlots(tasks);
  if (freeSlots_ >= tasks) return Supply::ENOUGH;
  if (stage_ == 1 || !areCompetitorsAlike()) return Supply::CONTENDED;

  stride_ = longestStride();
  return Supply::SHORT;
}

/** Whether the competitors need more than a limit that they share, or than the guarantees of others leave. */
bool Contention::isQuotaContended() const {
  const RoleTable& roles = tables_.roles;
  const QuotaLedger& ledger = tables_.ledger;
  if (roles.limitedCount == 0 && !ledger.requiredAny) return false;

  const std::map<int, QuotaDemand> byTopRole = demandByTopRole();
  for (int k = 0; k < roles.kinds; k++) {
    const double size = slot_[k];
    if (size == 0 || tables_.agents.isNonScalar[k] == 1) continue;

    double beyondGuarantees = 0;
    for (const auto& [top, demand] : byTopRole) {
      const size_t i = roles.index(top) + k;
      if (demand.clients > 1 && demand.tasks * size > roles.limits[i] - roles.consumed[i]) return true;

      const double unmet = std::max(0.0, roles.guarantees[i] - roles.consumed[i]);
      beyondGuarantees += demand.tasks * size - std::min(unmet, demand.guaranteedTasks * size);
    }
    if (ledger.requiredAny && beyondGuarantees > ledger.surplus(k)) return true;
  }
  return false;
}

std::map<int, Contention::QuotaDemand> Contention::demandByTopRole() const {
  std::map<int, QuotaDemand> byTopRole;
  for (const int32_t client : competitors_) {
    const int role = tables_.roles.clients[client].role;
    const int top = tables_.roles.roles[role].topRole;
    QuotaDemand& demand = byTopRole[top];

    demand.clients++;
    demand.tasks += tables_.demands.wantedBy(client);
    if (stage_ == 1 && role == top) demand.guaranteedTasks += tables_.demands.wantedBy(client);
  }
  return byTopRole;
}

/** Counts the free slots that every competitor may use, until there are `enough`. */
double Contention::countSlots(double enough) {
  const AgentTable& agents = tables_.agents;
  int lacks = 0;
  std::set<int> constraints;
  for (const int32_t client : competitors_) {
    lacks |= tables_.roles.clients[client].lacks;
    constraints.insert(tables_.roles.clients[client].constraint);
    for (const TaskRequest& request : tables_.demands.of(client)) {
      if (request.wanted > 0) constraints.insert(request.constraint);
    }
  }

  double slots = 0;
  for (int agent = 0; agent < agents.rows() && slots < enough; agent++) {
    if (!agents.stocked.has(agent) || !agents.hasAtLeast(agent, slot_)) continue;

    const auto excludes = [&](int constraint) { return isExcludedBy(tables_.excluded, constraint, agent); };
    if ((agents.agents[agent].bars & lacks) != 0 || std::ranges::any_of(constraints, excludes)) continue;
    if (!isDeclined(agent)) slots += slotsOn(agent, NOT_FOR_TASKS | LotFlag::RESERVED);
  }
  return slots;
}

/** Whether a competitor has an offer filter on the agent. */
bool Contention::isDeclined(int agent) const {
  const RefusalTable& refusals = tables_.refusals;
  for (int refusal = refusals.latest(agent); refusal >= 0; refusal = refusals.previous(refusal)) {
    for (const int32_t client : competitors_) {
      if (refusals.isRefusedBy(refusal, client)) return true;
    }
  }
  return false;
}

/** The slots that fit on an agent, without the lots that have one of the `ignored` flags. */
double Contention::slotsOn(int agent, int ignored) {
  const AgentTable& agents = tables_.agents;
  std::copy_n(agents.plain(agent), agents.kinds, amounts_.begin());
  for (const EngineLot& lot : agents.lots(agent)) {
    if ((lot.flags & ignored) == 0) amounts_[lot.kind] += lot.amount;
  }

  double slots = std::numeric_limits<double>::infinity();
  for (int k = 0; k < agents.kinds; k++) {
    if (slot_[k] > 0) slots = std::min(slots, std::floor(amounts_[k] / slot_[k]));
  }
  return slots;
}

/** Whether all tasks are equal, all roles are siblings, and a task adds the same to every dominant share. */
bool Contention::areCompetitorsAlike() {
  const RoleTable& roles = tables_.roles;
  std::set<int> parents;

  amounts_ = slot_;
  for (const int32_t client : competitors_) {
    const int roleNode = roles.roles[roles.clients[client].role].roleNode;
    if (roleNode < 0 || !growsByWholeSlot(roleNode) || !growsByWholeSlot(roles.clients[client].node)) return false;
    parents.insert(tables_.forest.parent(roleNode));
    tables_.demands.keepLeast(client, amounts_, false);
  }
  return parents.size() == 1 && amounts_ == slot_;
}

/** False if the node has another dominant resource than a slot: then a task adds less to its share. */
bool Contention::growsByWholeSlot(int node) const {
  const SorterForest& forest = tables_.forest;
  const double* allocation = forest.allocation(node);
  double before = 0;
  double after = 0;
  double ofSlot = 0;
  for (int k = 0; k < forest.kinds; k++) {
    if (forest.total(k) <= 0 || forest.isUnfair(k)) continue;
    before = std::max(before, allocation[k] / forest.total(k));
    after = std::max(after, (allocation[k] + slot_[k]) / forest.total(k));
    ofSlot = std::max(ofSlot, slot_[k] / forest.total(k));
  }
  return after - before > ALMOST_ALL * ofSlot;
}

/** An upper bound of the tasks that DRF hands out from one task of a competitor to its next. */
double Contention::longestStride() const {
  std::map<int, int> clientsByRole;
  for (const int32_t client : competitors_) clientsByRole[tables_.roles.clients[client].role]++;

  double largestWeight = 0;
  double mostClientsPerWeight = 0;
  for (const auto& [role, clients] : clientsByRole) {
    const double weight = tables_.forest.weight(tables_.roles.roles[role].roleNode);
    largestWeight = std::max(largestWeight, weight);
    mostClientsPerWeight = std::max(mostClientsPerWeight, clients / weight);
  }
  return static_cast<double>(clientsByRole.size()) * largestWeight * mostClientsPerWeight;
}

/** One client may take the whole agent only if enough slots remain for the others to catch up. */
void Contention::spendSlots(int agent) {
  const double slots = slotsOn(agent, NOT_FOR_TASKS);
  freeSlots_ -= slots;
  if (freeSlots_ < slots * stride_) supply_ = Supply::CONTENDED;
}

}  // namespace mete
