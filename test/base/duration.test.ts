/** Parsing and printing of durations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { DURATION_UNITS, parseDuration, printDuration } from '../../src/base/duration.js';

test('parses durations with the units of Mesos, Go and Kubernetes', () => {
  const spellings: readonly (readonly [texts: string, ms: number])[] = [
    ['2s|2secs|2 secs|2sec|2 seconds|2000ms|2Secs| 2s ', 2000],
    ['5m|5mins|5min|5 minutes|300s|0.5m4m30s', 300_000],
    ['1h|1hrs|1hr|1 hour|60m', 3_600_000],
    ['1.5h|1h30m|1h 30m|90mins|1.5hrs', 5_400_000],
    ['1d|1days|1day|24h', 86_400_000],
    ['1w|1weeks|7days', 604_800_000],
    ['500ms|0.5s|.5s', 500],
    ['250us|250µs|250μs|0.25ms', 0.25],
    ['5ns', 5e-6],
    ['0s|0ns', 0],
  ];
  for (const [texts, ms] of spellings) {
    for (const text of texts.split('|')) assert.equal(parseDuration(text), ms, text);
  }
});

test('rejects durations without a unit, or with an ambiguous one', () => {
  const texts = ['', ' ', '5', 's', '-5s', '+5s', 'x5s', '5s,', '5x', '5M', '1,5h', '1..5s', '5s3', '1e3s', '5 m s'];
  for (const text of texts) assert.equal(parseDuration(text), null, text);
});

test('printed durations parse to the same value; long invalid text is rejected quickly', async () => {
  await fc.assert(
    fc.property(fc.nat(2 ** 40), (ms) => {
      assert.equal(parseDuration(printDuration(ms)), ms);
    }),
    { seed: 1 },
  );
  const part = fc.tuple(fc.nat(1000), fc.constantFrom(...DURATION_UNITS.filter(([, ms]) => ms >= 1)));
  await fc.assert(
    fc.property(fc.array(part, { minLength: 1, maxLength: 4 }), (parts) => {
      const text = parts.map(([amount, [unit]]) => `${amount}${unit}`).join(' ');
      assert.equal(
        parseDuration(text),
        parts.reduce((sum, [amount, [, ms]]) => sum + amount * ms, 0),
      );
    }),
    { seed: 1 },
  );
  assert.equal(parseDuration('1'.repeat(1_000_000)), null);
});
