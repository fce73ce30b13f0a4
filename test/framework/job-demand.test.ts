/** The demand that a job states. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jobDemand } from '../../src/framework/core/job-demand.js';

test('a job states tasks with and without an executor, with its priority and duration', () => {
  const demand = jobDemand({
    config: {
      scheduler: { frameworkInfo: { user: 'u', name: 'n', roles: ['r'] } },
      needs: { cpus: 1, memMb: 64 },
      executor: { resources: [{ name: 'mem', type: 'SCALAR', scalar: 32 }] },
      priority: 7,
      durationMs: 500,
    },
    splitter: { unassignedUnits: 10, shape: { stepUnits: 5 } },
    waiting: [1],
    speculationWanted: 0,
  });
  assert.deepEqual(demand, {
    r: [
      { resources: { cpus: 1, mem: 96 }, count: 3, priority: 7, durationMs: 500 },
      { resources: { cpus: 1, mem: 64 }, count: 3, priority: 7, durationMs: 500 },
    ],
  });
});
