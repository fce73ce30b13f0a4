/**
 * The agenda of a master's allocation cycle: which agents are offered first, and when a client may get more offers than
 * pacing normally allows. In each item, the sorters decide who gets an agent.
 */
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import { exclusiveAmounts } from '../offers/offer-table.js';
import type { MasterState } from '../state.js';
import { offerToProtected } from './awaited.js';
import { isEligible, mayOverdraw } from './client-state.js';
import { HEAD_START } from './constants.js';
import type { Events } from './events.js';
import { wantsMore } from './has-work.js';
import { equalPart } from './rations.js';
import type { Recipient } from './records.js';
import { endRotations, stopSkipping } from './rotations.js';
import { offerWhole, sweepCluster } from './whole-events.js';

/** What the agenda of one cycle works on. */
interface Context {
  readonly state: MasterState;
  readonly events: Events;
  readonly cycle: SteeredCycle;
  readonly isTick: boolean;
  /** A client whose pause has just ended. */
  readonly resumed: Recipient | null;
  /** The clients that may get further offers, although they have not answered yet (awaited.ts). */
  readonly overtaken: readonly Recipient[];
}

/** The items in their order. Each does nothing if it does not apply to the cycle. */
const AGENDA: readonly ((context: Context) => void)[] = [
  offerWholeAfterPause,
  liftLimits,
  offerFreed,
  offerReservedFirst,
  offerToOvertaken,
  offerAny,
  offerAfterRotations,
  addReservedAndGpus,
  fillEvents,
  offerWholeInTurn,
  forgetChanges,
];

export function runAgenda(context: Context): void {
  for (const item of AGENDA) item(context);
}

function isPaced({ flow }: MasterState): boolean {
  return flow.first !== Infinity && flow.recipients.size > 0;
}

/**
 * Whether the cycle visits all agents. If offers are rate-limited, it visits not just those that have triggered it.
 * That makes each OFFERS event as complete as possible.
 */
function visitsAll({ state, cycle }: Context): boolean {
  return cycle.candidates === null || (isPaced(state) && state.flow.passesOn);
}

function offerWholeAfterPause({ state, events, cycle, resumed }: Context): void {
  if (resumed !== null) offerWhole(state, events, cycle, resumed);
}

/**
 * At a tick in a cluster within the budget, lets clients get any number of offers, so that all free agents are offered
 * as in Mesos. Exceptions:
 * - A client with unanswered offers (`holding`) gets at most the number of agents divided by the number of clients.
 * - A client keeps its limit if it is paused or at its quota, or if its events are still growing after a REVIVE.
 */
function liftLimits({ state, events, isTick }: Context): void {
  if (!isPaced(state) || !isTick || !state.flow.budget.coversCluster) return;

  for (const recipient of state.flow.recipients.values()) {
    if (recipient.state === 'holding') events.allow(recipient, equalPart(state));
    else if (isEligible(recipient) && recipient.maxEvent === Infinity) events.allow(recipient, Infinity);
  }
}

/**
 * Offers the agents on which resources have just become free. For these offers, a client may exceed its rate limit by
 * overdrawing its token bucket.
 */
function offerFreed(context: Context): void {
  const { state, events, cycle } = context;
  const { flow, nowMs } = state;
  const { steering } = state.allocator;
  const [oldest] = flow.recipients.values();
  if (flow.freed.size === 0 || !isPaced(state) || !visitsAll(context) || !mayOverdraw(state, oldest!)) return;

  // When comparing shares, ignore unanswered offers that are unusable, such as memory without cpus. Such offers inflate
  // a framework's dominant share, and the framework would lose the freed cpus to a competitor.
  const wanting = [...state.offered].filter(({ recipients }) => {
    return [...recipients.values()].some((recipient) => wantsMore(recipient, nowMs));
  });
  const visit = (): void => events.visit(cycle, steering.usableAmong(flow.freed), true);

  // If a framework has just become a holder, let clients with work win ties between equal shares. Normally the client
  // with the fewest grants wins, which favours new frameworks. A series of new holders could then lock the same agents
  // for 10 s each.
  const preferred = flow.hasNewHolder ? flow.takers : [];
  for (const { client } of preferred) steering.addGrants(client, -HEAD_START);
  steering.withoutLeftovers(exclusiveAmounts(wanting), visit);
  for (const { client } of preferred) steering.addGrants(client, HEAD_START);
  flow.hasNewHolder = false;

  for (const [recipient, { allowed, offered }] of events.byRecipient) {
    if (offered > allowed) events.allow(recipient, flow.budget.leastEvent);
  }
}

function offerReservedFirst({ state, events, cycle }: Context): void {
  if (!isPaced(state)) return;
  for (const recipient of state.flow.opened) offerReserved(state, events, cycle, recipient);
}

function offerToOvertaken(context: Context): void {
  const { state, events, cycle, overtaken } = context;
  if (overtaken.length > 0 && isPaced(state) && visitsAll(context)) offerToProtected(state, events, cycle, overtaken);
}

/** Offers the free agents in random order, within each client's limit. */
function offerAny(context: Context): void {
  const { events, cycle } = context;
  events.visit(cycle, visitsAll(context) ? null : cycle.candidates);
}

/** At a tick, the agents that no other client has taken go back to the clients that declined them. */
function offerAfterRotations({ state, events, cycle, isTick }: Context): void {
  if (isTick && endRotations(state, cycle.offeredAgents())) events.visit(cycle, null);
}

/** Adds the agents to each event that a small event would otherwise hardly ever have. */
function addReservedAndGpus({ state, events, cycle }: Context): void {
  if (!isPaced(state)) return;

  for (const recipient of events.byRecipient.keys()) {
    if (!state.flow.opened.has(recipient)) offerReserved(state, events, cycle, recipient);
    offerGpus(state, events, cycle, recipient);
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
 * Tops up OFFERS events that are below their maximum size. It adds agents that the client has declined earlier, and
 * that no other client has taken.
 */
function fillEvents({ state, events, cycle }: Context): void {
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

function offerWholeInTurn({ state, events, cycle, isTick }: Context): void {
  if (isTick && !state.flow.budget.coversCluster) sweepCluster(state, events, cycle);
}

/** Forgets the changes that this cycle has dealt with. */
function forgetChanges(context: Context): void {
  const { flow } = context.state;
  flow.opened.clear();
  if (!visitsAll(context)) return;

  flow.freed.clear();
  flow.returned.clear();
}
