/** Parses dates and durations as databases, spreadsheets and batch systems print them. */
import { parseDuration } from '../../../base/duration.js';

/** The order of day and month in dates such as 03/04/2026. `serial`: numbers are days, as in spreadsheets. */
export type DateOrder = 'dmy' | 'mdy' | 'serial';

/** The date format of a file. */
export interface DateStyle {
  /** Absent until a date or an option determines it. */
  dates?: DateOrder | undefined;
  /** Whether all plain numbers that were read as seconds so far could be serial dates; absent before the first. */
  mayBeSerial?: boolean;
}

/** Why a text is not a date. */
export type DateError = 'none' | 'ambiguous';

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const MONTH_DAYS = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

const CLOCK =
  /(?:^|[T ])(\d\d?):(\d\d)(?::(\d\d(?:[.,]\d+)?))?(?: ?([ap]m))?(?: ?(?:Z|UTC|GMT))?(?: ?([+-])(\d\d):?(\d\d)?)?(?= |$)/i;
const WEEKDAY = /^(mon|tue|wed|thu|fri|sat|sun)[a-z]*,? /i;
const YEAR_FIRST = /^(\d{4})([-/.])(\d\d?)\2(\d\d?)$/;
const YEAR_LAST = /^(\d\d?)([-/.])(\d\d?)\2(\d{4}|\d\d)$/;
const DAY_NAME_YEAR = /^(\d\d?)[ -]([a-z]{3,9})[ -](\d{4})$/i;
const NAME_DAY_YEAR = /^([a-z]{3,9}) (\d\d?),? (\d{4})$/i;

type Day = readonly [year: number, month: number, day: number];

function dayOf(text: string, style: DateStyle): Day | DateError {
  const monthOf = (name: string): number => MONTHS.indexOf(name.slice(0, 3).toLowerCase()) + 1;
  const iso = YEAR_FIRST.exec(text);
  if (iso !== null) return [Number(iso[1]), Number(iso[3]), Number(iso[4])];

  const named = DAY_NAME_YEAR.exec(text);
  if (named !== null) return [Number(named[3]), monthOf(named[2]!), Number(named[1])];

  const american = NAME_DAY_YEAR.exec(text);
  if (american !== null) return [Number(american[3]), monthOf(american[1]!), Number(american[2])];

  const [, a, separator, b, digits = ''] = YEAR_LAST.exec(text) ?? [];
  if (a === undefined) return 'none';

  const [first, second] = [Number(a), Number(b)];
  const year = Number(digits) + (digits.length === 2 ? 2000 : 0);
  if (first > 12 || separator === '.') style.dates ??= 'dmy';
  if (second > 12) style.dates ??= 'mdy';
  if (style.dates === undefined && first !== second) return 'ambiguous';
  return style.dates === 'mdy' ? [year, first, second] : [year, second, first];
}

/** Days since 1970, counted in years that begin in March. */
function daysOf([year, month, day]: Day): number {
  const years = month <= 2 ? year - 1 : year;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  return 365 * years + leapDays + Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 719_469;
}

/** Milliseconds since 1970. A date without a time zone counts as UTC. Updates the style if the date determines it. */
export function readDate(given: string, style: DateStyle): number | DateError {
  const text = given.replace(/\s+/g, ' ').replace(WEEKDAY, '');
  const [clock = '', hours = '0', minutes = '0', seconds = '0', half, sign, zoneHours = '0', zoneMinutes = '0'] =
    CLOCK.exec(text) ?? [];
  const day = dayOf(text.replace(clock, '').replace(/,$/, ''), style);
  if (typeof day === 'string') return day;

  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (half.toLowerCase() === 'pm' ? 12 : 0);
  const second = Number(seconds.replace(',', '.'));
  const isValid =
    day[2] >= 1 && day[2] <= (MONTH_DAYS[day[1] - 1] ?? 0) && hour <= 24 && Number(minutes) < 60 && second < 61;
  if (!isValid) return 'none';

  const zone = (sign === '-' ? -1 : 1) * (60 * Number(zoneHours) + Number(zoneMinutes));
  return ((daysOf(day) * 24 + hour) * 60 + Number(minutes) - zone) * 60_000 + Math.round(second * 1000);
}

/** The serial dates of 1970, 1990 and 2060: spreadsheets count days since 30 December 1899. */
const SERIAL = { epoch: 25_569, earliest: 32_874, latest: 58_441 };

export function couldBeSerial(number: number): boolean {
  return number >= SERIAL.earliest && number < SERIAL.latest;
}

/** Milliseconds since 1970. */
export function serialDateMs(days: number): number {
  return Math.round((days - SERIAL.epoch) * 86_400_000);
}

/** `[D-][HH:]MM:SS` of Slurm, or `2 days 03:00:00` of PostgreSQL and pandas. */
const CLOCK_DURATION = /^(?:(\d+)(?:-| days?,? ))?(?:(\d+):)?(\d+):(\d+(?:\.\d+)?)$/;

/** Milliseconds of a duration with colons or units; null if the text is none. */
export function readDuration(text: string): number | null {
  const parts = CLOCK_DURATION.exec(text);
  if (parts === null) return parseDuration(text);

  const [days = 0, hours = 0, minutes = 0, seconds = 0] = parts.slice(1).map((one) => Number(one ?? 0));
  return (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000;
}
