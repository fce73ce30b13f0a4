/** How the budget is paid out over time, and when the flow needs a run. */
import { GROW_MS } from '../../../allocator/filters/windows.js';
import type { MasterState } from '../state.js';
import { opensAtMs, type Terms, type Window } from './window.js';

/** Whether the budget pays for an offer of each agent in each interval, which is all that Mesos offers. */
export function isWithinBudget({ flow, agents, allocator }: MasterState): boolean {
  return agents.size <= (flow.budget * allocator.steering.intervalMs) / 1000;
}

/** What each client that lacks credit gets in a millisecond. Beyond the budget, half of it goes to whole events. */
export function incomePerMs(state: MasterState, { depth }: Terms): number {
  const { budget, recipients } = state.flow;
  let lacking = 0;
  for (const { offerWindow } of recipients.values()) if (offerWindow.credit < depth) lacking++;

  return (isWithinBudget(state) ? budget : budget / 2) / 1000 / Math.max(1, lacking);
}

/** Requests a run for when a full window opens. Without `income`, a window that lacks credit keeps its timer. */
export function requestTurn({ flow, nowMs }: MasterState, offerWindow: Window, income = 0): void {
  if (!offerWindow.isFull) return;

  let atMs = Math.max(nowMs, opensAtMs(offerWindow));
  if (offerWindow.credit < flow.first) {
    // Clients that wait for the budget share their runs.
    const paidMs = nowMs + Math.max(1, (flow.first - offerWindow.credit) / income);
    atMs = Math.ceil(paidMs / GROW_MS) * GROW_MS;
  }

  flow.dueMs = Math.min(flow.dueMs, atMs);
}

/** Sets `dueMs` after a cycle. */
export function planNextRun(state: MasterState, terms: Terms): void {
  const { flow, allocator, nowMs } = state;
  const income = incomePerMs(state, terms);
  let needsTick = flow.rounds.size > 0;
  flow.dueMs = Infinity;

  for (const { offerWindow, sweep } of flow.recipients.values()) {
    const pause = sweep?.pause ?? null;
    if (pause !== null) flow.dueMs = Math.min(flow.dueMs, Math.max(pause.untilMs, nowMs + GROW_MS));
    if (pause === null || nowMs < pause.fromMs) requestTurn(state, offerWindow, income);
    needsTick ||= offerWindow.isFull || (sweep?.refusesUntilMs ?? 0) > nowMs;
  }

  if (needsTick) flow.dueMs = Math.min(flow.dueMs, flow.tickMs + allocator.steering.intervalMs);
}
