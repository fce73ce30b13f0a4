/**
 * Protects the fair share of clients that answer slowly. Normally a client gets no more offers until it answers. But if
 * quicker clients are about to take many of the free cpus, the slow client is allowed further offers, so that DRF, and
 * not response time, decides who gets those cpus.
 */
import type { Client } from '../../../allocator/model.js';
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { Resources } from '../../../resources/resources.js';
import { fitsTask } from '../offers/offer-table.js';
import type { MasterState } from '../state.js';
import { GROW_MS, OVERTAKEN_PART } from './constants.js';
import { type Events, unusedPart } from './events.js';
import { wantsMore } from './has-work.js';
import type { Recipient } from './records.js';

/**
 * Allows extra offers for slow clients, and returns those clients. A client qualifies if it has unanswered offers and
 * would otherwise fall behind quicker clients. Call this before an allocation cycle.
 */
export function protectAwaited(state: MasterState, events: Events): Recipient[] {
  const { flow, agents, allocator, nowMs } = state;
  const statedPart = allocator.steering.partOfCpus(flow.statedCpusMilli);
  flow.statedCpusMilli = 0;
  if (flow.awaited.size === 0) return [];

  const freePart = unusedPart(state);
  const freeAgents = Math.floor(freePart * agents.size);
  if (freeAgents === 0) return [];

  // Estimate the fraction of all agents that each client could take now. Count only clients that are ready for offers
  // and seem to have work.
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

  // Limit each slow client's extra offers to what it needs to reach the highest weighted share among the quicker
  // clients. Offers lock their resources, so any further offers would be wasted if the slow client never answers.
  // `parts` has what each slow client needs, as a fraction of the cluster.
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
 * Makes extra offers to the slow clients (`overtaken`), on agents that have both cpus and memory free. Then lowers the
 * grant limits that `protectAwaited` has raised. Otherwise the rest of the allocation cycle would send the slow clients
 * useless leftovers, such as memory without cpus that a quicker client has declined.
 */
export function offerToProtected(
  state: MasterState,
  events: Events,
  cycle: SteeredCycle,
  overtaken: readonly Recipient[],
): void {
  const { allocator, agents, frameworks, flow, nowMs } = state;

  // Start with the agents that could run a quicker client's tasks, such as agents with free GPUs. These are the only
  // agents that the slow clients risk losing to the quicker client.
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
