/**
 * Explains the planned start of a request, and tries what would make it earlier: more agents, a shorter duration, a
 * higher priority. Each trial is an estimate of its own, and the caller can pause between them.
 */
import type { Resources } from '../../../resources/resources.js';
import { requestsOf } from '../../demand/demand.js';
import type { Client, RequestRecord } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import { claimOf } from '../claims/claims.js';
import { isEnough, suits, tasksNow, tasksOnEmpty } from '../cluster/filters.js';
import { exceedsLimit, isShortOf, quotaRoomNow } from '../cluster/quotas.js';
import type { Board, Entry, Lane, Row } from '../model.js';
import { isBefore } from '../order.js';
import { withMargin } from '../pass/offers.js';
import { isQueued } from '../requests/records.js';
import { bookInOrder, Forecast, isOutOfReach } from './estimates.js';
import { entryOf, startOf, startsBefore } from './view.js';

export interface PlanExplanation {
  /** The position of the request in the demand. */
  readonly index: number;
  /** Null: there is none, because the ends of running tasks are unknown or too late. */
  readonly start: ExplainedStart | null;
  /** Number of requests of its role that come first. */
  readonly behind: number;
  /** When it would start with so many more agents like this one, with this duration, or as the first of its role. */
  readonly withAgents: { readonly count: number; readonly total: Resources; readonly startMs: number } | null;
  readonly withDuration: { readonly durationMs: number; readonly startMs: number } | null;
  readonly withPriority: { readonly priority: number; readonly startMs: number } | null;
}

/** The first tasks of a request. */
export interface ExplainedStart {
  readonly startMs: number;
  readonly isPromised: boolean;
  readonly tasks: number;
  readonly agentIds: readonly string[];
  /** The frameworks with tasks that end before it on these agents, the last one first. */
  readonly waitsFor: readonly { readonly frameworkId: string; readonly endMs: number; readonly isEstimate: boolean }[];
  /** Whether other requests are planned on these agents before it. */
  readonly isAfterOthers: boolean;
  /** Whether the quota of its role, or guarantees of others, would not allow it now. */
  readonly isOverQuota: boolean;
}

const MORE_AGENTS = [1, 2, 3, 4, 6, 8, 16, 32, 64];

/** The number of gaps that are tried with a shorter duration. */
const GAPS = 5;

/** The request with a duration that has this id, or the client's first one in the order. */
function subjectOf(state: AllocatorState, client: Client, id: string | undefined): Entry | null {
  let first: Entry | null = null;
  for (const record of requestsOf(state, client, id) ?? []) {
    const entry = record.durationMs === undefined || (id ?? record.id) !== record.id ? null : entryOf(state, record);
    if (entry === null) continue;
    if (first === null || entry.tier > first.tier || (entry.tier === first.tier && isBefore(entry, first)))
      first = entry;
  }
  return first !== null && (!isQueued(first.record) || isFeasible(state.scheduler.board!, first.lane!)) ? first : null;
}

/** Whether the empty cluster could run it. */
export function isFeasible(board: Board, lane: Lane): boolean {
  if (exceedsLimit(board, lane) && board.reservedRows === 0) return false;

  const tasksOn = (row: Row): number => Math.min(lane.maxPerAgent, tasksOnEmpty(board, lane, row, false));
  return lane.hasRoom === true || isEnough(lane, board.rows, (row) => (suits(lane, row) ? tasksOn(row) : 0));
}

/** Explains the request with this id, or the client's first in the order; null if none waits. */
export function* explainPlan(
  state: AllocatorState,
  client: Client,
  id: string | undefined,
): Generator<undefined, PlanExplanation | null> {
  const subject = subjectOf(state, client, id);
  if (subject === null) return null;

  const { record } = subject;
  const board = state.scheduler.board!;
  const index = requestsOf(state, client, id)!.indexOf(record);
  const start = explainStart(state, board, subject);
  const { behind, highest } = standingOf(board, subject);
  const model = isOutOfReach(board, subject) ? undefined : modelFor(board, subject.lane!);

  /** The first value with which it starts earlier. The request may have started in a pause. */
  function* search<T>(
    values: readonly T[],
    trial: (value: T, now: Trial) => number,
  ): Generator<undefined, [T, number] | null> {
    for (const value of values) {
      yield;
      const now = trialOf(state, record);
      const fromMs = now === null ? Infinity : trial(value, now);
      const startMs = fromMs <= state.clockMs ? state.clockMs : withMargin({ fromMs });
      if (startMs < (start?.startMs ?? Infinity)) return [value, startMs];
    }
    return null;
  }

  const shorter = yield* search(gapsFor(board, subject.lane!, state.clockMs), startWithDuration);
  const higher = yield* search(behind > 0 || highest > (record.priority ?? 0) ? [highest + 1] : [], startAsFirst);
  const more = yield* search(model === undefined ? [] : MORE_AGENTS, (count, now) =>
    startWithAgents(now, model!, count),
  );
  return {
    index,
    start,
    behind,
    withAgents: more && { count: more[0], total: model!.profile.total.unreserved(), startMs: more[1] },
    withDuration: shorter && { durationMs: shorter[0], startMs: shorter[1] },
    withPriority: higher && { priority: higher[0], startMs: higher[1] },
  };
}

