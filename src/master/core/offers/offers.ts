/**
 * Offers and inverse offers: sending, rescinding, declining and timeouts. The allocator keeps an exclusive offer's
 * resources allocated to its framework until the offer is recovered or used.
 *
 * All offers have the same timeout, so they expire in the order of `state.offers`, and one timer is enough.
 */
import type { Allocation, Filters, OfferRows } from '../../../allocator/model.js';
import { OfferColumns } from '../../../allocator/offers/offer-rows.js';
import type { UnavailabilityMessage } from '../../../protocol/messages/common.js';
import type { InverseOfferMessage, OfferMessage } from '../../../protocol/messages/offer.js';
import type { AgentId, FrameworkId, OfferId } from '../../../protocol/schema/schema.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { resourcesToMessages } from '../../../resources/message-form.js';
import type { Resources } from '../../../resources/resources.js';
import { isOffered, skipIfSilent } from '../agents/conditions.js';
import type { MasterEffect } from '../events.js';
import { noteAnswered, noteDeclined, noteSent, noteUnsent } from '../flow/responses.js';
import { runFlow } from '../flow/run.js';
import { renewExpectedEnds } from '../forecast/expected-ends.js';
import { noteAge, noteResponse, watchAge } from '../optimistic/exclusivity.js';
import { fragmentsIn, trimGrant } from '../optimistic/overlaps.js';
import { toFramework, warn } from '../send.js';
import type { Agent, Framework, Gang, InverseOffer, MasterState, Offer } from '../state.js';
import { validateInverseOffers } from '../validation/index.js';
import { inverseFiltersFromNow, lastingFromNow } from './filters.js';
import { addExclusive, deleteExclusive, deleteOptimistic, findOffer, openOffersOf } from './offer-table.js';
import { watchSilence } from './silence.js';

export function newOfferId(state: MasterState): OfferId {
  return `${state.settings.masterInfo.id}-O${state.nextOffer++}` as OfferId;
}

/** Runs the allocator and sends OFFERS and INVERSE_OFFERS. */
export function allocate(state: MasterState, effects: MasterEffect[]): void {
  const { flow, nowMs } = state;
  const isBatch = Math.min(state.reofferAtMs, flow.dueMs) <= nowMs;
  state.allocateAtMs = Infinity;
  state.allocatedMs = nowMs;
  if (isBatch) state.reofferAtMs = Infinity;

  if (state.scheduled.gapsEndMs <= nowMs) rescindEndedGaps(state, effects);
  renewExpectedEnds(state);

  sendRows(state, runFlow(state, isBatch), effects);
}

/** Sends offers that were made outside of an allocation run. */
export function sendAllocation(state: MasterState, allocation: Allocation, effects: MasterEffect[]): void {
  sendRows(state, OfferColumns.of(allocation), effects);
}

function sendRows(state: MasterState, rows: OfferRows, effects: MasterEffect[]): void {
  const byFramework = new Map<Framework, OfferMessage[]>();
  const gangs = new Map<number, Gang>();
  const broken = brokenGangs(state, rows);
  const add = (parties: Parties, resources: Resources, row: number): void => {
    let messages = byFramework.get(parties.framework);
    if (messages === undefined) byFramework.set(parties.framework, (messages = []));
    messages.push(makeOffer(state, parties, resources, rows, row, gangs));
  };

  // Put off new offers to frameworks that hold optimistic offers (`ofHolders`). Such a new offer may repeat resources
  // that its framework already has on offer, so `trimGrant` must trim it. The amount to trim depends on what the other
  // frameworks are offered, so their offers are made first.
  const ofHolders: [Parties, number][] = [];
  const unsent: number[] = [];
  for (let row = 0; row < rows.count; row++) {
    const parties = partiesOf(state, rows, row);
    if (parties === null || broken.has(rows.gang(row))) unsent.push(row);
    else if (parties.framework.optimisticOffers.size > 0 && !parties.isForDemand) ofHolders.push([parties, row]);
    else add(parties, rows.resources(row), row);
  }

  if (unsent.length > 0) state.allocator.recoverRows(rows, unsent);

  for (const [parties, row] of ofHolders) {
    for (const fragment of fragmentsIn(state, parties, rows.resources(row)))
      rescindOptimistically(state, fragment, effects);

    const resources = trimGrant(state, parties, rows.resources(row));
    if (resources.isEmpty) unsent.push(row);
    else add(parties, resources, row);
  }
  if (ofHolders.length > 1) state.optimistic.mayExceedQuota = true;
  for (const row of unsent) noteUnsent(state, rows.frameworkId(row), rows.role(row));

  for (const [framework, offers] of byFramework) {
    framework.counters.offersSent += offers.length;
    framework.lastOfferMs = state.nowMs;
    noteSent(state, framework);
    watchSilence(state, framework, effects);
    if (state.offered.has(framework)) watchAge(state, framework, state.nowMs, effects);
    toFramework(framework, { type: 'OFFERS', offers }, effects);
  }
  if (rows.inverseOffers.length > 0) sendInverseOffers(state, rows, effects);
  armOfferTimer(state, effects);
}

