/** Reads a file in chunks. It is opened when the first chunk is read, so that an error reaches the reader. */
import { createReadStream } from 'node:fs';

const CHUNK_BYTES = 1 << 18;

export async function* fileChunks(path: string): AsyncGenerator<Buffer, void, void> {
  yield* createReadStream(path, { highWaterMark: CHUNK_BYTES }) as AsyncIterable<Buffer>;
}
