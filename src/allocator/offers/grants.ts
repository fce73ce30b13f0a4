/** Turns the grants of a cycle into rows of offers; the engine has booked them already. */
import { countOffered, sendDemand, setDeclined } from '../demand/demand.js';
import { keepPiece, refreshGang } from '../demand/gangs.js';
import { offeredTasksOf } from '../demand/new-offers.js';
import { priorityOf } from '../demand/priorities.js';
import { GRANT_STRIDE, GrantField } from '../engine/engine.js';
import type { Client } from '../model.js';
import { valueEnd } from '../program/value-codec.js';
import type { AllocatorState } from '../state.js';
import type { OfferColumns } from './offer-rows.js';
import { OfferedValue } from './offered-values.js';

/** For each agent with several offers, the rows after its first one. */
type RowsByAgent = Map<number, number[]>;

export function takeGrants(state: AllocatorState, count: number, offers: OfferColumns): void {
  if (count === 0) return;

  const { agents, clients, ledger, scheduler } = state;
  const { grants, amounts } = state.program.engine;
  const values = OfferedValue.ofCycle(ledger, state.run, count);
  const mayReachGang = new Set<Client>();
  const laterRows: RowsByAgent = new Map();
  const decliners: Client[] = [];
  const firstRow = offers.count;
  offers.reserve(count);

  for (let at = 0; at < count * GRANT_STRIDE; at += GRANT_STRIDE) {
    const client = clients.records[grants[at + GrantField.CLIENT]!]!;
    const index = grants[at + GrantField.AGENT]!;
    const value = values[grants[at + GrantField.VALUE]!]!;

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
          value.resources,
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

    let merged: OfferedValue | null = null;
    if (mayHaveRow && hasRowSince(firstRow, index, agents.firstOffer[index]!, offers)) {
      merged = mergeOffer(state, index, client, value, offers, laterRows);
    } else {
      agents.firstOffer[index] = offers.add(index, client, value);
    }
    if (tasks !== null) noteCut(state, client, agents.ids[index]!, merged ?? value, tasks, merged !== null);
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

/** Records the tasks for which a grant was cut. `isMerged`: `value` includes the client's last offer on the agent. */
function noteCut(
  state: AllocatorState,
  client: Client,
  agentId: string,
  value: OfferedValue,
  tasks: number[],
  isMerged: boolean,
): void {
  const offered = offeredTasksOf(state, client);
  if (!isMerged) return offered.add(agentId, value, tasks);

  const offer = offered.on(agentId).at(-1)!;
  offer.value = value;
  tasks.forEach((count, index) => (offer.tasks[index]! += count));
}

/**
 * Adds a further grant of an agent. Its grants to the same client in one cycle merge into one offer. Returns the value
 * of that offer, or null if the grant is a new offer.
 */
function mergeOffer(
  { agents: { firstOffer } }: AllocatorState,
  index: number,
  client: Client,
  value: OfferedValue,
  offers: OfferColumns,
  laterRows: RowsByAgent,
): OfferedValue | null {
  const later = laterRows.get(index) ?? [];
  const own = [firstOffer[index]!, ...later].find((row) => offers.clients[row] === client);
  if (own !== undefined) return (offers.values[own] = OfferedValue.of(offers.resources(own).plus(value.resources)));

  laterRows.set(index, [...later, offers.add(index, client, value)]);
  return null;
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
