/** Records new offers in the `OfferedTasks` of their client. */
import { Resources } from '../../resources/resources.js';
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
  return (client.offered ??= newOfferedTasks(state, client.demand!));
}

function newOfferedTasks(state: AllocatorState, demand: readonly RequestRecord[]): OfferedTasks<RequestRecord> {
  const totalOf = (agentId: string): Resources => state.agents.get(agentId)?.total ?? Resources.EMPTY;
  return new OfferedTasks(demand, totalOf, state.reportsLaunches);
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
  offeredTasksOf(state, client).add(agentId, { resources }, tasks, planned?.serial);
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
