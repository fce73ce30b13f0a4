/** Offers that frameworks keep: when they become optimistic, who wins a race, and how a framework gathers its share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { offeredOf } from '../../../src/master/core/usage.js';
import { resourcesFromMessages } from '../../../src/resources/message-form.js';
import { type AgentPeer, type FrameworkPeer, task } from '../harness.js';
import { decline, RespondingWorld } from './responders.js';

const AGENT = 'cpus:4;mem:4096;ports:[1-9]';

const cpusOf = (offers) =>
  offers.reduce((sum, { resources }) => sum + resourcesFromMessages(resources).amount('cpus'), 0);
const launched = (agent: AgentPeer) => agent.take('RUN_TASK').map((run) => run.task.taskId);
const ends = (peer: FrameworkPeer) => peer.statuses().map(({ state, reason }) => `${state} ${reason}`);

/** The only agent is in an optimistic offer of `holder`, and in an exclusive one of `other`. */
function race(holderInfo = {}) {
  const world = new RespondingWorld();
  const agent = world.agent(AGENT);
  const holder = world.framework({ name: 'holder', ...holderInfo });
  world.settle();
  const other = world.framework({ name: 'other' });

  world.advance(9999);
  assert.deepEqual(other.offers(), []);

  world.advance(10);
  return { world, agent, holder, other, held: holder.offers()[0], exclusive: other.offers()[0] };
}

test('after 10 s an offer is also made to others, and is rescinded only when they take it', () => {
  const { world, agent, holder, other, held, exclusive } = race();
  assert.equal(offeredOf(world.state.agents.get(agent.id)).amount('cpus'), 4);

  decline(other, [exclusive]);
  assert.equal(offeredOf(world.state.frameworks.get(holder.id)).amount('cpus'), 4);
  holder.send({ type: 'REVIVE' });
  world.advance(6500);
  assert.deepEqual([holder.take('RESCIND'), holder.offers()], [[], []]);

  const [again] = other.offers();
  other.launch(again, task('t', again));
  assert.equal(holder.takeOne('RESCIND').offerId, held.id);
});

test('with an offer timeout, offers stay exclusive', () => {
  const world = new RespondingWorld({ offerTimeoutMs: 60_000 });
  world.agent();
  world.framework();
  world.settle();
  const other = world.framework();
  world.advance(59_000);
  assert.deepEqual(other.offers(), []);
});

const RACES = [
  ['declines', null, ['mine']],
  ['leaves enough', 'cpus:2;mem:64;ports:[2-2]', ['theirs', 'mine']],
  ['takes the cpus', 'cpus:3;mem:64', ['theirs']],
  ['takes the port', 'cpus:1;mem:64;ports:[1-1]', ['theirs']],
] as const;

for (const [what, theirs, expected] of RACES) {
  test(`an ACCEPT of an optimistic offer waits for an exclusive offer whose framework ${what}`, () => {
    const { world, agent, holder, other, held, exclusive } = race();
    holder.launch(held, task('mine', held, 'cpus:2;mem:64;ports:[1-1]'));
    world.advance(9000);
    assert.deepEqual([launched(agent), ends(holder)], [[], []]);

    if (theirs === null) decline(other, [exclusive]);
    else other.launch(exclusive, task('theirs', exclusive, theirs));
    assert.deepEqual([launched(agent), ends(holder)], [expected, []]);

    world.advance(1000);
    assert.deepEqual(ends(holder), expected.at(-1) === 'mine' ? [] : ['TASK_LOST REASON_INVALID_OFFERS']);
    assert.deepEqual(other.take('RESCIND'), []);
  });
}

test('a waiting ACCEPT wins when the other offer becomes optimistic, and later calls keep their order', () => {
  const { world, agent, holder, other, held } = race();
  const mine = task('mine', held);
  holder.launch(held, mine).send({ type: 'KILL', taskId: mine.taskId }).send({ type: 'RECONCILE' });
  agent.take();
  assert.deepEqual(ends(holder), ['TASK_STAGING REASON_RECONCILIATION']);

  world.advance(10_000);
  assert.deepEqual(agent.types(), ['RUN_TASK', 'KILL_TASK']);
  assert.deepEqual(ends(holder), []);
  assert.equal(other.take('RESCIND').length, 1);
});

