/** Changes a client's demand: replaces it, or corrects its wanted tasks. */
import { releaseMask } from '../filters/exclusion-masks.js';
import { sendDemand, setDeclined } from './demand.js';
import { refreshGang } from './gangs.js';
import type { Client, RequestRecord } from '../model.js';
import { assignIdentities } from '../scheduler/requests/identities.js';
import { dropQueue } from '../scheduler/requests/changes.js';
import type { AllocatorState } from '../state.js';

/** Replaces the demand of a client. Null means that the client states no demand. */
export function replaceDemand(state: AllocatorState, client: Client, demand: readonly RequestRecord[] | null): void {
  const before = client.demand;
  dropQueue(state, client);
  if (before === null && demand === null) return;
  assignIdentities(state, client, demand ?? []);
  if (demand?.some(({ identity }) => identity !== undefined) === true) state.scheduler.clients.add(client);
  client.demand = demand;
  client.offered = null;
  if (demand === null) setDeclined(state, client, false);
  state.clients.refresh(client);
  refreshGang(state, client);
  sendDemand(state, client);
  // Release the old masks only after the new requests have theirs, so that unchanged constraints keep their mask.
  for (const request of before ?? []) releaseMask(state, request);
  if (demand !== null) state.windows.close(client, state.program);
}

/** The tasks of a request that would be wanted if no offer were open. */
export function mostWanted({ gang }: Client, request: RequestRecord): number {
  const held = gang?.request === request ? gang.heldTasks : 0;
  return request.count + request.spare - request.launched - held;
}

/** The wanted tasks of a request, less its surplus. */
export function balanceOf({ wanted, surplus }: RequestRecord): number {
  return wanted - surplus;
}

/**
 * Adds to the wanted tasks of each request. What would make them negative is kept as its surplus. Returns whether any
 * change is positive. REQUIRES: the client states a demand.
 */
export function changeWanted(state: AllocatorState, client: Client, changes: readonly number[]): boolean {
  if (changes.every((change) => change === 0)) return false;

  client.demand!.forEach((request, index) => {
    const balance = Math.min(balanceOf(request) + changes[index]!, mostWanted(client, request));
    request.wanted = Math.max(0, balance);
    request.surplus = Math.max(0, -balance);
  });
  refreshGang(state, client);
  sendDemand(state, client);
  return changes.some((change) => change > 0);
}
