/** Which changes of the system clock restart a master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { watchForRestart } from '../../src/daemon/master-restarts.js';

const DAY_MS = 86_400_000;

const CASES = [
  { name: 'a step forward', stepMs: DAY_MS, expected: ['restart'] },
  { name: 'a step back', stepMs: -DAY_MS, expected: ['restart'] },
  { name: 'a small step', stepMs: 30_000, expected: [] },
  { name: 'a step that is taken back', stepMs: DAY_MS, seconds: 2, expected: [] },
  { name: 'a late step of a leader', stepMs: DAY_MS, uptimeMs: DAY_MS, expected: ['warn'] },
  { name: 'a late step of a standby', stepMs: DAY_MS, uptimeMs: DAY_MS, isLeading: false, expected: ['restart'] },
];

for (const { name, stepMs, seconds = 10, uptimeMs = 0, isLeading = true, expected } of CASES) {
  test(`${name}: ${expected[0] ?? 'nothing'}`, (t) => {
    const interval = t.mock.method(globalThis, 'setInterval');
    const clear = t.mock.method(globalThis, 'clearInterval');
    const seen: string[] = [];
    let nowMs = 0;
    let offsetMs = 0;
    const watch = watchForRestart({
      nowMs: () => nowMs,
      timeOfDayMs: () => nowMs + offsetMs,
      isLeading: () => isLeading,
      isHandoverDue: () => false,
      restart: () => seen.push('restart'),
      log: (level) => seen.push(level),
    });

    const [check] = interval.mock.calls[0]!.arguments;
    nowMs = uptimeMs;
    for (let second = 0; second < 20 && clear.mock.callCount() === 0; second++) {
      offsetMs = second < seconds ? stepMs : 0;
      check();
    }
    watch.stop();
    assert.deepEqual(seen, expected);
  });
}
