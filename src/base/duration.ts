/**
 * Parses and prints durations. Units are those of Mesos (`15secs`, `10mins`) and of Go, Kubernetes and Nomad (`15s`,
 * `10m`, `1h30m`). A unit is required here; callers that accept plain numbers define their unit.
 */

interface Unit {
  readonly ms: number;
  /** The name in Mesos, then all others. */
  readonly names: readonly [string, ...string[]];
}

/** From the largest to the smallest. */
const UNITS: readonly Unit[] = [
  { ms: 604_800_000, names: ['weeks', 'w', 'wk', 'wks', 'week'] },
  { ms: 86_400_000, names: ['days', 'd', 'day'] },
  { ms: 3_600_000, names: ['hrs', 'h', 'hr', 'hour', 'hours'] },
  { ms: 60_000, names: ['mins', 'm', 'min', 'minute', 'minutes'] },
  { ms: 1_000, names: ['secs', 's', 'sec', 'second', 'seconds'] },
  { ms: 1, names: ['ms', 'msec', 'msecs', 'millis', 'millisecond', 'milliseconds'] },
  // The micro sign and the Greek letter mu.
  { ms: 1e-3, names: ['us', '\u00b5s', '\u03bcs', 'microsecond', 'microseconds'] },
  { ms: 1e-6, names: ['ns', 'nanosecond', 'nanoseconds'] },
];

/** Name in Mesos and milliseconds of each unit, from the largest to the smallest. */
export const DURATION_UNITS: readonly (readonly [name: string, ms: number])[] = UNITS.map(({ ms, names }) => [
  names[0],
  ms,
]);

const MS_BY_NAME: ReadonlyMap<string, number> = new Map(
  UNITS.flatMap(({ ms, names }) => names.map((name) => [name, ms] as const)),
);

const AMOUNT = /\s*(\d+(?:\.\d*)?|\.\d+)\s*([a-z\u00b5\u03bc]+)/giy;

function inAnyCase(name: string): string {
  return name.length === 1 ? name : name.replace(/[a-z]/g, (letter) => `[${letter}${letter.toUpperCase()}]`);
}

/** The texts that `parseDuration` takes, as a pattern without flags. */
export function durationPattern(): string {
  return `^(?:\\s*(?:\\d+(?:\\.\\d*)?|\\.\\d+)\\s*(?:${[...MS_BY_NAME.keys()].map(inAnyCase).join('|')}))+\\s*$`;
}

/** Maximum delay of Node's timers, 24 days. A timer with a longer one would expire at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * The nearest delay that Node accepts, for a timer that is not started here: that of a socket, of a library, or of a
 * pause in a loop. A deadline needs `startTimer` or `timeoutSignal`, which do not end after 24 days.
 */
export function timerMs(ms: number): number {
  return ms > 0 ? Math.min(Math.ceil(ms), MAX_TIMER_MS) : 0;
}

/** Examples for error messages. */
export const DURATION_EXAMPLES = '500ms, 15s, 10m or 1.5h';

/**
 * Parses `500ms`, `15secs`, `15s`, `1.5h` or `1h30m` to milliseconds; null if the text is not a duration with a unit.
 */
export function parseDuration(text: string): number | null {
  let sum = 0;
  let end = 0;

  // `matchAll` would copy the pattern for each text.
  AMOUNT.lastIndex = 0;
  for (let found = AMOUNT.exec(text); found !== null; found = AMOUNT.exec(text)) {
    const { 0: part, 1: amount, 2: unit } = found;
    // A single capital letter is ambiguous: M may mean months or millions.
    const unitMs = MS_BY_NAME.get(unit!.length > 1 ? unit!.toLowerCase() : unit!);
    if (unitMs === undefined) return null;
    // Divides by units below a millisecond, to avoid rounding errors: 250us is exactly 0.25.
    sum += unitMs < 1 ? Number(amount) / Math.round(1 / unitMs) : Number(amount) * unitMs;
    end += part.length;
  }
  return end > 0 && text.slice(end).trim() === '' ? sum : null;
}

/** Prints milliseconds in the largest Mesos unit that gives a whole number: `15secs`, `90secs`, `10mins`. */
export function printDuration(milliseconds: number): string {
  if (milliseconds === 0) return '0ns';
  const found = DURATION_UNITS.find(([, ms]) => milliseconds >= ms && Number.isInteger(milliseconds / ms));
  const [unit, ms] = found ?? ['ms', 1];
  return `${milliseconds / ms}${unit}`;
}

const AGE_STEPS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'm'],
  [1_000, 's'],
] as const;

/** The time between two moments in one unit, rounded down: `42s`, `3m`, `2h`, `5d`. */
export function timeBetween(fromMs: number, toMs: number, round: (value: number) => number = Math.floor): string {
  const ms = Math.max(0, toMs - fromMs);
  const [size, unit] = AGE_STEPS.find(([step]) => ms >= 2 * step) ?? [1_000, 's'];
  return `${round(ms / size)}${unit}`;
}
