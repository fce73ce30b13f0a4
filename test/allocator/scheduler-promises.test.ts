/** A request gets its promise in the pass in which it arrives, whatever else waits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { Resources } from '../../src/resources/resources.js';
import { ENGINES } from './engines.js';
import { quantities } from './fixtures.js';

const HOUR_MS = 3_600_000;
const CLIENT = { frameworkId: 'jobs', role: 'a' };
const NO_LISTS = { keptOn: [], endedOn: [], avoided: [], failedOn: [], excluded: [], runningOn: [] };
const FIELDS = { ...NO_LISTS, running: 0, maxPerAgent: null, isService: false, isLimited: false };

test('a job that arrives between two allocation intervals is promised its start before a later one starts', () => {
  const allocator = new HierarchicalAllocator({ engine: ENGINES[0].factory });
  allocator.addFramework({ id: 'jobs', roles: ['a'], demand: { a: [] } });
  allocator.addAgent({ id: 's0', total: Resources.fromScalars({ cpus: 4, mem: 4096 }) });

  const submit = (id, sinceMs, cpus, durationMs) => {
    const request = { id, count: 1, resources: quantities({ cpus, mem: 64 }), durationMs };
    allocator.queue.put(CLIENT, request, { ...FIELDS, user: id, sinceMs }, []);
  };
  const startedAt = (nowMs) => allocator.allocate(nowMs).offers.map(({ planned }) => planned.request);

  // The oversized job keeps the passes of the intervals going.
  submit('running', 0, 3, HOUR_MS);
  submit('oversized', 0, 5, undefined);
  assert.deepEqual([startedAt(0), startedAt(1000)], [['running'], []]);

  submit('large', 1100, 4, HOUR_MS);
  submit('long', 1101, 1, 5 * HOUR_MS);
  assert.deepEqual(startedAt(1200), []);
  assert.deepEqual(allocator.queue.plannedStart(CLIENT, 'large'), { startMs: HOUR_MS + 10_000, isPromised: true });
  allocator.close();
});
