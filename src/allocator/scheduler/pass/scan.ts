/**
 * A scan: one walk over the waiting requests in fair-share order (fair-queue.ts). Each starts if it fits (search.ts).
 */
import type { AllocatorState } from '../../state.js';
import { mayClaim } from '../claims/choice.js';
import { addClaim, claimOf, endClaim, newClaim, setParts, updateKept } from '../claims/claims.js';
import { amountsOn } from '../cluster/quotas.js';
import { takeFrom } from '../cluster/rows.js';
import type { SchedulerCache, Claim, Entry, TaskClass, ClaimGroup, Placement, Row } from '../model.js';
import { isOverdue, outranks } from '../order.js';
import { leaveClass } from '../requests/task-classes.js';
import { Competitors } from './competitors.js';
import type { Starts } from './offers.js';
import { PassedOver } from './passed-over.js';
import { AgentSearch, amountsFor } from './search.js';
import { shareOfStart } from './shares.js';
import { type Cursor, type Attempt, FairQueue } from './fair-queue.js';

/**
 * When a pass runs, relative to the allocation cycle. Only a pass before it defers requests in favour of frameworks.
 */
export type Phase = 'before cycle' | 'after cycle';

/**
 * The outcome of an attempt or a scan, in ascending precedence. A scan has the highest outcome of its attempts.
 *
 * - `complete`: nothing is left to do.
 * - `reopened`: a claim has ended or lost resources, so requests that were passed over may fit. Another scan follows.
 * - `deferred`: a role has yielded to frameworks with a lower or equal share. Another pass follows after the cycle.
 * - `cut`: the pass has reached the work limit `offersPerRun`. Another allocation run follows.
 */
const ENDS = ['complete', 'reopened', 'deferred', 'cut'] as const;
export type ScanEnd = (typeof ENDS)[number];

export interface ScanResult {
  readonly end: ScanEnd;
  /** The classes that were examined and do not fit, grouped by user and in each user's order. */
  readonly unfit: readonly TaskClass[];
}

function combined(a: ScanEnd, b: ScanEnd): ScanEnd {
  return ENDS.indexOf(a) < ENDS.indexOf(b) ? b : a;
}

export class Scan {
  private readonly opened: Set<Row>;
  private readonly competitors: Competitors;
  private readonly search: AgentSearch;
  private readonly passed: PassedOver;

  constructor(
    private readonly state: AllocatorState,
    private readonly board: SchedulerCache,
    private readonly starts: Starts,
    private readonly phase: Phase,
  ) {
    this.opened = board.opened;
    this.competitors = new Competitors(state, board);
    this.search = new AgentSearch(board, state.clockMs, this.opened);
    this.passed = new PassedOver(state, board, this.search);
  }

  /** Runs the scan. No task starts on the `closed` rows. */
  run(closed: readonly Row[]): ScanResult {
    const { state, board, search, opened } = this;
    board.scan++;
    board.opened = new Set();
    search.close(closed);

    const fairQueue = new FairQueue(state, board, (cursor) => this.advance(cursor));
    let end: ScanEnd = 'complete';
    for (let attempt = fairQueue.next(); attempt !== null && end !== 'cut'; attempt = fairQueue.next()) {
      end = combined(end, this.take(fairQueue, attempt));
    }
    this.passed.claimBeforeCycle(this.competitors);

    // If the scan has skipped some classes, the next scan must still try them on the agents that were opened.
    const hasSkipped = end === 'cut' || end === 'deferred';
    if (hasSkipped) {
      for (const row of board.opened) opened.add(row);
      board.opened = opened;
    }
    for (const lane of board.lanes.values())
      lane.needsFullSearch = (lane.needsFullSearch && hasSkipped) || search.limited.has(lane);

    return { end: board.unassigned.size > 0 ? combined(end, 'reopened') : end, unfit: fairQueue.passedClasses() };
  }

