/**
 * Saves the scheduler's state in allocator snapshots, and restores it. This module does not save a request's serial
 * number and age, which are stored with the request itself.
 */
import { invalid } from '../../base/errors.js';
import { quantitiesFromRecord, quantitiesToRecord } from '../../resources/quantities.js';
import type { AgentRecord } from '../agents/agent-record.js';
import type { ClaimSnapshot, PlanSnapshot } from '../snapshot/snapshot-format.js';
import type { AllocatorState } from '../state.js';
import { saveClaims } from './claims/saved-claims.js';
import { addEnd, trimEnds } from './cluster/ends.js';
import { restoreQueue, takeQueues } from './requests/queue-snapshot.js';

/** The scheduler's part of a snapshot; undefined if the scheduler has never been used. */
export function takePlan(state: AllocatorState): PlanSnapshot | undefined {
  const { nextSerial, passedMs, renewedMs, searchesLeft, isStale, cooldowns, ends, queues, gpus } = state.scheduler;
  const { silent, nearlyFull } = state.scheduler;
  if (nextSerial === 1 && ends.size + gpus.size + silent.size + nearlyFull.size === 0) return undefined;

  return {
    nextSerial,
    plannedMs: renewedMs,
    passedMs,
    searchesLeft,
    isStale,
    rests: [...cooldowns].map(([role, untilMs]) => ({ role, untilMs })),
    ends: [...state.agents.values()].flatMap(({ id: agentId, index }) => {
      return (ends.get(index) ?? []).map(({ client: { framework, role }, amounts, endMs, isEstimate }) => {
        const resources = quantitiesToRecord(amounts);
        return { frameworkId: framework.id, role: role.name, agentId, resources, endMs, isEstimate };
      });
    }),
    ...(queues.byClient.size === 0 ? {} : { queues: takeQueues(state) }),
    ...(gpus.size === 0 ? {} : { gpus: [...gpus].map(([at, own]) => ({ agentId: state.agents.ids[at]!, gpus: own })) }),
    ...(silent.size + nearlyFull.size === 0 ? {} : { silent: [...silent], nearlyFull: [...nearlyFull] }),
    starts: [],
    claims: [...saveClaims(state)],
  };
}

/**
 * Upgrades a snapshot from release 0.1, which had no claims. Creates a claim for each request that had a promised start
 * time, or for which resources were held. The claims have no agents yet; the scheduler chooses them in its first pass.
 */
function claimsOfRelease({ starts, queues = [] }: PlanSnapshot, nowMs: number): ClaimSnapshot[] {
  const unplaced = { parts: [], fromMs: null, isPromised: false, lacksQuota: false, revisedMs: null };
  const promised = starts
    .filter(({ isPromised }) => isPromised)
    .sort((a, b) => a.slots[0]!.startMs - b.slots[0]!.startMs);
  const held = queues.flatMap(({ requests }) => requests.filter(({ heldSinceMs }) => typeof heldSinceMs === 'number'));
  return [
    ...promised.map(({ serial }) => ({ ...unplaced, serial, sinceMs: nowMs })),
    ...held.map(({ ticket, heldSinceMs }) => ({ ...unplaced, serial: ticket.serial, sinceMs: heldSinceMs! })),
  ];
}

/** Restores the scheduler. REQUIRES: frameworks, their demand, agents and their holdings are already restored. */
export function restorePlan(state: AllocatorState, snapshot: PlanSnapshot): void {
  const { scheduler, agents, frameworks } = state;
  const unknown = (id: string): never => {
    throw invalid('plan', id, 'it refers to something that is not in the snapshot', 'take a new snapshot');
  };
  const agentOf = (id: string): AgentRecord => agents.get(id) ?? unknown(id);

  for (const { frameworkId, role, agentId, resources, endMs, isEstimate } of snapshot.ends) {
    const client = frameworks.get(frameworkId)?.clients.get(role) ?? unknown(frameworkId);
    const amounts = quantitiesFromRecord(resources, 'plan.ends');
    addEnd(scheduler, agentOf(agentId), { client, endMs, isEstimate, amounts });
    trimEnds(scheduler, agentOf(agentId), client);
  }

  for (const queue of snapshot.queues ?? []) {
    const { frameworkId, role } = queue;
    restoreQueue(state, frameworks.get(frameworkId)?.clients.get(role) ?? unknown(frameworkId), queue);
  }

  for (const { agentId, gpus } of snapshot.gpus ?? []) scheduler.gpus.set(agentOf(agentId).index, gpus);
  for (const id of snapshot.silent ?? []) scheduler.silent.add(id);
  for (const id of snapshot.nearlyFull ?? []) scheduler.nearlyFull.add(id);
  for (const { role, untilMs } of snapshot.rests) scheduler.cooldowns.set(role, untilMs);
  scheduler.savedClaims = snapshot.claims ?? claimsOfRelease(snapshot, state.clockMs);
  scheduler.nextSerial = snapshot.nextSerial;
  scheduler.renewedMs = snapshot.plannedMs;
  scheduler.passedMs = snapshot.passedMs ?? null;
  scheduler.searchesLeft = snapshot.searchesLeft ?? 0;
  scheduler.isStale = snapshot.isStale;
}
