/** Brings the board up to date before a run: applies what has changed, or makes a new one with the old later starts. */
import type { AgentRecord } from '../../agents/agent-record.js';
import { isPlanned } from '../../demand/demand.js';
import type { Client, RequestRecord } from '../../model.js';
import type { PlannedStart } from '../search/plan-model.js';
import { stepStartMs } from '../search/time-line.js';
import type { QueuedRecord } from '../../queue/records.js';
import { dropLaterStarts, sortSubqueues, takeChanged, updateQueued } from '../../queue/subqueues.js';
import type { AllocatorState } from '../../state.js';
import { hasSamePools, moveToStep, newBoard, updateAgents, withoutSlots } from './board.js';
import { updateEntries } from './entries.js';
import { savedStarts, slotOn } from './saved-starts.js';
import type { Board, Entry, SavedStart } from './table.js';

/** The current board; null if no request waits. */
export function updateBoard(state: AllocatorState): Board | null {
  const { plan, clockMs } = state;
  const isOver = plan.board !== null && stepStartMs(plan.board.space.line.nowMs) !== stepStartMs(clockMs);
  if (plan.isOutdated) for (const client of plan.clients) plan.changedClients.add(client);
  if (plan.isOutdated) dropBoard(state);
  if (!isOver) plan.board?.space.line.moveTo(clockMs);
  if (plan.changedClients.size > 0) updateClients(state);
  if (plan.queues.byClient.size + plan.queues.changed.size > 0) updateQueues(state);
  if (plan.waiting.size + plan.queues.waiting.size === 0) {
    if (isOver) dropBoard(state);
    plan.saved = [];
    plan.former = null;
    return null;
  }
  if (plan.board !== null && !(state.settings.incremental && hasSamePools(state, plan.board))) dropBoard(state);
  if (plan.board === null) return (plan.board = boardWith(state, plan.waiting, plan.saved));
  if (isOver) moveToStep(state, plan.board);
  updateAgents(state, plan.board);
  return plan.board;
}

function dropBoard(state: AllocatorState): void {
  const { plan } = state;
  plan.saved = savedStarts(state);
  plan.former = plan.board === null ? null : withoutSlots(plan.board);
  plan.board = null;
  plan.isOutdated = false;
  plan.changedAgents.clear();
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
  if (!changed.every((client) => hasNames(state, board, client))) {
    dropBoard(state);
    return;
  }
  for (const client of changed) updateEntries(state, board, client, plan.waiting.get(client) ?? []);
  const clients = new Set(changed);
  dropLaterStarts(board, ({ id, client }) => {
    if (!clients.has(client) || board.queued.has(id)) return false;
    return board.entries.get(client)?.some((one) => one.id === id) !== true;
  });
}

function updateQueues(state: AllocatorState): void {
  const { plan } = state;
  const changed = takeChanged(state);
  const { board } = plan;
  if (board === null || changed.length === 0) return;
  const waiting = changed.filter((record) => plan.queues.waiting.has(record));
  if (!hasSamePools(state, board) || namesOf(state, waiting).some((name) => !board.numbering.names.includes(name))) {
    dropBoard(state);
    return;
  }
  for (const record of changed) updateQueued(state, board, record);
  // A hold may have ended.
  for (const { agent } of board.holds) board.changed.add(agent);
}

/** Whether the board has numbers for all resources that the client waits for. */
function hasNames(state: AllocatorState, { numbering, entries }: Board, client: Client): boolean {
  const known = entries.get(client) ?? [];
  let at = 0;
  // Requests that the board has already are skipped, as far as they are in the same order.
  const others = (state.plan.waiting.get(client) ?? []).filter((record) => {
    while (at < known.length && known[at]!.record !== record) at++;
    return at === known.length;
  });
  return others.length === 0 || namesOf(state, others).every((name) => numbering.names.includes(name));
}

function updateWaiting({ plan }: AllocatorState, client: Client): void {
  const isTimed = client.demand?.some(isPlanned) ?? false;
  const waiting = waitingRequests(client);
  if (waiting.length > 0) plan.waiting.set(client, waiting);
  else plan.waiting.delete(client);
  if (isTimed && client.demand!.every(isPlanned)) plan.onlyPlanned.add(client);
  else plan.onlyPlanned.delete(client);
  if (!isTimed && !plan.queues.byClient.has(client)) plan.clients.delete(client);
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
  return [...names].filter((name) => encoding.kindIfKnown(name) !== undefined).sort();
}

/** A new board with all waiting requests, and those of the later starts whose requests still wait. */
export function boardWith(
  state: AllocatorState,
  waiting: ReadonlyMap<Client, readonly RequestRecord[]>,
  starts: readonly SavedStart[],
  spare: readonly AgentRecord[] = [],
): Board {
  const queued: QueuedRecord[] = [...state.plan.queues.waiting].sort((a, b) => a.ticket.serial - b.ticket.serial);
  const board = newBoard(state, namesOf(state, [...[...waiting.values()].flat(), ...queued]), spare);
  for (const record of queued) updateQueued(state, board, record);
  for (const [client, requests] of waiting) updateEntries(state, board, client, requests);
  const entries = new Map([...board.entries.values()].flat().map((entry) => [entry.id, entry]));
  board.later = starts.flatMap(({ serial, isPromised, slots: saved }): PlannedStart<Entry>[] => {
    const own = board.queued.get(serial);
    const request = own === undefined || own.subqueue === null ? entries.get(serial) : own;
    const slots = saved.filter(({ agent }) => state.agents.get(agent.id) === agent).map((slot) => slotOn(board, slot));
    return request === undefined || slots.length === 0 ? [] : [{ request, slots, isPromised }];
  });
  for (const { request, slots } of board.later) board.space.occupy(request.work, slots);
  sortSubqueues(state, board, true);
  return board;
}
