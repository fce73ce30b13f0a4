/** How many offers a framework gets, and of which agents: after REVIVE, and from the budget. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printWhy } from '../../../src/master/core/views/index.js';
import { resourcesFromMessages } from '../../../src/resources/message-form.js';
import { parseResources } from '../../../src/resources/parse-text.js';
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
    world.play(18_000);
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

test('why begins with the pacing while a response is on its way, and names the filters of the master', () => {
  const world = cluster(200, { offerBudget: 100 });
  decliner(world, 0, { name: 'other' });
  const slow = world.responder(world.framework({ name: 'idle' }), 5);
  const { peer } = slow;
  slow.respond = (offers) => decline(peer, offers, 0);
  world.play(5000);

  const { offers, recipients } = world.state.frameworks.get(peer.id);
  const isAtEvent = () => offers.size > 0 && offers.size < 50 && recipients.get('*').skipped.size > 0;
  for (let ms = 0; ms < 20_000 && !isAtEvent(); ms++) world.play(1);
  assert.ok(isAtEvent());

  assert.match(JSON.parse(why(world, 'idle')).summary, /its offers are paced/);
  assert.match(why(world, 'idle'), /the master filters agents that it has declined/);
});

test('the default budget refills the buckets of 2,000 clients for an event within an interval', () => {
  const world = cluster(1, {});
  const { budget } = world.state.flow;
  budget.resize(world.nowMs, 5000, 2000);
  for (let i = 0; i < 2000; i++) budget.set({ tokens: 0, refilledAt: 0 }, world.nowMs, 0);

  assert.ok(budget.waitMs(0) <= 1000);
});

test('a framework that uses offers never pauses', () => {
  const world = cluster(45);
  const worker = world.responder(world.framework().send({ type: 'SUPPRESS' }).send({ type: 'REVIVE' }));
  const { peer } = worker;
  worker.respond = ([first, ...others]) => {
    peer.launch(first, task(first.id, first, 'cpus:0.1;mem:32'));
    decline(peer, others);
  };

  for (let step = 0; step < 40; step++) {
    world.play(250);
    assert.notEqual(world.state.frameworks.get(peer.id).recipients.get('*').state, 'paused');
  }
});

for (const competitor of ['revives', 'states demand']) {
  test(`a slow framework keeps its share beside a quick one that ${competitor}`, () => {
    const world = cluster(60, { weights: [{ role: 'prod', weight: 3 }] });
    const [prod, dev] = Object.entries({ prod: 700, dev: 1 }).map(([role, delayMs]) => {
      const peer = world.framework({ role, capabilities: [{ type: 'DEMAND' }] }).send({ type: 'SUPPRESS' });
      const one = world.responder(peer, delayMs);
      one.respond = (offers) => offers.forEach((offer) => peer.launch(offer, task(offer.id, offer, 'cpus:4;mem:4096')));
      return one;
    });

    prod.peer.send({ type: 'REVIVE' });
    world.play(50);
    const demand = { dev: [{ resources: { cpus: 4, mem: 4096 }, count: 60 }] };
    dev.peer.send(competitor === 'revives' ? { type: 'REVIVE' } : { type: 'REVIVE', demand });
    world.play(3000);

    assert.equal(prod.times.length + dev.times.length, 60);
    assert.ok(prod.times.length >= 44, `${prod.times.length} agents`);
  });
}

test('the spare memory that a quick framework declines does not use up the share of a slow one', () => {
  const world = cluster(60);
  const both = [700, 1].map((delayMs) => {
    const peer = world.framework().send({ type: 'SUPPRESS' });
    world.responder(peer, delayMs).respond = (offers) => {
      const usable = offers.filter(({ resources }) => resources.some(({ name }) => name === 'cpus'));
      for (const offer of usable) peer.launch(offer, task(offer.id, offer, 'cpus:4;mem:64'));
    };
    return peer;
  });

  for (const peer of both) peer.send({ type: 'REVIVE' });
  world.play(900);
  assert.deepEqual(
    both.map(({ id }) => world.state.frameworks.get(id).tasks.size),
    [30, 30],
  );
});

test('an awaited framework gets only the offers that keep its share, so a holder cannot lock the cluster', () => {
  const world = cluster(60);
  const [pool, quick] = [0, 1].map(() =>
    world.responder(world.framework({ capabilities: [{ type: 'DEMAND' }] }).send({ type: 'SUPPRESS' })),
  );

  pool.peer.send({ type: 'REVIVE' });
  world.play(50);
  quick.peer.send({ type: 'REVIVE', demand: { '*': [{ resources: { cpus: 4, mem: 4096 }, count: 20 }] } });
  world.play(500);

  assert.equal(quick.times.length, 20);
  assert.ok([20, 21].includes(pool.times.length), `${pool.times.length} agents`);
});

test('a framework that collects offers after a REVIVE is awaited only once', () => {
  const world = cluster(200);
  const peer = world.framework().send({ type: 'SUPPRESS' }).send({ type: 'REVIVE' });
  world.play(1100);
  assert.equal(peer.offers().length, 200);
});

test('a framework that has collected offers for a job gets as many at once for the next job', () => {
  const world = cluster(60);
  const peer = world.framework().send({ type: 'SUPPRESS' });
  const runJob = (tasks: number, waitMs: number): number => {
    peer.send({ type: 'REVIVE' });
    world.play(waitMs);
    const offers = peer.offers();
    for (const offer of offers.slice(0, tasks)) peer.launch(offer, task(offer.id, offer));
    peer.send({ type: 'SUPPRESS' });
    decline(peer, offers.slice(tasks), 0);
    return offers.length;
  };

  assert.deepEqual([runJob(12, 1010), runJob(12, 10), runJob(1, 10), runJob(1, 10)], [40, 24, 24, 8]);
});

test('a REVIVE without a SUPPRESS earns the budget since the previous one', () => {
  const world = cluster(100, { offerBudget: 20 });
  const { peer, events } = decliner(world, 120);
  world.play(10_000);
  events.length = 0;

  peer.send({ type: 'REVIVE' });
  world.play(100);
  assert.equal(new Set(events.flat()).size, 100);
});

test('events grow although a framework that uses none of them revives again and again', () => {
  const world = cluster(100);
  const { peer, sizes } = decliner(world, 5);
  peer.send({ type: 'SUPPRESS' });
  for (let n = 0; n < 10; n++) {
    peer.send({ type: 'REVIVE' });
    world.play(30);
  }
  assert.equal(Math.max(...sizes()), 100);
});

test('a new agent comes with the agents that a framework has declined without a filter', () => {
  const world = cluster(5);
  const { sizes } = decliner(world, 0);
  world.play(500);

  world.agent();
  world.play(100);
  assert.deepEqual(sizes(), [5, 6]);
});

test('a framework that keeps its first offers gets only an equal part of the agents at a tick', () => {
  const world = cluster(40);
  for (let n = 0; n < 3; n++) decliner(world, 5).peer.send({ type: 'REVIVE' });
  const holder = world.framework();
  world.play(900);
  holder.offers();

  world.play(600);
  assert.equal(holder.offers().length, 10);
});

test('rotations remember a limited number of declines, however many frameworks and agents there are', () => {
  const world = cluster(200);
  for (let n = 0; n < 300; n++) decliner(world, 5);
  world.play(1500);
  assert.equal(world.state.flow.rotations.size, 100);
});

test('a limited event also has agents with GPUs, unless the latest task of the framework had none', () => {
  const world = cluster(60);
  for (let i = 0; i < 3; i++) world.agent('cpus:4;mem:4096;gpus:2');
  const peer = world.framework({ capabilities: [{ type: 'GPU_RESOURCES' }] });

  const counts = ['cpus:1;mem:64;gpus:1', 'cpus:1;mem:64', 'cpus:1;mem:64'].map((needs, n) => {
    peer.send({ type: 'SUPPRESS' }).send({ type: 'REVIVE' });
    world.settle();
    const offers = peer.offers();
    peer.launch(offers.at(-1), task(`t${n}`, offers.at(-1), needs));
    decline(peer, offers.slice(0, -1));
    return offers.filter(({ resources }) => resources.some(({ name }) => name === 'gpus')).length;
  });
  assert.deepEqual(counts, [1, 3, 0]);
});

test('a used offer earns another event, even if the client has overdrawn its bucket', () => {
  const world = cluster(20, { offerBudget: 16 });
  const peer = world.framework();
  world.settle();
  const [first, ...others] = peer.offers();
  decline(peer, others, 0);

  const { bucket } = world.state.frameworks.get(peer.id).recipients.get('*');
  world.state.flow.budget.set(bucket, world.nowMs, -16);
  for (let n = 0; n < 20; n++) world.agent();
  peer.launch(first, task('t', first));
  world.advance(50);
  assert.equal(peer.offers().length, 8);
});

test('holders do not save their initial tokens until the offers of the others become optimistic', () => {
  const world = cluster(600, { offerBudget: 100 });
  const pools = Array.from({ length: 5 }, () => world.framework());
  const offered = () => pools.flatMap((pool) => pool.offers()).length;
  world.advance(9000);
  assert.equal(offered(), 600);

  // Full buckets, their overdrafts, and the income of three seconds.
  world.advance(4000);
  const count = offered();
  assert.ok(count > 0 && count <= 100 + 100 + 150, `${count} offers`);
});

test('a small budget does not delay the offers of agents that join after SUBSCRIBE', () => {
  const world = cluster(5, { offerBudget: 30 });
  const peer = world.framework();
  world.advance(20_000);
  assert.equal(peer.offers().length, 5);

  for (let n = 0; n < 280; n++) world.agent();
  world.advance(2000);
  assert.equal(peer.offers().length, 280);
});

const SCARCE = [
  ['few agents have a GPU', 'cpus:32;mem:4096;gpus:1', 400, 'cpus:1;mem:64;gpus:1'],
  ['all agents have a GPU', 'cpus:32;mem:4096;gpus:1', 0, 'cpus:1;mem:64;gpus:1'],
  ['tasks leave most cpus of an agent', 'cpus:32;mem:4096', 0, 'cpus:1;mem:3000'],
] as const;

for (const [what, agent, otherAgents, need] of SCARCE) {
  test(`a slow framework keeps its share beside a quick one if ${what}`, () => {
    const world = cluster(otherAgents);
    for (let n = 0; n < 60; n++) world.agent(agent);

    const both = [700, 1].map((delayMs) => {
      const peer = world.framework({ capabilities: [{ type: 'GPU_RESOURCES' }] }).send({ type: 'SUPPRESS' });
      world.responder(peer, delayMs).respond = (offers) => {
        for (const offer of offers) {
          const fits = resourcesFromMessages(offer.resources).contains(parseResources(need));
          if (fits) peer.launch(offer, task(offer.id, offer, need));
          else decline(peer, [offer]);
        }
      };
      return peer;
    });

    for (const peer of both) peer.send({ type: 'REVIVE' });
    world.play(2000);
    const [slow, quick] = both.map(({ id }) => world.state.frameworks.get(id).tasks.size);
    assert.equal(slow + quick, 60);
    assert.ok(Math.abs(slow - 30) <= 1, `${slow} tasks against ${quick}`);
  });
}
