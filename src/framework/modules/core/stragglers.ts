/**
 * Speculative execution of stragglers. When everything is launched and a piece takes far longer than its size explains,
 * a second attempt starts on another agent, and the first result wins. A piece has at most one speculative attempt.
 */
import type { ModuleEffects } from './module-events.js';
import { MODULE_TIMERS, type ModuleState, type Piece, setSpeculation } from './module-state.js';
import { updateSuppression } from './match-offers.js';
import { speedOf } from './work-splitter.js';

/** A piece is a straggler if it takes this many times the expected duration, plus this many milliseconds. */
const LATE_FACTOR = 3;
const LATE_MS = 1000;

/** Sets the timer of the straggler check if there is nothing else to launch. */
export function watchStragglers(state: ModuleState, effects: ModuleEffects): void {
  if (state.ended || state.splitter.unassignedUnits > 0 || state.waiting.length > 0 || state.agents.size < 2) return;
  effects.push({ type: 'SetTimer', timer: MODULE_TIMERS.stragglers, atMs: state.driver.nowMs + LATE_MS });
}

export function stragglerTimerFired(state: ModuleState, effects: ModuleEffects): void {
  if (state.ended || state.splitter.unassignedUnits > 0 || state.waiting.length > 0) return;
  for (const piece of state.pieces.values()) if (isLate(state, piece)) setSpeculation(state, piece, 'wanted');
  updateSuppression(state, effects);
  watchStragglers(state, effects);
}

function isLate(state: ModuleState, piece: Piece): boolean {
  const { splitter, driver } = state;
  const speed = speedOf(splitter);
  if (piece.state !== 'running' || piece.speculation !== 'none') return false;
  if (speed === null || splitter.measuredMs === 0) return false;
  const expectedMs = (piece.to - piece.from) / speed;
  for (const taskId of piece.attempts) {
    const attempt = state.attempts.get(taskId);
    if (attempt === undefined) continue;
    if (driver.nowMs - attempt.launchedMs < LATE_FACTOR * expectedMs + LATE_MS) return false;
  }
  return true;
}
