/** The lint rule against computed times in Node's timers, on planted breaches. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Linter } from 'eslint';
import { noComputedTimes } from '../../scripts/lib/lint-timers.mjs';

function breachesOf(code: string): number {
  const plugins = { mete: { rules: { times: noComputedTimes } } };

  return new Linter().verify(code, { plugins, rules: { 'mete/times': 'error' } }).length;
}

const CALLS = [
  'setTimeout(act, TIME)',
  'globalThis.setTimeout(act, TIME)',
  'setInterval(act, TIME)',
  'AbortSignal.timeout(TIME)',
  'socket.setTimeout(TIME, act)',
  "import { setTimeout as nap } from 'node:timers/promises'; nap(TIME)",
];

test("the linter allows only constant and bounded times in Node's timers", () => {
  for (const call of CALLS) {
    for (const time of ['ms', 'options.limitMs / 3', 'isUp ? ms : 0']) {
      assert.equal(breachesOf(call.replace('TIME', time)), 1, `${call} with ${time}`);
    }

    for (const time of ['0', '2 * POLL_MS', 'isUp ? POLL_MS : 0', 'timerMs(ms)']) {
      assert.equal(breachesOf(call.replace('TIME', time)), 0, `${call} with ${time}`);
    }
  }
});
