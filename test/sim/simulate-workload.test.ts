/** Workloads with different policies, on master, allocator, agents and frameworks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { checkForecasts } from '../../src/sim/workloads/forecast-check.js';
import { simulateWorkload } from '../../src/sim/workloads/simulate-workload.js';
import type { PolicyName } from '../../src/sim/workloads/policies.js';
import { PRESETS } from '../../src/sim/workloads/model/presets.js';
import type { OfferBehavior, TaskBatch, Workload } from '../../src/sim/workloads/model/workload.js';

const { factory: engine } = chooseEngine('typescript');
const STEADY: OfferBehavior = { tasksPerOffer: 10, refuseSeconds: 5, holdMs: 0, suppresses: true, killShare: 0 };

function play(workload: Workload, policy: PolicyName = 'weighted') {
  return simulateWorkload(workload, { engine, seed: 1, policy });
}

const batch = (framework: number, more: Partial<TaskBatch>): TaskBatch => {
  return { atMs: 0, framework, job: framework, count: 1, need: { cpus: 1, mem: 100 }, lengthMs: 10_000, ...more };
};

function small(batches: readonly TaskBatch[], more: Partial<Workload> = {}): Workload {
  return {
    name: 'small',
    agents: [{ count: 2, resources: 'cpus:4;mem:1000' }],
    frameworks: ['a', 'b'].map((name) => ({ name, role: `role-${name}`, behavior: STEADY })),
    batches: () => batches,
    ...more,
  };
}

test('naive fair sharing of a role tree starves one leaf, dynamic H-DRF gives it half of its demand', () => {
  const gpusOf = (policy: PolicyName): number[] => {
    return play(PRESETS['hdrf-starvation']!(), policy).roles.map(({ holds }) => holds['gpus']!);
  };
  assert.deepEqual(gpusOf('drf'), [100, 0, 0], 'graphics, science/simulation, science/training');
  const [graphics, , training] = gpusOf('hdrf');
  assert.ok(training! >= 45 && graphics! <= 55, `${graphics} and ${training}`);
});

test('waiting times, utilization, shares and makespan match a manual calculation', () => {
  // Eight run at once, for 10 s; the other eight wait until the first have ended.
  const result = play(small([batch(0, { count: 16 })]));
  assert.equal(result.ended, 16);
  assert.equal(result.open, 0);
  assert.ok(result.makespanMs > 20_000 && result.makespanMs < 23_000, String(result.makespanMs));
  assert.ok(result.waitingMs.p50 < 100 && result.waitingMs.p90 >= 9900 && result.waitingMs.p90 < 11_500);
  assert.ok(result.used['cpus']! > 0.85 && result.used['cpus']! <= 1);
  assert.ok(Math.abs(result.roles[0]!.meanShare - result.used['cpus']!) < 0.01);
  assert.equal(result.roles[1]!.meanShare, 0);
  assert.deepEqual(result.roles[0]!.holds, { cpus: 0, mem: 0 });
});

test('short jobs between idle months count with their true length', () => {
  const hourMs = 3_600_000;
  const wholeCluster = { count: 8, lengthMs: hourMs };
  const result = play(small([batch(0, wholeCluster), batch(1, { ...wholeCluster, atMs: 3999 * hourMs })]));

  assert.equal(result.used['cpus'], 2 / 4000);
  for (const { meanShare } of result.roles) assert.equal(meanShare.toFixed(6), '0.000250');
});

test('the warm-up is excluded from the results', () => {
  const tasks = [batch(0, { count: 16 }), batch(0, { atMs: 1000, need: { cpus: 4, mem: 100 }, lengthMs: 10_000 })];
  const whole = play(small(tasks));
  const warm = simulateWorkload(small(tasks), { engine, seed: 1, policy: 'weighted', warmUpMs: 15_000 });
  assert.deepEqual([whole.waitingMs.count, warm.waitingMs.count], [17, 1], 'sixteen were launched before');
  assert.deepEqual([whole.ended, warm.ended, warm.submitted], [17, 9, 17]);
  assert.ok(warm.offers.made > 0 && warm.offers.made < whole.offers.made);
  assert.ok(warm.used['cpus']! < whole.used['cpus']!, 'the end is emptier than the beginning');
  assert.equal(warm.makespanMs, whole.makespanMs);
  assert.ok(warm.moments[0]!.atMs < 1000, 'charts begin with the play');
});

test('weights apply only with the policy `weighted`', () => {
  const both = [0, 1].map((framework) => batch(framework, { count: 400 }));
  const agents = [{ count: 16, resources: 'cpus:1;mem:1000' }];
  const workload = small(both, { weights: { 'role-a': 3 }, endMs: 60_000, agents });
  const shares = (policy: PolicyName): number => {
    const [a, b] = play(workload, policy).roles;
    return a!.meanShare / b!.meanShare;
  };
  assert.ok(shares('weighted') > 2.5, `weighted ${shares('weighted')}`);
  assert.ok(Math.abs(shares('drf') - 1) < 0.2, `drf ${shares('drf')}`);
});

test('free resources are stranded if no waiting task fits', () => {
  const result = play(small([batch(0, { count: 3, need: { cpus: 3, mem: 100 } })]));
  assert.equal(result.moments[0]!.stranded['cpus'], 0.25);
});

test('a simulation ends if the remaining tasks fit nowhere', () => {
  const result = play(small([batch(0, { need: { cpus: 5, mem: 100 } }), batch(1, {})]));
  assert.deepEqual([result.ended, result.open], [1, 1]);
  assert.ok(result.roles[0]!.waitingMs.p50 >= 600_000, 'what never ran has waited until the end');
});

test('a simulation does not end at the submission of a task that follows a long pause', () => {
  const result = play(small([batch(0, {}), batch(0, { atMs: 750_000 })]));
  assert.deepEqual([result.ended, result.open], [2, 0]);
});

test('forecasts end if the remaining tasks fit nowhere', () => {
  const tasks = small([batch(0, { need: { cpus: 5, mem: 100 } })]);
  const checked = checkForecasts(tasks, { engine, seed: 1, everyMs: 60_000, statesDemand: false });
  assert.ok(checked.length >= 10 && checked.every(({ hasEnded }) => !hasEnded), `${checked.length} forecasts`);
});

test('a framework that the master rejects ends the simulation, with the reason', () => {
  const frameworks = [{ name: 'a', role: 'no role', behavior: STEADY }];
  assert.throws(() => play(small([batch(0, {})], { frameworks })), /INVALID_ARGUMENT: framework "a": .*no role/);
});

test('coarse sharing offers the rest of an agent only after its last task has ended', () => {
  const tasks = [batch(0, { count: 2, need: { cpus: 1, mem: 100 } }), batch(1, { atMs: 5000 })];
  const behavior = { ...STEADY, tasksPerOffer: 1 };
  const workload = small(tasks, { frameworks: ['a', 'b'].map((name) => ({ name, role: name, behavior })) });
  assert.ok(play(workload, 'weighted').frameworks[1]!.waitingMs.max < 1100);
  assert.ok(play(workload, 'coarse').frameworks[1]!.waitingMs.max >= 4900);
});

test('coarse sharing offers no agent with a running task, independent of its size', () => {
  // The large agent runs a task and has more free than the small one in total, which another framework keeps busy.
  const agents = [
    { count: 1, resources: 'cpus:8;mem:8000' },
    { count: 1, resources: 'cpus:2;mem:2000' },
  ];
  const behavior = { ...STEADY, tasksPerOffer: 1 };
  const need = (cpus: number) => ({ cpus, mem: 100 });
  const tasks = [batch(0, { need: need(3) }), batch(1, { atMs: 3000, need: need(2) }), batch(2, { atMs: 5000 })];
  const frameworks = ['a', 'b', 'c'].map((name) => ({ name, role: name, behavior }));
  const waitOf = (policy: PolicyName): number => {
    return play(small(tasks, { agents, frameworks }), policy).frameworks[2]!.waitingMs.max;
  };
  assert.ok(waitOf('weighted') < 1100);
  assert.ok(waitOf('coarse') >= 4900, `it waited ${waitOf('coarse')} ms, and the large agent is busy until 10 s`);
});

test('quota guarantees apply with coarse sharing, too', () => {
  const workload = small([batch(0, { count: 4 }), batch(1, { count: 4 })], { quotas: { 'role-a': 'cpus:4;mem:1000' } });
  const { ended, open } = play(workload, 'coarse');
  assert.deepEqual([ended, open], [8, 0]);
});

for (const policy of ['demand', 'durations'] as const) {
  test(`on unlike agents with the policy ${policy}, tasks no longer wait once those from the calm start have ended`, () => {
    const waitsMs: number[] = [];
    const onTasks = ({ atMs }: TaskBatch, _count: number, startMs: number | null): void => {
      if (atMs >= 200_000) waitsMs.push(startMs! - atMs);
    };
    const result = simulateWorkload(PRESETS['unlike-agents']!(), { engine, seed: 1, policy, onTasks });

    assert.equal(result.ended, result.submitted);
    assert.ok(waitsMs.length > 7000, `${waitsMs.length} tasks`);
    assert.ok(waitsMs.reduce((sum, waitMs) => sum + waitMs, 0) / waitsMs.length < 1500);
  });
}
