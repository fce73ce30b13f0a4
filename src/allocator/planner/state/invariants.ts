/** Checks the invariants that table.ts and queue/records.ts state at their fields. They hold between all calls. */
import { MeteError } from '../../../base/errors.js';
import { equalQuantities } from '../../../resources/quantities.js';
import { addTimes, keepsPlace, tierOf } from '../../queue/records.js';
import type { AllocatorState } from '../../state.js';
import { FreeAmounts } from '../search/free-amounts.js';
import { PlanSpace } from '../search/plan-space.js';
import type { PlanCache } from './table.js';

function check(isTrue: boolean, invariant: string): void {
  if (isTrue) return;
  throw new MeteError('INTERNAL', { field: 'plan', value: invariant, reason: 'it does not hold', hint: 'report it' });
}

export function checkPlanInvariants(state: AllocatorState): void {
  const { plan } = state;
  const { cache, clients, changedClients } = plan;
  for (const client of [...plan.waiting.keys(), ...plan.onlyPlanned, ...plan.queues.byClient.keys()]) {
    check(clients.has(client), 'clients with planned requests are listed');
  }
  for (const [client, requests] of plan.waiting) {
    const isStated = requests.every((request) => client.demand?.includes(request) === true);
    check(isStated || changedClients.has(client), 'waiting requests are stated');
  }
  const agents = new Set([...state.agents.values()].map(({ index }) => index));
  for (const [index, ends] of plan.ends) {
    check(agents.has(index) && ends.length > 0, 'known ends are those of agents');
    check(
      ends.every(({ endMs, amounts }) => endMs < Infinity && amounts.size > 0),
      'known ends are finite',
    );
  }
  for (const [index, resources] of plan.withheld) {
    check(agents.has(index) && !resources.isEmpty, 'withheld resources are those of agents');
  }
  check(cache === null || plan.former === null, 'the amounts of a former cache exist only without a cache');
  check(cache !== null || plan.changedAgents.size === 0, 'changed agents are listed only with a cache');
  checkQueues(state);
  if (cache === null) return;
  checkSubqueues(state, cache);
  checkSpace(cache);
}

function checkQueues({ plan: { queues } }: AllocatorState): void {
  const services = new Map<string, Map<string, number>>();
  for (const { byId, bySerial, users, isActive } of queues.byClient.values()) {
    const held = new Map<string, Map<string, number>>();
    check(byId.size === bySerial.size, 'both indexes of a queue have the same records');
    for (const record of byId.values()) {
      const { count, wanted, offered, queued, resources, charged } = record;
      check(bySerial.get(record.identity.serial) === record, 'both indexes of a queue have the same records');
      const sum = [...offered.values()].reduce((a, b) => a + b, 0);
      check(wanted >= 0 && wanted + sum === count, 'a task is wanted or offered');
      check(charged === (queued.isService ? 0 : queued.running + sum), 'running and offered tasks are charged');
      addTimes(held.get(queued.user) ?? held.set(queued.user, new Map()).get(queued.user)!, resources, charged);
      for (const id of queued.isService ? queued.runningOn : []) {
        addTimes(services.get(id) ?? services.set(id, new Map()).get(id)!, resources, 1);
      }
      const isWaiting = isActive && (wanted > 0 || keepsPlace(record));
      check(queues.changed.has(record) || queues.waiting.has(record) === isWaiting, 'waiting records are listed');
    }
    check(held.size === users.size, 'a user has records');
    for (const [name, user] of users) check(equalQuantities(user.held, held.get(name)!), 'a user holds its tasks');
  }
  check(services.size === queues.services.size, 'services use what their tasks need');
  for (const [id, used] of services) {
    check(equalQuantities(used, queues.services.get(id) ?? new Map()), 'services use what their tasks need');
  }
  for (const record of queues.holders) check(queues.waiting.has(record), 'a request with a hold waits');
}

function checkSubqueues({ plan: { queues } }: AllocatorState, cache: PlanCache): void {
  check(cache.queued.size === queues.waiting.size, 'each waiting record has an entry');
  let listed = 0;
  for (const { record, count, subqueue, isFeasible } of cache.queued.values()) {
    check(queues.changed.has(record) || count === record.wanted, 'an entry has the wanted tasks of its record');
    check((subqueue !== null) === (count > 0 && isFeasible), 'entries that can start are in a subqueue');
    if (subqueue !== null) listed++;
  }
  const all = [...cache.subqueues.values()].flat();
  check(all.length === cache.subqueuesByKey.size, 'both indexes have the same subqueues');
  for (const ofRole of cache.subqueues.values()) {
    check(ofRole.length > 0 && ofRole.every(({ tier }, at) => tier <= (ofRole[at - 1]?.tier ?? tier)), 'tiers descend');
  }
  for (const subqueue of all) {
    const { entries, tier } = subqueue;
    const isOwn = entries.every((entry) => entry.subqueue === subqueue && tierOf(entry.record) === tier);
    check(entries.length > 0 && isOwn, 'a subqueue has entries of its tier');
    listed -= entries.length;
  }
  check(listed === 0, 'an entry is in one subqueue');
}

/** The space has the loads of the agents and the slots of the later starts, and nothing else. */
function checkSpace({ space, later, pools, numbering }: PlanCache): void {
  const { free, line } = space;
  const rows = [...pools.values()].reduce((sum, own) => sum + own.length, free.agents);
  const loads = Array.from({ length: rows }, (_, row) => free.loadOf(row));
  const none = new Float64Array(free.kinds);
  const quotas = [...numbering.quotas].map(() => ({ guarantees: none, limits: none }));
  const expected = new PlanSpace(new FreeAmounts(line, { kinds: free.kinds, agents: free.agents, loads, quotas }));
  for (const { request, slots } of later) {
    expected.occupy({ ...request.work, quota: undefined, spread: undefined }, slots);
  }
  for (let row = 0; row < rows; row++) {
    for (let step = 0; step < line.count; step++) {
      for (let k = 0; k < free.kinds; k++) {
        if (free.least(row, k, step, step) === expected.free.least(row, k, step, step)) continue;
        check(false, 'the space has the loads and the later starts');
      }
    }
  }
}
