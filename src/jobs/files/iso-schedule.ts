/** Converts Chronos' schedules, repeating intervals of ISO 8601 such as `R/2024-01-01T02:00:00Z/P1D`, to crontab's. */
import { parseCron, timesAfter } from '../../base/cron.js';
import { invalid } from '../../base/errors.js';
import { timeZones } from '../../platform/runner/time-zones.js';
import type { Fields } from './foreign-fields.js';

const INTERVAL = /^R(\d*)\/([^/]*)\/(P[^/]*)$/;
const START = /^(\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d)(:\d\d(?:\.\d+)?)?(Z|[+-]\d\d(?::?\d\d)?)?)?$/;
const PERIOD = /^P(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?)?$/;
const DAY_MINUTES = 24 * 60;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

const MONTH_DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

/** Without a start Chronos begins when it gets the job; a file must mean the same every time. This is a Monday. */
const NO_START = '2001-01-01';
export const ISO_SCHEDULE = /^R\d*\//;

export function isIsoSchedule(value: unknown): boolean {
  return typeof value === 'string' && ISO_SCHEDULE.test(value);
}

interface Start {
  /** The time as it is written, in the UTC fields of a date. */
  readonly clock: Date;
  readonly offsetMs: number;
}

function startOf(text: string): Start | null {
  const [, day = '', time = '00:00', seconds = ':00', offset = 'Z'] = START.exec(text || NO_START) ?? [];
  const clock = new Date(`${day}T${time}${seconds}Z`);
  // Dates accept the 30th of February.
  if (Number.isNaN(clock.getTime()) || !new Date(day).toISOString().startsWith(day)) return null;
  return { clock, offsetMs: offsetOf(offset) };
}

/** Of `Z`, `+2`, `-0530` or `+05:30`. */
function offsetOf(text: string): number {
  const [, sign, hours = 0, minutes = 0] = /^([+-])(\d\d?):?(\d\d)?$/.exec(text) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours) * HOUR_MS + Number(minutes) * MINUTE_MS);
}

/** IANA has zones for whole hours, with the opposite sign. Throws MeteError INVALID_ARGUMENT. */
function fixedZone(offsetMs: number, job: Fields, field: string): string {
  const hours = offsetMs / HOUR_MS;
  if (Number.isInteger(hours)) return `Etc/GMT${hours > 0 ? '-' : '+'}${Math.abs(hours)}`;
  const hint = 'set scheduleTimeZone to an IANA name, such as Asia/Kolkata';
  throw invalid(job.pathOf(field), job.any(field), 'no time zone has this offset as its name', hint);
}

/**
 * The zone of a schedule, and the start on its clock. With `scheduleTimeZone` Chronos ignores the offset of the start.
 * Without it, it counts in that offset; UTC gives the same times, unless months begin on another day there.
 */
function zonedStart(job: Fields, { clock, offsetMs }: Start, period: string): { timezone?: string; clock: Date } {
  const name = job.text('scheduleTimeZone');
  if (name !== undefined) {
    const isOffset = /^GMT[+-]\d\d?(?::?\d\d)?$/.test(name);
    return { clock, timezone: isOffset ? fixedZone(offsetOf(name.slice(3)), job, 'scheduleTimeZone') : name };
  }
  const utc = new Date(clock.getTime() - offsetMs);
  const isMonthly = /^P[^T]*[YM]/.test(period);
  if (!isMonthly || utc.getUTCDate() === clock.getUTCDate()) return { clock: utc };
  return { clock, timezone: fixedZone(offsetMs, job, 'schedule') };
}

/** Every `step`-th of `size` values from `lowest` on, with `at` among them; null if the steps would be uneven. */
function every(step: number, size: number, at: number, lowest = 0): string | null {
  if (!Number.isInteger(step) || step < 1 || size % step !== 0) return null;
  if (step === 1 || step === size) return step === 1 ? '*' : String(at);
  const first = ((at - lowest) % step) + lowest;
  return first === lowest ? `*/${step}` : `${first}-${size - 1 + lowest}/${step}`;
}

/** Null if crontab cannot say it. */
function crontabOf(start: Date, period: string): string | null {
  const parts: readonly (string | undefined)[] = PERIOD.exec(period)?.slice(1) ?? [];
  const [y = 0, mo = 0, w = 0, d = 0, h = 0, mi = 0, s = 0] = parts.map((part) => Number(part ?? 0));
  const months = 12 * y + mo;
  const minutes = (7 * w + d) * DAY_MINUTES + 60 * h + mi + s / 60;
  const minute = start.getUTCMinutes();
  const hour = start.getUTCHours();
  const day = start.getUTCDate();
  const line = (...fields: readonly (string | number | null)[]): string | null =>
    fields.includes(null) ? null : fields.join(' ');
  if (months > 0) {
    const month = start.getUTCMonth();
    const lacksDay = MONTH_DAYS.some((days, i) => (i - month) % months === 0 && day > days);
    return minutes > 0 || lacksDay ? null : line(minute, hour, day, every(months, 12, month + 1, 1), '*');
  }
  if (minutes === 7 * DAY_MINUTES) return line(minute, hour, '*', '*', start.getUTCDay());
  if (minutes >= 60) return line(minute, every(minutes / 60, 24, hour), '*', '*', '*');
  return line(every(minutes, 60, minute), '*', '*', '*', '*');
}

/** `schedule` and `timezone` of a job; none for one that runs once, now. Throws MeteError INVALID_ARGUMENT. */
export function scheduleIn(job: Fields, nowMs: number): { schedule?: string; timezone?: string } {
  const text = job.text('schedule');
  if (text === undefined) return {};
  const [, repeats, given = '', period = ''] = INTERVAL.exec(text) ?? [];
  const start = repeats === undefined ? null : startOf(given);
  if (start === null) {
    const reason = 'it is not a repeating interval of ISO 8601';
    const hint = 'write R/2024-01-01T02:00:00Z/P1D';
    throw invalid(job.pathOf('schedule'), text, reason, hint);
  }
  const { clock, timezone } = zonedStart(job, start, period);
  // The master rejects an unknown zone.
  const zone = timeZones(timezone ?? 'UTC') ?? ((): number => 0);
  if (repeats === '1') {
    if (clock.getTime() > nowMs + zone(nowMs)) job.remark('unsupported', 'schedule', 'a single run starts at once');
    return {};
  }
  const schedule = crontabOf(clock, period);
  if (schedule === null) {
    const hint = 'use a period that divides an hour, a day or a year evenly, or P1W, and a day that its months have';
    throw invalid(job.pathOf('schedule'), text, `crontab cannot express ${period} from this start`, hint);
  }
  // In Chronos' responses the start is the next run. That is no difference, however far ahead it is.
  const nextMs = timesAfter(parseCron(schedule), zone, nowMs).next().value;
  const earlyMs = clock.getTime() - (nextMs + zone(nextMs));
  if (repeats !== '') job.remark('unsupported', 'schedule', `it would not end after ${repeats} runs`);
  else if (given === '') job.remark('ignored', 'schedule start', `the runs are at ${schedule}, not counted from now`);
  if (earlyMs >= MINUTE_MS) job.remark('unsupported', 'schedule', `it would run before ${given}`);
  return { schedule, ...(timezone === undefined ? {} : { timezone }) };
}
