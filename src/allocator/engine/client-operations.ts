/** Operations on roles, quota, clients and minimums (see `opcodes.ts`). Twin of native/core/client_operations. */
import type { EngineRequest } from './request.js';
import { Op } from './opcodes.js';
import type { Handlers, Operands } from './operands.js';

function setRole(p: Operands): void {
  const { forest, roles } = p.tables;
  const role = p.freshId(roles.capacity);
  const roleNode = p.idOrNone();
  const frameworkRoot = p.idOrNone();
  const parentRole = p.idOrNone();
  const treeSalt = p.integer(0, 2 ** 32);
  if (roleNode >= 0) p.existing(forest.exists(roleNode), 'role node');
  if (frameworkRoot >= 0) p.existing(frameworkRoot > 0 && forest.isRoot(frameworkRoot), 'framework root');
  if (parentRole >= 0) p.existing(roles.roleExists(parentRole) && !roles.mayUse(parentRole, role), 'parent role');

  const oldNode = roles.roleExists(role) ? roles.roleNode[role]! : -1;
  roles.setRole(role, roleNode, frameworkRoot, parentRole, treeSalt);
  p.tables.ready.updateNode(oldNode);
  p.tables.ready.updateNode(roleNode);
  p.cycle.relaxed = true;
}

function setQuota(p: Operands): void {
  const role = p.role();
  const at = p.vector();
  p.limits();
  p.tables.roles.setQuota(role, p.buffer, at);
  p.cycle.quotaMoved = true;
  p.cycle.relaxed = true;
}

function consume(p: Operands): void {
  const role = p.role();
  if (p.tables.roles.consume(role, p.buffer, p.vector())) p.cycle.quotaMoved = true;
}

function setClient(p: Operands): void {
  const { roles } = p.tables;
  const client = p.freshId(roles.clientCapacity);
  const node = p.node();
  const role = p.role();
  const lacks = p.integer(0, 256);
  const can = p.integer(0, 256);
  const minimum = p.integer(0, roles.minimums.length);
  const constraint = p.idOrNone();

  const oldNode = roles.clientExists(client) ? roles.clientNode[client]! : -1;
  const oldOwner = roles.clientAt(node);
  roles.setClient(client, node, role, lacks, can, minimum, constraint);
  p.tables.ready.updateNode(oldNode);
  p.tables.ready.updateClient(oldOwner);
  p.tables.ready.updateClient(client);
  p.cycle.relaxed = true;
}

function removeClient(p: Operands): void {
  const client = p.client();
  if (p.tables.holdings.agentCount(client) > 0) p.fail('removes a client that holds resources');

  const node = p.tables.roles.clientNode[client]!;
  p.tables.roles.removeClient(client);
  p.tables.demands.set(client, undefined);
  p.tables.demands.declined.delete(client);
  p.tables.ready.updateNode(node);
  p.tables.ready.updateClient(client);
}

function setDemand(p: Operands): void {
  const client = p.client();
  const count = p.idOrNone();
  const requests: EngineRequest[] = [];
  for (let r = 0; r < count; r++) {
    const constraint = p.idOrNone();
    const wanted = p.count();
    const entries: { kind: number; amount: number }[] = [];
    for (let e = p.count(); e > 0; e--) entries.push({ kind: p.integer(0, p.kinds), amount: p.positive() });
    requests.push({ constraint, wanted, entries, portion: 0, allowance: 0 });
  }
  p.tables.demands.set(client, count < 0 ? undefined : requests);
  if (count < 0) p.cycle.relaxed = true;
  p.tables.ready.updateClient(client);
  p.tables.ready.makeFresh(client);
}

function markGang(p: Operands): void {
  p.tables.demands.markGang(p.client());
}

function setDeclined(p: Operands): void {
  const { declined } = p.tables.demands;
  const client = p.client();
  if (p.integer(0, 2) === 1) declined.add(client);
  else declined.delete(client);
}

function setRoom(p: Operands): void {
  const client = p.client();
  const room = p.idOrNone();
  p.tables.roles.setRoom(client, room);
  p.tables.ready.updateClient(client);
}

function setOverdraft(p: Operands): void {
  const client = p.client();
  p.tables.roles.clientOverdraft[client] = p.count();
  p.tables.ready.updateClient(client);
}

function allowOverdraft(p: Operands): void {
  p.tables.ready.allowOverdraft(true);
}

function setMostGrants(p: Operands): void {
  p.cycle.mostGrants = p.count();
}

function setMinimum(p: Operands): void {
  const { roles } = p.tables;
  const minimum = p.integer(0, roles.minimums.length + 1);
  const count = p.count();
  const alternatives: { kind: number; amount: number }[][] = [];
  for (let a = 0; a < count; a++) {
    const entries = p.count();
    const alternative: { kind: number; amount: number }[] = [];
    for (let e = 0; e < entries; e++) alternative.push({ kind: p.integer(0, p.kinds), amount: p.number() });
    alternatives.push(alternative);
  }
  roles.minimums[minimum] = alternatives;
  p.cycle.relaxed = true;
}

function hold(p: Operands): void {
  const client = p.client();
  const { roles, forest } = p.tables;
  const grants = p.number();
  const at = p.vector();
  const quotaAt = p.vector();
  const role = roles.clientRole[client]!;
  const roleNode = roles.roleNode[role]!;
  p.existing(roleNode >= 0, 'role node');
  forest.allocate(roles.clientNode[client]!, p.buffer, at, grants);
  forest.allocate(roleNode, p.buffer, at, grants);
  if (roles.consume(role, p.buffer, quotaAt)) p.cycle.quotaMoved = true;
}

export const CLIENT_OPERATIONS: Handlers = [
  [Op.SET_ROLE, setRole],
  [Op.SET_QUOTA, setQuota],
  [Op.CONSUME, consume],
  [Op.SET_CLIENT, setClient],
  [Op.REMOVE_CLIENT, removeClient],
  [Op.SET_ROOM, setRoom],
  [Op.SET_OVERDRAFT, setOverdraft],
  [Op.ALLOW_OVERDRAFT, allowOverdraft],
  [Op.SET_DEMAND, setDemand],
  [Op.MARK_GANG, markGang],
  [Op.SET_DECLINED, setDeclined],
  [Op.SET_MOST_GRANTS, setMostGrants],
  [Op.SET_MINIMUM, setMinimum],
  [Op.HOLD, hold],
];
