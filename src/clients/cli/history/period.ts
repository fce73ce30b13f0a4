/** `--since` and `--until` of `mete history`: dates, durations, and the names of days and months, in local time. */
import { parseDuration } from '../../../base/duration.js';
import { rejectValue } from '../../../platform/settings/setting.js';
import { parseTime } from '../moment.js';
import { clockText } from '../object-text.js';

const DAYS = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];
const MONTHS = [
  'january',
  'february',
  'march',
  'april',
  'may',
  'june',
  'july',
  'august',
  'september',
  'october',
  'november',
  'december',
];

const HINT = "write monday, yesterday, march, 2026-03, '2026-03-01 22:00', or 7d";

/** The beginning of the latest day or month of this name, or with `next` 1 of the one after; NaN for other words. */
function namedTime(word: string, nowMs: number, next: 0 | 1): number {
  const now = new Date(nowMs);
  const year = now.getFullYear();
  const month = now.getMonth();
  const date = now.getDate();
  const indexIn = (names: readonly string[]): number =>
    names.findIndex((name) => word.length >= 3 && name.startsWith(word));
  if (word === 'now') return nowMs;
  if (word === 'today') return new Date(year, month, date).getTime();
  if (word === 'yesterday') return new Date(year, month, date - 1).getTime();
  const namedDay = indexIn(DAYS);
  const namedMonth = indexIn(MONTHS);
  if (namedDay >= 0) return new Date(year, month, date - ((now.getDay() - namedDay + 7) % 7) + 7 * next).getTime();
  return namedMonth < 0 ? NaN : new Date(year - (namedMonth > month ? 1 : 0) + next, namedMonth).getTime();
}

/** Dates begin with their year: 03/04/2026 is ambiguous, and `Date.parse` takes March 5 for the year 2001. */
function readTime(text: string, flag: string, nowMs: number, next: 0 | 1): number {
  const given = text.trim();
  const duration = parseDuration(given.replace(/\s+ago$/i, ''));
  if (duration !== null) return Math.max(0, nowMs - duration);
  const date = /^\d{4}-\d{2}$/.test(given) ? `${given}-01` : given;
  const atMs = /^\d{4}-\d/.test(date) ? parseTime(date) : namedTime(given.toLowerCase(), nowMs, next);
  return Number.isNaN(atMs) ? rejectValue(flag, text, 'it is neither a time nor a duration', HINT) : Math.max(0, atMs);
}

export interface PeriodFlags {
  readonly since?: string;
  readonly until?: string;
}

/** Times in milliseconds. `--since monday --until friday` is this week's, also on Wednesday. Throws MeteError. */
export function readPeriod({ since, until }: PeriodFlags, nowMs: number): { sinceMs: number; untilMs: number } {
  const sinceMs = since === undefined ? 0 : readTime(since, '--since', nowMs, 0);
  if (sinceMs > nowMs) rejectValue('--since', since, 'it is in the future', 'give an earlier time');
  if (until === undefined) return { sinceMs, untilMs: Infinity };
  const untilMs = ([0, 1] as const).map((next) => readTime(until, '--until', nowMs, next)).find((at) => at > sinceMs);
  if (untilMs !== undefined) return { sinceMs, untilMs };
  const reason = `it is not after the beginning, ${clockText(sinceMs / 1000)}`;
  return rejectValue('--until', until, reason, 'give a later time; a day or month means its beginning');
}
