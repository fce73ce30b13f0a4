/** Parses JSON bodies like Mesos: at most 200 levels deep, with the error texts of its parser. */
import { MeteError } from '../../base/errors.js';
import { utf8Body } from './body-text.js';

/** Maximum nesting depth. */
const MAX_DEPTH = 200;

/**
 * Maximum number of values: a value of two bytes needs sixty in memory. More values would exceed `FRAME_LIMITS` of
 * protocol/codec/codec.ts anyway.
 */
const MAX_VALUES = 8_000_000;

/** Characters of the text in a syntax error. */
const NEAR_LENGTH = 100;

export interface ParseBodyOptions {
  /** Accepts lone surrogates: `"\ud83d"`. */
  readonly allowsSurrogates?: boolean;
}

/**
 * Parses a body. Throws MeteError: INVALID_MESSAGE with Mesos' text as `reason`, LIMIT_EXCEEDED for too many values.
 * Like Mesos it rejects lone surrogates: they cannot be encoded in UTF-8, so an agent would get another id than the
 * master.
 */
export function parseJsonBody(body: Uint8Array, { allowsSurrogates = false }: ParseBodyOptions = {}): unknown {
  const bytes = bytesOf(body);
  const text = bytes.toString();
  // Check before parsing: a bracket is one byte in the text, but sixty as an array in memory.
  if (isDeep(bytes)) throw unreadable(text, 0);
  let value: unknown;
  try {
    value = JSON.parse(text) as unknown;
  } catch (error) {
    throw unreadable(text, positionOf(text, (error as Error).message), error);
  }
  const surrogate = allowsSurrogates || !text.includes('\\u') ? -1 : loneSurrogateIn(text);
  if (surrogate >= 0) throw unreadable(text, surrogate);
  return value;
}

/** Escapes of a surrogate pair, or of a single surrogate. */
const SURROGATES = /\\ud[89ab]..\\ud[c-f]|\\ud[89a-f]/gi;

/** The position of the first surrogate without its pair in valid JSON; -1 if there is none. */
function loneSurrogateIn(text: string): number {
  for (const { 0: found, index } of text.matchAll(SURROGATES)) {
    let start = index;
    while (text[start - 1] === '\\') start--;
    // After an escaped backslash the first escape is plain text.
    const isText = (index - start) % 2 === 1;
    const isPair = found.length > '\\ud8'.length;
    if (isText === isPair) return index;
  }
  return -1;
}

function bytesOf(body: Uint8Array): Buffer {
  try {
    return utf8Body(body);
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    const { field, value, reason, hint } = error;
    const text = `Failed to parse body into JSON: ${reason}`;
    throw new MeteError('INVALID_MESSAGE', { field, value, reason: text, hint, cause: error });
  }
}

const [QUOTE, BACKSLASH] = Buffer.from('"\\') as unknown as [number, number];
const COMMA = 0x2c;
const [OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d];

/** Whether the nesting depth exceeds the limit. Throws MeteError (LIMIT_EXCEEDED) for too many values. */
function isDeep(bytes: Buffer): boolean {
  let depth = 0;
  let values = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte === QUOTE) at = endOfString(bytes, at + 1);
    else if (byte === COMMA) values++;
    else if (byte < OPEN_LIST) continue;
    else if (byte === OPEN_LIST || byte === OPEN_OBJECT) {
      values++;
      if (++depth > MAX_DEPTH) return true;
    } else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) depth--;
    if (values > MAX_VALUES) throw tooMany(bytes.length);
  }
  return false;
}

function tooMany(bytes: number): MeteError {
  return new MeteError('LIMIT_EXCEEDED', {
    field: 'body',
    value: `${bytes} bytes`,
    reason: `it has more than ${MAX_VALUES} values`,
    hint: 'split it into several calls',
  });
}

/** For longer strings the closing quote is searched with `indexOf`, which is native. */
const SHORT_STRING = 64;

/** The position of the closing quote, or the end of the bytes. */
function endOfString(bytes: Buffer, start: number): number {
  const short = Math.min(bytes.length, start + SHORT_STRING);
  let at = start;
  for (; at < short; at++) {
    const byte = bytes[at]!;
    if (byte === BACKSLASH) at++;
    else if (byte === QUOTE) return at;
  }
  for (let end = bytes.indexOf(QUOTE, at); end >= 0; end = bytes.indexOf(QUOTE, end + 1)) {
    let escapes = 0;
    while (end - escapes > at && bytes[end - escapes - 1] === BACKSLASH) escapes++;
    if (escapes % 2 === 0) return end;
  }
  return bytes.length;
}

/** The position in a parser error, if it contains one. */
function positionOf(text: string, message: string): number {
  const match = / at position (\d+)/.exec(message);
  if (match !== null) return Number(match[1]);
  return message.includes('end of JSON input') ? text.length : 0;
}

function unreadable(text: string, position: number, cause?: unknown): MeteError {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < position; at = text.indexOf('\n', at + 1)) line++;
  const [near = ''] = text.slice(position, position + NEAR_LENGTH).split('\n', 1);
  const reason = `Failed to parse body into JSON: syntax error at line ${line} near: ${near}`;
  return new MeteError('INVALID_MESSAGE', { field: 'body', value: near, reason, hint: 'send JSON', cause });
}
