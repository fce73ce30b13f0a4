/**
 * An index of the ready clients, so that a cycle need not read the other clients. Twin of
 * src/allocator/engine/ready-clients.ts.
 *
 * A client is ready if it is active, its demand is not met, and its grant limit (its room) or its overdraft allows a
 * grant. A sorter node is ready if it leads to a ready client.
 *
 * Invariants, which operations and grants keep by calling `updateClient` and `updateNode`:
 *   - a ready node is in its parent's order after a refresh;
 *   - a fresh client is ready, and has not reached its grant limit.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/demand.h"
#include "core/groups.h"
#include "core/role_table.h"
#include "core/sorter_forest.h"

namespace mete {

class ReadyClients {
 public:
  ReadyClients(const SorterForest& forest, const RoleTable& roles, const DemandTable& demands)
      : forest_(forest), roles_(roles), demands_(demands) {}

  /** The number of clients and nodes that searches have read. It is included in the counter `clientChecks`. */
  uint64_t checks = 0;
  /** Whether any client is ready. */
  bool isAny = false;

  bool allowsOverdraft() const { return maxLevel_ == WITH_OVERDRAFT; }

  void allowOverdraft(bool isAllowed) {
    maxLevel_ = isAllowed ? WITH_OVERDRAFT : WITH_ROOM;
    recount();
  }

  /** Whether the client is ready. REQUIRES: the client exists. */
  bool has(int client) const { return levels_[client] <= maxLevel_; }

  /** The number of grants that a ready client may still get in this cycle. */
  size_t grantsLeft(int client) const {
    const Client& c = roles_.clients[client];
    if (c.room < 0) return SIZE_MAX;
    return static_cast<size_t>(allowsOverdraft() ? c.room + c.overdraft : c.room);
  }

  /** Whether a walk over a sorter may skip the node because it is not ready. Only an incremental engine skips nodes. */
  bool maySkip(int node) const { return !isReady(nodes_.groupOf(node)) && forest_.incremental; }

  /** Whether all ready clients state their demand. */
  bool areAllStated() const { return count(clients_, UNSTATED) == 0; }

  /** Calls `use` for the ready clients until it returns false. */
  template <typename Use>
  void forEachWhile(Use use) {
    if (every(clients_, UNSTATED, use)) every(clients_, STATED, use);
  }

  template <typename Use>
  void forEachStated(Use use) {
    every(clients_, STATED, [&use](int client) {
      use(client);
      return true;
    });
  }

  /**
   * The position of the first child at or after `from` that a walk must not skip, or the end of the order.
   * REQUIRES: `order` is the result of the last `forest.children(parent)`.
   */
  size_t next(int parent, std::span<const int32_t> order, size_t from) {
    return from < order.size() && maySkip(order[from]) ? skip(parent, order, from) : from;
  }

  /**
   * The fresh clients: those that may now accept offers on closed agents. A client becomes fresh when it becomes ready,
   * its demand changes, or its role consumes less of its quota. It stays fresh until a cycle over all agents completes.
   */
  std::span<const int32_t> fresh() const { return freshClients_.members(FRESH); }

  /**
   * Marks a client as fresh, unless it is not ready or has reached its grant limit. Such a client becomes fresh as soon
   * as that changes.
   */
  void makeFresh(int client);
  void makeFreshBelow(int topRole);
  void clearFresh() { freshClients_.clear(FRESH); }

  /**
   * Updates the index after a change of the client's node, state, demand, grant limit or overdraft. Ignores the client
   * -1.
   */
  void updateClient(int client);

  /**
   * Updates the index after a change of the node's state or owner, and after the node's removal. Ignores the node -1.
   */
  void updateNode(int changed);

 private:
  /**
   * The level of a client or node says when it is ready: in every cycle, only in cycles that allow overdrafts, or
   * never.
   */
  static constexpr int WITH_ROOM = 0;
  static constexpr int WITH_OVERDRAFT = 1;
  static constexpr int NOT_READY = 2;

  /** The keys by which clients are grouped: whether they state their demand. */
  static constexpr int UNSTATED = 0;
  static constexpr int STATED = 1;

  /** The only group of `freshClients_`. */
  static constexpr int FRESH = 0;

  /** The group for a key and a level. Each key has one group for each of the two ready levels. */
  static int groupFor(int key, int level) { return level == NOT_READY ? NO_GROUP : 2 * key + level; }

  int levelOfClient(int client) const;
  int levelOfNode(int node) const;
  int levelBelow(int parent) const;
  size_t skip(int parent, std::span<const int32_t> order, size_t skipped);
  bool isReady(int group) const { return group != NO_GROUP && (group & 1) <= maxLevel_; }
  void recount() { isAny = count(clients_, UNSTATED) > 0 || count(clients_, STATED) > 0; }
  size_t count(const Groups& groups, int key) const;

  /** Whether `test` is true for all ready items with this key. */
  template <typename Test>
  bool every(const Groups& groups, int key, Test test) {
    for (int level = 0; level <= maxLevel_; level++) {
      for (const int32_t item : groups.members(groupFor(key, level))) {
        checks++;
        if (!test(item)) return false;
      }
    }
    return true;
  }

  const SorterForest& forest_;
  const RoleTable& roles_;
  const DemandTable& demands_;
  /** Clients and nodes up to this level are ready in the current cycle, or in the next one if none is running. */
  int maxLevel_ = WITH_ROOM;
  /** The level of each client. */
  std::vector<uint8_t> levels_;
  /** The ready clients, grouped by whether they state a demand, and by level. */
  Groups clients_;
  /** The ready sorter nodes, grouped by parent and level. */
  Groups nodes_;
  /** The ready clients that have not reached their grant limit, grouped by top-level role. */
  Groups byTopRole_;
  Groups freshClients_;
};

}  // namespace mete
