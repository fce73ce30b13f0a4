/** Declined agents move on at once to frameworks that want them, and only then. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printWhy } from '../../../src/master/core/views/index.js';
import fc from '../../property.js';
import { type FrameworkPeer, task } from '../harness.js';
import { decline, type Responder, RespondingWorld } from './responders.js';

interface Idle {
  readonly refuseSeconds: number;
  readonly delayMs: number;
  /** It declines with an ACCEPT without operations. */
  readonly accepts?: boolean;
}

const ten = (refuseSeconds: number): Idle[] => Array<Idle>(10).fill({ refuseSeconds, delayMs: 1 });

/** One agent, on which `busy` runs a task. It has just declined the rest, without a filter. */
function setUp(idle: readonly Idle[]) {
  const world = new RespondingWorld();
  world.agent();
  const peer = world.framework({ name: 'busy', capabilities: [{ type: 'DEMAND' }] });
  world.settle();
  const [first] = peer.offers();
  peer.launch(first, task('first', first));
  world.advance(7000);

  const sleepers = idle.map(({ refuseSeconds, delayMs, accepts }, i): Responder => {
    const one = world.responder(world.framework({ name: `sleeper${i}` }), delayMs);
    one.respond = (offers) => {
      if (accepts === true) one.peer.accept(offers, [], refuseSeconds);
      else decline(one.peer, offers, refuseSeconds);
    };
    return one;
  });
  world.settle();
  decline(peer, peer.offers(), 0);
  return { world, sleepers, busy: world.responder(peer) };
}

function demand(peer: FrameworkPeer, cpus: number): void {
  peer.send({ type: 'REVIVE', demand: { '*': [{ resources: { cpus }, count: 1 }] } });
}

for (const refuseSeconds of [5, 0]) {
  test(`ten frameworks that decline for ${refuseSeconds} s delay a busy one only by their responses`, () => {
    const { world, busy } = setUp(ten(refuseSeconds));
    const batchMs = world.nowMs + 1000;
    world.play(2000);
    assert.deepEqual(busy.times, [batchMs + 10]);
  });
}

test('a waiting demand gets a declined agent that it fits', () => {
  const { world, busy } = setUp(ten(5));
  const startMs = world.nowMs;
  demand(busy.peer, 3);
  world.play(100);
  assert.deepEqual(busy.times, [startMs + 10]);
});

test('frameworks that decline without a filter get the agent once in each interval', () => {
  const { world, busy, sleepers } = setUp(ten(0));
  busy.respond = (offers) => decline(busy.peer, offers, 0);
  world.play(4500);

  for (const { times } of [busy, ...sleepers]) {
    const gaps = times.slice(1).map((atMs, i) => atMs - times[i]);
    assert.deepEqual(gaps, [1000, 1000, 1000]);
  }
});

const NO_WISHES: Record<string, (world: RespondingWorld, busy: Responder) => unknown> = {
  'has suppressed offers': (_world, { peer }) => peer.send({ type: 'SUPPRESS' }),
  'has left': (_world, { peer }) => peer.close(),
  'waits for more than is free': (_world, { peer }) => demand(peer, 4),
  'has only declined for a minute': (world, busy) => {
    busy.respond = (offers) => decline(busy.peer, offers);
    world.play(65_000);
  },
  'has a filter for the agent': (world, busy) => {
    busy.respond = (offers) => decline(busy.peer, offers, 3600);
    world.play(8000);
  },
};

for (const [name, begin] of Object.entries(NO_WISHES)) {
  test(`an agent is offered once in an interval if the only framework with tasks ${name}`, () => {
    const { world, busy, sleepers } = setUp(ten(5));
    const offers = (): number => [busy, ...sleepers].flatMap(({ times }) => times).length;
    begin(world, busy);
    world.play(500);

    const before = offers();
    world.play(10_000);
    assert.equal(offers() - before, 10);
  });
}

for (const refuseSeconds of [5, 0]) {
  test(`a framework that has long been idle gets its turns beside ten that decline for ${refuseSeconds} s`, () => {
    const { world, busy, sleepers } = setUp(ten(refuseSeconds));
    busy.respond = (offers) => decline(busy.peer, offers);
    world.play(65_500);

    for (let period = 0; period < 3; period++) {
      const startMs = world.nowMs;
      world.play(22_000);

      const offers = [busy, ...sleepers].map(({ times }) => times.filter((atMs) => atMs >= startMs));
      assert.ok(offers[0].length > 0);
      assert.ok(offers.flat().length <= 22);
    }
  });
}

test('any idle frameworks let a busy one have the agent, and get it about once in an interval at most', async () => {
  const anyIdle = fc.record({
    refuseSeconds: fc.constantFrom(0, 0.1, 1, 5),
    delayMs: fc.constantFrom(1, 7, 130, 450),
    accepts: fc.boolean(),
  });

  await fc.assert(
    fc.property(fc.array(anyIdle, { minLength: 1, maxLength: 30, size: 'max' }), (idle) => {
      const { world, busy, sleepers } = setUp(idle);
      const startMs = world.nowMs;
      const responsesMs = idle.reduce((sum, { delayMs }) => sum + delayMs, 0);
      world.play(2000 + 4 * responsesMs);

      assert.equal(busy.times.length, 1);
      for (const { times } of sleepers) assert.ok(times.length <= Math.ceil((busy.times[0] - startMs) / 1000));
    }),
    { numRuns: 30 },
  );
});

test('why names the frameworks that decline, and gives no estimate if each costs an interval', () => {
  const { world, busy } = setUp(ten(5));
  busy.respond = (offers) => decline(busy.peer, offers);
  world.play(80_500);

  // Its own filter of 5 s must have ended.
  world.play(Math.max(0, busy.times.at(-1) + 6500 - world.nowMs));

  const explain = (visibility) => {
    const context = { state: world.state, nowMs: world.nowMs, visibility };
    return JSON.parse([...printWhy({ framework: 'busy', task: null, role: null }, context)].join(''));
  };
  const { summary, forecast } = explain(null);
  assert.match(summary, /go first to frameworks that decline them: sleeper0, sleeper1, sleeper2 and 7 more\.$/);
  assert.match(forecast.text, /^no estimate: each decline/);

  const hidden = explain({ framework: ({ info }) => info.name === 'busy', role: () => true });
  assert.match(hidden.summary, /decline them: 10 other frameworks\.$/);
});