type Parties = Pick<Offer, 'framework' | 'agent' | 'role' | 'isForDemand'>;

/** The framework and agent of an offer row (one offer in the allocator's result); null if it cannot be sent. */
function partiesOf(state: MasterState, rows: OfferRows, row: number): Parties | null {
  const framework = state.frameworks.get(rows.frameworkId(row) as FrameworkId);
  const agent = state.agents.get(rows.agentId(row) as AgentId);
  if (framework?.active !== true || agent === undefined || !isOffered(agent) || hasMaxExecutors(state, agent))
    return null;

  // The scheduler has made this decision for its own offers.
  const role = rows.role(row);
  if (agent.pingTimeouts > 0 && rows.planned(row) === undefined && skipIfSilent(state, { framework, agent, role })) {
    return null;
  }

  // Make no new offers on an agent while an ACCEPT of an optimistic offer is waiting there. That ACCEPT waits until the
  // agent's other offers are answered, so new offers could delay it forever. Offers for stated demand are exempt,
  // because they are answered at once.
  const isForDemand = framework.usesQueue || framework.demandRoles.has(role);
  return isForDemand || !state.optimistic.accepts.has(agent) ? { framework, agent, role, isForDemand } : null;
}

/** The gangs with at least one offer that cannot be sent. None of their offers may be sent. */
function brokenGangs(state: MasterState, rows: OfferRows): ReadonlySet<number | undefined> {
  const broken = new Set<number>();
  for (let row = 0; row < rows.count; row++) {
    const gang = rows.gang(row);
    if (gang !== undefined && partiesOf(state, rows, row) === null) broken.add(gang);
  }
  return broken;
}

/** Whether an agent has reached its maximum number of executors. */
export function hasMaxExecutors({ settings }: MasterState, { executors }: Agent): boolean {
  const { maxExecutorsPerAgent } = settings;
  if (maxExecutorsPerAgent === undefined) return false;
  let running = 0;
  for (const ofFramework of executors.values()) running += ofFramework.size;
  return running >= maxExecutorsPerAgent;
}

function makeOffer(
  state: MasterState,
  { framework, agent, role, isForDemand }: Parties,
  resources: Resources,
  rows: OfferRows,
  row: number,
  gangs: Map<number, Gang>,
): OfferMessage {
  const id = newOfferId(state);
  const number = rows.gang(row);
  const planned = rows.planned(row);
  const gang: Gang | null = number === undefined ? null : (gangs.get(number) ?? { id, offers: new Set() });
  const offer: Offer = {
    id,
    frameworkId: framework.id,
    agentId: agent.id,
    framework,
    agent,
    role,
    resources,
    rows: resources === rows.resources(row) ? rows : null,
    row,
    madeMs: state.nowMs,
    isForDemand,
    isOptimistic: false,
    gang,
    planned,
  };
  if (planned !== undefined) {
    const { scheduled } = state;
    scheduled.gapsEndMs = Math.min(scheduled.gapsEndMs, planned.untilMs ?? Infinity);
    scheduled.offers.set(planned.serial, (scheduled.offers.get(planned.serial) ?? new Set<Offer>()).add(offer));
  }
  if (number !== undefined && gang !== null) gangs.set(number, gang);
  gang?.offers.add(offer);
  addExclusive(state, offer);
  return offerMessage(offer);
}

