/**
 * Holds (docs/run/queue.md). The plan can promise no start behind tasks whose ends are unknown. If other work overtakes
 * such a request, whatever becomes free on an agent is held for it until it fits. A service has a hold on the place of
 * each instance that will start again.
 */
import { groupBy } from '../../base/group-by.js';
import type { RoleClients } from '../model.js';
import { countOf, type PlannedStart, type Slot, startsById } from '../planner/search/plan-model.js';
import { shareOfNode, shareOfUser } from '../planner/state/roles.js';
import type { PlanCache, Entry, Hold, QueuedEntry, Subqueue } from '../planner/state/table.js';
import type { AllocatorState } from '../state.js';
import {
  competes,
  competesForQuota,
  fitsLimitBesideServices,
  freeNow,
  lackingQuota,
  roomOn,
  specialKinds,
} from './capacity.js';
import { isQueued, keepsPlace, tierOf } from './records.js';
import { firstAbove, placesOf } from './subqueues.js';

/** Work of the same tier may overtake a request until it has waited this long. */
export const OVERTAKE_MS = 10_000;

/** After this time a second agent is held. It is replaced by the next one each time the hold is twice as old. */
const SECOND_AGENT_MS = 15_000;

/** How far a subqueue is searched for a request that is overtaken. */
const MAX_EXAMINED = 1000;

/** Holds in the space of a plan, from the constructor until `release`. */
export class Holds {
  /** Requests with a hold that can start now. The space has their slots. */
  readonly due: PlannedStart<Entry>[] = [];
  private readonly holds: Hold[] = [];
  private readonly undo: (() => void)[] = [];

  /** The oldest hold comes first, so that two requests never wait for each other. */
  constructor(
    private readonly state: AllocatorState,
    private readonly cache: PlanCache,
  ) {
    const entries = [...state.plan.queues.holders].map(({ identity }) => cache.queued.get(identity.serial)!);
    entries.sort((a, b) => (a.record.heldSinceMs ?? 0) - (b.record.heldSinceMs ?? 0) || a.id - b.id);
    for (const entry of entries) if (entry.isFeasible) this.startOrHold(entry);
    if (this.holds.length + cache.holds.length > 0) this.publish();
  }

  release(): void {
    for (const step of this.undo) step();
  }

  private startOrHold(entry: QueuedEntry): void {
    const { state, cache } = this;
    const { record, work, client } = entry;
    const higher = firstAbove(cache, client.role, tierOf(record));
    const isOpen = (agent: number): boolean => !higher.some((first) => competes(state, cache, first, entry, agent));
    const ended = placesOf(state, cache, record.queued.endedOn).filter(isOpen);
    for (const [agent, { length }] of groupBy(ended, (one) => one)) this.hold(entry, agent, length, true);
    const kept = placesOf(state, cache, record.queued.keptOn).filter(isOpen);
    const wanted = work.isGang ? entry.count : Math.min(entry.count, Math.max(1, kept.length));
    const isHolding = record.heldSinceMs !== null && !startsById(cache.later).planned.has(entry.id);
    const chosen = isHolding ? chooseAgents(state, cache, entry, isOpen) : new Map<number, number>();
    for (const agent of kept) chosen.set(agent, (chosen.get(agent) ?? 0) + 1);
    if (chosen.size === 0) return;
    const isAnywhere = higher.length === 0 || work.isGang;
    const { space } = cache;
    const slots = isAnywhere ? space.place(work, wanted, true) : space.placeOn(work, wanted, [...chosen.keys()]);
    if (slots.length > 0) this.due.push({ request: entry, slots, isPromised: true });
    if (slots.length > 0 && kept.length <= countOf(slots)) return;
    // The places of other instances stay held.
    for (const { agent, count } of slots) chosen.set(agent, (chosen.get(agent) ?? 0) - count);
    if (isHolding && this.holdQuota(entry, wanted)) return;
    for (const [agent, tasks] of chosen) if (tasks > 0) this.hold(entry, agent, tasks, kept.includes(agent));
  }

