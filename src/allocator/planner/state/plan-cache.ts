/** Translates agents, their pools and quotas into the planner's numbers, and keeps them up to date. */
import type { Quantities } from '../../../resources/quantities.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import { FreeAmounts } from '../search/free-amounts.js';
import type { Load } from '../search/load.js';
import type { PlanQuota } from '../search/plan-model.js';
import { PlanSpace } from '../search/plan-space.js';
import { stepStartMs, TimeLine } from '../search/time-line.js';
import { isDefaultQuota } from '../../roles/role-tree.js';
import type { AllocatorState } from '../../state.js';
import { loadsOf } from './loads.js';
import { poolsIn, UNRESERVED } from './pools.js';
import type { PlanCache, PoolRow } from './table.js';

/** Nothing is planned that starts after 50 days. */
const HORIZON_MS = 2 ** 32;

/** Larger clusters have a coarser time line: 38 steps instead of 129. */
const SMALL_CLUSTER = 1000;

const NO_POOLS: readonly PoolRow[] = [];

const hasGpus = ({ total }: AgentRecord): boolean => total.get('gpus') > 0;

/** A cache with all running work and no request. `spare` agents follow those of the allocator, with nothing free. */
export function newCache(state: AllocatorState, names: readonly string[], spare: readonly AgentRecord[]): PlanCache {
  const { plan } = state;
  const all = [...state.agents.values()];
  const withGpus = all.filter(hasGpus);
  const agents = withGpus.length === 0 ? all : [...all.filter((agent) => !hasGpus(agent)), ...withGpus];
  const quotas = quotasOf(state, names);
  const numbering = { names, quotas: new Map([...quotas.keys()].map((role, number) => [role, number])) };
  const places = new Int32Array(state.agents.capacity);
  const firstEndsMs = new Float64Array(agents.length);
  const count = agents.length + spare.length;
  const loads = new Array<Load>(count).fill(names.map(() => 0));
  const pools = new Map<number, PoolRow[]>();
  agents.forEach((agent, place) => {
    const own = loadsOf(state, numbering, agent);
    places[agent.index] = place;
    firstEndsMs[place] = own.firstEndMs;
    loads[place] = own.loads[0]!;
    if (own.pools.length === 1) return;
    pools.set(
      place,
      own.pools.slice(1).map((pool, i) => ({ pool, row: loads.push(own.loads[i + 1]!) - 1 })),
    );
  });
  const cluster = { kinds: names.length, agents: count, loads, quotas: [...quotas.values()] };
  const space = new PlanSpace(new FreeAmounts(timeLine(state), cluster, plan.former));
  plan.former = null;
  const totals = state.totals.amounts();
  return {
    numbering,
    space,
    total: Float64Array.from(names, (name) => totals.get(name) ?? 0),
    agents: spare.length === 0 ? agents : [...agents, ...spare],
    places,
    firstWithGpus: agents.length - withGpus.length,
    firstEndsMs,
    pools,
    usablePools: new Map(),
    exclusions: new Map(),
    values: new Map(),
    entries: new Map(),
    queues: new Map(),
    unsorted: new Set(),
    queued: new Map(),
    subqueues: new Map(),
    subqueuesByKey: new Map(),
    holds: [],
    tree: null,
    later: [],
    listed: null,
    promises: [],
    promised: new Map(),
    changed: new Set(),
    fresh: new Set(),
    shortfalls: new Map(),
    unsettled: new Set(),
  };
}

function timeLine({ agents, clockMs }: AllocatorState): TimeLine {
  const fineness = agents.size <= SMALL_CLUSTER ? 8 : 2;
  const line = new TimeLine(stepStartMs(clockMs) + 1, { fineness, horizonMs: HORIZON_MS });
  line.moveTo(clockMs);
  return line;
}

/** Releases the later starts from the space of a cache that gets another space, or is dropped. */
export function withoutSlots({ space, later }: PlanCache): FreeAmounts {
  for (const { request, slots } of later) space.release(request.work, slots);
  return space.free;
}

/** Moves the cache to the time line of the current step. Agents on which a task is late now count as changed. */
export function moveToStep(state: AllocatorState, cache: PlanCache): void {
  const { agents, firstEndsMs } = cache;
  cache.space = new PlanSpace(withoutSlots(cache).on(timeLine(state)));
  for (const { request, slots } of cache.later) cache.space.occupy(request.work, slots);
  const fromMs = stepStartMs(state.clockMs);
  for (let at = 0; at < agents.length; at++) {
    if (firstEndsMs[at]! < fromMs) state.plan.changedAgents.add(agents[at]!.index);
  }
}

/** What the quotas leave for unreserved resources. */
function quotasOf({ roleTree }: AllocatorState, names: readonly string[]): Map<string, PlanQuota> {
  const quotas = new Map<string, PlanQuota>();
  for (const { name: role, quota, reserved } of roleTree.roles()) {
    if (isDefaultQuota(quota)) continue;
    const rest = (amounts: Quantities, absent: number): Float64Array => {
      return Float64Array.from(names, (name) => Math.max(0, (amounts.get(name) ?? absent) - (reserved.get(name) ?? 0)));
    };
    quotas.set(role, { guarantees: rest(quota.guarantees, 0), limits: rest(quota.limits, Infinity) });
  }
  return quotas;
}

/** All pools of an agent, the unreserved one last. */
export function rowsOf({ pools }: PlanCache, agent: number): readonly PoolRow[] {
  return [...(pools.get(agent) ?? NO_POOLS), { pool: UNRESERVED, row: agent }];
}

/** Whether the changed agents still have the pools that the cache has rows for, and their part of its order. */
export function hasSamePools({ plan }: AllocatorState, { agents, places, pools, firstWithGpus }: PlanCache): boolean {
  for (const index of plan.changedAgents) {
    const place = places[index]!;
    if (hasGpus(agents[place]!) !== place >= firstWithGpus) return false;
    const own = poolsIn(agents[place]!.total);
    const rows = pools.get(place) ?? NO_POOLS;
    if (own.length !== rows.length + 1 || rows.some(({ pool }, i) => pool !== own[i + 1])) return false;
  }
  return true;
}

export function updateAgents(state: AllocatorState, cache: PlanCache): void {
  const { changedAgents } = state.plan;
  if (changedAgents.size === 0) return;
  for (const index of changedAgents) {
    const place = cache.places[index]!;
    const { loads, firstEndMs } = loadsOf(state, cache.numbering, cache.agents[place]!);
    cache.firstEndsMs[place] = firstEndMs;
    cache.space.setLoad(place, loads[0]!);
    cache.pools.get(place)?.forEach(({ row }, i) => cache.space.setLoad(row, loads[i + 1]!));
    cache.changed.add(place);
    cache.unsettled.add(place);
  }
  changedAgents.clear();
}
