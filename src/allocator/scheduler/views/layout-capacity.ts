/**
 * Checks whether an idle cluster could run a request with per-agent requirements, such as 4 whole agents. The check
 * does not need the scheduler's cache, so it can run as soon as a job is submitted.
 */
import { containsQuantities, type Quantities, quantitiesFromRecord } from '../../../resources/quantities.js';
import { amountsFor } from '../../../resources/task-resources.js';
import { countTasks } from '../../demand/demand.js';
import { attributeValue } from '../../filters/exclusion-masks.js';
import type { RequestRecord } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import type { LayoutFields } from '../requests/records.js';

export interface LayoutCapacity {
  /**
   * The number of agents that could run a task. If the gang must stay within one group of agents, such as a rack,
   * `agents` and `capacity` count only the best group.
   */
  readonly agents: number;
  /** How many tasks fit in total on the largest suitable agents, using at most `maxAgents` agents. */
  readonly capacity: number;
  /** The minimum that all tasks together would take, given their per-agent requirements; null if they do not fit. */
  readonly least: Quantities | null;
}

interface Candidate {
  readonly place: string;
  readonly amounts: Quantities;
  readonly tasks: number;
}

export function capacityForLayout(
  { agents }: AllocatorState,
  role: string,
  request: RequestRecord,
  layout: LayoutFields,
): LayoutCapacity {
  const { count, near } = request;
  const { minAgents = count, maxAgents = Infinity } = layout;
  const perAgent = quantitiesFromRecord(layout.perAgent ?? {});

  const candidates = [...agents.values()].flatMap((agent): Candidate[] => {
    const place = near === undefined ? '' : attributeValue(agent, near);
    if (place === null || request.excludes?.(agent) === true) return [];

    const amounts = amountsFor(agent.total.allocatableTo(role));
    const tasks = countTasks(request, amounts, layout.minAgents === undefined ? 1 : count);
    return tasks > 0 && containsQuantities(amounts, perAgent) ? [{ place, amounts, tasks }] : [];
  });

  let best: LayoutCapacity = { agents: 0, capacity: 0, least: null };
  for (const group of Map.groupBy(candidates, ({ place }) => place).values()) {
    const largest = group.toSorted((a, b) => b.tasks - a.tasks).slice(0, maxAgents);
    const capacity = largest.reduce((sum, { tasks }) => sum + tasks, 0);
    if (capacity >= count && group.length >= minAgents) {
      return { agents: group.length, capacity, least: leastOn(group, request, layout) };
    }
    if (capacity > best.capacity) best = { agents: group.length, capacity, least: null };
  }
  return best;
}

function leastOn(
  candidates: readonly Candidate[],
  { resources, count }: RequestRecord,
  layout: LayoutFields,
): Quantities {
  const { whole = [], minAgents = count } = layout;
  const least = new Map([...resources].map(([name, amount]) => [name, count * amount]));
  const raise = (name: string, amount: number): void => void least.set(name, Math.max(least.get(name) ?? 0, amount));

  for (const [name, amount] of quantitiesFromRecord(layout.perAgent ?? {})) raise(name, minAgents * amount);
  for (const name of whole) {
    const smallest = candidates.map(({ amounts }) => amounts.get(name) ?? 0).sort((a, b) => a - b);
    raise(
      name,
      smallest.slice(0, minAgents).reduce((sum, amount) => sum + amount, 0),
    );
  }
  return least;
}