  /** If the quota limit of its role is what the request waits for, it is held instead of agents. */
  private holdQuota(entry: QueuedEntry, tasks: number): boolean {
    const { state, cache } = this;
    const { sums, line } = cache.space;
    const { quota, need } = entry.work;
    const lacking = lackingQuota(cache, entry);
    if (quota === undefined || lacking.length === 0) return false;
    for (const k of fitsLimitBesideServices(state, cache, entry) ? lacking : []) {
      sums.consume(quota, k, need[k]! * tasks, 0, line.count - 1);
      this.undo.push(() => sums.consume(quota, k, -need[k]! * tasks, 0, line.count - 1));
    }
    return true;
  }

  /** While a special resource is missing, only special ones are held: a task that waits for a GPU holds no cpus. */
  private hold(entry: QueuedEntry, agent: number, tasks: number, isWhole: boolean): void {
    const { cache } = this;
    const { need, pools } = entry.work;
    const special = specialKinds(cache, entry);
    const isMissing = !isWhole && special.some((k) => freeNow(cache, entry, agent, k) < need[k]! * tasks);
    const wanted = [...need].map((amount, k) => (isMissing && !special.includes(k) ? 0 : amount * tasks));
    const rows = [...(pools?.get(agent) ?? []), agent];
    const { amounts, release } = cache.space.holdBack(rows, wanted);
    this.holds.push({ entry, agent, amounts });
    this.undo.push(release);
  }

  /** Agents on which other amounts are held than in the last run count as changed. */
  private publish(): void {
    const { cache, holds } = this;
    const keyOf = ({ entry, agent, amounts }: Hold): string => JSON.stringify([entry.id, agent, [...amounts]]);
    const before = new Set(cache.holds.map(keyOf));
    const now = new Set(holds.map(keyOf));
    for (const hold of cache.holds) if (!now.has(keyOf(hold))) cache.changed.add(hold.agent);
    for (const hold of [...cache.holds, ...holds]) {
      if (now.has(keyOf(hold)) !== before.has(keyOf(hold))) cache.unsettled.add(hold.agent);
    }
    cache.holds = holds;
  }
}

/** The part of a task's need that is free on an agent, of the resource that lacks most; at most 1. */
function closeness(cache: PlanCache, entry: Entry, agent: number): number {
  let least = 1;
  entry.work.need.forEach((amount, k) => {
    if (amount > 0) least = Math.min(least, freeNow(cache, entry, agent, k) / amount);
  });
  return least;
}

/** The agents to hold, with the number of tasks for each: those on which the least is missing. */
function chooseAgents(
  state: AllocatorState,
  cache: PlanCache,
  entry: QueuedEntry,
  isOpen: (agent: number) => boolean,
): Map<number, number> {
  const usable = [...cache.agents.keys()].filter((agent) => roomOn(state, cache, entry, agent) > 0 && isOpen(agent));
  const scores = new Map(usable.map((agent) => [agent, closeness(cache, entry, agent)]));
  const closest = usable.toSorted((a, b) => scores.get(b)! - scores.get(a)!);
  if (entry.work.isGang) return agentsOfGang(state, cache, entry, closest);
  const chosen = closest.slice(0, 1);
  // A task on the closest agent may never end.
  const ageMs = state.clockMs - entry.record.heldSinceMs!;
  const others = usable.filter((agent) => agent !== chosen[0]);
  if (ageMs >= SECOND_AGENT_MS && others.length > 0) {
    chosen.push(others[(31 - Math.clz32(ageMs / SECOND_AGENT_MS)) % others.length]!);
  }
  return new Map(chosen.map((agent) => [agent, 1]));
}

/** The closest agents of the place that first has room for all tasks. */
function agentsOfGang(
  state: AllocatorState,
  cache: PlanCache,
  entry: QueuedEntry,
  closest: number[],
): Map<number, number> {
  const byPlace = new Map<number, { left: number; agents: Map<number, number> }>();
  for (const agent of closest) {
    const place = entry.work.places?.[agent] ?? 0;
    const found = byPlace.get(place) ?? { left: entry.count, agents: new Map<number, number>() };
    byPlace.set(place, found);
    const tasks = Math.min(found.left, roomOn(state, cache, entry, agent));
    found.agents.set(agent, tasks);
    found.left -= tasks;
    if (found.left === 0) return found.agents;
  }
  return new Map();
}

export function beginHold({ plan, clockMs }: AllocatorState, { record }: QueuedEntry): void {
  record.heldSinceMs = clockMs;
  record.identity.promisedMs = clockMs;
  plan.queues.holders.add(record);
}

