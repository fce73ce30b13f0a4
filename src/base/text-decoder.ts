/**
 * Decodes text files: UTF-8 with or without a byte order mark, UTF-16 as PowerShell writes it, and Windows-1252 where
 * no other code page gives another text. Other encodings are rejected with a hint how to convert them. All line ends
 * become `\n`.
 */
import { invalid } from './errors.js';

/** Source of the bytes, for errors: a flag or field, and its path. */
export interface TextSource {
  readonly field: string;
  readonly value: unknown;
}

/** Decodes text in pieces. Both functions throw MeteError INVALID_ARGUMENT. */
export interface TextReader {
  write(bytes: Uint8Array): string;
  /** Returns the rest after the last piece. */
  end(): string;
}

/** Decodes a whole file. Throws MeteError INVALID_ARGUMENT. */
export function decodeText(bytes: Uint8Array, source: TextSource): string {
  const reader = createTextReader(source);
  return reader.write(bytes) + reader.end();
}

interface Decoder {
  decode(bytes: Uint8Array, isLast: boolean): string;
}

const EMPTY = new Uint8Array(0);

export function createTextReader(source: TextSource): TextReader {
  let decoder: Decoder | null = null;
  let waiting: Uint8Array = EMPTY;
  // A piece may end between \r and \n.
  let hasReturn = false;
  const take = (bytes: Uint8Array, isLast: boolean): string => {
    if (decoder === null) {
      waiting = joined(waiting, bytes);
      if (waiting.length < MAX_MARK && !isLast) return '';
      bytes = waiting;
      waiting = EMPTY;
      const { encoding, markBytes } = encodingOf(bytes, source);
      decoder = encoding === 'utf-8' ? createByteDecoder(source) : createUtf16Decoder(encoding, source);
      bytes = bytes.subarray(markBytes);
    }
    let text = (hasReturn ? '\r' : '') + decoder.decode(bytes, isLast);
    hasReturn = !isLast && text.endsWith('\r');
    if (hasReturn) text = text.slice(0, -1);
    return text.includes('\r') ? text.replace(/\r\n?/g, '\n') : text;
  };
  return { write: (bytes) => take(bytes, false), end: () => take(EMPTY, true) };
}

function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  if (first.length === 0) return second;
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}

function refuse({ field, value }: TextSource, reason: string, hint: string): never {
  throw invalid(field, value, reason, hint);
}

const SAVE_AS_UTF8 = 'save it as UTF-8';

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

interface Detected {
  readonly encoding: Encoding;
  /** Length of the byte order mark. */
  readonly markBytes: number;
}

/** Magic numbers of files, longer ones first: an encoding, or the reason for rejecting the file. */
const MARKS: readonly (readonly [bytes: readonly number[], says: Encoding | { reason: string; hint: string }])[] = [
  [[0xff, 0xfe, 0, 0], { reason: 'it is in UTF-32', hint: SAVE_AS_UTF8 }],
  [[0, 0, 0xfe, 0xff], { reason: 'it is in UTF-32', hint: SAVE_AS_UTF8 }],
  [[0x50, 0x4b, 3, 4], { reason: 'it is a workbook or a zip archive, not text', hint: 'export it as CSV or text' }],
  [[0x50, 0x41, 0x52, 0x31], { reason: 'it is a Parquet file, not text', hint: 'export it as CSV or JSON' }],
  [[0xef, 0xbb, 0xbf], 'utf-8'],
  [[0xff, 0xfe], 'utf-16le'],
  [[0xfe, 0xff], 'utf-16be'],
  [[0xd0, 0xcf, 0x11, 0xe0], { reason: 'it is a workbook or document, not text', hint: 'export it as CSV or text' }],
  [[0x25, 0x50, 0x44, 0x46, 0x2d], { reason: 'it is a PDF file, not text', hint: 'export it as text' }],
  [[0x37, 0x7a, 0xbc, 0xaf, 0x27, 0x1c], { reason: 'it is a 7z archive, not text', hint: 'extract it with 7z x' }],
  [[0x1f, 0x8b], compressed('gzip', 'gunzip')],
  [[0x28, 0xb5, 0x2f, 0xfd], compressed('zstd', 'unzstd')],
  [[0xfd, 0x37, 0x7a, 0x58, 0x5a, 0], compressed('xz', 'unxz')],
  [[0x04, 0x22, 0x4d, 0x18], compressed('lz4', 'unlz4')],
  // BZh, the block size as a digit, and the start of π
  ...Array.from('123456789', (_, i) => {
    return [[0x42, 0x5a, 0x68, 0x31 + i, 0x31, 0x41], compressed('bzip2', 'bunzip2')] as const;
  }),
];
const MAX_MARK = 6;

function compressed(program: string, reverse: string): { reason: string; hint: string } {
  return { reason: `it is compressed with ${program}`, hint: `decompress it with ${reverse}` };
}

function encodingOf(bytes: Uint8Array, source: TextSource): Detected {
  const [mark, says = 'utf-8'] = MARKS.find(([first]) => first.every((byte, i) => bytes[i] === byte)) ?? [[]];
  if (typeof says === 'object') return refuse(source, says.reason, says.hint);
  return { encoding: mark.length > 0 ? says : withoutMark(bytes, source), markBytes: mark.length };
}

