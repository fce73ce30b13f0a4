/**
 * The pass of the scheduler (docs/internals/scheduler.md). It runs before the engine's cycle, and again after it if it
 * has left resources to frameworks. Its stages:
 *
 * 1. Update: read what has changed (update.ts), and revise the claims (claims/choice.ts).
 * 2. Order: take the next turn (turns.ts, by the comparator of order.ts).
 * 3. Filter and score: find agents for the request (search.ts, by the rules of cluster/filters.ts).
 * 4. Start it, or pass over it. A request that was passed over gets a claim before a later one overtakes it.
 * 5. Hand over: book the starts (offers.ts), and hide what claims keep from the engine (withheld.ts).
 *
 * Invariant: after a complete pass, no waiting request fits. So the next one examines old lanes only on opened rows.
 */
import type { Offer } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import { beginClaim, beginPromise, mayClaim, reviseClaims, spareSearches } from '../claims/choice.js';
import { addClaim, claimOf, endClaim, newClaim, setParts, updateKept } from '../claims/claims.js';
import { competes } from '../cluster/filters.js';
import { amountsOn, competesForQuota } from '../cluster/quotas.js';
import { takeFrom } from '../cluster/rows.js';
import type { Board, Entry, Lane, Line, Placement, Row } from '../model.js';
import { isOldEnough, isOverdue, outranks } from '../order.js';
import { leaveLane } from '../requests/lanes.js';
import { updateBoard } from '../update.js';
import { Competitors } from './competitors.js';
import { Starts } from './offers.js';
import { AgentSearch, amountsFor } from './search.js';
import { shareOfStart } from './shares.js';
import { type Cursor, type Turn, Turns } from './turns.js';
import { withhold, withholdNothing } from './withheld.js';

/** Requests of its own tier, or of other roles, may overtake a request until it has waited this long. */
const OVERTAKE_MS = 10_000;

/** Adds the offers of the requests that start. With `isFirst`, some may wait for the cycle; returns whether any do. */
export function runPass(state: AllocatorState, offers: Offer[], isFirst: boolean): boolean {
  const { scheduler, clockMs, settings } = state;
  const isIntervalOver = (sinceMs: number | null): boolean =>
    clockMs - (sinceMs ?? -Infinity) >= settings.allocationIntervalMs;
  const isDue = scheduler.isStale || isIntervalOver(scheduler.promisedMs);
  if (!isDue && scheduler.savedClaims.length + scheduler.queues.changed.size === 0) return false;

  const board = updateBoard(state);
  if (board === null || board.entries.size === 0) {
    withholdNothing(state);
    scheduler.isStale = false;
    return false;
  }

  // An allocator that was restored has no board, and has withheld nothing yet.
  if (!isDue) {
    withhold(state, board);
    return false;
  }

  for (const [role, untilMs] of scheduler.cooldowns) if (untilMs <= clockMs) scheduler.cooldowns.delete(role);

  if (isIntervalOver(scheduler.promisedMs)) {
    scheduler.promisedMs = clockMs;
    scheduler.searchesLeft = spareSearches(board);
  }

  const pass = new Pass(state, board, offers, isFirst);
  pass.run();
  pass.starts.finish();
  withhold(state, board);

  scheduler.passedMs = clockMs;
  scheduler.isStale = pass.isCut || pass.isDeferred || pass.starts.isAnyLeft;
  if (pass.isCut) state.needsAnotherRun = true;
  return pass.isDeferred;
}

class Pass {
  readonly starts: Starts;
  /** It has done as much work as a run may. */
  isCut = false;
  /** A role has left its turn to frameworks with no larger share. */
  isDeferred = false;
  private readonly nowMs: number;
  private tasks = 0;
  /** A claim has ended or lost resources in this round. */
  private isReopened = false;
  private competitors!: Competitors;
  private search!: AgentSearch;
  private turns!: Turns;
  /** The lanes of this round whose head did not fit and has no claim, in their order. */
  private passed: Lane[] = [];

  constructor(
    private readonly state: AllocatorState,
    private readonly board: Board,
    offers: Offer[],
    private readonly isFirst: boolean,
  ) {
    this.starts = new Starts(state, board, offers);
    this.nowMs = state.clockMs;
  }

  /** A claim that ends or moves opens rows for requests that were passed over. So the order is taken up again. */
  run(): void {
    let isAgain = true;
    while (isAgain && !this.isCut && !this.isDeferred) {
      reviseClaims(this.state, this.board);
      isAgain = this.round();
      this.starts.book();
    }
  }

