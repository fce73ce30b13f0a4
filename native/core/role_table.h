/**
 * Roles with their quota, clients (a framework in a role) with their capabilities, and minimum allocatable sets. Twin
 * of src/allocator/engine/role-table.ts.
 *
 * Quota belongs to top-level roles; `consumed` of a top-level role counts its whole subtree: reservations plus
 * unreserved non-revocable amounts offered or allocated.
 *
 * Invariants, after every operation:
 *   - a node belongs to at most one role and to at most one client: `roleAt` is the inverse of `Role::roleNode`,
 *     `clientAt` of `Client::node`, and both name existing nodes only (`dropNode` clears both);
 *   - the role of a known client, the parent and the top-level role of a known role have entries here, known or not;
 *   - chains of parent roles end.
 */
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/simd.h"

namespace mete {

struct Role {
  /** Leaf of the role in tree 0; -1: none. */
  int32_t roleNode = -1;
  int32_t frameworkRoot = -1;
  int32_t parentRole = -1;
  int32_t topRole = 0;
  uint32_t treeSalt = 0;
  bool known = false;
  bool hasGuarantees = false;
  bool hasLimits = false;
  bool isRelaxed = false;
};

struct Client {
  /** Leaf of the client below its role's framework root; -1 after its removal. */
  int32_t node = -1;
  int32_t role = 0;
  int32_t minimum = 0;
  int32_t constraint = -1;
  /** Remaining grants of the client; -1: unlimited. */
  int32_t room = -1;
  /** Grants that the client may get without room, in cycles that allow it. */
  int32_t overdraft = 0;
  uint8_t lacks = 0;
  uint8_t can = 0;
  bool known = false;
};

struct MinimumEntry {
  int32_t kind;
  double amount;
};

/** Alternatives of a minimum. One of them must be reached, with each of its amounts. */
using Minimum = std::vector<std::vector<MinimumEntry>>;

class RoleTable {
 public:
  explicit RoleTable(int kinds) : kinds(kinds) {}

  RoleTable(const RoleTable&) = delete;
  RoleTable& operator=(const RoleTable&) = delete;

  const int kinds;
  std::vector<Role> roles;
  std::vector<double> guarantees;
  std::vector<double> limits;
  std::vector<double> consumed;
  /** Roles with guarantees, in no particular order. */
  std::vector<int32_t> guaranteed;
  int limitedCount = 0;
  /** Top-level roles for which `relax` was called since `forgetRelaxed`. */
  std::vector<int32_t> relaxed;
  std::vector<Client> clients;
  /** Number of clients with a limit on grants. */
  int boundedCount = 0;
  std::vector<Minimum> minimums;

  /** Capacity for roles; their ids are below it. */
  int capacity() const { return static_cast<int>(roles.size()); }

  bool roleExists(int role) const { return role >= 0 && role < capacity() && roles[role].known; }

  /** Capacity for clients; their ids are below it. */
  int clientCapacity() const { return static_cast<int>(clients.size()); }

  bool clientExists(int client) const { return client >= 0 && client < clientCapacity() && clients[client].known; }

  /** The role of a leaf of tree 0, or -1. */
  int roleAt(int node) const { return static_cast<size_t>(node) < roleOfNode_.size() ? roleOfNode_[node] : -1; }

  /** The client of a leaf, or -1. */
  int clientAt(int node) const { return static_cast<size_t>(node) < clientOfNode_.size() ? clientOfNode_[node] : -1; }

  /** Where a role's vectors of `kinds` amounts begin. */
  size_t index(int role) const { return static_cast<size_t>(role) * static_cast<size_t>(kinds); }

  /** Adds amounts to the consumption of the role's top-level role. Returns whether that has a quota. */
  bool consume(int role, const double* vector) {
    const int top = roles[role].topRole;
    addAmounts(consumed.data() + index(top), vector, kinds);
    if (!roles[top].hasLimits && !roles[top].hasGuarantees) return false;

    if (std::any_of(vector, vector + kinds, [](double amount) { return amount < 0; })) relax(role);
    return true;
  }

  /** The clients below the role's top-level role may accept more than in the last cycle. */
  void relax(int role) {
    const int top = roles[role].topRole;
    if (!roles[top].isRelaxed) relaxed.push_back(top);
    roles[top].isRelaxed = true;
  }

  void forgetRelaxed() {
    for (const int32_t top : relaxed) roles[top].isRelaxed = false;
    relaxed.clear();
  }

  /** Clears the owner of a removed node. */
  void dropNode(int node);

  /** REQUIRES: nodes exist or are -1; `parentRole` is -1 or exists and is not below `role`. */
  void setRole(int role, int roleNode, int frameworkRoot, int parentRole, uint32_t treeSalt);
  void removeRole(int role);

  /** Reads `kinds` guarantees and `kinds` limits. */
  void setQuota(int role, const double* vector);

  /** REQUIRES: `node`, `role` and `minimum` exist. */
  void setClient(int client, int node, int role, int lacks, int can, int minimum, int constraint);
  void setRoom(int client, int room);
  void removeClient(int client);

  /** Counts a grant. REQUIRES: the client is ready. */
  void useRoom(int client) {
    Client& c = clients[client];
    if (c.room > 0) {
      c.room--;
    } else if (c.room == 0) {
      c.overdraft--;
    }
  }

  /** Whether resources reserved to `reserved` may go to `role`: to itself or to a descendant of it. */
  bool mayUse(int role, int reserved) const {
    for (int r = role; r >= 0; r = roles[r].parentRole) {
      if (r == reserved) return true;
    }
    return false;
  }

  /** Whether an offer reaches a minimum. `sums` has its total amount of each kind. */
  bool reachesMinimum(int minimum, const double* sums) const;

  /** Writes the sum of all unmet guarantees into `out`; false if there are none. */
  bool requiredHeadroom(std::vector<double>& out) const;

  /** Whether a guarantee of the role is unmet. */
  bool isUnmet(int role) const;

 private:
  void reserveRole(int role);
  void bindRole(int role, int node);
  void bindClient(int client, int node);
  void dropQuota(int role);

  std::vector<int32_t> roleOfNode_;
  std::vector<int32_t> clientOfNode_;
};

}  // namespace mete
