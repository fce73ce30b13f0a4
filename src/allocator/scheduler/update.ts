/** Brings the scheduler's cache up to date before a pass. It reads only what has changed since the last pass. */
import { isPlanned } from '../demand/demand.js';
import type { Client } from '../model.js';
import type { AllocatorState } from '../state.js';
import { updateKept } from './claims/claims.js';
import { restoreClaims, saveClaims } from './claims/saved-claims.js';
import { assignFamilies, updateUsesFamilies } from './cluster/families.js';
import { capacityOn } from './cluster/filters.js';
import { readQuotas } from './cluster/quotas.js';
import { rankHosts } from './cluster/ranks.js';
import { addHost, readHost, removeHost } from './cluster/hosts.js';
import type { SchedulerCache, Host } from './model.js';
import { putEntry, removeEntry, reviewClass, statedRequests } from './requests/entries.js';
import { keepsPlace, type QueuedRecord } from './requests/records.js';

/** The resources that every task needs. */
const COMMON_RESOURCES = ['cpus', 'mem'];

/** How long the cache is kept once no request waits. A job that arrives in this time needs no rebuild of the cache. */
const KEEP_MS = 60_000;

/** Updates the cache, or builds it, and returns it. Returns null if no request has waited recently. */
export function updateCache(state: AllocatorState): SchedulerCache | null {
  const { scheduler, encoding, settings, clockMs } = state;
  const clients = takeClients(state);
  const records = takeRecords(state);
  const isWaiting = scheduler.queues.waiting.size > 0 || clients.some((client) => statedRequests(client).length > 0);

  if (scheduler.cache?.entries.size === 0 && !isWaiting && clockMs - (scheduler.passedMs ?? 0) > KEEP_MS)
    scheduler.cache = null;

  const names = scheduler.cache?.names ?? [];
  const hasSameKinds =
    names.length === encoding.kindCount && names.every((name) => encoding.kindIfKnown(name) !== undefined);
  if (scheduler.cache !== null && !(hasSameKinds && settings.incremental)) {
    scheduler.savedClaims = saveClaims(state);
    scheduler.cache = newCache(state);
  } else if (scheduler.cache !== null) applyChanges(state, scheduler.cache, clients, records);
  else if (isWaiting) scheduler.cache = newCache(state);

  for (const host of scheduler.cache?.staleKept ?? []) updateKept(scheduler.cache!, host);
  scheduler.cache?.staleKept.clear();
  if (scheduler.cache !== null) updateUsesFamilies(scheduler.cache);

  scheduler.savedClaims = [];
  scheduler.changedAgents.clear();
  scheduler.isOutdated = false;
  return scheduler.cache;
}

/**
 * Returns the clients in `changedClients`, and empties that set. A client that has both waiting requests and offer
 * filters is put back, so that every pass reads it again: the scheduler is not notified when a filter expires.
 */
function takeClients(state: AllocatorState): Client[] {
  const { scheduler } = state;
  const clients = [...scheduler.changedClients];
  scheduler.changedClients.clear();

  for (const client of clients) {
    const isTimed = client.demand?.some(isPlanned) ?? false;
    if (isTimed && client.demand!.every(isPlanned)) scheduler.onlyPlanned.add(client);
    else scheduler.onlyPlanned.delete(client);

    if (!isTimed && !scheduler.queues.byClient.has(client)) scheduler.clients.delete(client);
    if (statedRequests(client).length > 0 && state.clients.mayHaveFilters(client)) scheduler.changedClients.add(client);
  }
  return clients;
}

/**
 * Returns the queued requests that have changed, and clears their change marks. If a framework was activated or
 * deactivated, or has new capabilities, all its requests count as changed.
 */
function takeRecords({ scheduler: { queues } }: AllocatorState): QueuedRecord[] {
  for (const [{ role, framework }, queue] of queues.byClient) {
    const isActive = role.frameworks.isActive(framework.id);
    if (isActive === queue.isActive && framework.capabilities === queue.capabilities) continue;

    queue.isActive = isActive;
    queue.capabilities = framework.capabilities;
    for (const record of queue.byId.values()) queues.changed.add(record);
  }

  const records = [...queues.changed];
  queues.changed.clear();
  for (const record of records) {
    const isActive = queues.byClient.get(record.client)?.isActive === true;
    if (isActive && (record.wanted > 0 || keepsPlace(record))) queues.waiting.add(record);
    else queues.waiting.delete(record);

    if (isActive && keepsPlace(record)) queues.keepers.add(record);
    else queues.keepers.delete(record);
  }
  return records;
}

