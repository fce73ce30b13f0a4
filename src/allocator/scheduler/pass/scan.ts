/**
 * A scan walks over the waiting requests in fair-share order (fair-queue.ts), and starts each request that fits on some
 * agent (search.ts).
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
 * Whether a pass runs before or after the allocation cycle. Only a pass before the cycle holds requests back so that
 * frameworks can be served first.
 */
export type Phase = 'before cycle' | 'after cycle';

/**
 * The outcomes of trying to start a request. The outcome of a whole scan of the queue is whichever of its requests'
 * outcomes comes last in this list.
 *
 * - `complete`: nothing is left to do.
 * - `reopened`: a claim has ended or lost resources, so requests that were skipped may fit. Another scan follows.
 * - `deferred`: frameworks with a lower or equal share must get their offers first. Another pass follows after that.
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
    private readonly cache: SchedulerCache,
    private readonly starts: Starts,
    private readonly phase: Phase,
  ) {
    this.opened = cache.opened;
    this.competitors = new Competitors(state, cache);
    this.search = new AgentSearch(cache, state.clockMs, this.opened);
    this.passed = new PassedOver(state, cache, this.search);
  }

  /** Runs the scan. No task starts on the `closed` agents. */
  run(closed: readonly Row[]): ScanResult {
    const { state, cache, search, opened } = this;
    cache.scan++;
    cache.opened = new Set();
    search.close(closed);

    const fairQueue = new FairQueue(state, cache, (cursor) => this.advance(cursor));
    let end: ScanEnd = 'complete';
    for (let attempt = fairQueue.next(); attempt !== null && end !== 'cut'; attempt = fairQueue.next()) {
      end = combined(end, this.take(fairQueue, attempt));
    }
    this.passed.claimBeforeCycle(this.competitors);

    // If this scan did not try every task class, keep the set of agents with newly freed resources. The next scan must
    // try the skipped classes on those agents.
    const hasSkipped = end === 'cut' || end === 'deferred';
    if (hasSkipped) {
      for (const row of cache.opened) opened.add(row);
      cache.opened = opened;
    }
    for (const taskClass of cache.classes.values())
      taskClass.needsFullSearch = (taskClass.needsFullSearch && hasSkipped) || search.limited.has(taskClass);

    return { end: cache.unassigned.size > 0 ? combined(end, 'reopened') : end, unfit: fairQueue.passedClasses() };
  }

  /**
   * Moves on in a user's queue to the next request worth trying, and returns it: one that fits now, or whose turn it is
   * to have resources kept free. Returns null at the end of the queue.
   */
  private advance(cursor: Cursor): Entry | null {
    const { classes } = cursor.queue;
    for (; cursor.at < classes.length; cursor.at++) {
      const taskClass = classes[cursor.at]!;
      if (this.passed.isFirstInGroup(taskClass) || this.search.find(taskClass).length > 0) return taskClass.entries[0]!;
    }
    return null;
  }

  private take(fairQueue: FairQueue, attempt: Attempt): ScanEnd {
    const { state, cache, passed } = this;
    const { cursor, entry } = attempt;
    const taskClass = entry.taskClass!;

    const placements = this.search.find(taskClass);
    if (placements.length === 0) {
      cursor.at++;
      if (passed.isFirstInGroup(taskClass)) passed.add(taskClass, fairQueue.pass());
      return 'complete';
    }

    const amounts = amountsOn(cache, taskClass, placements);
    const mayWait = this.phase === 'before cycle' && claimOf(entry) === null;
    if (mayWait && this.competitors.comeBefore(entry, amounts, placements)) {
      fairQueue.skipRole();
      return 'deferred';
    }

    // Earlier requests that did not fit may claim these resources first. If any does, return without advancing the
    // cursor, so that this request searches for agents again.
    if (passed.claimBefore(taskClass, placements)) return 'complete';

    const share = shareOfStart(state, cache, entry, amounts);
    fairQueue.charge(taskClass, share, amounts);
    const end = this.start(attempt, placements, share);
    return this.starts.work >= state.settings.offersPerRun ? 'cut' : end;
  }

  private start({ cursor, entry }: Attempt, placements: readonly Placement[], share: number): ScanEnd {
    const taskClass = entry.taskClass!;
    const end = placements.map((placement) => this.occupy(entry, placement)).reduce(combined);
    entry.left -= taskClass.gangSize;
    this.search.starts++;
    if (taskClass.maxPerAgent < Infinity) taskClass.hasCapacity = null;

    const claim = claimOf(entry);
    if (claim !== null) this.fulfil(claim, share);
    this.competitors.charge(entry, share);

    if (entry.left === 0) cursor.at = Math.min(cursor.at, leaveClass(this.cache, entry));
    if (claim === null) return end;

    // A user's requests that need the same agents take turns to hold one claim. This request has just given it up by
    // starting, so rescan the user's queue from the front: a request that was skipped may get the claim now.
    cursor.at = 0;
    if (entry.left === 0) this.passClaimOn(taskClass.claimGroup);
    return 'reopened';
  }

  /**
   * Subtracts the starting tasks' resources from the cached state of their agent. Returns `reopened`, which asks for
   * another scan, if the tasks may have taken resources that were kept free for another request.
   */
  private occupy(entry: Entry, placement: Placement): ScanEnd {
    const { state, cache, search } = this;
    const { row, tasks } = placement;
    const taskClass = entry.taskClass!;
    const quota = cache.quotas.get(taskClass.quotaRole) ?? null;

    const amounts = amountsFor(cache, taskClass, placement, state.clockMs);
    takeFrom(cache, row, { endMs: state.clockMs + taskClass.durationMs, isEstimate: false, amounts, quota });
    taskClass.running?.set(row.agent.id, (taskClass.running.get(row.agent.id) ?? 0) + tasks);
    this.starts.add(entry, placement, amounts);

    this.usePlace(entry, row);
    if (row.parts.length > 0) updateKept(cache, row);

    // A higher-priority task or a restarting service may take a GPU that was kept free for a waiting request. That
    // request must then wait for another GPU, and stops keeping the agent's cpus free. Start nothing more on the agent
    // in this scan, so that the next scan hands out those cpus in fair-share order.
    const takesSpecial = taskClass.kinds!.some((kind) => cache.isSpecial[kind]);
    const affectsClaim = row.parts.some(
      ({ claim }) => claim.kind === 'start' && (outranks(entry, claim.owner) || (taskClass.isService && takesSpecial)),
    );
    if (affectsClaim && takesSpecial) search.close([row]);

    return affectsClaim ? 'reopened' : 'complete';
  }

  /**
   * Call this when a job's instance gets an offer on an agent. If resources were kept there for the job's restarts, one
   * instance's worth is released, because the offer now holds it. What is kept on other agents stays until the launch.
   */
  private usePlace({ places }: Entry, row: Row): void {
    const used = places.find(({ kind }) => kind === 'place')?.parts.find((part) => part.row === row);
    if (used === undefined) return;

    const { claim } = used;
    const rest = claim.parts.map((part) => ({ row: part.row, tasks: part.tasks - Number(part === used) }));
    setParts(
      this.cache,
      claim,
      rest.filter(({ tasks }) => tasks > 0),
    );
  }

  /** Ends the claim of a request that starts. */
  private fulfil(claim: Claim, share: number): void {
    const { scheduler, clockMs } = this.state;
    const { owner, sinceMs, parts } = claim;

    // The claim may have let this request start ahead of a framework with a lower or equal share. To let that framework
    // catch up, the request's role gets no new promise for a while: a claim that lasted 5 minutes causes a pause of 5
    // minutes.
    if (this.competitors.areBehind(owner, share)) {
      scheduler.cooldowns.set(owner.client.role.name, clockMs + (clockMs - sinceMs));
    }

    this.search.close(parts.map(({ row }) => row));
    endClaim(this.cache, claim);
  }

  /**
   * When a request has started on its claimed agents, lets the same user's next request for such agents claim at once,
   * if it has waited for days. Normally other users get a chance to claim first, but a long backlog of large jobs would
   * then advance too slowly.
   */
  private passClaimOn(claimGroup: ClaimGroup): void {
    const { state, cache } = this;
    const next = claimGroup.queue.classes.find(
      (taskClass) => taskClass.claimGroup === claimGroup && mayClaim(state, cache, taskClass),
    )?.entries[0];
    if (next !== undefined && isOverdue(state.settings.planOrder, next, state.clockMs)) {
      addClaim(cache, newClaim('start', next, state.clockMs));
    }
  }
}