  /** Moves a user's cursor to the next class that fits or may get a claim, and returns its first request. */
  private advance(cursor: Cursor): Entry | null {
    const { lanes } = cursor.queue;
    for (; cursor.at < lanes.length; cursor.at++) {
      const lane = lanes[cursor.at]!;
      if (this.passed.isFirstInGroup(lane) || this.search.find(lane).length > 0) return lane.entries[0]!;
    }
    return null;
  }

  private take(fairQueue: FairQueue, attempt: Attempt): ScanEnd {
    const { state, board, passed } = this;
    const { cursor, entry } = attempt;
    const lane = entry.lane!;

    const placements = this.search.find(lane);
    if (placements.length === 0) {
      cursor.at++;
      if (passed.isFirstInGroup(lane)) passed.add(lane, fairQueue.pass());
      return 'complete';
    }

    const amounts = amountsOn(board, lane, placements);
    const mayWait = this.phase === 'before cycle' && claimOf(entry) === null;
    if (mayWait && this.competitors.comeBefore(entry, amounts, placements)) {
      fairQueue.skipRole();
      return 'deferred';
    }

    // A new claim may hold the resources that were just found. The cursor stays, so this request is attempted again.
    if (passed.claimBefore(lane, placements)) return 'complete';

    const share = shareOfStart(state, board, entry, amounts);
    fairQueue.charge(lane, share, amounts);
    const end = this.start(attempt, placements, share);
    return this.starts.work >= state.settings.offersPerRun ? 'cut' : end;
  }

  private start({ cursor, entry }: Attempt, placements: readonly Placement[], share: number): ScanEnd {
    const lane = entry.lane!;
    const end = placements.map((placement) => this.occupy(entry, placement)).reduce(combined);
    entry.left -= lane.together;
    this.search.starts++;
    if (lane.maxPerAgent < Infinity) lane.hasRoom = null;

    const claim = claimOf(entry);
    if (claim !== null) this.fulfil(claim, share);
    this.competitors.charge(entry, share);

    if (entry.left === 0) cursor.at = Math.min(cursor.at, leaveClass(this.board, entry));
    if (claim === null) return end;

    // The claim has ended, so an earlier request of this user may now get one. Start again at the front of the queue.
    cursor.at = 0;
    if (entry.left === 0) this.passClaimOn(lane.claimGroup);
    return 'reopened';
  }

  /** Books tasks on an agent. Returns `reopened` if they take resources from another request's claim. */
  private occupy(entry: Entry, placement: Placement): ScanEnd {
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

    // A claim that loses a GPU to this task releases its cpus, and the next scan hands them out in fair-share order.
    // That happens if the task has a higher tier, or is a service: its place also precedes the claims of other roles.
    const takesSpecial = lane.kinds!.some((kind) => board.isSpecial[kind]);
    const affectsClaim = row.parts.some(
      ({ claim }) => claim.kind === 'start' && (outranks(entry, claim.owner) || (lane.isService && takesSpecial)),
    );
    if (affectsClaim && takesSpecial) search.close([row]);

    return affectsClaim ? 'reopened' : 'complete';
  }

  /**
   * Releases one of the service's places on this agent, since the new offer holds those resources. Places on other
   * agents are kept until the instance is launched.
   */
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

    // The claim has overtaken a framework with a lower or equal share. To let that one catch up, the role gets no new
    // promise for as long as the claim has lasted.
    if (this.competitors.areBehind(owner, share)) {
      scheduler.cooldowns.set(owner.client.role.name, clockMs + (clockMs - sinceMs));
    }

    this.search.close(parts.map(({ row }) => row));
    endClaim(this.board, claim);
  }

  /**
   * Hands a fulfilled claim to the user's next request if that has waited for days. Normally the next request must
   * qualify by itself, so that other users can claim the agents first. But a long backlog of large jobs would then
   * advance too slowly.
   */
  private passClaimOn(claimGroup: ClaimGroup): void {
    const { state, board } = this;
    const next = claimGroup.queue.lanes.find((lane) => lane.claimGroup === claimGroup && mayClaim(state, board, lane))
      ?.entries[0];
    if (next !== undefined && isOverdue(state.settings.planOrder, next, state.clockMs)) {
      addClaim(board, newClaim('start', next, state.clockMs));
    }
  }
}
