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
 *   - roles are never removed, so the role of each client exists, and so do the ancestors of each role;
 *   - parent roles form no cycle.
 */
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/prefetch.h"
#include "core/simd.h"

namespace mete {

struct Role {
  /** The role's leaf in the tree of roles; -1 if it has none. */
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
  /** The client's leaf in the framework tree of its role; -1 after the leaf's removal. */
  int32_t node = -1;
  int32_t role = 0;
  int32_t minimum = 0;
  int32_t constraint = -1;
  /** The grant limit: how many more grants the client may get; -1 means no limit. */
  int32_t room = -1;
  /** How many grants the client may get beyond its grant limit, in cycles that allow overdrafts. */
  int32_t overdraft = 0;
  uint8_t lacks = 0;
  uint8_t can = 0;
  bool known = false;
};

struct MinimumEntry {
  int32_t kind;
  double amount;
};

/** A minimum for offers, as a list of alternatives. An offer must reach every amount of at least one alternative. */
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
  /** The roles that have guarantees, in no particular order. */
  std::vector<int32_t> guaranteed;
  int limitedCount = 0;
  /** Top-level roles for which `relax` was called since `forgetRelaxed`. */
  std::vector<int32_t> relaxed;
  std::vector<Client> clients;
  /** Set when the clients below a node, or their constraints, may have changed. `EligibleNodes` clears it. */
  bool areClientsChanged = false;
  /** Number of clients with a limit on grants. */
  int boundedCount = 0;
  std::vector<Minimum> minimums;

  /** All role ids are below the capacity. */
  int capacity() const { return static_cast<int>(roles.size()); }

  bool roleExists(int role) const { return role >= 0 && role < capacity() && roles[role].known; }

  /** All client ids are below this capacity. */
  int clientCapacity() const { return static_cast<int>(clients.size()); }

  bool clientExists(int client) const { return client >= 0 && client < clientCapacity() && clients[client].known; }

  /** Ignores a number that is not a client's. */
  void prefetchClient(int client) const {
    if (client >= 0 && client < clientCapacity()) prefetch(&clients[client]);
  }

  /** The role that owns a leaf of the tree of roles, or -1. */
  int roleAt(int node) const { return static_cast<size_t>(node) < roleOfNode_.size() ? roleOfNode_[node] : -1; }

  /** The client that owns a leaf, or -1. */
  int clientAt(int node) const { return static_cast<size_t>(node) < clientOfNode_.size() ? clientOfNode_[node] : -1; }

  /** The index at which the role's `kinds` amounts begin in each table of amounts. */
  size_t index(int role) const { return static_cast<size_t>(role) * static_cast<size_t>(kinds); }

  /** Adds amounts to the consumption of the role's top-level role. Returns whether the top-level role has a quota. */
  bool consume(int role, const double* vector) {
    const int top = roles[role].topRole;
    addAmounts(consumed.data() + index(top), vector, kinds);
    if (!roles[top].hasLimits && !roles[top].hasGuarantees) return false;

    if (std::any_of(vector, vector + kinds, [](double amount) { return amount < 0; })) relax(role);
    return true;
  }

  /** Records that the clients below the role's top-level role may accept more than in the last cycle. */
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

  /** REQUIRES: each node exists or is -1. `parentRole` is -1, or exists and is not below `role`. */
  void setRole(int role, int roleNode, int frameworkRoot, int parentRole, uint32_t treeSalt);

  /** Sets the role's quota. `vector` has `kinds` guarantees, then `kinds` limits. */
  void setQuota(int role, const double* vector);

  /** REQUIRES: `node`, `role` and `minimum` exist. */
  void setClient(int client, int node, int role, int lacks, int can, int minimum, int constraint);
  void setRoom(int client, int room);
  void removeClient(int client);

  /**
   * Counts a grant against the client's grant limit, or against its overdraft once the limit is reached.
   * REQUIRES: the client is ready.
   */
  void useRoom(int client) {
    Client& c = clients[client];
    if (c.room > 0) {
      c.room--;
    } else if (c.room == 0) {
      c.overdraft--;
    }
  }

  /**
   * Whether `role` may use resources that are reserved for the role `reserved`: it must be that role or a descendant.
   */
  bool mayUse(int role, int reserved) const {
    for (int r = role; r >= 0; r = roles[r].parentRole) {
      if (r == reserved) return true;
    }
    return false;
  }

  /** Whether an offer reaches a minimum. `sums` has the offer's total amount of each kind. */
  bool reachesMinimum(int minimum, const double* sums) const;

  /** Writes the sum of all unmet guarantees into `out`. Returns false if all guarantees are met. */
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
