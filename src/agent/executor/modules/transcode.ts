/** Streaming conversion of text to UTF-8. */
import type { InputFile } from '../../../modules/definition.js';

export type Encoding = NonNullable<InputFile['encoding']>;

/** Converts a stream, without its byte order mark. Invalid and truncated characters become U+FFFD. */
export function* toUtf8(encoding: Encoding, chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  const decoder = new TextDecoder(encoding);
  const encoder = new TextEncoder();
  for (const chunk of chunks) yield encoder.encode(decoder.decode(chunk, { stream: true }));
  yield encoder.encode(decoder.decode());
}
