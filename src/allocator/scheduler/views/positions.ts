/** The order of the queue, for lists. It is the order of a pass in which every request fits. */
import type { AllocatorState } from '../../state.js';
import { claimOf } from '../claims/claims.js';
import type { Entry, UserQueue } from '../model.js';
import { shareOfStart } from '../pass/shares.js';
import { Turns } from '../pass/turns.js';
import { firstOfQueue } from './estimates.js';

/** A request with a claim keeps it against later ones of its user that the order prefers, so it is listed first. */
function inOrder(queue: UserQueue): Entry[] {
  const entries = firstOfQueue(queue, Infinity);
  return [...entries.filter((one) => claimOf(one) !== null), ...entries.filter((one) => claimOf(one) === null)];
}

/** The position of each request that waited in the last pass, from 1. */
export function positionsOf(state: AllocatorState): Map<Entry, number> {
  const { board } = state.scheduler;
  const positions = new Map<Entry, number>();
  if (board === null) return positions;

  const lists = new Map<UserQueue, Entry[]>();
  const turns = new Turns(state, board, ({ queue, at }) => {
    if (!lists.has(queue)) lists.set(queue, inOrder(queue));
    return lists.get(queue)![at] ?? null;
  });

  for (let turn = turns.next(); turn !== null; turn = turns.next()) {
    const { entry, cursor } = turn;
    const { kinds, amounts } = entry.shape;
    positions.set(entry, positions.size + 1);

    if (kinds !== null) {
      const all = amounts.map((amount) => entry.left * amount);
      turns.charge(entry.shape, entry.left * shareOfStart(state, board, entry, amounts), all);
    }
    cursor.at++;
  }
  return positions;
}
