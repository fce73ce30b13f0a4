/**
 * Reliable delivery of status updates to the master, the equivalent of Mesos' task status update manager. Each task has
 * an ordered stream with one update in flight. It is retried with exponential backoff until it is acknowledged; then
 * the next one follows.
 *
 * Streams in flight are grouped by backoff. A set preserves the insertion order and all its streams wait equally long,
 * so the first one expires first: no heap, no timer per task, and O(1) to send and acknowledge. Streams do not depend
 * on masters or executors. Updates are checkpointed between `checkUpdate` and `storeUpdate`.
 */
import { nextBackoffMs } from '../../base/backoff.js';
import { equalItems } from '../../base/equal-items.js';
import { isTerminal, type StatusUpdate } from '../../protocol/messages/task.js';
import type { FrameworkId, TaskId } from '../../protocol/schema/schema.js';

/**
 * Maximum pending updates of a task. Further ones are rejected until some are acknowledged, except the terminal one.
 */
export const MAX_PENDING = 1_000;
/** Number of acknowledged UUIDs kept per task, also in the checkpoint, to detect duplicates. */
export const MAX_REMEMBERED = 64;

export interface UpdateStream {
  readonly frameworkId: FrameworkId;
  readonly taskId: TaskId;
  /** Unacknowledged updates, oldest first. Each has a UUID. */
  readonly pending: StatusUpdate[];
  readonly acknowledged: Uint8Array[];
  /** Checkpoint key prefix; null: not checkpointed. */
  path: string | null;
  /** Number of its updates checkpointed so far. */
  stored: number;
  /** Backoff index of the update in flight; -1 if none is. */
  pause: number;
  dueMs: number;
}

export interface UpdateStreams {
  readonly byFramework: Map<FrameworkId, Map<TaskId, UpdateStream>>;
  readonly pausesMs: readonly number[];
  /** The streams in flight, by backoff index. */
  readonly waiting: readonly Set<UpdateStream>[];
  /** Nothing is sent while disconnected from the master. */
  paused: boolean;
}

/** Creates the streams with a backoff that doubles from `minMs` to `maxMs`. They start paused. */
export function makeStreams(minMs: number, maxMs: number): UpdateStreams {
  const pausesMs: number[] = [];
  for (let ms = minMs; ms < maxMs && pausesMs.length < 64; ms = nextBackoffMs(ms)) pausesMs.push(ms);
  pausesMs.push(maxMs);
  return { byFramework: new Map(), pausesMs, waiting: pausesMs.map(() => new Set()), paused: true };
}

export function findStream(streams: UpdateStreams, frameworkId: FrameworkId, taskId: TaskId): UpdateStream | undefined {
  return streams.byFramework.get(frameworkId)?.get(taskId);
}

export type UpdateCheck = 'NEW' | 'DUPLICATE' | 'FULL';

/** Checks an update: new, a duplicate by UUID, or rejected because the stream is full. */
export function checkUpdate(streams: UpdateStreams, update: StatusUpdate): UpdateCheck {
  const stream = findStream(streams, update.frameworkId, update.status.taskId);
  if (stream === undefined) return 'NEW';
  const uuid = update.uuid!;
  if (stream.pending.some((known) => equalItems(known.uuid!, uuid))) return 'DUPLICATE';
  if (stream.acknowledged.some((known) => equalItems(known, uuid))) return 'DUPLICATE';
  return stream.pending.length >= MAX_PENDING && !isTerminal(update.status.state) ? 'FULL' : 'NEW';
}

function streamsOf({ byFramework }: UpdateStreams, frameworkId: FrameworkId): Map<TaskId, UpdateStream> {
  if (!byFramework.has(frameworkId)) byFramework.set(frameworkId, new Map());
  return byFramework.get(frameworkId)!;
}

/** Appends a new update (see `checkUpdate`) to its stream. `path` is its checkpoint key prefix. */
export function storeUpdate(streams: UpdateStreams, update: StatusUpdate, path: string | null): UpdateStream {
  const { frameworkId } = update;
  const { taskId } = update.status;
  const ofFramework = streamsOf(streams, frameworkId);
  let stream = ofFramework.get(taskId);
  if (stream === undefined) {
    stream = { frameworkId, taskId, pending: [], acknowledged: [], path, stored: 0, pause: -1, dueMs: 0 };
    ofFramework.set(taskId, stream);
  }
  stream.pending.push(update);
  return stream;
}

/** Restores a stream of a former run. */
export function restoreStream(
  streams: UpdateStreams,
  { pending, acknowledged, ...stream }: Omit<UpdateStream, 'pause' | 'dueMs'>,
): void {
  const ofFramework = streamsOf(streams, stream.frameworkId);
  const known = acknowledged.slice(-MAX_REMEMBERED);
  ofFramework.set(stream.taskId, { ...stream, pending: [...pending], acknowledged: known, pause: -1, dueMs: 0 });
}

