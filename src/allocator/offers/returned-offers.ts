/**
 * Offers that come back together, as rows or as objects. Those that are untouched, which are most of them, go first.
 */
import { invalid } from '../../base/errors.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { filterDeadlineMs, recoverResources } from './allocated-resources.js';
import { checkId, checkResources, isList } from '../checks/checks.js';
import { heldBy, holds, notHeld } from './holdings.js';
import { checkObject, checkText } from '../checks/input-checks.js';
import type { Client, Filters, ReturnedOffer } from '../model.js';
import type { AllocatorState } from '../state.js';
import { checkRow, type OfferColumns } from './offer-rows.js';
import { isUntouched, recoverUntouched, untouchedAgent } from './untouched-offers.js';

/** The agent of an offer that changed since it was made. */
const OTHER = -1;

/** Offers of more than one in so many agents are recovered in the order of the columns. */
const DENSE = 8;

/** The columns of fewer agents stay in the cache in any order. */
const MANY_AGENTS = 4096;

/** Offers by their position in a call. */
interface Returned {
  readonly field: string;
  readonly count: number;
  /** The number of the agent if the offer is untouched, otherwise `OTHER`. */
  untouchedAgent(at: number): number;
  /** Not checked yet. */
  offer(at: number): unknown;
}

/** Recovers offers as `recoverResources` does one after the other. Throws before anything changes. */
export function recoverOffers(state: AllocatorState, offers: readonly ReturnedOffer[], filters: Filters | null): void {
  if (!isList(offers)) throw invalid('offers', offers, 'it is not a list', 'give a list of offers');
  const untouched = (at: number): number => {
    const offer: Partial<ReturnedOffer> = offers[at] ?? {};
    return untouchedAgent(state, offer.frameworkId, offer.agentId, offer.role, offer.resources);
  };
  const offer = (at: number): unknown => offers[at];
  recover(state, { field: 'offers', count: offers.length, untouchedAgent: untouched, offer }, filters);
}

/** The same for some rows of a run; null: all. */
export function recoverRows(
  state: AllocatorState,
  offers: OfferColumns,
  rows: ArrayLike<number> | null,
  filters: Filters | null,
): void {
  const { agents, clients, values } = offers;
  const untouched = (at: number): number => {
    const row = rows === null ? at : checkRow('rows', rows[at], offers.count);
    const index = agents[row]!;
    const client = clients[row] ?? null;
    if (client === null || !offers.hasAgentOf(row, state.agents)) return OTHER;
    return isUntouched(state, index, client, values[row]) ? index : OTHER;
  };
  const offer = (at: number): unknown => offers.offer(rows === null ? at : rows[at]!);
  recover(state, { field: 'rows', count: rows?.length ?? offers.count, untouchedAgent: untouched, offer }, filters);
}

function recover(state: AllocatorState, returned: Returned, filters: Filters | null): void {
  const slots = new Int32Array(2 * returned.count);
  const others = takeBack(state, returned, slots);
  const deadlineMs = filterDeadlineMs(state, filters);
  const { capacity } = state.agents;
  if (capacity > MANY_AGENTS && returned.count * DENSE > capacity) sortByAgent(slots, capacity);
  for (let at = 0; at < slots.length; at += 2) {
    if (slots[at] !== OTHER) recoverUntouched(state, slots[at]!, state.clientsByIndex[slots[at + 1]!]!, deadlineMs);
  }
  for (const { frameworkId, agentId, role, resources, planned } of others) {
    recoverResources(state, frameworkId, agentId, role, resources, filters, true, planned);
  }
}

/** The order of untouched offers has no effect, and that of a run would miss the cache for each agent. */
function sortByAgent(slots: Int32Array, capacity: number): void {
  const clients = new Int32Array(capacity).fill(OTHER);
  for (let at = 0; at < slots.length; at += 2) if (slots[at] !== OTHER) clients[slots[at]!] = slots[at + 1]!;
  let at = 0;
  for (let index = 0; index < capacity; index++) {
    if (clients[index] === OTHER) continue;
    slots[at++] = index;
    slots[at++] = clients[index]!;
  }
  slots.fill(OTHER, at);
}

/** Empties the slots of untouched offers, and notes agent and client of each. Checks the others and returns them. */
function takeBack(state: AllocatorState, returned: Returned, slots: Int32Array): ReturnedOffer[] {
  const { agents, clientsByIndex } = state;
  const others: ReturnedOffer[] = [];
  let earlier: Earlier | undefined;
  let at = 0;
  try {
    for (; at < returned.count; at++) {
      const index = returned.untouchedAgent(at);
      slots[2 * at] = index;
      if (index === OTHER) {
        const offer = returned.offer(at);
        checkOther(state, `${returned.field}[${at}]`, offer, (earlier ??= new Map() as Earlier));
        others.push(offer as ReturnedOffer);
      } else {
        const client = agents.grantee[index]!;
        slots[2 * at + 1] = client;
        agents.recoverAll(index, clientsByIndex[client]!);
      }
    }
  } catch (error) {
    while (--at >= 0) if (slots[2 * at] !== OTHER) agents.grantAll(slots[2 * at]!, clientsByIndex[slots[2 * at + 1]!]!);
    throw error;
  }
  return others;
}

/** What returned earlier in the list from a client on an agent, by both numbers. */
type Earlier = Map<number, readonly Resources[]>;

const CLIENTS = 2 ** 24;

/** Checks any other offer. Unknown frameworks and agents are ignored, as in `recoverResources`. */
function checkOther(state: AllocatorState, field: string, offer: unknown, earlier: Earlier): void {
  checkObject(field, offer);
  const { frameworkId, agentId, role, resources, planned } = offer as unknown as ReturnedOffer;
  checkId(`${field}.frameworkId`, frameworkId);
  checkId(`${field}.agentId`, agentId);
  checkText(`${field}.role`, role);
  checkResources(`${field}.resources`, resources);
  if (planned !== undefined) checkObject(`${field}.planned`, planned);
  const framework = state.frameworks.get(frameworkId);
  const agent = state.agents.get(agentId);
  if (framework === undefined || agent === undefined || resources.isEmpty) return;
  const client = framework.clients.get(role);
  const key = client === undefined ? 0 : agent.index * CLIENTS + client.index;
  const before = earlier.get(key) ?? [];
  if (client === undefined || !stillHolds(agent, client, before, resources)) {
    throw notHeld(frameworkId, agentId, role, resources);
  }
  earlier.set(key, [...before, resources]);
}

/** Whether a client holds resources beside those that it returned before. */
function stillHolds(
  agent: AgentRecord,
  client: Client,
  before: readonly Resources[],
  resources: Resources,
): boolean {
  if (before.length === 0) return holds(agent, client, resources);
  let rest = offeredTo(agent, client);
  for (const returned of before) rest = rest?.minus(returned);
  return rest?.contains(resources) ?? false;
}

/** What a client holds on an agent, without what its gang holds back. */
function offeredTo(agent: AgentRecord, client: Client): Resources | undefined {
  const piece = client.gang?.pieces.get(agent.id);
  const held = heldBy(agent, client);
  return piece === undefined ? held : held?.minus(piece.resources);
}
