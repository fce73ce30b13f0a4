/** Holds the resources released by victims, and offers them to the preemptor as soon as its tasks fit. */
import { countTasks } from '../../../allocator/demand/demand.js';
import type { Used } from '../../../allocator/model.js';
import type { Shortage, WaitingRequest } from '../../../allocator/preemption/shortages.js';
import { backoffMs } from '../../../base/backoff.js';
import { Resources } from '../../../resources/resources.js';
import { amountsFor } from '../../../resources/task-resources.js';
import { intersection } from '../../../resources/transform.js';
import type { MasterEffect } from '../events.js';
import { sendAllocation } from '../offers/send-offers.js';
import type { Agent, Framework, MasterState, Offer } from '../state.js';
import { countersOf, type Preemption, type PreemptionState, type Room } from './model.js';
import { isLive, sumOf } from './task-facts.js';

/** The longest time for which a framework is barred from preempting after it has left the freed resources unused. */
const MAX_BACKOFF_MS = 3_600_000;

/** Freed resources on one agent that are about to be offered, and the number of tasks that they are for. */
interface Part {
  readonly room: Room;
  readonly tasks: number;
  readonly usable: Resources;
}

export function isComplete({ resources, held }: Room): boolean {
  return held.contains(resources);
}

/**
 * The free resources on the room's agent that the preemptor still needs and may take now.
 *
 * The scheduler keeps the resources of an ended service instance for its restart. The preemptor may take them only if
 * it outranks the service, or if the instance was a victim that this room waited for. Without the second rule, a
 * preempted service could simply take its resources back.
 */
function takeable({ allocator }: MasterState, shortage: Shortage, room: Room): Resources {
  const { agent, resources, held, offered, awaited, allowed } = room;
  const wanted = intersection(resources.minus(held), allocator.preemption.available(agent.id));
  if (wanted.isEmpty) return wanted;

  const freed = sumOf(awaited.filter((task) => !isLive(task)));
  const unclaimed = intersection(wanted, allocator.preemption.availableTo(shortage, agent.id).plus(freed));
  return allowed === null ? unclaimed : intersection(unclaimed, allowed.plus(freed).minus(held).minus(offered));
}

/**
 * Sets newly freed resources aside for the preemptor, so that they are not offered to other clients. Each agent's
 * resources go into a `Room`; returns the rooms that grew. Call it before every allocation.
 */
export function holdRooms(state: MasterState, { cause, shortage, rooms }: Preemption): Set<Room> {
  const grown = new Set<Room>();
  for (const room of rooms) {
    const more = takeable(state, shortage, room);
    if (more.isEmpty) continue;

    state.allocator.preemption.hold(cause, room.agent.id, more);
    room.held = room.held.plus(more);
    grown.add(room);
  }
  return grown;
}

/**
 * Gives resources that were set aside for a preemptor back to the allocator, unless their agent or framework was
 * removed meanwhile.
 */
function release(state: MasterState, { cause: { framework, role } }: Preemption, room: Room, part: Resources): void {
  const { agent } = room;
  room.held = room.held.minus(part);
  if (part.isEmpty || state.frameworks.get(framework.id) !== framework || state.agents.get(agent.id) !== agent) return;

  state.allocator.recoverResources(framework.id, agent.id, role, part);
}

/**
 * Cancels the preemption on these rooms' agents, and gives the collected resources back to the allocator. If the
 * preemptor is a gang, all rooms are released, because a gang's tasks must start together.
 */
export function releaseRooms(state: MasterState, preemption: Preemption, rooms: readonly Room[]): void {
  if (rooms.length === 0) return;

  const released = new Set(preemption.cause.request.gang === true ? preemption.rooms : rooms);
  preemption.rooms = preemption.rooms.filter((room) => !released.has(room));
  for (const room of released) release(state, preemption, room, room.held);
}

/** Scales a preemption down to `tasks` waiting tasks on one agent, and releases the resources no longer needed. */
export function shrinkRoom(state: MasterState, preemption: Preemption, room: Room, tasks: number): void {
  const { shortage } = preemption;
  if (tasks <= 0 || shortage.request.gang === true) {
    releaseRooms(state, preemption, [room]);
    return;
  }

  room.tasks = tasks;
  room.resources = state.allocator.preemption.partFor(shortage, shortage.request.index, tasks, room.resources);
  release(state, preemption, room, room.held.minus(room.resources));
}

