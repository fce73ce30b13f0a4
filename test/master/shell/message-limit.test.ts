/** Rate limits of frameworks: delay, order, capacity. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequestLimit } from '../../../src/base/request-limit.js';
import { RATE_LIMITS } from '../../../src/daemon/settings/rate-types.js';
import { MessageLimit } from '../../../src/master/shell/message-limit.js';

const LIMITS = RATE_LIMITS.read(
  '{"limits": [{"principal": "slow", "qps": 1, "capacity": 2}, {"principal": "free"}], "aggregate_default_qps": 1}',
  '--rate-limits',
);

test('[B56] messages beyond the rate wait in order, and are dropped beyond the capacity', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let nowMs = 1000;
  const pass = (ms: number): void => {
    nowMs += ms;
    t.mock.timers.tick(ms);
  };
  const limit = new MessageLimit(LIMITS, () => nowMs);
  const seen: string[] = [];
  const send = (principal: string, text: string): number | null => limit.enter(1, principal, () => seen.push(text));
  assert.deepEqual(
    ['a', 'b', 'c', 'd'].map((text) => send('slow', text)),
    [null, null, null, 2],
  );
  limit.after(1, () => seen.push('closed'));
  limit.after(2, () => seen.push('another connection'));
  assert.deepEqual(seen, ['a', 'another connection']);
  for (const text of ['e', 'f']) assert.equal(send('free', text), null);
  pass(1000);
  assert.deepEqual(seen.slice(2), ['e', 'f', 'b']);
  pass(1000);
  pass(1000);
  assert.deepEqual(seen.slice(5), ['c', 'closed']);
  assert.deepEqual(limit.counters, { delayed: 2, dropped: 1 });
});

test('[B56] principals without a limit of their own share the default', () => {
  const limit = new RequestLimit(LIMITS);
  assert.equal(limit.take(1000, 'one'), 0);
  assert.equal(limit.take(1000, 'two'), 1000);
  assert.deepEqual(
    [1, 2, 3].map(() => limit.take(1000, 'free')),
    [0, 0, 0],
  );
  assert.equal(limit.take(2000, 'two'), 0);
});

test('[B56] rate limits are rejected with the faulty field', () => {
  const read = (value: unknown): unknown => RATE_LIMITS.read(value, '--rate-limits');
  assert.throws(() => read('{"limits": [{"principal": "a", "qps": 0}]}'), /limits\[0\]\.qps.*out of range/);
  assert.throws(() => read('{"limit": []}'), /unknown field.*limits, aggregate_default_qps/);
  assert.throws(() => read('{"limits": [{"qps": 1}]}'), /limits\[0\]\.principal/);
  assert.deepEqual(read(RATE_LIMITS.print(LIMITS)), LIMITS);
});
