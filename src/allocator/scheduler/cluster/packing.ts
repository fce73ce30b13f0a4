/** Which agents a gang takes of those that have room for some of its tasks. */
import { sortedNaturally } from '../../../base/natural-order.js';
import { spreadOver } from '../../../base/spread-over.js';
import type { Placement, Shape } from '../model.js';

/** Whether it matters how many agents the tasks of a start use. */
export function countsAgents({ layout, together }: Shape): boolean {
  const agents = layout?.agents ?? null;
  return agents !== null && (agents.min > 1 || agents.max < together);
}

/** The first rooms that are enough for the shape; null if there are too few, or it would need too many of them. */
export function packFirst({ layout, together }: Shape, rooms: readonly Placement[]): Placement[] | null {
  const { min = 1, max = Infinity } = layout?.agents ?? {};
  let count = 0;
  let sum = 0;
  while (count < rooms.length && (sum < together || count < min)) sum += rooms[count++]!.tasks;
  if (sum < together || count < min || count > max) return null;

  // The job divides its tasks in the same way among the agents that it gets.
  const chosen = sortedNaturally(rooms.slice(0, count), ({ row }) => row.hostname);
  const limits = chosen.map(({ tasks }) => tasks);
  return spreadOver(together, limits).map((tasks, at) => ({ row: chosen[at]!.row, tasks }));
}

/**
 * Tasks with a layout take as few agents as they may: the first ones with room for an equal part, or else those with the
 * most room. It finds agents whenever some are enough. REQUIRES: each room has a task.
 */
export function pack(shape: Shape, rooms: readonly Placement[]): Placement[] | null {
  const part = Math.ceil(shape.together / (shape.layout?.agents?.min ?? 1));
  const roomy = rooms.filter(({ tasks }) => tasks >= part);
  const largestFirst = (): Placement[] => rooms.toSorted((a, b) => b.tasks - a.tasks);

  return packFirst(shape, roomy) ?? packFirst(shape, largestFirst());
}
