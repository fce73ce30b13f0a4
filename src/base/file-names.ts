/**
 * File names as text. Linux names are bytes, which need not be UTF-8: other bytes become the lone surrogates U+DC80 to
 * U+DCFF, as with `surrogateescape` in Python, so that no two names are equal and each file can be opened.
 */
import { isUtf8 } from 'node:buffer';

const ESCAPED = /([\udc80-\udcff])/u;
const FIRST = 0xdc00;
/** Stands for bytes that are not UTF-8, also in texts of Node. */
export const REPLACEMENT = '\ufffd';

/** The longest character of UTF-8. */
const MAX_BYTES = 4;

/** The text of a name or path. Under Yarn's Plug'n'Play, `realpath` and `readlink` return text in every encoding. */
export function nameOf(bytes: Buffer | string): string {
  if (typeof bytes === 'string') return bytes;
  if (isUtf8(bytes)) return bytes.toString();
  let name = '';
  for (let at = 0; at < bytes.length;) {
    let end = at + 1;
    while (end - at <= MAX_BYTES && end <= bytes.length && !isUtf8(bytes.subarray(at, end))) end++;
    const isCharacter = end - at <= MAX_BYTES && end <= bytes.length;
    name += isCharacter ? bytes.toString('utf8', at, end) : String.fromCharCode(FIRST + bytes[at]!);
    at = isCharacter ? end : at + 1;
  }
  return name;
}

/** The path for functions of `node:fs`. */
export function pathOf(name: string): string | Buffer {
  if (!ESCAPED.test(name)) return name;
  // Every second part is an escaped byte.
  const bytesOf = (part: string, i: number): Buffer =>
    i % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) - FIRST);
  return Buffer.concat(name.split(ESCAPED).map(bytesOf));
}

/** The text of a name for people and for texts in UTF-8. Names that differ may be shown alike. */
export function shownAs(name: string): string {
  return name.replace(/[\udc80-\udcff]/gu, REPLACEMENT);
}

/**
 * A name as valid Unicode from which `unquoteName` restores it, for JSON and URLs. A byte that is not UTF-8 becomes the
 * replacement character and `%E9`. Other names stay as they are, unless they contain such a sequence.
 */
export function quoteName(name: string): string {
  const quote = (byte: number): string => `${REPLACEMENT}%${byte.toString(16).toUpperCase()}`;
  return name.replace(/[\udc80-\udcff]|\ufffd(?=%[89A-F][\dA-F])/gu, (text) =>
    [...Buffer.from(pathOf(text))].map(quote).join(''),
  );
}

/** Only bytes above 127 are quoted, so this adds no slash or dot to a path. */
export function unquoteName(text: string): string {
  const unquote = (_all: string, hex: string): string => String.fromCharCode(FIRST + parseInt(hex, 16));
  return nameOf(pathOf(text.replace(/\ufffd%([89A-F][\dA-F])/g, unquote)));
}
