/**
 * One pass of the scheduler (docs/internals/scheduler.md). It runs before the allocation cycle, and again after it if
 * it has deferred requests in favour of frameworks. Its steps:
 *
 * 1. Update the cache (update.ts), and revise the claims (claims/choice.ts).
 * 2. Scan the requests in fair-share order (scan.ts). Those that fit start; the others may get claims.
 * 3. Turn the starts into offers (offers.ts), and hide the claimed resources from the engine (withheld.ts).
 *
 * Invariant: after a complete pass, no waiting request fits. So the next pass retries them only on agents where
 * something has become free. The requests that do not fit are the input of preemption (../../preemption/shortages.ts).
 */
import type { Offer } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import { reviseClaims, spareSearches } from '../claims/choice.js';
import { keepRecoveredPromises } from '../claims/promises.js';
import type { SchedulerCache, TaskClass } from '../model.js';
import { updateCache } from '../update.js';
import { Starts } from './offers.js';
import { type Phase, Scan, type ScanEnd, type ScanResult } from './scan.js';
import { withhold, withholdNothing } from './withheld.js';

export interface PassResult extends ScanResult {
  readonly offers: readonly Offer[];
  readonly end: Exclude<ScanEnd, 'reopened'>;
}

const NOTHING: PassResult = { offers: [], end: 'complete', unfit: [] };

export function runPass(state: AllocatorState, phase: Phase): PassResult {
  const { scheduler, clockMs, settings } = state;
  const isIntervalOver = clockMs - (scheduler.renewedMs ?? -Infinity) >= settings.allocationIntervalMs;
  const isDue = scheduler.isStale || isIntervalOver;
  if (!isDue && scheduler.savedClaims.length + scheduler.queues.changed.size === 0) {
    return { offers: [], end: 'complete', unfit: scheduler.unfit };
  }

  const cache = updateCache(state);
  if (cache === null || cache.entries.size === 0) {
    withholdNothing(state);
    scheduler.launches.clear();
    scheduler.isStale = false;
    return NOTHING;
  }

  // Nothing has changed, so skip the scan. Still hide the claimed resources from the engine, because an allocator that
  // was just restored from a snapshot has not hidden them yet.
  if (!isDue) {
    withhold(state, cache);
    return { offers: [], end: 'complete', unfit: [...cache.classes.values()] };
  }

  for (const [role, untilMs] of scheduler.cooldowns) if (untilMs <= clockMs) scheduler.cooldowns.delete(role);

  if (isIntervalOver) {
    scheduler.renewedMs = clockMs;
    scheduler.searchesLeft = spareSearches(cache);
  }

  const starts = new Starts(state, cache);
  const { end, unfit } = runScans(state, cache, starts, phase);
  starts.finish();
  withhold(state, cache);

  if (end === 'complete') scheduler.launches.clear();
  scheduler.passedMs = clockMs;
  scheduler.isStale = end !== 'complete' || starts.isAnyLeft;
  return { offers: starts.offers, end, unfit: end === 'complete' ? unfit : withEarlier(cache, unfit, scheduler.unfit) };
}

/**
 * Merges the task classes that did not fit in this pass with those from the previous pass. Needed when a pass stops
 * early, before it has examined every class.
 */
function withEarlier(
  { classes }: SchedulerCache,
  unfit: readonly TaskClass[],
  earlier: readonly TaskClass[],
): TaskClass[] {
  return [...new Set([...unfit, ...earlier.filter((taskClass) => classes.get(taskClass.key) === taskClass)])];
}

function runScans(
  state: AllocatorState,
  cache: SchedulerCache,
  starts: Starts,
  phase: Phase,
): Omit<PassResult, 'offers'> {
  const closed = keepRecoveredPromises(state, cache);
  for (;;) {
    reviseClaims(state, cache);
    const { end, unfit } = new Scan(state, cache, starts, phase).run(closed);
    starts.book();
    if (end !== 'reopened') return { end, unfit };

    for (const claim of cache.claims) if (claim.parts.length === 0) cache.unassigned.add(claim);
  }
}
