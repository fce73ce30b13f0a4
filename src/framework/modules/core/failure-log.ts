/** Logs the failures of pieces. Equal failures are summarized with a count. */
import type { ModuleEffects } from './module-events.js';
import type { ModuleState, Piece, TaskFailure } from './module-state.js';

/** One text for each distinct failure, keyed by the failure. */
function summarize(failureLog: readonly TaskFailure[]): Map<string, string> {
  const byWhat = new Map<string, string[]>();
  for (const { where, what } of failureLog) byWhat.set(what, [...(byWhat.get(what) ?? []), where]);
  const texts = [...byWhat].map(([what, places]): [string, string] => {
    const count = places.length === 1 ? '' : `${places.length} times, last `;
    return [what, `${count}${places.at(-1)!}: ${what}`];
  });
  return new Map(texts);
}

export function failureTexts(failureLog: readonly TaskFailure[]): string[] {
  return [...summarize(failureLog).values()];
}

/** Records a failure. It becomes a warning when the module ends, or when the piece succeeds. */
export function recordFailure(piece: Piece, failure: TaskFailure, effects: ModuleEffects): void {
  piece.failureLog.push(failure);
  effects.push({ type: 'Log', level: 'info', text: `${failure.where}: ${failure.what}` });
}

/** Records the loss of a task and warns at once, since an executor or agent may be gone for long. */
export function recordLoss(state: ModuleState, piece: Piece, failure: TaskFailure, effects: ModuleEffects): void {
  piece.failureLog.push(failure);
  logOnce(state, failure.what, `${failure.where}: ${failure.what}`, effects);
}

/** The piece succeeded: logs its earlier failures. */
export function logRecovered(state: ModuleState, piece: Piece, effects: ModuleEffects): void {
  for (const [what, text] of summarize(piece.failureLog)) {
    logOnce(state, what, `succeeded after a retry: ${text}`, effects);
  }
}

function logOnce(state: ModuleState, what: string, text: string, effects: ModuleEffects): void {
  effects.push({ type: 'Log', level: state.loggedFailures.has(what) ? 'info' : 'warn', text });
  state.loggedFailures.add(what);
}
