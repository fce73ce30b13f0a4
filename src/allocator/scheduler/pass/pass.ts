/**
 * The pass of the scheduler (docs/internals/scheduler.md). It runs before the engine's cycle, and again after it if it
 * has left resources to frameworks. Its stages:
 *
 * 1. Update: read what has changed (update.ts), and revise the claims (claims/choice.ts).
 * 2. Go through the order (round.ts): start each request that fits, and pass over the others, which may get claims.
 * 3. Hand over: book the starts (offers.ts), and hide what claims keep from the engine (withheld.ts).
 *
 * Invariant: after a complete pass, no waiting request fits. So the next one examines old lanes only on opened rows.
 * The pass returns what does not fit, which is the input of preemption (../../preemption/shortages.ts).
 */
import type { Offer } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import { reviseClaims, spareSearches } from '../claims/choice.js';
import { keepRecoveredPromises } from '../claims/promises.js';
import type { Board, Lane } from '../model.js';
import { updateBoard } from '../update.js';
import { Starts } from './offers.js';
import { type Moment, Round, type RoundEnd, type RoundResult } from './round.js';
import { withhold, withholdNothing } from './withheld.js';

export interface PassResult extends RoundResult {
  readonly offers: readonly Offer[];
  readonly end: Exclude<RoundEnd, 'reopened'>;
}

const NOTHING: PassResult = { offers: [], end: 'complete', unfit: [] };

export function runPass(state: AllocatorState, moment: Moment): PassResult {
  const { scheduler, clockMs, settings } = state;
  const isIntervalOver = clockMs - (scheduler.renewedMs ?? -Infinity) >= settings.allocationIntervalMs;
  const isDue = scheduler.isStale || isIntervalOver;
  if (!isDue && scheduler.savedClaims.length + scheduler.queues.changed.size === 0) {
    return { offers: [], end: 'complete', unfit: scheduler.unfit };
  }

  const board = updateBoard(state);
  if (board === null || board.entries.size === 0) {
    withholdNothing(state);
    scheduler.launches.clear();
    scheduler.isStale = false;
    return NOTHING;
  }

  // An allocator that was restored has no board, and has withheld nothing yet.
  if (!isDue) {
    withhold(state, board);
    return { offers: [], end: 'complete', unfit: [...board.lanes.values()] };
  }

  for (const [role, untilMs] of scheduler.cooldowns) if (untilMs <= clockMs) scheduler.cooldowns.delete(role);

  if (isIntervalOver) {
    scheduler.renewedMs = clockMs;
    scheduler.searchesLeft = spareSearches(board);
  }

  const starts = new Starts(state, board);
  const { end, unfit } = runRounds(state, board, starts, moment);
  starts.finish();
  withhold(state, board);

  if (end === 'complete') scheduler.launches.clear();
  scheduler.passedMs = clockMs;
  scheduler.isStale = end !== 'complete' || starts.isAnyLeft;
  return { offers: starts.offers, end, unfit: end === 'complete' ? unfit : withEarlier(board, unfit, scheduler.unfit) };
}

/** A pass that ends early has not reached all lanes. For the others, the result of the pass before still stands. */
function withEarlier({ lanes }: Board, unfit: readonly Lane[], earlier: readonly Lane[]): Lane[] {
  return [...new Set([...unfit, ...earlier.filter((lane) => lanes.get(lane.key) === lane)])];
}

function runRounds(state: AllocatorState, board: Board, starts: Starts, moment: Moment): Omit<PassResult, 'offers'> {
  const closed = keepRecoveredPromises(state, board);
  for (;;) {
    reviseClaims(state, board);
    const { end, unfit } = new Round(state, board, starts, moment).run(closed);
    starts.book();
    if (end !== 'reopened') return { end, unfit };

    for (const claim of board.claims) if (claim.parts.length === 0) board.unchosen.add(claim);
  }
}
