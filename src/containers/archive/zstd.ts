/**
 * Decompresses zstd with the reference library compiled to WebAssembly (zstddec), because Node's decoder has no
 * synchronous stream. It verifies checksums and supports several frames.
 */

/** Compressed bytes per step. */
const INPUT_BYTES = 16 * 1024;
const OUTPUT_BYTES = 128 * 1024;

/** The part of libzstd used here: https://facebook.github.io/zstd/zstd_manual.html (streaming decompression). */
interface Libzstd {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly malloc: (bytes: number) => number;
  readonly free: (at: number) => void;
  readonly ZSTD_createDCtx: () => number;
  readonly ZSTD_freeDCtx: (context: number) => void;
  readonly ZSTD_decompressStream: (context: number, output: number, input: number) => number;
}

let library: Libzstd | null = null;
let loading: Promise<void> | undefined;

/**
 * libzstd returns errors as the highest unsigned values, which are negative here. Listed are those that users can act
 * on.
 */
const ERRORS: Readonly<Record<number, string>> = {
  [-10]: 'not a zstd frame',
  [-16]: 'window size too large: compress it without --long, or with --long=27',
  [-22]: 'checksum mismatch',
  [-32]: 'dictionaries are not supported',
  [-64]: 'out of memory',
};

/** The descriptors of two buffers for libzstd, three integers each: address, size, position. */
const HEADS_BYTES = 24;

/** Loads the library, so that decoders can be created. */
export function loadZstd(): Promise<void> {
  return (loading ??= load());
}

/** Takes libzstd from the package, whose own loop ignores error codes and never terminates on corrupted data. */
async function load(): Promise<void> {
  // The package is an ES module, which the CommonJS build cannot import statically.
  const { ZSTDDecoder } = await import('zstddec/stream');
  const zstd = new ZSTDDecoder();
  zstd._init = (loaded: unknown): void => {
    ZSTDDecoder.prototype._init.call(zstd, loaded as Parameters<typeof zstd._init>[0]);
    library = (loaded as { readonly instance: { readonly exports: Libzstd } }).instance.exports;
  };

  await zstd.init();
}

export function createZstdDecoder(): ZstdDecoder {
  if (library === null) throw new Error('zstd is not loaded');
  return new ZstdDecoder(library);
}

class ZstdDecoder {
  private readonly context: number;
  private readonly heads: number;
  private readonly chunk = new Uint8Array(OUTPUT_BYTES);
  /** What the library expects to follow; 0 at the end of a frame. */
  private left = 0;

  constructor(private readonly lib: Libzstd) {
    this.context = lib.ZSTD_createDCtx();
    this.heads = lib.malloc(HEADS_BYTES + INPUT_BYTES + OUTPUT_BYTES);
  }

  /** Decompressed chunks; each is valid until the next one is requested. Throws Error for corrupted data. */
  *write(chunk: Uint8Array): Generator<Uint8Array> {
    for (let at = 0; at < chunk.length; at += INPUT_BYTES) yield* this.step(chunk.subarray(at, at + INPUT_BYTES));
  }

  /** Throws Error if the data is truncated. */
  end(): void {
    if (this.left !== 0) throw new Error('unexpected end of file');
  }

  /** Frees its memory. */
  close(): void {
    this.lib.ZSTD_freeDCtx(this.context);
    this.lib.free(this.heads);
  }

  private *step(piece: Uint8Array): Generator<Uint8Array> {
    const { memory } = this.lib;
    const input = this.heads + HEADS_BYTES;
    const output = input + INPUT_BYTES;
    new Uint8Array(memory.buffer).set(piece, input);
    for (let read = 0, isFull = false; read < piece.length || isFull;) {
      new Uint32Array(memory.buffer, this.heads, 6).set([input, piece.length, read, output, OUTPUT_BYTES, 0]);
      this.left = this.lib.ZSTD_decompressStream(this.context, this.heads + HEADS_BYTES / 2, this.heads);
      if (this.left < 0) throw new Error(ERRORS[this.left] ?? `zstd error ${-this.left}`);
      // If the memory has grown, its buffer was replaced.
      const [, , nowRead, , , written] = new Uint32Array(memory.buffer, this.heads, 6);
      read = nowRead!;
      isFull = written === OUTPUT_BYTES;
      this.chunk.set(new Uint8Array(memory.buffer, output, written));
      if (written! > 0) yield this.chunk.subarray(0, written);
    }
  }
}
