/** Offers that come back in a list. Those that are untouched, which are most of them, go first. */
import type { Resources } from '../../resources/resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { filterDeadlineMs, recoverResources } from './allocated-resources.js';
import { checkId, checkResources, isList, invalid } from '../checks/checks.js';
import { heldBy, holds, notHeld } from './holdings.js';
import { checkObject, checkText } from '../checks/input-checks.js';
import type { Client, Filters, ReturnedOffer } from '../model.js';
import type { AllocatorState } from '../state.js';
import { recoverUntouched, untouchedAgent } from './untouched-offers.js';

/** The agent of an offer that changed since it was made. */
const OTHER = -1;

/** Recovers offers as `recoverResources` does one after the other. Throws before anything changes. */
export function recoverOffers(state: AllocatorState, offers: readonly ReturnedOffer[], filters: Filters | null): void {
  if (!isList(offers)) throw invalid('offers', offers, 'it is not a list', 'give a list of offers');
  const agents = new Int32Array(offers.length);
  const clients = new Int32Array(offers.length);
  const others = takeBack(state, offers, agents, clients);
  const deadlineMs = filterDeadlineMs(state, filters);
  for (let i = 0; i < agents.length; i++) {
    const index = agents[i]!;
    if (index !== OTHER) recoverUntouched(state, index, state.clientsByIndex[clients[i]!]!, deadlineMs);
  }
  for (const { frameworkId, agentId, role, resources, planned } of others) {
    recoverResources(state, frameworkId, agentId, role, resources, filters, true, planned);
  }
}

/** Empties the slots of untouched offers, and notes their agents and clients. Checks the others and returns them. */
function takeBack(
  state: AllocatorState,
  offers: readonly ReturnedOffer[],
  agents: Int32Array,
  clients: Int32Array,
): ReturnedOffer[] {
  const { agentColumns: columns, clientsByIndex } = state;
  const others: ReturnedOffer[] = [];
  const earlier: Earlier = new Map();
  let i = 0;
  try {
    for (; i < offers.length; i++) {
      const offer: Partial<ReturnedOffer> = offers[i] ?? {};
      const index = untouchedAgent(state, offer.frameworkId, offer.agentId, offer.role, offer.resources);
      agents[i] = index;
      if (index === OTHER) {
        checkOther(state, `offers[${i}]`, offers[i], earlier);
        others.push(offers[i]!);
      } else {
        clients[i] = columns.grantee[index]!;
        columns.recoverAll(index, clientsByIndex[clients[i]!]!);
      }
    }
  } catch (error) {
    while (--i >= 0) if (agents[i] !== OTHER) columns.grantAll(agents[i]!, clientsByIndex[clients[i]!]!);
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
