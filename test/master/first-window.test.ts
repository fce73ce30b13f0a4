/** The first window after a REVIVE follows what the framework has needed, and delays no larger need. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { task } from './harness.js';
import { decline, RespondingWorld } from './responders.js';

/** A framework that launches one task on each offer, and suppresses offers `lagMs` after its last launch. */
function setUp({ agents = 12, lagMs = 0, adaptiveOffers = true } = {}) {
  const world = new RespondingWorld({ adaptiveOffers });
  const peer = world.framework().send({ type: 'SUPPRESS' });
  for (let i = 0; i < agents; i++) world.agent('cpus:64;mem:65536');

  const responder = world.responder(peer);
  let waiting = 0;
  let launched = 0;
  responder.respond = (offers) => {
    const used = offers.splice(0, waiting);
    for (const offer of used) peer.launch(offer, task(`t${launched++}`, offer));
    decline(peer, offers);
    waiting -= used.length;
    if (used.length > 0 && waiting === 0) world.later(lagMs, () => peer.send({ type: 'SUPPRESS' }));
  };

  /** Returns the time of each offer since the REVIVE. */
  const submit = (tasks: number): number[] => {
    const startMs = world.nowMs;
    waiting = tasks;
    peer.send({ type: 'REVIVE' });
    world.play(400);
    return responder.times.splice(0).map((atMs) => atMs - startMs);
  };
  return { world, responder, submit };
}

test('the first window is the largest recent need, and at most firstOffers', () => {
  const { submit } = setUp();
  const offers = [1, 1, 3, 1, 1, 1, 1, 1, 1, 1, 10, 1].map((tasks) => submit(tasks).length);
  assert.deepEqual(offers, [8, 1, 8, 3, 3, 3, 3, 3, 3, 1, 12, 8]);
});

test('the rest of a narrow window follows the response at once', () => {
  const { submit } = setUp();
  submit(1);
  assert.deepEqual(submit(3), [0, 1, 1, 1, 1, 1, 1, 1]);
});

test('a SUPPRESS that comes a little after the ACCEPT causes no further offers', () => {
  const { submit } = setUp({ lagMs: 4 });
  const offers = [1, 1, 1].map((tasks) => submit(tasks).length);
  assert.deepEqual(offers, [8, 1, 1]);
});

test('a framework that holds its offers gets the rest of its window after 20 ms', () => {
  const { responder, submit } = setUp();
  submit(1);
  responder.respond = () => undefined;
  assert.deepEqual(submit(4), [0, 20, 20, 20, 20, 20, 20, 20]);
});

test('a sudden large need is met as soon as with a full first window, however slow the responses are', () => {
  const [narrow, full] = [true, false].map((adaptiveOffers) => {
    const { responder, submit } = setUp({ agents: 45, adaptiveOffers });
    const { peer, respond } = responder;
    submit(1);

    return [1, 9, 15, 19, 20, 21, 30, 40, 55].map((delayMs) => {
      Object.assign(responder, { delayMs: 1, respond });
      submit(1);
      Object.assign(responder, { delayMs, respond: (offers) => decline(peer, offers) });
      const times = submit(45);
      peer.send({ type: 'SUPPRESS' });

      assert.equal(times.filter((ms) => ms === 0).length, adaptiveOffers ? 1 : 8);
      assert.equal(times.length, 45);
      return times.slice(8);
    });
  });
  assert.deepEqual(narrow, full);
});

test('a framework that leaves with a narrow window leaves no timer', () => {
  const { world, responder, submit } = setUp();
  const { peer } = responder;
  submit(1);
  peer.send({ type: 'REVIVE' });
  assert.ok(world.timers.has(`window/${peer.id}`));

  peer.send({ type: 'TEARDOWN' });
  assert.ok(!world.timers.has(`window/${peer.id}`));
});
