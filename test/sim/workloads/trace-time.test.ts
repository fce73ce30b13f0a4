/** Dates and durations in the notations of databases, spreadsheets and batch systems. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readDate, readDuration } from '../../../src/sim/workloads/model/trace-time.js';
import fc from '../../property.js';

test('a date is read in each notation', async () => {
  const texts = [
    '2026-03-14 15:09:00',
    '2026-03-14T15:09',
    '2026-03-14T15:09:00.000Z',
    '2026-03-14 16:09:00+01',
    '2026-03-14T09:39:00-05:30',
    '2026-03-14 15:09:00 UTC',
    '2026-03-14 17:09:00 +0200',
    '2026/3/14 15:09:00',
    '14.03.2026 15:09',
    '14/03/26 15:09',
    '3/14/2026 3:09:00 PM',
    '14-Mar-2026 15:09:00',
    'March 14, 2026, 3:09 pm',
    'Sat Mar 14 15:09:00 2026',
    'Sat, 14 Mar 2026 15:09:00 GMT',
  ];
  for (const text of texts) assert.equal(readDate(text, {}), Date.UTC(2026, 2, 14, 15, 9), text);
  for (const text of [
    '',
    '12',
    '10:00',
    '2026-13-01',
    '2026-04-31',
    '2026-03-14 25:00',
    '2026-03-14 15:09 CET',
    '1 Foo 2026',
  ]) {
    assert.equal(readDate(text, {}), 'none', text);
  }
  await fc.assert(fc.property(fc.nat(4e12), (ms) => readDate(new Date(ms).toISOString(), {}) === ms));
});

test('the order of day and month comes from an earlier date or an option, and is never guessed', () => {
  const style = {};
  assert.equal(readDate('03/04/2026', style), 'ambiguous');
  readDate('02/28/2026', style);
  assert.equal(readDate('03/04/2026', style), Date.UTC(2026, 2, 4));
  assert.equal(readDate('28/02/2026', style), 'none');
  assert.equal(readDate('03/04/2026', { dates: 'dmy' }), Date.UTC(2026, 3, 3));
});

test('a duration has colons or units', () => {
  for (const text of ['1-02:30:00', '26:30:00', '1 day 02:30:00', '1590:00', '26h30m', '26.5 hours']) {
    assert.equal(readDuration(text), 26.5 * 3_600_000, text);
  }
  assert.equal(readDuration('long'), null);
});
