/** Copies the state of agents into the scheduler's cache. Only agents that have changed are read again. */
import { insertionPoint } from '../../../base/insertion-point.js';
import type { Quantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import type { Client } from '../../model.js';
import { barsOf, isOfferable } from '../../program/send.js';
import type { AllocatorState } from '../../state.js';
import type { SchedulerCache, QuotaUse, Row, RowEnd } from '../model.js';
import { amountAt, keyOf, poolsIn } from './pools.js';
import { sortKeyOf } from './ranks.js';

/** Adds an empty agent row to the cache. `readRow` fills it. */
export function addRow(cache: SchedulerCache, agent: AgentRecord): Row {
  const none = cache.names.map(() => 0);
  const row: Row = {
    agent,
    rank: NaN,
    family: NaN,
    profile: agent,
    hostname: '',
    sortKey: '',
    maintenance: null,
    isOfferable: false,
    bars: 0,
    pools: [],
    total: none,
    services: none,
    gpus: null,
    free: none,
    ends: [],
    uses: [],
    parts: [],
  };
  cache.rowOf.set(agent.index, row);
  return row;
}

export function removeRow(cache: SchedulerCache, row: Row): void {
  addToSums(cache, row, -1);
  row.isOfferable = false;
  cache.rowOf.delete(row.agent.index);
  cache.opened.delete(row);
  cache.staleWithheld.delete(row);
}

/**
 * Which part of an agent's state has changed:
 *
 * - `agent`: its own properties, such as its total resources or maintenance window.
 * - `services`: not its properties, but the resources used by its services.
 * - `amounts`: neither of those. Its free resources and the end times of its tasks may still have changed.
 */
export type RowChange = 'amounts' | 'services' | 'agent';

export function readRow(state: AllocatorState, cache: SchedulerCache, row: Row): RowChange {
  const { agent, free: before, gpus: gpusBefore } = row;
  addToSums(cache, row, -1);

  const change = readShape(state, cache, row);
  row.free = vectorOf(cache, row, agent.available);
  row.ends = endsOf(state, cache, row);
  if (cache.quotas.size > 0 || row.uses.length > 0) row.uses = usesOf(cache, agent);
  addToSums(cache, row, 1);

  // Retry waiting requests on this agent if resources became free, or if the agent or its services changed. Even a new
  // service can make a request fit: a request for a whole agent needs everything except what services use, so it now
  // needs less.
  const isOpened = change !== 'amounts' || row.free.some((amount, at) => amount > before[at]!);
  if (isOpened || row.gpus !== gpusBefore) cache.opened.add(row);
  return change;
}

function readShape(state: AllocatorState, cache: SchedulerCache, row: Row): RowChange {
  const { agent } = row;
  const profile = state.agents.profiles[agent.index]!;
  const maintenance = agent.maintenance?.unavailability ?? null;
  const mayBeOffered = isOfferable(state, agent);
  const services = state.scheduler.queues.services.get(agent.id);

  const isSameAgent = profile === row.profile && agent.hostname === row.hostname && mayBeOffered === row.isOfferable;
  const hasSameServices = cache.names.every((name, kind) => (services?.get(name) ?? 0) === row.services[kind]);
  const gpus = state.scheduler.gpus.get(agent.index) ?? null;
  const hasSameModels = gpus === row.gpus || modelsOf(gpus) === modelsOf(row.gpus);
  row.gpus = gpus;
  if (!hasSameServices) row.services = cache.names.map((name) => services?.get(name) ?? 0);
  if (isSameAgent && hasSameModels && maintenance === row.maintenance) return hasSameServices ? 'amounts' : 'services';

  row.profile = profile;
  row.hostname = agent.hostname;
  row.maintenance = maintenance;
  row.isOfferable = mayBeOffered;
  row.bars = barsOf(state, profile);
  row.pools = poolsIn(profile.total);
  row.total = vectorOf(cache, row, profile.total);
  row.sortKey = sortKeyOf(agent);
  return 'agent';
}

function modelsOf(gpus: Row['gpus']): string | undefined {
  return gpus?.map(({ model }) => model).join();
}

function addToSums(cache: SchedulerCache, row: Row, sign: 1 | -1): void {
  const kinds = cache.names.length;
  if (row.pools.length > 1) cache.reservedRows += sign;

  for (let at = kinds; at < row.total.length; at++) {
    cache.reservedTotal[at % kinds]! += sign * row.total[at]!;
    cache.reservedFree[at % kinds]! += sign * row.free[at]!;
  }

  for (let kind = 0; kind < kinds; kind++) {
    cache.total[kind]! += sign * row.total[kind]!;
    cache.free[kind]! += sign * row.free[kind]!;
    for (const { quota, amounts } of row.uses) quota.used[kind]! += sign * amounts[kind]!;
  }
}

function vectorOf({ names }: SchedulerCache, { pools }: Row, resources: Resources): number[] {
  const vector: number[] = [];
  for (const pool of pools) for (const name of names) vector.push(amountAt(resources, keyOf(pool, name)));
  return vector;
}

function vectorOfAmounts({ names }: SchedulerCache, { pools }: Row, amounts: Quantities): number[] {
  const vector: number[] = [];
  for (const pool of pools) for (const name of names) vector.push(amounts.get(keyOf(pool, name)) ?? 0);
  return vector;
}

function quotaOf({ quotas }: SchedulerCache, { role }: Client): QuotaUse | null {
  return quotas.size === 0 ? null : (quotas.get(topLevelRole(role.name)) ?? null);
}

function endsOf({ scheduler }: AllocatorState, cache: SchedulerCache, row: Row): RowEnd[] {
  // If the agent's total resources were reduced below what its tasks use, a finishing task may free nothing. So ignore
  // the end times on such an agent.
  const known = row.agent.overcommitted ? undefined : scheduler.ends.get(row.agent.index);
  if (known === undefined) return [];

  const ends = known.map(({ endMs, isEstimate, amounts, client }) => {
    return { endMs, isEstimate, amounts: vectorOfAmounts(cache, row, amounts), quota: quotaOf(cache, client) };
  });
  return ends.sort((a, b) => a.endMs - b.endMs);
}

/**
 * The quota usage of each client on the agent. Only unreserved resources are summed, since reservations already count
 * against a quota, used or not.
 */
function usesOf(cache: SchedulerCache, { holders, holdings }: AgentRecord): Row['uses'] {
  return holders.flatMap((client, at) => {
    const quota = quotaOf(cache, client);
    if (quota === null) return [];

    const held = holdings[at]!.unreserved().nonRevocable().scalarQuantities();
    return [{ quota, amounts: cache.names.map((name) => held.get(name) ?? 0) }];
  });
}

/** The resources that will be free once the agent's time-limited tasks have all ended. Indexed like `Row.free`. */
export function freeAfterLimits({ free, ends }: Row): number[] {
  if (ends.length === 0) return free;
  return free.map((amount, at) => ends.reduce((sum, end) => sum + (end.isEstimate ? 0 : end.amounts[at]!), amount));
}

/** Subtracts the resources of starting tasks from the cached state of their agent, and records when the tasks end. */
export function takeFrom(cache: SchedulerCache, row: Row, end: RowEnd): void {
  const { amounts, endMs, quota } = end;
  addToSums(cache, row, -1);

  for (let at = 0; at < amounts.length; at++) row.free[at]! -= amounts[at]!;
  if (quota !== null) row.uses = [...row.uses, { quota, amounts: amounts.slice(0, cache.names.length) }];
  addToSums(cache, row, 1);

  if (endMs === Infinity) return;

  const position = insertionPoint(row.ends, (other) => other.endMs <= endMs);
  row.ends.splice(position, 0, end);
}
