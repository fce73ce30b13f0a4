/** Times in flags: `2026-03-01 22:00` (local time), `2026-03-01T22:00Z`, or a duration from now or before now. */
import { parseDuration } from '../../base/duration.js';
import { rejectValue } from '../../platform/settings/setting.js';

/** Whether the month of a date has this day; `Date.parse` takes February 30 for March 2. */
function hasDay(text: string): boolean {
  const [, year, month, day] = /^(\d{4})-(\d{1,2})-(\d{1,2})/.exec(text) ?? [];
  const date = new Date(Date.UTC(Number(year), Number(month) - 1, Number(day)));
  return day === undefined || date.getUTCDate() === Number(day);
}

/** A date, with or without a time, in milliseconds; NaN if it is none. Without a zone it is local time. */
export function parseTime(text: string): number {
  const given = text.trim();
  // `Date.parse` takes 10 for October 2001, and 3600 for a year.
  if (!Number.isNaN(Number(given)) || !hasDay(given)) return NaN;
  // It reads a date without a time as UTC.
  return Date.parse(/^\d{4}-\d{2}-\d{2}$/.test(given) ? `${given}T00:00` : given);
}

/** Reads a time in milliseconds. `sign` -1: a duration is in the past. Throws MeteError INVALID_ARGUMENT. */
export function readMoment(text: string, flag: string, sign: 1 | -1, nowMs = Date.now()): number {
  const duration = parseDuration(text);
  if (duration !== null) return nowMs + sign * duration;
  const atMs = parseTime(text);
  if (!Number.isNaN(atMs)) return atMs;
  return rejectValue(flag, text, 'it is neither a time nor a duration', "write '2026-03-01 22:00', or 2h");
}
