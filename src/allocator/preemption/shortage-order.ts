/** Computes the order in which a scheduler pass would start the tasks of shortages, if all of them fitted. */
import type { UserQueue } from '../scheduler/model.js';
import { isBefore } from '../scheduler/order.js';
import { dominantShare } from '../scheduler/pass/shares.js';
import { FairQueue } from '../scheduler/pass/fair-queue.js';
import type { AllocatorState } from '../state.js';
import { openStated, recordsOf, type Shortage, wantedOf } from './shortages.js';

/** Consecutive tasks of one shortage in that order. A gang is never split between portions. */
export interface Portion {
  readonly shortage: Shortage;
  tasks: number;
}

interface WaitingPortion extends Portion {
  readonly sinceMs: number;
  readonly serial: number;
}

/**
 * Each portion costs a search for victims, so users alternate task by task only at first. A portion has one task, plus
 * this fraction of the tasks that its user already has in the order.
 */
const PORTION_GROWTH = 1 / 8;

function append<T extends Portion>(portions: T[], next: T): void {
  const last = portions.at(-1);
  if (last?.shortage === next.shortage) last.tasks += next.tasks;
  else portions.push(next);
}

/** The portions of one user and tier. */
function portionsOf({ client, user }: UserQueue, shortages: readonly Shortage[], byMs: number): WaitingPortion[] {
  if (user === null) {
    const open = new Set(openStated(client));
    return shortages.map((shortage) => {
      const records = [...recordsOf(shortage, byMs)].filter((record) => open.has(record));
      const tasks = records.reduce((sum, record) => sum + wantedOf(client, record), 0);
      return { shortage, tasks, sinceMs: shortage.record.identity?.sinceMs ?? byMs, serial: client.index };
    });
  }

  const byClass = new Map(shortages.map((shortage) => [shortage.taskClass!, shortage]));
  const entries = [...byClass.keys()].flatMap((taskClass) => taskClass.entries);
  entries.sort((a, b) => (isBefore(a, b) ? -1 : 1));

  const portions: WaitingPortion[] = [];
  for (const { taskClass, record, sinceMs, serial } of entries) {
    if (record.wanted === 0 || sinceMs > byMs) continue;
    append(portions, { shortage: byClass.get(taskClass!)!, tasks: record.wanted, sinceMs, serial });
  }
  return portions;
}

/** Orders the tasks of shortages by fair share. Jobs that were submitted after `byMs` are left out. */
export function inOrder(state: AllocatorState, shortages: readonly Shortage[], byMs: number): Portion[] {
  const byQueue = Map.groupBy(shortages, ({ queue }) => queue);
  const waiting = new Map([...byQueue].map(([queue, own]) => [queue, portionsOf(queue, own, byMs)]));
  const byRole = Map.groupBy([...byQueue.keys()], ({ client }) => client.role);
  const queuesOf = new Map([...byRole].map(([role, queues]) => [role, new Set(queues)]));

  const fairQueue = new FairQueue(state, { queuesOf }, ({ queue, at }) => waiting.get(queue)![at] ?? null);
  const served = new Map<UserQueue, number>();
  const ordered: Portion[] = [];
  for (let attempt = fairQueue.next(); attempt !== null; attempt = fairQueue.next()) {
    const { cursor, entry: portion } = attempt;
    const { shortage } = portion;
    const { gang, wanted, resources } = shortage.request;
    const before = served.get(cursor.queue) ?? 0;
    const tasks = Math.min(portion.tasks, gang === true ? wanted : 1 + Math.floor(before * PORTION_GROWTH));

    append(ordered, { shortage, tasks });
    served.set(cursor.queue, before + tasks);
    fairQueue.charge({ isService: shortage.taskClass?.isService ?? false }, tasks * dominantShare(state, resources));

    portion.tasks -= tasks;
    if (portion.tasks === 0) cursor.at++;
  }
  return ordered;
}
