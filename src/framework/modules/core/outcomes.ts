/**
 * Handles the end of a module's tasks. The result of a finished task is merged, once per piece. A piece whose task
 * failed or was lost is relaunched on another agent, up to a limit; then the module fails with the reasons.
 */
import type { AgentId, ExecutorId } from '../../../protocol/schema/schema.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import { call, stop } from '../../driver/core/calls.js';
import { hasFailedToStart, needsKill, outcomeOf } from '../../task/core/outcome.js';
import type { ModuleEffects, ModuleEnd } from './module-events.js';
import { agentOf, type Attempt, isDone, type ModuleState, type Piece, setSpeculation } from './module-state.js';
import { awaitOffers, updateSuppression } from './match-offers.js';
import { watchStragglers } from './stragglers.js';
import { failureTexts, logRecovered, recordFailure, recordLoss } from './failure-log.js';
import { measure, returnSpan } from './work-splitter.js';

/** Consecutive failures on one agent, of any piece, after which it is avoided for a while. */
const FAILURES_IN_ROW = 3;
const AVOID_MS = 30_000;
/** An agent is used again this long after its executor started to terminate. */
const EXECUTOR_END_MS = 2_000;
/** Start latencies kept for percentiles. */
const START_TIMES_KEPT = 1024;

export function handleStatus(state: ModuleState, status: TaskStatus, effects: ModuleEffects): void {
  if (status.taskId === state.config.ownTaskId) return;
  const attempt = state.attempts.get(status.taskId);
  if (attempt === undefined) {
    killUnknownTask(state, status, effects);
    return;
  }
  const end = outcomeOf(status);
  if (end === 'running') {
    if (status.state === 'TASK_RUNNING') {
      noteStart(state, attempt);
    }
    attempt.unreachable = false;
  } else if (end === 'finished') finished(state, attempt, status, effects);
  else if (end === 'unreachable') {
    attempt.unreachable = true;
    launchAgain(state, attempt.piece, attempt.agentId);
  } else ended(state, attempt, status, effects);
  updateSuppression(state, effects);
  if (end !== 'running') awaitOffers(state, effects);
}

/** A task reached TASK_RUNNING, possibly not for the first time. */
function noteStart(state: ModuleState, attempt: Attempt): void {
  const agent = agentOf(state, attempt.agentId);
  if (attempt.runningMs === null && agent.hasExecutor) {
    if (state.startTimesMs.length === START_TIMES_KEPT) state.startTimesMs.shift();
    state.startTimesMs.push(state.driver.nowMs - attempt.launchedMs);
  }
  attempt.runningMs ??= state.driver.nowMs;
  state.firstRunningMs ??= state.driver.nowMs;
  agent.hasExecutor = true;
}

/** Kills a task that this module does not track: one of an earlier run, or of a completed piece. */
function killUnknownTask(state: ModuleState, status: TaskStatus, effects: ModuleEffects): void {
  const { taskId, agentId } = status;
  if (!needsKill(status)) return;
  call(state.driver, { type: 'KILL', taskId, ...(agentId === undefined ? {} : { agentId }) }, effects);
}

function finished(state: ModuleState, attempt: Attempt, status: TaskStatus, effects: ModuleEffects): void {
  const { piece, taskId, agentId } = attempt;
  // A status from reconciliation has no data. The executor repeats its own status until it is acknowledged.
  if (status.data === undefined && status.reason === 'REASON_RECONCILIATION') return;
  agentOf(state, agentId).failuresInRow = 0;
  if (piece.state === 'merging') {
    removeAttempt(state, attempt);
    return;
  }
  dequeue(state, piece);
  // The result of a speculative attempt that starts now would be merged, too.
  if (piece.speculation === 'wanted') setSpeculation(state, piece, 'none');
  piece.state = 'merging';
  const data = status.data ?? new Uint8Array(0);
  effects.push({ type: 'MergeResult', piece: piece.id, taskId, agentId, from: piece.from, to: piece.to, data });
}

function ended(state: ModuleState, attempt: Attempt, status: TaskStatus, effects: ModuleEffects): void {
  const end = outcomeOf(status);
  const { piece, agentId } = attempt;
  removeAttempt(state, attempt);
  const { message = '', reason = '' } = status;
  const isOwnFailure = end === 'failed' && !hasFailedToStart(status);
  const text = (isOwnFailure ? state.config.describeFailure?.(message, piece, attempt.taskId) : null) ?? message;
  const what = [status.state, reason, text].filter(Boolean).join(', ');
  const failure = { where: `task ${attempt.taskId} on ${agentId}`, what };
  if (end === 'not-launched') {
    launchAgain(state, piece, null);
    return;
  }
  if (end === 'evicted') {
    splitAgain(state, piece);
    return;
  }
  // The executor is mete's own, so a piece is not the reason if that does not start.
  if (end === 'lost' || hasFailedToStart(status)) {
    piece.losses++;
    state.lostTasks++;
    recordLoss(state, piece, failure, effects);
  } else {
    piece.failures++;
    state.failedTasks++;
    recordFailure(piece, failure, effects);
  }
  const agent = agentOf(state, agentId);
  const isExecutorLost = status.state !== 'TASK_FAILED' && reason === 'REASON_EXECUTOR_TERMINATED';
  if (isExecutorLost) agent.unusableUntilMs = state.driver.nowMs + EXECUTOR_END_MS;
  if (++agent.failuresInRow >= FAILURES_IN_ROW) agent.avoidUntilMs = state.driver.nowMs + AVOID_MS;
  const { maxFailures, maxLosses } = state.config;
  if (piece.state !== 'merging' && (piece.failures >= maxFailures || piece.losses >= maxLosses)) {
    endModule(state, { type: 'failed', unavailable: false, reasons: failureTexts(piece.failureLog) }, effects);
    return;
  }
  launchAgain(state, piece, agentId);
}