/** An offer as sent to its framework; the role is included only for MULTI_ROLE frameworks. */
export function offerMessage(offer: Offer): OfferMessage {
  const { framework, agent, role, resources, planned } = offer;
  const unavailability = planned?.untilMs === undefined ? agent.unavailability : endOfGap(agent, planned.untilMs);
  const multiRole = framework.capabilities.has('MULTI_ROLE');
  const executors = agent.executors.get(framework.id);
  const { hostname, domain, attributes } = agent.info;
  const message: OfferMessage = {
    id: offer.id,
    frameworkId: framework.id,
    agentId: agent.id,
    hostname,
    url: (agent.url ??= urlOf(agent)),
    resources: resourcesToMessages(resources, multiRole ? role : undefined),
  };
  // Set the optional fields by assignment, which is several times as fast as object spreads.
  if (domain !== undefined) message.domain = domain;
  if (attributes !== undefined) message.attributes = attributes;
  if (executors !== undefined) message.executorIds = [...executors.keys()];
  if (unavailability !== null) message.unavailability = unavailability;
  if (multiRole) message.allocationInfo = { role };
  if (offer.gang !== null) message.gang = offer.gang.id;
  if (planned?.request !== undefined) message.request = planned.request;
  return message;
}

/**
 * The maintenance window to show in a backfill offer. The offer's tasks must end by `untilMs`, and the framework is
 * told so by a made-up window that begins at that time and has no end. If real maintenance of the agent begins earlier,
 * the real window is returned instead.
 */
function endOfGap({ unavailability }: Agent, untilMs: number): UnavailabilityMessage {
  return unavailability !== null && unavailability.startMs <= untilMs ? unavailability : { startMs: untilMs };
}

/** Rescinds expired backfill offers. Their resources were available only until a waiting request was due to start. */
function rescindEndedGaps(state: MasterState, effects: MasterEffect[]): void {
  state.scheduled.gapsEndMs = Infinity;
  const planned = [...state.scheduled.offers.values()].flatMap((ofRequest) => [...ofRequest]);
  for (const offer of planned) {
    const untilMs = offer.planned?.untilMs ?? Infinity;
    if (untilMs <= state.nowMs) rescindOffer(state, offer, effects);
    else state.scheduled.gapsEndMs = Math.min(state.scheduled.gapsEndMs, untilMs);
  }
}

export function urlOf(agent: Agent): NonNullable<OfferMessage['url']> {
  const address = { hostname: agent.info.hostname, ip: agent.ip, port: agent.info.port ?? 0 };
  return { scheme: 'http', address, path: '/slave(1)' };
}

/** Removes an offer from the open offers. If it was exclusive, its resources stay allocated to the framework. */
export function removeOffer(state: MasterState, offer: Offer): void {
  if (offer.isOptimistic) {
    noteAge(state, offer);
    deleteOptimistic(state, offer);
    return;
  }

  deleteExclusive(state, offer);
  noteAnswered(state, offer);
  offer.gang?.offers.delete(offer);
  if (offer.planned === undefined) return;

  const ofRequest = state.scheduled.offers.get(offer.planned.serial);
  ofRequest?.delete(offer);
  if (ofRequest?.size === 0) state.scheduled.offers.delete(offer.planned.serial);
}

/** Recovers an offer's resources without notifying the framework. */
export function discardOffer(state: MasterState, offer: Offer, filters: Filters | null = null): void {
  recover(state, [offer], filters);
  removeOffer(state, offer);
}

/** Rescinds an offer and returns its resources to the allocator. The offers of a gang are rescinded together. */
export function rescindOffer(state: MasterState, offer: Offer, effects: MasterEffect[]): void {
  if (findOffer(state, offer.id) === undefined) return;
  for (const one of offer.gang === null ? [offer] : [...offer.gang.offers]) {
    one.framework.counters.offersRescinded++;
    toFramework(one.framework, { type: 'RESCIND', offerId: one.id }, effects);
    discardOffer(state, one);
  }
}

