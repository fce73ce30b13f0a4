/**
 * The time line of docs/run/plan.md, as simply as possible: it remembers every use of resources with its times, and
 * adds up all of them for every question.
 */
import { type Amounts, minus, NOTHING } from '../amounts.js';
import type { Quota } from '../types.js';

export const SHORTEST_STEP_MS = 16_384;

/** The pool of unreserved resources. */
export const UNRESERVED = '*';

/** Amounts by pool. */
export type Parts = ReadonlyMap<string, Amounts>;

/** Equal tasks that wait. */
export interface Request {
  readonly id: number;
  readonly count: number;
  readonly priority: number;
  readonly sinceMs: number;
  readonly need: Amounts;
  readonly lengthMs: number;
  readonly isGang: boolean;
  readonly quota: string;
  suits(agent: string, isNow: boolean): boolean;
  /** The value of `near`; null: the agent has none. */
  placeOf(agent: string): string | null;
  /** The pools of reserved resources that it may use, in order. */
  poolsOn(agent: string): readonly string[];
}

export interface Slot {
  readonly agent: string;
  readonly count: number;
  readonly startMs: number;
  /** What its tasks use together. */
  readonly parts: Parts;
}

export interface Use {
  readonly agent: string;
  readonly parts: Parts;
  readonly quota: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface Cluster {
  /** The starts of the steps; the first is now. */
  readonly times: readonly number[];
  /** What each agent has, in the order of their addition. */
  readonly agents: ReadonlyMap<string, Parts>;
  /** What quotas leave for unreserved resources. */
  readonly quotas: ReadonlyMap<string, Quota>;
  readonly running: readonly Omit<Use, 'fromMs'>[];
}

function stepAt(distanceMs: number, fineness: number): number {
  let step = SHORTEST_STEP_MS;
  while (2 * step * fineness <= distanceMs) step *= 2;
  return step;
}

/** All times, from now on, that are multiples of the step at their distance. */
export function boundaries(nowMs: number, { fineness, horizonMs }: { fineness: number; horizonMs: number }): number[] {
  const found = [nowMs];
  for (let at = nowMs; found.at(-1)! < nowMs + horizonMs;) {
    const step = stepAt(at - nowMs, fineness);
    at = (Math.floor(at / step) + 1) * step;
    if (at % stepAt(at - nowMs, fineness) === 0) found.push(at);
  }
  return found;
}

export function amountIn(parts: Parts, pool: string, name: string): number {
  return parts.get(pool)?.get(name) ?? 0;
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0);
}

export function countOf(slots: readonly Slot[]): number {
  return sum(slots.map(({ count }) => count));
}

export class OracleSpace {
  readonly nowMs: number;
  private readonly running: readonly Use[];
  private readonly planned = new Map<Slot, Use>();
  /** The times at which anything changes, each with the uses from then on; until the slots change. */
  private known: Map<number, readonly Use[]> | null = null;

  constructor(private readonly cluster: Cluster) {
    const nowMs = (this.nowMs = cluster.times[0]!);
    this.running = cluster.running.map((use) => ({ ...use, fromMs: nowMs, untilMs: this.stepFrom(use.untilMs) }));
  }

  /** The first start of a step after now that is not before this time. */
  private stepFrom(atMs: number): number {
    return this.cluster.times.find((time) => time > this.nowMs && time >= atMs) ?? Infinity;
  }

  private get events(): ReadonlyMap<number, readonly Use[]> {
    if (this.known !== null) return this.known;
    const uses = [...this.running, ...this.planned.values()];
    const times = new Set([this.nowMs, ...uses.flatMap(({ fromMs, untilMs }) => [fromMs, untilMs])]);
    this.known = new Map(
      [...times]
        .filter(Number.isFinite)
        .sort((a, b) => a - b)
        .map((atMs) => {
          return [atMs, uses.filter(({ fromMs, untilMs }) => fromMs <= atMs && atMs < untilMs)];
        }),
    );
    return this.known;
  }