/** Returns the next update to send and marks it as in flight; null if one already is. */
export function nextUpdate(streams: UpdateStreams, stream: UpdateStream, atMs: number): StatusUpdate | null {
  if (streams.paused || stream.pause >= 0 || stream.pending.length === 0) return null;
  putInFlight(streams, stream, 0, atMs);
  return stream.pending[0]!;
}

function putInFlight(streams: UpdateStreams, stream: UpdateStream, pause: number, atMs: number): void {
  stream.pause = pause;
  stream.dueMs = atMs + streams.pausesMs[pause]!;
  streams.waiting[pause]!.add(stream);
}

function takeFromFlight(streams: UpdateStreams, stream: UpdateStream): void {
  if (stream.pause >= 0) streams.waiting[stream.pause]!.delete(stream);
  stream.pause = -1;
}

export interface Acknowledged {
  readonly stream: UpdateStream;
  /** Whether the acknowledged update was terminal, which ends the stream. */
  readonly ended: boolean;
}

/** Handles an acknowledgement; null if it does not match the first pending update. */
export function acknowledgeUpdate(
  streams: UpdateStreams,
  frameworkId: FrameworkId,
  taskId: TaskId,
  uuid: Uint8Array,
): Acknowledged | null {
  const stream = findStream(streams, frameworkId, taskId);
  const first = stream?.pending[0];
  if (stream === undefined || first === undefined || !equalItems(first.uuid!, uuid)) return null;
  takeFromFlight(streams, stream);
  stream.pending.shift();
  const ended = isTerminal(first.status.state);
  if (ended) dropStream(streams, stream);
  else remember(stream, uuid);
  return { stream, ended };
}

function remember(stream: UpdateStream, uuid: Uint8Array): void {
  stream.acknowledged.push(uuid);
  if (stream.acknowledged.length > MAX_REMEMBERED) stream.acknowledged.shift();
}

function dropStream(streams: UpdateStreams, stream: UpdateStream): void {
  takeFromFlight(streams, stream);
  const ofFramework = streams.byFramework.get(stream.frameworkId);
  ofFramework?.delete(stream.taskId);
  if (ofFramework?.size === 0) streams.byFramework.delete(stream.frameworkId);
}

/** Drops all streams of a framework, since nothing will be acknowledged any more. */
export function dropStreams(streams: UpdateStreams, frameworkId: FrameworkId): void {
  for (const stream of streams.byFramework.get(frameworkId)?.values() ?? []) takeFromFlight(streams, stream);
  streams.byFramework.delete(frameworkId);
}

/** Stops sending and retrying until `resumeStreams`. */
export function pauseStreams(streams: UpdateStreams): void {
  streams.paused = true;
  for (const waiting of streams.waiting) {
    for (const stream of waiting) stream.pause = -1;
    waiting.clear();
  }
}

/** The first updates of all streams, or of one framework, to be sent now even if they are in flight. */
export function resumeStreams(streams: UpdateStreams, atMs: number, only?: FrameworkId): StatusUpdate[] {
  if (only === undefined) streams.paused = false;
  if (streams.paused) return [];
  const updates: StatusUpdate[] = [];
  for (const [frameworkId, ofFramework] of streams.byFramework) {
    if (only !== undefined && frameworkId !== only) continue;
    for (const stream of ofFramework.values()) {
      takeFromFlight(streams, stream);
      const update = nextUpdate(streams, stream, atMs);
      if (update !== null) updates.push(update);
    }
  }
  return updates;
}

/** The updates to retry, each with doubled backoff. */
export function dueUpdates(streams: UpdateStreams, atMs: number): StatusUpdate[] {
  if (streams.paused) return [];
  const due: UpdateStream[] = [];
  for (const waiting of streams.waiting) {
    for (const stream of waiting) {
      if (stream.dueMs > atMs) break;
      due.push(stream);
    }
  }
  return due.map((stream) => {
    const pause = Math.min(stream.pause + 1, streams.pausesMs.length - 1);
    takeFromFlight(streams, stream);
    putInFlight(streams, stream, pause, atMs);
    return stream.pending[0]!;
  });
}

/** Time of the next retry; Infinity if none is in flight. */
export function nextDueMs(streams: UpdateStreams): number {
  let nextMs = Infinity;
  for (const waiting of streams.waiting) {
    for (const stream of waiting) {
      nextMs = Math.min(nextMs, stream.dueMs);
      break;
    }
  }
  return nextMs;
}
