/** Records new offers in the `OfferedTasks` of their client. */
import type { Resources } from '../../resources/resources.js';
import type { Client, PlannedOffer, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';
import { OfferedTasks } from './offered-tasks.js';

/** The resources of an offer. */
export interface OfferedResources {
  readonly agentId: string;
  readonly resources: Resources;
  readonly planned?: PlannedOffer | undefined;
}

/** REQUIRES: the client states a demand. */
export function offeredTasksOf(state: AllocatorState, client: Client): OfferedTasks<RequestRecord> {
  return (client.offered ??= new OfferedTasks(client.demand!, state.agents, state.reportsLaunches));
}

/** Records an offer for tasks of one request. */
export function noteOfferFor(
  state: AllocatorState,
  client: Client,
  request: RequestRecord,
  { agentId, resources, planned }: OfferedResources,
  count: number,
): void {
  const tasks = client.demand!.map((one) => (one === request ? count : 0));
  offeredTasksOf(state, client).add(agentId, resources, tasks, planned?.serial);
}

/** As `noteOfferFor`, for tasks that still count as wanted. */
export function countOfferFor(
  state: AllocatorState,
  client: Client,
  request: RequestRecord,
  offer: OfferedResources,
  count: number,
): void {
  request.wanted -= count;
  noteOfferFor(state, client, request, offer, count);
}
