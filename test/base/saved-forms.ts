/** Encodings in which text files are saved, for tests of everything that reads files. */

type Save = (text: string) => Buffer;

const withCrLf = (text: string): string => text.replaceAll('\n', '\r\n');

/** Forms that decode to the same text. */
export const SAVED_FORMS: Readonly<Record<string, Save>> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a byte order mark': (text) => Buffer.from(`\ufeff${text}`),
  'UTF-8 with CRLF': (text) => Buffer.from(withCrLf(text)),
  'UTF-8 with CR': (text) => Buffer.from(text.replaceAll('\n', '\r')),
  'with blank lines at the end': (text) => Buffer.from(`${text}\n\n \n`),
};

/** Encodings that are rejected. Notepad calls Windows-1252 ANSI; it is for texts without characters above U+00FF. */
export const REJECTED_FORMS: Readonly<Record<string, Save>> = {
  'Windows-1252': (text) => Buffer.from(text, 'latin1'),
  'UTF-16LE as PowerShell writes it': (text) => Buffer.from(`\ufeff${withCrLf(text)}`, 'utf16le'),
  'UTF-16BE with a byte order mark': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
};
