/**
 * Offers that return as they were made: all that an agent had, and nothing changed since. Most declined offers do. The
 * columns of agents have all that is needed for them, and the engine, which remembers the grant, gets one short
 * operation.
 *
 * Such an offer leaves its agent's slot at once and is noted in `state.declines`. `settleDeclines` then records the
 * filters and updates the engine in one batch. Call it before any other access to the state.
 */
import type { Resources } from '../../resources/resources.js';
import type { Declines } from '../filters/offer-filters.js';
import type { AllocatorState } from '../state.js';

const NONE = -1;

/** Offers of more than one in so many agents are recovered in the order of the columns. */
const DENSE = 8;

/** The columns of fewer agents stay in the cache in any order. */
const MANY_AGENTS = 4096;

/** Whether an offer of these resources to the client in the slot of the agent with this number is untouched. */
export function isUntouched({ agents, clients }: AllocatorState, index: number, resources: unknown): boolean {
  if (agents.isAllGranted[index] !== 1 || agents.available[index] !== resources) return false;
  return agents.overcommitted[index] === 0 && clients.takesAll[agents.grantee[index]!] === 1;
}

/** The number of the agent if the offer is untouched, otherwise -1. The arguments need not be checked. */
export function untouchedAgent(
  state: AllocatorState,
  frameworkId: string | undefined,
  agentId: string | undefined,
  role: string | undefined,
  resources: Resources | undefined,
): number {
  const { agents, clients } = state;
  const index = agents.indexOfOffered(agentId);
  if (index === NONE || !isUntouched(state, index, resources)) return NONE;
  const client = agents.grantee[index]!;
  return clients.frameworkIds[client] === frameworkId && clients.roles[client] === role ? index : NONE;
}

/** Prepares for declines whose filters end at `deadlineMs` (0: they have none); settles those with another end. */
export function beginDeclines(state: AllocatorState, deadlineMs: number): void {
  const {
    agents: { capacity },
    declines,
  } = state;
  if (declines.deadlineMs !== deadlineMs) settleDeclines(state);
  declines.deadlineMs = deadlineMs;
  if (declines.agents.length >= capacity) return;
  declines.agents = new Int32Array(capacity);
  declines.clients = new Int32Array(capacity);
  declines.refusals = new Int32Array(capacity);
}

/** Empties the slot of an untouched offer, and notes its agent and client. REQUIRES: `beginDeclines`. */
export function takeBack({ agents, declines }: AllocatorState, index: number): void {
  const at = declines.count++;
  declines.agents[at] = index;
  declines.clients[at] = agents.recoverAll(index);
}

/** Reverts `takeBack` for all declines that are not settled. */
export function cancelDeclines({ agents, declines }: AllocatorState): void {
  for (let at = 0; at < declines.count; at++) agents.grantAll(declines.agents[at]!, declines.clients[at]!);
  declines.count = 0;
}

/**
 * Recovers the offers of a run that granted `count` whole agents, if they are many and all untouched. It reads the
 * columns in order and needs no row of the offers. Returns false if it did nothing. REQUIRES: `beginDeclines`.
 */
export function recoverRun(state: AllocatorState, run: number, count: number): boolean {
  if (count * DENSE <= state.agents.capacity) return false;
  takeBackRun(state, run);
  const isComplete = state.declines.count === count;
  if (isComplete) recoverDeclines(state);
  else cancelDeclines(state);
  return isComplete;
}

function takeBackRun(state: AllocatorState, run: number): void {
  const { available, capacity, offeredRun } = state.agents;
  for (let index = 0; index < capacity; index++) {
    if (offeredRun[index] === run && isUntouched(state, index, available[index])) takeBack(state, index);
  }
}

/** Records the filters of the offers that were taken back, and sends them to the engine. */
export function settleDeclines(state: AllocatorState): void {
  const {
    agents: { capacity },
    declines,
  } = state;
  if (declines.count === 0) return;
  if (capacity > MANY_AGENTS && declines.count * DENSE > capacity) sortByAgent(declines, capacity);
  recoverDeclines(state);
}

/**
 * The order of untouched offers has no effect, and that of a run would miss the cache for each agent. The column of
 * refusals is not in use yet.
 */
function sortByAgent({ count, agents, clients, refusals: byAgent }: Declines, capacity: number): void {
  byAgent.fill(NONE, 0, capacity);
  for (let at = 0; at < count; at++) byAgent[agents[at]!] = clients[at]!;
  for (let index = 0, at = 0; index < capacity; index++) {
    if (byAgent[index] === NONE) continue;
    agents[at] = index;
    clients[at++] = byAgent[index]!;
  }
}

function recoverDeclines({ declines, filters, generation, scheduler, program }: AllocatorState): void {
  const { count, agents, clients, refusals } = declines;
  if (declines.deadlineMs > 0) filters.recordAll(declines, generation);
  else refusals.fill(NONE, 0, count);
  scheduler.touchAgents(agents, 0, count);
  program.recoverAll(clients, agents, refusals, count);
  declines.count = 0;
}
