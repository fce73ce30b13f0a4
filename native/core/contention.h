/**
 * Decides whether the clients with stated demand must share an agent task by task. Twin of
 * src/allocator/engine/contention.ts.
 *
 * Dividing an agent is costly, because each client that gets a part needs an offer of its own. So if the cluster has
 * enough for all clients, the first client takes all that fits. Otherwise it takes up to its allowance: the number of
 * tasks that DRF gives it out of all free resources (docs/internals/allocator/demand.md, "Competing clients").
 */
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/filling.h"
#include "core/slots.h"

namespace mete {

class Visit;

class Contention {
 public:
  Contention(EngineTables& tables, const EngineOptions& options, Visit& visit);

  /**
   * The clients whose demand can be served task by task. The cycle lists them once, so some may have got all their
   * tasks since.
   */
  std::vector<int32_t> waiting;

  void beginStage(int stage, uint32_t salt);

  /** Whether the visited agent must be divided among several clients. A visit calls this at most once. */
  bool mustDivide(int agent);

  /** Updates the smallest allowance. Call this after the client's allowances have changed. */
  void noteAllowances(int client);

  /** Whether the division of the agent starts with the allowances. */
  bool usesAllowances(int agent) const { return supply_ == Supply::SHORT && !slots_.needsMix(agent); }

 private:
  enum class Supply {
    /** The tasks of all competitors fit into the cluster. */
    ENOUGH,
    /** Not all tasks fit, so each request has an allowance. */
    SHORT,
    /** Every further agent of the stage is divided task by task. */
    CONTENDED,
  };

  /** The demand of the competitors below one top-level role. */
  struct QuotaDemand {
    int clients = 0;
    double tasks = 0;
    /** The tasks that stage 1 can serve from the role's guarantee. */
    double guaranteedTasks = 0;
  };

  bool spendsSlots(int agent);
  bool areSeveralWaiting();
  bool admitCompetitors();
  Supply assessSupply();
  double certainSlots();
  Supply setAllowances(double freeSlots);
  bool doOthersWait();
  double tasksWithinQuota() const;
  bool isQuotaContended() const;
  std::map<int, QuotaDemand> demandByTopRole() const;

  EngineTables& tables_;
  Visit& visit_;
  /**
   * Competitors are the waiting clients that could use an agent that this stage has visited. The other waiting clients
   * are bystanders.
   */
  std::vector<int32_t> competitors_;
  std::vector<int32_t> bystanders_;
  int stage_ = 2;
  uint32_t salt_ = 0;
  Supply supply_ = Supply::ENOUGH;
  Slots slots_;
  Filling filling_;
  int fillings_ = 0;
  /** The slots that all allowances take, minus the slots of the agents visited since the allowances were set. */
  double allowedSlots_ = 0;
  /**
   * The size in slots of the smallest allowance that is below its request's wanted tasks. An agent with at most this
   * many slots needs no dry run, because no request can exceed its allowance there.
   */
  double leastAllowance_ = 0;
};

}  // namespace mete
