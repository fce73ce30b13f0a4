/** The steps of a cycle: select candidates, run two stages, close agents without a grant. */
#include "core/cycle.h"

#include "core/inlining.h"
#include "core/mix32.h"

namespace mete {

namespace {

/**
 * An agent's data is prefetched in four steps, this many visits apart. Each step reads what the previous step has
 * loaded.
 */
constexpr size_t PREFETCH_STEP = 3;

/** The candidates are narrowed after this many consecutive visits without a grant. The number then doubles. */
constexpr size_t VAIN_VISITS = 8;
/**
 * The candidates are narrowed only if more than one agent in this many is a candidate, because narrowing reads all
 * agents, 32 at a time.
 */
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

  // After a cycle over all agents, the skipped agents have nothing for any client either, so all agents are closed.
  // That does not hold if `mostGrants` has cut the cycle short.
  if (allAgents && !isFull()) {
    agents.closeAll();
    ready.clearFresh();
  }
  for (const int32_t agent : reopened_) agents.openAgent(agent);
  reopened_.clear();
  agents.named.clear();
  if (ready.allowsOverdraft()) ready.allowOverdraft(false);
}

/**
 * Opens all agents that this cycle may visit. A closed agent has nothing for the clients within their grant limit, but
 * may have something for a client that uses its overdraft.
 */
void Cycle::openCandidates(bool allAgents) {
  AgentTable& agents = tables_.agents;
  if (allAgents) {
    agents.openAll();
  } else {
    agents.named.forEach([&agents](int agent) { agents.openAgent(agent); });
  }
}

/** Opens the agents on which changes since the last cycle may allow a grant. */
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
 * Makes a client fresh if its role was activated or consumes less of its quota; the clients of other roles can only get
 * less than before. This is put off until a cycle has a closed agent to consider.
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
  // Stage 2 may have met guarantees that `required` still counts. So if headroom has reduced an offer, the next cycle
  // must compute the headroom again.
  quotaMoved = headroom.heldBack > 0;
}

/**
 * Collects the stated demand of the ready clients. This is put off until the first visit, because in a full cluster a
 * cycle often has no candidate to visit.
 */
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
  // The run number is taken modulo 2^32, as `Math.imul` does in the TypeScript engine.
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

/** Starts the order in which a stage visits agents. Returns the first candidate, or -1 if there is none. */
int Cycle::firstAgent(int stage, uint32_t salt) {
  candidates_.beginStage(stage);
  order_.start(salt, isPermuted());
  return order_.next();
}

METE_NOINLINE METE_FLATTEN void Cycle::visitAgents(int first, double run, int stage) {
  tables_.grants.records.reserve(candidates_.open().size());
  size_t vainVisits = 0;
  size_t narrowAt = VAIN_VISITS;
  prefetchLists(first);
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

/**
 * Prefetches the agents of later visits. Agents are visited in random order, so each visit would otherwise stall on
 * cache misses.
 */
void Cycle::prefetchLater() const {
  const int first = order_.ahead(4 * PREFETCH_STEP);
  if (first < 0) return prefetchLists(order_.nextOfWalk());

  const RefusalTable& refusals = tables_.refusals;
  prefetchLists(first);

  const int second = order_.ahead(3 * PREFETCH_STEP);
  tables_.agents.prefetchValue(second);
  refusals.prefetchEntries(second);

  refusals.prefetchNewest(order_.ahead(2 * PREFETCH_STEP));
  refusals.prefetchNewestClients(order_.ahead(PREFETCH_STEP));
}

/** The first step of prefetching. Does nothing for the agent -1. */
void Cycle::prefetchLists(int agent) const {
  if (agent < 0) return;

  tables_.agents.prefetchAgent(agent);
  tables_.holdings.prefetchList(agent);
  tables_.refusals.prefetchList(agent);
}

/** Whether another visit of an agent that was just visited may grant something, even if nothing else changes. */
bool Cycle::mayInterest(int agent, double run) const {
  const Agent& a = tables_.agents.agents[agent];
  return a.grantedRun == run || (a.indivisible && (tables_.roles.limitedCount > 0 || tables_.headroom.requiredAny));
}

}  // namespace mete
