/**
 * Protects the fair share of clients that answer slowly. Normally a client gets no more offers until it answers. But if
 * quicker clients are about to take many of the free cpus, the slow client is allowed further offers, so that DRF, and
 * not response time, decides who gets those cpus.
 */
import { GROW_MS } from '../../../allocator/filters/windows.js';
import type { Client } from '../../../allocator/model.js';
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { Resources } from '../../../resources/resources.js';
import { fitsTask } from '../offers/offer-table.js';
import type { MasterState } from '../state.js';
import { type Events, unusedPart } from './events.js';
import { type Recipient, wantsMore } from './records.js';

/**
 * A client that has yet to answer its offers counts as falling behind once other clients take this fraction of the cpus
 * that were unused when those offers were sent.
 */
const OVERTAKEN_PART = 1 / 8;

/**
 * Call this before a cycle. Finds the clients that have yet to answer their offers and would fall behind quicker
 * clients, allows them further offers, and returns them.
 */
export function protectAwaited(state: MasterState, events: Events): Recipient[] {
  const { flow, agents, allocator, nowMs } = state;
  const statedPart = allocator.steering.partOfCpus(flow.statedCpusMilli);
  flow.statedCpusMilli = 0;
  if (flow.awaited.size === 0) return [];

  const freePart = unusedPart(state);
  const freeAgents = Math.floor(freePart * agents.size);
  if (freeAgents === 0) return [];

  // For each client that is ready for offers and seems to have work: the fraction of all agents that it may get now.
  const taken = new Map<Client, number>();
  for (const other of flow.opened) {
    if (wantsMore(other, nowMs)) taken.set(other.client, Math.min(1, events.of(other).allowed / agents.size));
  }

  const left = [...taken.values()].reduce((rest, part) => rest - part, freePart - statedPart);
  const overtaken: Recipient[] = [];
  for (const [recipient, freeBefore] of flow.awaited) {
    if (left > (1 - OVERTAKEN_PART) * freeBefore) break;

    const isThinking = nowMs - recipient.filledMs! > GROW_MS;
    if (isThinking || wantsMore(recipient, nowMs)) overtaken.push(recipient);
  }
  if (overtaken.length === 0) return [];

  const stating: Client[] = [];
  for (const id of flow.stating) allocator.steering.addWaitingClients(id, stating);
  for (const client of stating) taken.set(client, statedPart);

  // Give each slow client only as many extra offers as it needs to keep up with the quicker clients' shares. More would
  // be risky: offers lock resources, and the client might never answer.
  const parts = allocator.steering.partsToKeepUp(
    overtaken.map(({ client }) => client),
    taken,
  );
  overtaken.forEach((recipient, at) => {
    const offers = Math.min(freeAgents, Math.ceil(parts[at]! * agents.size));
    if (offers > 0) events.allow(recipient, Math.max(flow.first, offers));
  });
  return overtaken.filter((_, at) => parts[at]! > 0);
}

/**
 * Makes the extra offers that keep slow clients (`overtaken`) from falling behind quicker ones. It offers only agents
 * with both cpus and memory free, and then lowers the slow clients' offer limits again. Otherwise the rest of the cycle
 * would send them useless leftovers, such as memory that quicker clients have declined.
 */
export function offerToProtected(
  state: MasterState,
  events: Events,
  cycle: SteeredCycle,
  overtaken: readonly Recipient[],
): void {
  const { allocator, agents, frameworks, flow, nowMs } = state;

  // First offer the agents that fit a quicker client's tasks, such as agents with free GPUs. Only these agents could be
  // taken before the slow clients answer.
  const quicker = [...flow.opened].find((other) => wantsMore(other, nowMs) && other.history.smallestTask !== null);
  if (quicker !== undefined) {
    const framework = frameworks.get(quicker.frameworkId)!;
    const fits = (resources: Resources): boolean => fitsTask({ framework, resources });
    events.visit(cycle, allocator.steering.usableAmong(agents.keys(), fits));
  }
  events.visit(cycle, allocator.steering.usableAmong(agents.keys()));

  for (const recipient of overtaken) {
    const { allowed, offered } = events.of(recipient);
    if (allowed !== Infinity) events.allow(recipient, offered === 0 ? 0 : Math.max(flow.first, offered));
  }
}
