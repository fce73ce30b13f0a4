/** Copies the state of agents into the scheduler's cache. Only agents that have changed are read again. */
import { insertionPoint } from '../../../base/insertion-point.js';
import type { Quantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import type { Client } from '../../model.js';
import { barsOf, isOfferable } from '../../program/send.js';
import type { AllocatorState } from '../../state.js';
import type { SchedulerCache, QuotaUse, Host, HostEnd } from '../model.js';
import { amountAt, keyOf, sectionsIn } from './sections.js';
import { sortKeyOf } from './ranks.js';

/** Adds an empty host to the cache. `readHost` fills it. */
export function addHost(cache: SchedulerCache, agent: AgentRecord): Host {
  const none = cache.names.map(() => 0);
  const host: Host = {
    agent,
    rank: NaN,
    family: NaN,
    profile: agent,
    hostname: '',
    sortKey: '',
    maintenance: null,
    isOfferable: false,
    bars: 0,
    sections: [],
    total: none,
    services: none,
    gpus: null,
    free: none,
    ends: [],
    uses: [],
    parts: [],
  };
  cache.hostOf.set(agent.index, host);
  return host;
}

export function removeHost(cache: SchedulerCache, host: Host): void {
  addToSums(cache, host, -1);
  host.isOfferable = false;
  cache.hostOf.delete(host.agent.index);
  cache.opened.delete(host);
  cache.staleWithheld.delete(host);
}

/**
 * Which part of an agent's state has changed:
 *
 * - `agent`: its own properties, such as its total resources or maintenance window.
 * - `services`: not its properties, but the resources used by its services.
 * - `amounts`: neither of those. Its free resources and the end times of its tasks may still have changed.
 */
export type HostChange = 'amounts' | 'services' | 'agent';

export function readHost(state: AllocatorState, cache: SchedulerCache, host: Host): HostChange {
  const { agent, free: before, gpus: gpusBefore } = host;
  addToSums(cache, host, -1);

  const change = readShape(state, cache, host);
  host.free = vectorOf(cache, host, agent.available);
  host.ends = endsOf(state, cache, host);
  if (cache.quotas.size > 0 || host.uses.length > 0) host.uses = usesOf(cache, agent);
  addToSums(cache, host, 1);

  // Retry waiting requests on this agent if resources became free, or if the agent or its services changed. Even a new
  // service can make a request fit: a request for a whole agent needs everything except what services use, so it now
  // needs less.
  const isOpened = change !== 'amounts' || host.free.some((amount, at) => amount > before[at]!);
  if (isOpened || host.gpus !== gpusBefore) cache.opened.add(host);
  return change;
}

function readShape(state: AllocatorState, cache: SchedulerCache, host: Host): HostChange {
  const { agent } = host;
  const profile = state.agents.profiles[agent.index]!;
  const maintenance = agent.maintenance?.unavailability ?? null;
  const mayBeOffered = isOfferable(state, agent);
  const services = state.scheduler.queues.services.get(agent.id);

  const isSameAgent = profile === host.profile && agent.hostname === host.hostname && mayBeOffered === host.isOfferable;
  const hasSameServices = cache.names.every((name, kind) => (services?.get(name) ?? 0) === host.services[kind]);
  const gpus = state.scheduler.gpus.get(agent.index) ?? null;
  const hasSameModels = gpus === host.gpus || modelsOf(gpus) === modelsOf(host.gpus);
  host.gpus = gpus;
  if (!hasSameServices) host.services = cache.names.map((name) => services?.get(name) ?? 0);
  if (isSameAgent && hasSameModels && maintenance === host.maintenance) return hasSameServices ? 'amounts' : 'services';

  host.profile = profile;
  host.hostname = agent.hostname;
  host.maintenance = maintenance;
  host.isOfferable = mayBeOffered;
  host.bars = barsOf(state, profile);
  host.sections = sectionsIn(profile.total);
  host.total = vectorOf(cache, host, profile.total);
  host.sortKey = sortKeyOf(agent);
  return 'agent';
}

function modelsOf(gpus: Host['gpus']): string | undefined {
  return gpus?.map(({ model }) => model).join();
}

function addToSums(cache: SchedulerCache, host: Host, sign: 1 | -1): void {
  const kinds = cache.names.length;
  if (host.sections.length > 1) cache.reservedHosts += sign;

  for (let at = kinds; at < host.total.length; at++) {
    cache.reservedTotal[at % kinds]! += sign * host.total[at]!;
    cache.reservedFree[at % kinds]! += sign * host.free[at]!;
  }

  for (let kind = 0; kind < kinds; kind++) {
    cache.total[kind]! += sign * host.total[kind]!;
    cache.free[kind]! += sign * host.free[kind]!;
    for (const { quota, amounts } of host.uses) quota.used[kind]! += sign * amounts[kind]!;
  }
}

function vectorOf({ names }: SchedulerCache, { sections }: Host, resources: Resources): number[] {
  const vector: number[] = [];
  for (const section of sections) for (const name of names) vector.push(amountAt(resources, keyOf(section, name)));
  return vector;
}

function vectorOfAmounts({ names }: SchedulerCache, { sections }: Host, amounts: Quantities): number[] {
  const vector: number[] = [];
  for (const section of sections) for (const name of names) vector.push(amounts.get(keyOf(section, name)) ?? 0);
  return vector;
}

function quotaOf({ quotas }: SchedulerCache, { role }: Client): QuotaUse | null {
  return quotas.size === 0 ? null : (quotas.get(topLevelRole(role.name)) ?? null);
}

function endsOf({ scheduler }: AllocatorState, cache: SchedulerCache, host: Host): HostEnd[] {
  // If the agent's total resources were reduced below what its tasks use, a finishing task may free nothing. So ignore
  // the end times on such an agent.
  const known = host.agent.overcommitted ? undefined : scheduler.ends.get(host.agent.index);
  if (known === undefined) return [];

  const ends = known.map(({ endMs, isEstimate, amounts, client }) => {
    return { endMs, isEstimate, amounts: vectorOfAmounts(cache, host, amounts), quota: quotaOf(cache, client) };
  });
  return ends.sort((a, b) => a.endMs - b.endMs);
}

/**
 * The quota usage of each client on the agent. Only unreserved resources are summed, since reservations already count
 * against a quota, used or not.
 */
function usesOf(cache: SchedulerCache, { holders, holdings }: AgentRecord): Host['uses'] {
  return holders.flatMap((client, at) => {
    const quota = quotaOf(cache, client);
    if (quota === null) return [];

    const held = holdings[at]!.unreserved().nonRevocable().scalarQuantities();
    return [{ quota, amounts: cache.names.map((name) => held.get(name) ?? 0) }];
  });
}

/** The resources that will be free once the agent's time-limited tasks have all ended. Indexed like `Host.free`. */
export function freeAfterLimits({ free, ends }: Host): number[] {
  if (ends.length === 0) return free;
  return free.map((amount, at) => ends.reduce((sum, end) => sum + (end.isEstimate ? 0 : end.amounts[at]!), amount));
}

/** Subtracts the resources of starting tasks from the cached state of their agent, and records when the tasks end. */
export function takeFrom(cache: SchedulerCache, host: Host, end: HostEnd): void {
  const { amounts, endMs, quota } = end;
  addToSums(cache, host, -1);

  for (let at = 0; at < amounts.length; at++) host.free[at]! -= amounts[at]!;
  if (quota !== null) host.uses = [...host.uses, { quota, amounts: amounts.slice(0, cache.names.length) }];
  addToSums(cache, host, 1);

  if (endMs === Infinity) return;

  const position = insertionPoint(host.ends, (other) => other.endMs <= endMs);
  host.ends.splice(position, 0, end);
}
