/**
 * What tasks take of an agent. Most take their amounts, times their number. With a layout they take at least a minimum,
 * which for a whole agent depends on the row.
 */
import type { Board, Row, Shape } from '../model.js';
import { poolsFor, sumOf } from './pools.js';

/** The least that tasks take on an agent of the kind at this position among those of their shape. */
function minimumOn(board: Board, shape: Shape, row: Row, at: number): number {
  const least = shape.least[at]!;
  if (!shape.layout!.isWhole[at]!) return least;

  const kind = shape.kinds![at]!;
  return Math.max(least, sumOf(row.total, poolsFor(board, shape, row), kind) - row.services[kind]!);
}

/** What so many tasks take on an agent of the kind at this position among those of their shape. */
export function needOn(board: Board, shape: Shape, row: Row, at: number, tasks: number): number {
  const ofTasks = tasks * shape.amounts[at]!;
  return shape.layout === null || tasks === 0 ? ofTasks : Math.max(ofTasks, minimumOn(board, shape, row, at));
}

/** The reverse of `needOn`: for how many tasks an amount is enough. It is not rounded. */
export function tasksWith(board: Board, shape: Shape, row: Row, at: number, amount: number): number {
  const each = shape.amounts[at]!;
  if (shape.layout === null) return amount / each;

  const minimum = minimumOn(board, shape, row, at);
  if (minimum > 0 && amount < minimum) return amount / minimum;

  // Unless the tasks share agents, the minimum is that of one task.
  if (shape.layout.agents === null) return 1;
  return each === 0 ? shape.together : amount / each;
}
