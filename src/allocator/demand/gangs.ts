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
import { noteOfferFor } from './new-offers.js';
import { release } from '../offers/holdings.js';
import type { Client, Gang, Offer } from '../model.js';
import { byPriority } from './priorities.js';
import type { AllocatorState } from '../state.js';
import { triggerAgent, triggerAll } from '../triggers.js';
import type { Due } from '../filters/windows.js';

/** How long a gang may gather pieces on its first attempt. The time doubles after each timeout. */
export const HOLD_MS = 1000;
export const MAX_HOLD_MS = 30_000;

/** The number of waiting gangs that a batch considers. */
export const GANGS_PER_BATCH = 16;

/**
 * Updates a client's gang after a change of its demand. The client has a gang if its first request with wanted tasks is
 * an unplanned gang request.
 */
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

/** Stops a gang from collecting and releases all its pieces. The gang stays in the queue. */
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

/**
 * Releases the gathering gang's piece on an agent that was removed, changed or disabled. Its tasks are wanted again.
 */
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

/** Marks the gangs that this batch considers: those that have waited longest, and within a role by priority. */
export function makeGangsDue({ gangs }: AllocatorState): void {
  const waiting = [...gangs.queue].filter((gang) => !gang.collects && isActive(gang.client));
  for (const gang of byPriority(waiting).slice(0, GANGS_PER_BATCH)) gang.isDue = true;
}

/**
 * Starts due gangs before a run over all agents. The first one that fits now starts to collect. An earlier one that
 * would fit only on idle agents may start to gather, if no other gang is gathering.
 */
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

/** Adds granted resources to a gang's pieces, instead of offering them. */
export function keepPiece(gang: Gang, agentId: string, resources: Resources, tasks: number): void {
  const known = gang.pieces.get(agentId);
  const sum = known === undefined ? resources : known.resources.plus(resources);
  gang.pieces.set(agentId, { resources: sum, tasks: tasks + (known?.tasks ?? 0) });
  gang.heldTasks += tasks;
}

/** Returns the offers of the gangs that became complete in this run. */
export function completeGangs(state: AllocatorState): Offer[] {
  return [...state.gangs.queue].flatMap((gang) => {
    return gang.collects && gang.request.wanted === 0 ? offerGang(state, gang) : [];
  });
}

function offerGang(state: AllocatorState, gang: Gang): Offer[] {
  const { client, pieces } = gang;
  const common = { frameworkId: client.framework.id, role: client.role.name, gang: ++state.gangs.offered };
  const offers = [...pieces].map(([agentId, { resources, tasks }]): Offer => {
    noteOfferFor(state, client, gang.request, { agentId, resources }, tasks);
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
 * Releases the pieces of incomplete gangs after a run, except those of the gathering gang. Triggers another run if
 * gangs are still due, or if this run has left requests unexamined.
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
 * Releases the pieces of the gathering gang if its time has run out before this run. No gang may then gather for as
 * long as this one was allowed to.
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
