/**
 * Schedules in the syntax of crontab(5), and their next time in a time zone.
 *
 * When clocks change, a schedule with fixed minutes and hours runs once: a skipped time at the moment of the change, a
 * repeated time at its first occurrence. A schedule with `*` in its minutes or hours follows the clock, so it keeps its
 * rhythm. Vixie cron does the same.
 */
import { invalid } from './errors.js';

/** Local time minus UTC at a moment, in milliseconds. */
export type TimeZone = (atMs: number) => number;
/** Finds a time zone by its IANA name. */
export type TimeZones = (name: string) => TimeZone | null;

/**
 * Abbreviations that ICU accepts for compatibility with Java, and its zones for them. They are not IANA names, and
 * people mean other zones with them, such as British Summer Time.
 */
const MISLEADING_ZONES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    ACT: 'Australia/Darwin',
    AGT: 'America/Buenos_Aires',
    ART: 'Africa/Cairo',
    AST: 'America/Anchorage',
    BET: 'America/Sao_Paulo',
    BST: 'Asia/Dhaka',
    CNT: 'America/St_Johns',
    CST: 'America/Chicago',
    CTT: 'Asia/Shanghai',
    ECT: 'Europe/Paris',
    IET: 'America/Indianapolis',
    IST: 'Asia/Kolkata',
    MIT: 'Pacific/Apia',
    NET: 'Asia/Yerevan',
    NST: 'Pacific/Auckland',
    PLT: 'Asia/Karachi',
    PNT: 'America/Phoenix',
    PRT: 'America/Puerto_Rico',
    SST: 'Pacific/Guadalcanal',
    VST: 'Asia/Ho_Chi_Minh',
  }),
);

/** Throws MeteError (INVALID_ARGUMENT) for an ambiguous abbreviation. */
export function checkZoneName(name: string): void {
  const zone = MISLEADING_ZONES.get(name.toUpperCase());
  if (zone === undefined) return;
  const reason = `the abbreviation is ambiguous, and would mean ${zone}`;
  throw invalid('timezone', name, reason, 'use an IANA name, such as Europe/London');
}

export interface Cron {
  /** Ascending. */
  readonly minutesOfDay: readonly number[];
  readonly days: ReadonlySet<number>;
  readonly months: ReadonlySet<number>;
  /** Sunday is 0. */
  readonly weekdays: ReadonlySet<number>;
  /** Both `days` and `weekdays` are restricted; then one of them must match. */
  readonly isEitherDay: boolean;
  /** Neither minutes nor hours begin with `*`. */
  readonly isFixedTime: boolean;
}

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const MAX_LENGTH = 1000;

interface Field {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** From `min` on. */
  readonly words?: readonly string[];
}

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const MONTH_DAYS = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

