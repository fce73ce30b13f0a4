/** Decodes text files, which must be in UTF-8. A byte order mark is dropped, and all line ends become `\n`. */
import { invalid } from './errors.js';
import { orElse } from './or-else.js';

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

export function createTextReader({ field, value }: TextSource): TextReader {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  const decode = (bytes: Uint8Array | undefined): string => {
    const text = orElse(() => decoder.decode(bytes, { stream: bytes !== undefined }), null);
    // Text has no NUL characters, but UTF-16 and many binary files would pass as UTF-8 with them.
    if (text !== null && !text.includes('\0')) return text;
    throw invalid(field, value, 'it is not UTF-8 text', 'save it as UTF-8, or convert it: iconv -f ENCODING -t UTF-8');
  };

  // A piece may end between \r and \n.
  let endsInReturn = false;
  const take = (bytes?: Uint8Array): string => {
    const decoded = decode(bytes);
    const text = endsInReturn && decoded.startsWith('\n') ? decoded.slice(1) : decoded;
    if (decoded !== '') endsInReturn = decoded.endsWith('\r');
    return text.includes('\r') ? text.replace(/\r\n?/g, '\n') : text;
  };
  return { write: take, end: () => take() };
}
