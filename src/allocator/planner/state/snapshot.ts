/** Takes the plan into snapshots, and restores it. Identities are part of the requests. */
import { invalid } from '../../../base/errors.js';
import { quantitiesFromRecord, quantitiesToRecord } from '../../../resources/quantities.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import { restoreQueue, takeQueues } from '../../queue/snapshot.js';
import type { PlanSnapshot } from '../../snapshot/snapshot-format.js';
import type { AllocatorState } from '../../state.js';
import { addEnd, trimEnds } from './ends.js';
import { savedStarts } from './saved-starts.js';
import type { SavedSlot } from './table.js';

/** Undefined if there was no request with a duration yet, and no end is known. */
export function takePlan(state: AllocatorState): PlanSnapshot | undefined {
  const { nextSerial, plannedMs, isStale, cooldowns, ends } = state.plan;
  if (nextSerial === 1 && ends.size === 0) return undefined;
  return {
    nextSerial,
    plannedMs,
    isStale,
    rests: [...cooldowns].map(([role, untilMs]) => ({ role, untilMs })),
    ends: [...state.agents.values()].flatMap(({ id: agentId, index }) => {
      return (ends.get(index) ?? []).map(({ client: { framework, role }, amounts, endMs, isEstimate }) => {
        const resources = quantitiesToRecord(amounts);
        return { frameworkId: framework.id, role: role.name, agentId, resources, endMs, isEstimate };
      });
    }),
    ...(state.plan.queues.byClient.size === 0 ? {} : { queues: takeQueues(state) }),
    starts: savedStarts(state).map(({ serial, isPromised, slots }) => {
      return { serial, isPromised, slots: slots.map(takeSlot) };
    }),
  };
}

function takeSlot({ agent, reserved, ...slot }: SavedSlot): PlanSnapshot['starts'][number]['slots'][number] {
  return { agentId: agent.id, ...slot, ...(reserved === undefined ? {} : { reserved: quantitiesToRecord(reserved) }) };
}

/** REQUIRES: frameworks with their demand, agents with what is held on them. */
export function restorePlan(state: AllocatorState, snapshot: PlanSnapshot): void {
  const { plan, agents, frameworks } = state;
  const unknown = (id: string): never => {
    throw invalid('plan', id, 'it refers to something that is not in the snapshot', 'take a new snapshot');
  };
  const agentOf = (id: string): AgentRecord => agents.get(id) ?? unknown(id);
  for (const { frameworkId, role, agentId, resources, endMs, isEstimate } of snapshot.ends) {
    const client = frameworks.get(frameworkId)?.clients.get(role) ?? unknown(frameworkId);
    const amounts = quantitiesFromRecord(resources, 'plan.ends');
    addEnd(plan, agentOf(agentId), { client, endMs, isEstimate, amounts });
    trimEnds(plan, agentOf(agentId), client);
  }
  for (const queue of snapshot.queues ?? []) {
    const { frameworkId, role } = queue;
    restoreQueue(state, frameworks.get(frameworkId)?.clients.get(role) ?? unknown(frameworkId), queue);
  }
  plan.saved = snapshot.starts.map(({ serial, isPromised, slots }) => {
    const saved = slots.map(({ agentId, count, startMs, reserved }): SavedSlot => {
      const slot = { agent: agentOf(agentId), count, startMs };
      return reserved === undefined ? slot : { ...slot, reserved: quantitiesFromRecord(reserved, 'plan.starts') };
    });
    return { serial, isPromised, slots: saved };
  });
  for (const { role, untilMs } of snapshot.rests) plan.cooldowns.set(role, untilMs);
  plan.nextSerial = snapshot.nextSerial;
  plan.plannedMs = snapshot.plannedMs;
  plan.isStale = snapshot.isStale;
}
