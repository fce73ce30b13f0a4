/**
 * The places of restarting services, which the rooms of a preemption must leave free. Rooms take resources before the
 * pass has turned such a place into a claim, so the places are read from the records.
 */
import { Resources } from '../../resources/resources.js';
import { amountFor, takeForTask } from '../../resources/task-resources.js';
import { numberedPorts } from '../scheduler/cluster/ports.js';
import { type QueuedRecord, tierOf } from '../scheduler/requests/records.js';
import type { AllocatorState } from '../state.js';

/** By agent, a record for each place. Only a higher tier of its own role comes before a service. */
export function placesBefore(state: AllocatorState, role: string, tier: number): Map<string, QueuedRecord[]> {
  const { keepers, changed } = state.scheduler.queues;
  const places = new Map<string, QueuedRecord[]>();

  for (const record of new Set([...keepers, ...changed])) {
    if (record.client.role.name === role && tier > tierOf(record)) continue;

    for (const agentId of record.queued.keptOn) places.set(agentId, [...(places.get(agentId) ?? []), record]);
  }
  return places;
}

export function withoutPlaces(available: Resources, places: readonly QueuedRecord[] = []): Resources {
  let rest = available;

  for (const { queued, resources } of places) {
    rest = rest.minus(numberedPorts(rest, queued.ports ?? []));
    for (const [name, neededMilli] of resources) {
      const amount = Math.min(amountFor(rest, name), neededMilli) / 1000;
      if (name === 'ports' || amount === 0) continue;

      rest = rest.minus(takeForTask(rest, Resources.fromScalars({ [name]: amount })) ?? Resources.EMPTY);
    }
  }
  return rest;
}