  private round(): boolean {
    const { state, board } = this;
    const { opened } = board;
    board.round++;
    board.opened = new Set();
    this.passed = [];
    this.competitors = new Competitors(state, board);
    this.search = new AgentSearch(board, this.nowMs, opened);
    this.turns = new Turns(state, board, (cursor) => this.advance(cursor));
    this.isReopened = false;

    for (let turn = this.turns.next(); turn !== null && !this.isCut; turn = this.turns.next()) this.take(turn);
    this.claimAgainstFrameworks();

    const isComplete = !this.isCut && !this.isDeferred;
    if (!isComplete) {
      for (const row of board.opened) opened.add(row);
      board.opened = opened;
    }

    for (const lane of board.lanes.values())
      lane.isFresh = (lane.isFresh && !isComplete) || this.search.limited.has(lane);

    return this.isReopened || [...board.claims].some(({ revisedMs }) => revisedMs === -Infinity);
  }

  /** Whether the head of a lane is the request of its line that has the claim, or would get it. */
  private isFirstInLine(lane: Lane): boolean {
    const { passedIn, claim } = lane.line;
    if (passedIn === this.board.round) return false;

    return claim === null ? mayClaim(this.state, this.board, lane) : claim.owner.lane === lane;
  }

  /** Moves a user's cursor to the next lane that fits, or that is first in its line. */
  private advance(cursor: Cursor): Entry | null {
    const { lanes } = cursor.queue;
    for (; cursor.at < lanes.length; cursor.at++) {
      const lane = lanes[cursor.at]!;
      if (this.isFirstInLine(lane) || this.search.find(lane).length > 0) return lane.entries[0]!;
    }
    return null;
  }

  private take({ cursor, entry }: Turn): void {
    const lane = entry.lane!;
    const placements = this.search.find(lane);
    if (placements.length === 0) {
      cursor.at++;
      if (this.isFirstInLine(lane)) this.passOver(lane);
      return;
    }

    const amounts = amountsOn(this.board, lane, placements);
    if (this.isFirst && claimOf(entry) === null && this.competitors.comeBefore(entry, amounts)) {
      this.isDeferred = true;
      this.turns.skipRole();
      return;
    }

    // A new claim may keep what this request would have taken, so it then gets its turn again.
    if (this.claimForOvertaken(lane, placements)) return;

    const share = shareOfStart(this.state, this.board, entry, amounts);
    cursor.at = Math.min(cursor.at, this.start(entry, placements, share));
  }

  /** The first request of a line does not fit. It is promised a start if that is known, and takes no one's turn. */
  private passOver(lane: Lane): void {
    const { state, board, nowMs } = this;
    const isBehind = this.turns.pass();
    lane.line.passedIn = board.round;
    if (lane.line.claim !== null) return;

    const head = lane.entries[0]!;
    const isRunning = lane.sample.gang !== true && (head.record.identity!.servedUntilMs ?? 0) > nowMs;
    const isCoolingDown = (state.scheduler.cooldowns.get(lane.client.role.name) ?? 0) > nowMs;
    const isEntitled = !isBehind && !isRunning && !isCoolingDown && isOldEnough(state.settings.planOrder, head, nowMs);
    const mayBeKnown = state.scheduler.ends.size + state.inMaintenance.size + this.tasks > 0;

    if (isEntitled && mayBeKnown && state.scheduler.searchesLeft > 0) {
      state.scheduler.searchesLeft--;
      const claimForOthers = (): void => this.claimFor((other) => this.isProtected(other, head));
      if (beginPromise(state, board, lane, claimForOthers)) return;
    }
    this.passed.push(lane);
  }

  /** Whether a request that was passed over gets a claim before `later` takes or claims resources. */
  private isProtected({ entries }: Lane, later: Entry | null): boolean {
    const head = entries[0]!;
    if (later !== null && outranks(head, later)) return true;

    return this.nowMs - head.sinceMs >= OVERTAKE_MS && isOldEnough(this.state.settings.planOrder, head, this.nowMs);
  }

  /** Returns whether a request has got a claim. One that has a claim itself overtakes only higher tiers. */
  private claimForOvertaken(lane: Lane, placements: readonly Placement[]): boolean {
    const { board, nowMs } = this;
    const later = lane.entries[0]!;
    const hasClaim = claimOf(later) !== null || later.places.length > 0;
    const before = this.passed.length;

    this.claimFor((other) => {
      if (hasClaim ? !outranks(other.entries[0]!, later) : !this.isProtected(other, later)) return false;
      return (
        competesForQuota(board, other, lane, nowMs) || placements.some(({ row }) => competes(board, other, lane, row))
      );
    });
    return this.passed.length < before;
  }

