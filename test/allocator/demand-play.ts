/**
 * Random plays of the law of stated demand: if a framework launches tasks of the stated sizes, each stated task is
 * offered while there is room for it, and a finished request causes no endless offers. The frameworks and the checker
 * do their own arithmetic, in cpus and MB.
 */
import assert from 'node:assert/strict';
import type { Random } from '../../src/base/random.js';

export type Size = { cpus: number; mem: number };

export interface Request {
  readonly resources: Size;
  readonly count: number;
  readonly durationMs?: number;
  readonly agentId?: string;
}

export interface PlayedOffer extends Size {
  readonly framework: number;
  readonly agent: number;
}

/** An allocator or a master. Frameworks and agents are numbered. */
export interface Stage<O extends PlayedOffer> {
  /** Lets a second pass, and returns the new offers. */
  step(): O[];
  /** Launches tasks on offers of one agent, and returns for each task a function that ends it. */
  answer(offers: O[], tasks: Size[]): (() => void)[];
  restate(framework: number, demand: Request[], unanswered: O[]): void;
  idOf(agent: number): string;
}

export interface Habits {
  /** Whether all requests of a framework have the same size. */
  readonly hasOneSize?: boolean;
  readonly mergesOffers?: boolean;
  /** Whether requests have equal sizes, and some are for one agent. */
  readonly isPinned?: boolean;
}

export interface Cast {
  readonly agents: Size[];
  readonly demands: Request[][];
  /** The only agent of a task, by the `resources` of its request. */
  readonly pins: Map<Size, number>;
}

/** Many sizes are multiples or sums of others, so that one offer fits different tasks exactly. */
const SIZES = [1, 2, 3, 4].flatMap((cpus) => [100, 200, 400, 800].map((mem) => ({ cpus, mem })));
const SHAPES = [8, 16].flatMap((cpus) => [1600, 3200, 12800].map((mem) => ({ cpus, mem })));

export function textOf({ cpus, mem }: Size): string {
  return `cpus:${cpus};mem:${mem}`;
}

function shuffled<T>(random: Random, items: readonly T[]): T[] {
  const keyed = items.map((item) => ({ item, key: random.unit() }));
  return keyed.sort((a, b) => a.key - b.key).map(({ item }) => item);
}

function pinnedCast(random: Random): Cast {
  const agents = Array.from({ length: random.whole(2, 4) }, () => ({ cpus: 8, mem: 3200 }));
  const sizes = [random.pick(SIZES), random.pick(SIZES)];
  const demand = Array.from({ length: random.whole(2, 5) }, () => {
    return { resources: { ...sizes[random.chance(0.8) ? 0 : 1]! }, count: random.whole(1, 6) };
  });
  const pinned = demand.filter(() => random.chance(0.6));
  const pins = new Map(pinned.map(({ resources }) => [resources, random.whole(0, agents.length - 1)]));
  return { agents, demands: [demand], pins };
}

/** The demands of a cast, once its agents have ids. */
export function statedBy({ demands, pins }: Cast, idOf: (agent: number) => string): Request[][] {
  return demands.map((demand) => {
    return demand.map((request) => {
      const agent = pins.get(request.resources);
      return agent === undefined ? request : { ...request, agentId: idOf(agent) };
    });
  });
}

export function castOf(random: Random, { hasOneSize = false, isPinned = false }: Habits): Cast {
  if (isPinned) return pinnedCast(random);

  const shapes = [random.pick(SHAPES), random.pick(SHAPES)];
  const hasDurations = !hasOneSize && random.chance(0.25);
  const demands = Array.from({ length: random.whole(1, 3) }, () => {
    const sizes = shuffled(random, random.chance(0.3) ? SIZES.filter(({ cpus, mem }) => mem <= 200 * cpus) : SIZES);
    return sizes.slice(0, random.whole(1, 4)).map((size) => {
      const resources = hasOneSize ? { ...sizes[0]! } : size;
      const duration = hasDurations && random.chance(0.5) ? { durationMs: 86_400_000 } : {};
      return { resources, count: random.whole(1, 12), ...duration };
    });
  });
  return { agents: Array.from({ length: random.whole(1, 6) }, (_, at) => shapes[at % 2]!), demands, pins: new Map() };
}

