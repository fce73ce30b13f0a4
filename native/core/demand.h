/**
 * Stated demand: the tasks that clients wait for, and the part of an offer into which they fit. Twin of
 * src/allocator/engine/demand.ts.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/agent_set.h"
#include "core/agent_table.h"

namespace mete {

/** What one task needs of a kind. */
struct TaskEntry {
  int32_t kind;
  double amount;
};

/** A request: a number of equal tasks that a client waits for. */
struct TaskRequest {
  /** The constraint: an index into the sets of excluded agents, or -1 if the request has none. */
  int32_t constraint;
  /** The number of tasks that have yet to be offered. */
  double wanted;
  std::vector<TaskEntry> entries;
  /**
   * The number of tasks that a dry run has booked for the request, which the next grant then offers. It is 0 at all
   * other times.
   */
  double portion = 0;
  /** How many of the wanted tasks DRF gives the request, regardless of agents. Valid only while the supply is short. */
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
 * Selects the tasks to which an offer is cut: all tasks that fit, the next step of a division, the next step of a
 * matching, or the portions that a dry run has found.
 */
enum class CutMode { ALL, STEP, MATCH, PORTION };

/**
 * Stated tasks do not use lots with these flags, because such lots cannot replace plain amounts or cannot be divided.
 */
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
  explicit DemandTable(int kinds) : kinds_(static_cast<size_t>(kinds)) {}

  /** Number of clients that state a demand. */
  int count = 0;
  /** Clients that have declined an offer for their demand, and have got none since. */
  AgentSet declined;

  bool states(int client) const { return static_cast<size_t>(client) < byClient_.size() && byClient_[client].isStated; }

  std::span<TaskRequest> of(int client) {
    return states(client) ? byClient_[client].requests : std::span<TaskRequest>();
  }

  /** Copies the requests into the memory of the client's earlier ones. A demand changes at most answers to offers. */
  void set(int client, std::span<const TaskRequest> requests);

  /** Updates `leastOf`. Call it when the wanted tasks of the client have changed. */
  void findLeast(int client);

  /** For each kind, the least that a waiting task of the client needs. REQUIRES: the client states a demand. */
  std::span<const double> leastOf(int client) const { return std::span(least_).subspan(client * kinds_, kinds_); }

  /**
   * Lowers each amount in `least` to the smallest amount that a waiting task of the client needs. If `isFirst` is true,
   * the old contents of `least` are ignored.
   */
  void keepLeast(int client, std::vector<double>& least, bool isFirst) const;

  /** Marks the current demand of the client as a gang. */
  void markGang(int client) {
    if (states(client)) byClient_[client].isGang = true;
  }

  /** Whether the client's demand can be served task by task. */
  bool isDivisible(int client) const { return states(client) && !byClient_[client].isGang; }

  /** The number of tasks that the client waits for, over all its requests. REQUIRES: the client states a demand. */
  double wantedBy(int client) const;

  /** Removes the client's stated demand. */
  void drop(int client);

  /** Whether the client waits for any task. A client that states no demand always counts as waiting. */
  bool isWaiting(int client) const;

  /** Whether the client waits for a task that needs this kind. Always true for a client that states no demand. */
  bool takes(int client, int kind) const;

  /**
   * Whether the client waits for tasks of several requests. A smaller offer may then contain other tasks than a larger
   * one.
   */
  bool isMixed(int client) const;

 private:
  struct ClientDemand {
    bool isStated = false;
    /** A gang needs all its tasks at once, so its demand is never divided. */
    bool isGang = false;
    std::vector<TaskRequest> requests;
  };

  const size_t kinds_;
  std::vector<ClientDemand> byClient_;
  std::vector<double> least_;
};

/** Reduces a shaped offer to the resources that the tasks which fit into it need. */
class TaskCut {
 public:
  TaskCut(int kinds, const Exclusions& excluded);

  /** For each request, the number of its tasks in the last cut. */
  std::vector<double> tasks;
  /** Whether a step of a division takes all tasks of an allowance that fit, instead of a single task. */
  bool usesAllowances = false;
  /** The request for which the current step of a matching is cut. */
  const TaskRequest* matched = nullptr;

  /**
   * Counts the tasks that fit into the offer in `tasks`, and reduces the offer to what these tasks need. The offer
   * consists of plain amounts and an amount for each lot. Returns false if no task fits.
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
