/** What the last plan says about a client; cheap. */
import type { AgentRecord } from '../../agents/agent-record.js';
import { requestsOf } from '../../demand/demand.js';
import type { Client } from '../../model.js';
import { isOfferable } from '../../program/send.js';
import type { Queue } from '../../queue/records.js';
import type { AllocatorState } from '../../state.js';
import { holdsPromise } from '../search/request-order.js';
import { savedStarts } from './saved-starts.js';
import type { SavedStart } from './table.js';

export interface PlannedStartView {
  /** When the first tasks start at the latest, on the allocator's clock. */
  readonly startMs: number;
  /** No later plan delays it; otherwise it is an estimate. */
  readonly isPromised: boolean;
}

export function isPlanning({ plan }: AllocatorState): boolean {
  for (const { isTimed } of plan.cache?.subqueuesByKey.values() ?? []) if (isTimed) return true;
  for (const requests of plan.waiting.values()) if (requests.some(({ wanted }) => wanted > 0)) return true;
  return false;
}

/** The earliest start of the client's waiting requests, or of the one at `index`; null if the last plan has none. */
export function plannedStartOf(state: AllocatorState, client: Client, index?: number): PlannedStartView | null {
  if (!state.plan.clients.has(client)) return null;
  const all = requestsOf(state, client);
  const requests = index === undefined ? all : all?.slice(index, index + 1);
  const serials = new Set(requests?.map(({ identity, wanted }) => (wanted > 0 ? identity?.serial : undefined)));
  let first: SavedStart | null = null;
  for (const start of savedStarts(state, (serial) => serials.has(serial))) {
    if (first === null || start.slots[0]!.startMs < first.slots[0]!.startMs) first = start;
  }
  return first === null ? null : { startMs: first.slots[0]!.startMs, isPromised: isFirm(state, first) };
}

/** The earliest start of each request of a queue that has one. */
export function plannedStartsById(state: AllocatorState, { bySerial }: Queue): Map<string, PlannedStartView> {
  const found = new Map<string, PlannedStartView>();
  for (const start of savedStarts(state, (serial) => (bySerial.get(serial)?.wanted ?? 0) > 0)) {
    // An agent may have been deactivated since the last plan.
    if (!isOfferable(state, start.slots[0]!.agent)) continue;
    const { id } = bySerial.get(start.serial)!;
    const { startMs } = start.slots[0]!;
    if (startMs < (found.get(id)?.startMs ?? Infinity)) found.set(id, { startMs, isPromised: isFirm(state, start) });
  }
  return found;
}

/** Whether free resources of an agent are kept from a client: for any later start if it is planned itself. */
export function heldForPlans(
  state: AllocatorState,
  clients: readonly Client[],
): (client: Client, agent: AgentRecord) => boolean {
  const { waiting, withheld, queues } = state.plan;
  const isPlanned = (client: Client): boolean => waiting.has(client) || queues.byClient.has(client);
  const starts = clients.some(isPlanned) ? savedStarts(state) : [];
  const agents = new Set(starts.flatMap(({ slots }) => slots.map(({ agent }) => agent)));
  return (client, agent) => withheld.has(agent.index) || (isPlanned(client) && agents.has(agent));
}

/** A promise that depends on an estimate, or on a task that is late, holds resources but may slip. */
export function isFirm(state: AllocatorState, { serial, isPromised, slots }: SavedStart): boolean {
  const { plan, clockMs, settings } = state;
  const request = plan.cache?.later.find((start) => start.request.id === serial)?.request;
  const mayYield =
    request !== undefined &&
    request.record.durationMs !== undefined &&
    !holdsPromise(request, settings.planOrder, clockMs);
  return (
    isPromised &&
    !mayYield &&
    slots.every(({ agent, startMs }) => {
      const ends = plan.ends.get(agent.index) ?? [];
      return ends.every(({ endMs, isEstimate }) => endMs > startMs || (!isEstimate && endMs >= clockMs));
    })
  );
}
