/** Timers that are longer than those of Node. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { MAX_TIMER_MS, timerMs } from '../../src/base/duration.js';
import { startInterval, startTimer, timeoutSignal } from '../../src/base/long-timer.js';

const DAY_MS = 24 * 3600 * 1000;

/** The times within 100 days at which a timer expires. The mock timers of Node ignore `refresh`. */
function expiriesOf(
  t: TestContext,
  ms: number,
  start: (act: () => void, ms: number) => unknown = startTimer,
): number[] {
  const expiries: number[] = [];
  const node = { nowMs: 0, dueMs: Infinity, act: (): void => undefined };
  const { mock } = t.mock.method(globalThis, 'setTimeout', (act: () => void, delayMs: number) => {
    assert.ok(delayMs <= MAX_TIMER_MS);
    const refresh = (): void => void (node.dueMs = node.nowMs + delayMs);
    node.act = act;
    refresh();
    return { refresh, unref: () => undefined };
  });
  start(() => expiries.push(node.nowMs), ms);
  mock.restore();
  while (node.dueMs <= 100 * DAY_MS) {
    Object.assign(node, { nowMs: node.dueMs, dueMs: Infinity });
    node.act();
  }
  return expiries;
}

test('short and long timers expire once, in time; an endless one never', (t) => {
  assert.deepEqual(expiriesOf(t, 10), [10]);
  assert.deepEqual(expiriesOf(t, 60 * DAY_MS), [60 * DAY_MS]);
  assert.deepEqual(expiriesOf(t, Infinity), []);
});

test('a long interval repeats in time', (t) => {
  assert.deepEqual(expiriesOf(t, 40 * DAY_MS, startInterval), [40 * DAY_MS, 80 * DAY_MS]);
});

test('a signal times out after 30 days, and after a fraction', async (t) => {
  const listen = (act: () => void, ms: number): void => timeoutSignal(ms).addEventListener('abort', act);
  assert.deepEqual(expiriesOf(t, 30 * DAY_MS, listen), [30 * DAY_MS]);

  const keepAlive = setInterval(() => undefined, 1000);
  t.after(() => clearInterval(keepAlive));
  const signal = timeoutSignal(10 / 3);
  await once(signal, 'abort');
  assert.equal(signal.reason.name, 'TimeoutError');
});

test('every time becomes one that Node accepts', () => {
  assert.deepEqual([-5, NaN, 0, 0.2, 7, Infinity].map(timerMs), [0, 0, 0, 1, 7, MAX_TIMER_MS]);
});
