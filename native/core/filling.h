/**
 * Progressive filling: shares a number of slots among competing clients in the order of the sorters, within quota and
 * regardless of agents. The result is the `allowance` of each request. Twin of src/allocator/engine/filling.ts.
 *
 * The filling works in rounds, so that its cost grows only with the logarithm of the number of tasks. A round books
 * large steps until one does not fit. Each client was first in the order when it took its last step, so only that step
 * can exceed its fair share. The next round undoes each client's last step, and continues with smaller steps. The final
 * round allocates single tasks.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "core/demand.h"
#include "core/first_client.h"
#include "core/slots.h"

namespace mete {

struct EngineOptions;
struct EngineTables;

class Filling {
 public:
  Filling(EngineTables& tables, const EngineOptions& options, const Slots& slots);

  Filling(const Filling&) = delete;
  Filling& operator=(const Filling&) = delete;

  /** Sets the allowances, and returns the slots that they take. REQUIRES: the allowances are 0. */
  double run(const std::vector<int32_t>& competitors, double freeSlots, int stage, uint32_t salt);

 private:
  /** The quota of a top-level role. */
  struct Quota {
    std::vector<double> left;
    /** For each kind, 1 if it is taken from the role's guarantee, and 0 if it is taken from the surplus headroom. */
    std::vector<uint8_t> isGuaranteed;
    /** Whether the quota has reduced a step in this round. */
    bool isReached = false;
  };

  struct Member {
    int client;
    Quota* quota;
    /** The request and the number of tasks of the client's last step in this round. */
    TaskRequest* lastRequest = nullptr;
    double lastTasks = 0;
  };

  void begin(const std::vector<int32_t>& competitors, int stage);
  Quota readQuota(int topRole, int stage) const;
  void bookRound(double step);
  bool takesStep(Member& member, double step);
  void takeBackLastSteps();
  void book(const Member& member, TaskRequest& request, double tasks);
  void addToSorters(int client, const TaskRequest& request, double tasks);
  TaskRequest* nextRequest(int client);
  bool canStep(int client);

  EngineTables& tables_;
  const EngineOptions& options_;
  const Slots& slots_;
  std::vector<Member> members_;
  std::unordered_map<int, size_t> memberOf_;
  std::unordered_map<int, Quota> quotas_;
  FirstClient first_;
  std::vector<double> surplus_;
  std::vector<double> amounts_;
  double freeSlots_ = 0;
  uint32_t salt_ = 0;
};

}  // namespace mete
