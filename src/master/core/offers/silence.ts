/**
 * Detects stalled frameworks. A framework with the capability PROMPT_RESPONSES never holds offers on purpose. If it
 * leaves offers unanswered, its process is stopped or its event loop is blocked. The master then deactivates the
 * framework, so that others get the resources; its tasks keep running. Any call reactivates the framework, and a call
 * is sure to come: when the process resumes, it answers the old offers.
 */
import { PROMPT_RESPONSES } from '../../../protocol/messages/scheduler.js';
import type { MasterEffect } from '../events.js';
import { SILENCE_MS, STALL_MS } from '../flow/constants.js';
import type { Framework, MasterState } from '../state.js';

function arm(framework: Framework, atMs: number, effects: MasterEffect[]): void {
  framework.silenceAtMs = atMs;
  effects.push({ type: 'SetTimer', timer: `silence/${framework.id}`, atMs });
}

/**
 * Starts the timer that detects a stalled framework, unless it is already running. Call it when offers are sent. The
 * timer is not reset at each call of the framework; instead, `checkSilence` looks at the time of the latest call.
 */
export function watchSilence({ nowMs }: MasterState, framework: Framework, effects: MasterEffect[]): void {
  if (framework.silenceAtMs !== Infinity || !framework.capabilities.has(PROMPT_RESPONSES)) return;
  arm(framework, nowMs + SILENCE_MS, effects);
}

export function stopWatchingSilence(framework: Framework, effects: MasterEffect[]): void {
  if (framework.silenceAtMs === Infinity) return;

  framework.silenceAtMs = Infinity;
  effects.push({ type: 'ClearTimer', timer: `silence/${framework.id}` });
}

/**
 * Handles the silence timer, and returns whether the framework has left an offer unanswered for too long. If the
 * framework has offers but still has time, the timer is set again.
 */
export function checkSilence({ nowMs }: MasterState, framework: Framework, effects: MasterEffect[]): boolean {
  const wasStalled = nowMs >= framework.silenceAtMs + STALL_MS;
  framework.silenceAtMs = Infinity;
  const { oldest } = framework.offers;
  if (oldest === undefined || !framework.capabilities.has(PROMPT_RESPONSES)) return false;

  const heardMs = framework.delayedCalls > 0 ? nowMs : framework.lastCallMs;
  const dueMs = Math.max(oldest.madeMs, heardMs) + SILENCE_MS;
  if (nowMs >= dueMs && !wasStalled) return true;

  arm(framework, Math.max(dueMs, nowMs + STALL_MS), effects);
  return false;
}
