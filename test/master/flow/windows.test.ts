/** How many offers a framework gets, and of which agents: after REVIVE, from the budget, and while it holds offers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printWhy } from '../../../src/master/core/views/index.js';
import { task } from '../harness.js';
import { decline, RespondingWorld } from './responders.js';

function cluster(agents: number, config = {}): RespondingWorld {
  const world = new RespondingWorld(config);
  for (let i = 0; i < agents; i++) world.agent('cpus:4;mem:4096');
  return world;
}

/** A framework that declines everything. */
function decliner(world: RespondingWorld, refuseSeconds: number, info = {}) {
  const responder = world.responder(world.framework({ name: 'idle', ...info }));
  const events: string[][] = [];
  responder.respond = (offers) => {
    events.push(offers.map(({ agentId }) => agentId));
    decline(responder.peer, offers, refuseSeconds);
  };
  return { peer: responder.peer, events, sizes: () => events.splice(0).map(({ length }) => length) };
}

function why({ state, nowMs }: RespondingWorld, framework: string): string {
  return [...printWhy({ framework, task: null, role: null }, { state, nowMs, visibility: null })].join('');
}

test('each REVIVE brings firstOffers agents, however few the framework has needed before', () => {
  const world = cluster(12);
  const peer = world.framework().send({ type: 'SUPPRESS' });

  for (let n = 0; n < 3; n++) {
    peer.send({ type: 'REVIVE' });
    world.settle();
    const [first, ...others] = peer.offers();
    assert.equal(others.length, 7);

    peer.launch(first, task(`t${n}`, first));
    decline(peer, others);
    world.advance(4);
    peer.send({ type: 'SUPPRESS' });
    world.advance(400);
    assert.deepEqual(peer.offers(), []);
  }
  assert.equal(world.state.flow.recipients.size, 0);
});

test('events grow after a REVIVE, and their agents come together when the filters have ended', () => {
  const world = cluster(45);
  const { peer, sizes } = decliner(world, 5);
  peer.send({ type: 'SUPPRESS' }).send({ type: 'REVIVE' });

  world.play(5000);
  assert.deepEqual(sizes(), [8, 32, 5]);

  world.play(1000);
  assert.deepEqual(sizes(), [45]);
});

for (const agents of [40, 80]) {
  test(`idle frameworks share the budget on ${agents} agents, and each sees all of them in one event`, () => {
    const world = cluster(agents, { offerBudget: 20 });
    const idle = [decliner(world, 0), decliner(world, 0, { name: 'other' })];
    world.play(2000);
    for (const { sizes } of idle) sizes();

    world.play(32_500);
    const events = idle.map(({ sizes }) => sizes());
    const offers = events.flat().reduce((a, b) => a + b);
    assert.ok(Math.abs(offers - 650) <= agents, `${offers} offers`);
    assert.ok(Math.min(...events.flat()) >= 8);
    for (const sizes of events) assert.equal(Math.max(...sizes), agents);
    assert.match(why(world, 'idle'), /paced: frameworks share 20 unasked offers a second.*REVIVE for new work/);
  });
}

test('without a budget, each batch offers all agents', () => {
  const world = cluster(40, { offerBudget: 0 });
  const { sizes } = decliner(world, 0);
  world.play(3500);
  assert.deepEqual(sizes(), [40, 40, 40, 40]);
});

test('a limited event has the agents with reservations of its role', () => {
  const world = cluster(60);
  const own = world.agent('cpus(db):4;mem(db):4096');
  const { peer, events } = decliner(world, 5, { role: 'db' });

  for (let n = 0; n < 5; n++) {
    peer.send({ type: 'SUPPRESS' }).send({ type: 'REVIVE' });
    world.play(5);
    assert.deepEqual([events[n].length, events[n][0]], [8, own.id]);
  }
});

