/**
 * Value types of settings. Durations and sizes are printed in Mesos' format (`15secs`, `512MB`); durations are stored
 * in milliseconds, sizes in bytes. If the form contains `file://path`, `file:///path` stands for the content of that
 * file.
 */
import { DURATION_EXAMPLES, parseDuration, printDuration } from '../../base/duration.js';
import { MIB, parseSize, printBytes } from '../../base/size.js';
import { type ValueType, rejectValue } from './setting.js';
import { parseJson, readTextFile } from './text-file.js';

export interface Bounds {
  readonly min?: number;
  readonly max?: number;
}

const EMPTY = 'it is empty';

export const TEXT: ValueType<string> = {
  form: '<text>',
  read(value, source) {
    if (typeof value !== 'string') return rejectValue(source, value, 'it is not a string', 'give a string');
    return value === '' ? rejectValue(source, value, EMPTY, 'leave it out or give a value') : value;
  },
  print: (value) => value,
};

export const PATH: ValueType<string> = {
  form: '<path>',
  read: (value, source) => TEXT.read(value, source).replace(/^file:\/\//, ''),
  print: (value) => value,
};

/** A file that a configuration file names relative to itself, so that its directory can be copied. */
export const FILE: ValueType<string> = { ...PATH, besideFile: true };

/** An enumeration. */
export function oneOf<const T extends string>(words: readonly T[]): ValueType<T> {
  return {
    form: `<${words.join('|')}>`,
    read(value, source) {
      const word = words.find((candidate) => candidate === value);
      if (word !== undefined) return word;
      return rejectValue(source, value, 'it is not a valid value', `give one of ${words.join(', ')}`);
    },
    print: (value) => value,
  };
}

function withinBounds(value: number, { min = -Infinity, max = Infinity }: Bounds): boolean {
  return value >= min && value <= max;
}

function boundsText({ min, max }: Bounds, print: (value: number) => string): string {
  if (min !== undefined && max !== undefined) return `${print(min)} to ${print(max)}`;
  if (min !== undefined) return `${print(min)} or more`;
  return max === undefined ? 'any' : `${print(max)} or less`;
}

function numeric(value: unknown): number {
  if (typeof value === 'number') return value;
  return typeof value === 'string' && /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(value) ? Number(value) : NaN;
}

/** A number within limits. */
export function number(bounds: Bounds = {}): ValueType<number> {
  return {
    form: '<number>',
    read(value, source) {
      const parsed = numeric(value);
      if (Number.isFinite(parsed) && withinBounds(parsed, bounds)) return parsed;
      const reason = Number.isNaN(parsed) ? 'it is not a number' : 'it is out of range';
      return rejectValue(source, value, reason, `give a number, ${boundsText(bounds, String)}`);
    },
    print: String,
  };
}

/** An integer within limits. */
export function integer(bounds: Bounds = {}): ValueType<number> {
  return {
    form: '<n>',
    read(value, source) {
      const parsed = numeric(value);
      if (Number.isSafeInteger(parsed) && withinBounds(parsed, bounds)) return parsed;
      const reason = Number.isInteger(parsed) ? 'it is out of range' : 'it is not a whole number';
      return rejectValue(source, value, reason, `give a whole number, ${boundsText(bounds, String)}`);
    },
    print: String,
  };
}

/** A TCP port; 0: any free port. */
export const PORT: ValueType<number> = { ...integer({ min: 0, max: 65_535 }), form: '<port>' };

/** Parses a duration with a unit, or a plain number of milliseconds; NaN if it is neither. */
function millisecondsOf(value: unknown): number {
  const bare = numeric(value);
  if (!Number.isNaN(bare)) return bare;
  return (typeof value === 'string' ? parseDuration(value) : null) ?? NaN;
}

/**
 * A duration in milliseconds. Text needs a unit (`500ms`, `15secs`, `1.5h`), because other programs read a plain 3600
 * as seconds or minutes. A value of the type number is milliseconds.
 */
export function duration(bounds: Bounds = { min: 0 }): ValueType<number> {
  return {
    form: '<duration>',
    read(value, source) {
      if (typeof value === 'string' && numeric(value) > 0) {
        return rejectValue(source, value, 'it has no unit', `write ${value}s for seconds, or ${value}ms`);
      }
      const parsed = millisecondsOf(value);
      if (Number.isFinite(parsed) && withinBounds(parsed, bounds)) return parsed;
      const reason = Number.isNaN(parsed) ? 'it is not a duration' : 'it is out of range';
      const hint = `give ${boundsText(bounds, printDuration)}, such as ${DURATION_EXAMPLES}`;
      return rejectValue(source, value, reason, hint);
    },
    print: printDuration,
  };
}

export const DURATION_OR_UNLIMITED: ValueType<number | 'unlimited'> = {
  ...duration(),
  form: '<duration|unlimited>',
  read(value, source) {
    if (value === 'unlimited') return value;
    if (Number.isFinite(millisecondsOf(value))) return duration().read(value, source);

    return rejectValue(source, value, 'it is not a duration', `give unlimited, or one such as ${DURATION_EXAMPLES}`);
  },
  print: (value) => (value === 'unlimited' ? value : printDuration(value)),
};

/** A size in bytes: `512MB`, `1.5G`, `64MiB`; a plain number is bytes. */
export function bytes(bounds: Bounds = { min: 0 }): ValueType<number> {
  return {
    form: '<bytes>',
    read: (value, source) => sizeWithin(parseSize(String(value)), bounds, value, source),
    print: printBytes,
  };
}

/** Memory in bytes, at least 1 MB. A plain number is MB as in resources; from 1048576 on it is bytes. */
export const MEMORY: ValueType<number> = {
  form: '<bytes>',
  read(value, source) {
    const plain = numeric(value);
    return sizeWithin(parseSize(String(value), plain < MIB ? MIB : 1), { min: MIB }, value, source);
  },
  print: printBytes,
};

/** A size in MB: `1024`, `1G`. */
export function megabytes(bounds: Bounds = { min: 0 }): ValueType<number> {
  return {
    form: '<MB|size>',
    read(value, source) {
      const parsed = parseSize(String(value), MIB) / MIB;
      if (Number.isFinite(parsed) && withinBounds(parsed, bounds)) return parsed;
      const reason = Number.isNaN(parsed) ? 'it is not a size' : 'it is out of range';
      return rejectValue(source, value, reason, `give a number of MB, ${boundsText(bounds, String)}, or a size as 2GB`);
    },
    print: String,
  };
}

function sizeWithin(size: number, bounds: Bounds, value: unknown, source: string): number {
  const parsed = Math.round(size);
  if (Number.isSafeInteger(parsed) && withinBounds(parsed, bounds)) return parsed;
  const reason = Number.isNaN(parsed) ? 'it is not a size' : 'it is out of range';
  return rejectValue(source, value, reason, `give ${boundsText(bounds, printBytes)}, such as 512MB or 2GB`);
}

const TRUTHS: ReadonlyMap<unknown, boolean> = new Map<unknown, boolean>([
  [true, true],
  ['true', true],
  ['1', true],
  [false, false],
  ['false', false],
  ['0', false],
]);

/** `--x`, `--no-x`, or a value true or false. */
export const FLAG: ValueType<boolean> = {
  form: '',
  read: (value, source) =>
    TRUTHS.get(value) ?? rejectValue(source, value, 'it is neither true nor false', 'give true or false'),
  print: String,
};

/** Comma-separated strings; in a file also a JSON array. Items are trimmed; empty ones are dropped. */
export const LIST: ValueType<readonly string[]> = {
  form: '<a,b,…>',
  read(value, source) {
    const items: unknown[] = Array.isArray(value) ? value : typeof value === 'string' ? value.split(',') : [null];
    if (!items.every((item) => typeof item === 'string')) {
      return rejectValue(source, value, 'it is not a list of strings', 'give comma-separated values');
    }
    return items.map((item) => item.trim()).filter((item) => item !== '');
  },
  print: (value) => value.join(','),
};

/** Resolves `file:///path` to the content of the file; other values stay. Throws MeteError if it is not readable. */
export function textOrFile(value: string, source: string): string {
  if (!value.startsWith('file://')) return value;
  return readTextFile(value.slice('file://'.length), source).trim();
}

/** JSON stays; a path becomes `file://PATH`. */
export function jsonOrFile(value: string): string {
  return /^\s*[[{]/.test(value) || value.startsWith('file://') ? value : `file://${value}`;
}

/** JSON, or a JSON file (`file:///path`); in a configuration file plain JSON. `check` validates the value. */
export function json<T>(check: (value: unknown, source: string) => T): ValueType<T> {
  return {
    form: '<json|file://path>',
    read(value, source) {
      if (typeof value !== 'string') return check(value, source);
      return check(parseJson(textOrFile(value, source), source, value), source);
    },
    print: (value) => JSON.stringify(value),
  };
}
