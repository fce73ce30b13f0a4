/** A framework that was paused launches on an offer whose resources other tasks have taken. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { task } from '../harness.js';
import { RespondingWorld } from './responders.js';

const LOST = ['TASK_LOST REASON_INVALID_OFFERS'];

/** An array runs four tasks on the only agent, and wants more. The paused framework then launches a task of 2 cpus. */
function lateLaunch(request = {}) {
  const world = new RespondingWorld();
  const agent = world.agent('cpus:4;mem:4096');
  const paused = world.framework({ name: 'paused' });
  world.settle();
  const [held] = paused.offers();

  const array = world.framework({ name: 'array' }, { demand: { '*': [{ resources: { cpus: 1 }, count: 100 }] } });
  world.advance(10_100);
  const [offer] = array.offers();
  const taskInfos = [0, 1, 2, 3].map((n) => task(`a${n}`, offer, 'cpus:1', request));
  array.accept([offer], [{ type: 'LAUNCH', launch: { taskInfos } }], 0);
  world.advance(10_000);
  agent.take();

  const finish = (id: string): void => {
    const status = agent.status(id, 'TASK_FINISHED');
    agent.update(array.id, status);
    array.acknowledge(status);
    world.advance(1100);
  };
  return {
    world,
    paused,
    array,
    held,
    agent,
    finish,
    launch: () => paused.launch(held, task('mine', held, 'cpus:2')),
    launched: () => agent.take('RUN_TASK').map((run) => run.task.taskId),
    ends: () => paused.statuses().map(({ state, reason }) => `${state} ${reason}`),
  };
}

test('a late launch collects what short tasks free, and starts', () => {
  const { array, finish, launch, launched, ends } = lateLaunch();
  launch();
  finish('a0');
  assert.deepEqual([launched(), array.offers()], [[], []]);

  finish('a1');
  assert.deepEqual([launched(), ends()], [['mine'], []]);
});

test('a late launch is lost after 10 s, which frees what it holds', () => {
  const { world, array, finish, launch, launched, ends } = lateLaunch();
  launch();
  finish('a0');
  world.advance(8800);
  assert.deepEqual([ends(), array.offers()], [[], []]);

  world.advance(1200);
  assert.deepEqual([launched(), ends(), array.offers().length], [[], LOST, 1]);
});

test('a task that fits starts beside one that waits, and calls about either are answered', () => {
  const { world, agent, paused, held, finish, launched } = lateLaunch();
  paused.launch(held, task('large', held, 'cpus:2'), task('small', held, 'cpus:1'));
  paused.send({ type: 'KILL', taskId: 'small' });
  finish('a0');
  assert.deepEqual([launched(), agent.take('KILL_TASK').length], [['small'], 1]);

  paused.send({ type: 'MESSAGE', agentId: agent.id, executorId: 'small', data: new Uint8Array(1) });
  assert.equal(agent.take('FRAMEWORK_TO_EXECUTOR').length, 1);

  const states = () => paused.statuses().map(({ taskId, state }) => `${taskId} ${state}`);
  for (const tasks of [[], [{ taskId: 'small' }, { taskId: 'large' }]]) {
    paused.send({ type: 'RECONCILE', tasks });
    assert.deepEqual(states(), ['small TASK_STAGING', 'large TASK_STAGING']);
  }

  finish('a1');
  finish('a2');
  world.advance(10_000);
  assert.deepEqual([launched(), states()], [['large'], []]);
});

test('the tasks of a late launch together get no more than its offer', () => {
  const { paused, held, finish, launched, ends } = lateLaunch();
  paused.launch(held, task('large', held, 'cpus:4'), task('small', held, 'cpus:1'));
  finish('a0');
  finish('a1');
  assert.deepEqual([launched(), ends()], [['small'], LOST]);
});

test('what a late launch holds is freed with its framework', () => {
  const { world, paused, array, finish, launch } = lateLaunch();
  launch();
  finish('a0');
  paused.send({ type: 'TEARDOWN' });
  world.advance(1100);
  assert.equal(array.offers().length, 1);
});

for (const isEarlier of [true, false]) {
  test(`a late launch gives way to a start that is promised ${isEarlier ? 'before' : 'after'} it`, () => {
    const { world, array, finish, launch, launched, ends } = lateLaunch({ maxCompletionTimeMs: 60_000 });
    array.send({ type: 'SUPPRESS' });
    if (!isEarlier) launch();

    const request = { resources: { cpus: 4 }, durationMs: 60_000 };
    const large = world.framework({ name: 'large', role: 'large' }, { demand: { large: [request] } });
    world.advance(2000);
    assert.equal(world.state.allocator.plannedStart(large.id, 'large')?.isPromised, true);
    if (isEarlier) launch();

    for (const id of ['a0', 'a1', 'a2', 'a3']) finish(id);
    assert.deepEqual([launched(), ends(), large.offers().length], [[], LOST, 1]);
  });
}
