/**
 * Estimates when waiting requests will start. Estimates are computed on demand, and do not affect scheduling. A
 * simulation places the requests one by one, in scheduling order, on a copy of the cached agents. It ignores backfill.
 */
import type { AllocatorState } from '../../state.js';
import { claimOf } from '../claims/claims.js';
import { LATE_MS, placementsOf, soonestSlots } from '../claims/soonest.js';
import { awaitsPing, hasCapacity } from '../cluster/filters.js';
import { needOn } from '../cluster/needs.js';
import { amountsOn, claimsOnQuota, quotaStartMs } from '../cluster/quotas.js';
import type { SchedulerCache, Entry, Estimate, TaskClass, Placement, Host, UserQueue } from '../model.js';
import { isBefore } from '../order.js';
import { shareOfStart } from '../pass/shares.js';
import { FairQueue } from '../pass/fair-queue.js';

/** The work limit of a simulation, in agents examined. Any requests that are left at that point get no estimate. */
const MOST_HOSTS = 100_000;
/** The maximum number of placement attempts in one simulation, summed over all requests. */
const MAX_ATTEMPTS = 1000;

/** A simulated placement attempt covers at most this many tasks of a job array. */
const TASKS_PER_ATTEMPT = 64;

/** A copy of the cached agents, on which the future placement of waiting tasks is simulated. */
export class Forecast {
  private readonly hosts: Host[];
  private readonly positions = new Map<Host, number>();
  private readonly booked = new Set<Host>();

  /** `more` adds hypothetical agents, for what-if questions. */
  constructor(
    private readonly cache: SchedulerCache,
    private readonly nowMs: number,
    more: readonly Host[] = [],
  ) {
    this.hosts = [...cache.hosts, ...more];
    more.forEach((host, at) => this.positions.set(host, cache.hosts.length + at));
  }

  /**
   * Simulates placing up to `count` tasks of a request as early as possible. Returns when and where the first tasks
   * start, or null if no start time is known.
   */
  place(
    entry: Entry,
    taskClass: TaskClass,
    count: number,
  ): (Estimate & { readonly booked: readonly Placement[] }) | null {
    const { cache, nowMs, hosts } = this;
    const isAllowed = (host: Host): boolean => !awaitsPing(taskClass, host);
    const search = { taskClass, nowMs, hosts, count, usesEstimates: true, isAllowed, isPreferred: () => true };
    const earliestMs = Math.max(nowMs, quotaStartMs(cache, taskClass, claimsOnQuota(cache, entry), nowMs - LATE_MS));
    const slots = soonestSlots(cache, search).filter(({ startMs }) => taskClass.gangSize > 1 || startMs < Infinity);
    const startMs = Math.max(earliestMs, (taskClass.gangSize > 1 ? slots.at(-1) : slots[0])?.startMs ?? Infinity);
    if (startMs === Infinity) return null;

    const first = placementsOf(
      slots.filter((slot) => slot.startMs <= startMs),
      count,
    );
    const isAfterOthers = first.some(({ host }) => this.booked.has(host));
    const tasks = first.reduce((sum, one) => sum + one.tasks, 0);

    // Mark the resources as used in the simulation. A gang's tasks all start at `startMs` (first loop). Independent
    // tasks start as resources become free on each agent (second loop).
    const booked = taskClass.gangSize > 1 ? first : [];
    for (const placement of booked) this.book(taskClass, placement, startMs);

    let left = taskClass.gangSize > 1 ? 0 : count;
    for (const { host, tasks: capacity, startMs: freeMs } of left === 0 ? [] : slots) {
      booked.push({ host, tasks: Math.min(capacity, left) });
      this.book(taskClass, booked.at(-1)!, Math.max(startMs, freeMs));
      left -= Math.min(capacity, left);
    }
    return { startMs, tasks, hosts: first.map(({ host }) => host), isAfterOthers, booked };
  }

  /**
   * Marks the tasks' resources as used in the simulation. They count as used from now on, even if the tasks start
   * later, so that no later request is placed ahead of these tasks.
   */
  book(taskClass: TaskClass, { host, tasks }: Placement, startMs: number): void {
    const position = this.positions.get(host) ?? host.rank;
    const before = this.hosts[position]!;
    const amounts = before.free.map(() => 0);
    taskClass.kinds!.forEach((kind, at) => (amounts[kind] = needOn(this.cache, taskClass, host, at, tasks)));

    const endMs = startMs + taskClass.durationMs;
    const ends = endMs === Infinity ? before.ends : [...before.ends, { endMs, isEstimate: true, amounts, quota: null }];
    const after = { ...before, free: before.free.map((free, at) => free - amounts[at]!), ends };
    after.ends = ends.toSorted((a, b) => a.endMs - b.endMs);

    this.hosts[position] = after;
    this.positions.set(after, position);
    this.booked.add(after);
  }