const FIELDS: readonly Field[] = [
  { name: 'minute', min: 0, max: 59 },
  { name: 'hour', min: 0, max: 23 },
  { name: 'day', min: 1, max: 31 },
  { name: 'month', min: 1, max: 12, words: MONTHS },
  { name: 'weekday', min: 0, max: 7, words: ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'] },
];

const MACROS: ReadonlyMap<string, string> = new Map([
  ['@hourly', '0 * * * *'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@weekly', '0 0 * * 0'],
  ['@monthly', '0 0 1 * *'],
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
]);

const ITEM = /^(?:\*|(\w+)(?:-(\w+))?)(?:\/(\d+))?$/;

type Refuse = (reason: string, hint: string) => never;

function valuesOf(item: string, { name, min, max, words = [] }: Field, refuse: Refuse): number[] {
  const match = ITEM.exec(item) ?? refuse(`'${item}' is not a ${name}`, 'write *, 5, 1-5, */2 or a list of these');
  const [, from, to, step] = match;
  const read = (word: string): number => {
    const value = /^\d+$/.test(word) ? Number(word) : min + words.indexOf(word);
    if (value >= min && value <= max) return value;
    return refuse(`there is no ${name} ${word}`, `use ${min} to ${max}${words.length > 0 ? `, or ${words[1]!}` : ''}`);
  };
  const first = from === undefined ? min : read(from);
  const given = to !== undefined ? read(to) : from === undefined || step !== undefined ? max : first;
  // Sunday is 0 and 7.
  const last = name === 'weekday' && given === 0 && first > 0 ? max : given;
  if (last < first) refuse(`the range ${item} runs backwards`, `write two ranges: ${first}-${max},${min}-${last}`);
  const by = Number(step ?? 1);
  if (by < 1 || by > max - min + 1) {
    refuse(`the step of ${item} is not from 1 to ${max - min + 1}`, 'a step counts within its field; use the next one');
  }
  return Array.from({ length: Math.floor((last - first) / by) + 1 }, (_unused, i) => first + i * by);
}

/** Throws MeteError (INVALID_ARGUMENT), also for a schedule that is never due. */
export function parseCron(text: string): Cron {
  const refuse: Refuse = (reason, hint) => {
    throw invalid('schedule', text, reason, hint);
  };
  if (text.length > MAX_LENGTH) refuse(`it has more than ${MAX_LENGTH} characters`, 'use ranges and steps');
  const plain = text.trim().toLowerCase();
  if (plain.startsWith('@') && !MACROS.has(plain)) refuse('unknown name', `use ${[...MACROS.keys()].join(', ')}`);
  const parts = (MACROS.get(plain) ?? plain).split(/\s+/);
  if (parts.length !== FIELDS.length) {
    refuse('it does not have 5 fields', "write minute, hour, day, month and weekday, such as '0 2 * * *'");
  }
  const [minutes = [], hours = [], days = [], months = [], weekdays = []] = FIELDS.map((field, i) =>
    [...new Set(parts[i]!.split(',').flatMap((item) => valuesOf(item, field, refuse)))].sort((a, b) => a - b),
  );
  const [isAnyMinute, isAnyHour, isAnyDay, , isAnyWeekday] = parts.map((part) => part.startsWith('*'));
  const isEitherDay = !isAnyDay && !isAnyWeekday;
  if (!isEitherDay && months.every((month) => MONTH_DAYS[month - 1]! < days[0]!)) {
    refuse(`none of its months has a day ${days[0]!}`, 'use an earlier day');
  }
  return {
    minutesOfDay: hours.flatMap((hour) => minutes.map((minute) => hour * 60 + minute)),
    days: new Set(days),
    months: new Set(months),
    weekdays: new Set(weekdays.map((day) => day % 7)),
    isEitherDay,
    isFixedTime: !isAnyMinute && !isAnyHour,
  };
}

/** Month and day of a day since 1970. Years begin in March here, so that the leap day is the last one. */
function dateOf(day: number): readonly [month: number, dayOfMonth: number] {
  const ofEra = (day + 719_468) % 146_097;
  const leapDays = Math.floor(ofEra / 1460) - Math.floor(ofEra / 36_524) + Math.floor(ofEra / 146_096);
  const year = Math.floor((ofEra - leapDays) / 365);
  const ofYear = ofEra - (365 * year + Math.floor(year / 4) - Math.floor(year / 100));
  const month = Math.floor((5 * ofYear + 2) / 153);
  return [((month + 2) % 12) + 1, ofYear - Math.floor((153 * month + 2) / 5) + 1];
}

function isDueOn({ days, months, weekdays, isEitherDay }: Cron, day: number): boolean {
  const [month, dayOfMonth] = dateOf(day);
  const isDay = days.has(dayOfMonth);
  const isWeekday = weekdays.has((day + 4) % 7);
  return months.has(month) && (isEitherDay ? isDay || isWeekday : isDay && isWeekday);
}

/** The first moment in (fromMs, toMs] with another offset than `fromMs`. REQUIRES: `toMs` has another one. */
function changeIn(zone: TimeZone, fromMs: number, toMs: number): number {
  const before = zone(fromMs);
  let low = fromMs / MINUTE_MS;
  let high = toMs / MINUTE_MS;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (zone(middle * MINUTE_MS) === before) low = middle;
    else high = middle;
  }
  return high * MINUTE_MS;
}

/** The moments at which a schedule is due on a local day, ascending. Clocks change at most once in three days. */
function timesOn(cron: Cron, zone: TimeZone, day: number): number[] {
  const fromMs = (day - 1) * DAY_MS;
  const toMs = (day + 2) * DAY_MS;
  const before = zone(fromMs);
  const after = zone(toMs);
  const locals = cron.minutesOfDay.map((minute) => day * DAY_MS + minute * MINUTE_MS);
  if (before === after) return locals.map((localMs) => localMs - before);
  const changeMs = changeIn(zone, fromMs, toMs);
  const times = locals.flatMap((localMs) => {
    const early = localMs - before;
    const late = localMs - after;
    const real = [...(early < changeMs ? [early] : []), ...(late >= changeMs ? [late] : [])];
    return cron.isFixedTime ? [real[0] ?? changeMs] : real;
  });
  return times.sort((a, b) => a - b);
}

/** The moments after `afterMs` at which a schedule is due, ascending and without end. */
export function* timesAfter(cron: Cron, zone: TimeZone, afterMs: number): Generator<number, never> {
  let lastMs = afterMs;
  let earlier: number[] = [];
  for (let day = Math.floor(afterMs / DAY_MS) - 1; ; day++) {
    // A repeated hour may span midnight, so the times of two days may interleave.
    const times = isDueOn(cron, day) ? timesOn(cron, zone, day) : [];
    const firstMs = times[0] ?? Infinity;
    for (const atMs of earlier) if (atMs > lastMs && atMs < firstMs) yield (lastMs = atMs);
    earlier = [...earlier.filter((atMs) => atMs > lastMs), ...times].sort((a, b) => a - b);
  }
}
