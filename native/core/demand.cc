/** Counts the tasks that fit into an offer, and cuts it to them. */
#include "core/demand.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace mete {

namespace {

/**
 * A step of a division takes one task for every `SINGLE_STEPS` tasks that still fit, rounded up. This bounds the work
 * for tiny tasks. The last steps, which decide the shares, are still single tasks.
 */
constexpr double SINGLE_STEPS = 4096;

/** A step of a matching takes one task, plus one for every `SINGLE_MATCHES` tasks in the request's portion. */
constexpr double SINGLE_MATCHES = 256;

}  // namespace

void DemandTable::set(int client, std::span<const TaskRequest> requests) {
  if (!states(client)) count++;
  if (static_cast<size_t>(client) >= byClient_.size()) byClient_.resize(client + 1);
  least_.resize(byClient_.size() * kinds_);
  byClient_[client].isStated = true;
  byClient_[client].isGang = false;
  byClient_[client].requests.assign(requests.begin(), requests.end());
  findLeast(client);
}

void DemandTable::drop(int client) {
  if (static_cast<size_t>(client) >= byClient_.size()) return;
  if (states(client)) count--;
  byClient_[client] = {};
}

void DemandTable::findLeast(int client) {
  double* least = least_.data() + client * kinds_;
  std::fill_n(least, kinds_, std::numeric_limits<double>::infinity());
  for (const TaskRequest& request : byClient_[client].requests) {
    if (request.wanted <= 0) continue;
    for (size_t k = 0; k < kinds_; k++) least[k] = std::min(least[k], needOf(request, static_cast<int>(k)));
  }
}

void DemandTable::keepLeast(int client, std::vector<double>& least, bool isFirst) const {
  if (!states(client)) return std::fill(least.begin(), least.end(), 0.0);

  const std::span<const double> own = leastOf(client);
  for (size_t k = 0; k < kinds_; k++) least[k] = isFirst ? own[k] : std::min(least[k], own[k]);
}

double DemandTable::wantedBy(int client) const {
  double tasks = 0;
  for (const TaskRequest& request : byClient_[client].requests) tasks += request.wanted;
  return tasks;
}

bool DemandTable::isWaiting(int client) const {
  if (!states(client)) return true;
  const std::vector<TaskRequest>& requests = byClient_[client].requests;
  return std::ranges::any_of(requests, [](const TaskRequest& request) { return request.wanted > 0; });
}

bool DemandTable::takes(int client, int kind) const {
  if (!states(client)) return true;
  return std::ranges::any_of(byClient_[client].requests, [kind](const TaskRequest& request) {
    return request.wanted > 0 && std::ranges::count(request.entries, kind, &TaskEntry::kind) > 0;
  });
}

bool DemandTable::isMixed(int client) const {
  const std::vector<TaskRequest>& requests = byClient_[client].requests;
  return std::ranges::count_if(requests, [](const TaskRequest& request) { return request.wanted > 0; }) > 1;
}

TaskCut::TaskCut(int kinds, const Exclusions& excluded)
    : kinds_(kinds), excluded_(excluded), left_(kinds, 0.0), needed_(kinds, 0.0) {}

bool TaskCut::cut(int agent, const std::vector<EngineLot>& agentLots, std::vector<double>& plain,
                  std::vector<double>& lots, std::span<const TaskRequest> requests, CutMode mode) {
  std::copy_n(plain.begin(), kinds_, left_.begin());
  std::fill(needed_.begin(), needed_.end(), 0.0);
  for (size_t l = 0; l < agentLots.size(); l++) {
    if ((agentLots[l].flags & NOT_FOR_TASKS) != 0) lots[l] = 0;
    left_[agentLots[l].kind] += lots[l];
  }
  if (!count(agent, requests, mode)) return false;
  for (size_t l = 0; l < agentLots.size(); l++) {
    double& needed = needed_[agentLots[l].kind];
    // Ranges and sets are offered whole. But a step of a dry run takes only the items that it needs, because the unused
    // items will return and serve other clients.
    const bool isCounted =
        mode == CutMode::STEP || mode == CutMode::MATCH || (agentLots[l].flags & LotFlag::NON_SCALAR) == 0;
    if (needed <= 0) {
      lots[l] = 0;
    } else if (isCounted && lots[l] > needed) {
      lots[l] = needed;
    }
    needed -= lots[l];
  }
  for (int k = 0; k < kinds_; k++) {
    if (needed_[k] <= 0) {
      plain[k] = 0;
    } else if (plain[k] > needed_[k]) {
      plain[k] = needed_[k];
    }
  }
  return true;
}

/** Counts the tasks that fit, request by request, and adds up what they need. Returns whether any task fits. */
bool TaskCut::count(int agent, std::span<const TaskRequest> requests, CutMode mode) {
  bool any = false;
  tasks.clear();
  for (const TaskRequest& request : requests) {
    const bool isExcluded = isExcludedBy(excluded_, request.constraint, agent);
    double fitting = mostTasks(request, mode);
    if (request.entries.empty() || isExcluded || (mode == CutMode::STEP && any)) fitting = 0;
    for (const TaskEntry& entry : request.entries) {
      if (!(fitting > 0)) break;
      const double most = std::floor(left_[entry.kind] / entry.amount);
      if (most < fitting) fitting = most;
    }
    if (!(fitting > 0)) fitting = 0;
    if (mode == CutMode::STEP && !usesAllowances) fitting = std::ceil(fitting / SINGLE_STEPS);
    tasks.push_back(fitting);
    if (fitting == 0) continue;
    any = true;
    for (const TaskEntry& entry : request.entries) {
      left_[entry.kind] -= fitting * entry.amount;
      needed_[entry.kind] += fitting * entry.amount;
    }
  }
  return any;
}

double TaskCut::mostTasks(const TaskRequest& request, CutMode mode) const {
  if (mode == CutMode::PORTION) return request.portion;
  if (mode != CutMode::MATCH) return (usesAllowances ? request.allowance : request.wanted) - request.portion;
  if (&request != matched) return 0;
  return std::min(request.wanted - request.portion, 1 + std::floor(request.portion / SINGLE_MATCHES));
}

}  // namespace mete
