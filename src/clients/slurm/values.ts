/** Slurm's notations of numbers, sizes, times and signals. The readers throw SlurmError. */
import { constants } from 'node:os';
import { SIGNALS, type TaskSignal } from '../../protocol/messages/task-signals.js';
import { malformed, refused } from './errors.js';
import { plainNumerals } from './numerals.js';
import type { Options } from './options.js';

export const DAY = 86_400;

/** The largest `int` of C. */
const MAX_INT = 2 ** 31 - 1;

/** `errorOf` decides the exit status, which differs among Slurm's options. */
export function readInteger(
  flag: string,
  text: string,
  least: number,
  most: number = MAX_INT,
  errorOf: typeof refused = refused,
): number {
  // Adding 0 turns -0 into 0.
  const number = /^\s*[+-]?\d+$/.test(text) ? Number(text) + 0 : NaN;
  if (number >= least && number <= most) return number;
  throw errorOf(flag, text, `write a whole number from ${least} to ${most}`);
}

/** Undefined if the option was not given. */
export function countOf(options: Options, name: string, least = 1): number | undefined {
  const text = options.get(name);
  return text === undefined ? undefined : readInteger(`--${name}`, text, least);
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

export function readSignal(text: string): TaskSignal['signal'] {
  const wanted = text.toUpperCase().replace(/^SIG/, '');
  const found = SIGNALS.find(
    (name) => name === wanted || String(constants.signals[`SIG${name}`]) === plainNumerals(text),
  );
  if (found === undefined) throw malformed('--signal', text, `use ${SIGNALS.join(', ')}, or their numbers`);
  return found;
}

/** Divides tasks evenly; the first nodes get the remainder. */
export function spread(tasks: number, nodes: number): number[] {
  return Array.from({ length: nodes }, (_, node) => Math.floor(tasks / nodes) + (node < tasks % nodes ? 1 : 0));
}

/** Slurm pads a number in a file name to at most so many digits. */
export const MAX_PATTERN_WIDTH = 10;

/** Replaces the patterns in a file name that `values` has, such as `%j` or `%4t`. Others stay. */
export function fillPattern(pattern: string, values: Readonly<Record<string, string | number | undefined>>): string {
  return pattern.replace(/%(\d*)([a-zA-Z%])/g, (whole, width: string, letter: string) => {
    const value = values[letter];
    if (typeof value !== 'number') return value ?? whole;
    return String(value).padStart(Math.min(Number(width), MAX_PATTERN_WIDTH), '0');
  });
}
