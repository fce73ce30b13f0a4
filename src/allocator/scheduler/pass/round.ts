/** A round: one walk through the order. In its turn (turns.ts), a request starts if it fits (search.ts). */
import type { AllocatorState } from '../../state.js';
import { mayClaim } from '../claims/choice.js';
import { addClaim, claimOf, endClaim, newClaim, setParts, updateKept } from '../claims/claims.js';
import { amountsOn } from '../cluster/quotas.js';
import { takeFrom } from '../cluster/rows.js';
import type { Board, Claim, Entry, Lane, Line, Placement, Row } from '../model.js';
import { isOverdue, outranks } from '../order.js';
import { leaveLane } from '../requests/lanes.js';
import { Competitors } from './competitors.js';
import type { Starts } from './offers.js';
import { PassedOver } from './passed-over.js';
import { AgentSearch, amountsFor } from './search.js';
import { shareOfStart } from './shares.js';
import { type Cursor, type Turn, Turns } from './turns.js';

/** Only before the engine's cycle do requests leave resources to its frameworks. */
export type Moment = 'before cycle' | 'after cycle';

/**
 * How a round or a turn ends. A round ends with the last of these that any of its turns had.
 *
 * - `complete`: nothing is left to do.
 * - `reopened`: a claim has ended or lost resources, so requests that were passed over may fit. Another round follows.
 * - `deferred`: a role has left its turn to frameworks with no larger share. Another pass follows after the cycle.
 * - `cut`: the pass has done as much work as a run may. Another run follows.
 */
const ENDS = ['complete', 'reopened', 'deferred', 'cut'] as const;
export type RoundEnd = (typeof ENDS)[number];

export interface RoundResult {
  readonly end: RoundEnd;
  /** The lanes that were examined and do not fit, user by user, each user's in their order. */
  readonly unfit: readonly Lane[];
}

function combined(a: RoundEnd, b: RoundEnd): RoundEnd {
  return ENDS.indexOf(a) < ENDS.indexOf(b) ? b : a;
}

export class Round {
  private readonly opened: Set<Row>;
  private readonly competitors: Competitors;
  private readonly search: AgentSearch;
  private readonly passed: PassedOver;

  constructor(
    private readonly state: AllocatorState,
    private readonly board: Board,
    private readonly starts: Starts,
    private readonly moment: Moment,
  ) {
    this.opened = board.opened;
    this.competitors = new Competitors(state, board);
    this.search = new AgentSearch(board, state.clockMs, this.opened);
    this.passed = new PassedOver(state, board, this.search);
  }

  /** Nothing starts on the rows that are `closed`. */
  run(closed: readonly Row[]): RoundResult {
    const { state, board, search, opened } = this;
    board.round++;
    board.opened = new Set();
    search.close(closed);

    const turns = new Turns(state, board, (cursor) => this.advance(cursor));
    let end: RoundEnd = 'complete';
    for (let turn = turns.next(); turn !== null && end !== 'cut'; turn = turns.next()) {
      end = combined(end, this.take(turns, turn));
    }
    this.passed.claimBeforeCycle(this.competitors);

    // Lanes that have not had their turn must see the same rows in the next round.
    const hasSkipped = end === 'cut' || end === 'deferred';
    if (hasSkipped) {
      for (const row of board.opened) opened.add(row);
      board.opened = opened;
    }
    for (const lane of board.lanes.values()) lane.isFresh = (lane.isFresh && hasSkipped) || search.limited.has(lane);

    return { end: board.unchosen.size > 0 ? combined(end, 'reopened') : end, unfit: turns.passedLanes() };
  }

  /** Moves a user's cursor to the next lane that fits, or that is first in its line. */
  private advance(cursor: Cursor): Entry | null {
    const { lanes } = cursor.queue;
    for (; cursor.at < lanes.length; cursor.at++) {
      const lane = lanes[cursor.at]!;
      if (this.passed.isFirstInLine(lane) || this.search.find(lane).length > 0) return lane.entries[0]!;
    }
    return null;
  }

