/** Times in flags, as `--since` of `mete tasks` and `--start` of `mete maintenance schedule`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readMoment } from '../../../src/clients/cli/moment.js';
import { clockText } from '../../../src/clients/cli/object-text.js';

const NOW_MS = Date.parse('2026-03-01T22:00:00Z');

test('times and durations, in the future or the past', () => {
  assert.equal(readMoment('2026-03-01T22:00Z', '--start', 1, 0), NOW_MS);
  assert.equal(readMoment('2026-03-01T23:00+01:00', '--start', 1, 0), NOW_MS);
  assert.equal(readMoment('2h', '--start', 1, NOW_MS), NOW_MS + 7_200_000);
  assert.equal(readMoment('90secs', '--since', -1, NOW_MS), NOW_MS - 90_000);
});

test('a number without a unit is not a time', () => {
  for (const text of ['10', '3600', '-5', '1.5', '', 'soon']) {
    assert.throws(() => readMoment(text, '--since', -1, NOW_MS), /neither a time nor a duration/, text);
  }
});

test('a time without a zone is local time, also without hours', (t) => {
  const { TZ } = process.env;
  t.after(() => {
    if (TZ === undefined) delete process.env['TZ'];
    else process.env['TZ'] = TZ;
  });
  const clock = (zone: string, text: string): string => {
    process.env['TZ'] = zone;
    return clockText(readMoment(text, '--start', 1) / 1000);
  };
  for (const text of ['2027-01-15', '2027-01-15 00:00', '2027-01-15T00:00']) {
    assert.equal(clock('Europe/Berlin', text), '2027-01-15 00:00:00+01:00');
    assert.equal(clock('America/St_Johns', text), '2027-01-15 00:00:00-03:30');
    assert.equal(clock('UTC', text), '2027-01-15 00:00:00Z');
  }
  assert.equal(clock('Europe/Berlin', '2027-07-15'), '2027-07-15 00:00:00+02:00');
  assert.equal(clock('Europe/Berlin', '2027-01-15T00:00Z'), '2027-01-15 01:00:00+01:00');
});

test('a day that does not exist is not a time', () => {
  assert.throws(() => readMoment('2027-02-30', '--start', 1), /neither a time nor a duration/);
});
