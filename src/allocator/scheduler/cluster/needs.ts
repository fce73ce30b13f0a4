/**
 * Computes the resources that a request's tasks take on one agent. Usually that is the task size times the number of
 * tasks. A request's `layout` can also set a minimum per agent, up to the whole agent.
 */
import type { SchedulerCache, Host, Shape } from '../model.js';
import { sectionsFor, sumOf } from './sections.js';

/**
 * The minimum amount of one resource that a request takes on this agent, regardless of the number of tasks. For
 * exclusive use, the minimum is the agent's total minus the amount used by services. `at` is the resource's index in
 * `shape.kinds`. REQUIRES: `shape.layout` is set.
 */
function minimumOn(cache: SchedulerCache, shape: Shape, host: Host, at: number): number {
  const least = shape.least[at]!;
  if (!shape.layout!.isWhole[at]!) return least;

  const kind = shape.kinds![at]!;
  return Math.max(least, sumOf(host.total, sectionsFor(cache, shape, host), kind) - host.services[kind]!);
}

/** The amount of one resource that the tasks take on the agent. `at` is the resource's index in `shape.kinds`. */
export function needOn(cache: SchedulerCache, shape: Shape, host: Host, at: number, tasks: number): number {
  const ofTasks = tasks * shape.amounts[at]!;
  return shape.layout === null || tasks === 0 ? ofTasks : Math.max(ofTasks, minimumOn(cache, shape, host, at));
}

/** The inverse of `needOn`: how many tasks fit into `amount`. The result may be fractional. */
export function tasksWith(cache: SchedulerCache, shape: Shape, host: Host, at: number, amount: number): number {
  const each = shape.amounts[at]!;
  if (shape.layout === null) return amount / each;

  const minimum = minimumOn(cache, shape, host, at);
  if (minimum > 0 && amount < minimum) return amount / minimum;

  // This layout gives each task its own agent.
  if (shape.layout.agents === null) return 1;
  return each === 0 ? shape.gangSize : amount / each;
}
