/** Converts Chronos' schedules, repeating intervals of ISO 8601 such as `R/2024-01-01T02:00:00Z/P1D`, to crontab's. */
import { type Fields, invalidField } from './foreign-fields.js';

const INTERVAL = /^R(\d*)\/([^/]*)\/(P[^/]*)$/;
const START = /^(\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d)(:\d\d(?:\.\d+)?)?(Z|[+-]\d\d(?::?\d\d)?)?)?$/;
const PERIOD = /^P(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?)?$/;
const DAY_MINUTES = 24 * 60;
const DAY_MS = DAY_MINUTES * 60_000;

/** Without a start Chronos begins when it gets the job; a file must mean the same every time. This is a Monday. */
const NO_START = '2001-01-01';

export function isIsoSchedule(value: unknown): boolean {
  return typeof value === 'string' && /^R\d*\//.test(value);
}

/** The clock of the start in the UTC fields of a date. With a time zone, Chronos ignores the offset of the start. */
function startOf(text: string, hasZone: boolean): Date | null {
  const [, day, time = '00:00', seconds = ':00', given = 'Z'] = START.exec(text || NO_START) ?? [];
  const offset = hasZone ? 'Z' : given.replace(/^([+-]\d\d):?(\d\d)?$/, (_, h: string, m = '00') => `${h}:${m}`);
  const start = new Date(`${day}T${time}${seconds}${offset}`);
  // Dates accept the 30th of February.
  return Number.isNaN(start.getTime()) || !new Date(day!).toISOString().startsWith(day!) ? null : start;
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
  const [months, minutes] = [12 * y + mo, (7 * w + d) * DAY_MINUTES + 60 * h + mi + s / 60];
  const [minute, hour, day] = [start.getUTCMinutes(), start.getUTCHours(), start.getUTCDate()];
  const line = (...fields: readonly (string | number | null)[]): string | null =>
    fields.includes(null) ? null : fields.join(' ');
  if (months > 0) {
    // Not all months have later days.
    return minutes > 0 || day > 28 ? null : line(minute, hour, day, every(months, 12, start.getUTCMonth() + 1, 1), '*');
  }
  if (minutes === 7 * DAY_MINUTES) return line(minute, hour, '*', '*', start.getUTCDay());
  if (minutes >= 60) return line(minute, every(minutes / 60, 24, hour), '*', '*', '*');
  return line(every(minutes, 60, minute), '*', '*', '*', '*');
}

/** `schedule` and `timezone` of a job; none for one that runs once, now. Throws MeteError INVALID_ARGUMENT. */
export function scheduleIn(job: Fields, nowMs: number): { schedule?: string; timezone?: string } {
  const [text, timezone] = [job.text('schedule'), job.text('scheduleTimeZone')];
  if (text === undefined) return {};
  const [, repeats, given = '', period = ''] = INTERVAL.exec(text) ?? [];
  const start = repeats === undefined ? null : startOf(given, timezone !== undefined);
  if (start === null) {
    const [reason, hint] = ['it is not a repeating interval of ISO 8601', 'write R/2024-01-01T02:00:00Z/P1D'];
    throw invalidField(job.pathOf('schedule'), text, reason, hint);
  }
  if (repeats === '1') {
    if (start.getTime() > nowMs) job.remark('unsupported', 'schedule', 'a single run starts at once');
    return {};
  }
  const schedule = crontabOf(start, period);
  if (schedule === null) {
    const hint = 'use a period that divides an hour, a day or a year evenly, or P1W; months must start by the 28th';
    throw invalidField(job.pathOf('schedule'), text, `crontab cannot express ${period} from this start`, hint);
  }
  if (repeats !== '') job.remark('unsupported', 'schedule', `it would not end after ${repeats} runs`);
  if (start.getTime() > nowMs + DAY_MS) job.remark('unsupported', 'schedule', `it would begin now, not on ${given}`);
  return { schedule, ...(timezone === undefined ? {} : { timezone }) };
}
