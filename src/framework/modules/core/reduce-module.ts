/** The core of a module's scheduler: a scheduler with a launch policy. */
import { acknowledge, leave } from '../../driver/core/calls.js';
import type { Notice } from '../../driver/core/events.js';
import type { ModuleEffect, ModuleEffects, ModuleInput } from './module-events.js';
import { isDone, MODULE_TIMERS, type ModuleState } from './module-state.js';
import { awaitOffers, demandUnmet, matchOffers, offersTimerFired, updateSuppression } from './match-offers.js';
import { endModule, handleFailure, handleStatus, resultMerged, resultRejected } from './outcomes.js';
import { stepScheduler } from '../../driver/core/reduce-scheduler.js';
import { stragglerTimerFired, watchStragglers } from './stragglers.js';

export function reduceModule(state: ModuleState, event: ModuleInput, effects: ModuleEffect[]): void {
  if (event.at > state.driver.nowMs) state.driver.nowMs = event.at;
  switch (event.type) {
    case 'ResultMerged':
      resultMerged(state, event.piece, event.runMs, effects);
      return;
    case 'ResultRejected':
      resultRejected(state, event.piece, event.reason, effects);
      return;
    case 'ResultDelivered':
      leave(state.driver, effects);
      return;
    case 'ProgressReported': {
      const attempt = state.attempts.get(event.taskId as never);
      if (attempt !== undefined) attempt.doneUnits = Math.max(attempt.doneUnits, event.doneUnits);
      return;
    }
    case 'ModuleStopped': {
      const { reason, byUser } = event;
      const failed = { type: 'failed', unavailable: false, reasons: [reason] } as const;
      endModule(state, byUser ? { type: 'cancelled', reason } : failed, effects);
      return;
    }
    case 'MasterUnreachable':
      state.noMasterReason = event.reason;
      state.noMasterFacts = event.facts ?? {};
      break;
    case 'Started':
      // A detached module subscribes even without work, because its launcher waits for that.
      if (isDone(state) && state.config.ownTaskId === undefined) {
        endModule(state, { type: 'finished' }, effects);
        return;
      }
      awaitMaster(state, state.config.masterTimeoutMs, effects);
      break;
    case 'TimerFired':
      timerFired(state, event.timer, effects);
      break;
    default:
  }
  for (const notice of stepScheduler(state.driver, event, effects)) handleNotice(state, notice, effects);
}

function handleNotice(state: ModuleState, notice: Notice, effects: ModuleEffects): void {
  switch (notice.type) {
    case 'SUBSCRIBED':
      effects.push({ type: 'ClearTimer', timer: MODULE_TIMERS.master });
      if (isDone(state)) endModule(state, { type: 'finished' }, effects);
      updateSuppression(state, effects);
      awaitOffers(state, effects);
      break;
    case 'DISCONNECTED':
      state.noMasterReason = notice.reason;
      state.noMasterFacts = {};
      awaitMaster(state, state.config.reconnectTimeoutMs, effects);
      break;
    case 'OFFERS':
      matchOffers(state, notice.offers, effects);
      watchStragglers(state, effects);
      break;
    case 'UPDATE':
      handleStatus(state, notice.status, effects);
      acknowledge(state.driver, notice.status, effects);
      break;
    case 'DEMAND_UNMET':
      demandUnmet(state, notice.requests, effects);
      break;
    case 'FAILURE':
      handleFailure(state, notice.agentId, notice.executorId);
      break;
    case 'ERROR': {
      const reasons = [`master error: ${notice.message}`];
      endModule(state, { type: 'failed', unavailable: false, reasons, facts: notice.facts ?? {} }, effects);
      break;
    }
    default:
  }
}

/** The module fails if it is not subscribed within this time. */
function awaitMaster(state: ModuleState, waitMs: number, effects: ModuleEffects): void {
  effects.push({ type: 'SetTimer', timer: MODULE_TIMERS.master, atMs: state.driver.nowMs + waitMs });
}

function timerFired(state: ModuleState, timer: string, effects: ModuleEffects): void {
  if (timer === MODULE_TIMERS.stragglers) stragglerTimerFired(state, effects);
  if (timer === MODULE_TIMERS.offers) offersTimerFired(state, effects);
  if (timer !== MODULE_TIMERS.master || state.driver.phase === 'SUBSCRIBED') return;
  const { masters } = state.config.scheduler;
  const where = masters.length === 0 ? 'no leading master' : `no master at ${masters.join(', ')}`;
  const reasons = [`${where}: ${state.noMasterReason}`];
  endModule(state, { type: 'failed', unavailable: true, reasons, facts: state.noMasterFacts }, effects);
}
