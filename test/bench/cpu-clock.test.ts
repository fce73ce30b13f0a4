/** Times on a system that counts CPU time in ticks of 10 ms, as gVisor does. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cpuTickMs } from '../../bench/harness/cpu-clock.js';
import { Run } from '../../bench/harness/run.js';

const TICK_MS = 10;

test('a step that is shorter than a tick of the CPU clock gets its wall time', (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  t.mock.method(process, 'cpuUsage', () => ({ user: 1000 * TICK_MS * Math.floor(++nowMs / TICK_MS), system: 0 }));
  assert.equal(cpuTickMs(), TICK_MS);

  const run = new Run({ timeMs: 1, iterations: 1 });
  run.once('step', () => (nowMs += 2));
  assert.equal(run.lastSample('step'), 2);
});

test('a CPU time of less than a tick counts as one, with a warning', () => {
  const run = new Run({ timeMs: 1, iterations: 1 });
  run.addCpuSample('short', 0, TICK_MS, 5);
  run.addCpuSample('long', 500, TICK_MS, 5);

  assert.deepEqual([run.lastSample('short'), run.lastSample('long')], [2, 100]);
  assert.match(run.warnings.join('\n'), /^short: the CPU clock is too coarse[^\n]*$/);
});