const TWO_ROLES = { roles: ['a', 'b'], capabilities: [{ type: 'MULTI_ROLE' }] };
const infoOf = ({ id }) => ({ user: 'nobody', name: 'holder', id, ...TWO_ROLES });

/** What a framework does while its ACCEPT in `role` waits, and whether that removes the ACCEPT's filter. */
const AFTER_ACCEPT = [
  ['nothing', () => {}, false],
  ['REVIVE', (holder) => holder.send({ type: 'REVIVE' }), true],
  ['REVIVE of its role', (holder, role) => holder.send({ type: 'REVIVE', roles: [role] }), true],
  [
    'REVIVE of another role',
    (holder, role) => holder.send({ type: 'REVIVE', roles: [role === 'a' ? 'b' : 'a'] }),
    false,
  ],
  ['an update', (holder) => holder.send({ type: 'UPDATE_FRAMEWORK', frameworkInfo: infoOf(holder) }), false],
  [
    'an update that ends a suppression',
    (holder) => holder.send({ type: 'SUPPRESS' }).send({ type: 'UPDATE_FRAMEWORK', frameworkInfo: infoOf(holder) }),
    true,
  ],
] as const;

/** Lets the ACCEPT of `holder` go ahead, and returns the cpus that it is then offered in this role. */
function restAfterRace({ world, agent, holder, other, exclusive }, role) {
  other.send({ type: 'SUPPRESS' });
  decline(other, [exclusive]);
  assert.deepEqual(launched(agent), ['mine']);

  let cpus = 0;
  for (let second = 0; second < 30; second++) {
    world.advance(1000);
    const offers = holder.offers();
    cpus += cpusOf(offers.filter(({ allocationInfo }) => allocationInfo.role === role));
    for (const offer of offers) holder.accept([offer], [], 3600);
  }
  return cpus;
}

function acceptForAnHour({ holder, held }) {
  holder.accept([held], [{ type: 'LAUNCH', launch: { taskInfos: [task('mine', held, 'cpus:1;mem:64')] } }], 3600);
}

for (const [what, act, isRemoved] of AFTER_ACCEPT) {
  test(`the filter of a waiting ACCEPT ${isRemoved ? 'is cancelled by' : 'holds after'} ${what}`, () => {
    const play = race(TWO_ROLES);
    const { role } = play.held.allocationInfo;
    acceptForAnHour(play);
    act(play.holder, role);

    assert.equal(restAfterRace(play, role), isRemoved ? 3 : 0);
  });
}

test('the filter of a waiting ACCEPT is cancelled by a failover of its framework', () => {
  const play = race({ ...TWO_ROLES, failoverTimeoutSeconds: 60 });
  acceptForAnHour(play);
  play.holder.close();
  const holder = play.world.framework(infoOf(play.holder));

  assert.equal(restAfterRace({ ...play, holder }, play.held.allocationInfo.role), 3);
});

test('a waiting ACCEPT fails when its agent leaves, and is dropped when its framework does', () => {
  const first = race();
  first.holder.launch(first.held, task('mine', first.held));
  first.agent.close();
  assert.deepEqual(ends(first.holder), ['TASK_LOST REASON_INVALID_OFFERS']);

  const { world, agent, holder, held } = race();
  holder.launch(held, task('mine', held)).send({ type: 'TEARDOWN' });
  world.advance(10_000);
  assert.deepEqual([launched(agent), world.state.optimistic.accepts.size], [[], 0]);
});

