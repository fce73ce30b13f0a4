/** Runs the rounds of a filling, with ever smaller steps. */
#include "core/filling.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "core/visit.h"

namespace mete {

namespace {

/** Each round divides the size of a step by this factor. */
constexpr double SCALING = 4;
/**
 * With a random sorter, the first round is split into at least this many steps, because later small steps do not
 * correct the large ones.
 */
constexpr double RANDOM_STEPS = 256;
/**
 * Limits the steps of a round. If a round ends early, more tasks are left to be divided agent by agent, which is slower
 * but correct.
 */
constexpr size_t MAX_STEPS_PER_CLIENT = 1024;

}  // namespace

Filling::Filling(EngineTables& tables, const EngineOptions& options, const Slots& slots)
    : tables_(tables),
      options_(options),
      slots_(slots),
      first_(tables, options, [this](int client) { return canStep(client); }),
      surplus_(options.kinds, 0.0),
      amounts_(options.kinds, 0.0) {}

double Filling::run(const std::vector<int32_t>& competitors, double freeSlots, int stage, uint32_t salt) {
  begin(competitors, stage);
  freeSlots_ = freeSlots;
  salt_ = salt;

  const bool isRandom = options_.randomRoles || options_.randomFrameworks;
  const double steps = std::max(static_cast<double>(competitors.size()), isRandom ? RANDOM_STEPS : 1);
  for (double step = std::floor(freeSlots / steps); step > 1; step = std::floor(step / SCALING)) {
    bookRound(step);
    takeBackLastSteps();
  }
  bookRound(1);

  for (const Member& member : members_) {
    for (const TaskRequest& request : tables_.demands.of(member.client)) {
      addToSorters(member.client, request, -request.allowance);
    }
  }
  return freeSlots - freeSlots_;
}

void Filling::begin(const std::vector<int32_t>& competitors, int stage) {
  const RoleTable& roles = tables_.roles;
  for (int k = 0; k < roles.kinds; k++) {
    surplus_[k] = tables_.headroom.requiredAny ? tables_.headroom.surplus(k) : std::numeric_limits<double>::infinity();
  }

  members_.clear();
  memberOf_.clear();
  quotas_.clear();
  for (const int32_t client : competitors) {
    const int role = roles.clients[client].role;
    if (roles.roles[role].roleNode < 0 || (stage == 1 && !roles.isUnmet(role))) continue;

    const int top = roles.roles[role].topRole;
    if (!quotas_.contains(top)) quotas_[top] = readQuota(top, stage);
    memberOf_[client] = members_.size();
    members_.push_back({client, &quotas_[top]});
  }
}

Filling::Quota Filling::readQuota(int topRole, int stage) const {
  const RoleTable& roles = tables_.roles;
  Quota quota{std::vector<double>(roles.kinds), std::vector<uint8_t>(roles.kinds)};
  for (int k = 0; k < roles.kinds; k++) {
    const size_t i = roles.index(topRole) + k;
    const bool isGuaranteed = stage == 1 && roles.guarantees[i] > roles.consumed[i];
    quota.isGuaranteed[k] = isGuaranteed ? 1 : 0;
    quota.left[k] = std::max(0.0, (isGuaranteed ? roles.guarantees[i] : roles.limits[i]) - roles.consumed[i]);
  }
  return quota;
}

void Filling::bookRound(double step) {
  first_.begin();
  for (size_t n = MAX_STEPS_PER_CLIENT * members_.size(); n > 0; n--) {
    salt_++;
    const int client = first_.find(salt_);
    if (client == NO_CLIENT || !takesStep(members_[memberOf_[client]], step)) return;
  }
}

/**
 * Books as many tasks as fill `step` slots, at least one, as far as the role's quota allows. Returns false if the free
 * slots or the surplus headroom are too small for the step.
 */
bool Filling::takesStep(Member& member, double step) {
  Quota& quota = *member.quota;
  TaskRequest& request = *nextRequest(member.client);
  const double perTask = slots_.perTask(request);
  double tasks = std::min(request.wanted - request.allowance, std::max(1.0, std::floor(step / perTask)));
  double room = freeSlots_ / perTask;

  for (const auto& [kind, amount] : request.entries) {
    if (tables_.forest.total(kind) <= 0) continue;
    if (quota.isGuaranteed[kind] == 0) room = std::min(room, surplus_[kind] / amount);
    if (tasks * amount <= quota.left[kind]) continue;

    tasks = std::floor(quota.left[kind] / amount);
    quota.isReached = true;
  }
  if (tasks > room) return false;

  if (tasks > 0) {
    book(member, request, tasks);
    member.lastRequest = &request;
    member.lastTasks = tasks;
  }
  return true;
}

void Filling::takeBackLastSteps() {
  for (Member& member : members_) {
    if (member.lastRequest != nullptr) book(member, *member.lastRequest, -member.lastTasks);
    member.lastRequest = nullptr;
    member.quota->isReached = false;
  }
}

void Filling::book(const Member& member, TaskRequest& request, double tasks) {
  request.allowance += tasks;
  freeSlots_ -= tasks * slots_.perTask(request);
  for (const auto& [kind, amount] : request.entries) {
    member.quota->left[kind] -= tasks * amount;
    if (member.quota->isGuaranteed[kind] == 0) surplus_[kind] -= tasks * amount;
  }
  addToSorters(member.client, request, tasks);
}

void Filling::addToSorters(int client, const TaskRequest& request, double tasks) {
  SorterForest& forest = tables_.forest;
  for (int k = 0; k < forest.kinds; k++) amounts_[k] = forest.total(k) > 0 ? tasks * needOf(request, k) : 0;

  const Client& c = tables_.roles.clients[client];
  forest.allocate(c.node, amounts_.data(), tasks);
  forest.allocate(tables_.roles.roles[c.role].roleNode, amounts_.data(), tasks);
}

TaskRequest* Filling::nextRequest(int client) {
  for (TaskRequest& request : tables_.demands.of(client)) {
    if (request.wanted > request.allowance) return &request;
  }
  return nullptr;
}

bool Filling::canStep(int client) {
  const auto found = memberOf_.find(client);
  return found != memberOf_.end() && !members_[found->second].quota->isReached && nextRequest(client) != nullptr;
}

}  // namespace mete