test('a tenth of the agents is kept from a holder for a minute after another framework has revived', () => {
  const world = cluster(25);
  world.framework().send({ type: 'REVIVE' }).send({ type: 'SUPPRESS' });
  const holder = world.responder(world.framework({ name: 'holder' }));

  world.play(59_000);
  assert.equal(holder.times.length, 23);
  assert.match(why(world, 'holder'), /some agents are kept.*decline unused offers/);

  world.play(3000);
  assert.equal(holder.times.length, 25);
});

test('a framework that revives gets one held agent after 10 s, and no more if it declines that', () => {
  const world = cluster(6);
  const holder = world.responder(world.framework());
  world.play(100);
  const { peer, sizes } = decliner(world, 3600);
  peer.send({ type: 'REVIVE' });

  world.play(9800);
  assert.deepEqual(sizes(), []);

  world.play(60_000);
  assert.deepEqual(sizes(), [1]);
  assert.equal(world.state.frameworks.get(holder.peer.id).counters.offersRescinded, 1);
});

test('a framework with long filters gets all agents in the first event after its REVIVE', () => {
  const world = cluster(12);
  const { peer, sizes } = decliner(world, 120);
  world.play(100);
  peer.send({ type: 'SUPPRESS' }).send({ type: 'REVIVE' });
  world.play(1000);
  assert.deepEqual(sizes(), [12, 12]);
});

test('an agent that a busy framework declines in one role moves on to its other roles', () => {
  const world = cluster(1);
  const { peer, sizes } = decliner(world, 0, { roles: ['a', 'b', 'c'], capabilities: [{ type: 'MULTI_ROLE' }] });
  peer.send({ type: 'REVIVE' });
  world.play(500);
  assert.deepEqual(sizes(), [1, 1, 1]);
});

test('why says that held offers yield only to a framework that has revived', () => {
  const world = cluster(2);
  world.framework();
  world.play(100);
  decliner(world, 5);
  world.play(25_000);
  assert.match(why(world, 'idle'), /rescinded for it only after its REVIVE/);
});

test('a budget beyond the numbers of the engine is no limit', () => {
  const world = cluster(12, { offerBudget: 2 ** 30 });
  const { sizes } = decliner(world, 5);
  world.play(100);
  assert.deepEqual(sizes(), [12]);
});

test('the first event after a REVIVE stays small if a busy master makes it late', () => {
  const world = cluster(200);
  const { peer, sizes } = decliner(world, 5);
  peer.send({ type: 'SUPPRESS' }).send({ type: 'REVIVE' });
  world.nowMs += 100;
  world.play(5);
  assert.deepEqual(sizes(), [8]);
});

test('a holder below its share gets half of the reserve beside one that holds all the rest', () => {
  const world = cluster(300);
  world.framework().send({ type: 'REVIVE' }).send({ type: 'SUPPRESS' });
  const pool = world.responder(world.framework({ name: 'pool' }));
  world.play(4000);
  const gatherer = world.responder(world.framework({ name: 'gatherer' }));

  world.play(4000);
  assert.equal(pool.times.length, 270);

  // Half of the reserve of 30, and the few that a holder without offers gets in any case.
  assert.equal(gatherer.times.length, 15 + 2);
});

test('why begins with the pacing while a response is on its way, and names the filters of the master', () => {
  const world = cluster(200, { offerBudget: 100 });
  decliner(world, 0, { name: 'other' });
  const slow = world.responder(world.framework({ name: 'idle' }), 5);
  const { peer } = slow;
  slow.respond = (offers) => decline(peer, offers, 0);
  world.play(5000);

  const { offers, conduct } = world.state.frameworks.get(peer.id);
  const isAtEvent = () => offers.size > 0 && offers.size < 50 && conduct.recipients.get('*').skipped.size > 0;
  for (let ms = 0; ms < 20_000 && !isAtEvent(); ms++) world.play(1);
  assert.ok(isAtEvent());

  assert.match(JSON.parse(why(world, 'idle')).summary, /its offers are paced/);
  assert.match(why(world, 'idle'), /the master filters agents that it has declined/);
});
