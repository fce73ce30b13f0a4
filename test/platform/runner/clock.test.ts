/** The real clock: time of day, wake-ups and their cancellation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRealClock } from '../../../src/platform/runner/clock.js';

test('the clock shows the time of day in whole milliseconds and never wakes early', async () => {
  const clock = createRealClock();
  const atMs = clock.nowMs() + 20;
  assert.ok(Number.isInteger(atMs));
  assert.ok(Math.abs(clock.nowMs() - Date.now()) < 60_000);
  await new Promise<void>((resolve) => {
    clock.wakeAt(atMs, resolve);
  });
  assert.ok(clock.nowMs() >= atMs);
});

test('cancelled wake-ups do not fire; delays beyond the limit of timers work', async () => {
  const clock = createRealClock();
  const seen: string[] = [];
  const cancels = [5, 2 ** 40].map((ms) => clock.wakeAt(clock.nowMs() + ms, () => void seen.push('woken')));
  for (const cancel of cancels) cancel();
  await new Promise<void>((resolve) => {
    clock.wakeAt(clock.nowMs() + 30, resolve);
  });
  assert.deepEqual(seen, []);
});
