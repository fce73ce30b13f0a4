/** The beginning of an offer: runs the allocator, records its rows as open offers, and sends them. */
import type { Allocation } from '../../../allocator/model.js';
import { OfferColumns } from '../../../allocator/offers/offer-rows.js';
import type { AgentId, FrameworkId } from '../../../protocol/schema/schema.js';
import type { Resources } from '../../../resources/resources.js';
import { isOffered, skipIfSilent } from '../agents/conditions.js';
import type { MasterEffect } from '../events.js';
import { noteSent, noteUnsent } from '../flow/responses.js';
import { runFlow } from '../flow/run.js';
import { renewExpectedEnds } from '../forecast/expected-ends.js';
import { watchAge } from '../optimistic/exclusivity.js';
import { fragmentsIn, trimGrant } from '../optimistic/overlaps.js';
import { toFramework } from '../send.js';
import type { Agent, Framework, Gang, MasterState, Offer } from '../state.js';
import { sendInverseOffers } from './inverse-offers.js';
import { offerMessages } from './offer-message.js';
import { addExclusive } from './offer-table.js';
import { rescindOffer, rescindOptimistically } from './offers.js';
import { watchSilence } from './silence.js';
import { armOfferTimer } from './timeouts.js';

/** Runs the allocator and sends OFFERS and INVERSE_OFFERS. */
export function allocate(state: MasterState, effects: MasterEffect[]): void {
  const { flow, nowMs } = state;
  const isBatch = Math.min(state.reofferAtMs, flow.dueMs) <= nowMs;
  state.allocateAtMs = Infinity;
  state.allocatedMs = nowMs;
  if (isBatch) state.reofferAtMs = Infinity;

  if (state.scheduled.gapsEndMs <= nowMs) rescindEndedGaps(state, effects);
  renewExpectedEnds(state);

  sendRows(state, runFlow(state, isBatch) as OfferColumns, effects);
}

/** Sends offers that were made outside of an allocation run. */
export function sendAllocation(state: MasterState, allocation: Allocation, effects: MasterEffect[]): void {
  sendRows(state, OfferColumns.of(allocation), effects);
}

function sendRows(state: MasterState, rows: OfferColumns, effects: MasterEffect[]): void {
  const agents = agentsOf(state, rows);
  const receivers = receiversOf(state, rows);
  const isSendable = (row: number): boolean => canSend(state, receivers[row]!, agents[row], rows, row);
  const broken = brokenGangs(rows, isSendable);

  const byFramework = new Map<Framework, Offer[]>();
  const gangs = new Map<number, Gang>();
  const add = (row: number, resources: Resources): void => {
    const receiver = receivers[row]!;
    const { framework } = receiver;
    if (receiver.offers === null) byFramework.set(framework, (receiver.offers = byFramework.get(framework) ?? []));
    receiver.offers.push(makeOffer(state, receiver, agents[row]!, resources, rows, row, gangs));
  };

  // Put off new offers to frameworks that hold optimistic offers (`ofHolders`). Such a new offer may repeat resources
  // that its framework already has on offer, so `trimGrant` must trim it. The amount to trim depends on what the other
  // frameworks are offered, so their offers are made first.
  const ofHolders: number[] = [];
  const unsent: number[] = [];
  for (let row = 0; row < rows.count; row++) {
    if (!isSendable(row) || (broken.size > 0 && broken.has(rows.gang(row)))) unsent.push(row);
    else if (receivers[row]!.isHolder) ofHolders.push(row);
    else add(row, rows.resources(row));
  }

  if (unsent.length > 0) state.allocator.recoverRows(rows, unsent);

  for (const row of ofHolders) {
    const parties = { ...receivers[row]!, agent: agents[row]! };
    for (const fragment of fragmentsIn(state, parties, rows.resources(row)))
      rescindOptimistically(state, fragment, effects);

    const resources = trimGrant(state, parties, rows.resources(row));
    if (resources.isEmpty) unsent.push(row);
    else add(row, resources);
  }
  if (ofHolders.length > 1) state.optimistic.mayExceedQuota = true;
  for (const row of unsent) noteUnsent(state, rows.frameworkId(row), rows.role(row));

  for (const [framework, offers] of byFramework) {
    framework.counters.offersSent += offers.length;
    framework.lastOfferMs = state.nowMs;
    noteSent(state, framework);
    watchSilence(state, framework, effects);
    if (state.offered.has(framework)) watchAge(state, framework, state.nowMs, effects);
    toFramework(framework, { type: 'OFFERS', offers: offerMessages(state, framework, offers) }, effects);
  }
  if (rows.inverseOffers.length > 0) sendInverseOffers(state, rows, effects);
  armOfferTimer(state, effects);
}

/** A framework in one role, to which a run has made offers. */
interface Receiver extends Pick<Offer, 'framework' | 'role' | 'isForDemand'> {
  /** Whether the new offers may overlap with its optimistic ones. */
  readonly isHolder: boolean;
  /** The new offers of the framework, in all its roles; null before this receiver's first. */
  offers: Offer[] | null;
}

