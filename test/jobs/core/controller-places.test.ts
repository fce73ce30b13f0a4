/** Law 8 of docs/run/queue.md: a service keeps its places, however its instances end. Agents have 8 cpus. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import fc from '../../property.js';
import { ControlledCluster } from './controlled-cluster.js';

const COUNT = 8;

/** The service fills the cluster, and an array waits. */
function fullCluster(fields: Partial<JobSpec> = {}): ControlledCluster {
  const on = new ControlledCluster(2);
  const common = { role: 'lab', resources: { cpus: 2, mem: 1 } };
  on.create({ ...common, count: COUNT, ...fields });
  on.advance(1000);
  on.create({ ...common, name: 'sweep', restart: 'never', count: 50 });
  return on;
}

function crash(on: ControlledCluster, choice: number): void {
  const running = [...on.cluster.executors.values()].filter(({ ended, process }) => !ended && process !== null);
  if (running.length > 0) on.cluster.killExecutor(running[choice % running.length], 9);
}

test('a waiting array gets no place of a service whose instances end in any order and at any distance', async () => {
  const step = fc.record({
    choice: fc.nat(),
    pauseMs: fc.oneof(fc.nat(3), fc.nat(12), fc.constantFrom(500, 995, 1100)),
  });
  const kind = fc.constantFrom<Partial<JobSpec>>({}, { ports: ['http'] }, { volume: { path: 'data', size: '10MB' } });
  const property = fc.property(kind, fc.array(step, { minLength: 6, maxLength: 14 }), (fields, steps) => {
    const on = fullCluster(fields);
    for (const { choice, pauseMs } of steps) {
      crash(on, choice);
      on.advance(pauseMs);
    }

    on.advance(20_000);
    assert.deepEqual([on.job().running, on.job('sweep').running], [COUNT, 0]);
  });
  await fc.assert(property, { numRuns: 40 });
});

test('an instance in its backoff keeps its place under a new leader', () => {
  const on = fullCluster({ count: 2, resources: { cpus: 8 } });
  for (const backoffMs of [1000, 2000, 4000, 0]) {
    crash(on, 1);
    on.advance(backoffMs + 200);
  }

  on.failOver();
  on.advance(20_000);
  assert.deepEqual([on.job().running, on.job('sweep').running], [2, 0]);
});

test('the places of instances that are no longer wanted go to the array', () => {
  const on = fullCluster();
  for (let n = 0; n < COUNT; n++) crash(on, n);
  on.advance(100);

  on.call({ type: 'SCALE', name: 'web', count: 3 });
  on.advance(5000);
  assert.deepEqual([on.job().running, on.job('sweep').running], [3, COUNT - 3]);
});
