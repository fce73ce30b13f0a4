/** Sizes the slots, and counts the free ones. */
#include "core/slots.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>

#include "core/visit.h"

namespace mete {

namespace {

/** With fewer competitors, or room for fewer of the largest tasks, a pair saves few offers and leaves larger gaps. */
constexpr size_t MIN_PAIRED_CLIENTS = 4;
constexpr double MIN_PAIRED_TASKS = 4;

double greatestCommonDivisor(double a, double b) {
  return b > 0 ? greatestCommonDivisor(b, std::fmod(a, b)) : a;
}

}  // namespace

void Slots::begin(const std::vector<int32_t>& competitors) {
  amounts_.resize(tables_.roles.kinds);
  competitors_ = competitors;
  requests_.clear();
  for (const int32_t client : competitors) {
    for (const TaskRequest& request : tables_.demands.of(client)) {
      if (request.wanted > 0) requests_.push_back(&request);
    }
  }

  bottleneck_ = -1;
  hasShapes_ = false;
  measure();
}

double Slots::countFree(double enough) {
  const AgentTable& agents = tables_.agents;
  int lacks = 0;
  std::set<int> constraints;
  for (const TaskRequest* request : requests_) constraints.insert(request->constraint);
  for (const int32_t client : competitors_) {
    lacks |= tables_.roles.clients[client].lacks;
    constraints.insert(tables_.roles.clients[client].constraint);
  }
  constraints.erase(-1);

  double free = 0;
  pool.clear();
  for (int agent = 0; agent < agents.rows() && free < enough; agent++) {
    if (!agents.stocked.has(agent) || !agents.hasAtLeast(agent, size)) continue;

    const auto excludes = [&](int constraint) { return isExcludedBy(tables_.excluded, constraint, agent); };
    if ((agents.agents[agent].bars & lacks) != 0 || std::ranges::any_of(constraints, excludes)) continue;
    if (isDeclined(agent)) continue;

    readAmounts(agent, LotFlag::RESERVED);
    const double slots = fitting(size);
    if (slots > 0) pool.push_back(agent);
    free += slots;
  }
  return free;
}

void Slots::refine() {
  bottleneck_ = findBottleneck();
  unit_ = 0;
  for (const TaskRequest* request : requests_) unit_ = greatestCommonDivisor(needOf(*request, bottleneck_), unit_);
  measure();
  hasShapes_ = size != leastSize_;
}

const Space& Slots::read(int agent, int ignored) {
  const bool hasReservations = readAmounts(agent, ignored);
  space.atLeast = fitting(size);
  space.atMost = fitting(leastSize_);
  space.mix = Mix::NONE;
  if (!hasShapes_ || space.atLeast == space.atMost) return space;

  int tightKinds = 0;
  for (int k = 0; k < tables_.roles.kinds; k++) {
    if (size[k] == 0 || amounts_[k] / size[k] >= space.atMost) continue;
    tightKinds++;
    space.tightKind = k;
    space.tightAmount = amounts_[k];
  }

  const bool canPair = tightKinds == 1 && bottleneck_ >= 0 && !hasReservations;
  const bool pays = competitors_.size() >= MIN_PAIRED_CLIENTS && space.atLeast >= MIN_PAIRED_TASKS * mostPerTask;
  space.mix = canPair && pays ? Mix::PAIR : Mix::ALL;
  return space;
}

void Slots::measure() {
  const int kinds = tables_.roles.kinds;
  size.assign(kinds, 0.0);
  leastSize_.assign(kinds, std::numeric_limits<double>::infinity());
  mostPerTask = 1;

  for (const TaskRequest* request : requests_) {
    const double slots = perTask(*request);
    mostPerTask = std::max(mostPerTask, slots);
    for (int k = 0; k < kinds; k++) {
      const double need = needOf(*request, k) / slots;
      size[k] = std::max(size[k], need);
      leastSize_[k] = std::min(leastSize_[k], need);
    }
  }
}

/** The scarcest scalar that all tasks need; -1 if there is none. The numbering of kinds never breaks a tie. */
int Slots::findBottleneck() const {
  int bottleneck = -1;
  double leastSupply = std::numeric_limits<double>::infinity();
  double leastNeed = std::numeric_limits<double>::infinity();

  for (int k = 0; k < tables_.agents.kinds; k++) {
    if (leastSize_[k] == 0 || tables_.forest.total(k) <= 0) continue;

    const double need = leastSize_[k] + size[k];
    const double supply = tables_.agents.headroom[k] / need;
    if (supply > leastSupply || (supply == leastSupply && need > leastNeed)) continue;

    bottleneck = supply == leastSupply && need == leastNeed ? -1 : k;
    leastSupply = supply;
    leastNeed = need;
  }
  return bottleneck;
}

/** Whether a competitor has an offer filter on the agent. */
bool Slots::isDeclined(int agent) const {
  const RefusalTable& refusals = tables_.refusals;
  for (int refusal = refusals.latest(agent); refusal >= 0; refusal = refusals.previous(refusal)) {
    for (const int32_t client : competitors_) {
      if (refusals.isRefusedBy(refusal, client)) return true;
    }
  }
  return false;
}

/** Fills `amounts_`. Returns whether the agent has reservations of a kind that the tasks need. */
bool Slots::readAmounts(int agent, int ignored) {
  const AgentTable& agents = tables_.agents;
  std::copy_n(agents.plain(agent), agents.kinds, amounts_.begin());

  bool hasReservations = false;
  for (const EngineLot& lot : agents.lots(agent)) {
    if (lot.amount <= 0 || size[lot.kind] == 0 || (lot.flags & NOT_FOR_TASKS) != 0) continue;
    if ((lot.flags & LotFlag::RESERVED) != 0) hasReservations = true;
    if ((lot.flags & ignored) == 0) amounts_[lot.kind] += lot.amount;
  }
  return hasReservations;
}

/** How often `slot` fits into `amounts_`. */
double Slots::fitting(const std::vector<double>& slot) const {
  double times = std::numeric_limits<double>::infinity();
  for (size_t k = 0; k < slot.size(); k++) {
    if (slot[k] > 0) times = std::min(times, amounts_[k] / slot[k]);
  }
  return std::floor(times);
}

}  // namespace mete
