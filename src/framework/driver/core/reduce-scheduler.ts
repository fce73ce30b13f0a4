/** The scheduler core. Cores that contain a scheduler call `stepScheduler`. */
import type { ErrorFacts } from '../../../base/error-facts.js';
import type { SchedulerEvent } from '../../../protocol/messages/messages.js';
import { call, statusesOfDropped, stop } from './calls.js';
import type { Effects, Notice, SchedulerEffect, SchedulerInput } from './events.js';
import { noteStatus, reconcileAllTimerFired, reconcileTimerFired } from './reconciliation.js';
import { type SchedulerState, TIMERS } from './scheduler-state.js';
import { connect, disconnect, heartbeatTimerFired, linkOpened, masterDetected, subscribed } from './subscription.js';

/** The core of a plain scheduler: each notice becomes a `Notify` effect. */
export function reduceScheduler(state: SchedulerState, event: SchedulerInput, effects: SchedulerEffect[]): void {
  for (const notice of stepScheduler(state, event, effects)) effects.push({ type: 'Notify', notice });
}

/** Handles an event and returns the notices for the scheduler. */
export function stepScheduler(state: SchedulerState, event: SchedulerInput, effects: Effects): readonly Notice[] {
  if (event.at > state.nowMs) state.nowMs = event.at;
  switch (event.type) {
    case 'Started':
      if (state.phase === 'DISCONNECTED') connect(state, effects);
      return NOTHING;
    case 'MasterLinkOpened':
      linkOpened(state, event, effects);
      return NOTHING;
    case 'MasterDetected':
      return masterDetected(state, event.master, effects);
    case 'MasterUnreachable':
      return state.phase === 'CONNECTING' ? unreachable(state, event.reason, event.facts ?? {}, effects) : NOTHING;
    case 'LinkClosed':
      if (event.link !== state.link) return NOTHING;
      state.link = null;
      return disconnect(state, event.reason, effects);
    case 'MessageReceived':
      return event.link === state.link ? received(state, event.message, effects) : NOTHING;
    case 'TimerFired':
      return timerFired(state, event.timer, effects);
    case 'CallMade':
      return call(state, event.call, effects) ? NOTHING : statusesOfDropped(state, event.call);
    case 'StopRequested':
      stop(state, event.failover, null, effects);
      return NOTHING;
    case 'LinkOpened':
      return NOTHING;
  }
}

const NOTHING: readonly Notice[] = [];

/**
 * A subscribed framework retries for ever, unless its certificate is revoked. The first connection has a timeout, which
 * it does not await if the cluster is closed to it.
 */
function unreachable(state: SchedulerState, reason: string, facts: ErrorFacts, effects: Effects): readonly Notice[] {
  const isFinal = state.frameworkId === null ? facts.kind === 'PRINCIPAL_REQUIRED' : facts.isRevoked === true;
  if (!isFinal) return disconnect(state, reason, effects, facts);

  const message = facts.cause ?? reason;
  stop(state, true, message, effects);
  return [{ type: 'ERROR', message, facts }];
}

function received(state: SchedulerState, message: SchedulerEvent, effects: Effects): readonly Notice[] {
  state.lastMessageMs = state.nowMs;
  if (state.phase === 'SUBSCRIBING' && message.type !== 'SUBSCRIBED' && message.type !== 'ERROR') return NOTHING;
  switch (message.type) {
    case 'SUBSCRIBED':
      subscribed(state, message, effects);
      break;
    case 'OFFERS':
      for (const offer of message.offers) state.offers.set(offer.id, offer);
      break;
    case 'RESCIND':
      state.offers.delete(message.offerId);
      break;
    case 'UPDATE':
      noteStatus(state, message.status);
      break;
    case 'ERROR':
      stop(state, true, message.message, effects);
      return [{ ...message, facts: message.facts ?? {} }];
    case 'HEARTBEAT':
      if (message.othersWait === undefined) return NOTHING;
      break;
    default:
  }
  return [message];
}

function timerFired(state: SchedulerState, timer: string, effects: Effects): readonly Notice[] {
  switch (timer) {
    case TIMERS.connect:
      if (state.phase === 'DISCONNECTED') connect(state, effects);
      return NOTHING;
    case TIMERS.subscribe: {
      const waits = state.phase === 'CONNECTING' || state.phase === 'SUBSCRIBING';
      return waits ? disconnect(state, 'no response from the master', effects) : NOTHING;
    }
    case TIMERS.heartbeat:
      return heartbeatTimerFired(state, effects);
    case TIMERS.reconcile:
      reconcileTimerFired(state, effects);
      return NOTHING;
    case TIMERS.reconcileAll:
      reconcileAllTimerFired(state, effects);
      return NOTHING;
    default:
      return NOTHING;
  }
}
