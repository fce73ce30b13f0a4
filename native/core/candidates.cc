/** Lists and narrows the candidates of a stage. */
#include "core/candidates.h"

#include <algorithm>

#include "core/inlining.h"

namespace mete {

namespace {

/** Scanning one kind's amounts on all agents is about this many times faster than testing each agent. */
constexpr size_t SCAN_GAIN = 16;

/**
 * With at most this many open agents, the reach of all clients is not computed. That would cost as much as a visit that
 * tries every client.
 */
constexpr size_t FEW_OPEN = 2;

}  // namespace

Candidates::Candidates(EngineTables& tables)
    : tables_(tables),
      open_(&tables.agents.open),
      least_(tables.roles.kinds, 0.0),
      reachOfAll_(tables),
      reachOfFresh_(tables) {}

void Candidates::beginCycle(bool allAgents) {
  allAgents_ = allAgents;
  findLeast();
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
  ReadyClients& ready = tables_.ready;
  findLeast();
  reachOfFresh_.clear();
  for (const int32_t client : ready.fresh()) {
    ready.checks++;
    reachOfFresh_.addClient(client, stage_);
    if (reachOfFresh_.isEverywhere) break;
  }
  if (open_->size() <= FEW_OPEN) return;

  reachOfAll_.clear();
  ready.forEachWhile([this](int client) {
    reachOfAll_.addClient(client, stage_);
    return !reachOfAll_.isEverywhere;
  });
}

void Candidates::findLeast() {
  const std::span<const int32_t> fresh = tables_.ready.fresh();
  for (size_t i = 0; i < fresh.size(); i++) {
    tables_.ready.checks++;
    tables_.demands.keepLeast(fresh[i], least_, i == 0);
    if (!tables_.demands.states(fresh[i])) return;
  }
}

size_t Candidates::closedAtMost() const {
  if (tables_.ready.fresh().empty()) return 0;
  const AgentSet& stocked = tables_.agents.stocked;
  return std::min(stocked.size() - open_->size(), smallest(stocked, reachOfFresh_).size());
}

/** Returns the smallest of the sets that a candidate must be in: `set`, the agents in `reach`, and the named agents. */
const AgentSet& Candidates::smallest(const AgentSet& set, const Reach& reach) const {
  const AgentSet& named = tables_.agents.named;
  const AgentSet& smaller = !allAgents_ && named.size() < set.size() ? named : set;
  return !reach.isEverywhere && reach.agents.size() < smaller.size() ? reach.agents : smaller;
}

}  // namespace mete
