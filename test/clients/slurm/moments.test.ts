/** The dates of Slurm's manual, and SLURM_TIME_FORMAT. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { printField, readMoment } from '../../../src/clients/slurm/moments.js';

const NOW = new Date(2026, 5, 15, 13, 30);

function read(text: string, isAhead: boolean): string {
  return printField(new Date(readMoment('--begin', text, NOW.getTime() / 1000, isAhead) * 1000));
}

test('a time to begin at is the next one that fits', () => {
  const expected = {
    elevenses: '2026-06-16T11:00:00',
    fika: '2026-06-15T15:00:00',
    '2:30PM': '2026-06-15T14:30:00',
    '12:05 am': '2026-06-16T00:05:00',
    'noon tomorrow': '2026-06-16T12:00:00',
    '01/02': '2027-01-02T00:00:00',
    '06/15-14:00': '2026-06-15T14:00:00',
    '070126': '2026-07-01T00:00:00',
    '2026-03-01T22:00:05': '2026-03-01T22:00:05',
    'now + 2 hours': '2026-06-15T15:30:00',
  };
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((text) => [text, read(text, true)])), expected);
  for (const text of ['', '25:00', '02/30/26', 'noon soon']) assert.throws(() => read(text, true), /invalid --begin/);
});

test('a period of the history begins today, this year, or for a later month last year', () => {
  const found = ['9:00', '01/02', '12/24'].map((text) => read(text, false));
  assert.deepEqual(found, ['2026-06-15T09:00:00', '2026-01-02T00:00:00', '2025-12-24T00:00:00']);
});

test('formats of strftime give what date prints', { skip: process.platform !== 'linux' && 'GNU date' }, () => {
  const format = '%a %A %b %B %c %d %-d %D %e %F %h %H %I %j %m %M %p %r %R %s %S %T %u %w %x %X %y %Y %z %%';
  for (const date of [NOW, new Date(2027, 0, 3, 0, 4, 9)]) {
    const words = [`--date=@${date.getTime() / 1000}`, `+${format}`];
    const printed = execFileSync('date', words, { encoding: 'utf8', env: { ...process.env, LC_ALL: 'C' } });
    assert.equal(printField(date, format), printed.trimEnd());
  }
  for (const other of ['%Q', 'short']) assert.throws(() => printField(NOW, other), /SLURM_TIME_FORMAT/);
});

test('relative times are the more exact, the nearer they are', () => {
  const found = [-9, -1, 0, 1, 2, 300].map((days) => printField(new Date(2026, 5, 15 + days, 8, 5), 'relative', NOW));
  assert.deepEqual(found, ['6 Jun 08:05', 'Ystday 08:05', '08:05:00', 'Tomorr 08:05', 'Wed 08:05', '11 Apr 2027']);
});
