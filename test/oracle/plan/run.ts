/** The plan's part of a run: a new plan or the filling of gaps, the offers that are due, and what is withheld. */
import { Resources } from '../../../src/resources/resources.js';
import { NOTHING, plus } from '../amounts.js';
import { refresh } from '../gangs.js';
import type { OracleState } from '../state.js';
import type { Offer } from '../types.js';
import { clusterOf, rolesOf, stepStartMs, type Waiting, waitingRequests } from './cluster.js';
import { addEnd } from './ends.js';
import { lastOf, minusParts, NO_PARTS, part, partsOf, plusParts } from './records.js';
import { claims } from './rivals.js';
import { amountIn, countOf, OracleSpace, type Parts, type Slot, sum, UNRESERVED } from './space.js';
import { OracleTurns, type Start } from './turns.js';

/** Adds the offers that are due. With `isFirst`, starts may wait for rivals; returns whether some do. */
export function runPlan(state: OracleState, offers: Offer[], isFirst: boolean): boolean {
  const {
    plan,
    settings,
    timers: { nowMs },
  } = state;
  const waiting = waitingRequests(state);
  const before = plan.later.flatMap(({ request: { id }, slots: all, isPromised }) => {
    const request = waiting.find((one) => one.id === id);
    const slots = all.filter(({ agent }) => state.agents.has(agent));
    return request === undefined || slots.length === 0 ? [] : [{ request, slots, isPromised }];
  });
  plan.later = [];
  plan.withheld = new Map();
  if (waiting.length === 0) return false;
  const isNewStep = plan.plannedMs === null || stepStartMs(plan.plannedMs) !== stepStartMs(nowMs);
  const isPlanDue = isNewStep || (plan.isStale && nowMs - plan.plannedMs! >= settings.allocationIntervalMs);
  if (isPlanDue) [plan.plannedMs, plan.isStale] = [nowMs, false];
  const total = state.roleSorter.totals;
  const rules = { order: settings.planOrder, laterStarts: 32, total, plannedMs: plan.plannedMs! };
  const turns = new OracleTurns(new OracleSpace(clusterOf(state)), rolesOf(state, waiting), before, rules);
  const { due, later } = isPlanDue ? turns.plan() : turns.fill();
  plan.later = later;
  const ownerOf = ({ request }: Start): Waiting => waiting.find((one) => one === request)!;
  for (const start of later.filter(({ isPromised }) => isPromised)) {
    const isKnown = before.some(({ request, isPromised }) => isPromised && request === start.request);
    if (!isKnown) ownerOf(start).stated.ticket!.promisedMs = nowMs;
  }
  const isDeferred = due.length > 0 && offerDue(state, due, ownerOf, offers, isFirst);
  withhold(state);
  return isDeferred;
}

function promisedOn({ plan }: OracleState, agent: string): (Slot & { readonly lengthMs: number })[] {
  return plan.later
    .filter(({ isPromised }) => isPromised)
    .flatMap(({ request: { lengthMs }, slots }) => {
      return slots.filter((slot) => slot.agent === agent).map((slot) => ({ ...slot, lengthMs }));
    });
}

/** An offer of this run, and what its tasks need. */
interface Made {
  readonly request: Waiting;
  readonly at: number;
  needed: Parts;
}

function offerDue(
  state: OracleState,
  due: readonly Start[],
  ownerOf: (start: Start) => Waiting,
  offers: Offer[],
  isFirst: boolean,
): boolean {
  const {
    plan,
    roleSorter: { totals },
    timers: { nowMs },
  } = state;
  const claimBefore = claims(state);
  let free = state
    .agentsInOrder()
    .map(({ available }) => partsOf(available).get(UNRESERVED) ?? NOTHING)
    .reduce(plus);
  const most = offers.length + state.settings.offersPerRun;
  const made: Made[] = [];
  const seen = { isDeferred: false, isLeft: false, isOffered: false };
  const starts = [...due.filter(({ isPromised }) => isPromised), ...due.filter(({ isPromised }) => !isPromised)];
  for (const [i, start] of starts.entries()) {
    const after = starts.slice(i + 1).flatMap(({ slots }) => slots);
    const request = ownerOf(start);
    const count = countOf(start.slots);
    const claim = isFirst ? claimBefore(request) : 0;
    const leavesTooLittle = [...request.need].some(([name, one]) => {
      return one * count + claim * (totals.get(name) ?? 0) > (free.get(name) ?? 0);
    });
    if (claim > 0 && start.isPromised) plan.rests.set(request.role, 2 * nowMs - request.stated.ticket!.promisedMs!);
    else if (claim > 0 && leavesTooLittle) {
      seen.isDeferred = true;
      continue;
    }
    const mayOffer = start.isPromised || offers.length < most;
    const tasks = mayOffer ? offer(state, { request, slots: start.slots, after }, made, offers) : 0;
    free = plus(free, new Map([...request.need].map(([name, one]) => [name, -one * tasks])));
    seen.isLeft ||= tasks < count;
    seen.isOffered ||= tasks > 0;
  }
  for (const {
    request: { framework, role },
  } of made) {
    refresh(state, framework, role);
    const isMore = framework.demands.get(role)!.some(({ wanted, ticket }) => wanted > 0 && ticket === undefined);
    if (isMore) state.gangs.isMore = true;
  }
  if (seen.isLeft && seen.isOffered) state.gangs.isMore = true;
  return seen.isDeferred;
}

