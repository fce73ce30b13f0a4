/**
 * Decides whether the clients with stated demand must share an agent task by task. Twin of
 * src/allocator/engine/contention.ts.
 *
 * A divided agent costs an offer for each client that gets a part. So the first client takes all that fits as long as
 * that changes no client's number of tasks (docs/internals/allocator/demand.md, "Competing clients").
 */
#pragma once

#include <cstdint>
#include <map>
#include <vector>

namespace mete {

struct EngineTables;
class Visit;

class Contention {
 public:
  Contention(EngineTables& tables, Visit& visit);

  /** The clients whose demand can be divided. The cycle lists them; some may have got all their tasks since. */
  std::vector<int32_t> waiting;

  void beginStage(int stage);

  /** Whether the visited agent must be divided. Called once in a visit. */
  bool mustDivide(int agent);

 private:
  enum class Supply {
    /** The tasks of all competitors fit into the cluster. */
    ENOUGH,
    /** They do not, but they are equal. So dividing the last agents can even out the shares. */
    SHORT,
    /** Every further agent of the stage is divided. */
    CONTENDED,
  };

  /** The competitors below one top-level role. */
  struct QuotaDemand {
    int clients = 0;
    double tasks = 0;
    /** The tasks that stage 1 can serve from the role's guarantee. */
    double guaranteedTasks = 0;
  };

  bool areSeveralWaiting();
  bool admitCompetitors();
  Supply assessSupply();
  bool isQuotaContended() const;
  std::map<int, QuotaDemand> demandByTopRole() const;
  double countSlots(double enough);
  bool isDeclined(int agent) const;
  double slotsOn(int agent, int ignored);
  bool areCompetitorsAlike();
  bool growsByWholeSlot(int node) const;
  double longestStride() const;
  void spendSlots(int agent);

  EngineTables& tables_;
  Visit& visit_;
  /** The waiting clients that could use an agent that this stage has visited, and the others. */
  std::vector<int32_t> competitors_;
  std::vector<int32_t> bystanders_;
  int stage_ = 2;
  Supply supply_ = Supply::ENOUGH;
  /** A slot holds any one task of any competitor: it has the largest need of each kind. */
  std::vector<double> slot_;
  std::vector<double> amounts_;
  double freeSlots_ = 0;
  /** With a short supply: DRF gives the first client at least one of so many tasks. */
  double stride_ = 1;
};

}  // namespace mete
