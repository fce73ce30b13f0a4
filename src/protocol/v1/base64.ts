/**
 * Standard base64 with padding, as in the JSON of Mesos. When decoding, whitespace is skipped and padding ends the
 * data.
 */

const CHARACTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const CODES = Uint8Array.from(CHARACTERS, (character) => character.charCodeAt(0));
const PADDING = '='.charCodeAt(0);

/** The value of each character: six bits, or one of these. */
const BLANK = 64;
const INVALID = 65;
const MEANINGS = new Uint8Array(256).fill(INVALID);
CODES.forEach((code, bits) => (MEANINGS[code] = bits));
for (const blank of ' \t\n\v\f\r') MEANINGS[blank.charCodeAt(0)] = BLANK;

const decoder = new TextDecoder();

/** V8 keeps arrays up to this length on its heap; the decoder would first move them out, which is slow. */
const SHORT_TEXT = 64;

/** Encodes to bytes and converts them to a string once, which is much faster for large inputs. */
export function toBase64(bytes: Uint8Array): string {
  const out = new Uint8Array(Math.ceil(bytes.length / 3) * 4);
  let length = 0;
  for (let i = 0; i < bytes.length; i += 3) {
    const left = bytes.length - i;
    const bits = (bytes[i]! << 16) | ((bytes[i + 1] ?? 0) << 8) | (bytes[i + 2] ?? 0);
    out[length++] = CODES[bits >>> 18]!;
    out[length++] = CODES[(bits >>> 12) & 63]!;
    out[length++] = left > 1 ? CODES[(bits >>> 6) & 63]! : PADDING;
    out[length++] = left > 2 ? CODES[bits & 63]! : PADDING;
  }
  return length <= SHORT_TEXT ? String.fromCharCode.apply(null, out as unknown as number[]) : decoder.decode(out);
}

/** Decodes a text; returns the first invalid character instead if there is one. */
export function fromBase64(text: string): { readonly bytes: Uint8Array } | { readonly invalid: string } {
  let end = text.length;
  while (text.charCodeAt(end - 1) === PADDING) end--;

  const out = new Uint8Array(Math.floor((end * 3) / 4));
  let length = 0;
  let bits = 0;
  let count = 0;
  for (let i = 0; i < end; i++) {
    const code = text.charCodeAt(i);
    if (code === PADDING) break;
    const value = MEANINGS[code] ?? INVALID;
    if (value === BLANK) continue;
    if (value === INVALID) return { invalid: text[i]! };
    bits = ((bits << 6) | value) & 0xffffff;
    count += 6;
    if (count < 8) continue;
    count -= 8;
    out[length++] = (bits >>> count) & 0xff;
  }
  return { bytes: length === out.length ? out : out.slice(0, length) };
}
