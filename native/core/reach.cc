/** Compares what clients wait for with their quota and constraints. */
#include "core/reach.h"

#include <algorithm>
#include <limits>

namespace mete {

void Reach::clear() {
  isEverywhere = false;
  hasSpecial_ = false;
  agents.clear();
  constraints_.assign(tables_.excluded.size(), false);
}

void Reach::addClient(int client, int stage) {
  if (isEverywhere || (stage == 1 && !mayServeGuarantee(client))) return;

  findBounds(tables_.roles.clients[client].role, stage);
  if (!tables_.demands.states(client)) return addRequest(client, nullptr);
  for (const TaskRequest& request : tables_.demands.of(client)) {
    if (request.wanted > 0) addRequest(client, &request);
  }
}

/** Whether the client needs a kind that is free somewhere, and of which its role has less than its guarantee. */
bool Reach::mayServeGuarantee(int client) const {
  const RoleTable& roles = tables_.roles;
  const size_t at = roles.index(roles.clients[client].role);
  for (int k = 0; k < roles.kinds; k++) {
    const bool isUnmet = roles.guarantees[at + k] > roles.consumed[at + k];
    if (isUnmet && tables_.agents.headroom[k] > 0 && tables_.demands.takes(client, k)) return true;
  }
  return false;
}

void Reach::findBounds(int role, int stage) {
  const RoleTable& roles = tables_.roles;
  const QuotaHeadroom& headroom = tables_.headroom;
  const int top = roles.roles[role].topRole;
  for (int k = 0; k < roles.kinds; k++) {
    const size_t i = roles.index(top) + k;
    const double limit = stage == 1 && roles.guarantees[i] > roles.limits[i] ? roles.guarantees[i] : roles.limits[i];
    const double left = limit - roles.consumed[i];
    double most = tables_.agents.headroom[k];
    if (roles.roles[top].hasLimits && left < most) most = left > 0 ? left : 0;

    const bool isGoverned = tables_.agents.isNonScalar[k] == 0;
    const bool isCut = isGoverned && stage == 2 && headroom.requiredAny && headroom.surplus(k) < most;
    withinLimits_[k] = isGoverned ? most : std::numeric_limits<double>::infinity();
    withinSurplus_[k] = isCut ? headroom.surplus(k) : withinLimits_[k];
  }
}

/** Adds the agents on which the request may get a grant. `request` is null for a client that states no demand. */
void Reach::addRequest(int client, const TaskRequest* request) {
  if (isEnough(withinSurplus_, client, request)) {
    const int own = request == nullptr ? -1 : request->constraint;
    addAdmitted(own >= 0 ? own : tables_.roles.clients[client].constraint);
    return;
  }

  // Quota does not restrict reserved, revocable or shared resources, so agents with these stay in the reach.
  if (!hasSpecial_) agents.addAll(tables_.agents.special, {});
  hasSpecial_ = true;

  // If only headroom prevents a grant, record that, so that the skipped agents are opened when the surplus grows.
  if (!isEnough(withinLimits_, client, request)) return;
  for (int k = 0; k < tables_.roles.kinds; k++) {
    if (withinSurplus_[k] < withinLimits_[k]) tables_.headroom.holdBack(k);
  }
}

bool Reach::isEnough(const std::vector<double>& amounts, int client, const TaskRequest* request) const {
  const RoleTable& roles = tables_.roles;
  if (!roles.reachesMinimum(roles.clients[client].minimum, amounts.data())) return false;
  if (request == nullptr) return std::ranges::any_of(amounts, [](double amount) { return amount > 0; });
  return std::ranges::all_of(request->entries, [&](TaskEntry entry) { return amounts[entry.kind] >= entry.amount; });
}

void Reach::addAdmitted(int constraint) {
  if (constraint < 0 || static_cast<size_t>(constraint) >= tables_.excluded.size()) {
    isEverywhere = true;
  } else if (!constraints_[constraint]) {
    constraints_[constraint] = true;
    agents.addAll(tables_.agents.stocked, tables_.excluded[constraint]);
  }
}

}  // namespace mete
