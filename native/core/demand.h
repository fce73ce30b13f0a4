/**
 * Stated demand: the tasks that clients wait for, and the part of an offer into which they fit. Twin of
 * src/allocator/engine/demand.ts.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <unordered_set>
#include <vector>

#include "core/agent_table.h"

namespace mete {

/** What one task needs of a kind. */
struct TaskEntry {
  int32_t kind;
  double amount;
};

/** Equal tasks that a client waits for. */
struct TaskRequest {
  /** Index of a set of excluded agents; -1: none. */
  int32_t constraint;
  /** Tasks still to be offered. */
  double wanted;
  std::vector<TaskEntry> entries;
  /** In a dry run, the tasks that it has booked; then those of the next grant. Otherwise 0. */
  double portion = 0;
  /** The wanted tasks that DRF gives the request on whichever agents; valid while the supply is short. */
  double allowance = 0;
};

/** What one task of the request needs of a kind. */
inline double needOf(const TaskRequest& request, int kind) {
  double need = 0;
  for (const TaskEntry& entry : request.entries) {
    if (entry.kind == kind && entry.amount > need) need = entry.amount;
  }
  return need;
}

/**
 * The tasks to which an offer is cut: all that fit, the next step of a division, that of a matching, or the portions
 * that a dry run has found.
 */
enum class CutMode { ALL, STEP, MATCH, PORTION };

/** Lots that are not interchangeable with plain amounts, or cannot be divided. */
inline constexpr int NOT_FOR_TASKS = LotFlag::REVOCABLE | LotFlag::SHARED | LotFlag::INDIVISIBLE | LotFlag::SPECIAL;

/** For each constraint, the agents that it excludes. */
using Exclusions = std::vector<AgentSet>;

/** Whether a constraint (-1: none) excludes the agent. */
inline bool isExcludedBy(const Exclusions& excluded, int constraint, int agent) {
  if (constraint < 0 || static_cast<size_t>(constraint) >= excluded.size()) return false;
  return excluded[constraint].has(agent);
}

class DemandTable {
 public:
  /** Number of clients that state a demand. */
  int count = 0;
  /** Clients that have declined an offer for their demand, and have got none since. */
  std::unordered_set<int> declined;

  bool states(int client) const { return static_cast<size_t>(client) < byClient_.size() && byClient_[client].isStated; }

  std::span<TaskRequest> of(int client) {
    return states(client) ? byClient_[client].requests : std::span<TaskRequest>();
  }

  void set(int client, std::vector<TaskRequest> requests);

  /** Reduces `least` to what the wanted tasks of the client need at least; `isFirst`: starts it. */
  void keepLeast(int client, std::vector<double>& least, bool isFirst) const;

  /** Marks the current demand of the client as a gang. */
  void markGang(int client) {
    if (states(client)) byClient_[client].isGang = true;
  }

  /** Whether the client's demand can be served task by task. */
  bool isDivisible(int client) const { return states(client) && !byClient_[client].isGang; }

  /** The wanted tasks of all requests of the client. REQUIRES: the client states a demand. */
  double wantedBy(int client) const;

  /** The client states nothing. */
  void drop(int client);

  /** Whether the client waits for anything; true if it states nothing. */
  bool isWaiting(int client) const;

  /** Whether the client waits for a task that needs this kind; true if it states nothing. */
  bool takes(int client, int kind) const;

  /** Whether the client waits for different tasks, so that a smaller offer may contain others. */
  bool isMixed(int client) const;

 private:
  struct ClientDemand {
    bool isStated = false;
    /** A part of a gang's tasks is of no use, so its demand is not divided. */
    bool isGang = false;
    std::vector<TaskRequest> requests;
  };

  std::vector<ClientDemand> byClient_;
};

/** Cuts shaped offers to the tasks that fit into them. */
class TaskCut {
 public:
  TaskCut(int kinds, const Exclusions& excluded);

  /** The number of tasks in the last cut, for each request. */
  std::vector<double> tasks;
  /** Whether a step takes all that fits of an allowance, instead of one task. */
  bool usesAllowances = false;
  /** The request that takes a step of a matching. */
  const TaskRequest* matched = nullptr;

  /**
   * Fills `tasks`, and reduces the offer (plain amounts, and an amount for each lot) to what they need; false if none
   * fits.
   */
  bool cut(int agent, const std::vector<EngineLot>& agentLots, std::vector<double>& plain, std::vector<double>& lots,
           std::span<const TaskRequest> requests, CutMode mode);

 private:
  bool count(int agent, std::span<const TaskRequest> requests, CutMode mode);
  double mostTasks(const TaskRequest& request, CutMode mode) const;

  const int kinds_;
  const Exclusions& excluded_;
  std::vector<double> left_;
  std::vector<double> needed_;
};

}  // namespace mete
