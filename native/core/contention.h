/**
 * Decides whether the clients with stated demand must share an agent task by task. Twin of
 * src/allocator/engine/contention.ts.
 *
 * An agent costs an offer for each client that gets a part of it. So the first client takes all that fits if there is
 * enough for all, or else up to its allowance: the tasks that DRF gives it of all free resources
 * (docs/internals/allocator/demand.md, "Competing clients").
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

  /** The clients whose demand can be divided. The cycle lists them; some may have got all their tasks since. */
  std::vector<int32_t> waiting;

  void beginStage(int stage, uint32_t salt);

  /** Whether the visited agent must be divided. Called once in a visit. */
  bool mustDivide(int agent);

  /** Call it after a change of the client's allowances. */
  void noteAllowances(int client);

  /** Whether the division of the agent starts with the allowances. */
  bool usesAllowances(int agent) const { return supply_ == Supply::SHORT && !slots_.needsMix(agent); }

 private:
  enum class Supply {
    /** The tasks of all competitors fit into the cluster. */
    ENOUGH,
    /** They do not, and the requests have allowances. */
    SHORT,
    /** Every further agent of the stage is divided task by task. */
    CONTENDED,
  };

  /** The competitors below one top-level role. */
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
  /** The waiting clients that could use an agent that this stage has visited, and the others. */
  std::vector<int32_t> competitors_;
  std::vector<int32_t> bystanders_;
  int stage_ = 2;
  uint32_t salt_ = 0;
  Supply supply_ = Supply::ENOUGH;
  Slots slots_;
  Filling filling_;
  int fillings_ = 0;
  /** The slots of the allowances, less those of the agents visited since. */
  double allowedSlots_ = 0;
  /** The slots of the smallest allowance that is below the wanted tasks. An agent with no more needs no dry run. */
  double leastAllowance_ = 0;
};

}  // namespace mete
