/**
 * Computes the queue positions that `mete jobs --queue` shows: the order in which the waiting requests would start if
 * there were room for all of them.
 */
import type { AllocatorState } from '../../state.js';
import { claimOf } from '../claims/claims.js';
import type { Entry, UserQueue } from '../model.js';
import { shareOfStart } from '../pass/shares.js';
import { FairQueue } from '../pass/fair-queue.js';
import { firstOfQueue } from './estimates.js';

/** A user's requests in scheduling order. Requests with a claim are listed first, since they cannot be overtaken. */
function inOrder(queue: UserQueue): Entry[] {
  const entries = firstOfQueue(queue, Infinity);
  return [...entries.filter((one) => claimOf(one) !== null), ...entries.filter((one) => claimOf(one) === null)];
}

/** The 1-based queue position of each request that was waiting in the scheduler's last pass. */
export function positionsOf(state: AllocatorState): Map<Entry, number> {
  const { cache } = state.scheduler;
  const positions = new Map<Entry, number>();
  if (cache === null) return positions;

  const lists = new Map<UserQueue, Entry[]>();
  const fairQueue = new FairQueue(state, cache, ({ queue, at }) => {
    if (!lists.has(queue)) lists.set(queue, inOrder(queue));
    return lists.get(queue)![at] ?? null;
  });

  for (let attempt = fairQueue.next(); attempt !== null; attempt = fairQueue.next()) {
    const { entry, cursor } = attempt;
    const { kinds, amounts } = entry.shape;
    positions.set(entry, positions.size + 1);

    if (kinds !== null) {
      const all = amounts.map((amount) => entry.left * amount);
      fairQueue.charge(entry.shape, entry.left * shareOfStart(state, cache, entry, amounts), all);
    }
    cursor.at++;
  }
  return positions;
}
