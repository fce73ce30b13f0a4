/** Slurm's notations of numbers, sizes, times and signals. The readers throw SlurmError. */
import { constants } from 'node:os';
import { SIGNALS, type TaskSignal } from '../../protocol/messages/task-signals.js';
import { parseTime } from '../cli/moment.js';
import { malformed, refused } from './errors.js';
import type { Options } from './options.js';

export const DAY = 86_400;

/** A positive number; undefined if the option was not given. */
export function countOf(options: Options, name: string): number | undefined {
  const text = options.get(name);
  if (text === undefined) return undefined;
  if (!/^\d{1,9}$/.test(text) || Number(text) === 0) throw refused(`--${name}`, text, 'it is not a positive number');
  return Number(text);
}

/** In MB. */
export function readSize(flag: string, text: string): number {
  const [, digits, unit = 'M'] = /^(\d{1,12})(?:([KMGT])B?)?$/.exec(text.toUpperCase()) ?? [];
  if (digits === undefined) throw malformed(flag, text, 'write a whole number with K, M, G or T, such as 1500M');
  return Math.ceil(Number(digits) * 1024 ** ('KMGT'.indexOf(unit) - 1));
}

export function sizeOf(options: Options, name: string): number | undefined {
  return options.has(name) ? readSize(`--${name}`, options.get(name)!) : undefined;
}

export function printSize(megabytes: number): string {
  const power = [2, 1].find((candidate) => megabytes > 0 && megabytes % 1024 ** candidate === 0) ?? 0;
  return `${Math.ceil(megabytes / 1024 ** power)}${'MGT'[power]}`;
}

/** In seconds, rounded up to minutes; null: no limit. */
export function readTimeLimit(text: string, option = '--time'): number | null {
  if (/^(?:infinite|unlimited|-1)$/i.test(text)) return null;
  const [, days, clock] = /^(?:(\d{1,9})-)?(\d{1,9}(?::\d{1,9}){0,2})$/.exec(text) ?? [];
  if (clock === undefined) throw malformed(option, text, 'write MINUTES, HH:MM:SS or DAYS-HH[:MM:SS]');
  const parts = clock.split(':').map(Number);
  const [hours = 0, minutes = 0, seconds = 0] = days === undefined && parts.length < 3 ? [0, ...parts] : parts;
  const total = Number(days ?? 0) * DAY + hours * 3600 + minutes * 60 + seconds;
  return total === 0 ? null : Math.ceil(total / 60) * 60;
}

const twoDigits = (value: number): string => String(value).padStart(2, '0');

/** `01:02:03` or `2-01:02:03`; `isShort`, as in squeue: `1:02:03` and `2:03`. Null: no limit. */
export function printSpan(span: number | null, isShort = false): string {
  if (span === null) return 'UNLIMITED';
  const seconds = Math.max(0, Math.floor(span));
  const clock = [Math.floor(seconds / 3600) % 24, Math.floor(seconds / 60) % 60, seconds % 60].map(twoDigits).join(':');
  if (seconds >= DAY) return `${Math.floor(seconds / DAY)}-${clock}`;
  return isShort ? clock.replace(/^(?:00:)?0?/, '') : clock;
}

/** Local time, or `absent` for null. */
export function printMoment(seconds: number | null, absent: string): string {
  if (seconds === null) return absent;
  const offsetMs = new Date(seconds * 1000).getTimezoneOffset() * 60_000;
  return new Date(seconds * 1000 - offsetMs).toISOString().slice(0, 19);
}

const UNITS: Readonly<Record<string, number>> = { second: 1, minute: 60, hour: 3600, day: DAY, week: 7 * DAY };
const NAMED_TIMES = new Map([
  ['midnight', '00:00'],
  ['noon', '12:00'],
  ['teatime', '16:00'],
]);

/** In seconds since 1970. `isAhead`: a time of day that has passed means tomorrow. */
export function readMoment(flag: string, text: string, nowSeconds: number, isAhead = false): number {
  const word = text.toLowerCase();
  const [isRelative, amount = '0', unit = 'second'] =
    /^now(?:([+-]\d{1,9})(?:(second|minute|hour|day|week)s?)?)?$/.exec(word) ?? [];
  if (isRelative !== undefined) return nowSeconds + Number(amount) * UNITS[unit]!;
  const onDay = (days: number, clock: string): number =>
    parseTime(`${printMoment(nowSeconds + days * DAY, '').slice(0, 10)} ${clock}`) / 1000;
  const clock = NAMED_TIMES.get(word) ?? word;
  let moment = /^\d{4}-\d\d-\d\d(?:T\d\d:\d\d(?::\d\d)?)?$/.test(text) ? parseTime(text) / 1000 : NaN;
  const [, month, day, year, time = '00:00'] = /^(\d\d)[/.]?(\d\d)(?:[/.]?(\d\d))?(?:-([\d:]+))?$/.exec(text) ?? [];
  const fullYear = year === undefined ? printMoment(nowSeconds, '').slice(0, 4) : `20${year}`;
  if (month !== undefined) moment = parseTime(`${fullYear}-${month}-${day}T${time}`) / 1000;
  if (word === 'today' || word === 'tomorrow') moment = onDay(word === 'today' ? 0 : 1, '00:00');
  if (/^\d\d?:\d\d(?::\d\d)?$/.test(clock)) moment = onDay(isAhead && onDay(0, clock) < nowSeconds ? 1 : 0, clock);
  if (Number.isNaN(moment)) throw malformed(flag, text, 'write 2026-03-01[T22:00[:00]], 22:00, today or now-2hours');
  return moment;
}

export function readSignal(text: string): TaskSignal['signal'] {
  const wanted = text.toUpperCase().replace(/^SIG/, '');
  const found = SIGNALS.find((name) => name === wanted || String(constants.signals[`SIG${name}`]) === text);
  if (found === undefined) throw malformed('--signal', text, `use ${SIGNALS.join(', ')}, or their numbers`);
  return found;
}

/** Divides tasks evenly; the first nodes get the remainder. */
export function spread(tasks: number, nodes: number): number[] {
  return Array.from({ length: nodes }, (_, node) => Math.floor(tasks / nodes) + (node < tasks % nodes ? 1 : 0));
}

/** Replaces the patterns in a file name that `values` has, such as `%j` or `%4t`. Others stay. */
export function fillPattern(pattern: string, values: Readonly<Record<string, string | number | undefined>>): string {
  return pattern.replace(/%(\d?\d?)([a-zA-Z%])/g, (whole, width: string, letter: string) => {
    const value = values[letter];
    return typeof value === 'number' ? String(value).padStart(Number(width), '0') : (value ?? whole);
  });
}
