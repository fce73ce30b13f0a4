/**
 * Offers that come back together, as rows or as objects. Those that are untouched, which are most of them, go first.
 */
import { invalid } from '../../base/errors.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { filterDeadlineMs, recoverResources } from './allocated-resources.js';
import { checkId, checkResources, isList } from '../checks/checks.js';
import type { Declines } from '../filters/offer-filters.js';
import { heldBy, holds, notHeld } from './holdings.js';
import { checkObject, checkText } from '../checks/input-checks.js';
import type { Client, Filters, ReturnedOffer } from '../model.js';
import type { AllocatorState } from '../state.js';
import { checkRow, type OfferColumns } from './offer-rows.js';
import { isUntouched, recoverAllUntouched, untouchedAgent } from './untouched-offers.js';

const NO_CLIENT = -1;

/** Offers of more than one in so many agents are recovered in the order of the columns. */
const DENSE = 8;

/** The columns of fewer agents stay in the cache in any order. */
const MANY_AGENTS = 4096;

/** Offers by their position in a call. */
interface Returned {
  readonly field: string;
  readonly count: number;
  /** Takes back the offers from `start` on while they are untouched. Returns where it stopped. */
  takeUntouched(start: number, declines: Declines): number;
  /** Not checked yet. */
  offer(at: number): unknown;
}

/** Recovers offers as `recoverResources` does one after the other. Throws before anything changes. */
export function recoverOffers(state: AllocatorState, offers: readonly ReturnedOffer[], filters: Filters | null): void {
  if (!isList(offers)) throw invalid('offers', offers, 'it is not a list', 'give a list of offers');
  const takeUntouched = (start: number, declines: Declines): number => {
    const { agents } = state;
    for (let at = start; at < offers.length; at++) {
      const offer: Partial<ReturnedOffer> = offers[at] ?? {};
      const index = untouchedAgent(state, offer.frameworkId, offer.agentId, offer.role, offer.resources);
      if (index < 0) return at;
      takeBack(state, index, agents.clients[agents.grantee[index]!]!, declines);
    }
    return offers.length;
  };
  recover(state, { field: 'offers', count: offers.length, takeUntouched, offer: (at) => offers[at] }, filters);
}

/** The same for some rows of a run; null: all. */
export function recoverRows(
  state: AllocatorState,
  offers: OfferColumns,
  rows: ArrayLike<number> | null,
  filters: Filters | null,
): void {
  const takeUntouched = (start: number, declines: Declines): number => takeRows(state, offers, rows, start, declines);
  const offer = (at: number): unknown => offers.offer(rows === null ? at : rows[at]!);
  recover(state, { field: 'rows', count: rows?.length ?? offers.count, takeUntouched, offer }, filters);
}

function takeRows(
  state: AllocatorState,
  offers: OfferColumns,
  rows: ArrayLike<number> | null,
  start: number,
  declines: Declines,
): number {
  const { agents, clients, values } = offers;
  const count = rows?.length ?? offers.count;
  for (let at = start; at < count; at++) {
    const row = rows === null ? at : checkRow('rows', rows[at], offers.count);
    const client = clients[row] ?? null;
    if (client === null || !offers.hasAgentOf(row, state.agents)) return at;
    if (!isUntouched(state, agents[row]!, client, values[row])) return at;
    takeBack(state, agents[row]!, client, declines);
  }
  return count;
}

/** Empties the slot of an untouched offer, and notes its agent and client. */
function takeBack({ agents }: AllocatorState, index: number, client: Client, declines: Declines): void {
  const at = declines.count++;
  declines.agents[at] = index;
  declines.clients[at] = client.index;
  agents.recoverAll(index, client);
}

function recover(state: AllocatorState, returned: Returned, filters: Filters | null): void {
  const declines = state.filters.emptyDeclines();
  const others = takeAll(state, returned, declines);
  const { capacity } = state.agents;
  if (capacity > MANY_AGENTS && declines.count * DENSE > capacity) sortByAgent(declines, capacity);
  recoverAllUntouched(state, declines, filterDeadlineMs(state, filters));
  for (const { frameworkId, agentId, role, resources, planned } of others) {
    recoverResources(state, frameworkId, agentId, role, resources, filters, true, planned);
  }
}

/**
 * The order of untouched offers has no effect, and that of a run would miss the cache for each agent. The column of
 * refusals is not in use yet.
 */
function sortByAgent({ count, agents, clients, refusals: byAgent }: Declines, capacity: number): void {
  byAgent.fill(NO_CLIENT, 0, capacity);
  for (let at = 0; at < count; at++) byAgent[agents[at]!] = clients[at]!;
  for (let index = 0, at = 0; index < capacity; index++) {
    if (byAgent[index] === NO_CLIENT) continue;
    agents[at] = index;
    clients[at++] = byAgent[index]!;
  }
}

/** Takes back the untouched offers. Checks the others and returns them. */
function takeAll(state: AllocatorState, returned: Returned, declines: Declines): ReturnedOffer[] {
  const others: ReturnedOffer[] = [];
  let earlier: Earlier | undefined;
  try {
    for (let at = 0; at < returned.count; at++) {
      at = returned.takeUntouched(at, declines);
      if (at === returned.count) break;
      const offer = returned.offer(at);
      checkOther(state, `${returned.field}[${at}]`, offer, (earlier ??= new Map() as Earlier));
      others.push(offer as ReturnedOffer);
    }
  } catch (error) {
    const { count, agents, clients } = declines;
    for (let at = 0; at < count; at++) state.agents.grantAll(agents[at]!, state.clientsByIndex[clients[at]!]!);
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
