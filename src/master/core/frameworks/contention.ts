/**
 * Notifies lease holders whether other frameworks wait for resources. A lease holder is a Node program that runs
 * its function calls in leases. While others wait, it gives up its leases and idle executors early. It does so
 * voluntarily; only preemption takes resources by force.
 */
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import { LEASES_LABEL } from '../../../protocol/messages/scheduler.js';
import type { MasterEffect } from '../events.js';
import { toFramework } from '../send.js';
import type { Framework, MasterState } from '../state.js';

/**
 * The delay between a newly stated demand and the check whether lease holders must be told about it. Demand that is met
 * before the check does not disturb them.
 */
const DELAY_MS = 20;
/** The interval at which the master checks whether frameworks are still waiting for resources. */
const INTERVAL_MS = 200;

function arm({ demandChecks: { contention }, nowMs }: MasterState, ms: number, effects: MasterEffect[]): void {
  contention.dueMs = nowMs + ms;
  effects.push({ type: 'SetTimer', timer: 'contention', atMs: contention.dueMs });
}

/** Schedules a check whether lease holders must be notified. Call it whenever a framework states a demand. */
export function checkContentionSoon(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  const { holders, asking, dueMs } = state.demandChecks.contention;
  if (!holders.has(framework) && labelValue(framework.info.labels, LEASES_LABEL) !== undefined) {
    // `asking`, the set of frameworks that may be waiting, is not maintained while there are no lease holders. So when
    // the first holder appears, start with all frameworks.
    if (holders.size === 0) for (const other of state.frameworks.values()) asking.add(other);
    holders.set(framework, { link: null, isContended: false });
  }
  if (holders.size === 0) return;
  asking.add(framework);
  if (dueMs > state.nowMs + DELAY_MS) arm(state, DELAY_MS, effects);
}

function isWaiting({ frameworks, allocator }: MasterState, framework: Framework): boolean {
  if (frameworks.get(framework.id) !== framework || !framework.active) return false;
  const roles = [...framework.demandRoles].filter((role) => !framework.suppressedRoles.has(role));
  return roles.some((role) => (allocator.queue.wantedTasks({ frameworkId: framework.id, role }) ?? 0) > 0);
}

/**
 * Notifies each framework with leases whether other frameworks are waiting for resources. The answer goes out in a
 * HEARTBEAT event, but only if it has changed or the framework has reconnected.
 */
export function checkContention(state: MasterState, effects: MasterEffect[]): void {
  const { contention } = state.demandChecks;
  const { holders, asking } = contention;
  // Stop after finding two waiting frameworks. A lease holder only needs to know whether another framework is waiting,
  // and at most one of the two can be the holder itself.
  const waiting: Framework[] = [];
  for (const framework of asking) {
    if (!isWaiting(state, framework)) asking.delete(framework);
    else if (waiting.push(framework) === 2) break;
  }
  for (const [holder, told] of holders) {
    const isContended = waiting.some((other) => other !== holder);
    if (state.frameworks.get(holder.id) !== holder) holders.delete(holder);
    else if (told.link !== holder.link || told.isContended !== isContended) {
      holders.set(holder, { link: holder.link, isContended });
      toFramework(holder, { type: 'HEARTBEAT', othersWait: isContended }, effects);
    }
  }
  contention.dueMs = Infinity;
  if (holders.size === 0) asking.clear();
  else if (asking.size > 0) arm(state, INTERVAL_MS, effects);
}
