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