/** The work of an evicted piece is split anew, for the slots that are left. Neither piece nor agent has failed. */
function splitAgain(state: ModuleState, piece: Piece): void {
  if (piece.state !== 'running' || piece.attempts.size > 0 || piece.failures + piece.losses > 0) {
    launchAgain(state, piece, null);
    return;
  }
  setSpeculation(state, piece, 'none');
  state.pieces.delete(piece.id);
  returnSpan(state.splitter, piece);
}

/** Queues a piece again, unless another attempt is running or its result is being merged. */
function launchAgain(state: ModuleState, piece: Piece, avoid: AgentId | null): void {
  if (avoid !== null) piece.avoid.add(avoid);
  if (piece.state !== 'running') return;
  for (const taskId of piece.attempts) if (state.attempts.get(taskId)?.unreachable === false) return;
  piece.state = 'waiting';
  piece.waitingMs = state.driver.nowMs;
  setSpeculation(state, piece, 'none');
  state.waiting.push(piece);
}

function dequeue(state: ModuleState, piece: Piece): void {
  if (piece.state !== 'waiting') return;
  const at = state.waiting.indexOf(piece);
  if (at >= 0) state.waiting.splice(at, 1);
}

function removeAttempt(state: ModuleState, attempt: Attempt): void {
  state.attempts.delete(attempt.taskId);
  attempt.piece.attempts.delete(attempt.taskId);
}

/** The part of a piece is merged. Its other attempts are killed. */
export function resultMerged(state: ModuleState, id: number, runMs: number, effects: ModuleEffects): void {
  const piece = state.pieces.get(id);
  if (piece === undefined || state.ended) return;
  state.pieces.delete(id);
  setSpeculation(state, piece, 'none');
  for (const taskId of piece.attempts) {
    const attempt = state.attempts.get(taskId);
    state.attempts.delete(taskId);
    if (attempt === undefined || !state.driver.tasks.has(taskId)) continue;
    call(state.driver, { type: 'KILL', taskId, agentId: attempt.agentId }, effects);
  }
  logRecovered(state, piece, effects);
  state.doneUnits += piece.to - piece.from;
  state.finishedTasks++;
  state.lastResultMs = state.driver.nowMs;
  measure(state.splitter, piece.to - piece.from, runMs);
  if (isDone(state)) endModule(state, { type: 'finished' }, effects);
  else watchStragglers(state, effects);
}

/** An unusable result counts as a failure of the task. */
export function resultRejected(state: ModuleState, id: number, reason: string, effects: ModuleEffects): void {
  const piece = state.pieces.get(id);
  if (piece === undefined || state.ended) return;
  piece.state = 'running';
  piece.failures++;
  state.failedTasks++;
  recordFailure(piece, { where: `result of piece ${id}`, what: reason }, effects);
  for (const taskId of piece.attempts) {
    const attempt = state.attempts.get(taskId);
    if (attempt === undefined || state.driver.tasks.has(taskId)) continue; // still running
    removeAttempt(state, attempt);
    piece.avoid.add(attempt.agentId);
  }
  if (piece.failures >= state.config.maxFailures) {
    endModule(state, { type: 'failed', unavailable: false, reasons: failureTexts(piece.failureLog) }, effects);
    return;
  }
  launchAgain(state, piece, null);
  updateSuppression(state, effects);
}

/** An executor terminated, or an agent was lost. The master sends separate statuses for the tasks. */
export function handleFailure(
  state: ModuleState,
  agentId: AgentId | undefined,
  executorId: ExecutorId | undefined,
): void {
  if (agentId === undefined) return;
  if (executorId === undefined) state.agents.delete(agentId);
  else if (executorId === state.config.executor.executorId) agentOf(state, agentId).hasExecutor = false;
}

/**
 * Ends the module: reports the result and ends the framework. A scheduler that runs as a task of its framework keeps it
 * until `ResultDelivered`, because the master kills the tasks of a framework that has ended.
 */
export function endModule(state: ModuleState, end: ModuleEnd, effects: ModuleEffects): void {
  if (!state.ended) effects.push({ type: 'ModuleEnded', end });
  state.ended = true;
  if (state.config.ownTaskId === undefined || end.type === 'cancelled') stop(state.driver, false, null, effects);
}
