/**
 * Offers that a framework has not answered when it states a new demand. It may not have seen them, so it still counts
 * their tasks as waiting, and they must not be offered twice.
 */
import { type OfferedResources, offeredTasksOf } from './new-offers.js';
import { TaskSizes } from './task-sizes.js';
import type { Client, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';

/**
 * Subtracts the tasks that fit into the offers from the wanted tasks, and returns them by offer and request. A gang
 * counts only if all its tasks fit.
 */
export function countUnanswered(
  { agents }: AllocatorState,
  demand: readonly RequestRecord[],
  offers: readonly OfferedResources[],
): number[][] {
  if (demand.length === 0 || offers.length === 0) return [];

  const sizes = new TaskSizes(demand);
  const cuts = offers.map(({ agentId, resources, planned }) => {
    const agent = agents.get(agentId);
    const tasks = sizes.take(resources, agent, ({ identity, wanted }) => {
      return agent !== undefined && identity?.serial === planned?.serial ? wanted : 0;
    });
    demand.forEach((request, index) => (request.wanted -= tasks[index]!));
    return tasks;
  });

  demand.forEach((request, index) => {
    if (request.gang !== true || request.wanted === 0) return;
    request.wanted = request.count;
    for (const tasks of cuts) tasks[index] = 0;
  });
  return cuts;
}

/** Records the result of `countUnanswered`, once the client has the new demand. */
export function noteUnanswered(
  state: AllocatorState,
  client: Client,
  offers: readonly OfferedResources[],
  cuts: readonly number[][],
): void {
  cuts.forEach((tasks, at) => {
    const { agentId, resources, planned } = offers[at]!;
    offeredTasksOf(state, client).add(agentId, resources, tasks, planned?.serial);
  });
}
