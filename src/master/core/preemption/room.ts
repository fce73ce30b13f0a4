/** The room of a preemption: held for the claimant as it becomes free, and offered when it is complete. */
import { countTasks } from '../../../allocator/demand/demand.js';
import type { Used } from '../../../allocator/model.js';
import type { WaitingRequest } from '../../../allocator/preemption/preemption-calls.js';
import type { TrialResult } from '../../../allocator/preemption/trial.js';
import { backoffMs } from '../../../base/backoff.js';
import { groupBy } from '../../../base/group-by.js';
import { equalQuantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import { amountsFor } from '../../../resources/task-resources.js';
import type { MasterEffect } from '../events.js';
import { sendAllocation } from '../offers/offers.js';
import type { Agent, MasterState, Task } from '../state.js';
import { isLive, sumOf } from './candidates.js';
import { type Claim, countersOf, type Place, type Preemption, type PreemptionState, type Victim } from './model.js';

/** A framework that does not use freed room waits twice as long each time, but no longer than this. */
const MAX_BACKOFF_MS = 3_600_000;

/** What a place lacks, and what its victims will free. */
interface Room {
  readonly missing: Resources;
  coming: Resources;
}

function common(a: Resources, b: Resources): Resources {
  return a.minus(a.minus(b));
}

/** The request of a claim in the current demand, which may have been stated again; null if it no longer waits. */
export function currentRequest({ allocator }: MasterState, claim: Claim): WaitingRequest | null {
  const queued = allocator.preemption.queuedRequest(claim, claim.request.index);
  if (queued !== undefined) return queued;
  const shapeOf = ({ id, gang, near, priority, agentId, constraints, count, durationMs }: WaitingRequest): string =>
    JSON.stringify([id, gang === true ? count : 0, near, priority ?? 0, agentId, constraints, durationMs]);
  const shape = shapeOf(claim.request);
  const isSame = (request: WaitingRequest): boolean =>
    equalQuantities(request.resources, claim.request.resources) && shapeOf(request) === shape;
  return allocator.preemption.waiting(claim).find(isSame) ?? null;
}

function tasksByAgent(victims: readonly Victim[]): Map<string, Task[]> {
  return groupBy(
    victims.flatMap(({ tasks }) => tasks),
    ({ agentId }) => agentId,
  );
}

/** What is free on the agent of a place and may be held. `tasks`: the victims there. */
function takeable({ allocator }: MasterState, { agent, held, allowed }: Place, tasks: readonly Task[]): Resources {
  const available = allocator.preemption.available(agent.id);
  if (allowed === null) return available;
  return common(available, allowed.plus(sumOf(tasks.filter((task) => !isLive(task)))).minus(held));
}

/** Holds what has become free. Call it before every allocation. */
export function holdRoom(state: MasterState, { claim, places, victims }: Preemption): void {
  const tasksOn = places.some(({ allowed }) => allowed !== null) ? tasksByAgent(victims) : null;
  for (const place of places) {
    const free = takeable(state, place, tasksOn?.get(place.agent.id) ?? []);
    const more = free.isEmpty ? free : common(place.room.minus(place.held), free);
    if (more.isEmpty) continue;
    state.allocator.preemption.hold(claim, place.agent.id, more);
    place.held = place.held.plus(more);
  }
}

/** Gives up places. The allocator has already freed what was held on a removed agent or for a removed framework. */
export function releasePlaces(state: MasterState, preemption: Preemption, places: readonly Place[]): void {
  const { framework, role } = preemption.claim;
  const released = new Set(places);
  preemption.places = preemption.places.filter((place) => !released.has(place));
  if (state.frameworks.get(framework.id) !== framework) return;
  for (const { agent, held } of places) {
    if (state.agents.get(agent.id) === agent) state.allocator.recoverResources(framework.id, agent.id, role, held);
  }
}

/** The victims without whose end a room stays incomplete; others may have ended instead. REQUIRES: `holdRoom`. */
export function neededVictims({ places, victims }: Preemption): Victim[] {
  const tasksOn = tasksByAgent(victims);
  const rooms = new Map<string, Room>(
    places.map(({ agent, room, held }) => {
      const coming = sumOf((tasksOn.get(agent.id) ?? []).filter(isLive));
      return [agent.id, { missing: room.minus(held), coming }];
    }),
  );
  return victims
    .toSorted((a, b) => b.cost - a.cost)
    .filter((victim) => {
      const parts = [...tasksByAgent([victim])].flatMap(([agentId, tasks]) => {
        const room = rooms.get(agentId);
        return room === undefined ? [] : [{ room, rest: room.coming.minus(sumOf(tasks.filter(isLive))) }];
      });
      if (parts.some(({ room, rest }) => !rest.contains(room.missing))) return true;
      for (const { room, rest } of parts) room.coming = rest;
      return false;
    });
}

/**
 * Offers the places that are complete; those of a gang only together. Quotas and agents may have changed, so this is
 * tried again first. Returns false if the allocator would no longer offer them.
 */
export function offerRoom(
  state: MasterState,
  own: PreemptionState,
  preemption: Preemption,
  request: WaitingRequest,
  effects: MasterEffect[],
): boolean {
  const { claim } = preemption;
  const isComplete = ({ room, held }: Place): boolean => held.contains(room);
  if (request.gang !== true) passOn(state, own, preemption, preemption.places.filter(isComplete), effects);
  const complete = preemption.places.filter(isComplete);
  if (complete.length === 0 || (request.gang === true && complete.length < preemption.places.length)) return true;
  state.allocator.preemption.returnGathered(claim);
  const tasks = Math.min(
    request.wanted,
    complete.reduce((sum, place) => sum + place.tasks, 0),
  );
  const result = tryIn(state, claim, complete, request, tasks);
  releasePlaces(state, preemption, complete);
  if (result.tasks > 0) sendRoom(state, own, preemption, request, result, effects);
  return result.tasks > 0;
}

/** Offers each place to the first request of a higher tier in the claimant's queue that fits into it. */
function passOn(
  state: MasterState,
  own: PreemptionState,
  preemption: Preemption,
  places: readonly Place[],
  effects: MasterEffect[],
): void {
  if (places.length === 0) return;
  const { claim } = preemption;
  const calls = state.allocator.preemption;
  let left = places;
  for (const higher of calls.above(claim, claim.request.index)) {
    if (left.length === 0) return;
    if (higher.gang === true) continue;
    let { wanted } = higher;
    const view = calls.view(claim, higher.index);
    left = left.filter((place) => {
      const { agent, held } = place;

      // The GPUs and ports of the place are those that the claimant needs.
      const isParticular = view.sizes.gpusOn(agent.id) !== null || view.sizes.ports.length > 0;
      if (wanted <= 0 || view.placeOf(agent.id) === null || isParticular) return true;

      const tasks = countTasks(higher, amountsFor(held), Math.min(wanted, view.allowedOn(agent.id)));
      const result = tasks === 0 ? null : tryIn(state, claim, [place], higher, tasks);
      if (result === null || result.tasks === 0) return true;
      releasePlaces(state, preemption, [place]);
      sendRoom(state, own, preemption, higher, result, effects);
      wanted -= result.tasks;
      return false;
    });
  }
}

/** What so many tasks of a request would be offered in complete places. */
function tryIn(
  { allocator }: MasterState,
  claim: Claim,
  places: readonly Place[],
  { index }: WaitingRequest,
  tasks: number,
): TrialResult {
  const usable = new Map(places.map(({ agent, held }) => [agent.id, held]));
  const placed = new Map(places.map((place) => [place.agent.id, Math.min(place.tasks, tasks)]));
  const released = places.map(({ held }) => ({ role: claim.role, resources: held }));
  return allocator.preemption.trial(claim, { request: index, tasks, usable, placed, released });
}

/** Makes the offers of a trial. REQUIRES: its places are released. */
function sendRoom(
  state: MasterState,
  own: PreemptionState,
  preemption: Preemption,
  request: WaitingRequest,
  result: TrialResult,
  effects: MasterEffect[],
): void {
  const { claim } = preemption;
  const { framework, role } = claim;
  const offers = state.allocator.preemption.grant(claim, request.index, result);
  const before = framework.offers.size;
  sendAllocation(state, { offers, inverseOffers: [] }, effects);
  for (const offer of [...framework.offers].slice(before)) {
    own.freed.add(offer);
    if ((request.priority ?? 0) !== 0) own.priorities.set(offer, request.priority!);
  }
  countersOf(own, role).offered += result.tasks;
  if (!preemption.hasOffered) expectUse(state, own, claim);
  preemption.hasOffered = true;
}

/** Until the framework launches a task in freed room, it cannot preempt again for a while. */
function expectUse({ nowMs }: MasterState, { unused, settings }: PreemptionState, { framework }: Claim): void {
  const count = (unused.get(framework)?.count ?? 0) + 1;
  const delayMs = backoffMs(count, Math.max(settings.waitMs, 1000), MAX_BACKOFF_MS);
  unused.set(framework, { count, untilMs: nowMs + delayMs });
}

/** What is allocated on an agent in addition to offers, tasks and executors: for claimants, and gathered by a gang. */
export function heldOn({ preemption, frameworks, allocator }: MasterState, agent: Agent): Used[] {
  const rooms = [...(preemption?.running.values() ?? [])].flatMap(({ claim: { framework, role }, places }) => {
    if (frameworks.get(framework.id) !== framework) return [];
    const held = places.filter((place) => place.agent === agent && !place.held.isEmpty);
    return held.map((place) => ({ frameworkId: framework.id, role, resources: place.held }));
  });
  return [...rooms, ...allocator.preemption.gatheredOn(agent.id)];
}
