/**
 * Gang scheduling: requests whose tasks are offered together or not at all (docs/internals/allocator/demand.md).
 *
 * The engine grants a gang its tasks like other demand. These pieces are held back until all are there; then they are
 * offered together. What is incomplete after a run goes back at once, but one gang in the cluster may gather pieces
 * over several runs, for a bounded time.
 */
import { nextBackoffMs } from '../../base/backoff.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { isPlanned, sendDemand } from './demand.js';
import { findPlaces } from './gang-places.js';
import { release } from '../offers/holdings.js';
import type { Client, Gang, Offer } from '../model.js';
import { byPriority } from './priorities.js';
import type { AllocatorState } from '../state.js';
import { triggerAgent, triggerAll } from '../triggers.js';
import type { Due } from '../filters/windows.js';

/** How long a gang first gathers pieces; each time twice as long. */
export const HOLD_MS = 1000;
export const MAX_HOLD_MS = 30_000;

/** The number of waiting gangs that a batch considers. */
export const GANGS_PER_BATCH = 16;

/** Updates the gang of a client after a change of its demand: the first request with wanted tasks, if it is one. */
export function refreshGang(state: AllocatorState, client: Client): void {
  const front = client.demand?.find(({ wanted }) => wanted > 0);
  const request = front?.gang === true && !isPlanned(front) ? front : undefined;
  if (client.gang?.request === request) return;
  if (client.gang !== null) {
    stopGang(state, client.gang);
    state.gangs.queue.delete(client.gang);
    client.gang = null;
  }
  if (request === undefined) return;
  const gang: Gang = {
    client,
    request,
    isDue: true,
    collects: false,
    value: '',
    holdMs: HOLD_MS,
    pieces: new Map(),
    heldTasks: 0,
  };
  client.gang = gang;
  state.gangs.queue.add(gang);
}

/** Gives all pieces back; the gang waits. */
export function stopGang(state: AllocatorState, gang: Gang): void {
  const { client, request, pieces } = gang;
  if (state.gangs.gathering?.gang === gang) state.gangs.gathering = null;
  if (!gang.collects) return;
  gang.collects = false;
  for (const [agentId, { resources, tasks }] of [...pieces]) {
    const agent = state.agents.get(agentId)!;
    request.wanted += tasks;
    release(state, client, agent, resources);
    triggerAgent(state, agent);
  }
  pieces.clear();
  gang.heldTasks = 0;
  sendDemand(state, client);
}

/** The agent is gone, or may not be offered: a gang that holds a piece of it must replace it. */
export function dropPiece(state: AllocatorState, agent: AgentRecord): void {
  const gang = state.gangs.gathering?.gang;
  const piece = gang?.pieces.get(agent.id);
  if (gang === undefined || piece === undefined) return;
  gang.pieces.delete(agent.id);
  gang.heldTasks -= piece.tasks;
  gang.request.wanted += piece.tasks;
  release(state, gang.client, agent, piece.resources);
  sendDemand(state, gang.client);
}

function isActive({ role, framework }: Client): boolean {
  return role.frameworks.isActive(framework.id);
}

/** A batch considers the gangs that have waited longest, in each role those with the highest priority. */
export function makeGangsDue({ gangs }: AllocatorState): void {
  const waiting = [...gangs.queue].filter((gang) => !gang.collects && isActive(gang.client));
  for (const gang of byPriority(waiting).slice(0, GANGS_PER_BATCH)) gang.isDue = true;
}

/** Before a run over all agents: the first due gang that fits may collect, another one may start to gather. */
export function startGangs(state: AllocatorState): void {
  const { gangs, clockMs, generation } = state;
  const due = [...gangs.queue].filter((gang) => gang.isDue && !gang.collects && isActive(gang.client));
  for (const gang of byPriority(due)) {
    const { client, request } = gang;
    gang.isDue = false;
    gangs.queue.delete(gang);
    gangs.queue.add(gang);
    const value = findPlaces(state, client, request, false);
    if (value !== null) {
      collect(state, gang, value);
      return;
    }
    if (gangs.gathering !== null || gangs.restUntilMs > clockMs) continue;
    const later = findPlaces(state, client, request, true);
    if (later === null) continue;
    gangs.gathering = { gang, untilMs: clockMs + gang.holdMs, generation };
    collect(state, gang, later);
  }
}

function collect(state: AllocatorState, gang: Gang, value: string): void {
  gang.collects = true;
  gang.value = value;
  sendDemand(state, gang.client);
}

/** Keeps a granted piece back. */
export function keepPiece(gang: Gang, agentId: string, resources: Resources, tasks: number): void {
  const known = gang.pieces.get(agentId);
  const sum = known === undefined ? resources : known.resources.plus(resources);
  gang.pieces.set(agentId, { resources: sum, tasks: tasks + (known?.tasks ?? 0) });
  gang.heldTasks += tasks;
}

/** After a run: the offers of complete gangs. */
export function completeGangs(state: AllocatorState): Offer[] {
  return [...state.gangs.queue].flatMap((gang) => {
    return gang.collects && gang.request.wanted === 0 ? offerGang(state, gang) : [];
  });
}

function offerGang(state: AllocatorState, gang: Gang): Offer[] {
  const { client, pieces } = gang;
  const common = { frameworkId: client.framework.id, role: client.role.name, gang: ++state.gangs.offered };
  const offers = [...pieces].map(([agentId, { resources }]): Offer => {
    const unavailability = state.agents.get(agentId)!.maintenance?.unavailability ?? null;
    return { ...common, agentId, resources, unavailability };
  });
  pieces.clear();
  gang.heldTasks = 0;
  gang.collects = false;
  refreshGang(state, client);
  sendDemand(state, client);
  if (client.demand!.some(({ wanted }) => wanted > 0)) state.needsAnotherRun = true;
  return offers;
}

/**
 * After a run: incomplete gangs give back what they have, but for the one that gathers. Requests another run if there
 * are due gangs, or requests behind a complete one.
 */
export function returnPieces(state: AllocatorState): void {
  const { gangs } = state;
  let isMore = state.needsAnotherRun;
  state.needsAnotherRun = false;
  for (const gang of [...gangs.queue]) {
    if (gang.collects && gangs.gathering?.gang !== gang) stopGang(state, gang);
    if (gang.isDue && isActive(gang.client)) isMore = true;
  }
  if (isMore) triggerAll(state);
}

/**
 * Releases what an incomplete gang holds if its time is over before a run. For an equally long pause, no gang may hold
 * resources.
 */
export function expireGathering(state: AllocatorState, { dueMs, generation }: Due): void {
  const { gangs } = state;
  const { gathering } = gangs;
  if (gathering === null || gathering.untilMs > dueMs) return;
  if (gathering.untilMs === dueMs && gathering.generation >= generation) return;
  const { gang } = gathering;
  stopGang(state, gang);
  gangs.restUntilMs = state.clockMs + gang.holdMs;
  gang.holdMs = nextBackoffMs(gang.holdMs, MAX_HOLD_MS);
}
