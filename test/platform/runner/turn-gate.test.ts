/** How the turns of a master's cores share the event loop with its sockets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRandom } from '../../../src/base/random.js';
import { TurnGate } from '../../../src/platform/runner/turn-gate.js';

/** An event loop in virtual time. Like Node's, it accepts one connection in an iteration; that takes a millisecond. */
class Loop {
  timeMs = 0;
  iteration = 0;
  connections = 0;
  deferred = [];
  /** The turns that have run. */
  turns = [];
  gate = new TurnGate({ nowMs: () => this.timeMs, defer: (callback) => this.deferred.push(callback) });

  /** A core that asks for its next turn at the end of each. */
  addCore(name, turnMs, turns, clock = this.gate) {
    clock.defer(() => {
      this.turns.push({ name, turnMs, iteration: this.iteration, beginMs: this.timeMs });
      this.timeMs += turnMs;
      if (turns > 1) this.addCore(name, turnMs, turns - 1, clock);
    });
  }

  iterate() {
    assert.ok(++this.iteration < 100_000, 'the turns end');
    if (this.connections > 0) {
      this.connections--;
      this.timeMs++;
      this.gate.noteConnection();
    }

    for (const callback of this.deferred.splice(0)) callback();
  }
}

test('short turns run in the iteration in which they are due, also beside new connections', () => {
  const loop = new Loop();
  loop.addCore('master', 1, 1);
  loop.addCore('jobs', 1, 1);

  loop.connections = 5;
  loop.iterate();
  assert.equal(loop.turns.length, 2);
  assert.deepEqual(loop.deferred, []);
});

test('a hundred new connections wait for a few turns of busy cores, not for a hundred of each', () => {
  const loop = new Loop();
  loop.addCore('master', 50, Infinity);
  loop.addCore('jobs', 50, Infinity);

  loop.connections = 100;
  while (loop.connections > 0) loop.iterate();
  assert.ok(loop.turns.length <= 10, `${loop.turns.length} turns`);
});

test('every turn runs in its order, also in a flood of connections, and long turns never share an iteration', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = createRandom(seed);
    const loop = new Loop();
    const cores = random.whole(1, 8);
    for (let name = 0; name < cores; name++) loop.addCore(name, random.pick([0, 1, 7, 20, 60]), 10);

    loop.connections = random.pick([0, 1, 30, Infinity]);
    while (loop.deferred.length > 0) loop.iterate();

    assert.equal(loop.turns.length, 10 * cores, `seed ${seed}`);
    loop.turns.forEach(({ name, iteration, beginMs }, at) => {
      const before = loop.turns.slice(0, at);
      const busyMs = before.reduce((sum, turn) => sum + (turn.iteration === iteration ? turn.turnMs : 0), 0);
      const waitMs = beginMs - (at === 0 ? 0 : before.at(-1).beginMs + before.at(-1).turnMs);

      assert.equal(name, at % cores, `seed ${seed}`);
      assert.ok(busyMs < 20, `seed ${seed}: a turn follows ${busyMs} ms of others`);
      assert.ok(waitMs <= 12, `seed ${seed}: a turn waits for ${waitMs} ms`);
    });
  }
});

test("the master's core overtakes many busy cores, which keep their order and get their time", () => {
  for (let seed = 1; seed <= 100; seed++) {
    const random = createRandom(seed);
    const loop = new Loop();
    loop.addCore('master', random.pick([0, 5, 60]), 20, loop.gate.ofMaster);
    for (let name = 0; name < 50; name++) loop.addCore(name, random.whole(1, 10), 10);

    while (loop.deferred.length > 0) loop.iterate();

    const others = loop.turns.filter(({ name }) => name !== 'master');
    assert.equal(others.length, 500, `seed ${seed}`);
    others.forEach(({ name }, at) => assert.equal(name, at % 50, `seed ${seed}`));

    const own = loop.turns.filter(({ name }) => name === 'master');
    assert.equal(own.length, 20, `seed ${seed}`);
    own.slice(1).forEach(({ beginMs }, at) => {
      const waitMs = beginMs - own[at].beginMs - own[at].turnMs;
      assert.ok(waitMs >= 20 && waitMs < 30, `seed ${seed}: the master waits for ${waitMs} ms`);
    });
  }
});
