/**
 * Clients: frameworks in roles. A framework is a client of a role while it is subscribed to it or holds something in
 * it; it is active in the role's sorter while the framework is active, subscribed and not suppressed there.
 */
import { releaseMask } from '../filters/exclusion-masks.js';
import { dropDemand } from '../demand/demand.js';
import type { Client, FrameworkRecord, RoleClients } from '../model.js';
import { sendClient } from '../program/send.js';
import { SorterTree } from './sorter-tree.js';
import type { AllocatorState } from '../state.js';
import { sendUsage } from './usage.js';

/** The client of a framework in a role; creates it if needed. */
export function trackClient(state: AllocatorState, framework: FrameworkRecord, roleName: string): Client {
  const known = state.clients.of(framework, roleName);
  if (known !== undefined) return known;
  const role = ensureRole(state, roleName);
  state.roleTree.trackFramework(framework.id, roleName);
  const client: Client = {
    index: state.clientIds.take(),
    framework,
    role,
    node: role.frameworks.add(framework.id),
    windowSize: 0,
    room: -1,
    overdraft: 0,
    demand: null,
    offered: null,
    hasDeclined: false,
    gang: null,
    priority: 0,
    rank: 0,
  };
  state.clients.add(client);
  framework.clients.set(roleName, client);
  if (framework.usualClient < 0) framework.usualClient = client.index;
  role.clients.add(client);
  sendClient(state, client);
  if (role.hasPriorities) state.rerankedRoles.add(role);
  activateClient(state, client);
  return client;
}

function ensureRole(state: AllocatorState, name: string): RoleClients {
  const known = state.roles.get(name);
  if (known !== undefined) return known;
  const frameworks = new SorterTree(state.program, state.nodeIds, false);
  state.roleSorter.add(name);
  const role: RoleClients = {
    name,
    frameworks,
    clients: new Set(),
    activeClients: 0,
    hasPriorities: false,
  };
  state.roles.set(name, role);
  sendRoleNodes(state, name);
  sendUsage(state, name);
  state.roleSorter.setActive(name, state.settings.roleSorter !== 'hdrf');
  return role;
}

/** Sends the sorter nodes of a role and its parents again: leaves move when a role gains or loses children. */
function sendRoleNodes(state: AllocatorState, name: string): void {
  for (let at = name; at !== ''; at = at.slice(0, Math.max(0, at.lastIndexOf('/')))) {
    const role = state.roles.get(at);
    if (role !== undefined) {
      state.encoding.setRoleNodes(at, state.roleSorter.leafOf(at).id, role.frameworks.root.id);
    } else {
      state.encoding.setRoleNodes(at, -1, -1);
    }
  }
}

/** Removes a client that its framework no longer subscribes to, unless it still holds something. */
export function untrackClient(state: AllocatorState, client: Client): boolean {
  if (state.ledger.holdsAnything(client.index)) return false;
  const { role, framework } = client;
  state.filters.dropClient(client);
  releaseMask(state, client);
  dropDemand(state, client);
  setClientActive(state, client, false);
  state.program.removeClient(client.index);
  role.frameworks.remove(framework.id);
  role.clients.delete(client);
  if (role.hasPriorities) state.rerankedRoles.add(role);
  framework.clients.delete(role.name);
  if (framework.usualClient === client.index) framework.usualClient = -1;
  state.clients.records[client.index] = undefined;
  state.clientIds.giveBack(client.index);
  state.roleTree.untrackFramework(framework.id, role.name);
  if (role.clients.size === 0) removeRole(state, role);
  return true;
}

function removeRole(state: AllocatorState, role: RoleClients): void {
  state.roles.delete(role.name);
  state.rerankedRoles.delete(role);
  role.frameworks.drop();
  state.roleSorter.remove(role.name);
  sendRoleNodes(state, role.name);
}

/** Updates the client's state in the sorter from its framework. */
export function activateClient(state: AllocatorState, client: Client): void {
  const { framework, role } = client;
  const active = framework.active && framework.roles.has(role.name) && !framework.suppressed.has(role.name);
  setClientActive(state, client, active);
}

function setClientActive(state: AllocatorState, client: Client, active: boolean): void {
  const { framework, role } = client;
  if (role.frameworks.isActive(framework.id) === active) return;
  state.scheduler.touchClient(client);
  if (!active) state.windows.close(client, state.program);
  role.frameworks.setActive(framework.id, active);
  state.clients.refresh(client);
  role.activeClients += active ? 1 : -1;
  // H-DRF treats roles without active clients differently, so only this sorter needs them marked as inactive.
  if (state.settings.roleSorter === 'hdrf') state.roleSorter.setActive(role.name, role.activeClients > 0);
}