function fits(size: Size, room: Size): boolean {
  return size.cpus <= room.cpus && size.mem <= room.mem;
}

function add(room: Size, size: Size, sign: number): void {
  room.cpus += sign * size.cpus;
  room.mem += sign * size.mem;
}

export function play<O extends PlayedOffer>(random: Random, cast: Cast, habits: Habits, stage: Stage<O>): void {
  const { mergesOffers = false, isPinned = false } = habits;
  const suits = (size: Size, agent: number): boolean => (cast.pins.get(size) ?? agent) === agent;
  const waiting = cast.demands.map((demand) => demand.flatMap(({ resources, count }) => Array(count).fill(resources)));
  const free = cast.agents.map((size) => ({ ...size }));
  const delay = random.pick([0, 0, 1, 2]);
  let open: { offer: O; dueStep: number }[] = [];
  let running: (() => void)[] = [];
  let step = 0;

  const answer = (offers: O[], isFickle: boolean): void => {
    const { framework, agent } = offers[0]!;
    const room = { cpus: 0, mem: 0 };
    for (const offer of offers) add(room, offer, 1);

    const tasks: Size[] = [];
    for (const size of shuffled(random, waiting[framework]!)) {
      if (!fits(size, room) || !suits(size, agent) || (isFickle && random.chance(0.8))) continue;
      add(room, size, -1);
      add(free[agent]!, size, -1);
      waiting[framework]!.splice(waiting[framework]!.indexOf(size), 1);
      tasks.push(size);
    }

    stage.answer(offers, tasks).forEach((end, at) => {
      running.push(() => {
        add(free[agent]!, tasks[at]!, 1);
        end();
      });
    });
  };

  const restate = (framework: number): void => {
    const demand = statedBy(cast, (agent) => stage.idOf(agent))[framework]!.map((request) => {
      return { ...request, count: waiting[framework]!.filter((size) => size === request.resources).length };
    });
    const unanswered = open.map(({ offer }) => offer).filter((offer) => offer.framework === framework);
    const unmet = demand.filter(({ count }) => count > 0);
    stage.restate(framework, unmet, unanswered);
  };

  /** Plays until no offer has come for a while. */
  const settle = (): void => {
    for (let quiet = 0, steps = 0; quiet < 5; steps++) {
      // Among equal sizes, a finished request may be offered for as long as the task that it was confused with waits.
      if (isPinned && steps >= 30 && waiting.flat().length > 0) return;
      assert.ok(steps < 200, 'the offers do not end');
      const isFickle = steps < 3;
      step++;
      for (const offer of stage.step()) open.push({ offer, dueStep: step + random.whole(0, delay) });
      quiet = open.length === 0 ? quiet + 1 : 0;

      const due = open.filter(({ dueStep }) => dueStep <= step).map(({ offer }) => offer);
      for (const offer of shuffled(random, due)) {
        if (isFickle && random.chance(0.1)) restate(offer.framework);
        if (!open.some((one) => one.offer === offer)) continue;

        const isAlike = (other: O): boolean => other.framework === offer.framework && other.agent === offer.agent;
        const offers = mergesOffers ? open.map((one) => one.offer).filter(isAlike) : [offer];
        open = open.filter((one) => !offers.includes(one.offer));
        answer(offers, isFickle && random.chance(0.3));
      }
    }
  };

  // The plan may keep room for a request with a duration, as long as tasks run. A confused request
  // shows only when its agent has room.
  const hasPlan = cast.demands.flat().some(({ durationMs }) => durationMs !== undefined);
  for (;;) {
    settle();
    const stranded = waiting.flat().filter((size) => free.some((room, at) => fits(size, room) && suits(size, at)));
    if (!(hasPlan || isPinned) || running.length === 0) assert.deepEqual(stranded, [], 'tasks wait beside room');
    if (running.length === 0) break;

    const all = shuffled(random, running);
    const ending = all.splice(0, random.whole(Math.ceil(all.length / 3), all.length));
    running = all;
    for (const end of ending) end();
  }
  assert.deepEqual(waiting.flat(), []);
}
