/**
 * Estimated starts. They are computed on request and decide nothing: the waiting requests are booked in their order on
 * a copy of the rows, each behind all that are booked before it. Starts in gaps are not foreseen.
 */
import type { AllocatorState } from '../../state.js';
import { claimOf } from '../claims/claims.js';
import { LATE_MS, placementsOf, soonestSlots } from '../claims/soonest.js';
import { hasRoom } from '../cluster/filters.js';
import { needOn } from '../cluster/needs.js';
import { amountsOn, claimsOnQuota, quotaStartMs } from '../cluster/quotas.js';
import type { Board, Entry, Estimate, Lane, Placement, Row, UserQueue } from '../model.js';
import { isBefore } from '../order.js';
import { shareOfStart } from '../pass/shares.js';
import { Turns } from '../pass/turns.js';

/** An estimate visits at most so many rows, in at most so many turns. Requests after these have no estimate. */
const MOST_ROWS = 100_000;
const MOST_TURNS = 1000;

/** The tasks of an array that are booked in one turn. */
const TASKS_PER_TURN = 64;

/** The rows, with the starts that are booked so far. */
export class Forecast {
  private readonly rows: Row[];
  private readonly positions = new Map<Row, number>();
  private readonly booked = new Set<Row>();

  /** `more` are rows of agents that do not exist. */
  constructor(
    private readonly board: Board,
    private readonly nowMs: number,
    more: readonly Row[] = [],
  ) {
    this.rows = [...board.rows, ...more];
    more.forEach((row, at) => this.positions.set(row, board.rows.length + at));
  }

  /** Books the first tasks of a request; null if no time is known at which they fit. */
  place(entry: Entry, lane: Lane, count: number): (Estimate & { readonly booked: readonly Placement[] }) | null {
    const { board, nowMs, rows } = this;
    const any = (): boolean => true;
    const search = { lane, nowMs, rows, count, usesEstimates: true, isAllowed: any, isPreferred: any };
    const earliestMs = Math.max(nowMs, quotaStartMs(board, lane, claimsOnQuota(board, entry), nowMs - LATE_MS));
    const slots = soonestSlots(board, search).filter(({ startMs }) => lane.together > 1 || startMs < Infinity);
    const startMs = Math.max(earliestMs, (lane.together > 1 ? slots.at(-1) : slots[0])?.startMs ?? Infinity);
    if (startMs === Infinity) return null;

    const first = placementsOf(
      slots.filter((slot) => slot.startMs <= startMs),
      count,
    );
    const isAfterOthers = first.some(({ row }) => this.booked.has(row));
    const tasks = first.reduce((sum, one) => sum + one.tasks, 0);

    // The tasks of a gang start together, so each agent is booked once.
    const booked = lane.together > 1 ? first : [];
    for (const placement of booked) this.book(lane, placement, startMs);

    let left = lane.together > 1 ? 0 : count;
    for (const { row, tasks: room, startMs: freeMs } of left === 0 ? [] : slots) {
      booked.push({ row, tasks: Math.min(room, left) });
      this.book(lane, booked.at(-1)!, Math.max(startMs, freeMs));
      left -= Math.min(room, left);
    }
    return { startMs, tasks, rows: first.map(({ row }) => row), isAfterOthers, booked };
  }

  /** The tasks count as running from now until their end, so that nothing is booked before them. */
  book(lane: Lane, { row, tasks }: Placement, startMs: number): void {
    const position = this.positions.get(row) ?? row.rank;
    const before = this.rows[position]!;
    const amounts = before.free.map(() => 0);
    lane.kinds!.forEach((kind, at) => (amounts[kind] = needOn(this.board, lane, row, at, tasks)));

    const endMs = startMs + lane.durationMs;
    const ends = endMs === Infinity ? before.ends : [...before.ends, { endMs, isEstimate: true, amounts, quota: null }];
    const after = { ...before, free: before.free.map((free, at) => free - amounts[at]!), ends };
    after.ends = ends.toSorted((a, b) => a.endMs - b.endMs);

    this.rows[position] = after;
    this.positions.set(after, position);
    this.booked.add(after);
  }

