/**
 * Inverse offers: ask frameworks to release resources on agents with a maintenance window. At most one is outstanding
 * per framework and agent; a declined one is not repeated while its filter lasts.
 */
import { invalid } from '../../base/errors.js';
import { compareUtf8 } from '../../base/utf8.js';
import type { AgentRecord } from '../agents/agent-record.js';
import type { AgentSet } from '../engine/agent-set.js';
import { agentOf, frameworkOf } from '../checks/checks.js';
import type { Filters, FrameworkRecord, InverseOffer, InverseOfferResponse } from '../model.js';
import { refuseMs } from './allocated-resources.js';
import type { AllocatorState } from '../state.js';

/** Whether a filter of the framework still holds for a run of `generation` that is due at `dueMs`. */
function isFiltered(framework: FrameworkRecord, agent: AgentRecord, dueMs: number, generation: number): boolean {
  const filters = framework.inverseFilters.get(agent.id);
  if (filters === undefined) return false;
  const live = filters.filter(
    (filter) => filter.deadlineMs > dueMs || (filter.deadlineMs === dueMs && filter.generation >= generation),
  );
  if (live.length === 0) framework.inverseFilters.delete(agent.id);
  else framework.inverseFilters.set(agent.id, live);
  return live.length > 0;
}

/** The inverse offers of a run over `candidates` (null: all agents), by order of agents, then framework id. */
export function makeInverseOffers(
  state: AllocatorState,
  candidates: AgentSet | null,
  dueMs: number,
  generation: number,
): InverseOffer[] {
  const made: InverseOffer[] = [];
  const agents = [...state.inMaintenance].sort((a, b) => a.ordinal - b.ordinal);
  for (const agent of agents) {
    if (candidates !== null && !candidates.has(agent.index)) continue;
    const { unavailability, outstanding } = agent.maintenance!;
    const holders = [...new Set(agent.holders.map((client) => client.framework))];
    for (const framework of holders.sort((a, b) => compareUtf8(a.id, b.id))) {
      if (!framework.active || outstanding.has(framework.id)) continue;
      if (isFiltered(framework, agent, dueMs, generation)) continue;
      outstanding.add(framework.id);
      made.push({ frameworkId: framework.id, agentId: agent.id, unavailability });
    }
  }
  return made;
}

/** Records the response to an inverse offer; null if it was rescinded or timed out. */
export function updateInverseOffer(
  state: AllocatorState,
  agentId: string,
  frameworkId: string,
  response: InverseOfferResponse | null,
  filters: Filters | null,
): void {
  const framework = frameworkOf(state, frameworkId);
  const agent = agentOf(state, agentId);
  if (agent.maintenance === null) {
    throw invalid('agentId', agentId, 'no maintenance is scheduled for it', 'schedule a window first');
  }
  if (response !== null && response !== 'ACCEPT' && response !== 'DECLINE') {
    throw invalid('status', response, 'it is not a response to an inverse offer', "give 'ACCEPT', 'DECLINE' or null");
  }
  const { outstanding, statuses } = agent.maintenance;
  if (outstanding.delete(frameworkId) && response !== null) statuses.set(frameworkId, response);
  if (filters === null) return;
  const lastsMs = refuseMs(filters);
  if (lastsMs === 0) return;
  const known = framework.inverseFilters.get(agentId) ?? [];
  const live = known.filter((filter) => filter.deadlineMs > state.clockMs);
  live.push({ deadlineMs: state.clockMs + lastsMs, generation: state.generation });
  framework.inverseFilters.set(agentId, live);
}

/** The last responses by agent and framework, for agents with a window. */
export function inverseOfferStatuses(state: AllocatorState): Record<string, Record<string, InverseOfferResponse>> {
  const planned = [...state.inMaintenance];
  return Object.fromEntries(planned.map((agent) => [agent.id, Object.fromEntries(agent.maintenance!.statuses)]));
}
