/** Keeps the index of ready clients, and finds the next ready node of an order. */
#include "core/ready_clients.h"

#include "core/inlining.h"

namespace mete {

void ReadyClients::makeFresh(int client) {
  if (levels_[client] == WITH_ROOM) freshClients_.move(client, FRESH);
}

void ReadyClients::makeFreshBelow(int topRole) {
  const std::span<const int32_t> clients = byTopRole_.members(topRole);
  checks += clients.size();
  for (const int32_t client : clients) freshClients_.move(client, FRESH);
}

METE_NOINLINE void ReadyClients::updateClient(int client) {
  if (client < 0) return;

  const int level = levelOfClient(client);
  if (static_cast<size_t>(client) >= levels_.size()) levels_.resize(roles_.clients.size());
  levels_[client] = static_cast<uint8_t>(level);

  const Role& role = roles_.roles[roles_.clients[client].role];
  if (clients_.move(client, groupFor(demands_.states(client) ? STATED : UNSTATED, level))) recount();

  const bool hasRoom = level == WITH_ROOM;
  if (byTopRole_.move(client, hasRoom ? role.topRole : NO_GROUP)) {
    freshClients_.move(client, hasRoom ? FRESH : NO_GROUP);
  }

  updateNode(roles_.clients[client].node);
  updateNode(role.roleNode);
}

void ReadyClients::updateNode(int changed) {
  for (int node = changed; node >= 0 && forest_.parent(node) >= 0; node = forest_.parent(node)) {
    if (!nodes_.move(node, groupFor(forest_.parent(node), levelOfNode(node)))) return;
  }
}

int ReadyClients::levelOfClient(int client) const {
  const Client& c = roles_.clients[client];
  if (c.node < 0 || forest_.state(c.node) != NodeState::ACTIVE || !demands_.isWaiting(client)) return NOT_READY;
  if (c.room != 0) return WITH_ROOM;
  return c.overdraft > 0 ? WITH_OVERDRAFT : NOT_READY;
}

int ReadyClients::levelOfNode(int node) const {
  if (forest_.state(node) == NodeState::INTERNAL) return levelBelow(node);
  if (forest_.state(node) != NodeState::ACTIVE) return NOT_READY;

  const int client = roles_.clientAt(node);
  if (client >= 0) return levelOfClient(client);

  const int role = roles_.roleAt(node);
  const int root = role < 0 ? -1 : roles_.roles[role].frameworkRoot;
  return root < 0 ? NOT_READY : levelBelow(root);
}

int ReadyClients::levelBelow(int parent) const {
  if (!nodes_.members(groupFor(parent, WITH_ROOM)).empty()) return WITH_ROOM;
  return nodes_.members(groupFor(parent, WITH_OVERDRAFT)).empty() ? NOT_READY : WITH_OVERDRAFT;
}

/**
 * Returns the position of the next ready child after the position `skipped`. It first scans as many positions as there
 * are ready children. If that finds none, it compares the keys of the ready children instead. So the cost is bounded
 * both by the length of the gap and by the number of ready children.
 */
METE_NOINLINE size_t ReadyClients::skip(int parent, std::span<const int32_t> order, size_t skipped) {
  const size_t last = skipped + count(nodes_, parent);
  for (size_t at = skipped + 1; at <= last; at++) {
    if (at == order.size() || !maySkip(order[at])) return at;
    checks++;
  }

  int first = -1;
  every(nodes_, parent, [&](int node) {
    if (forest_.before(order[last], node) && (first < 0 || forest_.before(node, first))) first = node;
    return true;
  });
  return first < 0 ? order.size() : forest_.placeOf(parent, first);
}

/** The number of ready items with this key. */
size_t ReadyClients::count(const Groups& groups, int key) const {
  size_t sum = 0;
  for (int level = 0; level <= maxLevel_; level++) sum += groups.members(groupFor(key, level)).size();
  return sum;
}

}  // namespace mete