test('a framework is offered only what its optimistic offers lack, and can use them together', () => {
  const { world, agent, holder, other, exclusive } = race();
  other.launch(exclusive, task('t', exclusive)).send({ type: 'SUPPRESS' });
  world.advance(2000);
  agent.update(other.id, agent.status('t', 'TASK_FINISHED'));
  world.advance(20);

  const offers = holder.offers();
  assert.deepEqual(
    offers.map((offer) => cpusOf([offer])),
    [3, 1],
  );
  holder.accept(offers, [{ type: 'LAUNCH', launch: { taskInfos: [task('all', offers[0], AGENT)] } }]);
  assert.deepEqual(launched(agent), ['t', 'all']);
});

test('a framework that has kept an offer gets brief exclusivity, until it declines promptly', () => {
  const { world, holder, other, exclusive } = race();
  other.launch(exclusive, task('t', exclusive));
  world.advance(300);
  assert.equal(world.state.optimistic.offers.size, 1);

  other.send({ type: 'SUPPRESS' });
  decline(holder, holder.offers(), 0);
  world.advance(9000);
  assert.deepEqual([holder.offers().length, world.state.optimistic.offers.size], [1, 0]);
});

test('ignoring an offer that is too small does not shorten the time for the next', () => {
  const world = new RespondingWorld();
  world.agent();
  const peer = world.framework();
  world.settle();
  const [first] = peer.offers();
  peer.launch(first, task('t', first, 'cpus:3;mem:64'));
  world.advance(30_000);
  assert.equal(world.state.optimistic.offers.size, 1);

  world.agent();
  world.advance(9000);
  assert.equal(world.state.offers.size, 1);
});

const QUOTAS = {
  'its limit': { role: 'team', limits: { cpus: 6 } },
  'the guarantee of another role': { role: 'prod', guarantees: { cpus: 10 } },
};

for (const [name, config] of Object.entries(QUOTAS)) {
  test(`the offers that a framework keeps respect ${name}, and a neighbour can take their quota`, () => {
    const world = new RespondingWorld();
    for (let i = 0; i < 4; i++) world.agent();
    assert.equal(world.operator({ type: 'UPDATE_QUOTA', configs: [config] }).status, 200);
    const holder = world.framework({ role: 'team' });
    world.advance(40_000);
    const held = holder.offers();
    assert.equal(cpusOf(held), 6);

    const neighbour = world.framework({ role: 'team' });
    world.advance(2000);
    const offer = neighbour.offers().find((one) => cpusOf([one]) === 4);
    neighbour.launch(offer, task('t', offer, 'cpus:4;mem:64'));
    const rescinded = holder.take('RESCIND').map(({ offerId }) => offerId);
    assert.ok(cpusOf([...held, ...holder.offers()].filter(({ id }) => !rescinded.includes(id))) <= 2);
  });
}

/** An idle framework with a guarantee of 6 cpus has kept the offers of four agents with 4 cpus each for ten minutes. */
function guaranteedHolder() {
  const world = new RespondingWorld();
  const agents = Array.from({ length: 4 }, () => world.agent(AGENT));
  world.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'team', guarantees: { cpus: 6 } }] });
  const holder = world.framework({ role: 'team' });
  world.advance(600_000);

  const exclusive = () => [...world.state.frameworks.get(holder.id).offers].map(({ id }) => id);
  return { world, agents, holder, exclusive };
}

test('the offers that fit into a guarantee stay exclusive, so a launch on them starts at once', () => {
  const { world, agents, holder, exclusive } = guaranteedHolder();
  const other = world.framework();
  world.advance(5000);
  assert.deepEqual([exclusive().length, cpusOf(other.offers())], [1, 10]);

  const [oldest] = holder.offers();
  assert.deepEqual(exclusive(), [oldest.id]);
  holder.launch(oldest, task('t', oldest, 'cpus:4;mem:64'));
  assert.deepEqual(agents.flatMap(launched), ['t']);
});

