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
  const byFramework = new Map<Framework, Offer[]>();
  const gangs = new Map<number, Gang>();
  const broken = brokenGangs(state, rows);
  const add = (parties: Parties, resources: Resources, row: number): void => {
    let offers = byFramework.get(parties.framework);
    if (offers === undefined) byFramework.set(parties.framework, (offers = []));
    offers.push(makeOffer(state, parties, resources, rows, row, gangs));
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
    toFramework(framework, { type: 'OFFERS', offers: offerMessages(state, framework, offers) }, effects);
  }
  if (rows.inverseOffers.length > 0) sendInverseOffers(state, rows, effects);
  armOfferTimer(state, effects);
}

type Parties = Pick<Offer, 'framework' | 'agent' | 'role' | 'isForDemand'>;

/** The framework and agent of an offer row (one offer in the allocator's result); null if it cannot be sent. */
function partiesOf(state: MasterState, rows: OfferColumns, row: number): Parties | null {
  const framework = state.frameworks.get(rows.frameworkId(row) as FrameworkId);
  const agent = agentOf(state, rows, row);
  if (framework?.active !== true || agent === undefined || !isOffered(agent) || hasMaxExecutors(state, agent))
    return null;

  // Skip an agent that misses pings, unless the scheduler has planned this offer: it has already checked that.
  const role = rows.role(row);
  if (agent.pingTimeouts > 0 && rows.planned(row) === undefined && skipIfSilent(state, { framework, agent, role })) {
    return null;
  }

  // Make no new offers on an agent while an ACCEPT of an optimistic offer is waiting there. That ACCEPT waits until the
  // agent's other offers are answered, so new offers could delay it forever. Offers for stated demand are exempt,
  // because they are answered at once.
  const isForDemand = framework.usesQueue || framework.demandRoles.has(role);
  const { accepts } = state.optimistic;
  const isAwaited = accepts.size > 0 && accepts.has(agent);
  return isForDemand || !isAwaited ? { framework, agent, role, isForDemand } : null;
}

/** Finds the agent of a row by its number, which is faster than by its id. The scheduler's rows have only the id. */
function agentOf({ agents, agentsByNumber }: MasterState, rows: OfferColumns, row: number): Agent | undefined {
  const number = rows.agents[row]!;
  const id = rows.agentIds[row] as AgentId;
  if (number < 0) return agents.get(id);

  while (agentsByNumber.length <= number) agentsByNumber.push(undefined);
  return (agentsByNumber[number] ??= agents.get(id));
}

/** The gangs with at least one offer that cannot be sent. None of their offers may be sent. */
function brokenGangs(state: MasterState, rows: OfferColumns): ReadonlySet<number | undefined> {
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
