/**
 * Case-insensitive counting. Words are counted as they are, which is fast; then each distinct word is converted to
 * lower case once. Valid UTF-8 follows Unicode; in other words only the letters A to Z are converted.
 */
import { orElse } from '../base/or-else.js';
import { WordTable } from './word-table.js';

/** Returns a table with all words in lower case. */
export function lowerCase(table: WordTable): WordTable {
  const lowered = new WordTable();
  lowered.reserve(table.words);
  const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
  const encoder = new TextEncoder();
  let ascii = new Uint8Array(64);
  table.each((bytes, from, to, count) => {
    const length = to - from;
    if (length > ascii.length) ascii = new Uint8Array(2 * length);
    let plain = true;
    for (let i = 0; i < length; i++) {
      const byte = bytes[from + i]!;
      ascii[i] = byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte;
      if (byte >= 0x80) plain = false;
    }
    const text = plain ? null : decoded(decoder, bytes.subarray(from, to));
    if (text === null) return lowered.add(ascii, 0, length, count);
    const turned = encoder.encode(text.toLowerCase());
    lowered.add(turned, 0, turned.length, count);
  });
  return lowered;
}

function decoded(decoder: InstanceType<typeof TextDecoder>, bytes: Uint8Array): string | null {
  return orElse(() => decoder.decode(bytes), null);
}
