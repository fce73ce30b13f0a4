/**
 * Reads the inputs of a task in a worker: from the local file if its size and modification time match, else from the
 * framework through the executor (remote-reads.ts). Inputs are read in chunks, never as a whole, and decompressed or
 * converted to UTF-8 if the module requests it.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { errorMessage, MeteError } from '../../../base/errors.js';
import { pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { WHOLE_FILE } from '../../../modules/byte-work.js';
import { type Conversion, sourceOf, type TaskInput } from '../../../modules/module-task.js';
import { decompressed, prepareDecompression } from './decompress.js';
import { toUtf8 } from './transcode.js';
import { END, FAILED, halfOf, lengthsOf, READ_BYTES, type WorkerMessage } from './worker-protocol.js';

/** Chunk size of file reads. */
const CHUNK_BYTES = 256 * 1024;

export interface Inputs {
  readonly read: (index: number, from: number, to: number) => Iterable<Uint8Array>;
  /** Difference between converted and original bytes so far. */
  readonly inflatedBytes: number;
  readonly close: () => void;
}

/** Opens the local file of an input; null if it does not match. */
function openSame(input: TaskInput): number | null {
  const descriptor = orElse(() => openSync(pathOf(input.path), 'r'), null);
  if (descriptor === null) return null;
  const stat = fstatSync(descriptor);
  if (stat.isFile() && stat.size === input.bytes && stat.mtimeMs === input.mtimeMs) return descriptor;
  closeSync(descriptor);
  return null;
}

/**
 * Reads a range of a file. `file` returns its descriptor and reopens it if it was closed to limit the number of open
 * files.
 */
function* readFile(file: () => number | null, input: TaskInput, from: number, to: number): Generator<Uint8Array> {
  // A plain Uint8Array: V8 would optimize a module's code less if it saw both Buffer and Uint8Array.
  const buffer = new Uint8Array(Math.min(CHUNK_BYTES, to - from));
  for (let at = from; at < to;) {
    const descriptor = file();
    if (descriptor === null) throw new Error(`${input.path} was changed while it was read`);
    const count = readSync(descriptor, buffer, 0, Math.min(buffer.length, to - at), at);
    if (count === 0) throw new Error(`${input.path} was truncated while it was read`);
    at += count;
    yield buffer.subarray(0, count);
  }
}

let nextRead = 1;

function* readRemote(
  post: (message: WorkerMessage) => void,
  input: TaskInput,
  from: number,
  to: number,
): Generator<Uint8Array> {
  const id = nextRead++;
  const buffer = new SharedArrayBuffer(READ_BYTES);
  const lengths = lengthsOf(buffer);
  const chunk = new Uint8Array(Math.min(CHUNK_BYTES, to - from));
  post({ type: 'read', id, url: input.url, from, to, buffer });
  let left = to - from;
  try {
    for (let half = 0; left > 0; half ^= 1) {
      Atomics.wait(lengths, half, 0);
      const length = Atomics.load(lengths, half);
      if (length === FAILED) {
        const text = Buffer.from(halfOf(buffer, half)).toString('utf8').split('\0')[0];
        throw new Error(`input ${input.path} could not be read from the framework: ${text}`);
      }
      if (length === END) throw new Error(`input ${input.path} ended ${left} bytes too early`);
      chunk.set(halfOf(buffer, half).subarray(0, length));
      Atomics.store(lengths, half, 0);
      post({ type: 'more', id });
      left -= length;
      yield chunk.subarray(0, length);
    }
  } finally {
    post({ type: 'stop', id });
  }
}

/** Maximum number of open files. A task may have thousands of inputs. */
const OPEN_FILES = 16;

/** The open files of a task with LRU eviction. */
class OpenFiles {
  private readonly open = new Map<TaskInput, number>();
  /** Inputs without a matching local file. */
  private readonly elsewhere = new Set<TaskInput>();

  descriptorOf(input: TaskInput): number | null {
    const known = this.open.get(input);
    if (known !== undefined) {
      this.open.delete(input);
      this.open.set(input, known);
      return known;
    }
    const descriptor = this.elsewhere.has(input) ? null : openSame(input);
    if (descriptor === null) this.elsewhere.add(input);
    else this.open.set(input, descriptor);
    const [oldest] = this.open.keys();
    if (this.open.size > OPEN_FILES) this.close(oldest!);
    return descriptor;
  }

  closeAll(): void {
    for (const input of this.open.keys()) this.close(input);
  }

  private close(input: TaskInput): void {
    closeSync(this.open.get(input)!);
    this.open.delete(input);
  }
}

/** Extracts a range from a stream that can only be read from its start. */
function* rangeOf(chunks: Iterable<Uint8Array>, from: number, to: number): Generator<Uint8Array> {
  let at = 0;
  for (const chunk of chunks) {
    const part = chunk.subarray(Math.max(0, from - at), Math.max(0, to - at));
    if (part.length > 0) yield part;
    at += chunk.length;
    if (at >= to) return;
  }
}

function* readConverted(
  input: TaskInput,
  kind: Conversion,
  chunks: Iterable<Uint8Array>,
  notes: { inflatedBytes: number },
): Generator<Uint8Array> {
  const counted = function* (): Generator<Uint8Array> {
    for (const chunk of chunks) {
      notes.inflatedBytes -= chunk.length;
      yield chunk;
    }
  };
  try {
    const converted = kind === 'gzip' || kind === 'zstd' ? decompressed(kind, counted()) : toUtf8(kind, counted());
    for (const chunk of converted) {
      notes.inflatedBytes += chunk.length;
      yield chunk;
    }
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    const reason = `truncated or corrupted (${kind}: ${errorMessage(cause)})`;
    const hint = 'compress it again, or leave it out';
    throw new MeteError('INVALID_ARGUMENT', { field: 'input', value: input.path, reason, hint, cause });
  }
}

/** Opens the inputs of a task. Close them afterwards. */
export async function openInputs(
  inputs: readonly TaskInput[],
  post: (message: WorkerMessage) => void,
): Promise<Inputs> {
  const files = new OpenFiles();
  const byIndex = new Map(inputs.map((input) => [input.index, input]));
  const notes = { inflatedBytes: 0 };
  await prepareDecompression(new Set(inputs.flatMap(({ url }) => sourceOf(url).conversion ?? [])));
  const readRaw = (input: TaskInput, url: string, from: number, to: number): Iterable<Uint8Array> => {
    const end = Math.min(to, input.bytes);
    if (!(from < end)) return [];
    if (files.descriptorOf(input) === null) return readRemote(post, { ...input, url }, from, end);
    return readFile(() => files.descriptorOf(input), input, from, end);
  };
  return {
    read: (index, from, to) => {
      const input = byIndex.get(index);
      if (input === undefined) throw new Error(`input ${index} is not one of this task`);
      const { conversion, url } = sourceOf(input.url);
      const first = Math.max(0, from);
      if (conversion === undefined) return readRaw(input, url, first, to);
      if (first >= WHOLE_FILE || !(first < to)) return [];
      const chunks = readRaw(input, url, 0, input.bytes);
      return rangeOf(readConverted(input, conversion, chunks, notes), first, to);
    },
    get inflatedBytes() {
      return notes.inflatedBytes;
    },
    close: () => files.closeAll(),
  };
}
