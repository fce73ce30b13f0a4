/**
 * Subscribes a scheduler to the leading master. It resubscribes with the same id when the connection is lost,
 * heartbeats are missed, or another master is elected. Retries use exponential backoff with jitter, so that many
 * frameworks do not reconnect at once.
 */
import { nextBackoffMs } from '../../../base/backoff.js';
import type { LinkId } from '../../../base/core.js';
import type { ErrorFacts } from '../../../base/error-facts.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import type { Effects, Notice } from './events.js';
import { reconcileKnown } from './reconciliation.js';
import { draw, type SchedulerState, TIMERS } from './scheduler-state.js';

/** Timeout for the connection, and for SUBSCRIBED. */
const SUBSCRIBE_TIMEOUT_MS = 10_000;
/** The connection is closed after so many missed heartbeats. */
const MISSED_HEARTBEATS = 5;

/** The master to try next; null if none is known. */
function nextMaster(state: SchedulerState): string | null {
  const { masters } = state.config;
  return masters.length === 0 ? state.detectedMaster : masters[state.nextMaster++ % masters.length]!;
}

/** Connects to the next master. Without a known master it waits for `MasterDetected`. */
export function connect(state: SchedulerState, effects: Effects): void {
  const address = nextMaster(state);
  if (address === null) return;
  state.phase = 'CONNECTING';
  state.attempts++;
  effects.push({ type: 'ConnectMaster', address });
  effects.push({ type: 'SetTimer', timer: TIMERS.subscribe, atMs: state.nowMs + SUBSCRIBE_TIMEOUT_MS });
}

/** The leading master has changed. The connection to the old one is closed. */
export function masterDetected(state: SchedulerState, master: string | null, effects: Effects): readonly Notice[] {
  const isSame = state.detectedMaster === master;
  state.detectedMaster = master;
  if (isSame || state.phase === 'STOPPED') return [];
  state.backoffMs = state.config.backoffMs;
  // The backoff also applies to the first attempt: all frameworks of a cluster detect the new master at once.
  return disconnect(state, master === null ? 'no leading master' : `new leading master ${master}`, effects);
}

export function linkOpened(
  state: SchedulerState,
  { link, master }: { readonly link: LinkId; readonly master?: string },
  effects: Effects,
): void {
  const isFormer = state.config.masters.length === 0 && master !== undefined && master !== state.detectedMaster;
  if (isFormer || state.phase === 'STOPPED' || state.phase === 'SUBSCRIBED' || state.phase === 'SUBSCRIBING') {
    effects.push({ type: 'CloseLink', link, reason: isFormer ? 'not the leading master' : 'not needed' });
    return;
  }
  const { frameworkId, frameworkInfo, offerConstraints, suppressedRoles, demand } = state;
  state.phase = 'SUBSCRIBING';
  state.link = link;
  state.deferred = [];
  effects.push({
    type: 'Send',
    link,
    message: {
      type: 'SUBSCRIBE',
      frameworkInfo: frameworkId === null ? frameworkInfo : { ...frameworkInfo, id: frameworkId },
      ...(frameworkId === null ? {} : { frameworkId }),
      ...(suppressedRoles.length === 0 ? {} : { suppressedRoles: [...suppressedRoles] }),
      ...(offerConstraints === null ? {} : { offerConstraints }),
      ...(demand.size === 0 ? {} : { demand: Object.fromEntries(demand) }),
    },
  });
  effects.push({ type: 'SetTimer', timer: TIMERS.subscribe, atMs: state.nowMs + SUBSCRIBE_TIMEOUT_MS });
}

export function subscribed(state: SchedulerState, message: MessageOf<'SUBSCRIBED'>, effects: Effects): void {
  state.phase = 'SUBSCRIBED';
  state.frameworkId = message.frameworkId;
  state.backoffMs = state.config.backoffMs;
  state.attempts = 0;
  state.warnedReason = null;
  state.nextMaster = Math.max(0, state.nextMaster - 1); // try this one first after a disconnect
  state.heartbeatMs = (message.heartbeatIntervalSeconds ?? 0) * 1000;
  state.lastMessageMs = state.nowMs;
  effects.push({ type: 'ClearTimer', timer: TIMERS.subscribe });
  effects.push({ type: 'ClearTimer', timer: TIMERS.connect });
  watchHeartbeats(state, effects);
  sendDeferred(state, message.frameworkId, effects);
  reconcileKnown(state, effects);
}

/** Sends the calls that were made after SUBSCRIBE. An update of a new framework could not contain its id yet. */
function sendDeferred(state: SchedulerState, id: FrameworkId, effects: Effects): void {
  const { link, deferred } = state;
  state.deferred = [];
  if (link === null) return;
  for (const made of deferred) {
    const isUpdate = made.type === 'UPDATE_FRAMEWORK';
    const message = isUpdate ? { ...made, frameworkInfo: { ...made.frameworkInfo, id } } : made;
    effects.push({ type: 'Send', link, message });
  }
}

/** Closes the connection, if any, and schedules a retry with backoff. Returns the notices for the scheduler. */
export function disconnect(state: SchedulerState, reason: string, effects: Effects, facts: ErrorFacts = {}): Notice[] {
  if (state.phase === 'STOPPED') return [];
  const wasSubscribed = state.phase === 'SUBSCRIBED';
  if (state.link !== null) effects.push({ type: 'CloseLink', link: state.link, reason });
  state.link = null;
  state.phase = 'DISCONNECTED';
  state.offers.clear();
  for (const timer of [TIMERS.subscribe, TIMERS.heartbeat, TIMERS.reconcile, TIMERS.reconcileAll]) {
    effects.push({ type: 'ClearTimer', timer });
  }
  if (state.config.masters.length > 0 || state.detectedMaster !== null) {
    const pauseMs = draw(state) * state.backoffMs;
    state.backoffMs = nextBackoffMs(state.backoffMs, state.config.backoffMaxMs);
    effects.push({ type: 'SetTimer', timer: TIMERS.connect, atMs: state.nowMs + pauseMs });
  } else effects.push({ type: 'ClearTimer', timer: TIMERS.connect });
  const level = reason === state.warnedReason ? 'debug' : 'warn';
  state.warnedReason = reason;
  effects.push({ type: 'Log', level, text: 'not connected to a master', fields: { reason, ...facts } });
  return wasSubscribed ? [{ type: 'DISCONNECTED', reason }] : [];
}

function watchHeartbeats(state: SchedulerState, effects: Effects): void {
  if (state.heartbeatMs === 0) return;
  const atMs = state.lastMessageMs + state.heartbeatMs * MISSED_HEARTBEATS;
  effects.push({ type: 'SetTimer', timer: TIMERS.heartbeat, atMs });
}

/** Messages do not reset the timer. When it fires, it checks the time of the last message. */
export function heartbeatTimerFired(state: SchedulerState, effects: Effects): Notice[] {
  if (state.phase !== 'SUBSCRIBED') return [];
  if (state.nowMs - state.lastMessageMs >= state.heartbeatMs * MISSED_HEARTBEATS) {
    return disconnect(state, 'missed heartbeats from the master', effects);
  }
  watchHeartbeats(state, effects);
  return [];
}
