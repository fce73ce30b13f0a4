/** Samples of the last hour: use by role, waiting frameworks, offers and ended tasks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRecentUse, type RecentUse, SAMPLE_MS } from '../../../src/master/shell/recent-use.js';
import { task, World } from '../harness.js';

interface View {
  readonly times: readonly number[];
  readonly cpus: {
    readonly total: readonly number[];
    readonly roles: readonly { readonly name: string; readonly used: readonly number[] }[];
    readonly others: readonly number[];
  };
  readonly waiting_frameworks: readonly number[];
  readonly waiting_tasks: readonly number[];
  readonly offers: readonly number[];
  readonly ended_tasks: readonly number[];
  readonly failed_tasks: readonly number[];
}

const viewOf = (recent: RecentUse, isVisible = (_role: string): boolean => true): View => {
  return recent.view(isVisible);
};

function sample(recent: RecentUse, world: World): void {
  world.advance(SAMPLE_MS);
  recent.record(world.state, world.nowMs);
}

test('records cpus by top-level role, waiting frameworks, and rates of offers and ended tasks', () => {
  const world = new World();
  const recent = createRecentUse();
  const agent = world.agent('cpus:8;mem:192');
  const eng = world.framework({ name: 'eng', roles: ['eng/ads'], capabilities: [{ type: 'MULTI_ROLE' }] });
  sample(recent, world);
  assert.deepEqual(viewOf(recent).times, [], 'rates need two samples');
  const [offer] = eng.offers();
  eng.launch(offer!, task('a', offer!, 'cpus:2;mem:64'), task('b', offer!, 'cpus:1.5;mem:64'));
  eng.send({ type: 'SUPPRESS' });
  const hungry = world.framework({ name: 'hungry', roles: ['web'], capabilities: [{ type: 'MULTI_ROLE' }] });
  world.settle();
  hungry.launch(hungry.offers()[0]!, task('c', offer!, 'cpus:4.5;mem:64'));
  sample(recent, world);
  agent.update(eng.id, agent.status('a', 'TASK_FAILED'));
  agent.update(eng.id, agent.status('b', 'TASK_FINISHED'));
  sample(recent, world);
  const { times, cpus, waiting_frameworks: waiting, offers, ended_tasks: ended, failed_tasks: failed } = viewOf(recent);
  assert.equal(times[1]! - times[0]!, SAMPLE_MS / 1000);
  assert.deepEqual(cpus.total, [8, 8]);
  assert.deepEqual(cpus.roles, [
    { name: 'web', used: [4.5, 4.5] },
    { name: 'eng', used: [3.5, 0] },
  ]);
  assert.deepEqual(cpus.others, [0, 0]);
  assert.deepEqual(waiting, [1, 0], 'only the framework that has not suppressed offers, until it has one');
  assert.equal(offers[0], 0.1);
  assert.deepEqual(
    [ended, failed],
    [
      [0, 0.2],
      [0, 0.1],
    ],
  );
  const seen = viewOf(recent, (role) => role !== 'web').cpus;
  assert.deepEqual([seen.roles.map(({ name }) => name), seen.others], [['eng'], [4.5, 4.5]]);
});

test('adds up the tasks that frameworks have stated to wait for', () => {
  const world = new World();
  const recent = createRecentUse();
  world.agent('cpus:1;mem:1000');
  world.framework({}, { demand: { '*': [{ resources: { cpus: 1 }, count: 6 }] } });
  sample(recent, world);
  sample(recent, world);
  assert.deepEqual(viewOf(recent).waiting_tasks, [5], 'one was offered');
});

test('a count that is only an upper bound adds no waiting tasks, but its framework waits', () => {
  const world = new World();
  const recent = createRecentUse();
  const requests = [
    { resources: { cpus: 2 }, count: 100_000, atMost: true },
    { resources: { cpus: 1 }, count: 6 },
  ];
  world.framework({}, { demand: { '*': requests } });
  world.framework({}, { demand: { '*': requests.slice(0, 1) } });
  sample(recent, world);
  sample(recent, world);
  assert.deepEqual([viewOf(recent).waiting_tasks, viewOf(recent).waiting_frameworks], [[6], [2]]);
});

test('a framework that has been offered all that it stated does not wait', () => {
  const world = new World();
  const recent = createRecentUse();
  world.agent('cpus:1;mem:1000');
  const framework = world.framework({}, { demand: { '*': [{ resources: { cpus: 1 }, count: 1 }] } });
  world.settle();
  const [offer] = framework.offers();
  framework.launch(offer!, task('a', offer!, 'cpus:1'));
  sample(recent, world);
  sample(recent, world);
  assert.deepEqual(viewOf(recent).waiting_frameworks, [0]);
});

test('keeps one hour, and few roles of each sample', () => {
  const world = new World();
  const recent = createRecentUse();
  world.agent('cpus:100;mem:8000');
  for (let i = 0; i < 30; i++) {
    const framework = world.framework({ roles: [`r${i}`], capabilities: [{ type: 'MULTI_ROLE' }] });
    world.advance(1000);
    const [offer] = framework.offers();
    framework.launch(offer!, task('t', offer!, 'cpus:1;mem:1'));
    framework.send({ type: 'SUPPRESS' });
  }
  for (let i = 0; i < 400; i++) recent.record(world.state, world.nowMs + i * SAMPLE_MS);
  const { times, cpus } = viewOf(recent);
  assert.equal(times.length, 360);
  assert.equal(cpus.roles.length, 5);
  assert.equal(cpus.others.at(-1), 25);
});
