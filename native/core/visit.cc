/** The fast path and the general path of a visit, and the recording of its grants. */
#include "core/visit.h"

#include <algorithm>
#include <span>

#include "core/inlining.h"
#include "core/mix32.h"

namespace mete {

namespace {

/**
 * On a closed agent, the fresh clients are tested before the walk only if they are at most this fraction of all
 * clients.
 */
constexpr double FEW_FRESH = 1.0 / 4;

/** The data of up to this many clients of a role stays in the cache. With more, a walk prefetches a later client. */
constexpr size_t CACHED_CLIENTS = 2048;
constexpr size_t CLIENTS_AHEAD = 2;

}  // namespace

Visit::Visit(EngineTables& tables, const EngineOptions& options, EngineCounters& counters)
    : leastNeeded(options.kinds, 0.0),
      contention(tables, options, *this),
      taskCut(options.kinds, tables.excluded),
      division(tables),
      tables_(tables),
      options_(options),
      counters_(counters),
      offering_(tables.roles, tables.agents, tables.headroom, tables.values),
      eligible_(tables.forest, tables.roles, tables.agents, tables.excluded) {}

bool Visit::beginStage(double run, int stage, uint32_t salt) {
  run_ = run;
  stage_ = stage;
  salt_ = salt;
  hasGranted_ = false;
  contention.beginStage(stage, salt);
  if (options_.incremental) eligible_.refresh();
  return stage == 2 || findUnmetNodes();
}

bool Visit::isRuledOut(int node) {
  if (eligible_.has(node)) return false;

  // Its clients may take the same resources on another agent, so the resources must not count as spent.
  isAnyRoleWalked_ = true;
  return true;
}

/** The position of the next ready client after one that is ruled out. */
size_t Visit::skipClient(int root, std::span<const int32_t> order, size_t at) {
  counters_.clientChecks++;
  return tables_.ready.next(root, order, at + 1);
}

/** Marks the nodes of the waiting roles that have an unmet guarantee. Returns whether there is such a role. */
bool Visit::findUnmetNodes() {
  const SorterForest& forest = tables_.forest;
  const RoleTable& roles = tables_.roles;
  unmetNodes_.assign(static_cast<size_t>(forest.capacity()), 0);

  bool any = false;
  for (const int32_t role : roles.guaranteed) {
    const int leaf = roles.roles[role].roleNode;
    if (leaf < 0 || forest.state(leaf) != NodeState::ACTIVE || tables_.ready.maySkip(leaf) || !roles.isUnmet(role))
      continue;

    any = true;
    for (int node = leaf; node >= 0; node = forest.parent(node)) unmetNodes_[node] = 1;
  }
  return any;
}

/** Whether the agent's remaining resources are wanted, and reach the minimum of at least one client. */
bool Visit::isWorthOffering() {
  if (!isWanted(agent_)) return false;
  if (!options_.incremental) return true;

  for (size_t minimum = 0; minimum < tables_.roles.minimums.size(); minimum++) {
    if (wholeReaches(static_cast<int>(minimum))) return true;
  }
  return false;
}

METE_FLATTEN void Visit::visit(int agent, bool isClosed) {
  QuotaHeadroom& headroom = tables_.headroom;
  agent_ = agent;
  remainder_++;
  anythingLeft_ = isWorthOffering();
  if (!anythingLeft_ || !tables_.forest.exists(0)) return;

  counters_.visits++;
  const bool mayBeSpent = stage_ == 2 && options_.incremental;
  if (mayBeSpent && headroom.isAllSpent(agent)) return;

  const uint64_t heldBack = headroom.heldBack;
  if (!isInVain(isClosed)) {
    eligible_.select(agent);
    if (contention.waiting.size() > 1 && contention.mustDivide(agent)) divide();

    isAnyRoleWalked_ = false;
    hasGranted_ = false;
    walk();
    if (cutMode_ == CutMode::PORTION) division.end();
    cutMode_ = CutMode::ALL;
    if (mayBeSpent && !isAnyRoleWalked_) headroom.noteSpent(agent);
  }
  if (stage_ == 1 && headroom.heldBack != heldBack) tables_.agents.heldInStage1.add(agent);
}

void Visit::walk() {
  if (options_.randomRoles) {
    shuffleRoles();
  } else {
    walkRoles(0);
  }
}

/** Divides the agent in a dry run, which books first the allowances, then single tasks. */
METE_NOINLINE void Visit::divide() {
  division.begin();
  cutMode_ = CutMode::STEP;
  if (contention.usesAllowances(agent_)) bookSteps(true);
  bookSteps(false);

  cutMode_ = division.steps > 0 ? CutMode::PORTION : CutMode::ALL;
  if (division.steps > 0) division.rollBack();
}

/** Repeats the walk until no more steps fit. Each walk books one step, for the first client that can take one. */
void Visit::bookSteps(bool usesAllowances) {
  const uint32_t salt = salt_;
  division.admitAll();
  taskCut.usesAllowances = usesAllowances;
  for (uint32_t step = division.steps; step == division.steps && isWanted(agent_); step++) {
    // Random sorters draw a new order for each step.
    salt_ = salt + step;
    walk();
    anythingLeft_ = true;
  }
  salt_ = salt;
}

/**
 * Books the client's next step of a division, and ends the walk. Returns false if no step fits.
 * REQUIRES: `beginRole` was called.
 */
METE_NOINLINE bool Visit::takesStep(int role, int client) {
  if (client < 0 || division.isDropped(client) || !tables_.demands.isDivisible(client)) return false;

  // Only the client's first step is tested against its minimum and its filters. These apply to the whole offer, which
  // is at least as large as the first step.
  const bool fits = division.hasPortion(client) ? shape(role, client, stage_) && fitsDemand(client)
                                                : isEligible(client) && shapeFor(role, client, stage_);
  if (!fits) {
    division.drop(client);
    return false;
  }

  division.book(agent_, client, offering_, taskCut.tasks);
  anythingLeft_ = false;
  return true;
}

bool Visit::booksStep(int agent, int client, const TaskRequest* request, bool isFirst) {
  const int role = tables_.roles.clients[client].role;
  agent_ = agent;
  cutMode_ = CutMode::MATCH;
  taskCut.matched = request;

  const bool fits = isFirst ? wouldTake(client, stage_)
                            : offering_.beginRole(agent, role) && shape(role, client, stage_) && fitsDemand(client);
  if (fits) division.book(agent, client, offering_, taskCut.tasks);
  cutMode_ = CutMode::ALL;
  return fits;
}

void Visit::grantPortions(int agent, int client) {
  agent_ = agent;
  cutMode_ = CutMode::PORTION;
  counters_.visits++;
  if (wouldTake(client, stage_)) grant(client);
  cutMode_ = CutMode::ALL;
}

/** Whether a quick test shows that a walk over all roles would grant nothing. */
bool Visit::isInVain(bool isClosed) {
  if (hasGranted_ || !options_.incremental) return false;

  const bool isGoverned = stage_ == 2 && tables_.headroom.requiredAny && !tables_.agents.agents[agent_].indivisible;
  if (isGoverned && offering_.isWithheld(agent_, isAllStated ? leastNeeded.data() : nullptr)) return true;
  if (!isClosed || static_cast<double>(tables_.ready.fresh().size()) > FEW_FRESH * tables_.roles.clientCapacity())
    return false;

  return !wouldFreshTake();
}

METE_NOINLINE bool Visit::wouldFreshTake() {
  return std::ranges::any_of(tables_.ready.fresh(), [this](int32_t client) { return wouldTake(client, stage_); });
}

bool Visit::wouldTake(int client, int stage) {
  const int role = tables_.roles.clients[client].role;
  if (stage == 1 && !tables_.roles.isUnmet(role)) return false;
  return isEligible(client) && offering_.beginRole(agent_, role) && shapeFor(role, client, stage);
}

METE_NOINLINE void Visit::shuffleRoles() {
  const uint32_t ordinal = tables_.agents.agents[agent_].ordinal;
  Shuffle& shuffle = shuffles_.start(tables_.forest, 0, drawSalt(salt_, ordinal, 0));
  for (int node = shuffle.next(); node >= 0 && anythingLeft_; node = shuffle.next()) {
    if (!tables_.ready.maySkip(node) && !isRuledOut(node)) visitRole(tables_.roles.roleAt(node));
  }
}

void Visit::walkRoles(int parent) {
  const SorterForest& forest = tables_.forest;
  ReadyClients& ready = tables_.ready;
  const std::span<const int32_t> children = tables_.forest.children(parent);
  for (size_t i = ready.next(parent, children, 0); i < children.size(); i = ready.next(parent, children, i + 1)) {
    const int node = children[i];
    if ((stage_ == 1 && unmetNodes_[node] == 0) || isRuledOut(node)) continue;
    if (forest.state(node) == NodeState::ACTIVE) {
      visitRole(tables_.roles.roleAt(node));
    } else {
      walkSubroles(node);
    }
    if (!anythingLeft_) return;
  }
}

/** This function is never inlined, so that the compiler does not inline the recursion of `walkRoles` into itself. */
METE_NOINLINE void Visit::walkSubroles(int parent) {
  walkRoles(parent);
}

void Visit::visitRole(int role) {
  if (role < 0) return;
  const RoleTable& roles = tables_.roles;
  const Role& r = roles.roles[role];
  const bool isUniform = tables_.agents.isUniform(agent_);
  if (stage_ == 1) {
    if (r.hasGuarantees && roles.isUnmet(role)) walkClients(role);
  } else if (cutMode_ == CutMode::STEP) {
    walkClients(role);
  } else if (isUniform && !tables_.headroom.requiredAny && !roles.roles[r.topRole].hasLimits) {
    walkClientsForWhole(role);
  } else if (!offering_.isPointless(agent_, role)) {
    walkClients(role);
  }
}

/**
 * The fast path, for an agent that would make the same offer to every client. The first eligible client gets all
 * resources, or the part that its stated demand needs.
 */
void Visit::walkClientsForWhole(int role) {
  isAnyRoleWalked_ = true;
  SorterForest& forest = tables_.forest;
  const RoleTable& roles = tables_.roles;
  const int root = roles.roles[role].frameworkRoot;
  if (!forest.isRoot(root)) return;
  if (options_.randomFrameworks) return shuffleClientsForWhole(role, root);

  ReadyClients& ready = tables_.ready;
  const std::span<const int32_t> children = forest.children(root);
  if (children.size() > CACHED_CLIENTS) prefetchClient(children[CLIENTS_AHEAD]);

  for (size_t i = 0; i < children.size();) {
    if (!eligible_.has(children[i])) {
      i = skipClient(root, children, i);
      continue;
    }

    const int client = roles.clientAt(children[i]);
    const bool isReady = client >= 0 && ready.has(client);
    if (takesWhole(client)) return;
    i = isReady ? i + 1 : ready.next(root, children, i + 1);
  }
}

/** Prefetches the data of a client that will probably get a grant soon, because it is near the front of the order. */
void Visit::prefetchClient(int node) const {
  tables_.roles.prefetchClient(tables_.roles.clientAt(node));
  tables_.forest.prefetchNode(node);
}

METE_NOINLINE void Visit::shuffleClientsForWhole(int role, int root) {
  Shuffle& shuffle = shuffleOf(role, root);
  for (int node = shuffle.next(); node >= 0; node = shuffle.next()) {
    if (takesWhole(tables_.roles.clientAt(node))) return;
  }
}

/**
 * Offers the client all that is left on the agent, or the part that its stated demand needs. Returns true if nothing is
 * left afterwards.
 */
bool Visit::takesWhole(int client) {
  if (client < 0 || !isEligible(client)) return false;
  const Client& c = tables_.roles.clients[client];
  const bool isStated = tables_.demands.states(client);
  if (isStated ? !tables_.agents.hasAtLeast(agent_, tables_.demands.leastOf(client)) : refusesWhole(client))
    return false;
  if (!wholeReaches(c.minimum)) return false;
  if (!isStated) {
    grantAll(client);
    return true;
  }
  offering_.takeAll(agent_);
  if (!fitsDemand(client) || isRefused(client)) return false;
  grant(client);
  return !anythingLeft_;
}

/** Whether the client declined resources on this agent that cover all that is left. */
bool Visit::refusesWhole(int client) {
  const RefusalTable& refusals = tables_.refusals;
  for (int place = refusals.count(agent_) - 1; place >= 0; place--) {
    if (refusals.isRefusedBy(agent_, place, client) && coversWhole(place)) return true;
  }
  return false;
}

METE_NOINLINE bool Visit::coversWhole(int at) {
  if (static_cast<size_t>(at) >= coverVerdicts_.size()) coverVerdicts_.resize(at + 1, 0);
  const int64_t known = coverVerdicts_[at];
  if (known == remainder_ || known == -remainder_) return known > 0;
  const bool covers = tables_.values.contains(tables_.refusals.value(agent_, at), tables_.agents.available(agent_));
  coverVerdicts_[at] = covers ? remainder_ : -remainder_;
  return covers;
}

bool Visit::wholeReaches(int minimum) {
  if (static_cast<size_t>(minimum) >= minimumVerdicts_.size()) minimumVerdicts_.resize(minimum + 1, 0);
  const int64_t known = minimumVerdicts_[minimum];
  if (known == remainder_ || known == -remainder_) return known > 0;
  bool reached = tables_.roles.reachesMinimum(minimum, tables_.agents.plain(agent_));
  if (!reached) {
    offering_.takeAll(agent_);
    reached = offering_.reachesMinimum(agent_, minimum);
  }
  minimumVerdicts_[minimum] = reached ? remainder_ : -remainder_;
  return reached;
}

METE_NOINLINE Shuffle& Visit::shuffleOf(int role, int root) {
  const uint32_t ordinal = tables_.agents.agents[agent_].ordinal;
  const uint32_t salt = drawSalt(salt_, ordinal, tables_.roles.roles[role].treeSalt);
  return shuffles_.start(tables_.forest, root, salt);
}

/** The general path: the offer depends on the role, the client, quota and headroom. */
METE_NOINLINE METE_FLATTEN void Visit::walkClients(int role) {
  isAnyRoleWalked_ = true;
  SorterForest& forest = tables_.forest;
  const RoleTable& roles = tables_.roles;
  const int root = roles.roles[role].frameworkRoot;
  if (!forest.isRoot(root) || !offering_.beginRole(agent_, role)) return;
  if (options_.randomFrameworks) {
    Shuffle& shuffle = shuffleOf(role, root);
    for (int node = shuffle.next(); node >= 0; node = shuffle.next()) {
      if (!offerTo(role, roles.clientAt(node))) return;
    }
    return;
  }

  ReadyClients& ready = tables_.ready;
  const std::span<const int32_t> children = forest.children(root);
  for (size_t i = 0; i < children.size();) {
    if (!eligible_.has(children[i])) {
      i = skipClient(root, children, i);
      continue;
    }

    const int client = roles.clientAt(children[i]);
    const bool isReady = client >= 0 && ready.has(client);
    if (!offerTo(role, client)) return;
    i = isReady ? i + 1 : ready.next(root, children, i + 1);
  }
}

/** Tries to make an offer to the client. Returns false if the walk over the role's clients should end. */
bool Visit::offerTo(int role, int client) {
  if (cutMode_ == CutMode::STEP) return !takesStep(role, client);
  if (client < 0 || !isEligible(client) || !shapeFor(role, client, stage_)) return true;
  grant(client);
  if (!anythingLeft_) return false;
  return (stage_ == 2 || tables_.roles.isUnmet(role)) && offering_.beginRole(agent_, role);
}

/** Whether the client is ready, and may use the agent. */
bool Visit::isEligible(int client) {
  counters_.clientChecks++;
  if ((tables_.agents.agents[agent_].bars & tables_.roles.clients[client].lacks) != 0 || isExcluded(client))
    return false;
  return tables_.ready.has(client);
}

/**
 * Shapes the offer for a client, and tests it against the client's minimum, demand and filters. Returns false if the
 * client gets no offer. REQUIRES: `beginRole` was called.
 */
bool Visit::shapeFor(int role, int client, int stage) {
  const int minimum = tables_.roles.clients[client].minimum;
  if (!shape(role, client, stage) || !offering_.reachesMinimum(agent_, minimum)) return false;
  return fitsDemand(client) && !isRefused(client);
}

/**
 * Shapes the largest offer that quota and the client's capabilities allow. Returns false if that offer is empty.
 * REQUIRES: `beginRole` was called.
 */
bool Visit::shape(int role, int client, int stage) {
  const int can = tables_.roles.clients[client].can;
  return stage == 1 ? offering_.shapeGuarantee(agent_, role, can) : offering_.shape(agent_, role, can);
}

/** Cuts the shaped offer to the client's demand, if it states one. Returns false if nothing of the offer is left. */
METE_NOINLINE bool Visit::fitsDemand(int client) {
  DemandTable& demands = tables_.demands;
  taskCut.tasks.clear();
  if (!demands.states(client)) return true;
  const Lots& lots = tables_.agents.lots(agent_);
  const CutMode mode = demands.isDivisible(client) ? cutMode_ : CutMode::ALL;
  if (!taskCut.cut(agent_, lots, offering_.plain, offering_.lots, demands.of(client), mode)) return false;
  // Keep the agent open even if no grant follows. Once some of the client's tasks are placed elsewhere, the client may
  // take other tasks here.
  if (demands.isMixed(client)) tables_.agents.agents[agent_].grantedRun = run_;
  return offering_.trimGuarantee(agent_);
}

/** Whether the client declined resources on this agent that cover the shaped offer. */
METE_NOINLINE bool Visit::isRefused(int client) {
  const RefusalTable& refusals = tables_.refusals;
  ValueRef offer;
  for (int at = refusals.count(agent_) - 1; at >= 0; at--) {
    if (!refusals.isRefusedBy(agent_, at, client)) continue;

    if (offer.get() == EMPTY) offer = offering_.toValue(agent_);
    if (tables_.values.contains(refusals.value(agent_, at), offer.get())) return true;
  }
  return false;
}

bool Visit::isExcluded(int client) const {
  return isExcludedBy(tables_.excluded, tables_.roles.clients[client].constraint, agent_);
}

/** Counts a grant against the client's grant limit and demand. */
void Visit::useUp(int client) {
  const Client& c = tables_.roles.clients[client];
  tables_.roles.useRoom(client);
  if (tables_.demands.states(client)) {
    const std::span<TaskRequest> requests = tables_.demands.of(client);
    for (size_t r = 0; r < requests.size(); r++) {
      requests[r].wanted -= taskCut.tasks[r];
      requests[r].allowance -= taskCut.tasks[r];
    }
    tables_.demands.findLeast(client);
    contention.noteAllowances(client);
  }

  if (c.room == 0 || !tables_.demands.isWaiting(client)) tables_.ready.updateClient(client);
}

/** Updates the state of the cycle after a grant to the client. */
void Visit::noteGrant(int client) {
  counters_.grants++;
  hasGranted_ = true;
  useUp(client);
  tables_.agents.agents[agent_].grantedRun = run_;
  remainder_++;
}

/** Grants all that the agent has left. */
void Visit::grantAll(int client) {
  tables_.grants.add(client, agent_, tables_.agents.available(agent_), {});
  tables_.ledger.grantAll(client, agent_);
  noteGrant(client);
  anythingLeft_ = false;
}

/** Grants the shaped offer. */
METE_NOINLINE METE_FLATTEN void Visit::grant(int client) {
  const Client& c = tables_.roles.clients[client];
  const Role& role = tables_.roles.roles[c.role];
  offering_.settle(agent_);
  book(client);
  noteGrant(client);

  if (stage_ == 1) {
    tables_.headroom.recount();
    if (role.roleNode >= 0 && !tables_.roles.isUnmet(c.role)) unmetNodes_[role.roleNode] = 0;
  }
  anythingLeft_ = isWorthOffering();
  if (anythingLeft_) eligible_.readRest(agent_);
}

/** Enters the shaped offer in the list of grants and in the ledger. */
void Visit::book(int client) {
  if (offering_.isWhole(agent_)) {
    tables_.grants.add(client, agent_, tables_.agents.available(agent_), taskCut.tasks);
    tables_.ledger.grantAll(client, agent_);
    return;
  }

  const ValueRef granted = offering_.toValue(agent_);
  tables_.grants.add(client, agent_, granted.get(), taskCut.tasks);
  tables_.ledger.grant(client, agent_, granted.get());
}

}  // namespace mete
