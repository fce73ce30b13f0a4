/**
 * Streaming decompression. It is synchronous, since a module's `read` is, and never holds a whole file in memory. gzip
 * uses Node's zlib through minizlib. gzip and zstd verify checksums and support several members or frames.
 */
import { Gunzip } from 'minizlib';
import { createZstdDecoder, loadZstd } from '../../../containers/archive/zstd.js';

export type Compression = 'gzip' | 'zstd';

/** Compressed bytes per step. gzip expands them at most 1,032 times. */
const PIECE_BYTES = 16 * 1024;
const OUTPUT_BYTES = 128 * 1024;

/** Loads the decoders, so that `decompressed` can be synchronous. */
export async function prepareDecompression(kinds: Iterable<string>): Promise<void> {
  for (const kind of kinds) if (kind === 'zstd') await loadZstd();
}

/** Decompresses a stream. A chunk is valid until the next one is requested. Throws for truncated or corrupted data. */
export function decompressed(kind: Compression, chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  return kind === 'gzip' ? gunzipped(chunks) : unzstd(chunks);
}

function* piecesOf(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += PIECE_BYTES) yield chunk.subarray(at, at + PIECE_BYTES);
  }
}

function* gunzipped(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  // minizlib passes unknown options to zlib.
  const options: ConstructorParameters<typeof Gunzip>[0] & { readonly chunkSize: number } = { chunkSize: OUTPUT_BYTES };
  const stream = new Gunzip(options);
  let given: Uint8Array[] = [];
  let failure: unknown = null;
  stream.on('data', (data: Buffer) => given.push(new Uint8Array(data.buffer, data.byteOffset, data.length)));
  stream.on('error', (error) => (failure = error));
  const take = (): Uint8Array[] => {
    if (failure !== null) throw new Error((failure as Error).message.replace(/^zlib: /, ''));
    const taken = given;
    given = [];
    return taken;
  };
  try {
    for (const piece of piecesOf(chunks)) {
      stream.write(Buffer.from(piece.buffer, piece.byteOffset, piece.length));
      yield* take();
    }
    stream.end();
    yield* take();
  } finally {
    stream.close();
  }
}

function* unzstd(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  const decoder = createZstdDecoder();
  try {
    for (const chunk of chunks) yield* decoder.write(chunk);
    decoder.end();
  } finally {
    decoder.close();
  }
}
