/** Changes a client's demand, when the client states a new one or returns an offer unused. */
import type { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import { releaseRequestMask } from '../filters/exclusion-masks.js';
import { countTasks, isPlanned, sendDemand, setDeclined } from './demand.js';
import { refreshGang } from './gangs.js';
import type { Client, PlannedOffer, RequestRecord } from '../model.js';
import { assignIdentities } from '../scheduler/requests/identities.js';
import { countOffer, dropQueue } from '../scheduler/requests/changes.js';
import type { AllocatorState } from '../state.js';

/** Replaces the demand of a client. Null means that the client states no demand. */
export function replaceDemand(state: AllocatorState, client: Client, demand: readonly RequestRecord[] | null): void {
  const before = client.demand;
  dropQueue(state, client);
  if (before === null && demand === null) return;
  assignIdentities(state, client, demand ?? []);
  if (demand?.some(({ identity }) => identity !== undefined) === true) state.scheduler.clients.add(client);
  client.demand = demand;
  if (demand === null) setDeclined(state, client, false);
  state.clients.refresh(client);
  refreshGang(state, client);
  sendDemand(state, client);
  // Release the old masks only after the new requests have theirs, so that unchanged constraints keep their mask.
  for (const request of before ?? []) releaseRequestMask(state, request);
  if (demand !== null) state.windows.close(client, state.program);
}

/**
 * Returns the requests that an offer may have been made for. An offer without `planned` matches the unplanned requests,
 * or all requests if the client has only planned ones.
 */
function requestsFor(demand: readonly RequestRecord[], planned: PlannedOffer | undefined): readonly RequestRecord[] {
  if (planned !== undefined) return demand.filter(({ identity }) => identity?.serial === planned.serial);
  return demand.some(isPlanned) && !demand.every(isPlanned) ? demand.filter((one) => !isPlanned(one)) : demand;
}

/**
 * Handles resources of an offer that came back unused: the tasks that fit into them count as wanted again. The agent
 * may have been removed. A planned offer affects only the request that it was made for.
 */
export function wantAgain(
  state: AllocatorState,
  client: Client,
  agentId: string,
  resources: Resources,
  planned: PlannedOffer | undefined,
): void {
  if (client.demand === null) return;
  const agent = state.agents.get(agentId);
  const left = amountsFor(resources);
  const queued = planned && state.scheduler.queues.byClient.get(client)?.bySerial.get(planned.serial);
  if (queued !== undefined) {
    countOffer(state, queued, agentId, -countTasks(queued, left, queued.offered.get(agentId) ?? 0));
    return;
  }
  let any = false;
  for (const request of requestsFor(client.demand, planned)) {
    const heldBack = client.gang?.request === request ? client.gang.heldTasks : 0;
    const offered = request.count - request.wanted - heldBack;
    if (offered === 0 || (agent !== undefined && request.excludes?.(agent) === true)) continue;
    const tasks = countTasks(request, left, offered);
    if (tasks === 0) continue;
    for (const [name, amount] of request.resources) left.set(name, left.get(name)! - tasks * amount);
    request.wanted += tasks;
    any = true;
  }
  if (!any) return;
  if (!client.demand.every(isPlanned)) setDeclined(state, client, true);
  refreshGang(state, client);
  sendDemand(state, client);
}
