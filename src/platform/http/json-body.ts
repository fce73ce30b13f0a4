/** Parses JSON bodies like Mesos: at most 200 levels deep, with the error texts of its parser. */
import { isUtf8 } from 'node:buffer';
import { MeteError } from '../../base/errors.js';
import { exceededJsonLimit, MAX_VALUES, tooDeep, tooMany, tooManyKeys } from '../../base/parse-limits.js';
import { decodeText } from '../../base/text-decoder.js';

/** Characters of the text in a syntax error. */
const NEAR_LENGTH = 100;

export interface ParseBodyOptions {
  readonly maxValues?: number;
  /** Accepts lone surrogates: `"\ud83d"`. */
  readonly allowsSurrogates?: boolean;
}

/**
 * Parses a body. Throws MeteError: INVALID_MESSAGE with Mesos' text as `reason`, LIMIT_EXCEEDED for too many values.
 * Like Mesos it rejects lone surrogates: they cannot be encoded in UTF-8, so an agent would get another id than the
 * master.
 */
export function parseJsonBody(body: Uint8Array, options: ParseBodyOptions = {}): unknown {
  const { maxValues = MAX_VALUES.item, allowsSurrogates = false } = options;
  const text = textOf(body);
  const limit = exceededJsonLimit(text, maxValues);
  if (limit === 'depth') throw unreadable(text, 0, undefined, ` (${tooDeep({ field: 'body' }).reason})`);
  if (limit === 'values') throw tooMany({ field: 'body', value: `${body.length} bytes` }, maxValues);
  if (limit === 'keys') throw tooManyKeys({ field: 'body', value: `${body.length} bytes` });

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

function textOf(body: Uint8Array): string {
  // A streaming decoder is several times slower, and most calls have a small body without a byte order mark.
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  if (bytes[0] !== 0xef && isUtf8(bytes)) return bytes.toString();

  try {
    return decodeText(bytes, { field: 'body', value: `${bytes.length} bytes` });
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    const { field, value, reason, hint } = error;
    const text = `Failed to parse body into JSON: ${reason}`;
    throw new MeteError('INVALID_MESSAGE', { field, value, reason: text, hint, cause: error });
  }
}

/** The position in a parser error, if it contains one. */
function positionOf(text: string, message: string): number {
  const match = / at position (\d+)/.exec(message);
  if (match !== null) return Number(match[1]);
  return message.includes('end of JSON input') ? text.length : 0;
}

function unreadable(text: string, position: number, cause?: unknown, note = ''): MeteError {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < position; at = text.indexOf('\n', at + 1)) line++;
  const [near = ''] = text.slice(position, position + NEAR_LENGTH).split('\n', 1);
  const reason = `Failed to parse body into JSON: syntax error at line ${line} near: ${near}${note}`;
  return new MeteError('INVALID_MESSAGE', { field: 'body', value: near, reason, hint: 'send JSON', cause });
}
