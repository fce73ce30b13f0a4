/** What an agent could run if its batch work had ended. */
import { quotaOf } from '../planner/state/loads.js';
import { amountAt, keyOf, mayUse, plannedAmounts, UNRESERVED } from '../planner/state/pools.js';
import type { PlanCache, Entry } from '../planner/state/table.js';
import type { AllocatorState } from '../state.js';
import { addTimes, isQueued } from './records.js';

/** Every task needs these. All other resources, such as GPUs and ports, are special. */
const COMMON = ['cpus', 'mem'];

/** The number of tasks that fit on an empty agent beside what is `used`, at most the wanted ones. */
export function tasksOnEmpty(
  cache: PlanCache,
  entry: Entry,
  agent: number,
  used?: ReadonlyMap<string, number>,
): number {
  const { work, client, record } = entry;
  if (work.excluded?.[agent] === 1 || work.places?.[agent] === -1) return 0;
  const { total } = cache.agents[agent]!;
  const amounts = plannedAmounts(total);
  const pools = cache.pools.get(agent);
  let tasks = Math.min(Math.max(1, record.wanted), work.spread?.most ?? Infinity);
  for (const [name, need] of record.resources) {
    let amount = (amounts.get(keyOf(UNRESERVED, name)) ?? 0) - (used?.get(name) ?? 0);
    for (const { pool } of pools ?? []) if (mayUse(client, pool)) amount += amountAt(total, keyOf(pool, name));
    tasks = Math.min(tasks, Math.floor(amount / need));
    if (tasks <= 0) return 0;
  }
  return tasks;
}

/** The number of tasks that fit on an agent beside its services, and within the request's limit for an agent. */
export function roomOn({ plan }: AllocatorState, cache: PlanCache, entry: Entry, agent: number): number {
  const { spread } = entry.work;
  const allowed = spread === undefined ? Infinity : spread.most - (spread.running.get(agent) ?? 0);
  if (allowed <= 0) return 0;
  return Math.min(allowed, tasksOnEmpty(cache, entry, agent, plan.queues.services.get(cache.agents[agent]!.id)));
}

/** Whether the agents together have room for one task, or for all tasks of a gang in one place. */
export function hasRoom({ agents }: PlanCache, { work, record }: Entry, tasksOn: (agent: number) => number): boolean {
  const byPlace = new Map<number, number>();
  for (let agent = 0; agent < agents.length; agent++) {
    const tasks = tasksOn(agent);
    if (tasks === 0) continue;
    const place = work.places?.[agent] ?? 0;
    const sum = (byPlace.get(place) ?? 0) + tasks;
    if (!work.isGang || sum >= record.wanted) return true;
    byPlace.set(place, sum);
  }
  return false;
}

/** The kinds of the special resources that a request needs. */
export function specialKinds({ numbering: { names } }: PlanCache, { work: { need } }: Entry): number[] {
  const kinds: number[] = [];
  for (let k = 0; k < need.length; k++) if (need[k]! > 0 && !COMMON.includes(names[k]!)) kinds.push(k);
  return kinds;
}

/** What the request may use of a kind on an agent, before any planned start. */
export function freeNow({ space: { free } }: PlanCache, { work }: Entry, agent: number, kind: number): number {
  let amount = free.loadOf(agent)[kind]!;
  for (const row of work.pools?.get(agent) ?? []) amount += free.loadOf(row)[kind]!;
  return amount;
}

/**
 * Whether `first` waits for the resources that `second` would take on an agent. It does not if it cannot run there, or
 * if it lacks a special resource there which `second` does not need.
 */
export function competes(state: AllocatorState, cache: PlanCache, first: Entry, second: Entry, agent: number): boolean {
  if (roomOn(state, cache, first, agent) === 0) return false;
  const isMissing = (k: number): boolean => freeNow(cache, first, agent, k) < first.work.need[k]!;
  return !specialKinds(cache, first).some((k) => second.work.need[k] === 0 && isMissing(k));
}

/** The kinds of which the quota limit of its role leaves too little now for a task, or for all tasks of a gang. */
export function lackingQuota({ space: { sums } }: PlanCache, { work, record }: Entry): number[] {
  const { quota, need, isGang, pools } = work;
  if (quota === undefined || pools !== undefined) return [];
  const tasks = isGang ? record.wanted : 1;
  return [...need.keys()].filter((k) => need[k]! > 0 && need[k]! * tasks > sums.belowLimit(quota, k));
}

/** Whether `second` would use a part of a quota limit that `first` lacks. */
export function competesForQuota(cache: PlanCache, first: Entry, second: Entry): boolean {
  return first.work.quota === second.work.quota && lackingQuota(cache, first).some((k) => second.work.need[k]! > 0);
}

/** Whether the quota limit leaves enough for the request when all work has ended, except services. */
export function fitsLimitBesideServices({ plan }: AllocatorState, cache: PlanCache, { work, record }: Entry): boolean {
  const { quota, need, isGang } = work;
  if (quota === undefined) return true;
  const used = new Map<string, number>();
  for (const [client, { byId }] of plan.queues.byClient) {
    if (quotaOf(cache.numbering, client) !== quota) continue;
    for (const { queued, resources } of byId.values()) {
      if (queued.isService) addTimes(used, resources, queued.runningOn.length);
    }
  }
  const left = (k: number): number => cache.space.sums.limitOf(quota, k) - (used.get(cache.numbering.names[k]!) ?? 0);
  return need.every((amount, k) => amount === 0 || amount * (isGang ? record.wanted : 1) <= left(k));
}

/** Whether the request is for more than the quota limit of its role, whatever else runs. */
export function exceedsLimit({ space: { sums } }: PlanCache, { work, record }: Entry): boolean {
  const { quota, need, isGang, pools } = work;
  if (quota === undefined || pools !== undefined || !isQueued(record)) return false;
  return need.some((amount, k) => amount * (isGang ? record.wanted : 1) > sums.limitOf(quota, k));
}