/** Scalars as needed; all ports, except as many as other starts need. Null if something is not free. */
function resourcesFor(state: OracleState, agent: string, missing: Parts, after: readonly Slot[]): Resources | null {
  const { available } = state.agents.get(agent)!;
  const free = partsOf(available);
  if (minusParts(missing, free).size > 0) return null;
  const others = [...promisedOn(state, agent), ...after.filter((slot) => slot.agent === agent)];
  let resources = Resources.EMPTY;
  for (const [pool, amounts] of missing) {
    for (const [name, amount] of amounts) {
      const all = amountIn(free, pool, name);
      const promised = sum(others.map(({ parts }) => amountIn(parts, pool, name)));
      const last = (milli: number): Resources => lastOf(available, part(pool, name, milli));
      const isScalar = available.scalarQuantities().has(name);
      resources = resources.plus(isScalar ? last(amount) : last(all).minus(last(Math.min(promised, all - amount))));
    }
  }
  return resources;
}

/** Offers the tasks of the slots that are free, a gang only as a whole. Returns their number. */
function offer(
  state: OracleState,
  { request, slots, after }: { request: Waiting; slots: readonly Slot[]; after: readonly Slot[] },
  made: Made[],
  offers: Offer[],
): number {
  const {
    framework: { id: frameworkId },
    role,
    stated,
    lengthMs: durationMs,
  } = request;
  const found = slots.map((slot) => {
    const earlier = made.find((one) => one.request === request && offers[one.at]!.agentId === slot.agent);
    const needed = plusParts(slot.parts, earlier?.needed ?? NO_PARTS);
    const offered = earlier === undefined ? NO_PARTS : partsOf(offers[earlier.at]!.resources);
    return { slot, earlier, needed, resources: resourcesFor(state, slot.agent, minusParts(needed, offered), after) };
  });
  const fitting = found.filter(({ resources }) => resources !== null);
  if (request.isGang && fitting.length < found.length) return 0;
  const gang = request.isGang ? { gang: ++state.gangs.offered } : {};
  const endMs = state.timers.nowMs + durationMs;
  for (const {
    slot: { agent: agentId, count },
    earlier,
    needed,
    resources,
  } of fitting) {
    const agent = state.agents.get(agentId)!;
    state.give(agent, frameworkId, role, resources!);
    addEnd(state, { frameworkId, role, agentId, resources: resources! }, endMs, false);
    stated.wanted -= count;
    stated.ticket!.servedUntilMs = endMs;
    if (earlier !== undefined) {
      earlier.needed = needed;
      offers[earlier.at] = { ...offers[earlier.at]!, resources: offers[earlier.at]!.resources.plus(resources!) };
      continue;
    }
    const untilMs = Math.min(
      ...promisedOn(state, agentId)
        .map(({ startMs }) => startMs)
        .filter((at) => at >= endMs),
    );
    const maintenance = agent.maintenance?.unavailability ?? null;
    const unavailability = untilMs < (maintenance?.startMs ?? Infinity) ? { startMs: untilMs } : maintenance;
    const planned = {
      serial: request.id,
      ...(stated.id === undefined ? {} : { request: stated.id }),
      durationMs,
      endMs,
      ...(untilMs === Infinity ? {} : { untilMs }),
    };
    made.push({ request, needed, at: offers.length });
    offers.push({ frameworkId, role, agentId, resources: resources!, unavailability, planned, ...gang });
  }
  return countOf(fitting.map(({ slot }) => slot));
}

/** What is free now, and needed at a promised start unless something ends before it. Guarantees come first. */
function withhold(state: OracleState): void {
  if (!state.plan.later.some(({ isPromised }) => isPromised)) return;
  const cluster = clusterOf(state);
  const space = new OracleSpace(cluster);
  const taken = new Map<string, number>();
  for (const { id, available } of state.agentsInOrder()) {
    const slots = promisedOn(state, id);
    let needed = NO_PARTS;
    for (const { startMs } of slots) {
      const running = slots.filter((slot) => slot.startMs <= startMs && slot.startMs + slot.lengthMs > startMs);
      const ended = cluster.running.filter(({ agent, untilMs }) => agent === id && untilMs <= startMs);
      const all = running.map(({ parts }) => parts).reduce(plusParts);
      needed = plusParts(needed, minusParts(ended.map(({ parts }) => parts).reduce(minusParts, all), needed));
    }
    needed = minusParts(needed, minusParts(needed, partsOf(available)));
    for (const [name, amount] of needed.get(UNRESERVED) ?? NOTHING) {
      const allowed = Math.min(amount, space.surplus(space.usesAt(space.nowMs), name) - (taken.get(name) ?? 0));
      taken.set(name, (taken.get(name) ?? 0) + allowed);
      needed = minusParts(needed, part(UNRESERVED, name, amount - allowed));
    }
    state.plan.withheld.set(id, lastOf(available, needed));
  }
}