function newCache(state: AllocatorState): SchedulerCache {
  const { scheduler, agents, encoding } = state;
  const names = encoding.kindNames();
  const cache: SchedulerCache = {
    names,
    isSpecial: names.map((name) => !COMMON_RESOURCES.includes(name)),
    hosts: [],
    hostOf: new Map(),
    reservedHosts: 0,
    total: names.map(() => 0),
    free: names.map(() => 0),
    reservedTotal: names.map(() => 0),
    reservedFree: names.map(() => 0),
    families: [],
    usesFamilies: false,
    quotas: new Map(),
    entries: new Map(),
    stated: new Map(),
    classes: new Map(),
    claimGroups: new Map(),
    queues: new Map(),
    queuesOf: new Map(),
    claims: new Set(),
    unassigned: new Set(),
    opened: new Set(),
    staleKept: new Set(),
    staleWithheld: new Set(),
    scan: 1,
    estimates: null,
  };

  readQuotas(state, cache);
  for (const agent of agents.values()) readHost(state, cache, addHost(cache, agent));
  rankHosts(cache);
  assignFamilies(cache);
  for (const index of scheduler.withheld.keys()) cache.staleWithheld.add(cache.hostOf.get(index)!);

  for (const client of scheduler.clients) updateStated(state, cache, client);
  for (const record of scheduler.queues.waiting) putEntry(state, cache, record.client, record);
  restoreClaims(state, cache, scheduler.savedClaims);
  return cache;
}

function applyChanges(state: AllocatorState, cache: SchedulerCache, clients: Client[], records: QueuedRecord[]): void {
  const { scheduler } = state;
  if (scheduler.isOutdated && readQuotas(state, cache))
    for (const index of cache.hostOf.keys()) scheduler.changedAgents.add(index);

  const { reshaped, changedIds } = updateHosts(state, cache);
  if (changedIds.size > 0) {
    rankHosts(cache);
    assignFamilies(cache);
  }
  for (const client of clients) updateStated(state, cache, client);

  // Some requests keep the resources of their ended tasks for reuse (`keepers`). Refresh such a request, even if it has
  // not changed itself, when an agent on which it keeps resources was added, removed or reconfigured.
  const keepers =
    changedIds.size === 0
      ? []
      : [...scheduler.queues.keepers].filter(({ queued }) =>
          [...queued.keptOn, ...queued.endedOn].some((id) => changedIds.has(id)),
        );
  for (const record of new Set([...records, ...keepers])) {
    if (scheduler.queues.waiting.has(record)) putEntry(state, cache, record.client, record);
    else removeEntry(cache, record.identity.serial);
  }

  if (reshaped.length > 0 || scheduler.isOutdated) reviewClasses(state, cache, reshaped);
  openAfterMaintenance(state, cache);
}

/**
 * Reads the changed agents into the cache. In the result, `changedIds` has the ids of the agents that were added,
 * removed or reconfigured. `reshaped` has the hosts of the same agents, plus those where a service has started or
 * ended. A service holds its resources indefinitely, so it too changes what could ever fit on its agent.
 */
function updateHosts(state: AllocatorState, cache: SchedulerCache): { reshaped: Host[]; changedIds: Set<string> } {
  const { agents, scheduler } = state;
  const reshaped: Host[] = [];
  const changedIds = new Set<string>();

  for (const index of scheduler.changedAgents) {
    const agent = agents.get(agents.ids[index]!);
    const known = cache.hostOf.get(index);
    if (known !== undefined && known.agent !== agent) {
      removeHost(cache, known);
      reshaped.push(known);
      changedIds.add(known.agent.id);
    }
    if (agent === undefined) continue;

    const host = cache.hostOf.get(index) ?? addHost(cache, agent);
    const change = readHost(state, cache, host);
    if (change !== 'amounts') reshaped.push(host);
    if (change === 'agent') changedIds.add(agent.id);
    if (host.parts.length === 0) continue;

    cache.opened.add(host);
    cache.staleKept.add(host);
  }
  return { reshaped, changedIds };
}

function updateStated(state: AllocatorState, cache: SchedulerCache, client: Client): void {
  const requests = statedRequests(client);
  const serials = new Set(requests.map(({ identity }) => identity!.serial));
  for (const { serial } of cache.stated.get(client) ?? []) if (!serials.has(serial)) removeEntry(cache, serial);

  const entries = requests.map((request) => putEntry(state, cache, client, request));
  if (entries.length > 0) cache.stated.set(client, entries);
  else cache.stated.delete(client);
}

function reviewClasses(state: AllocatorState, cache: SchedulerCache, reshaped: readonly Host[]): void {
  for (const taskClass of cache.classes.values()) {
    if (state.scheduler.isOutdated || taskClass.mayAvoid) reviewClass(state, cache, taskClass);
    else if (taskClass.hasCapacity !== false || reshaped.some((host) => capacityOn(cache, taskClass, host) > 0))
      taskClass.hasCapacity = null;
  }
}

function openAfterMaintenance({ inMaintenance, scheduler, clockMs }: AllocatorState, cache: SchedulerCache): void {
  for (const { index, maintenance } of inMaintenance) {
    const { startMs, durationMs = Infinity } = maintenance!.unavailability;
    const endMs = startMs + durationMs;
    if (endMs <= clockMs && endMs > (scheduler.passedMs ?? 0)) cache.opened.add(cache.hostOf.get(index)!);
  }
}
