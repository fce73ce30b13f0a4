/** The job controller on a simulated cluster: where instances run, and what happens when they are preempted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkJob } from '../../../src/jobs/core/check-job.js';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

/** The numbers of instances of the agents that have some, the largest first. */
function spreadOf(on: ControlledCluster, name = 'web'): number[] {
  const agents = on
    .infos()
    .filter((task) => task.name.startsWith(`${name}.`))
    .map(({ agentId }) => agentId);
  return [...new Set(agents)].map((id) => agents.filter((one) => one === id).length).sort((a, b) => b - a);
}

test('a service is spread evenly over the agents, also after an update; an array is not', () => {
  const on = new ControlledCluster(3);
  on.advance(2000);
  assert.equal(on.cluster.master.state.agents.size, 3);
  const small = { resources: { cpus: 0.1, mem: 16 } };
  on.create({ ...small, count: 3 });
  on.create({ ...small, name: 'many', count: 24 });
  on.create({ ...small, name: 'sweep', count: 3, restart: 'never' });
  on.advance(10_000);
  assert.deepEqual([spreadOf(on), spreadOf(on, 'many'), spreadOf(on, 'sweep')], [[1, 1, 1], [8, 8, 8], [3]]);
  on.call({ type: 'RESTART', name: 'web' });
  on.advance(60_000);
  assert.deepEqual([on.job().state, spreadOf(on)], ['RUNNING', [1, 1, 1]]);
});

test('a service waits only for a moment if other agents have no room', () => {
  const on = new ControlledCluster(2);
  on.create({ name: 'large', resources: { cpus: 7 } });
  on.advance(1000);
  on.create({ count: 8 });
  on.advance(500);
  assert.deepEqual(spreadOf(on), [7, 1]);
});

test('a preempted instance starts again without a failure; one that is not preemptible stays', () => {
  const preemption = { ...PREEMPTION_DEFAULTS, waitMs: 2000, noticeMs: 1000, gracePeriodMs: 1000 };
  const on = new ControlledCluster(1, [], { preemption });
  const half = { restart: 'never', resources: { cpus: 4 } } as const;
  on.create({ ...half, name: 'low', labels: ends('finish', 30_000) });
  on.create({ ...half, name: 'kept', priority: -1, preemptible: false });
  on.advance(1000);
  const before = on.tasks();
  on.create({ ...half, name: 'urgent', priority: 5, labels: ends('finish', 10_000) });
  on.advance(9000);
  assert.deepEqual([[...on.tasks().keys()], on.job('low').failed], [['kept.0', 'urgent.0'], 0]);
  assert.match(on.view('low').instances[0]!.message, /preempted for .*urgent/);
  on.advance(10_000);
  assert.deepEqual([...on.tasks().keys()], ['kept.0', 'low.0']);
  assert.notDeepEqual(on.tasks().get('low.0'), before.get('low.0'));
  on.advance(30_000);
  assert.deepEqual([on.job('low').state, on.tasks().get('kept.0')], ['SUCCEEDED', before.get('kept.0')]);
});

test('work without GPUs takes an agent with GPUs last', () => {
  const on = new ControlledCluster(0);
  on.cluster.addAgent('gpu', 'cpus:8;mem:4096;gpus:1');
  on.advance(3000);
  on.cluster.addAgent('plain', 'cpus:8;mem:4096');
  on.advance(3000);
  on.create({ name: 'sweep', count: 8, restart: 'never' });
  on.advance(1000);
  on.create({ name: 'train', restart: 'never', resources: { cpus: 8, gpus: 1 } });
  on.advance(1000);
  assert.deepEqual([spreadOf(on, 'sweep'), spreadOf(on, 'train')], [[8], [1]]);
});

test('the first job of a role gets one offer, and not all that is free', () => {
  const on = new ControlledCluster(3);
  for (const role of ['ads', 'web']) {
    on.create(checkJob({ name: role, role, command: 'x' }));
    on.advance(3000);
  }

  const [{ counters, tasks }] = on.cluster.master.state.frameworks.values();
  assert.deepEqual([tasks.size, counters.offersSent, counters.offersDeclined], [2, 2, 0]);
});
