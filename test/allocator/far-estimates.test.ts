/** Estimated starts at the end of a long queue on a large cluster. */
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

for (const [kind, stepMs] of [
  ['equal', 0],
  ['different', 1000],
]) {
  test(`a job behind many ${kind} ones is read without a forecast, and no earlier job loses its estimate`, (t) => {
    const allocator = new HierarchicalAllocator({ engine: ENGINES[0].factory });
    t.after(() => allocator.close());
    allocator.addFramework({ id: 'jobs', roles: ['a'], demand: { a: [] } });
    for (let at = 0; at < AGENTS; at++) allocator.addAgent({ id: `s${at}`, total: Resources.fromScalars({ cpus: 1 }) });

    const { queue, state } = allocator;
    const put = (id, count, durationMs) => {
      const request = { id, count, durationMs, resources: quantities({ cpus: 1 }) };
      queue.put(CLIENT, request, { ...FIELDS, isService: false, isLimited: false }, []);
    };
    put('filler', AGENTS, 60_000);
    allocator.allocate(1000);
    for (let at = 0; at < JOBS; at++) put(`j${at}`, 1, 60_000 + at * stepMs);
    allocator.allocate(2000);

    assert.equal(queue.plannedStart(CLIENT, `j${JOBS - 1}`), null);
    assert.equal(state.plan.board.estimates, null);

    // The first job has a promise instead.
    const estimates = estimatesOf(state, state.plan.board);
    assert.ok(estimates.size > 10);
    for (let at = 1; at < JOBS; at++) {
      const id = `j${at}`;
      assert.equal(queue.plannedStart(CLIENT, id) !== null, estimates.has(queue.serialOf(CLIENT, id)), id);
    }
  });
}
