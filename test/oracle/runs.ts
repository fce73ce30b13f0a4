/** When allocation runs take place: triggered by events and by the batch timer, but not during a pause. */
import { checkQuota, refuse } from './checks.js';
import { allocationCycle } from './cycle.js';
import { complete, makeDue, returnPieces, start } from './gangs.js';
import { inverseOffers } from './inverse-offers.js';
import type { OracleState } from './state.js';
import type { Quota, RunResult } from './types.js';

/** The triggered run, then all due timers, including the batch, by deadline and creation. */
export function runDue(state: OracleState, sent: RunResult): void {
  if (state.runPending) {
    const some = state.candidates.size < state.agents.size;
    if (!state.paused) state.note(some ? 'event run over some agents' : 'event run');
    runNow(state, sent);
  }
  state.timers.fireDue();
}

/** An early batch with all due timers. It includes the triggered run. */
export function runAll(state: OracleState): void {
  state.runPending = false;
  state.timers.makeDue('batch');
  state.timers.fireDue();
}

/** The batch. The next one follows after an interval. */
export function armBatch(state: OracleState, sent: RunResult): void {
  state.timers.create('batch', state.settings.allocationIntervalMs, () => {
    if (!state.paused) state.note('batch run');
    makeDue(state);
    state.trigger(state.agents.keys());
    if (state.runPending) runNow(state, sent);
    armBatch(state, sent);
  });
}

/** During a pause the run is dropped, but its agents remain candidates. */
function runNow(state: OracleState, sent: RunResult): void {
  state.runPending = false;
  if (state.paused) {
    state.note('run lost to a pause');
    if (state.candidates.size > 0) state.note('candidates kept through a pause');
    return;
  }
  state.runs++;
  if (state.candidates.size === state.agents.size) start(state);
  const { offers, isCutShort } = allocationCycle(state);
  const together = complete(state);
  offers.push(...together);
  sent.offers.push(...offers);
  sent.inverseOffers.push(...inverseOffers(state));
  state.windows.runEnded();
  const rest = [...state.candidates].filter((id) => !offers.some(({ agentId }) => agentId === id));
  state.candidates.clear();
  if (isCutShort && rest.length > 0) {
    state.note('run ended early');
    state.trigger(rest);
  }
  returnPieces(state);
}

/** The next deadline. Filters of inverse offers are not included, since they only matter in runs. */
export function nextDeadlineMs(state: OracleState): number {
  if (state.paused) return state.timers.nextDeadlineMs(['filter', 'hold-off', 'window', 'gang']);
  if (state.runPending) return state.timers.nowMs;
  return state.timers.nextDeadlineMs(['filter', 'hold-off', 'window', 'gang', 'batch']);
}

/** Ends a pause. Triggers no run. */
export function resume(state: OracleState): void {
  state.paused = false;
  if (state.holdOff !== null) state.timers.cancel(state.holdOff.timer);
  state.holdOff = null;
}

/** REQUIRES: there are no agents. Without quotas or expected agents there is no hold-off. */
export function recover(state: OracleState, expectedAgentCount: number, quotas: readonly [string, Quota][]): void {
  if (!Number.isInteger(expectedAgentCount) || expectedAgentCount < 0) {
    refuse('INVALID_ARGUMENT', 'expectedAgentCount', expectedAgentCount, 'is not a count');
  }
  if (state.agents.size > 0) refuse('INVALID_ARGUMENT', 'agents', state.agents.size, 'are there already');
  for (const [role, quota] of quotas) checkQuota(role, quota);
  for (const [role, quota] of quotas) state.roleTree.updateQuota(role, quota);
  const expectedAgents = Math.trunc(expectedAgentCount * state.settings.agentRecoveryFactor);
  if (quotas.length === 0 || expectedAgents === 0) return;
  resume(state);
  state.paused = true;
  const timer = state.timers.create('hold-off', state.settings.recoveryTimeoutMs, () => {
    state.note('hold-off ended by time');
    resume(state);
  });
  state.holdOff = { expectedAgents, timer };
}
