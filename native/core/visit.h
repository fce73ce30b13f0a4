/**
 * The visit of one agent in one stage: iterates over roles, then over the clients of each role, and grants. Twin of
 * src/allocator/engine/visit.ts.
 *
 * Both iterations use the order at their start: grants only mark sorter nodes stale, and the next iteration refreshes
 * the order. If clients with stated demand compete for the agent, a dry run first divides it among them.
 */
#pragma once

#include <cstdint>
#include <vector>

#include "core/agent_table.h"
#include "core/contention.h"
#include "core/demand.h"
#include "core/division.h"
#include "core/grants.h"
#include "core/holdings.h"
#include "core/ledger.h"
#include "core/offering.h"
#include "core/output.h"
#include "core/quota_headroom.h"
#include "core/ready_clients.h"
#include "core/refusals.h"
#include "core/role_table.h"
#include "core/shared_holds.h"
#include "core/shuffle.h"
#include "core/sorter_forest.h"
#include "core/values.h"

namespace mete {

struct EngineOptions {
  /** Resource kinds per vector. */
  int kinds = 0;
  uint32_t seed = 0;
  bool randomRoles = false;
  bool randomFrameworks = false;
  /** The tree of roles is ordered by H-DRF, not by naive DRF. */
  bool hierarchicalRoles = false;
  /** False: re-sort everything at each visit and visit every agent at each cycle. For comparison only. */
  bool incremental = true;
};

/** Counters of an engine since its creation; the work counters show the cost of an algorithm. */
struct EngineCounters {
  uint64_t cycles = 0;
  uint64_t visits = 0;
  uint64_t clientChecks = 0;
  uint64_t grants = 0;
  uint64_t sorts = 0;
};

/** The tables of an engine. */
struct EngineTables {
  explicit EngineTables(const EngineOptions& options)
      : forest(options.kinds, options.incremental, options.hierarchicalRoles),
        roles(options.kinds),
        agents(options.kinds, values),
        ready(forest, roles, demands),
        refusals(values),
        holds(forest),
        ledger(values, agents, holdings, roles, forest, holds),
        headroom(roles, agents),
        output(values),
        grants(values, output) {}

  ValueStore values;
  SorterForest forest;
  RoleTable roles;
  AgentTable agents;
  DemandTable demands;
  ReadyClients ready;
  RefusalTable refusals;
  SharedHolds holds;
  HoldingTable holdings;
  Ledger ledger;
  QuotaHeadroom headroom;
  Output output;
  GrantList grants;
  Exclusions excluded;
};

class Visit {
 public:
  Visit(EngineTables& tables, const EngineOptions& options, EngineCounters& counters);

  /** Whether all ready clients state their demand; then each of their tasks needs at least `leastNeeded`. */
  bool isAllStated = false;
  std::vector<double> leastNeeded;
  Contention contention;
  TaskCut taskCut;
  Division division;

  void beginCycle() {
    if (!offering_.grantedShared.empty()) offering_.grantedShared.clear();
  }

  /** False if the stage has no role to serve. */
  bool beginStage(double run, int stage, uint32_t salt);

  /** Visits one agent that exists; grants go to the grant list. `isClosed`: only fresh clients can get something. */
  void visit(int agent, bool isClosed);

  /** Whether the client would get a grant on the visited agent if it were the first in this stage. */
  bool wouldTake(int client, int stage);

  /** A full agent often has some memory left, in which no task fits. No client needs to be asked then. */
  bool isWanted(int agent) const {
    return tables_.agents.hasAnything(agent) && (!isAllStated || tables_.agents.hasAtLeast(agent, leastNeeded));
  }

  /** Books a step of a matching, if one fits. `isFirst`: the client has no earlier one on the agent. */
  bool booksStep(int agent, int client, const TaskRequest* request, bool isFirst);

  /** Grants the portions of the client's requests on the agent; if its demand is not divisible, all that it takes. */
  void grantPortions(int agent, int client);

 private:
  bool findUnmetNodes();
  bool isInVain(bool isClosed);
  bool wouldFreshTake();
  void walk();
  void divide();
  void bookSteps(bool usesAllowances);
  bool takesStep(int role, int client);
  bool isWorthOffering();
  void shuffleRoles();
  void walkRoles(int parent);
  void walkSubroles(int parent);
  void visitRole(int role);
  void walkClientsForWhole(int role);
  void shuffleClientsForWhole(int role, int root);
  bool takesWhole(int client);
  bool refusesWhole(int client);
  bool coversWhole(int at);
  bool wholeReaches(int minimum);
  Shuffle& shuffleOf(int role, int root);
  void walkClients(int role);
  bool offerTo(int role, int client);
  bool isEligible(int client);
  bool shapeFor(int role, int client, int stage);
  bool shape(int role, int client, int stage);
  bool fitsDemand(int client);
  bool isRefused(int client);
  bool isExcluded(int client) const;
  void useUp(int client);
  void grant(int client);
  void book(int client);
  void grantAll(int client);
  void count(int client);

  EngineTables& tables_;
  const EngineOptions& options_;
  EngineCounters& counters_;
  double run_ = 0;
  int stage_ = 1;
  uint32_t salt_ = 0;
  int agent_ = 0;
  bool anythingLeft_ = false;
  /**
   * Stage 1: 1 for the leaves of roles whose guarantees may be unmet, and for the nodes above them. Others are skipped:
   * guarantees that are met remain so during a cycle.
   */
  std::vector<uint8_t> unmetNodes_;
  /** Whether the clients of a role were considered in this visit. */
  bool isAnyRoleWalked_ = false;
  /** Whether the last walk of this stage has granted something. The next one is then likely to, and is not checked. */
  bool hasGranted_ = false;
  /**
   * Incremented whenever the remaining resources of the visited agent change. Cached verdicts are valid if they equal
   * it; negative ones mean no. Used by the fast path.
   */
  int64_t remainder_ = 0;
  std::vector<int64_t> coverVerdicts_;
  std::vector<int64_t> minimumVerdicts_;
  Offering offering_;
  CutMode cutMode_ = CutMode::ALL;
  Shuffles shuffles_;
};

}  // namespace mete