  private take(turns: Turns, turn: Turn): RoundEnd {
    const { state, board, passed } = this;
    const { cursor, entry } = turn;
    const lane = entry.lane!;

    const placements = this.search.find(lane);
    if (placements.length === 0) {
      cursor.at++;
      if (passed.isFirstInLine(lane)) passed.add(lane, turns.pass());
      return 'complete';
    }

    const amounts = amountsOn(board, lane, placements);
    const mayWait = this.moment === 'before cycle' && claimOf(entry) === null;
    if (mayWait && this.competitors.comeBefore(entry, amounts, placements)) {
      turns.skipRole();
      return 'deferred';
    }

    // A new claim may keep what this request would have taken. The cursor stays, so it gets its turn again.
    if (passed.claimBefore(lane, placements)) return 'complete';

    const share = shareOfStart(state, board, entry, amounts);
    turns.charge(lane, share, amounts);
    const end = this.start(turn, placements, share);
    return this.starts.work >= state.settings.offersPerRun ? 'cut' : end;
  }

  private start({ cursor, entry }: Turn, placements: readonly Placement[], share: number): RoundEnd {
    const lane = entry.lane!;
    const end = placements.map((placement) => this.occupy(entry, placement)).reduce(combined);
    entry.left -= lane.together;
    this.search.starts++;
    if (lane.maxPerAgent < Infinity) lane.hasRoom = null;

    const claim = claimOf(entry);
    if (claim !== null) this.fulfil(claim, share);
    this.competitors.charge(entry, share);

    if (entry.left === 0) cursor.at = Math.min(cursor.at, leaveLane(this.board, entry));
    if (claim === null) return end;

    // Without the claim, an earlier request of the user may be the first in this line.
    cursor.at = 0;
    if (entry.left === 0) this.passClaimOn(lane.line);
    return 'reopened';
  }

  /** Books tasks on an agent. That reopens the order if it affects another claim. */
  private occupy(entry: Entry, placement: Placement): RoundEnd {
    const { state, board, search } = this;
    const { row, tasks } = placement;
    const lane = entry.lane!;
    const quota = board.quotas.get(lane.quotaRole) ?? null;

    const amounts = amountsFor(board, lane, placement, state.clockMs);
    takeFrom(board, row, { endMs: state.clockMs + lane.durationMs, isEstimate: false, amounts, quota });
    lane.running?.set(row.agent.id, (lane.running.get(row.agent.id) ?? 0) + tasks);
    this.starts.add(entry, placement, amounts);

    this.usePlace(entry, row);
    if (row.parts.length > 0) updateKept(board, row);

    // A claim that has lost a GPU to this task no longer keeps cpus. They go by the order, as when a claim ends.
    // The place of a service comes before the claims of other roles, too.
    const takesSpecial = lane.kinds!.some((kind) => board.isSpecial[kind]);
    const affectsClaim = row.parts.some(
      ({ claim }) => claim.kind === 'start' && (outranks(entry, claim.owner) || (lane.isService && takesSpecial)),
    );
    if (affectsClaim && takesSpecial) search.close([row]);

    return affectsClaim ? 'reopened' : 'complete';
  }

  /** The offer for an instance of a service stands in for a place on this row. Other places last until its launch. */
  private usePlace({ places }: Entry, row: Row): void {
    const used = places.find(({ kind }) => kind === 'place')?.parts.find((part) => part.row === row);
    if (used === undefined) return;

    const { claim } = used;
    const rest = claim.parts.map((part) => ({ row: part.row, tasks: part.tasks - Number(part === used) }));
    setParts(
      this.board,
      claim,
      rest.filter(({ tasks }) => tasks > 0),
    );
  }

  /** Ends the claim of a request that starts. */
  private fulfil(claim: Claim, share: number): void {
    const { scheduler, clockMs } = this.state;
    const { owner, sinceMs, parts } = claim;

    // The claim has come before a framework with no larger share. The role gets no promise for as long as it has held.
    if (this.competitors.deficitAfter(owner, share) > 0) {
      scheduler.cooldowns.set(owner.client.role.name, clockMs + (clockMs - sinceMs));
    }

    this.search.close(parts.map(({ row }) => row));
    endClaim(this.board, claim);
  }

  /**
   * After a start on a claim, the user's next request must earn its own, which lets other users claim the agents first.
   * A long line of large jobs would advance too slowly that way, so a request that has waited for days gets it at once.
   */
  private passClaimOn(line: Line): void {
    const { state, board } = this;
    const next = line.queue.lanes.find((lane) => lane.line === line && mayClaim(state, board, lane))?.entries[0];
    if (next !== undefined && isOverdue(state.settings.planOrder, next, state.clockMs)) {
      addClaim(board, newClaim('start', next, state.clockMs));
    }
  }
}