/**
 * Rescinds an offer for a reason of the optimistic flow: its resources or its quota are taken, or a larger offer
 * replaces it. An ACCEPT may still name it for a while, and is then handled as one of an optimistic offer.
 */
export function rescindOptimistically(state: MasterState, offer: Offer, effects: MasterEffect[]): void {
  rescindOffer(state, offer, effects);
  state.optimistic.rescinded.add({ ...offer, rows: null, isOptimistic: true }, state.nowMs);
}

/**
 * Makes the offers of an agent or framework invalid for good, or those that `isAffected` selects. That includes the
 * offers that the optimistic flow has rescinded before.
 */
export function invalidateOffers(
  state: MasterState,
  owner: Agent | Framework,
  effects: MasterEffect[],
  isAffected: (offer: Offer) => boolean = () => true,
): void {
  const { rescinded } = state.optimistic;
  for (const offer of openOffersOf(owner)) if (isAffected(offer)) rescindOffer(state, offer, effects);
  for (const offer of rescinded.of(owner)) if (isAffected(offer)) rescinded.forget(offer.framework, offer.id);
}

/** Rescinds the other offers of a gang after one of its offers was declined. */
export function rescindGang(state: MasterState, { gang }: Offer, effects: MasterEffect[]): void {
  const [other] = gang?.offers ?? [];
  if (other !== undefined) rescindOffer(state, other, effects);
}

/**
 * Handles DECLINE: returns the offered resources to the allocator, and sets the call's offer filter (5 s by default).
 * Unknown offers are ignored.
 */
export function decline(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'DECLINE'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_decline_offers++;
  const filters = call.filters ?? {};
  const declined: Offer[] = [];
  for (const id of call.offerIds) {
    const offer = findOffer(state, id);
    if (offer === undefined || offer.framework !== framework) {
      state.optimistic.rescinded.forget(framework, id);
      warn(effects, 'ignoring decline of offer that is no longer valid', { offer: id, framework: framework.id });
      continue;
    }
    removeOffer(state, offer);
    framework.counters.offersDeclined++;
    declined.push(offer);
  }
  recover(state, declined, filters);
  for (const offer of declined) rescindGang(state, offer, effects);

  noteDeclined(state, declined, filters);
  if (declined.length > 0) noteResponse(state, declined[0]!, true);
}

/**
 * Returns the resources of offers to the allocator. Consecutive exclusive offers that stem from the same allocation run
 * go back in a single call.
 */
function recover(state: MasterState, offers: readonly Offer[], asked: Filters | null): void {
  const { allocator } = state;
  const filters = asked && lastingFromNow(state, asked);
  let numbers: number[] = [];
  offers.forEach((offer, at) => {
    if (offer.isOptimistic) return allocator.optimistic.refuse(offer, filters);
    if (offer.rows === null) return allocator.recoverOffers([offer], filters);

    numbers.push(offer.row);
    const next = offers[at + 1];
    if (next?.rows === offer.rows && !next.isOptimistic) return;

    allocator.recoverRows(offer.rows, numbers, filters);
    numbers = [];
  });
}

/**
 * Sets the timer for the oldest offer's timeout. Removing that offer does not cancel the timer: it fires anyway, and is
 * then set for the next offer.
 */
function armOfferTimer(state: MasterState, effects: MasterEffect[]): void {
  const { offerTimeoutMs } = state.settings;
  if (offerTimeoutMs === undefined || state.offersAtMs !== Infinity) return;
  const firstMs = Math.min(oldestOf(state.offers), oldestOf(state.inverseOffers));
  if (firstMs === Infinity) return;
  state.offersAtMs = firstMs + offerTimeoutMs;
  effects.push({ type: 'SetTimer', timer: 'offers', atMs: state.offersAtMs });
}

function oldestOf(offers: ReadonlyMap<OfferId, { readonly madeMs: number }>): number {
  for (const offer of offers.values()) return offer.madeMs;
  return Infinity;
}

