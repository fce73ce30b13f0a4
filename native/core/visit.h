/**
 * The visit of one agent in one stage. It walks over the roles, then over the clients of each role, and makes grants.
 * Twin of src/allocator/engine/visit.ts.
 *
 * Each walk keeps the order that it started with: a grant only marks sorter nodes as stale, and the next walk refreshes
 * the order. If clients with stated demand compete for the agent, a dry run first divides the agent among them.
 */
#pragma once

#include <cstdint>
#include <vector>

#include "core/agent_table.h"
#include "core/contention.h"
#include "core/demand.h"
#include "core/division.h"
#include "core/eligible_nodes.h"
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
  /** The number of resource kinds in a vector. */
  int kinds = 0;
  uint32_t seed = 0;
  bool randomRoles = false;
  bool randomFrameworks = false;
  /** The tree of roles is ordered by H-DRF, not by naive DRF. */
  bool hierarchicalRoles = false;
  /**
   * If false, every visit sorts everything again, and every cycle visits every agent. This exists only to compare
   * results and costs with the incremental engine.
   */
  bool incremental = true;
};

/**
 * What an engine has done since its creation. The counts of visits, checks and sorts measure the cost of an algorithm.
 */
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
        demands(options.kinds),
        ready(forest, roles, demands),
        refusals(values),
        holds(forest),
        holdings(values),
        ledger(values, agents, holdings, roles, forest, holds),
        headroom(roles, agents),
        output(values),
        grants(values) {}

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

  /** Whether all ready clients state their demand. If so, each of their tasks needs at least `leastNeeded`. */
  bool isAllStated = false;
  std::vector<double> leastNeeded;
  Contention contention;
  TaskCut taskCut;
  Division division;

  void beginCycle() {
    if (!offering_.grantedShared.empty()) offering_.grantedShared.clear();
  }

  /** Starts a stage. Returns false if the stage has no role to serve. */
  bool beginStage(double run, int stage, uint32_t salt);

  /**
   * Visits one agent, and adds its grants to the grant list. If `isClosed` is true, only fresh clients can get a grant.
   * REQUIRES: the agent exists.
   */
  void visit(int agent, bool isClosed);

  /** Whether the client would get a grant on the visited agent if it came first in this stage's order. */
  bool wouldTake(int client, int stage);

  /**
   * Whether the agent has resources that some client may want. A full agent often has some memory left, into which no
   * task fits; this test then avoids trying every client.
   */
  bool isWanted(int agent) const {
    return tables_.agents.hasAnything(agent) && (!isAllStated || tables_.agents.hasAtLeast(agent, leastNeeded));
  }

  /**
   * Books a step of a matching, and returns whether one fits. `isFirst` is true for the client's first step on the
   * agent.
   */
  bool booksStep(int agent, int client, const TaskRequest* request, bool isFirst);

  /**
   * Grants the portions of the client's requests on the agent. A client whose demand is not divisible gets all that it
   * can take.
   */
  void grantPortions(int agent, int client);

 private:
  bool findUnmetNodes();
  bool isRuledOut(int node);
  size_t skipClient(int root, std::span<const int32_t> order, size_t at);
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
  void prefetchClient(int node) const;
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
  void noteGrant(int client);

  EngineTables& tables_;
  const EngineOptions& options_;
  EngineCounters& counters_;
  double run_ = 0;
  int stage_ = 1;
  uint32_t salt_ = 0;
  int agent_ = 0;
  bool anythingLeft_ = false;
  /**
   * For stage 1: marks the leaves of roles whose guarantees may be unmet, and their ancestors. The stage skips all
   * other nodes, because a guarantee that is met stays met during a cycle.
   */
  std::vector<uint8_t> unmetNodes_;
  /** Whether this visit has walked over the clients of any role. */
  bool isAnyRoleWalked_ = false;
  /**
   * Whether the last walk of this stage has made a grant. If so, the next walk is likely to make one too, and the test
   * of `isInVain` is skipped.
   */
  bool hasGranted_ = false;
  /**
   * A version number that is incremented whenever the remaining resources of the visited agent change. The fast path
   * caches the result of a test as this number for true, and as its negative for false. Any other number is out of
   * date.
   */
  int64_t remainder_ = 0;
  std::vector<int64_t> coverVerdicts_;
  std::vector<int64_t> minimumVerdicts_;
  Offering offering_;
  EligibleNodes eligible_;
  CutMode cutMode_ = CutMode::ALL;
  Shuffles shuffles_;
};

}  // namespace mete
