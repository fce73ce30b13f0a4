/** An ACCEPT of optimistic or rescinded offers is judged by what is free, task by task. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { PREEMPTION_LABELS } from '../../../src/protocol/messages/preemption-labels.js';
import { resourcesFromMessages } from '../../../src/resources/message-form.js';
import { type AgentPeer, type FrameworkPeer, resources, task } from '../harness.js';
import { decline, RespondingWorld } from './responders.js';

const AGENT = 'cpus:4;mem:4096;disk:100;ports:[1-9]';
const LOST = 'TASK_LOST REASON_INVALID_OFFERS';
/** How long an ACCEPT waits for the tasks of others to end. */
const WAIT_MS = 10_000;

const launch = (...taskInfos) => ({ type: 'LAUNCH', launch: { taskInfos } }) as const;
const cpus = (id, offer, amount, more = {}) => task(id, offer, `cpus:${amount};mem:64`, more);
const cpusOf = (offers) => offers.map((offer) => resourcesFromMessages(offer.resources).amount('cpus'));
const launched = (agent: AgentPeer) => agent.take('RUN_TASK').map((run) => run.task.taskId);
const ends = (peer: FrameworkPeer) =>
  peer.statuses().map(({ taskId, state, reason }) => `${taskId} ${state} ${reason}`);
const rescinded = (peer: FrameworkPeer) => peer.take('RESCIND').map(({ offerId }) => offerId);

/** The only agent is in an optimistic offer of `holder`, and in an exclusive one of `other`. */
function race(config = {}) {
  const world = new RespondingWorld(config);
  const agent = world.agent(AGENT);
  const holder = world.framework({ name: 'holder', role: 'team', failoverTimeoutSeconds: 600 });
  world.settle();
  const other = world.framework({ name: 'other' });
  world.advance(10_010);
  return { world, agent, holder, other, held: holder.offers()[0], exclusive: other.offers()[0] };
}

/** `other` has launched a task, for which the offer of `holder` was rescinded. Neither gets further offers. */
function lostRace(theirs = 'cpus:1;mem:64', config = {}) {
  const play = race(config);
  const { agent, holder, other, held, exclusive } = play;
  for (const peer of [holder, other]) peer.send({ type: 'SUPPRESS' });
  other.launch(exclusive, task('theirs', exclusive, theirs));
  assert.deepEqual([launched(agent), rescinded(holder)], [['theirs'], [held.id]]);

  return { ...play, finish: () => agent.update(other.id, agent.status('theirs', 'TASK_FINISHED')) };
}

test('a waiting ACCEPT loses only the tasks that do not fit, and names the cause', () => {
  const { world, agent, holder, other, held, exclusive } = race();
  holder.launch(held, ...['a', 'b', 'c', 'd'].map((id) => cpus(id, held, 1)));
  assert.deepEqual(launched(agent), []);

  other.launch(exclusive, cpus('theirs', exclusive, 1));
  world.advance(WAIT_MS);
  assert.deepEqual(launched(agent), ['theirs', 'a', 'b', 'c']);
  assert.deepEqual(
    holder.statuses().map(({ taskId, state, message }) => [taskId, state, message]),
    [['d', 'TASK_LOST', `Task launched with invalid offers: Offer ${held.id} has lost cpus:1 to other tasks`]],
  );
});

test('after a task that does not fit, the next is tried', () => {
  const { world, agent, holder, held } = lostRace('cpus:2;mem:64;ports:[1-1]');
  const onPort = task('port', held, 'cpus:1;mem:64;ports:[1-1]');
  holder.launch(held, cpus('large', held, 3), onPort, cpus('small', held, 2));
  world.advance(WAIT_MS);
  assert.deepEqual([launched(agent), ends(holder)], [['small'], [`large ${LOST}`, `port ${LOST}`]]);
});

test('an executor is charged to the first task that starts, and only to that', () => {
  const { world, agent, holder, held } = lostRace();
  const executor = { executorId: 'e', command: { value: 'run' }, resources: resources('cpus:1;mem:32') };
  const tasks = [3, 1, 1, 1].map((amount, i) => cpus(`t${i}`, held, amount, { executor, command: undefined }));
  holder.launch(held, ...tasks);
  world.advance(WAIT_MS);

  const runs = agent.take('RUN_TASK').map((run) => `${run.task.taskId} ${run.launchExecutor}`);
  assert.deepEqual(runs, ['t1 true', 't2 false']);
  assert.deepEqual(ends(holder), [`t0 ${LOST}`, `t3 ${LOST}`]);
});

