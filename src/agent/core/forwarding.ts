/**
 * Forwards status updates to the master, together with the latest state of the task: the master frees the resources of
 * a task at its latest state, not at the one being delivered. One timer serves all streams.
 */
import { withFields } from '../../base/with-fields.js';
import type { StatusUpdate } from '../../protocol/messages/task.js';
import { hasUnacknowledgedStarts, isPlainStart } from '../../protocol/messages/unacknowledged-starts.js';
import { checkpointAcknowledgement, checkpointUpdate, taskPath } from './checkpoint.js';
import type { Effects } from './events.js';
import { log, sendToMaster } from './send.js';
import { type AgentState, type Task, TIMERS } from './state.js';
import {
  acknowledgeUpdate,
  dueUpdates,
  findStream,
  nextDueMs,
  nextUpdate,
  storeUpdate,
  type UpdateStream,
} from './status-updates.js';

/**
 * Stores an update in its stream and forwards it if it is the first. An update of an unknown task (without `task`) is
 * not checkpointed: the master reconciles such a task.
 */
export function storeAndForward(
  state: AgentState,
  update: StatusUpdate,
  task: Task | undefined,
  effects: Effects,
): void {
  const stream = storeUpdate(state.streams, update, task === undefined ? null : taskPath(task.executor.path, task.id));
  checkpointUpdate(stream, update, effects);
  forwardNext(state, stream, effects);
}

/** Sends the first update of a stream unless one is in flight. */
export function forwardNext(state: AgentState, stream: UpdateStream, effects: Effects): void {
  const next = nextUpdate(state.streams, stream, state.nowMs);
  if (next === null) return;
  const task = state.frameworks.get(stream.frameworkId)?.tasks.get(stream.taskId);
  if (task !== undefined && isPlainStart(next.status) && hasUnacknowledgedStarts(task.executor.framework.info)) {
    forwardOnce(state, stream, task, next, effects);
  } else forward(state, next, stream.dueMs, effects);
}

/** Sends an update without its uuid, and treats it as acknowledged. */
function forwardOnce(state: AgentState, stream: UpdateStream, task: Task, given: StatusUpdate, effects: Effects): void {
  const {
    uuid,
    status: { uuid: _uuid, ...status },
    ...rest
  } = given;
  task.forwarded = { state: status.state, uuid: uuid! };
  sendToMaster(state, { type: 'STATUS_UPDATE', update: { ...rest, status, latestState: task.state } }, effects);
  acknowledgeUpdate(state.streams, stream.frameworkId, stream.taskId, uuid!);
  checkpointAcknowledgement(stream, uuid!, effects);
  forwardNext(state, stream, effects);
}

function forward(state: AgentState, update: StatusUpdate, dueMs: number, effects: Effects): void {
  const task = state.frameworks.get(update.frameworkId)?.tasks.get(update.status.taskId);
  let complete = update;
  if (task !== undefined) {
    task.forwarded = { state: update.status.state, uuid: update.uuid! };
    complete = withFields(update, { latestState: task.state });
  }
  sendToMaster(state, { type: 'STATUS_UPDATE', update: complete }, effects);
  armUpdates(state, dueMs, effects);
}

/** Forwards the updates returned by `resumeStreams` or `dueUpdates`. */
export function forwardUpdates(state: AgentState, updates: readonly StatusUpdate[], effects: Effects): void {
  for (const update of updates) {
    const dueMs = findStream(state.streams, update.frameworkId, update.status.taskId)?.dueMs ?? state.nowMs;
    forward(state, update, dueMs, effects);
  }
}

/** One timer for all streams, reset only for an earlier time. */
function armUpdates(state: AgentState, dueMs: number, effects: Effects): void {
  if (state.updatesTimerMs !== null && state.updatesTimerMs <= dueMs) return;
  state.updatesTimerMs = dueMs;
  effects.push({ type: 'SetTimer', timer: TIMERS.updates, atMs: dueMs });
}

export function updatesTimerFired(state: AgentState, effects: Effects): void {
  state.updatesTimerMs = null;
  const updates = dueUpdates(state.streams, state.nowMs);
  if (updates.length > 0) log(effects, 'warn', 'resending status updates', { count: updates.length });
  forwardUpdates(state, updates, effects);
  const nextMs = nextDueMs(state.streams);
  if (nextMs !== Infinity) armUpdates(state, nextMs, effects);
}
