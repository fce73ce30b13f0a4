/** Points in time as Slurm reads and prints them, in local time. */
import { parseTime } from '../cli/moment.js';
import { malformed, refused } from './errors.js';
import { DAY } from './values.js';

const STANDARD = '%FT%T';

/** A field with a time, given in seconds since 1970; `absent` for null. */
export function momentOr(seconds: number | null, absent: string): Date | string {
  return seconds === null ? absent : new Date(seconds * 1000);
}

function dayNumberOf(date: Date): number {
  return Date.UTC(date.getFullYear(), date.getMonth(), date.getDate()) / 1000 / DAY;
}

function nameOf(date: Date, options: Intl.DateTimeFormatOptions): string {
  return date.toLocaleDateString('en-US', options);
}

const padded = (value: number, width = 2, filler = '0'): string => String(value).padStart(width, filler);

/** The conversions of strftime(3) in the C locale. A text is a format that the letter stands for. */
const CONVERSIONS: Readonly<Record<string, string | ((date: Date) => string)>> = {
  a: (date) => nameOf(date, { weekday: 'short' }),
  A: (date) => nameOf(date, { weekday: 'long' }),
  b: (date) => nameOf(date, { month: 'short' }),
  B: (date) => nameOf(date, { month: 'long' }),
  c: '%a %b %e %T %Y',
  d: (date) => padded(date.getDate()),
  D: '%m/%d/%y',
  e: (date) => padded(date.getDate(), 2, ' '),
  F: '%Y-%m-%d',
  h: '%b',
  H: (date) => padded(date.getHours()),
  I: (date) => padded(date.getHours() % 12 || 12),
  j: (date) => padded(dayNumberOf(date) - dayNumberOf(new Date(date.getFullYear(), 0, 0)), 3),
  m: (date) => padded(date.getMonth() + 1),
  M: (date) => padded(date.getMinutes()),
  p: (date) => (date.getHours() < 12 ? 'AM' : 'PM'),
  r: '%I:%M:%S %p',
  R: '%H:%M',
  s: (date) => String(Math.floor(date.getTime() / 1000)),
  S: (date) => padded(date.getSeconds()),
  T: '%H:%M:%S',
  u: (date) => String(date.getDay() || 7),
  w: (date) => String(date.getDay()),
  x: '%D',
  X: '%T',
  y: (date) => padded(date.getFullYear() % 100),
  Y: (date) => String(date.getFullYear()),
  z: (date) => /GMT([+-]\d{4})/.exec(date.toTimeString())![1]!,
  Z: (date) => nameOf(date, { timeZoneName: 'short' }).replace(/.* /, ''),
  '%': () => '%',
};

function strftime(format: string, date: Date): string {
  return format.replace(/%(-?)(.?)/gs, (whole, unpadded: string, letter: string) => {
    const conversion = CONVERSIONS[letter];
    if (conversion === undefined) throw refused('SLURM_TIME_FORMAT', format, `${whole} is not supported`);

    const text = typeof conversion === 'string' ? strftime(conversion, date) : conversion(date);
    return unpadded === '' ? text : text.replace(/^[0 ]+(?=.)/, '');
  });
}

/** The nearer a day is to today, the more its format says of the time. */
function relativeFormat(date: Date, now: Date): string {
  const days = dayNumberOf(date) - dayNumberOf(now);
  if (date.getFullYear() !== now.getFullYear()) return '%-d %b %Y';
  if (days < -1 || days > 6) return '%-d %b %R';
  return ['Ystday %R', '%T', 'Tomorr %R'][days + 1] ?? '%a %R';
}

/** The text of a field. `format`: the value of SLURM_TIME_FORMAT. Throws SlurmError. */
export function printField(value: string | number | Date, format = '', now = new Date()): string {
  if (!(value instanceof Date)) return String(value);
  if (format === '' || format === 'standard') return strftime(STANDARD, value);
  if (format === 'relative') return strftime(relativeFormat(value, now), value);
  if (!format.includes('%'))
    throw refused('SLURM_TIME_FORMAT', format, 'write standard, relative or a format of strftime');
  return strftime(format, value);
}

const UNITS: Readonly<Record<string, number>> = { second: 1, minute: 60, hour: 3600, day: DAY, week: 7 * DAY };
const NAMED_TIMES = new Map([
  ['midnight', '00:00'],
  ['elevenses', '11:00'],
  ['noon', '12:00'],
  ['fika', '15:00'],
  ['teatime', '16:00'],
]);

const CLOCK = new RegExp(`(\\d\\d?)((?::\\d\\d){1,2})(?: *([ap])m)?|${[...NAMED_TIMES.keys()].join('|')}`);

/** Separates the time of day, as `HH:MM[:SS]`, from the date. */
function partsOf(word: string): { clock: string | undefined; day: string } {
  const [found, hours, rest, half] = CLOCK.exec(word) ?? [];
  if (found === undefined) return { clock: undefined, day: word };

  const day = word.replace(found, ' ').replace(/(?<=\d)t |^[\s-]+|[\s-]+$/g, '');
  if (hours === undefined) return { clock: NAMED_TIMES.get(found), day };

  const isHalfDay = half !== undefined && Number(hours) <= 12;
  const hour = isHalfDay ? (Number(hours) % 12) + (half === 'p' ? 12 : 0) : Number(hours);
  return { clock: padded(hour) + rest!, day };
}

/** In seconds since 1970; NaN if the text is not a date or a time of day. */
function absoluteMoment(word: string, now: Date, isAhead: boolean): number {
  const { clock, day } = partsOf(word);
  const on = (date: string): number => parseTime(`${date}T${clock ?? '00:00'}`) / 1000;
  const inDays = (days: number): number =>
    on(strftime('%F', new Date(now.getFullYear(), now.getMonth(), now.getDate() + days)));
  const hasPassed = (moment: number): boolean => moment < now.getTime() / 1000;

  if (day === '') return clock === undefined ? NaN : inDays(isAhead && hasPassed(inDays(0)) ? 1 : 0);
  if (day === 'today' || day === 'tomorrow') return inDays(day === 'today' ? 0 : 1);
  if (/^\d{4}-\d\d-\d\d$/.test(day)) return on(day);

  const [, month, dayOfMonth, year] = /^(\d\d)[/.]?(\d\d)(?:[/.]?(\d\d))?$/.exec(day) ?? [];
  if (month === undefined) return NaN;
  if (year !== undefined) return on(`20${year}-${month}-${dayOfMonth}`);

  const inYears = (years: number): number => on(`${now.getFullYear() + years}-${month}-${dayOfMonth}`);
  if (isAhead) return inYears(hasPassed(inYears(0)) ? 1 : 0);
  return inYears(Number(month) > now.getMonth() + 1 ? -1 : 0);
}

/**
 * In seconds since 1970. `isAhead`: a time or a date that has passed means the next day or year. Otherwise a later month
 * means the last year. Throws SlurmError.
 */
export function readMoment(flag: string, text: string, nowSeconds: number, isAhead = false): number {
  const word = text.trim().toLowerCase();
  const [isRelative, amount = '0', unit = 'second'] =
    /^now(?:([+-]\d{1,9})(?:(second|minute|hour|day|week)s?)?)?$/.exec(word.replaceAll(' ', '')) ?? [];
  if (isRelative !== undefined) return nowSeconds + Number(amount) * UNITS[unit]!;

  const moment = absoluteMoment(word, new Date(nowSeconds * 1000), isAhead);
  if (Number.isNaN(moment)) throw malformed(flag, text, 'write 2026-03-01[T22:00[:00]], 22:00, today or now-2hours');
  return moment;
}