/**
 * Detects UTF-16 without a byte order mark: text has no NUL characters, but each ASCII character has a zero byte in
 * UTF-16, always on the same side.
 */
function withoutMark(bytes: Uint8Array, source: TextSource): Encoding {
  let even = 0;
  let odd = 0;
  for (let at = bytes.indexOf(0); at >= 0; at = bytes.indexOf(0, at + 1)) {
    if (at % 2 === 0) even++;
    else odd++;
  }
  if (even + odd === 0) return 'utf-8';
  const isMostlyAscii = (even + odd) * 4 >= bytes.length;
  if (isMostlyAscii && odd > even * CLEARLY) return 'utf-16le';
  if (isMostlyAscii && even > odd * CLEARLY) return 'utf-16be';
  return refuse(source, 'it has NUL bytes: it is binary, or UTF-16 without a byte order mark', SAVE_AS_UTF8);
}

/** Some characters have their zero byte on the other side, such as 一 (U+4E00). */
const CLEARLY = 8;

function createUtf16Decoder(encoding: 'utf-16le' | 'utf-16be', source: TextSource): Decoder {
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  return {
    decode(bytes, isLast) {
      try {
        return decoder.decode(bytes, { stream: !isLast });
      } catch {
        return refuse(source, 'it starts as UTF-16 and has invalid bytes later', SAVE_AS_UTF8);
      }
    },
  };
}

/** Decodes UTF-8, or Windows-1252 from the first line on that is not valid UTF-8. */
function createByteDecoder(source: TextSource): Decoder {
  const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
  let rest: Uint8Array = EMPTY;
  let lines = 1;
  let seen: 'ascii' | 'utf-8' | 'windows-1252' = 'ascii';
  const decodeWords = (bytes: Uint8Array): string => {
    if (bytes.includes(0)) refuse(source, 'it has NUL bytes: it is binary, not text', 'give a text file');
    try {
      const text = utf8.decode(bytes);
      const isAscii = text.length === bytes.length;
      if (isAscii || seen !== 'windows-1252') {
        if (!isAscii) seen = 'utf-8';
        return text;
      }
    } catch {
      // It may be Windows-1252.
    }
    const text = seen === 'utf-8' ? null : decodeWindows1252(bytes);
    if (text === null) return refuseBytes(bytes, utf8, lines, source);
    seen = 'windows-1252';
    return text;
  };
  return {
    decode(bytes, isLast) {
      const all = joined(rest, bytes);
      const end = isLast ? all.length : endOfWords(all);
      rest = all.slice(end);
      const words = all.subarray(0, end);
      const text = decodeWords(words);
      for (let at = words.indexOf(NEWLINE); at >= 0; at = words.indexOf(NEWLINE, at + 1)) lines++;
      return text;
    },
  };
}

const NEWLINE = 10;

/** Longer words are split. */
const MAX_WORD_BYTES = 1 << 16;

/** Returns the position after the last character that ends a word; never splits a multi-byte character. */
function endOfWords(bytes: Uint8Array): number {
  let end = bytes.length;
  while (end > 0 && bytes[end - 1]! >= 0x41) end--;
  if (end > 0 || bytes.length < MAX_WORD_BYTES) return end;
  end = bytes.length;
  while (end > 0 && bytes[end - 1]! > 0x7f) end--;
  return end;
}

/** Rejects the text and names the first unreadable line. */
function refuseBytes(
  bytes: Uint8Array,
  utf8: InstanceType<typeof TextDecoder>,
  firstLine: number,
  source: TextSource,
): never {
  let line = firstLine;
  for (let start = 0, at = firstLine; start < bytes.length; at++) {
    const newline = bytes.indexOf(NEWLINE, start);
    const end = newline < 0 ? bytes.length : newline + 1;
    const own = bytes.subarray(start, end);
    if (own.some((byte) => byte > 0x7f)) line = at;
    try {
      utf8.decode(own);
    } catch {
      break;
    }
    start = end;
  }
  const reason = `line ${line} is not UTF-8; it may be Windows-1252 or another code page`;
  return refuse(source, reason, `${SAVE_AS_UTF8}, or convert it: iconv -f WINDOWS-1252 -t UTF-8 OLD > NEW`);
}

/**
 * Letters with the same code in the Windows code pages for western and central Europe and Turkey (1252, 1250, 1254).
 * Without á, because consoles (code page 850) have ß there.
 */
const SHARED_LETTERS = 'ÁÂÄÇÉËÍÎÓÔÖÚÜßâäçéëíîóôöúü';
const FOREIGN = /[\x80-\xff]+/g;
const SHARED = new RegExp(`^[${SHARED_LETTERS}]{1,2}$`);

/**
 * Returns null if another code page is possible: letters of other scripts appear in groups, these among ASCII letters.
 */
function decodeWindows1252(bytes: Uint8Array): string | null {
  // The shared letters are those of Latin-1, whose bytes are the code points.
  let text = '';
  for (let at = 0; at < bytes.length; at += CODES_AT_ONCE) {
    text += String.fromCharCode(...bytes.subarray(at, at + CODES_AT_ONCE));
  }
  for (const { 0: letters, index } of text.matchAll(FOREIGN)) {
    const around = text.charAt(index - 1) + text.charAt(index + letters.length);
    if (!SHARED.test(letters) || !/[a-z]/i.test(around)) return null;
  }
  return text;
}

const CODES_AT_ONCE = 4096;
