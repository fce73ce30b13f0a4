/** The steps of a cycle: select candidates, run two stages, close agents without a grant. */
#include "core/cycle.h"

#include "core/inlining.h"
#include "core/mix32.h"

namespace mete {

namespace {

/** Prefetch distances: how many agents before its visit the memory of an agent is fetched, then what it refers to. */
constexpr size_t FAR = 12;
constexpr size_t MIDDLE = 8;
constexpr size_t NEAR = 4;

}  // namespace

Cycle::Cycle(EngineTables& tables, const EngineOptions& options, EngineCounters& counters)
    : tables_(tables),
      options_(options),
      counters_(counters),
      visit_(tables, options, counters),
      least_(options.kinds, 0.0) {}

void Cycle::start(double run, bool allAgents) {
  AgentTable& agents = tables_.agents;
  counters_.cycles++;
  tables_.grants.clear();
  reopen();
  findClosed(allAgents);

  const std::vector<int32_t>& list = allAgents ? agents.open : agents.named;
  visit_.wanting = list.empty() && closed_.empty() ? 0 : countWanting();
  // Without a client that can get a grant, the open agents are not visited.
  const bool isComplete = allAgents && (visit_.wanting > 0 || list.empty());
  if (visit_.wanting > 0) {
    gather(list);
  } else {
    candidates_.clear();
  }
  agents.clearNamed();

  if (!candidates_.empty() || !closed_.empty()) runStages(run);
  if (isComplete) tables_.demands.clearFresh();
}

/** Opens agents, or makes clients fresh, for the changes since the last cycle. */
void Cycle::reopen() {
  AgentTable& agents = tables_.agents;
  QuotaLedger& ledger = tables_.ledger;
  if (quotaMoved) {
    ledger.begin();
    if (ledger.hasRelaxed()) {
      agents.openForSurplus();
      ledger.forgetHeld();
    }
    quotaMoved = false;
  }

  if (relaxed || !options_.incremental) {
    agents.openAll();
    ledger.forgetHeld();
    tables_.demands.clearFresh();
    relaxed = false;
  } else if (tables_.roles.isAnyRelaxed && agents.hasSkipped()) {
    refreshRelaxed();
  }
  tables_.roles.forgetRelaxed();
}

/** Makes the clients fresh whose roles consume less of their quota. Others can only get less. */
void Cycle::refreshRelaxed() {
  SorterForest& forest = tables_.forest;
  const RoleTable& roles = tables_.roles;
  for (const Role& role : roles.roles) {
    if (!role.known || !roles.roles[role.topRole].relaxed || !forest.isRoot(role.frameworkRoot)) continue;

    for (const int32_t node : forest.children(role.frameworkRoot)) {
      const int client = roles.clientAt(node);
      if (client >= 0) tables_.demands.addFresh(client);
    }
  }
}

/** Finds the closed agents on which a fresh client may get something. */
void Cycle::findClosed(bool allAgents) {
  DemandTable& demands = tables_.demands;
  const RoleTable& roles = tables_.roles;
  demands.filterFresh([&](int client) {
    const int node = roles.clients[client].node;
    return node >= 0 && tables_.forest.state(node) == NodeState::ACTIVE;
  });
  for (size_t i = 0; i < demands.fresh.size(); i++) demands.keepLeast(demands.fresh[i], least_, i == 0);

  visit_.newWaiting = static_cast<int>(demands.fresh.size());
  closed_.clear();
  if (!demands.fresh.empty()) tables_.agents.closedWith(least_, allAgents, closed_);
}

void Cycle::runStages(double run) {
  QuotaLedger& ledger = tables_.ledger;
  ledger.begin();
  if (ledger.requiredAny) runStage(run, 1);
  runStage(run, 2);
  ledger.end();
  // Stage 2 may have met guarantees that `required` still counts, so check again.
  quotaMoved = ledger.heldBack > 0;
  close(run);
}

/** The number of clients that can be offered something. At 0 all agents stay open. */
int Cycle::countWanting() {
  SorterForest& forest = tables_.forest;
  const RoleTable& roles = tables_.roles;
  const DemandTable& demands = tables_.demands;
  int wanting = 0;
  bool isFirst = true;
  visit_.isAllStated = demands.count > 0 && options_.incremental;
  visit_.waitingOf.assign(demands.count > 0 ? roles.roles.size() : 0, 0);
  for (size_t r = 0; r < roles.roles.size(); r++) {
    const Role& role = roles.roles[r];
    if (!role.known || !forest.isRoot(role.frameworkRoot)) continue;
    const auto children = forest.children(role.frameworkRoot);
    // Without limits on grants, only whether there is a client matters.
    if (!children.empty() && roles.boundedCount == 0 && demands.count == 0) return 1;
    for (const int32_t node : children) {
      const int client = roles.clientAt(node);
      if (client < 0 || !demands.isWaiting(client)) continue;
      if (demands.count > 0) visit_.waitingOf[r]++;
      if (roles.clients[client].room != 0) wanting++;
      if (!demands.states(client)) visit_.isAllStated = false;
      if (visit_.isAllStated) demands.keepLeast(client, visit_.leastNeeded, isFirst);
      isFirst = false;
    }
  }
  return wanting;
}

/** Collects the agents to visit. Closes those that cannot be offered; the next change opens them again. */
METE_FLATTEN void Cycle::gather(const std::vector<int32_t>& list) {
  AgentTable& agents = tables_.agents;
  candidates_.clear();
  candidates_.reserve(list.size());
  for (size_t i = 0; i < list.size(); i++) {
    if (i + FAR < list.size()) agents.prefetchAgent(list[i + FAR]);
    const int32_t agent = list[i];
    if (!agents.agents[agent].open) continue;
    const bool offerable = agents.exists(agent) && agents.agents[agent].offerable;
    if (offerable && agents.hasAnything(agent)) {
      candidates_.push_back(agent);
    } else {
      agents.closeAgent(agent);
    }
  }
  if (candidates_.empty()) agents.compactOpen();
}

void Cycle::runStage(double run, int stage) {
  // Math.imul takes a run modulo 2^32, too.
  const uint32_t salt = stageSalt(options_.seed, static_cast<uint32_t>(static_cast<uint64_t>(run)), stage);
  if (!visit_.beginStage(run, stage, salt)) return;

  AgentTable& agents = tables_.agents;
  order_.start(candidates_, closed_, agents.agents, salt);
  size_t open = candidates_.size();
  tables_.grants.records.reserve(open * GRANT_STRIDE);
  for (int agent = order_.next(); agent >= 0; agent = order_.next()) {
    if (stage == 1 && !tables_.ledger.requiredAny) return;
    if (visit_.wanting == 0 || isFull()) {
      keepOpen(run, agent);
      return;
    }
    prefetchLater();
    if (agents.agents[agent].open) {
      open--;
      visit_.visit(agent, stage == 1 && agents.agents[agent].forSurplus);
    } else if (visit_.newWaiting > 0) {
      visit_.visit(agent, true);
      if (mayInterest(agent, run)) reopened_.push_back(agent);
    } else if (open == 0) {
      return;
    }
  }
}

/** Agents are visited in random order: without this, each visit would wait for memory. */
void Cycle::prefetchLater() const {
  const int far = order_.ahead(FAR);
  if (far < 0) return;
  tables_.agents.prefetchAgent(far);
  const RefusalTable& refusals = tables_.refusals;
  refusals.prefetchLatest(far);
  refusals.prefetchSet(refusals.latest(order_.ahead(MIDDLE)));
  refusals.prefetchClients(refusals.latest(order_.ahead(NEAR)));
}

/** The cycle ends early: the agents from `first` on stay open. */
void Cycle::keepOpen(double run, int first) {
  if (isAllMet()) return;
  for (int agent = first; agent >= 0; agent = order_.next()) {
    tables_.agents.agents[agent].grantedRun = run;
    tables_.agents.openAgent(agent);
  }
}

/** Whether the next visit of a visited agent may grant something, even if nothing opens it. */
bool Cycle::mayInterest(int agent, double run) const {
  const Agent& a = tables_.agents.agents[agent];
  return a.grantedRun == run || (a.indivisible && (tables_.roles.limitedCount > 0 || tables_.ledger.requiredAny));
}

/** Closes the visited agents without a grant. Those that were not fully visited stay open. */
METE_FLATTEN void Cycle::close(double run) {
  AgentTable& agents = tables_.agents;
  const bool allMet = isAllMet();
  for (const int32_t agent : candidates_) {
    if (allMet || !mayInterest(agent, run) || !agents.hasAnything(agent)) {
      agents.closeAgent(agent);
    } else {
      agents.openAgent(agent);
    }
  }
  agents.compactOpen();
  if (!allMet) {
    for (const int32_t agent : reopened_) agents.openAgent(agent);
  }
  reopened_.clear();
}

}  // namespace mete