/**
 * Offers the preemptor the resources collected in its rooms (one room per agent). A room is normally offered once it is
 * complete, that is, has all its resources. There are two special cases:
 * - A gang gets no offer until all its rooms are complete.
 * - A job that is not a gang gets an offer as soon as one of its tasks fits. This is checked only for the rooms in
 *   `grown`, which have just gained resources.
 *
 * If quota or the agent's state forbids an offer, the room keeps its resources.
 */
export function offerRooms(
  state: MasterState,
  preemption: Preemption,
  grown: ReadonlySet<Room>,
  effects: MasterEffect[],
): void {
  const { shortage, rooms } = preemption;
  const { request, taskClass, queue } = shortage;
  const calls = state.allocator.preemption;

  if (request.gang === true) {
    if (rooms.length === 0 || !rooms.every(isComplete)) return;

    const parts = rooms.map((room) => ({ room, tasks: room.tasks, usable: room.held }));
    if (offerParts(state, preemption, request, parts, effects) > 0) releaseRooms(state, preemption, rooms);
    return;
  }

  const fitsOne = (room: Room): boolean => room.tasks > 1 && countTasks(request, amountsFor(room.held), 1) > 0;
  const ready = rooms.filter((room) => isComplete(room) || (taskClass !== null && grown.has(room) && fitsOne(room)));
  if (ready.length === 0) return;

  // If jobs of a higher tier are waiting in the same job queue, offer the freed resources to them first. Otherwise they
  // would immediately preempt the tasks that are about to start on these resources.
  const above = taskClass === null ? [] : calls.inOrder(calls.shortagesOf(shortage, queue.tier), Infinity);
  const higher = new Set(above.map((portion) => portion.shortage).filter((one) => one.request.gang !== true));
  for (const room of ready) {
    for (const taker of [...higher, shortage]) fillRoom(state, preemption, room, taker, effects);
  }
}

/**
 * Offers the resources collected in `room` to the waiting requests of `taker`, in scheduling order. `taker` is either
 * the shortage for which the resources were freed, or a shortage of a higher tier.
 */
function fillRoom(
  state: MasterState,
  preemption: Preemption,
  room: Room,
  taker: Shortage,
  effects: MasterEffect[],
): void {
  const calls = state.allocator.preemption;
  const isOwn = taker === preemption.shortage;
  const hasLayout = (taker.taskClass?.layout ?? null) !== null;

  for (const request of calls.requestsOf(taker)) {
    // Count the tasks that fit. A request with a layout has no fixed task size, since it may take a whole agent, for
    // example. For such a request, assume one task, and let the trial allocation in `offerParts` check that it fits.
    const fitting = hasLayout ? 1 : countTasks(request, amountsFor(room.held), request.wanted);
    if (fitting === 0 || room.held.isEmpty) return;

    const tasks = Math.min(fitting, isOwn ? room.tasks : allowedIn(state, room, taker, request));
    if (tasks === 0) return;

    const isPart = taker.taskClass !== null && !hasLayout;
    const usable = isPart ? calls.partFor(taker, request.index, tasks, room.held) : room.held;
    const offered = offerParts(state, preemption, request, [{ room, tasks, usable }], effects);
    if (offered === 0) return;

    const most = room.tasks - (isOwn ? offered : 1);
    shrinkRoom(state, preemption, room, countTasks(preemption.shortage.request, amountsFor(room.resources), most));
  }
}

/**
 * How many waiting tasks of `taker` may use resources that a preemption has freed for a different request. Returns 0 if
 * the tasks need a particular GPU model or fixed ports, because the freed resources may not include them.
 */
function allowedIn(
  { allocator }: MasterState,
  { agent: { id } }: Room,
  taker: Shortage,
  { index }: WaitingRequest,
): number {
  const view = allocator.preemption.view(taker, index);
  const isParticular = view.sizes.gpusOn(id) !== null || view.sizes.ports.length > 0;
  return isParticular || view.placeOf(id) === null ? 0 : view.allowedOn(id);
}

