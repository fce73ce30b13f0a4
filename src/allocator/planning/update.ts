/** Brings the board up to date before a run: applies what has changed, or makes a new one with the old later starts. */
import { topLevelRole } from '../../resources/role-name.js';
import type { AgentRecord } from '../agent-record.js';
import { isPlanned, sendDemand } from '../demand.js';
import { refreshGang } from '../gangs.js';
import type { Client, RequestRecord } from '../model.js';
import type { PlannedStart } from '../plan/plan-model.js';
import type { AllocatorState } from '../state.js';
import { newBoard, stepStartMs, updateAgents } from './board.js';
import { updateEntries } from './queues.js';
import type { Board, Entry, SavedStart } from './table.js';

/** The current board; null if no request waits. */
export function updateBoard(state: AllocatorState): Board | null {
  const { plan, clockMs } = state;
  const isOver = plan.board !== null && stepStartMs(plan.board.space.line.nowMs) !== stepStartMs(clockMs);
  if (plan.isOutdated) for (const client of plan.clients) plan.changedClients.add(client);
  if (plan.isOutdated || isOver) dropBoard(state);
  plan.board?.space.line.moveTo(clockMs);
  if (plan.changedClients.size > 0) updateClients(state);
  if (plan.waiting.size === 0) {
    plan.saved = [];
    plan.former = null;
    return null;
  }
  if (plan.board !== null && !state.settings.incremental) dropBoard(state);
  if (plan.board === null) plan.board = boardWith(state, plan.waiting, plan.saved);
  else updateAgents(state, plan.board);
  return plan.board;
}

function dropBoard(state: AllocatorState): void {
  const { plan } = state;
  plan.saved = savedStarts(state);
  plan.former = plan.board?.space ?? null;
  plan.board = null;
  plan.isOutdated = false;
  plan.changedAgents.clear();
}

/** The later starts, without slots on agents that are gone. */
export function savedStarts(state: AllocatorState, isWanted = (_serial: number): boolean => true): SavedStart[] {
  const { plan: { board, saved }, agents } = state;
  const starts = board?.later.filter(({ request }) => isWanted(request.id)).map(({ request, isPromised, slots }) => {
    const own = slots.map(({ agent, count, startMs }) => ({ agent: board.agents[agent]!, count, startMs }));
    return { serial: request.id, isPromised, slots: own };
  });
  return (starts ?? saved.filter(({ serial }) => isWanted(serial)))
    .map((start) => ({ ...start, slots: start.slots.filter(({ agent }) => agents.get(agent.id) === agent) }))
    .filter(({ slots }) => slots.length > 0);
}

function updateClients(state: AllocatorState): void {
  const { plan } = state;
  const changed = [...plan.changedClients];
  for (const client of changed) updateWaiting(state, client);
  plan.changedClients.clear();
  // The end of a filter is not reported.
  for (const client of changed) {
    if (client.filters.first >= 0 && plan.waiting.has(client)) plan.changedClients.add(client);
  }
  const { board } = plan;
  if (board === null) return;
  const requestsOf = (client: Client): readonly RequestRecord[] => plan.waiting.get(client) ?? [];
  if (!namesOf(state, changed.flatMap(requestsOf)).every((name) => board.names.includes(name))) {
    dropBoard(state);
    return;
  }
  for (const client of changed) updateEntries(state, board, client, requestsOf(client));
  const clients = new Set(changed);
  board.later = board.later.filter(({ request: { id, client, work }, slots }) => {
    if (!clients.has(client) || board.entries.get(client)?.some((entry) => entry.id === id) === true) return true;
    board.space.release(work, slots);
    for (const { agent } of slots) board.changed.add(agent);
    return false;
  });
}

/** The plan only knows unreserved resources, so the engine serves requests for what their role has reserved. */
function updateWaiting(state: AllocatorState, client: Client): void {
  const { plan, roleTree } = state;
  const { role } = client;
  const timed = client.demand?.filter(({ ticket }) => ticket !== undefined) ?? [];
  const reserved = [...(roleTree.get(topLevelRole(role.name))?.reserved.keys() ?? [])];
  const moved = timed.filter((request) => isPlanned(request) === reserved.some((name) => request.resources.has(name)));
  for (const { ticket } of moved) ticket!.isPlanned = !ticket!.isPlanned;
  if (moved.length > 0) {
    refreshGang(state, client);
    sendDemand(state, client);
  }
  const waiting = waitingRequests(client);
  if (waiting.length > 0) plan.waiting.set(client, waiting);
  else plan.waiting.delete(client);
  if (timed.length > 0 && client.demand!.every(isPlanned)) plan.onlyPlanned.add(client);
  else plan.onlyPlanned.delete(client);
  if (timed.length === 0) plan.clients.delete(client);
}

/** The requests of a client that wait for the plan. */
export function waitingRequests({ demand, role, framework }: Client): RequestRecord[] {
  const waiting = demand?.filter((request) => isPlanned(request) && request.wanted > 0) ?? [];
  return waiting.length > 0 && role.frameworks.isActive(framework.id) ? waiting : [];
}

/** The names of the resources that requests need, except those that the cluster has never had. */
function namesOf({ encoding }: AllocatorState, requests: readonly RequestRecord[]): string[] {
  const names = new Set<string>();
  for (const { resources } of requests) for (const name of resources.keys()) names.add(name);
  return [...names].filter((name) => encoding.kindIfKnown(name) !== undefined);
}

/** A new board with all waiting requests, and those of the later starts whose requests still wait. */
export function boardWith(
  state: AllocatorState,
  waiting: ReadonlyMap<Client, readonly RequestRecord[]>,
  starts: readonly SavedStart[],
  spare: readonly AgentRecord[] = [],
): Board {
  const board = newBoard(state, namesOf(state, [...waiting.values()].flat()), spare);
  for (const [client, requests] of waiting) updateEntries(state, board, client, requests);
  const entries = new Map([...board.entries.values()].flat().map((entry) => [entry.id, entry]));
  board.later = starts.flatMap(({ serial, isPromised, slots: saved }): PlannedStart<Entry>[] => {
    const request = entries.get(serial);
    const slots = saved.flatMap(({ agent, count, startMs }) => {
      return state.agents.get(agent.id) === agent ? [{ agent: board.places[agent.index]!, count, startMs }] : [];
    });
    return request === undefined || slots.length === 0 ? [] : [{ request, slots, isPromised }];
  });
  for (const { request, slots } of board.later) board.space.occupy(request.work, slots);
  return board;
}
