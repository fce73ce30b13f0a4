/**
 * Decompresses a stream whose format is recognised by its first bytes: gzip, zstd, xz, bzip2 or none. For xz and bzip2
 * the programs of these names are used.
 */
import { spawn } from 'node:child_process';
import { pipeline } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';

const CHUNK_BYTES = 1 << 18;
const MAX_ERROR_CHARACTERS = 1000;

/** Decompressed bytes between turns of the event loop, where the decoder is synchronous. */
const TURN_BYTES = 1 << 21;

const GZIP = Buffer.from([0x1f, 0x8b]);
/** The low four bits of a skippable frame's first byte are free. */
const ZSTD: readonly number[] = [0xfd2fb528, ...Array.from({ length: 16 }, (_, i) => 0x184d2a50 + i)];
/** Formats that a program decompresses, by their first bytes in latin1. */
const PROGRAMS: readonly (readonly [program: 'xz' | 'bzip2', magic: RegExp])[] = [
  ['xz', /^\xfd7zXZ\0/],
  ['bzip2', /^BZh[1-9]1AY&SY/],
];
const MAGIC_BYTES = 10;

/** The first bytes, which the format needs, then the rest. */
async function* joined(first: Buffer, rest: AsyncIterator<Buffer>): AsyncGenerator<Buffer> {
  try {
    yield first;
    for (let next = await rest.next(); next.done !== true; next = await rest.next()) yield next.value;
  } finally {
    await rest.return?.();
  }
}

async function firstBytes(chunks: AsyncIterator<Buffer>): Promise<Buffer> {
  let first: Buffer = Buffer.alloc(0);
  while (first.length < MAGIC_BYTES) {
    const next = await chunks.next();
    if (next.done === true) break;
    first = first.length === 0 ? next.value : Buffer.concat([first, next.value]);
  }
  return first;
}

async function* gunzipped(bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
  // The iteration reports errors of the pipeline.
  pipeline(bytes, gunzip, () => undefined);
  yield* gunzip as AsyncIterable<Buffer>;
}

async function* unzstd(bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  // Loaded when it is needed, because few layers have this format.
  const { createZstdDecoder, loadZstd } = await import('./zstd.js');
  await loadZstd();
  const decoder = createZstdDecoder();
  try {
    let sinceTurn = 0;
    for await (const chunk of bytes) {
      for (const piece of decoder.write(chunk)) {
        yield Buffer.from(piece);
        sinceTurn += piece.length;
        if (sinceTurn < TURN_BYTES) continue;
        sinceTurn = 0;
        await nextTurn();
      }
    }
    decoder.end();
  } finally {
    decoder.close();
  }
}

async function* byProgram(program: string, bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const child = spawn(program, ['--decompress', '--stdout'], { stdio: ['pipe', 'pipe', 'pipe'] });
  let errors = '';
  child.stderr.on('data', (chunk: Buffer) => {
    if (errors.length < MAX_ERROR_CHARACTERS) errors += chunk.toString();
  });
  const ended = new Promise<Error | null>((resolve) => {
    child.once('error', () => resolve(new Error(`it is compressed with ${program}, which is not installed`)));
    child.once('close', (code) => {
      resolve(code === 0 ? null : new Error(errors.trim().split('\n', 1)[0] || `${program} failed`));
    });
  });
  // If the source fails, the program gets an incomplete input, and must not hide the cause.
  let failure: unknown = null;
  const input = async function* (): AsyncGenerator<Buffer> {
    try {
      yield* bytes;
    } catch (error) {
      failure = error;
    }
  };
  pipeline(input(), child.stdin, () => undefined);
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    const problem = await ended;
    if (failure !== null || problem !== null) throw (failure ?? problem) as Error;
  } finally {
    child.kill('SIGKILL');
  }
}

/** The compression that the first bytes of a file show; null: none that is supported. */
export function compressionOf(first: Buffer): 'gzip' | 'zstd' | 'xz' | 'bzip2' | null {
  if (first.subarray(0, GZIP.length).equals(GZIP)) return 'gzip';
  if (first.length >= 4 && ZSTD.includes(first.readUInt32LE())) return 'zstd';
  return PROGRAMS.find(([, magic]) => magic.test(first.toString('latin1', 0, MAGIC_BYTES)))?.[0] ?? null;
}

/** Throws Error for corrupted or truncated data. */
export async function* decompressed(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, void> {
  const chunks = source[Symbol.asyncIterator]();
  const first = await firstBytes(chunks);
  const bytes = joined(first, chunks);
  const compression = compressionOf(first);
  if (compression === null) yield* bytes;
  else if (compression === 'gzip') yield* gunzipped(bytes);
  else if (compression === 'zstd') yield* unzstd(bytes);
  else yield* byProgram(compression, bytes);
}
