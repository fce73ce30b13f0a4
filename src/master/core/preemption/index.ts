/** Preemption (docs/run/preemption.md): what the rest of the master calls. Without the setting, nothing here runs. */
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { allocate } from '../offers/offers.js';
import { watchPromises } from '../promises.js';
import type { MasterState } from '../state.js';
import { rescindNotices, spare, unusedNotices } from './endings.js';
import { dueMs, killDueVictims, reviewPreemptions, serveRooms } from './lifecycle.js';
import type { PreemptionState } from './model.js';
import { checkIntervalMs } from './settings.js';
import { runStage } from './stage.js';

/** A stage that stopped early while it was still finding victims resumes after this delay. */
const CONTINUE_MS = 100;

/** An allocation in which freed room goes to its claimants, and offers remember the priority of their request. */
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

/** A check: an allocation run, and then the stage for what it has left. It is due periodically and at each deadline. */
export function preemptionTimerFired(state: MasterState, effects: MasterEffect[]): void {
  const { preemption: own, nowMs } = state;
  if (own === null) return;

  if (nowMs >= own.nextCheckMs) own.nextCheckMs = nowMs + checkIntervalMs(own.settings);
  if (own.waitingSinceMs.size + own.running.size > 0) {
    state.reofferAtMs = nowMs;
    allocateWithPreemption(state, own, effects);
    watchPromises(state, effects);

    // Tasks that have just got other room need no victims.
    serveRooms(state, own, effects);
  }

  const outlook = reviewPreemptions(state, own, effects);
  const before = own.running.size;
  const goesOn = runStage(state, own, outlook, effects) === 'cut' && own.running.size > before;
  if (goesOn) own.nextCheckMs = nowMs + CONTINUE_MS;
  else spare(own, unusedNotices(own));

  killDueVictims(state, own, effects);
  rescindNotices(state, own, effects);

  // A room that only offers were in the way of is complete already.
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
