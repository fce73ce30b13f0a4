/** Synthetic workloads match the published figures, and are deterministic. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { amountsOf } from '../../../src/sim/workloads/model/amounts.js';
import { meanOf, type Quantiles, valueAt } from '../../../src/sim/workloads/model/quantiles.js';
import {
  publishedMachines,
  type SyntheticOptions,
  syntheticWorkload,
} from '../../../src/sim/workloads/model/synthetic.js';

const OPTIONS: SyntheticOptions = { seed: 1, tasks: 100_000, frameworks: 20, roles: 5, agents: 1000, load: 0.5 };

test('a distribution has the given quantiles, and their mean', () => {
  const quantiles: Quantiles = [
    [0, 1],
    [0.5, 10],
    [1, 1000],
  ];
  assert.deepEqual(
    [0, 0.5, 1].map((share) => valueAt(quantiles, share)),
    [1, 10, 1000],
  );
  let sum = 0;
  for (let i = 0; i < 10_000; i++) sum += valueAt(quantiles, (i + 0.5) / 10_000);
  assert.ok(Math.abs(sum / 10_000 / meanOf(quantiles) - 1) < 0.001);
  let cut = 0;
  for (let i = 0; i < 10_000; i++) cut += Math.min(50, valueAt(quantiles, (i + 0.5) / 10_000));
  assert.ok(Math.abs(cut / 10_000 / meanOf(quantiles, 50) - 1) < 0.001);
});

test('jobs can be cut to a size; tasks arrive at the same rate', () => {
  const [whole, cut] = [undefined, 20].map((maxJobTasks) => {
    const jobs = [...syntheticWorkload({ ...OPTIONS, maxJobTasks }).batches()];
    return { largest: jobs.reduce((most, { count }) => Math.max(most, count), 0), endMs: jobs.at(-1)!.atMs };
  });
  assert.equal(cut!.largest, 20);
  assert.ok(Math.abs(Math.log(cut!.endMs / whole!.endMs)) < 0.5, `${cut!.endMs} and ${whole!.endMs} ms`);
});

test('jobs are as published: most have one task, the largest hundredth has more than half of all tasks', () => {
  const jobs = [...syntheticWorkload(OPTIONS).batches()];
  const sizes = jobs.map(({ count }) => count).sort((a, b) => b - a);
  assert.equal(
    sizes.reduce((sum, size) => sum + size, 0),
    OPTIONS.tasks,
  );
  const single = sizes.filter((size) => size === 1).length / sizes.length;
  assert.ok(single > 0.82 && single < 0.9, `${single} of the jobs have one task`);
  const top = sizes.slice(0, Math.ceil(sizes.length / 100)).reduce((sum, size) => sum + size, 0);
  assert.ok(top / OPTIONS.tasks > 0.45, `the largest hundredth has ${top} tasks`);
  const gpus = jobs.filter(({ need }) => need.gpus !== undefined).length / jobs.length;
  assert.ok(gpus > 0.83 && gpus < 0.91, `${gpus} want a GPU`);
  assert.ok(
    jobs.every(({ atMs }, i) => i === 0 || atMs >= jobs[i - 1]!.atMs),
    'in the order of their times',
  );
});

test('a workload is a function of its seed', () => {
  const [first, second, other] = [1, 1, 2].map((seed) => [...syntheticWorkload({ ...OPTIONS, seed }).batches()]);
  assert.deepEqual(first, second);
  assert.notDeepEqual(first, other);
});

test('machines have the published mix for any number; tasks shrink with small agents', () => {
  for (const count of [1, 2, 7, 1270]) {
    assert.equal(
      publishedMachines(count).reduce((sum, group) => sum + group.count, 0),
      count,
    );
  }
  assert.equal(publishedMachines(1270)[0]!.count, 549);
  const agents = [{ count: 10, resources: 'cpus:4;mem:8192' }];
  const most = amountsOf(agents[0]!.resources);
  for (const { need } of syntheticWorkload({ ...OPTIONS, agents }).batches()) {
    assert.ok(need.cpus <= most['cpus']! && need.mem <= most['mem']! && need.gpus === undefined);
  }
});

test('roles are distributed over parent roles of different size', () => {
  const { frameworks } = syntheticWorkload({ ...OPTIONS, frameworks: 6, roles: 3, branches: 2 });
  const roles = ['branch-1/role-1', 'branch-2/role-2', 'branch-1/role-3'];
  assert.deepEqual(
    frameworks.map(({ role }) => role),
    [...roles, ...roles],
  );
});
