/** When a master is busy, and how long it sleeps between turns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCounters } from '../../../src/master/core/counters.js';
import { BUSY_ENDS_PER_SECOND, Pacer, PERIOD_MS, WINDOW_MS } from '../../../src/master/shell/pacer.js';
import fc from '../../property.js';
import { launched } from '../agent-fixtures.js';
import { World } from '../harness.js';

const BUSY_ENDS = (BUSY_ENDS_PER_SECOND * WINDOW_MS) / 1000;

function afterWindow({ long = 0, short = 0, messages = 0, ms = WINDOW_MS }): Pacer {
  const counters = createCounters();
  const pacer = new Pacer(counters);
  pacer.measure(0);
  counters.longTasks += long;
  counters.shortTasks += short;
  counters.plain.messages_framework_to_executor += messages;
  counters.plain.messages_executor_to_framework += messages;
  pacer.measure(ms);
  return pacer;
}

test('a master is busy if long tasks end at a high rate, and outnumber short ones and framework messages', () => {
  assert.equal(afterWindow({ long: BUSY_ENDS }).isBusy, true);
  assert.equal(afterWindow({ long: BUSY_ENDS - 1 }).isBusy, false);
  assert.equal(afterWindow({ long: BUSY_ENDS, ms: 2 * WINDOW_MS }).isBusy, false);
  assert.equal(afterWindow({ long: BUSY_ENDS, short: BUSY_ENDS - 1 }).isBusy, true);
  assert.equal(afterWindow({ long: BUSY_ENDS, short: BUSY_ENDS }).isBusy, false);
  assert.equal(afterWindow({ long: BUSY_ENDS, messages: BUSY_ENDS / 2 }).isBusy, false);
});

test('a busy master sleeps for the part of each period in which it did not work', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(2 * PERIOD_MS)), (turnsMs) => {
      const pacer = afterWindow({ long: BUSY_ENDS });
      let nowMs = WINDOW_MS;
      assert.equal(pacer.takeSleepMs(nowMs), 0);
      for (const turnMs of turnsMs) {
        nowMs += turnMs;
        const sleepMs = pacer.takeSleepMs(nowMs);
        assert.equal(sleepMs, Math.max(0, PERIOD_MS - turnMs));
        nowMs += sleepMs;
      }
    }),
  );
});

test('ended tasks are counted as long from half a second on', () => {
  const world = new World();
  const framework = world.framework();
  const agent = world.agent();
  launched(world, framework, agent, 'a', 'b', 'c');
  for (const [id, ms] of [
    ['a', 499],
    ['b', 1],
    ['c', 1],
  ] as const) {
    world.advance(ms);
    agent.update(framework.id, agent.status(id, 'TASK_FINISHED'));
  }
  assert.deepEqual([world.state.counters.shortTasks, world.state.counters.longTasks], [1, 2]);
});
