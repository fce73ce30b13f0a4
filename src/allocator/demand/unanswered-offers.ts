/**
 * Offers that a framework has not answered when it states a new demand. It may not have seen them, so it still counts
 * their tasks as waiting, and they must not be offered twice.
 */
import type { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import { countTasks, isPlanned } from './demand.js';
import type { PlannedOffer, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';

/** The resources of an offer. */
export interface OfferedResources {
  readonly agentId: string;
  readonly resources: Resources;
  readonly planned?: PlannedOffer | undefined;
}

/** Subtracts the tasks that fit into the offers from the wanted tasks. A gang counts only if all its tasks fit. */
export function countUnanswered(
  { agents }: AllocatorState,
  demand: readonly RequestRecord[],
  offers: readonly OfferedResources[],
): void {
  if (demand.length === 0) return;
  for (const { agentId, resources, planned } of offers) {
    const agent = agents.get(agentId);
    if (agent === undefined) continue;
    const left = amountsFor(resources);
    for (const request of demand) {
      if (planned === undefined ? isPlanned(request) : planned.serial !== request.identity?.serial) continue;
      const tasks = request.excludes?.(agent) === true ? 0 : countTasks(request, left, request.wanted);
      if (tasks === 0) continue;
      for (const [name, amount] of request.resources) left.set(name, left.get(name)! - tasks * amount);
      request.wanted -= tasks;
    }
  }
  for (const request of demand) if (request.gang === true && request.wanted > 0) request.wanted = request.count;
}
