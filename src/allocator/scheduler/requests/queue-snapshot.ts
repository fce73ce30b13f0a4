/** Saves the queues in allocator snapshots, and restores them. */
import { quantitiesFromRecord, quantitiesToRecord } from '../../../resources/quantities.js';
import { checkRequest } from '../../demand/demand-checks.js';
import { stateOf } from '../../demand/demand.js';
import { constraintCompiler } from '../../filters/offer-constraints.js';
import type { Client } from '../../model.js';
import type { QueueSnapshot } from '../../snapshot/snapshot-format.js';
import type { AllocatorState } from '../../state.js';
import { addRecord, queueOf, recount, setFields } from './changes.js';

export function takeQueues({ scheduler }: AllocatorState): QueueSnapshot[] {
  return [...scheduler.queues.byClient].map(([{ framework, role }, { byId, users, failing }]) => ({
    frameworkId: framework.id,
    role: role.name,
    failing: [...failing],
    servedMs: [...users].map(([user, { servedMs }]) => [user, servedMs]),
    requests: [...byId.values()].map((record) => {
      const { id, identity, queued, offered } = record;
      const request = { ...stateOf(record), id, resources: quantitiesToRecord(record.resources) };
      return { ...request, ticket: { ...identity }, queued, offered: [...offered] };
    }),
  }));
}

export function restoreQueue(state: AllocatorState, client: Client, snapshot: QueueSnapshot): void {
  const queue = queueOf(state, client);
  const compile = constraintCompiler(state.settings.offerConstraintLimits);
  queue.failing = new Map(snapshot.failing);
  for (const { ticket, queued, offered, heldSinceMs: _, count, wanted, resources, ...request } of snapshot.requests) {
    const given = { ...request, count: 1, resources: quantitiesFromRecord(resources, 'plan.queues') };
    const record = addRecord(state, client, checkRequest('plan.queues', given, compile), { ...ticket }, queued);
    record.count = count;
    record.wanted = wanted;
    for (const [agentId, tasks] of offered) record.offered.set(agentId, tasks);
    setFields(state, record, queued);
    recount(state, record);
  }
  for (const [name, servedMs] of snapshot.servedMs) {
    const user = queue.users.get(name);
    if (user !== undefined) user.servedMs = servedMs;
  }
}
