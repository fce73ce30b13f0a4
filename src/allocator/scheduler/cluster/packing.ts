/** Chooses the agents for a gang that has a layout, given how many of the gang's tasks fit on each agent. */
import { sortedNaturally } from '../../../base/natural-order.js';
import { spreadOver } from '../../../base/spread-over.js';
import type { Placement, Shape } from '../model.js';

/** Whether the layout restricts the number of agents that the gang spans. */
export function countsAgents({ layout, gangSize }: Shape): boolean {
  const agents = layout?.agents ?? null;
  return agents !== null && (agents.min > 1 || agents.max < gangSize);
}

/**
 * Spreads the gang over the first agents in `candidates`, using as few as possible. Returns null if the gang does not
 * fit, or if the layout does not allow that number of agents.
 */
export function packFirst({ layout, gangSize }: Shape, candidates: readonly Placement[]): Placement[] | null {
  const { min = 1, max = Infinity } = layout?.agents ?? {};
  let count = 0;
  let sum = 0;
  while (count < candidates.length && (sum < gangSize || count < min)) sum += candidates[count++]!.tasks;
  if (sum < gangSize || count < min || count > max) return null;

  // This must match how the job controller later distributes the tasks over the offered agents.
  const chosen = sortedNaturally(candidates.slice(0, count), ({ host }) => host.hostname);
  const limits = chosen.map(({ tasks }) => tasks);
  return spreadOver(gangSize, limits).map((tasks, at) => ({ host: chosen[at]!.host, tasks }));
}

/**
 * Places a gang on as few agents as its layout allows; null if no placement exists. It first tries only the agents that
 * are large enough for an even split: with 8 tasks and a minimum of 2 agents, those that fit 4 tasks. If that fails, it
 * tries all agents, largest first. REQUIRES: at least one task fits on each agent in `candidates`.
 */
export function pack(shape: Shape, candidates: readonly Placement[]): Placement[] | null {
  const part = Math.ceil(shape.gangSize / (shape.layout?.agents?.min ?? 1));
  const largeEnough = candidates.filter(({ tasks }) => tasks >= part);
  const largestFirst = (): Placement[] => candidates.toSorted((a, b) => b.tasks - a.tasks);

  return packFirst(shape, largeEnough) ?? packFirst(shape, largestFirst());
}