test('a framework that has revived once gets the agent of a guaranteed offer for one task after another', () => {
  const { world, agents, holder } = guaranteedHolder();
  const [{ agentId }] = holder.offers();
  const pinned = world.responder(world.framework().send({ type: 'REVIVE' }));
  pinned.respond = (offers) => {
    for (const offer of offers) {
      const isWanted = offer.agentId === agentId && cpusOf([offer]) >= 1;
      if (isWanted) pinned.peer.launch(offer, task(offer.id, offer, 'cpus:1;mem:64'));
      else decline(pinned.peer, [offer]);
    }
  };

  world.play(120_000);
  assert.equal(agents.flatMap(launched).length, 4);
});

test('a guaranteed offer stays exclusive beside an idle framework and one that keeps launching', () => {
  const { world, holder, exclusive } = guaranteedHolder();
  const idle = world.responder(world.framework());
  idle.respond = (offers) => decline(idle.peer, offers);

  const busy = world.responder(world.framework());
  let nextMs = 0;
  busy.respond = (offers) => {
    for (const offer of offers) {
      if (world.state.nowMs < nextMs) {
        decline(busy.peer, [offer]);
      } else {
        nextMs = world.state.nowMs + 30_000;
        busy.peer.launch(offer, task(offer.id, offer, 'cpus:0.1;mem:32'));
      }
    }
  };

  const [oldest] = holder.offers();
  world.play(300_000);
  assert.deepEqual(exclusive(), [oldest.id]);
});

const NEIGHBOURS = {
  'of the same role': (world) => world.framework({ role: 'team/child' }),
  'that has revived': (world) => world.framework().send({ type: 'REVIVE' }),
  'whose stated demand waits': (world) => {
    const demand = { '*': [{ resources: { cpus: 1, mem: 4096 }, count: 4 }] };
    world.framework({ capabilities: [{ type: 'DEMAND' }] }).send({ type: 'REVIVE', demand });
  },
};

for (const [name, join] of Object.entries(NEIGHBOURS)) {
  test(`a guarantee locks no agent against a framework ${name}`, () => {
    const { world, exclusive } = guaranteedHolder();
    join(world);
    world.advance(2000);
    assert.deepEqual(exclusive(), []);
  });
}

/** Eight agents are full of the tasks of a framework that takes all it gets. `free` ends one of them. */
function fullCluster() {
  const world = new RespondingWorld();
  const agents = Array.from({ length: 8 }, () => world.agent('cpus:1;mem:64'));
  const greedy = world.responder(world.framework());
  greedy.respond = (offers) => offers.forEach((offer) => greedy.peer.launch(offer, task(offer.id, offer)));
  world.play(2000);

  const free = (at: number, thenMs: number) => {
    agents[at].update(greedy.peer.id, agents[at].status(launched(agents[at]).at(-1), 'TASK_FINISHED'));
    world.play(thenMs);
  };
  return { world, free, gatherer: world.framework() };
}

test('a framework gathers its share however long that takes, and loses it after 10 s without a launch', () => {
  const { world, free, gatherer } = fullCluster();
  for (const at of [0, 1, 2]) free(at, 90_000);
  free(3, 9000);
  assert.deepEqual([gatherer.offers().length, gatherer.take('RESCIND').length], [4, 0]);

  world.play(3000);
  assert.equal(gatherer.take('RESCIND').length, 4);

  free(4, 1000);
  assert.equal(gatherer.take('RESCIND').length, 1);

  gatherer.send({ type: 'REVIVE' });
  free(5, 30_000);
  assert.equal(gatherer.take('RESCIND').length, 0);
});

test('without a launch or REVIVE, a framework may gather again after a minute, for a minute', () => {
  const { world, free, gatherer } = fullCluster();
  for (const at of [0, 1, 2, 3]) free(at, 0);
  world.play(75_000);
  gatherer.take();

  free(4, 50_000);
  assert.equal(gatherer.take('RESCIND').length, 0);
  world.play(12_000);
  assert.equal(gatherer.take('RESCIND').length, 1);
});