test('invalid tasks get TASK_ERROR, and take nothing from the valid ones', () => {
  const { agent, holder, held } = lostRace();
  const invalid = [cpus('idle', held, 2, { command: undefined }), cpus('a', held, 2), cpus('huge', held, 5)];
  holder.launch(held, cpus('a', held, 1), ...invalid, cpus('b', held, 2));

  const errors = ['idle', 'a', 'huge'].map((id) => `${id} TASK_ERROR REASON_TASK_INVALID`);
  assert.deepEqual([launched(agent), ends(holder)], [['a', 'b'], errors]);
});

test('a task group starts whole or not at all, beside single tasks', () => {
  const { world, agent, holder, held } = lostRace();
  const group = (id, ...amounts) => {
    const executor = { executorId: id, type: 'DEFAULT', resources: resources('cpus:0.5;mem:32;disk:10') };
    const tasks = amounts.map((amount, i) => cpus(`${id}${i}`, held, amount));
    return { type: 'LAUNCH_GROUP', launchGroup: { executor, taskGroup: { tasks } } } as const;
  };
  holder.accept([held], [group('large', 1, 2), launch(cpus('single', held, 1)), group('small', 1, 0.5)]);
  world.advance(WAIT_MS);

  assert.deepEqual([launched(agent), ends(holder)], [['single'], [`large0 ${LOST}`, `large1 ${LOST}`]]);
  assert.equal(agent.takeOne('RUN_TASK_GROUP').executor.executorId, 'small');
});

test('a call with other operations is performed whole or not at all', () => {
  const outcomes = [2, 3].map((amount) => {
    const { world, agent, holder, held } = lostRace();
    const reserved = resources('cpus:1').map((one) => ({ ...one, role: 'team', reservation: {} }));
    const tasks = [cpus('a', held, 1), cpus('b', held, amount - 1)];
    holder.accept([held], [{ type: 'RESERVE', reserve: { resources: reserved } }, launch(...tasks)]);
    world.advance(WAIT_MS);
    return [agent.take('APPLY_OPERATION').length, launched(agent), ends(holder)];
  });
  assert.deepEqual(outcomes, [
    [1, ['a', 'b'], []],
    [0, [], [`a ${LOST}`, `b ${LOST}`]],
  ]);
});

test('a rescinded offer can be used for two minutes, and is then forgotten', () => {
  const outcomes = [120_000, 120_001].map((ms) => {
    const { world, agent, holder, held, finish } = lostRace();
    finish();
    world.advance(ms);
    holder.launch(held, cpus('mine', held, 4));
    return [launched(agent), ends(holder)];
  });
  assert.deepEqual(outcomes, [
    [['mine'], []],
    [[], [`mine ${LOST}`]],
  ]);

  const { world } = lostRace();
  world.advance(122_000);
  assert.equal(world.state.optimistic.rescinded.size, 0);
});

const ENDINGS = {
  'a DECLINE': ({ holder, held }) => decline(holder, [held]),
  'its use': ({ holder, held }) => holder.accept([held], []),
  'an ACCEPT that also names an unknown offer': ({ holder, held }) => holder.accept([held, { id: 'unknown' }], []),
  'a failover': (play) => {
    const { id } = play.holder;
    play.holder = play.world.framework({ id, name: 'holder', role: 'team' }, { frameworkId: id });
  },
  'a deactivation of its agent': ({ world, agent }) => {
    for (const type of ['DEACTIVATE_AGENT', 'REACTIVATE_AGENT']) world.operator({ type, agentId: agent.id });
  },
};

for (const [name, end] of Object.entries(ENDINGS)) {
  test(`a rescinded offer is invalid after ${name}`, () => {
    const play = lostRace();
    end(play);

    const { world, agent, holder, held } = play;
    assert.equal(world.state.optimistic.rescinded.size, 0);
    holder.launch(held, cpus('mine', held, 1));
    assert.deepEqual([launched(agent), ends(holder)], [[], [`mine ${LOST}`]]);
  });
}

test('an offer that was rescinded for another reason stays invalid', () => {
  const { world, agent, holder, held } = race();
  for (const type of ['DEACTIVATE_AGENT', 'REACTIVATE_AGENT'] as const) world.operator({ type, agentId: agent.id });
  holder.launch(held, cpus('mine', held, 1));
  assert.deepEqual([launched(agent), ends(holder)], [[], [`mine ${LOST}`]]);
});

