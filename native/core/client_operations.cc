/**
 * Operations on roles, quota, clients and minimums (see opcodes.h). Twin of src/allocator/engine/client-operations.ts.
 */
#include <algorithm>
#include <utility>

#include "core/inlining.h"
#include "core/operands.h"
#include "core/simd.h"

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

void removeRole(Operands& p) {
  const int role = p.role();
  const int node = p.tables.roles.roles[role].roleNode;
  p.tables.roles.removeRole(role);
  p.tables.ready.updateNode(node);
  p.cycle.quotaMoved = true;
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

void addConsumption(Operands& p, int role, const double* vector) {
  RoleTable& roles = p.tables.roles;
  const int top = roles.roles[role].topRole;
  const bool governed = roles.roles[top].hasLimits || roles.roles[top].hasGuarantees;
  addAmounts(roles.consumed.data() + roles.index(top), vector, p.kinds);
  if (!governed) return;
  p.cycle.quotaMoved = true;
  if (std::any_of(vector, vector + p.kinds, [](double amount) { return amount < 0; })) roles.relax(role);
}

void consume(Operands& p) {
  const int role = p.role();
  addConsumption(p, role, p.vector());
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
  const int node = p.tables.roles.clients[client].node;
  p.tables.roles.removeClient(client);
  p.tables.demands.drop(client);
  p.tables.ready.updateNode(node);
  p.tables.ready.updateClient(client);
}

void setDemand(Operands& p) {
  const int client = p.client();
  const int count = p.idOrNone();
  std::vector<TaskRequest> requests;
  for (int r = 0; r < count; r++) {
    const int constraint = p.idOrNone();
    const int wanted = p.count();
    std::vector<TaskEntry> entries;
    for (int e = p.count(); e > 0; e--) {
      const int kind = p.smallInteger(0, p.kinds);
      entries.push_back({kind, p.positive()});
    }
    requests.push_back({constraint, static_cast<double>(wanted), std::move(entries)});
  }
  if (count < 0) {
    p.tables.demands.drop(client);
    p.cycle.relaxed = true;
  } else {
    p.tables.demands.set(client, std::move(requests));
  }
  p.tables.ready.updateClient(client);
  p.tables.ready.makeFresh(client);
}

void markGang(Operands& p) {
  p.tables.demands.markGang(p.client());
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
  addConsumption(p, role, governed);
}

/** Offers return on scattered agents and clients: without this, each would wait for memory. */
void prefetchRecovered(const Operands& p) {
  constexpr size_t NUMBERS = 4;
  constexpr size_t LATER = 16 * NUMBERS;
  const int agent = p.idAhead(LATER + 1);
  if (agent < 0 || agent >= p.tables.agents.rows()) return;
  p.tables.agents.prefetchAgent(agent);
  p.tables.refusals.prefetchSet(p.idAhead(LATER + 2));
  p.tables.refusals.prefetchClient(p.idAhead(LATER / 2 + 2), p.idAhead(LATER / 2));
}

void recoverOne(Operands& p) {
  prefetchRecovered(p);
  const int client = p.client();
  const int agent = p.agent();
  const int refusal = p.idOrNone();
  EngineTables& tables = p.tables;
  if (refusal >= 0) p.existing(tables.refusals.exists(refusal), "refusal");
  const int role = tables.roles.clients[client].role;
  const int roleNode = tables.roles.roles[role].roleNode;
  p.existing(roleNode >= 0, "role node");
  if (refusal >= 0) tables.refusals.setRefused(refusal, client, true);
  if (!tables.agents.recover(agent)) return;
  tables.agents.sum(agent, -1, p.returned, p.governed);
  tables.forest.allocate(tables.roles.clients[client].node, p.returned.data(), 0);
  tables.forest.allocate(roleNode, p.returned.data(), 0);
  addConsumption(p, role, p.governed.data());
  p.cycle.quotaMoved = true;
}

METE_FLATTEN void recover(Operands& p) {
  do {
    recoverOne(p);
  } while (p.takeOpcode(Op::RECOVER));
}

void holdShared(Operands& p) {
  const int client = p.client();
  const int agent = p.agent();
  const int descriptor = p.id();
  const int kind = p.smallInteger(0, p.kinds);
  const double amount = p.number();
  const int copies = p.copies();
  const RoleTable& roles = p.tables.roles;
  const int roleNode = roles.roles[roles.clients[client].role].roleNode;
  p.existing(roleNode >= 0, "role node");
  p.tables.holds.change(roles.clients[client].node, agent, descriptor, kind, amount, copies);
  p.tables.holds.change(roleNode, agent, descriptor, kind, amount, copies);
}

constexpr Operation CLIENT_OPERATIONS[] = {
    {Op::SET_ROLE, setRole},
    {Op::REMOVE_ROLE, removeRole},
    {Op::SET_QUOTA, setQuota},
    {Op::CONSUME, consume},
    {Op::SET_CLIENT, setClient},
    {Op::REMOVE_CLIENT, removeClient},
    {Op::SET_ROOM, setRoom},
    {Op::SET_OVERDRAFT, setOverdraft},
    {Op::ALLOW_OVERDRAFT, allowOverdraft},
    {Op::SET_DEMAND, setDemand},
    {Op::MARK_GANG, markGang},
    {Op::SET_MOST_GRANTS, setMostGrants},
    {Op::SET_MINIMUM, setMinimum},
    {Op::HOLD, hold},
    {Op::RECOVER, recover},
    {Op::HOLD_SHARED, holdShared},
};

}  // namespace

std::span<const Operation> clientOperations() {
  return CLIENT_OPERATIONS;
}

}  // namespace mete
