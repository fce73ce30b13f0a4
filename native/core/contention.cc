/** Compares the tasks of competing clients with the free slots of the cluster, and with quota. */
#include "core/contention.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "core/inlining.h"
#include "core/visit.h"

namespace mete {

namespace {

/**
 * Allowances are used only if the free slots hold this many tasks for each competitor. With fewer, they save no offers.
 */
constexpr double MIN_TASKS_EACH = 2;
/**
 * After this many fillings, a stage divides the remaining agents task by task, because each filling reads all agents.
 */
constexpr int MAX_FILLINGS = 32;
/** JavaScript's `Number.MAX_SAFE_INTEGER`. */
constexpr double MAX_SLOTS = 9007199254740991.0;

}  // namespace

Contention::Contention(EngineTables& tables, const EngineOptions& options, Visit& visit)
    : tables_(tables), visit_(visit), slots_(tables), filling_(tables, options, slots_) {}

void Contention::beginStage(int stage, uint32_t salt) {
  stage_ = stage;
  salt_ = salt;
  fillings_ = 0;
  leastAllowance_ = 0;
  supply_ = Supply::ENOUGH;
  competitors_.clear();
}

METE_NOINLINE bool Contention::mustDivide(int agent) {
  if (!areSeveralWaiting()) return false;
  if (supply_ == Supply::CONTENDED) return true;

  // An agent on which no client would take anything must not change the state here, because an incremental cycle skips
  // such agents and must get the same result.
  const auto wouldTake = [this](int32_t client) { return visit_.wouldTake(client, stage_); };
  if (std::none_of(waiting.rbegin(), waiting.rend(), wouldTake)) return false;

  const bool isOutdated = admitCompetitors() || (supply_ == Supply::SHORT && !spendsSlots(agent));
  if (isOutdated) {
    supply_ = assessSupply();
    if (supply_ == Supply::SHORT) spendsSlots(agent);
  }

  if (supply_ != Supply::SHORT) return supply_ == Supply::CONTENDED;
  return slots_.needsMix(agent) || slots_.atMostOn(agent) > leastAllowance_;
}

void Contention::noteAllowances(int client) {
  if (leastAllowance_ <= 0 || !tables_.demands.isDivisible(client)) return;

  for (const TaskRequest& request : tables_.demands.of(client)) {
    if (request.wanted <= 0 || request.allowance >= request.wanted) continue;
    leastAllowance_ = std::min(leastAllowance_, request.allowance * slots_.perTask(request));
  }
}

/**
 * Subtracts the agent's slots from the allowed slots. Returns false if the allowances are too small to fill the agent.
 */
bool Contention::spendsSlots(int agent) {
  allowedSlots_ -= slots_.on(agent);
  return allowedSlots_ >= 0;
}

/** Whether at least two clients still wait. Clients that are no longer ready are removed from the end of the list. */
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

/** Turns the bystanders that could use the visited agent into competitors. Returns whether there were any. */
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

  // A shortcut for a full cluster: if the sum of all free resources holds fewer slots than there are competitors, no
  // agent needs to be read.
  slots_.begin(competitors_);
  const int kind = agents.scarcestKind(slots_.size);
  const double count = static_cast<double>(competitors_.size());
  if (kind >= 0 && agents.headroom[kind] < count * slots_.size[kind]) return Supply::CONTENDED;

  if (isQuotaContended()) {
    if (doOthersWait()) return Supply::CONTENDED;

    const double tasks = tasksWithinQuota();
    return setAllowances(slots_.countFree(tasks) >= tasks ? tasks : certainSlots());
  }

  double tasks = 0;
  for (const int32_t client : competitors_) tasks += tables_.demands.wantedBy(client);
  return slots_.countFree(tasks) >= tasks ? Supply::ENOUGH : setAllowances(certainSlots());
}

/**
 * The number of slots that the competitors are sure to get, however their tasks are placed. Large tasks leave gaps,
 * which clients with small tasks fill out of turn. So a reserve is held back, from which the other clients can catch
 * up. A later filling shares what is left.
 */
double Contention::certainSlots() {
  const double free = std::min(slots_.refine(), MAX_SLOTS);
  const double gaps = static_cast<double>(slots_.countedAgents.size()) * (slots_.mostPerTask - 1);
  const double reserve = doOthersWait() ? free : gaps * static_cast<double>(competitors_.size());
  return std::max(free - reserve, std::floor(free / 2));
}

Contention::Supply Contention::setAllowances(double freeSlots) {
  const double count = static_cast<double>(competitors_.size());
  if (freeSlots < MIN_TASKS_EACH * count * slots_.mostPerTask) return Supply::CONTENDED;
  if (++fillings_ > MAX_FILLINGS) return Supply::CONTENDED;

  for (const int32_t client : waiting) {
    for (TaskRequest& request : tables_.demands.of(client)) request.allowance = 0;
  }
  allowedSlots_ = filling_.run(competitors_, freeSlots, stage_, salt_);

  leastAllowance_ = std::numeric_limits<double>::infinity();
  for (const int32_t client : competitors_) noteAllowances(client);
  return allowedSlots_ > 0 ? Supply::SHORT : Supply::CONTENDED;
}

/** Whether a gang or a client without stated demand is waiting. How much such a client will take is unknown. */
bool Contention::doOthersWait() {
  bool areAllDivisible = true;
  tables_.ready.forEachWhile([&](int client) { return areAllDivisible = tables_.demands.isDivisible(client); });
  return !areAllDivisible;
}

/**
 * The sum, over the requests of all competitors, of the tasks that quota would allow if that request were the only one.
 */
double Contention::tasksWithinQuota() const {
  const RoleTable& roles = tables_.roles;
  const bool isGoverned = stage_ == 2 && tables_.headroom.requiredAny;
  double sum = 0;
  for (const int32_t client : competitors_) {
    const size_t at = roles.index(roles.roles[roles.clients[client].role].topRole);
    for (const TaskRequest& request : tables_.demands.of(client)) {
      double tasks = request.wanted;
      for (const auto& [kind, amount] : request.entries) {
        if (tables_.forest.total(kind) <= 0) continue;
        tasks = std::min(tasks, (roles.limits[at + kind] - roles.consumed[at + kind]) / amount);
        if (isGoverned) tasks = std::min(tasks, tables_.headroom.surplus(kind) / amount);
      }
      sum += std::max(0.0, std::floor(tasks));
    }
  }
  return sum;
}

/**
 * Whether quota is short: the competitors need more than a limit that they share, or more than the guarantees of other
 * roles leave.
 */
bool Contention::isQuotaContended() const {
  const RoleTable& roles = tables_.roles;
  const QuotaHeadroom& headroom = tables_.headroom;
  if (roles.limitedCount == 0 && !headroom.requiredAny) return false;

  const std::map<int, QuotaDemand> byTopRole = demandByTopRole();
  for (int k = 0; k < roles.kinds; k++) {
    const double size = slots_.size[k];
    if (size == 0 || tables_.agents.isNonScalar[k] == 1) continue;

    double beyondGuarantees = 0;
    for (const auto& [top, demand] : byTopRole) {
      const size_t i = roles.index(top) + k;
      if (demand.clients > 1 && demand.tasks * size > roles.limits[i] - roles.consumed[i]) return true;

      const double unmet = std::max(0.0, roles.guarantees[i] - roles.consumed[i]);
      beyondGuarantees += demand.tasks * size - std::min(unmet, demand.guaranteedTasks * size);
    }
    if (headroom.requiredAny && beyondGuarantees > headroom.surplus(k)) return true;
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

}  // namespace mete
