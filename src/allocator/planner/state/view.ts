/** What the last plan says about a client; cheap. */
import type { AgentRecord } from '../../agents/agent-record.js';
import type { Client } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import { savedStarts } from './saved-starts.js';
import type { SavedStart } from './table.js';

export interface PlannedStartView {
  /** When the first tasks start at the latest, on the allocator's clock. */
  readonly startMs: number;
  /** No later plan delays it; otherwise it is an estimate. */
  readonly isPromised: boolean;
}

export function isPlanning({ plan }: AllocatorState): boolean {
  if (plan.waiting.size === 0) return false;
  for (const requests of plan.waiting.values()) if (requests.some(({ wanted }) => wanted > 0)) return true;
  return false;
}

/** The earliest start of the client's waiting requests, or of the one at `index`; null if the last plan has none. */
export function plannedStartOf(state: AllocatorState, client: Client, index?: number): PlannedStartView | null {
  if (!state.plan.clients.has(client)) return null;
  const requests = index === undefined ? client.demand : client.demand?.slice(index, index + 1);
  const serials = new Set(requests?.map(({ ticket, wanted }) => (wanted > 0 ? ticket?.serial : undefined)));
  let first: SavedStart | null = null;
  for (const start of savedStarts(state, (serial) => serials.has(serial))) {
    if (first === null || start.slots[0]!.startMs < first.slots[0]!.startMs) first = start;
  }
  return first === null ? null : { startMs: first.slots[0]!.startMs, isPromised: isFirm(state, first) };
}

/** Whether free resources of an agent are kept from a client: for any later start if it is planned itself. */
export function heldForPlans(
  state: AllocatorState,
  clients: readonly Client[],
): (client: Client, agent: AgentRecord) => boolean {
  const { waiting, withheld } = state.plan;
  const starts = clients.some((client) => waiting.has(client)) ? savedStarts(state) : [];
  const agents = new Set(starts.flatMap(({ slots }) => slots.map(({ agent }) => agent)));
  return (client, agent) => (waiting.has(client) ? agents.has(agent) : withheld.has(agent.index));
}

/** A promise that depends on an estimate, or on a task that is late, holds resources but may slip. */
export function isFirm({ plan, clockMs }: AllocatorState, { isPromised, slots }: SavedStart): boolean {
  return isPromised && slots.every(({ agent, startMs }) => {
    const ends = plan.ends.get(agent.index) ?? [];
    return ends.every(({ endMs, isEstimate }) => endMs > startMs || (!isEstimate && endMs >= clockMs));
  });
}
