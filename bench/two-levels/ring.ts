/** A queue of byte batches in shared memory, from one thread to one other. */

/** Positions in the header: bytes written and bytes read so far, both modulo 2³². */
const WRITTEN = 0;
const READ = 16;
const HEADER_BYTES = 128;
const LENGTH_BYTES = 4;

/** `bytes` is a power of two. */
export function ringMemory(bytes: number): SharedArrayBuffer {
  return new SharedArrayBuffer(HEADER_BYTES + bytes);
}

export class Ring {
  private readonly header: Int32Array;
  private readonly bytes: Uint8Array;
  private readonly length = Buffer.alloc(LENGTH_BYTES);
  private batch = Buffer.alloc(0);

  constructor(memory: SharedArrayBuffer) {
    this.header = new Int32Array(memory, 0, HEADER_BYTES / 4);
    this.bytes = new Uint8Array(memory, HEADER_BYTES);
  }

  /** Returns false if there is no room now. */
  write(batch: Uint8Array): boolean {
    const { header, bytes, length } = this;
    const size = LENGTH_BYTES + batch.length;
    if (size > bytes.length) throw new RangeError(`a batch of ${size} bytes exceeds the ring`);
    const at = Atomics.load(header, WRITTEN);
    if (((at - Atomics.load(header, READ)) | 0) + size > bytes.length) return false;
    length.writeUInt32LE(batch.length);
    this.copyIn(length, at);
    this.copyIn(batch, at + LENGTH_BYTES);
    Atomics.store(header, WRITTEN, at + size);
    return true;
  }

  /** The next batch, valid until the next call; null if there is none. */
  read(): Buffer | null {
    const { header, length } = this;
    const at = Atomics.load(header, READ);
    if (at === Atomics.load(header, WRITTEN)) return null;
    this.copyOut(length, at);
    const size = length.readUInt32LE();
    if (size > this.batch.length) this.batch = Buffer.alloc(2 * size);
    const batch = this.batch.subarray(0, size);
    this.copyOut(batch, at + LENGTH_BYTES);
    Atomics.store(header, READ, at + LENGTH_BYTES + size);
    return batch;
  }

  private copyIn(from: Uint8Array, position: number): void {
    const at = position & (this.bytes.length - 1);
    const room = this.bytes.length - at;
    this.bytes.set(from.subarray(0, room), at);
    this.bytes.set(from.subarray(room));
  }

  private copyOut(to: Uint8Array, position: number): void {
    const at = position & (this.bytes.length - 1);
    const first = this.bytes.subarray(at, at + to.length);
    to.set(first);
    to.set(this.bytes.subarray(0, to.length - first.length), first.length);
  }
}

/** A thread without work sleeps for at most this time before it reports that the other one has failed. */
const TIMEOUT_MS = 60_000;

/** Wakes a thread when one of its rings has changed. */
export class Signal {
  private readonly changes: Int32Array;

  constructor(readonly memory = new SharedArrayBuffer(4)) {
    this.changes = new Int32Array(memory);
  }

  notify(): void {
    Atomics.add(this.changes, 0, 1);
    Atomics.notify(this.changes, 0);
  }

  /** Repeats an attempt after each change, until it has a result. Returns it with the time asleep. */
  until<T>(attempt: () => T | null | false): { readonly result: T; readonly sleptMs: number } {
    for (let sleptMs = 0; ; ) {
      const seen = Atomics.load(this.changes, 0);
      const result = attempt();
      if (result !== null && result !== false) return { result, sleptMs };
      const startMs = performance.now();
      if (Atomics.wait(this.changes, 0, seen, TIMEOUT_MS) === 'timed-out') throw new Error('no response of a thread');
      sleptMs += performance.now() - startMs;
    }
  }
}
