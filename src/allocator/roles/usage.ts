/**
 * Past use of roles, for the role sorter `usage`: the dominant share of each role, averaged over the past with a
 * half-life. It outlives the role's clients, so that a role that leaves and returns does not start again at zero.
 *
 * Time is divided into steps. When the clock reaches a new one, the shares of that moment count for all steps since the
 * last. Only this module decays values; engines get the result.
 */
import { decayOver, stepsAt } from '../../base/half-life.js';
import { compareUtf8 } from '../../base/utf8.js';
import { type TreeNode, VIRTUAL_LEAF } from './sorter-tree.js';
import type { AllocatorState } from '../state.js';
import type { RoleUsage } from './usage-table.js';

/**
 * Roles without clients are forgotten below this usage. The shares of all roles in one resource add up to 1 at most, so
 * this also limits how many are remembered.
 */
export const MIN_USAGE = 2 ** -14;

/** Updates all usages after the clock has moved. */
export function advanceUsage(state: AllocatorState): void {
  const { usage } = state;
  if (usage === null) return;
  const steps = stepsAt(state.clockMs, usage.halfLifeMs);
  if (steps <= usage.steps) return;
  const old = decayOver(steps - usage.steps);
  usage.steps = steps;
  const nodes = [...state.roleSorter.walk()];
  const [shares, ownShares] = sharesOf(state, nodes);
  for (const role of new Set([...usage.roles.keys(), ...shares.keys()])) {
    const before = usage.roles.get(role);
    const next = {
      role,
      usage: (before?.usage ?? 0) * old + (shares.get(role) ?? 0) * (1 - old),
      ownUsage: (before?.ownUsage ?? 0) * old + (ownShares.get(role) ?? 0) * (1 - old),
    };
    if (next.usage === 0 || (next.usage < MIN_USAGE && !shares.has(role))) usage.roles.delete(role);
    else usage.roles.set(role, next);
  }
  for (const [path, node] of nodes) sendNode(state, path, node);
}

/** Dominant shares without weights, by role: of the role and all below it, and of the role itself. */
function sharesOf(
  { program, encoding, totals, settings }: AllocatorState,
  nodes: readonly (readonly [string, TreeNode])[],
): [shares: Map<string, number>, ownShares: Map<string, number>] {
  const excluded = new Set(settings.fairSharingExcludedResourceNames);
  const kinds = [...totals.amounts()]
    .filter(([name]) => !excluded.has(name))
    .map(([name, milli]) => {
      return [2 + encoding.kind(name), milli] as const;
    });
  program.flush();
  const nodeValues = new Float64Array(2 + encoding.kinds);
  const shares = new Map<string, number>();
  const ownShares = new Map<string, number>();
  for (const [path, node] of nodes) {
    program.engine.readNode(node.id, nodeValues);
    const share = kinds.reduce((most, [at, total]) => Math.max(most, nodeValues[at]! / total), 0);
    if (node.name === VIRTUAL_LEAF) ownShares.set(roleOf(path), share);
    else shares.set(path, share);
    if (node.children.length === 0 && node.name !== VIRTUAL_LEAF) ownShares.set(path, share);
  }
  return [shares, ownShares];
}

/** Returns the role of a virtual leaf: `ads` for the path `ads/.`. */
function roleOf(path: string): string {
  return path.slice(0, -VIRTUAL_LEAF.length - 1);
}

function sendNode({ usage, program }: AllocatorState, path: string, node: TreeNode): void {
  const isVirtual = node.name === VIRTUAL_LEAF;
  const known = usage?.roles.get(isVirtual ? roleOf(path) : path);
  program.setNodeUsage(node.id, (isVirtual ? known?.ownUsage : known?.usage) ?? 0);
}

/** Sends the usage of a role that was just added to the sorter, and of its ancestors, which may have new nodes. */
export function sendUsage(state: AllocatorState, role: string): void {
  if (state.usage === null) return;
  for (let path = role; path !== ''; path = path.slice(0, Math.max(0, path.lastIndexOf('/')))) {
    const node = state.roleSorter.nodeAt(path)!;
    sendNode(state, path, node);
    for (const child of node.children) {
      if (child.name === VIRTUAL_LEAF) sendNode(state, `${path}/${VIRTUAL_LEAF}`, child);
    }
  }
}

/** Sends all usages to a new engine. */
export function sendAllUsage(state: AllocatorState): void {
  if (state.usage === null) return;
  for (const [path, node] of state.roleSorter.walk()) sendNode(state, path, node);
}

/** The usage of all roles that have one, by name; empty with other sorters. */
export function usageOfRoles({ usage }: AllocatorState): RoleUsage[] {
  if (usage === null) return [];
  return [...usage.roles.values()].sort((a, b) => compareUtf8(a.role, b.role));
}

/** Replaces all usages by those of an earlier time; they decay for the time since. */
export function setUsage(state: AllocatorState, atMs: number, roles: readonly RoleUsage[]): void {
  const { usage: table, clockMs } = state;
  if (table === null) return;
  table.steps = stepsAt(clockMs, table.halfLifeMs);
  const old = decayOver(Math.max(0, table.steps - stepsAt(atMs, table.halfLifeMs)));
  table.roles.clear();
  for (const { role, usage, ownUsage } of roles) {
    if (usage * old > 0) table.roles.set(role, { role, usage: usage * old, ownUsage: ownUsage * old });
  }
  sendAllUsage(state);
}