/**
 * Offers the preemptor the resources collected for it. A new trial allocation first checks how much the preemptor may
 * still get. Returns the number of tasks that the offers cover.
 */
function offerParts(
  state: MasterState,
  preemption: Preemption,
  request: WaitingRequest,
  parts: readonly Part[],
  effects: MasterEffect[],
): number {
  const { cause } = preemption;
  const { framework, role } = cause;
  const own = state.preemption!;
  const calls = state.allocator.preemption;

  calls.returnGathered(cause);
  const result = calls.trial(cause, {
    request: request.index,
    tasks: parts.reduce((sum, { tasks }) => sum + tasks, 0),
    usable: new Map(parts.map(({ room, usable }) => [room.agent.id, usable])),
    placed: new Map(parts.map(({ room, tasks }) => [room.agent.id, tasks])),
    // The trial must not count the resources already collected in rooms against quota. A role that preempts its own
    // tasks would otherwise be charged both for its rooms and for the victims that still run, and could seem to exceed
    // its limit.
    released: [...own.running].flatMap((one) =>
      one.rooms.map(({ held }) => ({ role: one.cause.role, resources: held })),
    ),
  });
  if (result.tasks === 0) return 0;

  const offeredOn = new Map(result.offers.map(({ agentId, resources }) => [agentId, resources]));
  for (const { room } of parts) {
    const offered = offeredOn.get(room.agent.id) ?? Resources.EMPTY;
    release(state, preemption, room, offered);
    room.resources = room.resources.minus(offered);
    room.offered = room.offered.plus(offered);
  }

  const before = framework.offers.size;
  sendAllocation(state, { offers: calls.grant(cause, request.index, result), inverseOffers: [] }, effects);
  for (const offer of [...framework.offers].slice(before)) {
    expectUse(state, own, offer);
    if ((request.priority ?? 0) !== 0) own.priorities.set(offer, request.priority!);
  }

  countersOf(own, role).offered += result.tasks;
  return result.tasks;
}

/**
 * Starts a backoff for a framework that is being offered resources freed by preemption. Launching a task on the offer
 * cancels the backoff, so it only keeps a framework that wastes the offer from preempting again. Consecutive backoffs
 * grow longer. If a backoff is still running, it restarts with the same length.
 */
function expectUse({ nowMs }: MasterState, { freed, unused, settings }: PreemptionState, offer: Offer): void {
  const before = unused.get(offer.framework) ?? { count: 0, untilMs: 0 };
  const count = before.count + Number(before.untilMs <= nowMs);
  const delayMs = backoffMs(count, Math.max(settings.waitMs, 1000), MAX_BACKOFF_MS);

  freed.add(offer);
  unused.set(offer.framework, { count, untilMs: nowMs + delayMs, offer });
}

/**
 * The time until which the framework may not preempt, because it did not use the offer from its last preemption.
 * Returns 0 if there is no such offer, or if the framework still holds it as an exclusive offer.
 */
export function barredUntilMs({ unused }: PreemptionState, framework: Framework): number {
  const last = unused.get(framework);
  return last === undefined || framework.offers.has(last.offer) ? 0 : last.untilMs;
}

/** The resources on an agent that are set aside for preemptors, waiting gangs or waiting ACCEPT calls. */
export function heldOn({ preemption, frameworks, allocator, optimistic }: MasterState, agent: Agent): Used[] {
  const inRooms = [...(preemption?.running ?? [])].flatMap(({ cause: { framework, role }, rooms }) => {
    if (frameworks.get(framework.id) !== framework) return [];
    const there = rooms.filter((room) => room.agent === agent && !room.held.isEmpty);
    return there.map(({ held }) => ({ frameworkId: framework.id, role, resources: held }));
  });
  const ofAccepts = (optimistic.accepts.get(agent) ?? []).flatMap(({ offer: { framework, role }, held }) => {
    return held.isEmpty || frameworks.get(framework.id) !== framework
      ? []
      : [{ frameworkId: framework.id, role, resources: held }];
  });
  return [...inRooms, ...ofAccepts, ...allocator.preemption.gatheredOn(agent.id)];
}
