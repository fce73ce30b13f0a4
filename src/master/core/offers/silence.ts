/**
 * Frameworks with the capability PROMPT_RESPONSES never hold offers on purpose. If one has offers and is silent, its
 * process is stopped or its event loop is blocked. It is then deactivated, so that others get the resources; its tasks
 * keep running. Its next call activates it again: once it runs, it responds to the offers that it has received.
 */
import { PROMPT_RESPONSES } from '../../../protocol/messages/scheduler.js';
import type { MasterEffect } from '../events.js';
import type { Framework, MasterState } from '../state.js';

const SILENCE_MS = 3000;

/** A timer that is so late shows that the master itself was stalled, and may not have read the latest calls yet. */
export const STALL_MS = 500;

function arm(framework: Framework, atMs: number, effects: MasterEffect[]): void {
  framework.silenceAtMs = atMs;
  effects.push({ type: 'SetTimer', timer: `silence/${framework.id}`, atMs });
}

/** Call it when offers were sent. Calls do not move the timer: it is set again when it fires. */
export function watchSilence({ nowMs }: MasterState, framework: Framework, effects: MasterEffect[]): void {
  if (framework.silenceAtMs !== Infinity || !framework.capabilities.has(PROMPT_RESPONSES)) return;
  arm(framework, nowMs + SILENCE_MS, effects);
}

export function stopWatchingSilence(framework: Framework, effects: MasterEffect[]): void {
  if (framework.silenceAtMs === Infinity) return;

  framework.silenceAtMs = Infinity;
  effects.push({ type: 'ClearTimer', timer: `silence/${framework.id}` });
}

/** Handles the timer. Returns whether the framework is silent; if it may still become so, the timer is set again. */
export function checkSilence({ nowMs }: MasterState, framework: Framework, effects: MasterEffect[]): boolean {
  const wasStalled = nowMs >= framework.silenceAtMs + STALL_MS;
  framework.silenceAtMs = Infinity;
  const [oldest] = framework.offers;
  if (oldest === undefined || !framework.capabilities.has(PROMPT_RESPONSES)) return false;

  const heardMs = framework.delayedCalls > 0 ? nowMs : framework.lastCallMs;
  const dueMs = Math.max(oldest.madeMs, heardMs) + SILENCE_MS;
  if (nowMs >= dueMs && !wasStalled) return true;

  arm(framework, Math.max(dueMs, nowMs + STALL_MS), effects);
  return false;
}
