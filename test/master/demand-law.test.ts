/** Each stated task gets an offer from a master, and a finished request gets none (../allocator/demand-play.ts). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRandom } from '../../src/base/random.js';
import { resourcesFromMessages } from '../../src/resources/message-form.js';
import { castOf, play, statedBy, textOf } from '../allocator/demand-play.js';
import { seedCount } from '../seeds.js';
import { resources, task, World } from './harness.js';

const launchOf = (taskInfos) => ({ type: 'LAUNCH', launch: { taskInfos } });

function executor(executorId, text) {
  return { executorId, command: { value: 'run' }, resources: resources(text) };
}

function playSeed(seed, isPinned = false) {
  const random = createRandom(seed);
  const habits = { mergesOffers: random.chance(0.3), isPinned };
  const cast = castOf(random, habits);
  const world = new World();
  const agents = cast.agents.map((size) => world.agent(textOf(size)));
  const idOf = (agent) => agents[agent].id;
  const frameworks = statedBy(cast, idOf).map((demand) => world.framework({}, { demand: { '*': demand } }));
  let launched = 0;

  play(random, cast, habits, {
    idOf,
    step() {
      world.advance(1000);
      return frameworks.flatMap((peer, framework) => {
        return peer.offers().map((message) => {
          const [cpus, mem] = ['cpus', 'mem'].map((name) => resourcesFromMessages(message.resources).amount(name));
          return { message, framework, agent: agents.findIndex(({ id }) => id === message.agentId), cpus, mem };
        });
      });
    },
    answer(offers, sizes) {
      const [{ framework, agent, message }] = offers;
      const peer = frameworks[framework];
      const messages = offers.map((offer) => offer.message);
      const tasks = sizes.map((size) => task(`t${launched++}`, message, textOf(size)));
      if (tasks.length > 0 || random.chance(0.5)) peer.accept(messages, [launchOf(tasks)], 1);
      else peer.send({ type: 'DECLINE', offerIds: messages.map(({ id }) => id), filters: { refuseSeconds: 1 } });
      assert.deepEqual(peer.statuses(), []);

      return tasks.map(({ taskId }) => () => {
        agents[agent].update(peer.id, agents[agent].status(taskId, 'TASK_FINISHED'));
        for (const status of peer.statuses()) peer.acknowledge(status);
      });
    },
    restate(framework, demand) {
      frameworks[framework].send({ type: 'REVIVE', demand: { '*': demand } });
    },
  });
}

test('all stated tasks start, in whatever order frameworks launch them', () => {
  for (let seed = 1; seed <= seedCount(100); seed++) assert.doesNotThrow(() => playSeed(seed), `seed ${seed}`);
});

test('all stated tasks start if requests of equal size are for different agents', () => {
  for (let seed = 1; seed <= seedCount(60); seed++) assert.doesNotThrow(() => playSeed(seed, true), `seed ${seed}`);
});

function wantedBy(world, framework) {
  const { demand } = world.state.allocator.framework(framework.id);
  return demand.get('*').map(({ wanted }) => wanted);
}

/** The only offer is cut for two large tasks. */
function offered() {
  const world = new World();
  world.agent('cpus:8;mem:800;disk:8');
  const demand = [4, 2].map((cpus) => ({ resources: { cpus, mem: 100 * cpus, disk: cpus }, count: 5 }));
  const framework = world.framework({}, { demand: { '*': demand } });
  world.settle();
  assert.deepEqual(wantedBy(world, framework), [3, 5]);
  return { world, framework, offer: framework.offers()[0] };
}

test('the stated size of a task includes its executor, even if that runs already', () => {
  const { world, framework, offer } = offered();
  const more = { executor: executor('e', 'cpus:1;mem:100;disk:1') };
  framework.launch(offer, ...['a', 'b', 'c', 'd'].map((id) => task(id, offer, 'cpus:1;mem:100;disk:1', more)));
  assert.deepEqual(framework.statuses(), []);
  assert.deepEqual(wantedBy(world, framework), [5, 1]);
});

