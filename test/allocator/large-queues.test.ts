/** Estimates and claims on clusters so large that their searches are limited. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { estimatesOf } from '../../src/allocator/scheduler/views/estimates.js';
import { Resources } from '../../src/resources/resources.js';
import { ENGINES } from './engines.js';
import { quantities } from './fixtures.js';

const CLIENT = { frameworkId: 'jobs', role: 'a' };
const AGENTS = 2000;
const JOBS = 80;
const NO_LISTS = { runningOn: [], keptOn: [], endedOn: [], avoided: [], failedOn: [], excluded: [] };
const FIELDS = { ...NO_LISTS, user: 'ann', sinceMs: 0, running: 0, maxPerAgent: null };

function clusterOf(t, agents, cpus) {
  const allocator = new HierarchicalAllocator({ engine: ENGINES[0].factory });
  t.after(() => allocator.close());
  allocator.addFramework({ id: 'jobs', roles: ['a'], demand: { a: [] } });
  for (let at = 0; at < agents; at++) allocator.addAgent({ id: `s${at}`, total: Resources.fromScalars({ cpus }) });

  const put = (id, count, durationMs, needed = 1) => {
    const request = { id, count, durationMs, resources: quantities({ cpus: needed }) };
    allocator.queue.put(CLIENT, request, { ...FIELDS, isService: false, isLimited: false }, []);
  };
  return { allocator, put };
}

test('a claim moves up after an early end on its agent, although its next search is not due', (t) => {
  const { allocator, put } = clusterOf(t, AGENTS, 2);
  put('short', 1, 60_000);
  put('long', 2 * AGENTS - 1, 3_600_000);
  const { offers } = allocator.allocate(1000);
  put('large', 1, 60_000, 2);
  put('late', 1, 1_800_000);
  allocator.allocate(2000);

  const long = offers.find(({ agentId, planned }) => agentId === 's0' && planned.request === 'long');
  allocator.moveEnd(long, long.planned.endMs, Infinity);
  allocator.recoverResources('jobs', 's0', 'a', long.resources);
  assert.deepEqual(allocator.allocate(2001).offers, []);
  assert.deepEqual(allocator.queue.plannedStart(CLIENT, 'large'), { startMs: 71_000, isPromised: true });
});

for (const [kind, stepMs] of [
  ['equal', 0],
  ['different', 1000],
]) {
  test(`a job behind many ${kind} ones is read without a forecast, and no earlier job loses its estimate`, (t) => {
    const { allocator, put } = clusterOf(t, AGENTS, 1);
    const { queue } = allocator;
    const state = allocator.settledState();
    put('filler', AGENTS, 60_000);
    allocator.allocate(1000);
    for (let at = 0; at < JOBS; at++) put(`j${at}`, 1, 60_000 + at * stepMs);
    allocator.allocate(2000);

    assert.equal(queue.plannedStart(CLIENT, `j${JOBS - 1}`), null);
    assert.equal(state.scheduler.cache.estimates, null);

    // The first job has a promise instead.
    const estimates = estimatesOf(state, state.scheduler.cache);
    assert.ok(estimates.size > 10);
    for (let at = 1; at < JOBS; at++) {
      const id = `j${at}`;
      assert.equal(queue.plannedStart(CLIENT, id) !== null, estimates.has(queue.serialOf(CLIENT, id)), id);
    }
  });
}
