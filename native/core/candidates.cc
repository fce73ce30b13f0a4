/** Lists and narrows the candidates of a stage. */
#include "core/candidates.h"

#include <algorithm>

#include "core/inlining.h"

namespace mete {

namespace {

/** Reading one amount of all agents takes about as long as testing one in so many agents. */
constexpr size_t SCAN_GAIN = 16;

}  // namespace

Candidates::Candidates(EngineTables& tables, Visit& visit)
    : tables_(tables),
      visit_(visit),
      open_(&tables.agents.open),
      least_(tables.roles.kinds, 0.0),
      reachOfAll_(tables),
      reachOfFresh_(tables) {}

void Candidates::beginCycle(bool allAgents) {
  allAgents_ = allAgents;
  countFresh();
  beginStage(2);
}

void Candidates::beginStage(int stage) {
  stage_ = stage;
  open_ = stage == 1 ? &tables_.agents.openInStage1 : &tables_.agents.open;
  reachOfAll_.isEverywhere = true;
  reachOfFresh_.isEverywhere = true;
}

METE_FLATTEN std::span<const int32_t> Candidates::list() {
  AgentTable& agents = tables_.agents;
  listed_.clear();
  listed_.reserve(atMost());

  const bool takesAllOpen = allAgents_ && reachOfAll_.isEverywhere;
  smallest(*open_, reachOfAll_).forEach([&](int agent) {
    if (takesAllOpen || (open_->has(agent) && has(agent))) listed_.push_back(agent);
  });
  if (closedAtMost() == 0) return listed_;

  const auto keepClosed = [this](int agent) {
    if (!open_->has(agent) && has(agent)) listed_.push_back(agent);
  };
  const AgentSet& source = smallest(agents.stocked, reachOfFresh_);
  const int kind = source.size() * SCAN_GAIN > agents.all.size() ? agents.scarcestKind(least_) : -1;
  if (kind < 0) {
    source.forEach(keepClosed);
  } else {
    std::ranges::for_each(agents.findWith(kind, least_[kind]), keepClosed);
  }
  return listed_;
}

METE_NOINLINE void Candidates::narrow() {
  countFresh();
  reachOfFresh_.clear();
  for (const int32_t client : tables_.demands.fresh) reachOfFresh_.addClient(client, stage_);
  if (open_->size() == 0) return;

  reachOfAll_.clear();
  for (int client = 0; client < tables_.roles.clientCapacity() && !reachOfAll_.isEverywhere; client++) {
    if (isWanting(client)) reachOfAll_.addClient(client, stage_);
  }
}

/** A client that can get no grant stops being fresh; it becomes so again when it can. */
void Candidates::countFresh() {
  DemandTable& demands = tables_.demands;
  demands.filterFresh([this](int client) { return isWanting(client); });
  for (size_t i = 0; i < demands.fresh.size(); i++) demands.keepLeast(demands.fresh[i], least_, i == 0);
  visit_.newWaiting = static_cast<int>(demands.fresh.size());
}

bool Candidates::isWanting(int client) const {
  const Client& c = tables_.roles.clients[client];
  if (!c.known || c.node < 0 || tables_.forest.state(c.node) != NodeState::ACTIVE) return false;
  return tables_.roles.hasRoom(client) && tables_.demands.isWaiting(client);
}

size_t Candidates::closedAtMost() const {
  if (visit_.newWaiting == 0) return 0;
  const AgentSet& stocked = tables_.agents.stocked;
  return std::min(stocked.size() - open_->size(), smallest(stocked, reachOfFresh_).size());
}

/** The smallest of the sets that a candidate must be in: this one, the reach, and the named agents. */
const AgentSet& Candidates::smallest(const AgentSet& set, const Reach& reach) const {
  const AgentSet& named = tables_.agents.named;
  const AgentSet& smaller = !allAgents_ && named.size() < set.size() ? named : set;
  return !reach.isEverywhere && reach.agents.size() < smaller.size() ? reach.agents : smaller;
}

}  // namespace mete