  /** The cycle takes what becomes free piece by piece. So requests that are not ahead of its frameworks get claims. */
  private claimAgainstFrameworks(): void {
    const { competitors } = this;
    this.claimFor((lane) => {
      return (
        this.isProtected(lane, null) && !competitors.isEmpty && competitors.deficitAfter(lane.entries[0]!, 0) === 0
      );
    });
  }

  private claimFor(isChosen: (lane: Lane) => boolean): void {
    if (this.passed.length === 0) return;

    this.passed = this.passed.filter((lane) => {
      if (!isChosen(lane)) return true;

      beginClaim(this.state, this.board, lane, this.search.rowsFor(lane));
      return false;
    });
  }

  /** Returns the position in the user's queue from which lanes must be examined again. */
  private start(entry: Entry, placements: readonly Placement[], share: number): number {
    const { board, nowMs } = this;
    const lane = entry.lane!;
    const quota = board.quotas.get(lane.quotaRole) ?? null;

    for (const placement of placements) {
      const { row, tasks } = placement;
      const amounts = amountsFor(board, lane, placement, nowMs);
      takeFrom(board, row, { endMs: nowMs + lane.durationMs, isEstimate: false, amounts, quota });
      lane.running?.set(row.agent.id, (lane.running.get(row.agent.id) ?? 0) + tasks);
      this.starts.add(entry, placement, amounts);
      this.usePlace(entry, row);
      if (row.parts.length > 0) updateKept(board, row);

      if (row.parts.some(({ claim }) => claim.kind === 'start' && outranks(entry, claim.owner)))
        this.displace(lane, row);
    }

    entry.left -= lane.together;
    this.search.starts++;
    this.turns.charge(entry.shape, share);
    this.tasks += lane.together;
    this.isCut = this.starts.work >= this.state.settings.offersPerRun;
    if (lane.maxPerAgent < Infinity) lane.hasRoom = null;

    const hadClaim = this.fulfil(entry, share);
    this.competitors.charge(entry, share);

    const position = entry.left === 0 ? leaveLane(board, entry) : Infinity;
    if (!hadClaim) return position;

    if (entry.left === 0) this.passClaimOn(lane.line);
    return 0;
  }

  /**
   * A task has taken what a lower tier claims, so that claim may need other agents. If it lacks a GPU now, it no longer
   * keeps cpus; they go by the order, as when a claim ends.
   */
  private displace({ kinds }: Lane, row: Row): void {
    const { board } = this;
    this.isReopened = true;
    if (!kinds!.some((kind) => board.isSpecial[kind])) return;

    row.closedIn = board.round;
    board.opened.add(row);
  }

  /** Users take turns with their claims. But an overdue request follows its predecessor at once. */
  private passClaimOn(line: Line): void {
    const { state, board, nowMs } = this;
    const next = line.queue.lanes.find((lane) => lane.line === line && mayClaim(state, board, lane))?.entries[0];
    if (next !== undefined && isOverdue(state.settings.planOrder, next, nowMs))
      addClaim(board, newClaim('start', next, nowMs));
  }

  /** Ends the claim of a request that starts, and returns whether it had one. */
  private fulfil(entry: Entry, share: number): boolean {
    const { state, board, nowMs } = this;
    const claim = claimOf(entry);
    if (claim === null) return false;

    // The claim has come before a framework with no larger share. The role gets no promise for as long as it has held.
    if (this.competitors.deficitAfter(entry, share) > 0) {
      state.scheduler.cooldowns.set(entry.client.role.name, nowMs + (nowMs - claim.sinceMs));
    }

    for (const { row } of claim.parts) row.closedIn = board.round;
    endClaim(board, claim);
    this.isReopened = true;
    return true;
  }

  /** An instance of a service that starts uses up its place on this agent, or else its first one. */
  private usePlace({ places }: Entry, row: Row): void {
    const claim = places.find(({ kind, parts }) => kind === 'place' && parts.length > 0);
    if (claim === undefined) return;

    const used = claim.parts.find((part) => part.row === row) ?? claim.parts[0]!;
    const rest = claim.parts.map((part) => ({ row: part.row, tasks: part.tasks - Number(part === used) }));
    setParts(
      this.board,
      claim,
      rest.filter(({ tasks }) => tasks > 0),
    );
    if (used.row === row) return;

    used.row.closedIn = this.board.round;
    this.isReopened = true;
  }
}
