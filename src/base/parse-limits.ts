/**
 * Limits on the depth and the number of values of what mete parses. They are checked before anything is built: `{}` is
 * two bytes of text but sixty of memory, and a parser cannot be interrupted. docs/operate/rate-limits.md lists them.
 */
import { MeteError } from './errors.js';

/** That of Mesos' parser. */
export const MAX_NESTING = 200;

/** The most values by kind of input. An empty list or object counts twice. */
export const MAX_VALUES = {
  /** A task has about 30 values in an ACCEPT, and 5 in a RECONCILE. An executor's SUBSCRIBE lists tasks, too. */
  schedulerCall: 2_000_000,
  /** A maintenance schedule may name every machine. */
  operatorCall: 1_000_000,
  /** A job file, and the body of `/apply`. */
  jobs: 1_000_000,
  /** Settings, ACLs, credentials. */
  file: 2_000_000,
  /** What describes one thing: a job, an image, a token, a list of resources. */
  item: 250_000,
} as const;

/**
 * V8 makes a hidden class or a table entry for each key that has not yet followed the same keys in an object. That costs
 * many times as much as a value. Objects with the same fields, such as jobs, share their keys.
 */
export const MAX_KEYS = 200_000;

/**
 * For data that mete has written, and that grows with a cluster, such as a backup. Only a text that consists mostly of
 * empty or nested brackets has more than one value in two characters.
 */
export function maxStoredValues(text: string): number {
  return MAX_VALUES.item + Math.ceil(text.length / 2);
}

/** Names an input in errors. */
export interface InputName {
  readonly field: string;
  readonly value?: unknown;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_LIST = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/** For longer strings the closing quote is searched with `indexOf`, which is native. */
const SHORT_STRING = 64;

/** The position of the closing quote, or the end of the text. */
function endOfString(text: string, start: number): number {
  const short = Math.min(text.length, start + SHORT_STRING);
  let at = start;
  for (; at < short; at++) {
    const code = text.charCodeAt(at);
    if (code === BACKSLASH) at++;
    else if (code === QUOTE) return at;
  }

  for (let end = text.indexOf('"', at); end >= 0; end = text.indexOf('"', end + 1)) {
    let escapes = 0;
    while (end - escapes > at && text.charCodeAt(end - escapes - 1) === BACKSLASH) escapes++;
    if (escapes % 2 === 0) return end;
  }
  return text.length;
}

const FNV_OFFSET = 0x811c9dc5 | 0;
const FNV_PRIME = 0x01000193;

/** Counts keys as `MAX_KEYS` does, by a hash of each key and those before it in its object. */
function hasMoreKeys(text: string, maxKeys: number): boolean {
  const seen = new Set<number>();
  const outer: number[] = [];
  let hash = FNV_OFFSET;
  let start = 0;
  let end = 0;

  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) {
      start = at;
      at = end = endOfString(text, at + 1);
    } else if (code === COLON) {
      for (; start < end; start++) hash = Math.imul(hash ^ text.charCodeAt(start), FNV_PRIME);
      if (seen.add(hash).size > maxKeys) return true;
    } else if (code === OPEN_OBJECT) {
      outer.push(hash);
      hash = FNV_OFFSET;
    } else if (code === CLOSE_OBJECT) {
      hash = outer.pop() ?? FNV_OFFSET;
    }
  }
  return false;
}

/** The first limit that a text exceeds. Its syntax is not checked. */
export function exceededJsonLimit(
  text: string,
  maxValues: number,
  maxKeys: number = MAX_KEYS,
): 'depth' | 'values' | 'keys' | null {
  let depth = 0;
  let values = 0;

  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfString(text, at + 1);
    else if (code === COMMA) values++;
    else if (code < OPEN_LIST) continue;
    else if (code === CLOSE_LIST || code === CLOSE_OBJECT) depth--;
    else if (code === OPEN_LIST || code === OPEN_OBJECT) {
      values++;
      if (++depth > MAX_NESTING) return 'depth';
    }
    if (values > maxValues) return 'values';
  }
  return values > maxKeys && hasMoreKeys(text, maxKeys) ? 'keys' : null;
}

export function tooDeep({ field, value }: InputName): MeteError {
  const reason = `it is nested more than ${MAX_NESTING} levels deep`;
  return new MeteError('INVALID_ARGUMENT', { field, value, reason, hint: 'check its brackets' });
}

export function tooMany({ field, value }: InputName, limit: number, what = 'values'): MeteError {
  const reason = `it has more than ${limit} ${what}`;
  return new MeteError('LIMIT_EXCEEDED', { field, value, reason, hint: 'split it, or make it smaller' });
}

export function tooManyKeys(input: InputName): MeteError {
  return tooMany(input, MAX_KEYS, 'different keys');
}

/** Throws MeteError: INVALID_ARGUMENT for the depth, LIMIT_EXCEEDED for values and keys. Neither quotes the text. */
export function checkJsonLimits(text: string, maxValues: number, input: InputName, maxKeys?: number): void {
  const limit = exceededJsonLimit(text, maxValues, maxKeys);
  if (limit === null) return;

  const name = { value: `${text.length} characters`, ...input };
  if (limit === 'depth') throw tooDeep(name);
  throw limit === 'keys' ? tooManyKeys(name) : tooMany(name, maxValues);
}

/** Throws the errors of `checkJsonLimits`, and the SyntaxError of `JSON.parse`. */
export function parseLimitedJson(text: string, maxValues: number, input: InputName = { field: 'JSON' }): unknown {
  checkJsonLimits(text, maxValues, input);
  return JSON.parse(text);
}
