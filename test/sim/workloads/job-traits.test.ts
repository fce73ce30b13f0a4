/** Gangs, priorities and racks of generated workloads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inRacks } from '../../../src/sim/workloads/model/agent-groups.js';
import { withJobTraits } from '../../../src/sim/workloads/model/job-traits.js';
import { DEFAULT_BEHAVIOR, type Workload } from '../../../src/sim/workloads/model/workload.js';

/** Jobs of 1 to 100 cpus on 100 cpus in five racks. */
const WORKLOAD: Workload = {
  name: 'test',
  agents: inRacks([{ count: 10, resources: 'cpus:10;mem:100' }], 5),
  frameworks: [{ name: 'f', role: 'r', behavior: DEFAULT_BEHAVIOR }],
  batches: () =>
    Array.from({ length: 1000 }, (_, job) => {
      return { atMs: job, framework: 0, job, count: 1 + (job % 100), need: { cpus: 1, mem: 1 }, lengthMs: 1 };
    }),
};

const gangSizes = ({ batches }: Workload): number[] => [...batches()].flatMap((job) => (job.isGang ? [job.count] : []));

test('gangs have several tasks, and need at most half of the cluster or of a rack', () => {
  const all = gangSizes(withJobTraits(WORKLOAD, { gangs: 1 }, 1));
  assert.deepEqual([all.length, Math.min(...all), Math.max(...all)], [490, 2, 50]);
  assert.equal(Math.max(...gangSizes(withJobTraits(WORKLOAD, { near: 'rack' }, 1))), 10);
  const half = gangSizes(withJobTraits(WORKLOAD, { gangs: 0.5 }, 1)).length;
  assert.ok(Math.abs(half - 245) < 40, `${half} gangs`);
});

test('priorities are a function of the seed, and frameworks state them', () => {
  const workload = withJobTraits(WORKLOAD, { priorities: 3 }, 1);
  const priorities = (): unknown[] => [...workload.batches()].map(({ priority }) => priority);
  assert.deepEqual(new Set(priorities()), new Set([0, 1, 2]));
  assert.deepEqual(priorities(), priorities());
  assert.equal(workload.frameworks[0]!.behavior.statesDemand, true);
  assert.equal(withJobTraits(WORKLOAD, {}, 1), WORKLOAD);
});

test('racks differ by at most one agent, also with several groups', () => {
  const sizes = new Map<string | undefined, number>();
  for (const { count, attributes } of inRacks(
    [5, 1, 6, 1].map((agents) => ({ count: agents, resources: '' })),
    4,
  )) {
    sizes.set(attributes, (sizes.get(attributes) ?? 0) + count);
  }
  assert.deepEqual(
    [...sizes],
    [
      ['rack:r1', 4],
      ['rack:r2', 3],
      ['rack:r3', 3],
      ['rack:r4', 3],
    ],
  );
});