/** Each leaves the role `team` one of four agents, although its weight gives it nearly all. */
const OBSTACLES = {
  'its limit': { quota: { role: 'team', limits: { cpus: 4, mem: 4096 } }, others: AGENT },
  'the guarantee of another role': { quota: { role: 'prod', guarantees: { cpus: 12, mem: 12_288 } }, others: AGENT },
  'a reservation': { others: 'cpus(prod):4;mem(prod):4096' },
  'a lack of GPU_RESOURCES': { others: `${AGENT};gpus:1` },
};

function obstructedHolder({ quota, others }: { quota?: object; others: string }) {
  const world = new RespondingWorld();
  const agents = [AGENT, others, others, others].map((resources) => world.agent(resources));
  if (quota !== undefined) world.operator({ type: 'UPDATE_QUOTA', configs: [quota] });
  const holder = world.framework({ role: 'team' });

  const exclusiveCpus = () =>
    [...world.state.frameworks.get(holder.id).offers].reduce((sum, { resources }) => sum + resources.amount('cpus'), 0);
  return { world, agents, holder, exclusiveCpus };
}

for (const [name, obstacle] of Object.entries(OBSTACLES)) {
  test(`a framework stops gathering after a minute if ${name} keeps it below its share`, () => {
    const { world, exclusiveCpus } = obstructedHolder(obstacle);
    world.advance(55_000);
    assert.equal(exclusiveCpus(), 4);

    world.advance(10_000);
    assert.equal(exclusiveCpus(), 0);
  });
}

test('a framework that gathers the rest of an agent waits for the task on it, however long that takes', () => {
  const { world, holder, exclusiveCpus } = obstructedHolder(OBSTACLES['a reservation']);
  world.settle();
  const [offer] = holder.offers();
  holder.launch(offer, task('long', offer, 'cpus:1;mem:64'));
  holder.send({ type: 'REVIVE' });

  world.advance(100_000);
  assert.equal(exclusiveCpus(), 3);
});

test('a gathering framework shares with a newcomer', () => {
  const { world, free } = fullCluster();
  for (const at of [0, 1]) free(at, 20_000);

  const newcomer = world.framework();
  world.play(2000);
  assert.equal(newcomer.offers().length, 1);
});

test('idle frameworks do not reduce the share that a framework gathers beside a greedy one', () => {
  const { world, free, gatherer } = fullCluster();
  for (let n = 0; n < 6; n++) {
    const idle = world.responder(world.framework());
    idle.respond = (offers) => decline(idle.peer, offers, 600);
  }
  gatherer.send({ type: 'SUPPRESS' });
  free(7, 2000);

  gatherer.send({ type: 'REVIVE' });
  for (const at of [0, 1, 2]) free(at, 20_000);
  assert.deepEqual([gatherer.offers().length, gatherer.take('RESCIND').length], [3, 0]);
});

test('pieces of an agent that are each too small for a task are replaced by one offer', () => {
  const { world, agent, holder, other, held, exclusive } = race();
  decline(other, [exclusive], 0);
  holder.launch(held, task('large', held, 'cpus:3;mem:64'));
  agent.update(holder.id, agent.status('large', 'TASK_FINISHED'));
  world.advance(2000);
  const [offer] = other.offers();
  other.launch(offer, task('half', offer, 'cpus:2;mem:64')).send({ type: 'SUPPRESS' });
  world.advance(200_000);
  const rest = holder.offers().at(-1);
  holder.take();

  agent.update(other.id, agent.status('half', 'TASK_FINISHED'));
  world.advance(2000);
  assert.equal(holder.takeOne('RESCIND').offerId, rest.id);
  assert.equal(cpusOf(holder.offers()), 4);
});

test('a framework that is alone keeps a small offer when its own task ends', () => {
  const { world, agent, holder, other, held, exclusive } = race();
  decline(other, [exclusive]);
  other.send({ type: 'SUPPRESS' });
  holder.launch(held, task('large', held, 'cpus:3;mem:64'));
  world.advance(40_000);
  assert.equal(world.state.optimistic.offers.size, 1);

  agent.update(holder.id, agent.status('large', 'TASK_FINISHED'));
  world.advance(2000);
  assert.deepEqual([holder.take('RESCIND'), cpusOf(holder.offers())], [[], 4]);
});

