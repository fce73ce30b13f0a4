/** The steps of a cycle: select candidates, run two stages, close agents without a grant. */
#include "core/cycle.h"

#include "core/inlining.h"
#include "core/mix32.h"

namespace mete {

namespace {

/** The memory of an agent is fetched in four steps, so many visits apart; each reads what the last has fetched. */
constexpr size_t PREFETCH_STEP = 3;

/** The candidates are narrowed after so many consecutive visits without a grant, then after twice as many. */
constexpr size_t VAIN_VISITS = 8;
/** Narrowing reads all agents, 32 at a time. It does not pay if fewer than one in so many are candidates. */
constexpr size_t WORTH_NARROWING = 64;

}  // namespace

Cycle::Cycle(EngineTables& tables, const EngineOptions& options, EngineCounters& counters)
    : tables_(tables),
      options_(options),
      counters_(counters),
      visit_(tables, options, counters),
      candidates_(tables),
      order_(tables.agents, candidates_),
      matching_(tables, options, visit_, candidates_, order_) {}

void Cycle::start(double run, bool allAgents) {
  AgentTable& agents = tables_.agents;
  ReadyClients& ready = tables_.ready;
  counters_.cycles++;
  tables_.grants.clear();
  visit_.beginCycle();
  if (ready.allowsOverdraft()) openCandidates(allAgents);
  reopen();
  refreshRelaxed(allAgents);
  candidates_.beginCycle(allAgents);

  if (ready.isAny && candidates_.atMost() > 0) runStages(run);

  // Unless `mostGrants` has ended the cycle, the agents that it skipped have nothing for any client.
  if (allAgents && !isFull()) {
    agents.closeAll();
    ready.clearFresh();
  }
  for (const int32_t agent : reopened_) agents.openAgent(agent);
  reopened_.clear();
  agents.named.clear();
  if (ready.allowsOverdraft()) ready.allowOverdraft(false);
}

/** A closed agent has nothing for the clients with room, but may have something for those with an overdraft. */
void Cycle::openCandidates(bool allAgents) {
  AgentTable& agents = tables_.agents;
  if (allAgents) {
    agents.openAll();
  } else {
    agents.named.forEach([&agents](int agent) { agents.openAgent(agent); });
  }
}

/** Opens agents for the changes since the last cycle. */
void Cycle::reopen() {
  AgentTable& agents = tables_.agents;
  QuotaHeadroom& headroom = tables_.headroom;
  if (quotaMoved) {
    headroom.begin();
    if (headroom.hasRelaxed()) {
      agents.openForSurplus();
      headroom.forgetHeld();
    }
    quotaMoved = false;
  }

  if (relaxed || !options_.incremental) {
    agents.openAll();
    headroom.forgetHeld();
    tables_.ready.clearFresh();
    relaxed = false;
  }
}

/**
 * Makes the clients fresh whose roles were activated or consume less of their quota. Others can only get less. That
 * can wait until a cycle has a closed candidate.
 */
void Cycle::refreshRelaxed(bool allAgents) {
  RoleTable& roles = tables_.roles;
  if (roles.relaxed.empty()) return;

  if (tables_.agents.hasSkipped()) {
    if (!allAgents && !isAnyNamedClosed()) return;
    for (const int32_t top : roles.relaxed) tables_.ready.makeFreshBelow(top);
  }
  roles.forgetRelaxed();
}

bool Cycle::isAnyNamedClosed() const {
  const AgentTable& agents = tables_.agents;
  bool isAny = false;
  agents.named.forEach([&](int agent) {
    if (agents.stocked.has(agent) && !agents.openInStage1.has(agent)) isAny = true;
  });
  return isAny;
}

void Cycle::runStages(double run) {
  QuotaHeadroom& headroom = tables_.headroom;
  headroom.begin();
  hasReadDemands_ = false;

  if (headroom.requiredAny) runStage(run, 1);
  runStage(run, 2);
  headroom.end();
  // Stage 2 may have met guarantees that `required` still counts, so check again.
  quotaMoved = headroom.heldBack > 0;
}

/** Precedes the first visit: in a full cluster, a new demand often finds no candidate. */
METE_NOINLINE void Cycle::readDemands() {
  const DemandTable& demands = tables_.demands;
  hasReadDemands_ = true;
  visit_.isAllStated = options_.incremental && tables_.ready.areAllStated();
  visit_.contention.waiting.clear();

  bool isFirst = true;
  tables_.ready.forEachStated([&](int client) {
    if (demands.isDivisible(client)) visit_.contention.waiting.push_back(client);
    if (visit_.isAllStated) demands.keepLeast(client, visit_.leastNeeded, isFirst);
    isFirst = false;
  });
  isMatched_ = matching_.applies();
}

void Cycle::runStage(double run, int stage) {
  // Math.imul takes a run modulo 2^32, too.
  const uint32_t salt = stageSalt(options_.seed, static_cast<uint32_t>(static_cast<uint64_t>(run)), stage);
  if (isOver(stage) || !visit_.beginStage(run, stage, salt)) return;

  int agent = firstAgent(stage, salt);
  if (agent < 0) return;
  if (!hasReadDemands_) readDemands();

  if (isMatched_) {
    matching_.run(stage, salt, agent, mostGrants > 0 ? mostGrants - tables_.grants.count() : SIZE_MAX);
    reopened_.insert(reopened_.end(), matching_.kept.begin(), matching_.kept.end());
    agent = isOver(stage) ? -1 : firstAgent(stage, salt);
  }
  visitAgents(agent, run, stage);
}

/** Starts the order of a stage. Returns its first candidate, or -1. */
int Cycle::firstAgent(int stage, uint32_t salt) {
  candidates_.beginStage(stage);
  order_.start(salt, isPermuted());
  return order_.next();
}

METE_NOINLINE METE_FLATTEN void Cycle::visitAgents(int first, double run, int stage) {
  tables_.grants.records.reserve(candidates_.open().size());
  size_t vainVisits = 0;
  size_t narrowAt = VAIN_VISITS;
  for (int agent = first; agent >= 0; agent = isOver(stage) ? -1 : order_.next()) {
    if (isMatched_ && matching_.kept.contains(agent)) continue;

    prefetchLater();
    vainVisits = visitAgent(agent, run, stage) ? 0 : vainVisits + 1;
    if (vainVisits < narrowAt || !options_.incremental) continue;

    if (candidates_.atMost() * WORTH_NARROWING > tables_.agents.all.size()) candidates_.narrow();
    narrowAt *= 2;
  }
}

/** Visits an agent, and closes it for the stage. Returns whether there was a grant. */
bool Cycle::visitAgent(int agent, double run, int stage) {
  AgentTable& agents = tables_.agents;
  const uint64_t before = counters_.grants;
  visit_.visit(agent, !candidates_.open().has(agent));

  if (agents.stocked.has(agent)) {
    if (stage == 1) {
      agents.openInStage1.remove(agent);
    } else {
      agents.closeAgent(agent);
    }
    if (mayInterest(agent, run)) reopened_.push_back(agent);
  }
  return counters_.grants > before;
}

bool Cycle::isPermuted() const {
  const bool isLimited = mostGrants > 0 || tables_.roles.boundedCount > 0 || tables_.demands.count > 0;
  return isLimited && maxHashed >= 0 && tables_.agents.all.size() > static_cast<size_t>(maxHashed);
}

bool Cycle::isOver(int stage) const {
  return !tables_.ready.isAny || isFull() || (stage == 1 && !tables_.headroom.requiredAny);
}

/** Agents are visited in random order: without this, each visit would wait for memory. */
void Cycle::prefetchLater() const {
  const int first = order_.ahead(4 * PREFETCH_STEP);
  if (first < 0) return;

  const RefusalTable& refusals = tables_.refusals;
  tables_.agents.prefetchAgent(first);
  tables_.holdings.prefetchList(first);
  refusals.prefetchList(first);

  const int second = order_.ahead(3 * PREFETCH_STEP);
  tables_.agents.prefetchValue(second);
  tables_.holdings.prefetchEntries(second);
  refusals.prefetchEntries(second);

  refusals.prefetchNewest(order_.ahead(2 * PREFETCH_STEP));
  refusals.prefetchNewestClients(order_.ahead(PREFETCH_STEP));
}

/** Whether the next visit of a visited agent may grant something, even if nothing opens it. */
bool Cycle::mayInterest(int agent, double run) const {
  const Agent& a = tables_.agents.agents[agent];
  return a.grantedRun == run || (a.indivisible && (tables_.roles.limitedCount > 0 || tables_.headroom.requiredAny));
}

}  // namespace mete
