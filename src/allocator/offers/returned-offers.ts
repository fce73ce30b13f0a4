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
import {
  beginDeclines,
  cancelDeclines,
  isUntouched,
  recoverRun,
  settleDeclines,
  takeBack,
  untouchedAgent,
} from './untouched-offers.js';

/** Offers by their position in a call. */
interface Returned {
  readonly field: string;
  readonly count: number;
  /** Takes back the offers from `start` on while they are untouched. Returns where it stopped. */
  takeUntouched(start: number): number;
  /** Not checked yet. */
  offer(at: number): unknown;
}

/** Recovers offers as `recoverResources` does one after the other. Throws before anything changes. */
export function recoverOffers(state: AllocatorState, offers: readonly ReturnedOffer[], filters: Filters | null): void {
  if (!isList(offers)) throw invalid('offers', offers, 'it is not a list', 'give a list of offers');
  beginDeclines(state, filterDeadlineMs(state, filters));
  const takeUntouched = (start: number): number => {
    for (let at = start; at < offers.length; at++) {
      const offer: Partial<ReturnedOffer> = offers[at] ?? {};
      const index = untouchedAgent(state, offer.frameworkId, offer.agentId, offer.role, offer.resources);
      if (index < 0) return at;
      takeBack(state, index);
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
  beginDeclines(state, filterDeadlineMs(state, filters));
  const { wholeRun } = offers;
  const isRun = rows === null && wholeRun !== null && offers.hasAllAgents(state.agents);
  if (isRun && recoverRun(state, wholeRun, offers.count)) return;
  const takeUntouched = (start: number): number => takeRows(state, offers, rows, start);
  const offer = (at: number): unknown => offers.offer(rows === null ? at : rows[at]!);
  recover(state, { field: 'rows', count: rows?.length ?? offers.count, takeUntouched, offer }, filters);
}

function takeRows(state: AllocatorState, offers: OfferColumns, rows: ArrayLike<number> | null, start: number): number {
  const { agents, clients, values } = offers;
  const count = rows?.length ?? offers.count;
  const hasAllAgents = offers.hasAllAgents(state.agents);
  for (let at = start; at < count; at++) {
    const row = rows === null ? at : checkRow('rows', rows[at], offers.count);
    if (!hasAllAgents && !offers.hasAgentOf(row, state.agents)) return at;
    const index = agents[row]!;
    if (!isUntouched(state, index, values[row])) return at;
    if (state.clients.records[state.agents.grantee[index]!] !== clients[row]) return at;
    takeBack(state, index);
  }
  return count;
}

function recover(state: AllocatorState, returned: Returned, filters: Filters | null): void {
  const others = takeAll(state, returned);
  settleDeclines(state);
  for (const { frameworkId, agentId, role, resources, planned } of others) {
    recoverResources(state, frameworkId, agentId, role, resources, filters, true, planned);
  }
}

/** Takes back the untouched offers. Checks the others and returns them. */
function takeAll(state: AllocatorState, returned: Returned): ReturnedOffer[] {
  const others: ReturnedOffer[] = [];
  let earlier: Earlier | undefined;
  try {
    for (let at = 0; at < returned.count; at++) {
      at = returned.takeUntouched(at);
      if (at === returned.count) break;
      const offer = returned.offer(at);
      checkOther(state, `${returned.field}[${at}]`, offer, (earlier ??= new Map() as Earlier));
      others.push(offer as ReturnedOffer);
    }
  } catch (error) {
    cancelDeclines(state);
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
function stillHolds(agent: AgentRecord, client: Client, before: readonly Resources[], resources: Resources): boolean {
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
