/**
 * The agents on which some clients may still get a grant in a stage, judged by quota and constraints alone. Twin of
 * src/allocator/engine/reach.ts. Without it, a client at its limit would be tried on every agent of the cluster.
 *
 * The reach may contain agents without a grant, but never lacks one with a grant. Grants only reduce what quota leaves,
 * so it is valid until the end of the stage.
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
  /** The agents, unless the reach is everywhere. */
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
  /** For each set of excluded agents, whether its admitted agents were added. */
  std::vector<bool> constraints_;
  /** The most of each kind that a uniform agent could offer to the current client, without and with headroom. */
  std::vector<double> withinLimits_;
  std::vector<double> withinSurplus_;
};

}  // namespace mete
