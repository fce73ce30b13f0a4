/** Stores the promised start times of jobs in the registry, so that they survive a failover (docs/run/plan.md). */
import type { StoredPromises } from '../../protocol/stored/registry.js';
import type { MasterEffect } from './events.js';
import { storeInRegistry } from './registry-writes.js';
import type { MasterState } from './state.js';

/**
 * Promises change often, so writes are rate-limited. The next write waits `PAUSE_MS`, plus 1 ms for every
 * `CHARACTERS_PER_MS` characters of the previous write.
 */
const PAUSE_MS = 100;
const CHARACTERS_PER_MS = 100;

/** Limits the total size of the promises. They share one registry entry, and ZooKeeper caps a write at about 1 MB. */
const MAX_CHARACTERS = 500_000;

export const NO_PROMISES = JSON.stringify([]);

/**
 * Restores the promised start times of jobs after a failover. The scheduler waits for the agents on which these jobs
 * are to start, but only for the total ping timeout or the reregistration timeout, whichever is shorter.
 */
export function recoverPromises({ allocator, settings, promises }: MasterState, stored: StoredPromises): void {
  const { agentPingTimeoutMs, maxAgentPingTimeouts, agentReregisterTimeoutMs } = settings;
  allocator.queue.recoverPromises(
    stored,
    Math.min(agentPingTimeoutMs * maxAgentPingTimeouts, agentReregisterTimeoutMs),
  );
  promises.storedJson = JSON.stringify(stored);
}

/**
 * Schedules a registry write to save the promised start times of waiting jobs. Does nothing if neither the allocator
 * nor the registry has any promises. Call it after each allocation.
 */
export function watchPromises({ allocator, promises, nowMs }: MasterState, effects: MasterEffect[]): void {
  if (promises.isTimerSet || (promises.storedJson === NO_PROMISES && !allocator.queue.hasPromises())) return;

  promises.isTimerSet = true;
  effects.push({ type: 'SetTimer', timer: 'promises', atMs: Math.max(nowMs, promises.nextMs) });
}

export function storePromises(state: MasterState, effects: MasterEffect[]): void {
  const { allocator, promises, nowMs } = state;
  const stored: StoredPromises = [];
  let characters = 0;
  for (const promise of allocator.queue.promises()) {
    const { length } = JSON.stringify(promise);
    if (characters + length > MAX_CHARACTERS) continue;

    characters += length;
    stored.push({ ...promise, parts: [...promise.parts] });
  }

  promises.isTimerSet = false;
  promises.nextMs = nowMs + PAUSE_MS + Math.floor(characters / CHARACTERS_PER_MS);

  const json = JSON.stringify(stored);
  if (json === promises.storedJson) return;

  promises.storedJson = json;
  storeInRegistry(state, { type: 'UPDATE_PROMISES', promises: stored }, { type: 'promises' }, effects);
}