/** Whether a request should get a hold if it is overtaken: nothing protects it, and it does not fit on the agent. */
export function isUnprotected(cache: PlanCache, { id, record, work }: QueuedEntry, agent: number | null): boolean {
  if (record.heldSinceMs !== null || startsById(cache.later).planned.has(id)) return false;
  return agent === null || work.isGang || cache.space.tasksOn(work, agent, 0, 0, 1) === 0;
}

/** Before a new plan: a request whose held agents have only known ends gets a promise instead. */
export function endPlannableHolds({ plan }: AllocatorState, { holds, space }: PlanCache): void {
  const last = space.line.count - 1;
  for (const {
    entry: { record, work, subqueue, id },
    agent,
  } of holds) {
    if (work.isGang || subqueue?.entries[0]?.id !== id || subqueue.isOutranked) continue;
    if (space.tasksOn(work, agent, last, last, 1) === 0) continue;
    record.heldSinceMs = null;
    if (!keepsPlace(record)) plan.queues.holders.delete(record);
  }
}

/**
 * The starts that overtake no unprotected request. Such requests get a hold, and the next run decides again on the
 * other starts. REQUIRES: the space has no slots of `due`.
 */
export function withoutOvertakers(
  state: AllocatorState,
  cache: PlanCache,
  due: readonly PlannedStart<Entry>[],
): readonly PlannedStart<Entry>[] {
  const starting = new Set(due.map(({ request }) => request.id));
  const held = new Set<QueuedEntry>();
  const fitting = new Map<QueuedEntry, boolean>();
  const fitsLimit = (entry: QueuedEntry): boolean => {
    if (!fitting.has(entry)) fitting.set(entry, fitsLimitBesideServices(state, cache, entry));
    return fitting.get(entry)!;
  };
  const overtakes = (request: Entry, { agent }: Slot, subqueue: Subqueue, isHigher: boolean): boolean => {
    for (const entry of subqueue.entries.slice(0, MAX_EXAMINED)) {
      if (entry.id === request.id) return false;
      if (starting.has(entry.id)) continue;
      const isForQuota = competesForQuota(cache, entry, request);
      if (isForQuota ? !fitsLimit(entry) : !competes(state, cache, entry, request, agent)) continue;
      const mayHold = isHigher || state.clockMs - entry.sinceMs >= OVERTAKE_MS;
      if (mayHold && isUnprotected(cache, entry, isForQuota ? null : agent)) held.add(entry);
      return held.has(entry);
    }
    return false;
  };
  // By role: the highest tier with a start that is put off. It may need the place of a lower tier instead.
  const putOff = new Map<RoleClients, number>();
  const kept = due.filter(({ request, slots, isPromised }) => {
    if (isPromised) return true;
    const { role } = request.client;
    const tier = tierOf(request.record);
    const isOvertaker = subqueuesBefore(state, cache, request).some((subqueue) => {
      const isHigher = subqueue.client.role === role && subqueue.tier > tier;
      return slots.some((slot) => overtakes(request, slot, subqueue, isHigher));
    });
    if (isOvertaker) putOff.set(role, Math.max(tier, putOff.get(role) ?? -Infinity));
    return !isOvertaker;
  });
  for (const entry of held) beginHold(state, entry);
  return kept.filter(({ request: { client, record }, isPromised }) => {
    return isPromised || tierOf(record) >= (putOff.get(client.role) ?? -Infinity);
  });
}

/** The subqueues whose turn is not after that of a request, its own included. */
function subqueuesBefore(state: AllocatorState, cache: PlanCache, { client, record }: Entry): Subqueue[] {
  const shareOfRole = (name: string): number => shareOfNode(state, state.roleSorter.leafOf(name));
  const tier = tierOf(record);
  const own = isQueued(record) ? shareOfUser(state, client, record.queued.user) : Infinity;
  return [...cache.subqueues].flatMap(([role, ofRole]) => {
    if (role !== client.role) return shareOfRole(role.name) <= shareOfRole(client.role.name) ? ofRole : [];
    return ofRole.filter((one) => {
      return one.tier > tier || (one.tier === tier && shareOfUser(state, one.client, one.user) <= own);
    });
  });
}