test('a new limit rescinds the optimistic offers above it at once', () => {
  const world = new RespondingWorld();
  world.agent();
  const holder = world.framework({ role: 'team' });
  world.advance(20_500);

  world.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'team', limits: { cpus: 1 } }] });
  assert.equal(holder.take('RESCIND').length, 1);
});

test('the optimistic offers of a framework at its limit cause few cycles', () => {
  const world = new RespondingWorld();
  for (let i = 0; i < 4; i++) world.agent();
  world.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'team', limits: { cpus: 8 } }] });
  const holder = world.framework({ role: 'team' });
  const idle = world.responder(world.framework());
  idle.respond = (offers) => decline(idle.peer, offers, 600);
  world.play(40_000);
  assert.ok(world.state.frameworks.get(holder.id).optimisticOffers.size > 0);

  const cycles = () => world.state.allocator.metrics()['allocator/mesos/allocation_runs'];
  const before = cycles();
  world.play(5000);
  assert.ok(cycles() - before <= 30, `${cycles() - before} cycles`);
});

test('a framework that has launched, and always needs 25 s for a response, keeps its share for that long', () => {
  const { world, free, gatherer } = fullCluster();
  const slow = world.responder(gatherer, 25_000);
  slow.respond = (offers) => offers.forEach((offer) => gatherer.launch(offer, task(offer.id, offer)));
  free(0, 30_000);

  for (const at of [1, 2, 3]) free(at, 0);
  world.play(30_000);
  assert.equal(world.state.frameworks.get(gatherer.id).tasks.size, 4);
});

test('a framework whose first launch came too late gets the time for its next one', () => {
  const world = new RespondingWorld();
  const agent = world.agent(AGENT);
  const slow = world.responder(world.framework({ name: 'slow' }), 15_000);
  slow.respond = ([offer]) => slow.peer.launch(offer, task(offer.id, offer));
  world.play(1000);

  const quick = world.responder(world.framework({ name: 'quick' }));
  quick.respond = ([offer]) => quick.peer.launch(offer, task(offer.id, offer, AGENT));
  world.play(25_000);
  assert.equal(launched(agent).length, 1);
  assert.deepEqual(ends(slow.peer), ['TASK_LOST REASON_INVALID_OFFERS']);

  world.agent(AGENT);
  world.play(20_000);
  assert.equal(world.state.frameworks.get(slow.peer.id).tasks.size, 1);
});

for (const [kind, delayMs, tasks] of [
  ['slow', 40_000, [1, 1]],
  ['idle', 1_000_000, [0, 2]],
] as const) {
  test(`a later attempt at gathering lasts until it shows that a silent framework is ${kind}`, () => {
    const world = new RespondingWorld();
    world.agent(AGENT);
    const [silent, quick] = [delayMs, 1].map((ms) => {
      const one = world.responder(world.framework(), ms);
      one.respond = ([offer]) => {
        const isRescinded = one.peer.take('RESCIND').some(({ offerId }) => offerId === offer.id);
        if (!isRescinded) one.peer.launch(offer, task(offer.id, offer, AGENT));
      };
      world.play(1000);
      return world.state.frameworks.get(one.peer.id);
    });
    world.play(80_000);

    world.agent(AGENT);
    world.play(65_000);
    assert.deepEqual([silent.tasks.size, quick.tasks.size], tasks);
  });
}

test('a framework that has revived waits for one new holder, not for each in turn', () => {
  const world = new RespondingWorld();
  world.agent();
  const worker = world.framework();
  world.settle();
  decline(worker.send({ type: 'SUPPRESS' }), worker.offers(), 0);

  for (let n = 0; n < 5; n++) world.framework();
  world.advance(2000);
  worker.send({ type: 'REVIVE' });
  world.advance(8100);
  assert.equal(worker.offers().length, 1);
});
