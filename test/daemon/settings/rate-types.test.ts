/** Parsing and printing of percentages and rates in settings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RATE, RATE_LIMITS, SHARE } from '../../../src/daemon/settings/rate-types.js';
import { reads, refuses } from './refuses.js';

test('parses shares as percentages or numbers', () => {
  reads(SHARE, [
    ['50%', 0.5],
    ['100%', 1],
    ['0%', 0],
    ['12.5%', 0.125],
    ['0.5', 0.5],
    [1, 1],
  ]);
  for (const text of ['half', '101%', '-1%', '1.5', '50 per cent']) refuses(SHARE, text, /not a percentage/);
  assert.deepEqual([SHARE.print(1), SHARE.print(0.125)], ['100%', '12.5%']);
});

test('parses rates as a number of agents per time', () => {
  reads(RATE, [
    ['1/10mins', { count: 1, perMs: 600_000 }],
    [' 20 / 1hrs ', { count: 20, perMs: 3_600_000 }],
  ]);
  for (const text of ['1', '/10mins', '0/10mins', 'a/10mins', '1.5/10mins']) refuses(RATE, text, /count\/duration/);
  refuses(RATE, '1/soon', /./);
  assert.deepEqual(RATE.read(RATE.print({ count: 1, perMs: 600_000 }), 'x'), { count: 1, perMs: 600_000 });
});

test('null in rate limits is an unset value, as in Mesos', () => {
  const limits = RATE_LIMITS.read('{"limits": [{"principal": "jobs", "qps": null}]}', '--rate-limits');
  assert.deepEqual(limits.principals.get('jobs'), { qps: undefined, capacity: undefined });
});
