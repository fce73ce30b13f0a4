/** Sizes the slots, and counts the free ones. */
#include "core/slots.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>

#include "core/visit.h"

namespace mete {

namespace {

double greatestCommonDivisor(double a, double b) {
  return b > 0 ? greatestCommonDivisor(b, std::fmod(a, b)) : a;
}

}  // namespace

void Slots::begin(const std::vector<int32_t>& competitors) {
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
  countedAgents.clear();
  for (int agent = 0; agent < agents.idLimit() && free < enough; agent++) {
    if (!agents.stocked.has(agent) || !agents.hasAtLeast(agent, size)) continue;

    const auto excludes = [&](int constraint) { return isExcludedBy(tables_.excluded, constraint, agent); };
    if ((agents.agents[agent].bars & lacks) != 0 || std::ranges::any_of(constraints, excludes)) continue;

    const double slots = isDeclined(agent) ? 0 : fitting(agent, size, LotFlag::RESERVED);
    if (slots > 0) countedAgents.push_back(agent);
    free += slots;
  }
  return free;
}

double Slots::refine() {
  bottleneck_ = findBottleneck();
  unit_ = 0;
  for (const TaskRequest* request : requests_) unit_ = greatestCommonDivisor(needOf(*request, bottleneck_), unit_);
  measure();
  hasShapes_ = size != leastSize_;

  double free = 0;
  for (const int32_t agent : countedAgents) {
    if (!needsMix(agent)) free += fitting(agent, size, LotFlag::RESERVED);
  }
  return free;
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

/**
 * The scarcest scalar kind that all tasks need; -1 if there is none. If two kinds are equally scarce and are needed in
 * equal amounts, the result is also -1, so that it never depends on how kinds are numbered.
 */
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
  for (int place = 0; place < refusals.count(agent); place++) {
    for (const int32_t client : competitors_) {
      if (refusals.isRefusedBy(agent, place, client)) return true;
    }
  }
  return false;
}

/** How many times `slot` fits on an agent. Lots that have one of the `ignored` flags do not count. */
double Slots::fitting(int agent, const std::vector<double>& slot, int ignored) const {
  const AgentTable& agents = tables_.agents;
  double times = std::numeric_limits<double>::infinity();
  for (int k = 0; k < agents.kinds; k++) {
    if (slot[k] == 0) continue;

    times = std::min(times, agents.amountWithout(agent, k, NOT_FOR_TASKS | ignored) / slot[k]);
  }
  return std::floor(times);
}

}  // namespace mete