/** The longest gaps before claims or maintenance that have room for a task, but are too short for it. */
function gapsFor(board: Board, lane: Lane, nowMs: number): number[] {
  const gaps = new Set<number>();
  for (const row of board.rows) {
    if (row.parts.length === 0 && row.maintenance === null) continue;

    const endsMs = [...row.parts.map(({ claim }) => claim.fromMs), (row.maintenance?.startMs ?? Infinity) - 1];
    for (const durationMs of endsMs.map((endMs) => roundDown(endMs - nowMs))) {
      const isShorter = durationMs > 0 && durationMs < lane.durationMs;
      if (isShorter && lane.kinds !== null && tasksNow(board, { ...lane, durationMs }, row, nowMs, null) > 0)
        gaps.add(durationMs);
    }
  }
  return [...gaps].sort((a, b) => b - a).slice(0, GAPS);
}

/** Whole seconds; from two minutes on whole minutes. */
function roundDown(ms: number): number {
  const unit = ms >= 120_000 ? 60_000 : 1000;
  return Math.floor(ms / unit) * unit;
}

interface Trial {
  readonly state: AllocatorState;
  readonly board: Board;
  readonly entry: Entry;
  /** A lane of which the request is the head. */
  readonly lane: Lane;
}

function trialOf(state: AllocatorState, record: RequestRecord): Trial | null {
  const entry = entryOf(state, record);
  return entry && { state, board: state.scheduler.board!, entry, lane: { ...entry.lane!, entries: [entry] } };
}

/** A shorter request may fit into the gap before a claim. */
function startWithDuration(durationMs: number, { state: { clockMs }, board, entry, lane }: Trial): number {
  const shorter = { ...lane, durationMs };
  const quotaRoom = quotaRoomNow(board, entry, shorter, clockMs);
  return isEnough(shorter, board.rows, (row) => tasksNow(board, shorter, row, clockMs, quotaRoom)) ? clockMs : Infinity;
}

/** The first request of a role waits only for the claims of other roles. */
function startAsFirst(_priority: number, { state, board, entry, lane }: Trial): number {
  const forecast = new Forecast(board, state.clockMs);
  forecast.bookClaims((owner) => owner.client.role !== entry.client.role);
  return forecast.place(entry, lane, lane.together)?.startMs ?? Infinity;
}

function startWithAgents({ state, board, entry, lane }: Trial, model: Row, count: number): number {
  const free = model.total.map((amount, at) => (at < board.names.length ? amount : 0));
  const services = board.names.map(() => 0);
  const gpus = model.gpus?.map((gpu) => ({ ...gpu, isFree: true })) ?? null;
  const empty = { ...model, free, services, gpus, ends: [], parts: [], maintenance: null };
  const more = Array.from({ length: count }, () => ({ ...empty }));

  const forecast = new Forecast(board, state.clockMs, more);
  forecast.bookClaims((owner) => owner !== entry);

  const isNext = claimOf(entry) !== null || bookInOrder(state, board, forecast, (next) => next === entry).isReached;
  return (isNext ? forecast.place(entry, { ...lane, running: null }, lane.together)?.startMs : undefined) ?? Infinity;
}

/** The suitable agent with room for the most tasks. */
function modelFor(board: Board, lane: Lane): Row | undefined {
  // Another agent would have another id.
  if (lane.sample.agentId !== undefined) return undefined;

  let best: Row | undefined;
  let most = 0;
  for (const row of board.rows) {
    const tasks = Math.min(lane.entries[0]!.left, tasksOnEmpty(board, lane, row, false));
    if (tasks <= most || !suits(lane, row)) continue;

    best = row;
    most = tasks;
  }
  return best;
}

/** How many requests of its user and tier come first, and the highest priority in its role. */
function standingOf(board: Board, entry: Entry): { behind: number; highest: number } {
  let behind = 0;
  for (const { entries } of entry.lane!.line.queue.lanes)
    for (const other of entries) behind += Number(startsBefore(other, entry));

  const queues = [...board.queuesOf.get(entry.client.role)!];
  const highest = queues.reduce((most, { lanes }) => Math.max(most, lanes[0]!.sample.priority ?? 0), -Infinity);
  return { behind, highest };
}

function explainStart(state: AllocatorState, board: Board, entry: Entry): ExplainedStart | null {
  const start = startOf(state, entry);
  if (start === null) return null;

  const { startMs, isPromised, tasks, rows, isAfterOthers } = start;
  const last = new Map<string, ExplainedStart['waitsFor'][number]>();
  for (const { client, endMs, isEstimate } of rows.flatMap(
    ({ agent }) => state.scheduler.ends.get(agent.index) ?? [],
  )) {
    const frameworkId = client.framework.id;
    const isLater = endMs > (last.get(frameworkId)?.endMs ?? -Infinity);
    if (endMs <= startMs && isLater) last.set(frameworkId, { frameworkId, endMs, isEstimate });
  }

  return {
    startMs,
    isPromised,
    tasks,
    agentIds: rows.map(({ agent }) => agent.id),
    waitsFor: [...last.values()].sort((a, b) => b.endMs - a.endMs),
    isAfterOthers,
    isOverQuota: isShortOf(board, quotaRoomNow(board, entry, entry.shape, state.clockMs), entry.shape),
  };
}
