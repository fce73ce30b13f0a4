/**
 * Directs the master's allocation cycles: which agents are offered first, and when a client may get more offers than
 * pacing normally allows.
 */
import type { OfferRows } from '../../../allocator/model.js';
import type { Steer, SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import { exclusiveAmounts } from '../offers/offer-table.js';
import type { MasterState } from '../state.js';
import { offerToProtected, protectAwaited } from './awaited.js';
import { isEligible, mayOverdraw, nextTimeout, transition } from './client-state.js';
import { Events } from './events.js';
import { equalPart } from './rations.js';
import { creditNewAgents, noteSeenAll } from './recipients.js';
import { type Recipient, wantsMore } from './records.js';
import { continueRotations, endRotations, stopSkipping } from './rotations.js';
import { offerWhole, pauseIfSplit, sweepCluster } from './whole-events.js';

/**
 * Subtracted from a client's count of grants to make it win ties: among equal shares, the client with the fewest grants
 * goes first. The value exceeds any real count, but is small enough to keep floating-point sums exact.
 */
const HEAD_START = 2 ** 32;

/**
 * Runs the allocator with offer pacing, and returns its offers. `isBatch` forces a cycle over all agents, even if the
 * periodic allocation run is not due.
 */
export function runFlow(state: MasterState, isBatch: boolean): OfferRows {
  const { allocator, flow, agents, nowMs } = state;
  const { steering } = allocator;
  const run = (): OfferRows => (isBatch ? allocator.allocateRows(nowMs) : allocator.runRows(nowMs));
  if (!state.settings.adaptiveOffers) return run();

  const isTick = nowMs >= flow.tickMs + steering.intervalMs && (isBatch || nowMs >= steering.nextBatchMs);
  flow.budget.resize(nowMs, agents.size, flow.recipients.size);
  const resumed = fireTimeouts(state);
  if (isTick) tick(state);
  continueRotations(state, isTick);

  const events = new Events(state);
  const overtaken = protectAwaited(state, events);

  const steer: Steer = {
    direct(cycle) {
      if (resumed !== null) offerWhole(state, events, cycle, resumed);
      direct(state, events, cycle, isTick && cycle.isBatch, overtaken);
    },
    isShutOut: ({ room, overdraft }) => room === 0 && overdraft === 0,
  };
  flow.dueMs = Infinity;
  const rows = steering.steer(exclusiveAmounts(state.offered), steer, run);

  events.settle();
  planNextCycle(state);
  return rows;
}

/**
 * Advances the pacing state of every client whose timeout has expired. Returns the first client that thereby leaves the
 * state `paused`, or null if none does. The caller sends that client a whole event.
 */
function fireTimeouts(state: MasterState): Recipient | null {
  let resumed: Recipient | null = null;
  for (let due = nextTimeout(state); due !== undefined && due.untilMs <= state.nowMs; due = nextTimeout(state)) {
    if (due.state === 'paused') resumed ??= due;
    transition(state, due, 'timeout');
  }
  return resumed;
}

function tick(state: MasterState): void {
  const { flow, nowMs } = state;
  for (const recipient of flow.recipients.values()) {
    if (recipient.state === 'open' && !flow.opened.has(recipient)) noteSeenAll(state, recipient);

    creditNewAgents(state, recipient);
    transition(state, recipient, 'changed');
    pauseIfSplit(state, recipient);
  }
  flow.tickMs = nowMs;
}

function direct(
  state: MasterState,
  events: Events,
  cycle: SteeredCycle,
  isTick: boolean,
  overtaken: readonly Recipient[],
): void {
  const { flow } = state;
  const isPaced = flow.first !== Infinity && flow.recipients.size > 0;

  // If offers are rate-limited, consider all agents (null means all), not just those that triggered this cycle. That
  // makes each OFFERS event as complete as possible.
  const agents = isPaced && flow.passesOn ? null : cycle.candidates;

  if (isPaced) {
    if (isTick && flow.budget.coversCluster) liftLimits(state, events);
    if (agents === null) offerFreed(state, events, cycle);
    for (const recipient of flow.opened) offerReserved(state, events, cycle, recipient);
    if (agents === null && overtaken.length > 0) offerToProtected(state, events, cycle, overtaken);
  }

  events.visit(cycle, agents);
  if (isTick && endRotations(state, cycle.offeredAgents())) events.visit(cycle, null);

  for (const recipient of isPaced ? events.byRecipient.keys() : []) {
    if (!flow.opened.has(recipient)) offerReserved(state, events, cycle, recipient);
    offerGpus(state, events, cycle, recipient);
  }

  fillEvents(state, events, cycle);
  if (isTick && !flow.budget.coversCluster) sweepCluster(state, events, cycle);

  if (agents === null) {
    flow.freed.clear();
    flow.returned.clear();
  }
  flow.opened.clear();
}

/**
 * Lets clients get any number of offers in this cycle, so that all free agents are offered as in Mesos. Exceptions:
 * - A client with unanswered offers (`holding`) gets at most the number of agents divided by the number of clients.
 * - A client keeps its limit if it is paused or at its quota, or if its events are still growing after a REVIVE.
 */
function liftLimits(state: MasterState, events: Events): void {
  for (const recipient of state.flow.recipients.values()) {
    if (recipient.state === 'holding') events.allow(recipient, equalPart(state));
    else if (isEligible(recipient) && recipient.maxEvent === Infinity) events.allow(recipient, Infinity);
  }
}

/** Offers a client the agents on which its role has volumes or reservations, even if its OFFERS event is full. */
function offerReserved({ allocator }: MasterState, events: Events, cycle: SteeredCycle, recipient: Recipient): void {
  const reserved = allocator.steering.reservedFor(recipient.client.role.name);
  if (reserved.length === 0) return;

  const { allowed, offered } = events.of(recipient);
  events.allow(recipient, allowed + offered);
  for (const agents of reserved) events.visit(cycle, agents);
  events.allow(recipient, allowed);
}

/** Whether the framework's latest task used GPUs, or it accepts GPUs and has launched no task yet. */
function mayNeedGpus({ client, history }: Recipient): boolean {
  return client.framework.capabilities.has('GPU_RESOURCES') && history.latestTask?.get('gpus') !== 0;
}

/**
 * Adds agents with GPUs to a full OFFERS event, if the client may need GPUs. The allocator considers these agents last,
 * so a small event would never include them. The event may double in size, or grow by just one agent if the framework
 * has not launched a task yet.
 */
function offerGpus(state: MasterState, events: Events, cycle: SteeredCycle, recipient: Recipient): void {
  const { allocator, flow, nowMs } = state;
  const { allowed, offered } = events.of(recipient);
  if (!mayNeedGpus(recipient) || offered === 0 || offered < allowed || flow.awaited.has(recipient)) return;

  // Also include clients that have not answered their last offers yet. Otherwise the fastest client would get all GPUs.
  const hasLaunched = recipient.history.latestTask !== null;
  const awaited = hasLaunched ? [...flow.awaited.keys()] : [];
  const competitors = [recipient, ...awaited.filter((other) => mayNeedGpus(other) && wantsMore(other, nowMs))];
  const limits = competitors.map((one) => events.of(one).allowed);

  for (const one of competitors) events.allow(one, events.of(one).offered + (hasLaunched ? allowed : 1));
  events.visit(cycle, allocator.steering.gpuAgents());
  competitors.forEach((one, at) => events.allow(one, limits[at]!));
}

/**
 * Offers the agents on which resources have just become free. For these offers, a client may exceed its rate limit by
 * overdrawing its token bucket.
 */
function offerFreed(state: MasterState, events: Events, cycle: SteeredCycle): void {
  const { flow, nowMs } = state;
  const { steering } = state.allocator;
  const [oldest] = flow.recipients.values();
  if (flow.freed.size === 0 || !mayOverdraw(state, oldest!)) return;

  // When comparing shares, ignore unanswered offers that are unusable, such as memory without cpus. Such offers inflate
  // a framework's dominant share, and the framework would lose the freed cpus to a competitor.
  const wanting = [...state.offered].filter(({ recipients }) => {
    return [...recipients.values()].some((recipient) => wantsMore(recipient, nowMs));
  });
  const visit = (): void => events.visit(cycle, steering.usableAmong(flow.freed), true);

  // If a framework has just been found to leave its offers unanswered, let clients with work win ties between equal
  // shares. Normally the client with the fewest grants wins, which favours new frameworks. A series of new frameworks
  // that never answer could then lock the same agents for 10 s each.
  const preferred = flow.hasNewHolder ? flow.takers : [];
  for (const { client } of preferred) steering.addGrants(client, -HEAD_START);
  steering.withoutLeftovers(exclusiveAmounts(wanting), visit);
  for (const { client } of preferred) steering.addGrants(client, HEAD_START);
  flow.hasNewHolder = false;

  for (const [recipient, { allowed, offered }] of events.byRecipient) {
    if (offered > allowed) events.allow(recipient, flow.budget.leastEvent);
  }
}

/**
 * Tops up OFFERS events that are below their maximum size. It adds agents that the client has declined earlier, and
 * that no other client has taken.
 */
function fillEvents(state: MasterState, events: Events, cycle: SteeredCycle): void {
  let isAnyOpened = false;
  for (const [recipient, { allowed, offered }] of events.byRecipient) {
    if (offered === 0 || offered >= allowed) continue;

    // Visit the agents again if the client may now get agents that it had declined, or if its grant limit (`room`) is
    // used up. The limit can run out before the event is full: if stages 1 and 2 both grant resources of the same
    // agent, the two grants are merged into one offer.
    if (stopSkipping(state, recipient, cycle) || recipient.client.room === 0) isAnyOpened = true;
    events.allow(recipient, allowed);
  }

  if (isAnyOpened) events.visit(cycle, null);
}

function planNextCycle(state: MasterState): void {
  const { flow, allocator, nowMs } = state;
  const needsTick = flow.rotations.size > 0 || flow.budget.isFilling || flow.filtersEndMs > nowMs;
  const tickMs = needsTick && flow.recipients.size > 0 ? flow.tickMs + allocator.steering.intervalMs : Infinity;
  flow.dueMs = Math.min(flow.dueMs, tickMs, nextTimeout(state)?.untilMs ?? Infinity);
}