/** The receiver of each row; null if its framework cannot get offers. The rows of a client share theirs. */
function receiversOf(state: MasterState, rows: OfferColumns): (Receiver | null)[] {
  const byClient = new Map<number, Receiver | null>();
  const receivers = new Array<Receiver | null>(rows.count);

  for (let row = 0; row < rows.count; row++) {
    const client = rows.clientNumbers[row]!;
    let receiver = client < 0 ? undefined : byClient.get(client);
    if (receiver === undefined) byClient.set(client, (receiver = receiverOf(state, rows, row)));
    receivers[row] = receiver;
  }
  return receivers;
}

function receiverOf({ frameworks }: MasterState, rows: OfferColumns, row: number): Receiver | null {
  const framework = frameworks.get(rows.frameworkId(row) as FrameworkId);
  if (framework?.active !== true) return null;

  const role = rows.role(row);
  const isForDemand = framework.usesQueue || framework.demandRoles.has(role);
  return { framework, role, isForDemand, isHolder: !isForDemand && framework.optimisticOffers.size > 0, offers: null };
}

/**
 * The agent of each row; undefined if it cannot be offered. This is a separate, short loop so that the CPU can overlap
 * its cache misses. A number finds an agent faster than its id, but the scheduler's rows have only the id.
 */
function agentsOf({ agents, agentsByNumber }: MasterState, rows: OfferColumns): (Agent | undefined)[] {
  const found = new Array<Agent | undefined>(rows.count);

  for (let row = 0; row < rows.count; row++) {
    const number = rows.agents[row]!;
    const id = rows.agentIds[row] as AgentId;
    while (agentsByNumber.length <= number) agentsByNumber.push(undefined);

    const agent = number < 0 ? agents.get(id) : (agentsByNumber[number] ??= agents.get(id));
    found[row] = agent !== undefined && isOffered(agent) ? agent : undefined;
  }
  return found;
}

function canSend(
  state: MasterState,
  receiver: Receiver | null,
  agent: Agent | undefined,
  rows: OfferColumns,
  row: number,
): boolean {
  if (receiver === null || agent === undefined || hasMaxExecutors(state, agent)) return false;

  // Skip an agent that misses pings, unless the scheduler has planned this offer: it has already checked that.
  if (agent.pingTimeouts > 0 && rows.planned(row) === undefined && skipIfSilent(state, { ...receiver, agent })) {
    return false;
  }

  // Make no new offers on an agent while an ACCEPT of an optimistic offer is waiting there. That ACCEPT waits until the
  // agent's other offers are answered, so new offers could delay it forever. Offers for stated demand are exempt,
  // because they are answered at once.
  const { accepts } = state.optimistic;
  return (
    receiver.isForDemand || accepts.size === 0 || accepts.get(agent)?.some(({ awaitsOffers }) => awaitsOffers) !== true
  );
}

/** The gangs with at least one offer that cannot be sent. None of their offers may be sent. */
function brokenGangs(rows: OfferColumns, isSendable: (row: number) => boolean): ReadonlySet<number | undefined> {
  const broken = new Set<number>();
  for (let row = 0; row < rows.count; row++) {
    const gang = rows.gang(row);
    if (gang !== undefined && !isSendable(row)) broken.add(gang);
  }
  return broken;
}

/** Whether an agent has reached its maximum number of executors. */
export function hasMaxExecutors({ settings }: MasterState, agent: Agent): boolean {
  const { maxExecutorsPerAgent } = settings;
  if (maxExecutorsPerAgent === undefined) return false;
  let running = 0;
  for (const ofFramework of agent.executors.values()) running += ofFramework.size;
  return running >= maxExecutorsPerAgent;
}

function makeOffer(
  state: MasterState,
  { framework, role, isForDemand }: Receiver,
  agent: Agent,
  resources: Resources,
  rows: OfferColumns,
  row: number,
  gangs: Map<number, Gang>,
): Offer {
  const serial = state.offers.nextSerial();
  const id = state.offers.idOf(serial);
  const number = rows.gang(row);
  const planned = rows.planned(row);
  const gang: Gang | null = number === undefined ? null : (gangs.get(number) ?? { id, offers: new Set() });
  const offer: Offer = {
    id,
    serial,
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
    position: -1,
    previousOnAgent: null,
    nextOnAgent: null,
  };
  if (planned !== undefined) {
    const { scheduled } = state;
    scheduled.gapsEndMs = Math.min(scheduled.gapsEndMs, planned.untilMs ?? Infinity);
    scheduled.offers.set(planned.serial, (scheduled.offers.get(planned.serial) ?? new Set<Offer>()).add(offer));
  }
  if (number !== undefined && gang !== null) gangs.set(number, gang);
  gang?.offers.add(offer);
  addExclusive(state, offer);
  return offer;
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
