/**
 * Stores each role's past resource usage in the registry, so that it survives a failover. The `usage` sorter needs this
 * history to order roles.
 */
import type { MasterEffect } from './events.js';
import { storeInRegistry } from './registry-writes.js';
import type { MasterState } from './state.js';

const INTERVAL_MS = 60_000;

/** Rounds to six digits, which is enough to order roles, and halves the size of the registry entry. */
function rounded(usage: number): number {
  return Number(usage.toPrecision(6));
}

/** Writes each role's past usage to the registry, at most once per `INTERVAL_MS`. Call it after each allocation. */
export function storeRoleUsages(state: MasterState, effects: MasterEffect[]): void {
  const { allocator, nowMs, settings } = state;
  if (settings.allocator.roleSorter !== 'usage' || nowMs < state.usagesStoredMs + INTERVAL_MS) return;
  state.usagesStoredMs = nowMs;
  const roles = allocator.roleUsages().map(({ role, usage, ownUsage }) => {
    return { role, usage: rounded(usage), ownUsage: rounded(ownUsage) };
  });
  const operation = { type: 'UPDATE_ROLE_USAGES', usages: { atMs: nowMs, roles } } as const;
  storeInRegistry(state, operation, { type: 'usages' }, effects);
}