test('a task group counts as one task', () => {
  const { world, framework, offer } = offered();
  const { command: _command, ...own } = executor('e', 'cpus:1;mem:100;disk:2');
  const tasks = ['a', 'b'].map((id) => task(id, offer, 'cpus:0.5;mem:50'));
  const launchGroup = { executor: { ...own, type: 'DEFAULT' }, taskGroup: { tasks } };
  framework.accept([offer], [{ type: 'LAUNCH_GROUP', launchGroup }]);
  assert.deepEqual(framework.statuses(), []);
  assert.deepEqual(wantedBy(world, framework), [5, 4]);
});

test('a launch that gets TASK_ERROR counts as one of its size', () => {
  const size = 'cpus:2;mem:200;disk:2';
  const { command: _command, ...own } = executor('e', 'cpus:1;mem:100;disk:2');
  const groupOf = (tasks) => ({
    type: 'LAUNCH_GROUP',
    launchGroup: { executor: { ...own, type: 'DEFAULT' }, taskGroup: { tasks } },
  });
  const cases = [
    [(offer) => launchOf([task('a', offer, size), task('a', offer, size)]), [5, 3]],
    [(offer) => launchOf([task('a/b', offer, size)]), [5, 4]],
    [(offer) => groupOf(['a', 'b/c'].map((id) => task(id, offer, 'cpus:0.5;mem:50'))), [5, 4]],
    // A task of no stated size counts for the only size that the offer was cut for.
    [(offer) => launchOf([task('a', offer, 'cpus:100')]), [4, 5]],
    [(offer) => launchOf([{ ...task('a', offer), resources: [{ name: 'cpus', type: 'SCALAR', scalar: -1 }] }]), [4, 5]],
    [(offer) => launchOf([task('a', offer, 'cpus:3;mem:300'), task('a', offer, 'cpus:3;mem:300')]), [3, 5]],
  ] as const;

  cases.forEach(([operationOn, wanted], at) => {
    const { world, framework, offer } = offered();
    framework.accept([offer], [operationOn(offer)]);
    assert.equal(framework.statuses()[0].state, 'TASK_ERROR');
    assert.deepEqual(wantedBy(world, framework), wanted, `case ${at}`);
  });
});

test('a task that does not match the schema counts, too', () => {
  const { world, framework, offer } = offered();
  const tasks = [{ taskId: 'a', agentId: offer.agentId, isGrouped: false, message: 'invalid' }];
  world.feed({ type: 'CallRefused', link: framework.link, call: 'ACCEPT', reason: 'invalid', tasks, operations: [] });
  framework.accept([offer], []);
  assert.equal(framework.statuses()[0].state, 'TASK_ERROR');
  assert.deepEqual(wantedBy(world, framework), [4, 5]);
});

test('a gang with an invalid task is not offered again', () => {
  const world = new World();
  for (let count = 0; count < 2; count++) world.agent('cpus:1;mem:64');
  const demand = [{ resources: { cpus: 1, mem: 64 }, count: 2, gang: true }];
  const framework = world.framework({}, { demand: { '*': demand } });
  world.advance(1000);
  const offers = framework.offers();
  framework.accept(offers, [launchOf(offers.map((offer, at) => task(['a', 'b/c'][at]!, offer, 'cpus:1;mem:64')))]);
  assert.deepEqual(
    framework.statuses().map(({ state }) => state),
    ['TASK_ERROR', 'TASK_ERROR'],
  );

  world.advance(60_000);
  assert.deepEqual(framework.offers(), []);
});

for (const isRestated of [false, true]) {
  test(`a task that waits for an optimistic offer counts once; demand stated again: ${isRestated}`, () => {
    const world = new World();
    const stated = (count) => ({ type: 'REVIVE', demand: { '*': [{ resources: { cpus: 1, mem: 64 }, count }] } });
    world.agent('cpus:1;mem:64');
    const holder = world.framework();
    world.settle();
    const [held] = holder.offers();
    const other = world.framework();
    let taken;
    for (let tries = 0; tries < 1000 && taken === undefined; tries++) {
      world.advance(10);
      [taken] = other.offers();
    }

    holder.send(stated(3));
    holder.launch(held, task('a', held));
    assert.equal(world.state.frameworks.get(holder.id).tasks.size, 0, 'the ACCEPT waits');
    if (isRestated) holder.send(stated(2));
    other.send({ type: 'DECLINE', offerIds: [taken.id] });
    world.settle();
    assert.equal(world.state.frameworks.get(holder.id).tasks.size, 1);
    assert.deepEqual(wantedBy(world, holder), [2]);
  });
}