  /** Books the claims for starts that are chosen. */
  bookClaims(isChosen: (owner: Entry) => boolean): void {
    for (const { owner, parts, fromMs } of this.board.claims) {
      if (isChosen(owner)) for (const part of parts) this.book(owner.lane!, part, Math.max(fromMs, this.nowMs));
    }
  }
}

function mostTurns({ rows }: Board): number {
  return Math.min(MOST_TURNS, Math.ceil(MOST_ROWS / Math.max(1, rows.length)));
}

/** A quick test for a waiting request: so many of its user come first that `bookInOrder` ends before it. */
export function isOutOfReach(board: Board, entry: Entry): boolean {
  const { entries, line } = entry.lane!;
  const most = mostTurns(board);
  const beyond = [entries[most], line.queue.lanes[most]?.entries[0]];
  return claimOf(entry) === null && beyond.some((other) => other !== undefined && isBefore(other, entry));
}

/** The requests of a user and tier in their order, at most so many. */
export function firstOfQueue({ lanes }: UserQueue, most: number): Entry[] {
  const entries = lanes.slice(0, most).flatMap((lane) => lane.entries.slice(0, most));
  return entries.sort((a, b) => (isBefore(a, b) ? -1 : 1)).slice(0, most);
}

/**
 * Books the waiting requests without a claim, in their order, until `isDone` says so for the next one. Returns their
 * estimates, and whether it has come that far.
 */
export function bookInOrder(
  state: AllocatorState,
  board: Board,
  forecast: Forecast,
  isDone: (next: Entry) => boolean,
): { readonly starts: Map<number, Estimate>; readonly isReached: boolean } {
  const most = mostTurns(board);
  const lists = new Map<UserQueue, Entry[]>();
  const turns = new Turns(state, board, (cursor) => {
    const { queue, at } = cursor;
    // Most users get no turn, so only their first request is looked up.
    if (at === 0) return queue.lanes[0]!.entries[0]!;
    if (!lists.has(queue)) lists.set(queue, firstOfQueue(queue, most));
    return lists.get(queue)![at] ?? null;
  });

  const starts = new Map<number, Estimate>();
  const left = new Map<Entry, number>();
  for (let count = 0, turn = turns.next(); turn !== null && count < most; count++, turn = turns.next()) {
    const { entry, cursor } = turn;
    if (isDone(entry)) return { starts, isReached: true };

    const lane = entry.lane!;
    const isClaimed = (claimOf(entry)?.parts.length ?? 0) > 0;
    const wanted = left.get(entry) ?? entry.left - (isClaimed ? lane.together : 0);
    const tasks = lane.together > 1 ? wanted : Math.min(wanted, TASKS_PER_TURN);
    const estimate = tasks > 0 && hasRoom(board, lane) ? forecast.place(entry, lane, tasks) : null;
    if (estimate !== null && !isClaimed && !starts.has(entry.serial)) starts.set(entry.serial, estimate);

    if (estimate !== null) {
      const amounts = amountsOn(board, lane, estimate.booked);
      turns.charge(entry.shape, shareOfStart(state, board, entry, amounts), amounts);
    }
    left.set(entry, estimate?.booked.reduce((rest, one) => rest - one.tasks, wanted) ?? 0);
    if (left.get(entry) === 0) cursor.at++;
  }
  return { starts, isReached: false };
}

/** The estimates of the requests without a claim, by serial number. They are kept for an allocation interval. */
export function estimatesOf(state: AllocatorState, board: Board): ReadonlyMap<number, Estimate> {
  const { clockMs, settings } = state;
  const known = board.estimates;
  const isCheap = board.rows.length * board.entries.size <= MOST_TURNS;
  const isRecent = known !== null && !isCheap && clockMs - known.atMs < settings.allocationIntervalMs;
  if (known !== null && (known.round === board.round || isRecent)) return known.starts;

  const forecast = new Forecast(board, clockMs);
  forecast.bookClaims(() => true);

  const { starts } = bookInOrder(state, board, forecast, () => false);
  board.estimates = { atMs: clockMs, round: board.round, starts };
  return starts;
}
