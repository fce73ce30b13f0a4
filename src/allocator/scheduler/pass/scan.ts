/**
 * A scan walks over the waiting requests in fair-share order (fair-queue.ts), and starts each request that fits on some
 * agent (search.ts).
 */
import type { AllocatorState } from '../../state.js';
import { mayClaim } from '../claims/choice.js';
import { addClaim, claimOf, endClaim, newClaim, setParts, updateKept } from '../claims/claims.js';
import { amountsOn } from '../cluster/quotas.js';
import { takeFrom } from '../cluster/hosts.js';
import type { SchedulerCache, Claim, Entry, TaskClass, ClaimGroup, Placement, Host } from '../model.js';
import { isOverdue, outranks } from '../order.js';
import { leaveClass } from '../requests/task-classes.js';
import { Competitors } from './competitors.js';
import type { Starts } from './offers.js';
import { PassedOver } from './passed-over.js';
import { AgentSearch, amountsFor } from './search.js';
import { shareOfStart } from './shares.js';
import { type Cursor, type Attempt, FairQueue } from './fair-queue.js';

/**
 * Whether the scheduler is running before or after the allocation cycle, which makes the ordinary offers to frameworks.
 * Before the cycle, the scheduler may defer requests so that frameworks are served first.
 */
export type Phase = 'before cycle' | 'after cycle';

/**
 * The possible outcomes of trying to start a request, from lowest to highest precedence. A scan tries many requests,
 * and reports the outcome with the highest precedence.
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
  /** The task classes that were tried and did not fit. They are grouped by user, and keep their queue order. */
  readonly unfit: readonly TaskClass[];
}

function combined(a: ScanEnd, b: ScanEnd): ScanEnd {
  return ENDS.indexOf(a) < ENDS.indexOf(b) ? b : a;
}

export class Scan {
  private readonly opened: Set<Host>;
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
  run(closed: readonly Host[]): ScanResult {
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

    // A task class that did not fit is retried only on the agents where resources have become free (`opened`). If this
    // scan skipped some classes, they were not tried on those agents, so keep the agents in the set for the next scan.
    const hasSkipped = end === 'cut' || end === 'deferred';
    if (hasSkipped) {
      for (const host of cache.opened) opened.add(host);
      cache.opened = opened;
    }
    for (const taskClass of cache.classes.values())
      taskClass.needsFullSearch = (taskClass.needsFullSearch && hasSkipped) || search.limited.has(taskClass);

    return { end: cache.unassigned.size > 0 ? combined(end, 'reopened') : end, unfit: fairQueue.passedClasses() };
  }

  /**
   * Advances the cursor to the user's next request that either fits now or is first in line to claim resources. Returns
   * that request, or null at the end of the queue.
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

    // This request is about to overtake earlier requests that did not fit, so let those claim resources first. A new
    // claim may cover the agents just found. In that case leave the cursor here, so that this request is tried again.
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

    // A claim group has only one claim at a time, and this request's claim has just ended. A request of the group that
    // was skipped earlier may now get the next claim, so go back to the front of the user's queue.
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
    const { host, tasks } = placement;
    const taskClass = entry.taskClass!;
    const quota = cache.quotas.get(taskClass.quotaRole) ?? null;

    const amounts = amountsFor(cache, taskClass, placement, state.clockMs);
    takeFrom(cache, host, { endMs: state.clockMs + taskClass.durationMs, isEstimate: false, amounts, quota });
    taskClass.running?.set(host.agent.id, (taskClass.running.get(host.agent.id) ?? 0) + tasks);
    this.starts.add(entry, placement, amounts);

    this.usePlace(entry, host);
    if (host.parts.length > 0) updateKept(cache, host);

    // A service or a task of a higher tier may take a special resource, such as a GPU, from a waiting request's claim.
    // If the claim must then wait indefinitely for another GPU, it stops keeping the agent's cpus and memory free.
    // Close the agent for this scan, so that the next scan hands out those cpus and memory in fair-share order.
    const takesSpecial = taskClass.kinds!.some((kind) => cache.isSpecial[kind]);
    const affectsClaim = host.parts.some(
      ({ claim }) => claim.kind === 'start' && (outranks(entry, claim.owner) || (taskClass.isService && takesSpecial)),
    );
    if (affectsClaim && takesSpecial) search.close([host]);

    return affectsClaim ? 'reopened' : 'complete';
  }

  /**
   * Uses up one of the request's places (resources kept for a restart) on this agent, if it has one. Call this when the
   * request gets an offer on the agent: the offer now holds the resources, so they need no claim. The request's places
   * on other agents stay claimed until the launch.
   */
  private usePlace({ places }: Entry, host: Host): void {
    const used = places.find(({ kind }) => kind === 'place')?.parts.find((part) => part.host === host);
    if (used === undefined) return;

    const { claim } = used;
    const rest = claim.parts.map((part) => ({ host: part.host, tasks: part.tasks - Number(part === used) }));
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

    // Thanks to its claim, this request may have overtaken a framework with a lower or equal share. Let that framework
    // catch up: promise no new start times to the request's role for a while (a cooldown). The cooldown is as long as
    // the claim was: after a claim of 10 minutes, it lasts 10 minutes.
    if (this.competitors.areBehind(owner, share)) {
      scheduler.cooldowns.set(owner.client.role.name, clockMs + (clockMs - sinceMs));
    }

    this.search.close(parts.map(({ host }) => host));
    endClaim(this.cache, claim);
  }

  /**
   * Gives a claim to the claim group's next request at once, if that request has waited for days (`isOverdue`). Called
   * when the group's previous claim has ended with a start. Normally other users would get the first chance to claim
   * the agents; this exception keeps a long backlog of large jobs moving.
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
