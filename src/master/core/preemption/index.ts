/** Preemption (docs/run/preemption.md): what the rest of the master calls. Without the setting, nothing here runs. */
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { allocate } from '../offers/offers.js';
import type { MasterState } from '../state.js';
import { checkWaiting } from './checks.js';
import { continuePreemption, dueMs } from './lifecycle.js';
import type { PreemptionState } from './model.js';
import { checkIntervalMs } from './settings.js';

/** An allocation in which freed room goes to its claimants, and offers remember the priority of their request. */
export function allocateWithPreemption(state: MasterState, own: PreemptionState, effects: MasterEffect[]): void {
  continueAll(state, own, effects);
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

export function preemptionTimerFired(state: MasterState, effects: MasterEffect[]): void {
  const { preemption: own, nowMs } = state;
  if (own === null) return;
  own.timerMs = Infinity;
  continueAll(state, own, effects);
  if (nowMs >= own.nextCheckMs) {
    own.nextCheckMs = nowMs + checkIntervalMs(own.settings);
    if (own.waits.size > 0) {
      // What is free may be enough.
      state.reofferAtMs = nowMs;
      allocateWithPreemption(state, own, effects);
    }
    checkWaiting(state, own, effects);
  }
  armTimer(state, own, effects);
}

function continueAll(state: MasterState, own: PreemptionState, effects: MasterEffect[]): void {
  for (const preemption of own.running.values()) continuePreemption(state, own, preemption, effects);
}

function armTimer({ nowMs }: MasterState, own: PreemptionState, effects: MasterEffect[]): void {
  let atMs = own.nextCheckMs;
  for (const preemption of own.running.values()) atMs = Math.min(atMs, dueMs(own, preemption));
  atMs = Math.max(atMs, nowMs);
  if (atMs >= own.timerMs) return;
  own.timerMs = atMs;
  effects.push({ type: 'SetTimer', timer: 'preemption', atMs });
}
