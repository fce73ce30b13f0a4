/** Turns the grants of a cycle into rows of offers; the engine has booked them already. */
import type { Resources } from '../../resources/resources.js';
import { countOffered, sendDemand, setDeclined } from '../demand/demand.js';
import { keepPiece, refreshGang } from '../demand/gangs.js';
import { offeredTasksOf } from '../demand/new-offers.js';
import { priorityOf } from '../demand/priorities.js';
import { GRANT_STRIDE, GrantField } from '../engine/engine.js';
import type { Client } from '../model.js';
import { valueEnd } from '../program/value-codec.js';
import type { AllocatorState } from '../state.js';
import type { OfferColumns } from './offer-rows.js';
import { OfferedValues } from './offered-values.js';

/** Chains the rows of each agent with several offers, from its first one on. */
type NextRows = Map<number, number>;

export function takeGrants(state: AllocatorState, count: number, offers: OfferColumns): void {
  if (count === 0) return;

  const { agents, clients, ledger, scheduler } = state;
  const { grants, amounts } = state.program.engine;
  const values = OfferedValues.ofCycle(ledger, state.run, count);
  const mayReachGang = new Set<Client>();
  const nextRows: NextRows = new Map();
  const decliners: Client[] = [];
  const firstRow = offers.count;
  offers.reserve(count);

  for (let at = 0; at < count * GRANT_STRIDE; at += GRANT_STRIDE) {
    const client = clients.records[grants[at + GrantField.CLIENT]!]!;
    const index = grants[at + GrantField.AGENT]!;
    const value = grants[at + GrantField.VALUE]!;

    // This flag is usually in the CPU cache, and `firstOffer` is not.
    const mayHaveRow = ledger.isUnchangedSinceGrant(index);
    ledger.noteGrant(index);
    scheduler.touchAgent(index);
    useRoom(client);

    let tasks: number[] | null = null;
    if (client.demand !== null) {
      tasks = countOffered(client.demand, amounts, valueEnd(amounts, grants[at + GrantField.OFFSET]!) + 1);
      if (client.hasDeclined) decliners.push(client);
      if (client.gang?.collects === true) {
        keepPiece(
          client.gang,
          agents.ids[index]!,
          values.resources(value),
          tasks.reduce((sum, one) => sum + one),
        );
        continue;
      }
      if (client.demand.length > 1 || client.priority !== 0) {
        // Move the client to the end, so that gangs join the queue in the order of their clients' last grants.
        mayReachGang.delete(client);
        mayReachGang.add(client);
      }
    }

    // The grants of an agent to the same client in one cycle merge into one offer.
    const isFirst = !mayHaveRow || !hasRowSince(firstRow, index, agents.firstOffer[index]!, offers);
    const own = isFirst ? -1 : rowOf(client, agents.firstOffer[index]!, offers, nextRows);
    const row = own >= 0 ? own : offers.add(index, client, values, value);
    if (own >= 0) offers.enlarge(row, values.resources(value));
    else if (isFirst) agents.firstOffer[index] = row;
    else linkRow(row, agents.firstOffer[index]!, nextRows);

    if (tasks !== null) noteCut(state, client, agents.ids[index]!, offers.resources(row), tasks, own >= 0);
  }

  offers.nameAgents(firstRow, agents.ids);
  if (state.inMaintenance.size > 0) describeMaintenance(state, offers, firstRow);
  for (const client of decliners) setDeclined(state, client, false);
  for (const client of mayReachGang) {
    refreshGang(state, client);
    openLowerPriority(state, client);
  }
}

function useRoom(client: Client): void {
  if (client.room > 0) client.room--;
  else if (client.room === 0) client.overdraft--;
}

/** Whether the agent's recorded row is one of this cycle, and not left from an earlier one. */
function hasRowSince(firstRow: number, agent: number, row: number, offers: OfferColumns): boolean {
  return row >= firstRow && row < offers.count && offers.agents[row] === agent;
}

/** Records the tasks for which a grant was cut. `isMerged`: `resources` include the client's last offer on the agent. */
function noteCut(
  state: AllocatorState,
  client: Client,
  agentId: string,
  resources: Resources,
  tasks: number[],
  isMerged: boolean,
): void {
  const offered = offeredTasksOf(state, client);
  if (!isMerged) return offered.add(agentId, resources, tasks);

  const offer = offered.on(agentId).at(-1)!;
  offer.resources = resources;
  tasks.forEach((count, index) => (offer.tasks[index]! += count));
}

/** The client's row among those of an agent, or -1. */
function rowOf(client: Client, first: number, offers: OfferColumns, nextRows: NextRows): number {
  let row = first;
  while (row >= 0 && offers.clients[row] !== client) row = nextRows.get(row) ?? -1;
  return row;
}

function linkRow(row: number, first: number, nextRows: NextRows): void {
  const second = nextRows.get(first);
  if (second !== undefined) nextRows.set(row, second);
  nextRows.set(first, row);
}

function describeMaintenance({ agents }: AllocatorState, offers: OfferColumns, firstRow: number): void {
  for (let row = firstRow; row < offers.count; row++) {
    const unavailability = agents.records[offers.agents[row]!]?.maintenance?.unavailability;
    if (unavailability !== undefined) offers.describe(row, { ...offers.offer(row), unavailability });
  }
}

/** Once all tasks of the highest priority are offered, those of the next one are open for the next run. */
function openLowerPriority(state: AllocatorState, client: Client): void {
  if (priorityOf(client) === client.priority) return;
  sendDemand(state, client);
  if (client.demand!.some(({ wanted }) => wanted > 0)) state.needsAnotherRun = true;
}
