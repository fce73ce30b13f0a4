/** The entry points of preemption (docs/internals/preemption.md). Nothing here runs unless preemption is enabled. */
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { allocate } from '../offers/send-offers.js';
import { watchPromises } from '../promises.js';
import type { MasterState } from '../state.js';
import { rescindNotices, spare, unusedNotices } from './endings.js';
import { dueMs, killDueVictims, reviewPreemptions, serveRooms } from './lifecycle.js';
import type { PreemptionState } from './model.js';
import { checkIntervalMs } from './settings.js';
import { runCheck } from './check.js';

/** The delay until the next preemption check, if the last one started preemptions but stopped at its work limit. */
const CONTINUE_MS = 100;

/**
 * Offers each preemptor the resources that its victims have released, and then runs a normal allocation. For each new
 * offer, records the priority of the request that the offer serves. Tasks launched on the offer get that priority by
 * default.
 */
export function allocateWithPreemption(state: MasterState, own: PreemptionState, effects: MasterEffect[]): void {
  if (own.running.size > 0) serveRooms(state, own, effects);
  const clients = state.allocator.preemption.prioritized().map(({ frameworkId, role, priority }) => {
    const { offers } = state.frameworks.get(frameworkId as FrameworkId)!;
    return { role, priority, offers, before: offers.size };
  });
  allocate(state, effects);
  for (const { role, priority, offers, before } of clients) {
    if (offers.size === before) continue;
    for (const offer of [...offers].slice(before)) if (offer.role === role) own.priorities.set(offer, priority);
  }
  armTimer(state, own, effects);
}

/**
 * Runs a preemption check: allocates, and then searches for victims if some tasks still do not fit. Checks run
 * periodically, and whenever a victim's notice period ends.
 */
export function preemptionTimerFired(state: MasterState, effects: MasterEffect[]): void {
  const { preemption: own, nowMs } = state;
  if (own === null) return;

  if (nowMs >= own.nextCheckMs) own.nextCheckMs = nowMs + checkIntervalMs(own.settings);
  if (own.waitingSinceMs.size + own.running.size > 0) {
    state.reofferAtMs = nowMs;
    allocateWithPreemption(state, own, effects);
    watchPromises(state, effects);

    // The allocation may have placed waiting tasks elsewhere. Scale down the preemptions for those tasks, so that no
    // victim is killed needlessly.
    serveRooms(state, own, effects);
  }

  const outlook = reviewPreemptions(state, own, effects);
  const before = own.running.size;
  const goesOn = runCheck(state, own, outlook, effects) === 'cut' && own.running.size > before;
  if (goesOn) own.nextCheckMs = nowMs + CONTINUE_MS;
  else spare(own, unusedNotices(own));

  killDueVictims(state, own, effects);
  rescindNotices(state, own, effects);

  // A new preemption may need no victims, because rescinding offers has freed enough. Offer those resources right away.
  if (own.running.size > before) serveRooms(state, own, effects);

  own.timerMs = Infinity;
  armTimer(state, own, effects);
}

function armTimer({ nowMs }: MasterState, own: PreemptionState, effects: MasterEffect[]): void {
  let atMs = own.nextCheckMs;
  for (const preemption of own.running.values()) atMs = Math.min(atMs, dueMs(own, preemption));
  atMs = Math.max(atMs, nowMs);
  if (atMs >= own.timerMs) return;
  own.timerMs = atMs;
  effects.push({ type: 'SetTimer', timer: 'preemption', atMs });
}