/** Rescinds offers that have exceeded the offer timeout. */
export function timeOutOffers(state: MasterState, effects: MasterEffect[]): void {
  const { offerTimeoutMs } = state.settings;
  state.offersAtMs = Infinity;
  if (offerTimeoutMs === undefined) return;
  const latestMs = state.nowMs - offerTimeoutMs;
  for (const offer of state.offers.values()) {
    if (offer.madeMs > latestMs) break;
    rescindOffer(state, offer, effects);
  }
  for (const inverseOffer of state.inverseOffers.values()) {
    if (inverseOffer.madeMs > latestMs) break;
    withdrawInverseOffer(state, inverseOffer);
    removeInverseOffer(state, inverseOffer, true, effects);
  }
  armOfferTimer(state, effects);
}

function sendInverseOffers(state: MasterState, rows: OfferRows, effects: MasterEffect[]): void {
  const byFramework = new Map<Framework, InverseOfferMessage[]>();
  for (const { frameworkId, agentId } of rows.inverseOffers) {
    const framework = state.frameworks.get(frameworkId as FrameworkId);
    const agent = state.agents.get(agentId as AgentId);
    if (framework?.active !== true || agent?.active !== true || agent.unavailability === null) continue;
    let messages = byFramework.get(framework);
    if (messages === undefined) byFramework.set(framework, (messages = []));
    messages.push(makeInverseOffer(state, framework, agent, agent.unavailability));
  }
  for (const [framework, inverseOffers] of byFramework) {
    toFramework(framework, { type: 'INVERSE_OFFERS', inverseOffers }, effects);
  }
}

function makeInverseOffer(
  state: MasterState,
  framework: Framework,
  agent: Agent,
  unavailability: UnavailabilityMessage,
): InverseOfferMessage {
  const id = newOfferId(state);
  const ids = { id, frameworkId: framework.id, agentId: agent.id };
  const inverseOffer: InverseOffer = { ...ids, framework, agent, unavailability, madeMs: state.nowMs };
  state.inverseOffers.set(id, inverseOffer);
  framework.inverseOffers.add(inverseOffer);
  agent.inverseOffers.add(inverseOffer);
  return { ...ids, url: urlOf(agent), unavailability };
}

/** Marks an inverse offer as no longer outstanding in the allocator, although the framework has not answered it. */
export function withdrawInverseOffer(state: MasterState, { agent, framework, notice }: InverseOffer): void {
  if (notice !== undefined || agent.unavailability === null) return;
  state.allocator.updateInverseOffer(agent.id, framework.id, null);
}

export function removeInverseOffer(
  state: MasterState,
  inverseOffer: InverseOffer,
  rescind: boolean,
  effects: MasterEffect[],
): void {
  const { id, framework, agent } = inverseOffer;
  state.inverseOffers.delete(id);
  framework.inverseOffers.delete(inverseOffer);
  agent.inverseOffers.delete(inverseOffer);
  if (rescind) toFramework(framework, { type: 'RESCIND_INVERSE_OFFER', inverseOfferId: id }, effects);
}

/** ACCEPT_INVERSE_OFFERS and DECLINE_INVERSE_OFFERS: records the response in the allocator; unknown ids are ignored. */
export function respondToInverseOffers(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'ACCEPT_INVERSE_OFFERS'> | MessageOf<'DECLINE_INVERSE_OFFERS'>,
  effects: MasterEffect[],
): void {
  const refusal = validateInverseOffers(call.inverseOfferIds, framework.id, (id) => state.inverseOffers.get(id));
  if (refusal !== null) warn(effects, `${call.type} used invalid inverse offers`, { reason: refusal });
  const answer = call.type === 'ACCEPT_INVERSE_OFFERS' ? 'ACCEPT' : 'DECLINE';
  for (const id of call.inverseOfferIds) {
    const inverseOffer = state.inverseOffers.get(id);
    if (inverseOffer === undefined || inverseOffer.framework !== framework) continue;
    const { agent, notice } = inverseOffer;
    if (notice !== undefined) notice.isAccepted = answer === 'ACCEPT';
    else
      state.allocator.updateInverseOffer(
        agent.id,
        framework.id,
        answer,
        inverseFiltersFromNow(state, call.filters ?? {}),
      );
    removeInverseOffer(state, inverseOffer, false, effects);
  }
}
