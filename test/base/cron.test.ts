/** Schedules: their syntax, and their times around changes of clocks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Cron, parseCron, timesAfter } from '../../src/base/cron.js';
import { MeteError } from '../../src/base/errors.js';
import { createRandom } from '../../src/base/random.js';
import { timeZones } from '../../src/platform/runner/time-zones.js';
import { refuses } from '../resources/refuses.js';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

/** The next times in UTC, as `2026-03-29T01:00`. */
function next(text: string, zone: string, after: string, count: number): string[] {
  const times = timesAfter(parseCron(text), timeZones(zone)!, Date.parse(`${after}Z`));
  return Array.from({ length: count }, () => new Date(times.next().value).toISOString().slice(0, 16));
}

test('reads lists, ranges, steps, names and macros', () => {
  const from = '2026-01-01T00:00';
  assert.deepEqual(
    next('10-50/20 3 * * *', 'UTC', from, 3).map((time) => time.slice(11)),
    ['03:10', '03:30', '03:50'],
  );
  assert.deepEqual(next('0 0 * FEB sat-sun', 'UTC', from, 2), ['2026-02-01T00:00', '2026-02-07T00:00']);
  for (const weekend of ['6-0', 'sat-0', '6-7']) {
    assert.deepEqual(parseCron(`0 3 * * ${weekend}`).weekdays, new Set([6, 0]));
  }
  assert.deepEqual(parseCron('0 3 * * 0-0').weekdays, new Set([0]));
  assert.throws(() => parseCron('0 3 * 2-sun *'), /there is no month sun/);
  assert.deepEqual(next('0 0 * * 7', 'UTC', from, 1), next('@weekly', 'UTC', from, 1));
  assert.deepEqual(next('0 0 29 2 *', 'UTC', '2096-03-01T00:00', 1), ['2104-02-29T00:00']);
  assert.deepEqual(next('0 0 3 * mon', 'UTC', from, 2), ['2026-01-03T00:00', '2026-01-05T00:00'], 'either day');
  assert.deepEqual(next('@daily', 'Asia/Kathmandu', from, 1), ['2026-01-01T18:15']);
});

test('a fixed time runs once when clocks change, and a wildcard keeps its rhythm', () => {
  const [spring, autumn] = ['2026-03-28T23:45', '2026-10-24T23:45'];
  assert.deepEqual(next('30 2 * * *', 'Europe/Berlin', spring, 2), ['2026-03-29T01:00', '2026-03-30T00:30']);
  assert.deepEqual(next('30 2 * * *', 'Europe/Berlin', autumn, 2), ['2026-10-25T00:30', '2026-10-26T01:30']);
  assert.deepEqual(next('30 2 * * *', 'Europe/Berlin', '2026-10-25T01:10', 1), ['2026-10-26T01:30']);
  for (const from of [spring, autumn]) {
    const times = next('30 * * * *', 'Europe/Berlin', from, 3).map((time) => time.slice(11));
    assert.deepEqual(times, ['00:30', '01:30', '02:30']);
  }
});

test('errors name the part of a schedule and a fix', () => {
  for (const [text, wanted] of [
    ['0 2 * *', 'it does not have 5 fields'],
    ['0 0 2 * * *', 'it does not have 5 fields'],
    ['0 24 * * *', 'there is no hour 24; use 0 to 23'],
    ['0 0 * * monday', 'or mon'],
    ['0 22-2 * * *', 'write two ranges: 22-23,0-2'],
    ['*/90 * * * *', 'the step of */90'],
    ['0 0 31 4,6 *', 'none of its months has a day 31'],
    ['0 0 ? * *', "'?' is not a day"],
    ['@reboot', '@hourly'],
  ] as const)
    refuses('INVALID_ARGUMENT', () => parseCron(text), wanted);
  assert.equal(timeZones('Europe/Bonn'), null);
});

function matches({ minutesOfDay, days, months, weekdays, isEitherDay }: Cron, localMs: number): boolean {
  const date = new Date(localMs);
  const [isDay, isWeekday] = [days.has(date.getUTCDate()), weekdays.has(date.getUTCDay())];
  const isDate = months.has(date.getUTCMonth() + 1) && (isEitherDay ? isDay || isWeekday : isDay && isWeekday);
  return isDate && minutesOfDay.includes(date.getUTCHours() * 60 + date.getUTCMinutes());
}

/** Changes by an hour, by half an hour, at midnight, back over midnight, and by a whole day. */
const CHANGES = [
  ['Europe/Berlin', '2026-03-29'],
  ['America/New_York', '2026-11-01'],
  ['Australia/Lord_Howe', '2026-04-05'],
  ['Australia/Lord_Howe', '2026-10-04'],
  ['America/Sao_Paulo', '2017-10-15'],
  ['America/Sao_Paulo', '2018-02-18'],
  ['America/St_Johns', '2010-11-07'],
  ['Pacific/Apia', '2011-12-30'],
] as const;

test('random schedules are due when a daemon that looks at the clock every minute would run them', () => {
  const random = createRandom(1);
  for (const [name, date] of CHANGES) {
    const [zone, fromMs] = [timeZones(name)!, Date.parse(date) - DAY_MS];
    const moments = Array.from({ length: 3 * 1440 }, (_unused, i) => fromMs + i * MINUTE_MS);
    const locals = moments.map((atMs) => atMs + zone(atMs));
    for (let round = 0; round < 25; round++) {
      const text = [
        random.pick(['*', '*/20', '0', '0,30', '15-45/15', '59']),
        random.pick(['*', '*/2', '0', '1', '2', '23', '0-3', '0,23']),
        random.pick(['*', '*', '*/2', '1-20']),
        '*',
        random.pick(['*', '*', 'sun', '1-6']),
      ].join(' ');
      const cron = parseCron(text);
      let seenMs = locals[0]!;
      const wanted = moments.slice(1).filter((_atMs, i) => {
        if (!cron.isFixedTime) return matches(cron, locals[i + 1]!);
        let isDue = false;
        while (seenMs < locals[i + 1]!) isDue = matches(cron, (seenMs += MINUTE_MS)) || isDue;
        return isDue;
      });
      const times = timesAfter(cron, zone, fromMs);
      assert.deepEqual(
        wanted.map(() => times.next().value),
        wanted,
        `${text} in ${name}`,
      );
      assert.ok(times.next().value > moments.at(-1)!, `${text} in ${name}`);
    }
  }
});

test('a random text is rejected with an error, or has a next time', () => {
  const random = createRandom(2);
  const pieces = ['*', '*', '*', '0', '1', '2', '7', '29', '31', '60', '-', '/', ',', 'sun', 'feb', '', '1e1', 'é'];
  const field = (): string => Array.from({ length: random.pick([1, 1, 1, 3]) }, () => random.pick(pieces)).join('');
  let valid = 0;
  for (let round = 0; round < 20_000; round++) {
    try {
      const cron = parseCron(Array.from({ length: 5 }, field).join(' '));
      assert.ok(timesAfter(cron, () => 0, 1.7e12).next().value > 1.7e12);
      valid++;
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
    }
  }
  assert.ok(valid > 50, `only ${valid} were valid`);
});