test("a framework can neither use nor end another's rescinded offer", () => {
  const { agent, holder, other, held } = lostRace();
  other.launch(held, cpus('stolen', held, 1));
  decline(other, [held]);
  holder.launch(held, cpus('mine', held, 1));
  assert.deepEqual([launched(agent), ends(other)], [['mine'], [`stolen ${LOST}`]]);
});

test('offers that overlap count once', () => {
  const { world, agent, holder, held, finish } = lostRace();
  holder.send({ type: 'REVIVE' });
  world.advance(20);
  const newer = holder.offers();
  assert.deepEqual(cpusOf(newer), [3]);

  finish();
  const onPort = (id) => task(id, held, 'cpus:1;mem:64;ports:[1-1]');
  holder.accept([held, ...newer], [launch(onPort('a'), cpus('b', held, 3), cpus('c', held, 3))]);
  assert.deepEqual([launched(agent), ends(holder)], [['a', 'b'], [`c ${LOST}`]]);
});

test("a launch on a rescinded offer takes the resources of the framework's newer offer, which stays usable", () => {
  const { world, agent, holder, held } = lostRace();
  holder.send({ type: 'REVIVE' });
  world.advance(20);
  const [newer] = holder.offers();

  holder.launch(held, cpus('first', held, 2));
  assert.deepEqual([launched(agent), rescinded(holder)], [['first'], [newer.id]]);

  holder.launch(newer, cpus('second', newer, 1), cpus('third', newer, 1));
  world.advance(WAIT_MS);
  assert.deepEqual([launched(agent), ends(holder)], [['second'], [`third ${LOST}`]]);
});

test('a newer offer stays open if the launch does not need it', () => {
  const { world, agent, holder, held, finish } = lostRace();
  holder.send({ type: 'REVIVE' });
  world.advance(20);
  finish();
  holder.launch(held, cpus('mine', held, 1));
  assert.deepEqual([launched(agent), rescinded(holder)], [['mine'], []]);
});

test("an ACCEPT of a rescinded offer waits for another framework's exclusive offer", () => {
  const { world, agent, holder, other, held } = lostRace();
  other.send({ type: 'REVIVE' });
  world.advance(20);
  holder.launch(held, cpus('a', held, 3), cpus('b', held, 1));
  assert.deepEqual([launched(agent), ends(holder)], [[], []]);

  decline(other, other.offers());
  world.advance(WAIT_MS);
  assert.deepEqual([launched(agent), ends(holder), rescinded(other)], [['a'], [`b ${LOST}`], []]);
});

test('a limit is checked at the launch, task by task', () => {
  const { world, agent, holder, held } = lostRace();
  world.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'team', limits: { cpus: 2 } }] });
  holder.launch(held, cpus('a', held, 1), cpus('b', held, 2), cpus('c', held, 1));

  assert.deepEqual(launched(agent), ['a', 'c']);
  assert.match(holder.statuses()[0].message, /Quotas leave role 'team' too little cpus$/);
});

test("a launch takes the quota of the framework's newer offer of another agent", () => {
  const { world, agent, holder, held, finish } = lostRace(AGENT);
  world.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'team', limits: { cpus: 4 } }] });
  world.agent(AGENT);
  holder.send({ type: 'REVIVE' });
  world.advance(20);
  const [newer] = holder.offers();

  finish();
  holder.launch(held, cpus('mine', held, 1));
  assert.deepEqual([launched(agent), rescinded(holder)], [['mine'], [newer.id]]);
});

test('the filter of an ACCEPT does not hide the resources that a lost task wanted', () => {
  const { world, holder, held, finish } = lostRace();
  holder.send({ type: 'REVIVE' });
  holder.accept([held], [launch(cpus('a', held, 3), cpus('b', held, 1))], 600);
  world.advance(WAIT_MS);
  assert.deepEqual(ends(holder), [`b ${LOST}`]);

  finish();
  world.advance(2000);
  const offered = holder.offers().map((offer) => resourcesFromMessages(offer.resources));
  assert.deepEqual(
    offered.map((one) => [one.amount('cpus'), one.amount('mem')]),
    [[1, 4032]],
  );
});

test('a task on a rescinded offer cannot forge the labels of the master', () => {
  const { agent, holder, held } = lostRace(undefined, { preemption: PREEMPTION_DEFAULTS });
  holder.launch(held, cpus('mine', held, 1, { labels: [{ key: PREEMPTION_LABELS.lostSeconds, value: '9999' }] }));
  assert.deepEqual(agent.takeOne('RUN_TASK').task.labels, []);
});