  private timesOf({ lengthMs }: Request, startMs: number): { fromMs: number; untilMs: number } {
    const fromMs = Math.max(startMs, this.nowMs);
    return { fromMs, untilMs: this.stepFrom(fromMs + lengthMs) };
  }

  usesAt(atMs: number): readonly Use[] {
    const { events } = this;
    return events.get(atMs) ?? events.get(Math.max(...[...events.keys()].filter((time) => time < atMs)))!;
  }

  private free(uses: readonly Use[], agent: string, pool: string, name: string): number {
    const used = uses.reduce((all, use) => (use.agent === agent ? all + amountIn(use.parts, pool, name) : all), 0);
    return Math.max(0, amountIn(this.cluster.agents.get(agent)!, pool, name) - used);
  }

  /** The unreserved amount that is free on all agents. */
  private allFree(uses: readonly Use[], name: string): number {
    return sum([...this.cluster.agents.keys()].map((agent) => this.free(uses, agent, UNRESERVED, name)));
  }

  private consumed(uses: readonly Use[], quota: string, name: string): number {
    return sum(uses.map((use) => (use.quota === quota ? amountIn(use.parts, UNRESERVED, name) : 0)));
  }

  private unmet(uses: readonly Use[], quota: string, name: string): number {
    return Math.max(0, (this.cluster.quotas.get(quota)?.guarantees.get(name) ?? 0) - this.consumed(uses, quota, name));
  }

  /** What is free, and not needed for guarantees. */
  surplus(uses: readonly Use[], name: string): number {
    const required = sum([...this.cluster.quotas.keys()].map((quota) => this.unmet(uses, quota, name)));
    return Math.max(0, this.allFree(uses, name) - required);
  }

  /** The unreserved amount that a quota may still use, on whatever agents. */
  private allowed(uses: readonly Use[], quota: string, name: string): number {
    const left = (this.cluster.quotas.get(quota)?.limits.get(name) ?? Infinity) - this.consumed(uses, quota, name);
    return Math.max(0, Math.min(left, this.surplus(uses, name) + this.unmet(uses, quota, name)));
  }

  /** As many tasks of a slot as fit. They take from the pools in order, but no more than the slot's parts, if any. */
  private fit(request: Request, slot: Omit<Slot, 'parts'> & { parts?: Parts }, pools: readonly string[]): Slot {
    const { agent, startMs } = slot;
    const { fromMs, untilMs } = this.timesOf(request, startMs);
    const nothing = { agent, startMs, count: 0, parts: new Map() };
    if (slot.count === 0 || !request.suits(agent, fromMs === this.nowMs)) return nothing;
    const all = [...pools, UNRESERVED];
    const atStart = this.usesAt(fromMs);
    for (const [name, one] of request.need) {
      if (all.reduce((free, pool) => free + this.free(atStart, agent, pool, name), 0) < one) return nothing;
    }
    const room = all.map(
      (pool) =>
        new Map(
          [...request.need.keys()].map((name) => {
            return [
              name,
              pool === UNRESERVED || slot.parts === undefined ? Infinity : amountIn(slot.parts, pool, name),
            ];
          }),
        ),
    );
    let { count } = slot;
    for (const atMs of [fromMs, ...[...this.events.keys()].filter((time) => time > fromMs && time < untilMs)]) {
      const uses = this.usesAt(atMs);
      for (const [name, one] of request.need) {
        all.forEach((pool, i) => {
          const free = Math.min(room[i]!.get(name)!, this.free(uses, agent, pool, name));
          const isGoverned = pool === UNRESERVED && free > 0 && this.cluster.quotas.size > 0;
          room[i]!.set(name, isGoverned ? Math.min(free, this.allowed(uses, request.quota, name)) : free);
        });
        count = Math.min(count, Math.floor(sum(room.map((amounts) => amounts.get(name)!)) / one));
        if (count === 0) return nothing;
      }
    }
    let missing: Amounts = new Map([...request.need].map(([name, one]) => [name, one * count]));
    const parts = new Map(
      all.map((pool, i) => {
        const taken = minus(missing, minus(missing, room[i] ?? NOTHING));
        missing = minus(missing, taken);
        return [pool, taken];
      }),
    );
    return { agent, startMs, count, parts };
  }

