/** Simulations skip idle virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { createRandom } from '../../src/base/random.js';
import { DEFAULT_BEHAVIOR } from '../../src/sim/workloads/model/workload.js';
import { POLICIES } from '../../src/sim/workloads/policies.js';
import { Simulation } from '../../src/sim/workloads/simulation.js';

/** Three bursts that overfill the cluster, `gapMs` apart. */
function play(policy, seed: number, gapMs: number, runsIdleTime: boolean) {
  const random = createRandom(seed);
  const batches = Array.from({ length: 9 }, (_, job) => ({
    job,
    atMs: Math.floor(job / 3) * gapMs + job * 1000,
    framework: job % 3,
    count: random.pick([1, 3, 6]),
    need: { cpus: random.pick([1, 2, 3, 4]), mem: 64 },
    lengthMs: random.pick([5000, 12_345, 30_000]),
  }));
  const workload = policy.workload({
    name: 'bursts',
    agents: [{ count: 4, resources: 'cpus:4;mem:1024' }],
    frameworks: ['a', 'b', 'c'].map((name) => ({ name, role: name, behavior: DEFAULT_BEHAVIOR })),
    batches: () => batches,
  });

  const steps: string[] = [];
  const simulation = new Simulation({
    workload,
    seed,
    runsIdleTime,
    toMaster: policy.toMaster,
    allocator: { ...policy.allocator, engine: chooseEngine('auto').factory },
    stepped: (step, { batch, agentId }, atMs) => void steps.push(`${atMs} ${step} ${batch.job} ${agentId}`),
  });
  simulation.advance(3 * gapMs);
  return { result: { steps, offers: simulation.offers }, events: simulation.world.steps, open: simulation.openTasks };
}

test('with each policy, the same tasks run on the same agents at the same times', () => {
  for (const [seed, [name, policy]] of Object.entries(POLICIES).entries()) {
    const skipped = play(policy, seed, 500_000, false);
    const full = play(policy, seed, 500_000, true);
    assert.deepEqual(skipped.result, full.result, name);
    assert.ok(skipped.events < full.events, name);
  }
});

test('an idle day costs a few events', () => {
  const { events, open } = play(Object.values(POLICIES)[0], 1, 10 * 86_400_000, false);
  assert.equal(open, 0);
  assert.ok(events < 3000, `${events} events in 30 days`);
});
