/** The steps of a matching, the search for their agents, and their grants. */
#include "core/matching.h"

#include <algorithm>
#include <numeric>
#include <span>

#include "core/inlining.h"

namespace mete {

namespace {

/** `FAMILY_LOAD` of src/allocator/agents/families.ts. */
constexpr double FAMILY_LOAD = 0.5;

/** After so many agents without a step, a search finds out where quota and constraints still allow one. */
constexpr int VAIN_TRIES = 8;

/** A task is wide if fewer than so many fill an average agent. */
constexpr double WIDE = 3;

/** Bits for a task's ratio beside that of a family. A wide task counts as both. */
constexpr int LOWER_SIDE = 1;
constexpr int HIGHER_SIDE = 2;
constexpr int BOTH_SIDES = LOWER_SIDE | HIGHER_SIDE;

uint64_t keyOf(int client, int agent) {
  return static_cast<uint64_t>(client) << 32 | static_cast<uint32_t>(agent);
}

}  // namespace

Matching::Matching(EngineTables& tables, const EngineOptions& options, Visit& visit, Candidates& candidates,
                   VisitOrder& order)
    : tables_(tables),
      options_(options),
      visit_(visit),
      candidates_(candidates),
      lists_(tables.agents, order, visit),
      first_(tables, options, [this](int client) { return canStep(client); }),
      reach_(tables) {}

bool Matching::applies() {
  const FamilyTable& families = tables_.agents.families;
  if (families.count() < 2 || visit_.contention.waiting.empty()) return false;
  return isLoaded(families.cpusKind) || isLoaded(families.memKind);
}

/** A task that needs more than the whole cluster has is no waiting work. */
bool Matching::isLoaded(int kind) {
  const SorterForest& forest = tables_.forest;
  const double total = forest.total(kind);
  double needed = forest.exists(0) ? forest.allocation(0)[kind] : 0;
  if (needed >= FAMILY_LOAD * total) return total > 0;

  tables_.ready.forEachStated([&](int client) {
    for (const TaskRequest& request : tables_.demands.of(client)) {
      for (const TaskEntry& entry : request.entries) {
        if (entry.kind == kind && entry.amount <= total) needed += request.wanted * entry.amount;
      }
    }
  });
  return needed >= FAMILY_LOAD * total;
}

METE_NOINLINE void Matching::run(int stage, uint32_t salt, int firstAgent, size_t mostGrants) {
  begin(stage, firstAgent);
  bookSteps(salt, mostGrants);

  if (visit_.division.steps > 0) visit_.division.rollBack();
  visit_.division.end();
  grantPieces(mostGrants);
  lists_.end();
}

void Matching::begin(int stage, int firstAgent) {
  stage_ = stage;
  laterPieces_ = 0;
  hasNarrowed_ = false;
  pieces_.clear();
  tasks_.clear();
  if (!kept.empty()) kept = {};
  if (!leftPieces_.empty()) leftPieces_ = {};
  if (!portOwners_.empty()) portOwners_ = {};
  sides_.assign(tables_.agents.families.list.size(), 0);

  for (const int32_t client : searchers_) searches_[client] = {};
  searchers_.clear();
  searches_.resize(tables_.roles.clients.size());

  searching_ = 0;
  for (const int32_t client : visit_.contention.waiting) searching_ += canStep(client) ? 1 : 0;

  visit_.division.begin();
  first_.begin();
  lists_.begin(firstAgent);
}

/** Whether the client takes part, and has not dropped out. */
bool Matching::canStep(int client) const {
  const RoleTable& roles = tables_.roles;
  if (!tables_.ready.has(client) || searches_[client].isOver) return false;
  return roles.roles[roles.clients[client].role].roleNode >= 0;
}

void Matching::bookSteps(uint32_t salt, size_t mostGrants) {
  if (!tables_.forest.exists(0)) return;

  while (searching_ > 0 && laterPieces_ < mostGrants && lists_.isAnyWanted()) {
    if (stage_ == 1 && !tables_.headroom.requiredAny) return;

    const int client = first_.find(salt + visit_.division.steps);
    if (client == NO_CLIENT) return;

    Search& search = searchOf(client);
    search.isOver = !takesStep(search) || !wantsMore(client);
    if (search.isOver && tables_.demands.isDivisible(client)) searching_--;
  }
}

Matching::Search& Matching::searchOf(int client) {
  Search& search = searches_[client];
  if (search.client < 0) searchers_.push_back(client);
  search.client = client;
  return search;
}

bool Matching::wantsMore(int client) {
  if (!tables_.demands.states(client)) return true;
  return std::ranges::any_of(tables_.demands.of(client),
                             [](const TaskRequest& request) { return request.wanted > request.portion; });
}

/** Books the client's next step; false if there is none. */
bool Matching::takesStep(Search& search) {
  const RoleTable& roles = tables_.roles;
  const int role = roles.clients[search.client].role;
  if (stage_ == 1 && !(roles.roles[role].hasGuarantees && roles.isUnmet(role))) return false;

  vainTries_ = 0;
  reach_.isEverywhere = true;
  if (!tables_.demands.isDivisible(search.client)) return takesAgent(search);

  for (const std::span<TaskRequest> requests = tables_.demands.of(search.client); search.request < requests.size();
       search.request++) {
    const TaskRequest& request = requests[search.request];
    if (request.wanted > request.portion && placesTask(search, request)) return true;
    search.family = NO_FAMILY;
  }
  return false;
}

/** A gang, or a client without stated demand, takes what a visit would give it on the next agent. */
bool Matching::takesAgent(Search& search) {
  while (search.pieces < tables_.ready.grantsLeft(search.client) && mayReachAny()) {
    const int agent = lists_.at(ALL_FAMILIES, search.anyAt++);
    if (agent == NO_AGENT) return false;
    if (stepsOn(search, nullptr, agent)) return true;
  }
  return false;
}

/** A request with ports first tries the agents whose ports it can have in this cycle, and then all. */
bool Matching::placesTask(Search& search, const TaskRequest& request) {
  if (search.family == NO_FAMILY) search.seeksFreePorts = needsPorts(request);
  if (placesInTurn(search, request)) return true;
  if (!search.seeksFreePorts) return false;

  search.seeksFreePorts = false;
  return placesInTurn(search, request);
}

bool Matching::placesInTurn(Search& search, const TaskRequest& request) {
  if (search.family == NO_FAMILY) enterNextFamily(search, request);

  while (search.family != NO_FAMILY && mayReachAny()) {
    if (search.family < 0 ? placesInList(search, request, false) : placesInFamily(search, request)) return true;
    enterNextFamily(search, request);
  }
  return false;
}

/** A request tries the reservations of its role, and then the families; after a decline, all agents instead. */
void Matching::enterNextFamily(Search& search, const TaskRequest& request) const {
  search.untouchedAt = 0;
  search.anyAt = 0;

  if (search.family == NO_FAMILY && mayHaveReservations(search.client)) {
    search.family = RESERVED_AGENTS;
  } else if (search.family == ALL_FAMILIES) {
    search.family = NO_FAMILY;
  } else if (tables_.demands.declined.has(search.client)) {
    search.family = ALL_FAMILIES;
  } else {
    search.family = tables_.agents.families.next(request, std::max(search.family, NO_FAMILY));
  }
}

/** Whether the request needs ports, or another resource that is offered whole. */
bool Matching::needsPorts(const TaskRequest& request) const {
  const AgentTable& agents = tables_.agents;
  return std::ranges::any_of(request.entries,
                             [&agents](const TaskEntry& entry) { return agents.isNonScalar[entry.kind] != 0; });
}

bool Matching::hasOtherPortOwner(int agent, int client) const {
  const auto owner = portOwners_.find(agent);
  return owner != portOwners_.end() && owner->second != client;
}

bool Matching::mayHaveReservations(int client) const {
  const RoleTable& roles = tables_.roles;
  for (int role = roles.clients[client].role; role >= 0; role = roles.roles[role].parentRole) {
    if (tables_.values.descriptors.reservedRoles.contains(role)) return true;
  }
  return false;
}

/** Whether the agent has a resource left that the request needs, and that is reserved for the client's role. */
bool Matching::hasReservation(int client, const TaskRequest& request, int agent) const {
  const RoleTable& roles = tables_.roles;
  return std::ranges::any_of(tables_.agents.lots(agent), [&](const EngineLot& lot) {
    const bool isNeeded = lot.amount > 0 && (lot.flags & NOT_FOR_TASKS) == 0 && needOf(request, lot.kind) > 0;
    return isNeeded && lot.role >= 0 && roles.mayUse(roles.clients[client].role, lot.role);
  });
}

bool Matching::placesInFamily(Search& search, const TaskRequest& request) {
  const FamilyTable& families = tables_.agents.families;
  const int family = search.family;
  const double ratio = families.ratioOf(request);
  const double familyRatio = families.list[family].ratio;
  const int side = ratio < familyRatio ? LOWER_SIDE : ratio > familyRatio ? HIGHER_SIDE : 0;
  const int sides = fillsAgent(request, WIDE) ? BOTH_SIDES : sides_[family] | side;
  if (!placesInList(search, request, sides == BOTH_SIDES)) return false;

  sides_[family] = sides;
  return true;
}

/** Whether so many tasks of the request need more cpus, or more memory, than an average agent has. */
bool Matching::fillsAgent(const TaskRequest& request, double tasks) const {
  const auto count = static_cast<double>(tables_.agents.all.size());
  const auto exceeds = [&](int kind) { return tasks * needOf(request, kind) * count > tables_.forest.total(kind); };
  return exceeds(tables_.agents.families.cpusKind) || exceeds(tables_.agents.families.memKind);
}

/**
 * Each client on an agent costs an offer. So a client stays on its agent, and then prefers one without steps, if it can
 * fill that. But complementary tasks fill an agent only together, and wide ones need unused agents; so their families
 * share agents.
 */
bool Matching::placesInList(Search& search, const TaskRequest& request, bool isShared) {
  const AgentTable& agents = tables_.agents;
  const int family = search.family;
  const int last = search.last == NO_PIECE ? NO_AGENT : pieces_[search.last].agent;
  const bool isLastListed = last != NO_AGENT && (family < 0 || agents.families.of(last) == family);
  if (isLastListed && stepsOn(search, &request, last)) return true;

  const bool prefersUntouched = !isShared && fillsAgent(request, request.wanted - request.portion);
  while (prefersUntouched && mayReachAny()) {
    const int agent = lists_.at(family, search.untouchedAt++);
    if (agent == NO_AGENT) break;
    if (!agents.isInDryRun(agent) && stepsOn(search, &request, agent)) return true;
  }

  while (mayReachAny()) {
    const int agent = lists_.at(family, search.anyAt++);
    if (agent == NO_AGENT) return false;
    if (stepsOn(search, &request, agent)) return true;
  }
  return false;
}

/**
 * Books tasks of the request on the agent in the dry run, and returns whether any fit. The request is null for a
 * gang and for a client without stated demand, which take what a visit of the agent would give them.
 */
bool Matching::stepsOn(Search& search, const TaskRequest* request, int agent) {
  if (request != nullptr && !tables_.agents.hasRoomFor(agent, *request)) return false;
  if (!reach_.has(agent) || !visit_.isWanted(agent)) return false;
  if (search.seeksFreePorts && hasOtherPortOwner(agent, search.client)) return false;
  if (search.family == RESERVED_AGENTS && !hasReservation(search.client, *request, agent)) return false;

  const int piece = pieceOn(search, agent);
  const bool mayStart = piece != NO_PIECE || search.pieces < tables_.ready.grantsLeft(search.client);
  if (!mayStart || !visit_.booksStep(agent, search.client, request, piece == NO_PIECE)) {
    noteVainTry(search.client);
    return false;
  }

  if (piece != search.last && search.last != NO_PIECE)
    leftPieces_[keyOf(search.client, pieces_[search.last].agent)] = search.last;
  search.last = piece == NO_PIECE ? startPiece(search, agent) : piece;
  if (search.seeksFreePorts) portOwners_[agent] = search.client;
  lists_.noteStep(agent);
  if (request != nullptr) tasks_[pieces_[search.last].tasksAt + search.request] += visit_.taskCut.tasks[search.request];
  return true;
}

int Matching::pieceOn(const Search& search, int agent) const {
  if (search.last == NO_PIECE || !tables_.agents.isInDryRun(agent)) return NO_PIECE;
  if (pieces_[search.last].agent == agent) return search.last;

  const auto found = leftPieces_.find(keyOf(search.client, agent));
  return found == leftPieces_.end() ? NO_PIECE : found->second;
}

int Matching::startPiece(Search& search, int agent) {
  if (search.pieces > 0) laterPieces_++;
  search.pieces++;
  pieces_.push_back({search.client, agent, tasks_.size()});
  tasks_.resize(tasks_.size() + tables_.demands.of(search.client).size());
  return static_cast<int>(pieces_.size()) - 1;
}

void Matching::noteVainTry(int client) {
  if (++vainTries_ != VAIN_TRIES || !options_.incremental) return;

  reach_.clear();
  reach_.addClient(client, stage_);
  if (!hasNarrowed_) candidates_.narrow();
  hasNarrowed_ = true;
}

void Matching::grantPieces(size_t mostGrants) {
  DemandTable& demands = tables_.demands;
  const size_t before = tables_.grants.count();
  for (const auto& [client, agent, tasksAt] : pieces_) {
    if (tables_.grants.count() - before >= mostGrants) return;

    const std::span<TaskRequest> requests = demands.of(client);
    for (size_t r = 0; r < requests.size(); r++) requests[r].portion = tasks_[tasksAt + r];
    const double wanted = requests.empty() ? 0 : demands.wantedBy(client);
    visit_.grantPortions(agent, client);
    for (TaskRequest& request : requests) request.portion = 0;

    const double booked = std::reduce(tasks_.data() + tasksAt, tasks_.data() + tasksAt + requests.size());
    const bool isShort = booked > 0 && wanted - demands.wantedBy(client) < booked;
    if (isShort && !demands.declined.has(client)) kept.insert(agent);

    // The rest of a closed agent may now suit a client that has declined the whole.
    tables_.agents.openAgent(agent);
  }
}

}  // namespace mete