  occupy(request: Request, slots: readonly Slot[]): void {
    for (const slot of slots) {
      const { agent, parts, startMs } = slot;
      this.planned.set(slot, { agent, parts, quota: request.quota, ...this.timesOf(request, startMs) });
      this.known = null;
    }
  }

  release(slots: readonly Slot[]): void {
    for (const slot of slots) if (this.planned.delete(slot)) this.known = null;
  }

  /** Takes up to `most` tasks, one slot after the other. */
  private take(
    request: Request,
    slots: readonly (Omit<Slot, 'parts'> & { parts?: Parts })[],
    most: number,
    withPools = true,
  ): Slot[] {
    const taken: Slot[] = [];
    for (const slot of slots) {
      const count = Math.min(slot.count, most - countOf(taken));
      const fitting = this.fit(request, { ...slot, count }, withPools ? request.poolsOn(slot.agent) : []);
      if (fitting.count === 0) continue;
      this.occupy(request, [fitting]);
      taken.push(fitting);
    }
    return taken;
  }

  /** Takes as many tasks of these slots as still fit, at most `most`. */
  reserve(request: Request, slots: readonly Slot[], most: number): Slot[] {
    return this.take(request, slots, most);
  }

  /** Places up to `count` tasks, each at its earliest start; a gang as a whole. */
  place(request: Request, count: number, onlyNow: boolean): Slot[] {
    const agents = [...this.cluster.agents.keys()];
    const withPools = agents.filter((agent) => request.poolsOn(agent).length > 0);
    const ordered = [...new Set([...withPools, ...agents])];
    const slots: Slot[] = [];
    let startMs: number | undefined = this.nowMs;
    while (startMs !== undefined && countOf(slots) < count) {
      const atMs: number = startMs;
      const wanted = ordered.map((agent) => ({ agent, count, startMs: atMs }));
      if (request.isGang) slots.push(...this.placeGang(request, count, atMs, ordered));
      else slots.push(...this.take(request, wanted, count - countOf(slots)));
      // Declined agents are suitable from the second step on.
      const changes = [this.stepFrom(this.nowMs), ...this.events.keys()];
      startMs = onlyNow ? undefined : changes.find((time) => time > atMs);
    }
    return slots;
  }

  /** First the places with reservations. Then, with unreserved resources, the place that is full first. */
  private placeGang(request: Request, count: number, startMs: number, ordered: readonly string[]): Slot[] {
    const agents = [...this.cluster.agents.keys()];
    const takeAll = (place: string, all: readonly string[], withPools: boolean): Slot[] => {
      const near = all.filter((agent) => request.placeOf(agent) === place);
      const slots = this.take(
        request,
        near.map((agent) => ({ agent, count, startMs })),
        count,
        withPools,
      );
      if (countOf(slots) === count) return slots;
      this.release(slots);
      return [];
    };
    const withPools = agents.filter((agent) => request.poolsOn(agent).length > 0);
    for (const place of new Set(withPools.map((agent) => request.placeOf(agent)))) {
      const slots = place === null ? [] : takeAll(place, ordered, true);
      if (slots.length > 0) return slots;
    }
    const room = new Map<string, number>();
    for (const agent of agents) {
      const place = request.placeOf(agent);
      if (place === null) continue;
      room.set(place, (room.get(place) ?? 0) + this.fit(request, { agent, count, startMs }, []).count);
      if (room.get(place)! >= count) return takeAll(place, agents, false);
    }
    return [];
  }
}