  /**
   * Marks the resources that waiting requests have claimed as used in the simulation. `isChosen` selects the requests.
   */
  bookClaims(isChosen: (owner: Entry) => boolean): void {
    for (const { owner, parts, fromMs } of this.cache.claims) {
      if (isChosen(owner)) for (const part of parts) this.book(owner.taskClass!, part, Math.max(fromMs, this.nowMs));
    }
  }
}

function maxAttempts({ hosts }: SchedulerCache): number {
  return Math.min(MAX_ATTEMPTS, Math.ceil(MOST_HOSTS / Math.max(1, hosts.length)));
}

/** Whether the request is too far back in its user's queue to get an estimate within the work limit. */
export function isOutOfReach(cache: SchedulerCache, entry: Entry): boolean {
  const { entries, claimGroup } = entry.taskClass!;
  const most = maxAttempts(cache);
  const beyond = [entries[most], claimGroup.queue.classes[most]?.entries[0]];
  return claimOf(entry) === null && beyond.some((other) => other !== undefined && isBefore(other, entry));
}

/** The first `most` requests of a user's queue, in scheduling order. */
export function firstOfQueue({ classes }: UserQueue, most: number): Entry[] {
  const entries = classes.slice(0, most).flatMap((taskClass) => taskClass.entries.slice(0, most));
  return entries.sort((a, b) => (isBefore(a, b) ? -1 : 1)).slice(0, most);
}

/**
 * Simulates placing the waiting tasks in scheduling order. Tasks that have already claimed resources are skipped. The
 * simulation ends early at its work limit, or just before the first request for which `isDone` returns true.
 *
 * In the result, `starts` has the estimates by request serial number. `isReached` is true if `isDone` ended the
 * simulation.
 */
export function bookInOrder(
  state: AllocatorState,
  cache: SchedulerCache,
  forecast: Forecast,
  isDone: (next: Entry) => boolean,
): { readonly starts: Map<number, Estimate>; readonly isReached: boolean } {
  const most = maxAttempts(cache);
  const lists = new Map<UserQueue, Entry[]>();
  const fairQueue = new FairQueue(state, cache, (cursor) => {
    const { queue, at } = cursor;
    // Sort a user's requests lazily. The user's first request is known without sorting, and the simulation usually hits
    // its work limit before reaching that user's second request.
    if (at === 0) return queue.classes[0]!.entries[0]!;
    if (!lists.has(queue)) lists.set(queue, firstOfQueue(queue, most));
    return lists.get(queue)![at] ?? null;
  });

  const starts = new Map<number, Estimate>();
  const left = new Map<Entry, number>();
  for (
    let count = 0, attempt = fairQueue.next();
    attempt !== null && count < most;
    count++, attempt = fairQueue.next()
  ) {
    const { entry, cursor } = attempt;
    if (isDone(entry)) return { starts, isReached: true };

    const taskClass = entry.taskClass!;
    const isClaimed = (claimOf(entry)?.parts.length ?? 0) > 0;
    const wanted = left.get(entry) ?? entry.left - (isClaimed ? taskClass.gangSize : 0);
    const tasks = taskClass.gangSize > 1 ? wanted : Math.min(wanted, TASKS_PER_ATTEMPT);
    const estimate = tasks > 0 && hasCapacity(cache, taskClass) ? forecast.place(entry, taskClass, tasks) : null;
    if (estimate !== null && !isClaimed && !starts.has(entry.serial)) starts.set(entry.serial, estimate);

    if (estimate !== null) {
      const amounts = amountsOn(cache, taskClass, estimate.booked);
      fairQueue.charge(entry.shape, shareOfStart(state, cache, entry, amounts), amounts);
    }
    left.set(entry, estimate?.booked.reduce((rest, one) => rest - one.tasks, wanted) ?? 0);
    if (left.get(entry) === 0) cursor.at++;
  }
  return { starts, isReached: false };
}

/**
 * The estimated starts of the requests that have not claimed resources, keyed by the request's serial number. A result
 * that is costly to compute is reused for an allocation interval.
 */
export function estimatesOf(state: AllocatorState, cache: SchedulerCache): ReadonlyMap<number, Estimate> {
  const { clockMs, settings } = state;
  const known = cache.estimates;
  const isCheap = cache.hosts.length * cache.entries.size <= MAX_ATTEMPTS;
  const isRecent = known !== null && !isCheap && clockMs - known.atMs < settings.allocationIntervalMs;
  if (known !== null && (known.scan === cache.scan || isRecent)) return known.starts;

  const forecast = new Forecast(cache, clockMs);
  forecast.bookClaims(() => true);

  const { starts } = bookInOrder(state, cache, forecast, () => false);
  cache.estimates = { atMs: clockMs, scan: cache.scan, starts };
  return starts;
}
