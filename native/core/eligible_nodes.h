/**
 * Rules out the sorter nodes whose clients can get nothing from an agent, because of their offer constraints or because
 * it has only reservations of other roles. Twin of src/allocator/engine/eligible-nodes.ts.
 *
 * Each node has two Bloom filters of one word: the constraints of the clients below it, and the roles whose
 * reservations they may use. A node that passes may still have no eligible client, so the walk tests each client as
 * well.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/agent_table.h"
#include "core/demand.h"
#include "core/inlining.h"
#include "core/role_table.h"
#include "core/sorter_forest.h"

namespace mete {

class EligibleNodes {
 public:
  EligibleNodes(const SorterForest& forest, RoleTable& roles, const AgentTable& agents, const Exclusions& excluded)
      : forest_(forest), roles_(roles), agents_(agents), excluded_(excluded) {}

  /** Builds the filters again if clients have changed, and if there are constraints or reservations. */
  void refresh() {
    if (!roles_.areClientsChanged) return;

    nodes_.clear();
    if (!excluded_.empty() || agents_.special.size() > 0) build();
  }

  void select(int agent) {
    if (nodes_.empty()) return;

    uint32_t admitted = UNCONSTRAINED;
    for (size_t at = 0; at < constraints_.size() && admitted != ALL; at++) {
      if (!isExcludedBy(excluded_, constraints_[at], agent)) admitted |= constraintBit(at);
    }
    agent_.constraints = admitted;
    readRest(agent);
  }

  /** Call it after a grant on the selected agent, which may have taken the last unreserved resources. */
  void readRest(int agent) {
    if (!nodes_.empty()) agent_.roles = agents_.isUniform(agent) ? ALL : reservedRolesOn(agent);
  }

  /** Whether a client at or below the node may get something from the selected agent. */
  bool has(int node) const {
    if (static_cast<size_t>(node) >= nodes_.size()) return true;
    return (nodes_[node].constraints & agent_.constraints) != 0 && (nodes_[node].roles & agent_.roles) != 0;
  }

 private:
  struct Filters {
    uint32_t constraints = 0;
    uint32_t roles = 0;
  };

  static constexpr uint32_t ALL = ~0U;
  /** The bit of clients that the filters never exclude. */
  static constexpr uint32_t UNCONSTRAINED = 1U << 31;
  /** Each visit tests the listed constraints. So clients with further ones count as unconstrained. */
  static constexpr size_t MOST_CONSTRAINTS = 256;

  static uint32_t constraintBit(size_t position) { return 1U << (position % 31); }
  static uint32_t roleBit(int role) { return 1U << (role & 31); }

  METE_NOINLINE void build() {
    roles_.areClientsChanged = false;
    nodes_.resize(static_cast<size_t>(forest_.capacity()));
    constraints_.clear();
    std::vector<uint32_t> bits(excluded_.size(), 0);

    for (const Client& client : roles_.clients) {
      if (client.node < 0) continue;

      Filters own{UNCONSTRAINED, 0};
      if (static_cast<size_t>(client.constraint) < bits.size()) {
        uint32_t& bit = bits[client.constraint];
        if (bit == 0 && constraints_.size() < MOST_CONSTRAINTS) {
          bit = constraintBit(constraints_.size());
          constraints_.push_back(client.constraint);
        }
        if (bit != 0) own.constraints = bit;
      }
      for (int role = client.role; role >= 0; role = roles_.roles[role].parentRole) own.roles |= roleBit(role);

      add(client.node, own);
      for (int node = roles_.roles[client.role].roleNode; node >= 0; node = forest_.parent(node)) add(node, own);
    }
  }

  void add(int node, Filters own) {
    nodes_[node].constraints |= own.constraints;
    nodes_[node].roles |= own.roles;
  }

  /** The roles for which the agent's resources are reserved; all roles if some are unreserved. */
  uint32_t reservedRolesOn(int agent) const {
    for (int k = 0; k < agents_.kinds; k++) {
      if (agents_.plain(agent)[k] > 0) return ALL;
    }

    uint32_t roles = 0;
    for (const EngineLot& lot : agents_.lots(agent)) roles |= lot.role < 0 ? ALL : roleBit(lot.role);
    return roles;
  }

  const SorterForest& forest_;
  RoleTable& roles_;
  const AgentTable& agents_;
  const Exclusions& excluded_;
  /** By node. It is empty while no node is ruled out. */
  std::vector<Filters> nodes_;
  /** The different constraints of clients. Their positions give their bits. */
  std::vector<int32_t> constraints_;
  Filters agent_;
};

}  // namespace mete
