/**
 * The reach of some clients: the agents on which they may still get a grant in a stage, judged by quota and constraints
 * alone. Without the reach, a client at its limit would be tried on every agent of the cluster. Twin of
 * src/allocator/engine/reach.ts.
 *
 * The reach may contain agents on which no grant is possible, but never omits an agent on which one is. Grants only
 * reduce what quota leaves, so the reach is valid until the end of the stage.
 */
#pragma once

#include <vector>

#include "core/agent_set.h"
#include "core/visit.h"

namespace mete {

class Reach {
 public:
  explicit Reach(EngineTables& tables)
      : tables_(tables), withinLimits_(tables.roles.kinds), withinSurplus_(tables.roles.kinds) {}

  bool isEverywhere = true;
  /** The agents in the reach. Ignored if `isEverywhere` is true. */
  AgentSet agents;

  bool has(int agent) const { return isEverywhere || agents.has(agent); }
  void clear();
  void addClient(int client, int stage);

 private:
  bool mayServeGuarantee(int client) const;
  void findBounds(int role, int stage);
  void addRequest(int client, const TaskRequest* request);
  bool isEnough(const std::vector<double>& amounts, int client, const TaskRequest* request) const;
  void addAdmitted(int constraint);

  EngineTables& tables_;
  bool hasSpecial_ = false;
  /** For each constraint, whether the agents that it allows have already been added. */
  std::vector<bool> constraints_;
  /**
   * For each kind, the most that a uniform agent could offer to the current client: within the role's limits, and
   * within both the limits and the surplus headroom.
   */
  std::vector<double> withinLimits_;
  std::vector<double> withinSurplus_;
};

}  // namespace mete
