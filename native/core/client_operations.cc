/**
 * Operations on roles, quota, clients and minimums (see opcodes.h). Twin of src/allocator/engine/client-operations.ts.
 */
#include <utility>

#include "core/operands.h"

namespace mete {

namespace {

void setRole(Operands& p) {
  const SorterForest& forest = p.tables.forest;
  RoleTable& roles = p.tables.roles;
  const int role = p.freshId(roles.capacity());
  const int roleNode = p.idOrNone();
  const int frameworkRoot = p.idOrNone();
  const int parentRole = p.idOrNone();
  const uint32_t treeSalt = p.word();
  if (roleNode >= 0) p.existing(forest.exists(roleNode), "role node");
  if (frameworkRoot >= 0) p.existing(frameworkRoot > 0 && forest.isRoot(frameworkRoot), "framework root");
  if (parentRole >= 0) p.existing(roles.roleExists(parentRole) && !roles.mayUse(parentRole, role), "parent role");

  const int oldNode = roles.roleExists(role) ? roles.roles[role].roleNode : -1;
  roles.setRole(role, roleNode, frameworkRoot, parentRole, treeSalt);
  p.tables.ready.updateNode(oldNode);
  p.tables.ready.updateNode(roleNode);
  p.cycle.relaxed = true;
}

void setQuota(Operands& p) {
  const int role = p.role();
  const double* vector = p.vector();
  p.limits();
  p.tables.roles.setQuota(role, vector);
  p.cycle.quotaMoved = true;
  p.cycle.relaxed = true;
}

void consume(Operands& p) {
  const int role = p.role();
  if (p.tables.roles.consume(role, p.vector())) p.cycle.quotaMoved = true;
}

void setClient(Operands& p) {
  RoleTable& roles = p.tables.roles;
  const int client = p.freshId(roles.clientCapacity());
  const int node = p.node();
  const int role = p.role();
  const int lacks = p.smallInteger(0, 256);
  const int can = p.smallInteger(0, 256);
  const int minimum = p.smallInteger(0, static_cast<int>(roles.minimums.size()));
  const int constraint = p.idOrNone();

  const int oldNode = roles.clientExists(client) ? roles.clients[client].node : -1;
  const int oldOwner = roles.clientAt(node);
  roles.setClient(client, node, role, lacks, can, minimum, constraint);
  p.tables.ready.updateNode(oldNode);
  p.tables.ready.updateClient(oldOwner);
  p.tables.ready.updateClient(client);
  p.cycle.relaxed = true;
}

void removeClient(Operands& p) {
  const int client = p.client();
  if (p.tables.holdings.agentCount(client) > 0) p.fail("removes a client that holds resources");

  const int node = p.tables.roles.clients[client].node;
  p.tables.roles.removeClient(client);
  p.tables.demands.drop(client);
  p.tables.demands.declined.remove(client);
  p.tables.ready.updateNode(node);
  p.tables.ready.updateClient(client);
}

void setDemand(Operands& p) {
  const int client = p.client();
  const int count = p.idOrNone();
  std::vector<TaskRequest>& requests = p.requests;
  for (int r = 0; r < count; r++) {
    TaskRequest& request = static_cast<size_t>(r) < requests.size() ? requests[r] : requests.emplace_back();
    request.constraint = p.idOrNone();
    request.wanted = p.count();
    request.entries.clear();
    for (int e = p.count(); e > 0; e--) {
      const int kind = p.smallInteger(0, p.kinds);
      request.entries.push_back({kind, p.positive()});
    }
  }
  if (count < 0) {
    p.tables.demands.drop(client);
    p.cycle.relaxed = true;
  } else {
    p.tables.demands.set(client, std::span(requests).first(count));
  }
  p.tables.ready.updateClient(client);
  p.tables.ready.makeFresh(client);
}

void markGang(Operands& p) {
  p.tables.demands.markGang(p.client());
}

void setDeclined(Operands& p) {
  const int client = p.client();
  if (p.smallInteger(0, 2) == 1) {
    p.tables.demands.declined.add(client);
  } else {
    p.tables.demands.declined.remove(client);
  }
}

void setRoom(Operands& p) {
  const int client = p.client();
  const int room = p.idOrNone();
  p.tables.roles.setRoom(client, room);
  p.tables.ready.updateClient(client);
}

void setOverdraft(Operands& p) {
  const int client = p.client();
  p.tables.roles.clients[client].overdraft = p.count();
  p.tables.ready.updateClient(client);
}

void allowOverdraft(Operands& p) {
  p.tables.ready.allowOverdraft(true);
}

void setMostGrants(Operands& p) {
  p.cycle.mostGrants = static_cast<size_t>(p.count());
}

void setMinimum(Operands& p) {
  RoleTable& roles = p.tables.roles;
  const size_t minimum = p.smallInteger(0, static_cast<int>(roles.minimums.size()) + 1);
  const int count = p.count();
  Minimum alternatives;
  for (int a = 0; a < count; a++) {
    const int entries = p.count();
    std::vector<MinimumEntry> alternative;
    for (int e = 0; e < entries; e++) {
      const int kind = p.smallInteger(0, p.kinds);
      alternative.push_back({kind, p.number()});
    }
    alternatives.push_back(std::move(alternative));
  }
  if (minimum == roles.minimums.size()) roles.minimums.emplace_back();
  roles.minimums[minimum] = std::move(alternatives);
  p.cycle.relaxed = true;
}

void hold(Operands& p) {
  const int client = p.client();
  const RoleTable& roles = p.tables.roles;
  const double grants = p.number();
  const double* vector = p.vector();
  const double* governed = p.vector();
  const int role = roles.clients[client].role;
  const int roleNode = roles.roles[role].roleNode;
  p.existing(roleNode >= 0, "role node");
  p.tables.forest.allocate(roles.clients[client].node, vector, grants);
  p.tables.forest.allocate(roleNode, vector, grants);
  if (p.tables.roles.consume(role, governed)) p.cycle.quotaMoved = true;
}

constexpr Operation CLIENT_OPERATIONS[] = {
    {Op::SET_ROLE, setRole},
    {Op::SET_QUOTA, setQuota},
    {Op::CONSUME, consume},
    {Op::SET_CLIENT, setClient},
    {Op::REMOVE_CLIENT, removeClient},
    {Op::SET_ROOM, setRoom},
    {Op::SET_OVERDRAFT, setOverdraft},
    {Op::ALLOW_OVERDRAFT, allowOverdraft},
    {Op::SET_DEMAND, setDemand},
    {Op::MARK_GANG, markGang},
    {Op::SET_DECLINED, setDeclined},
    {Op::SET_MOST_GRANTS, setMostGrants},
    {Op::SET_MINIMUM, setMinimum},
    {Op::HOLD, hold},
};

}  // namespace

std::span<const Operation> clientOperations() {
  return CLIENT_OPERATIONS;
}

}  // namespace mete
