/** Takes what user code writes to the standard streams of its thread, for the client. */
import { AsyncResource } from 'node:async_hooks';
import type { Socket } from 'node:net';

export const STREAMS = ['stdout', 'stderr'] as const;

/** Each write that waits in a stream costs several hundred bytes, so this many are joined. */
const JOINED_WRITES = 1000;

type Callback = (error?: Error | null) => void;

/** Joins the writes to a full stream. They must have the same callback, as those of `console` do. */
class JoinedWrites {
  private readonly chunks: Buffer[] = [];
  private callback: Callback | undefined;
  private bound: Callback | undefined;
  private isScheduled = false;

  constructor(private readonly write: (bytes: Buffer, done: Callback) => void) {}

  add(bytes: Buffer, callback: Callback | undefined): void {
    if (callback !== this.callback || this.chunks.length === JOINED_WRITES) this.flush();
    if (this.chunks.length === 0) [this.callback, this.bound] = [callback, callback && AsyncResource.bind(callback)];
    this.chunks.push(bytes);

    if (this.isScheduled) return;
    this.isScheduled = true;
    process.nextTick(() => {
      this.isScheduled = false;
      this.flush();
    });
  }

  flush(): void {
    const { bound } = this;
    const count = this.chunks.length;
    if (count === 0) return;

    this.write(Buffer.concat(this.chunks.splice(0)), (error) => {
      for (let i = 0; i < count; i++) bound?.(error);
    });
  }
}

/**
 * Passes what is written to the standard streams to `onWrite`, with the index of the stream. It returns whether to
 * write the bytes, too. The result ends the tap.
 */
export function tapOutput(onWrite: (index: number, bytes: Buffer) => boolean): () => void {
  let isOver = false;
  const undo = STREAMS.map((name, index) => {
    const stream: NodeJS.WriteStream = process[name];
    const write = Reflect.get(stream, 'write') as (...given: unknown[]) => boolean;
    const emit = Reflect.get(stream, 'emit') as (...given: unknown[]) => boolean;
    // After `drain`, a writer resumes in its own async context, so its output is attributed to the right call.
    // A writer waits after a refused write, or without any if it finds the stream full of an earlier call's output.
    let waiter: AsyncResource | undefined;
    const noteWait = (): void => void (waiter = new AsyncResource('drain'));
    const noteListener = (event: string | symbol): void => {
      if (event === 'drain') noteWait();
    };
    const emitTap = (...given: unknown[]): boolean =>
      given[0] === 'drain' && waiter !== undefined
        ? waiter.runInAsyncScope(emit, stream, ...given)
        : emit.apply(stream, given);
    const joined = new JoinedWrites((bytes, done) => write.call(stream, bytes, done));
    const tap = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
      const encoding = typeof rest[0] === 'string' ? (rest[0] as BufferEncoding) : 'utf8';
      const bytes = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : Buffer.from(chunk);
      if (isOver) return write.call(stream, chunk, ...rest);
      const done = typeof rest.at(-1) === 'function' ? (rest.pop() as Callback) : undefined;
      if (!onWrite(index, bytes)) {
        if (done !== undefined) process.nextTick(done);
        return true;
      }
      if (stream.writableNeedDrain) {
        joined.add(bytes, done);
        noteWait();
        return false;
      }
      joined.flush();
      const hasRoom = write.call(stream, chunk, rest[0], done && AsyncResource.bind(done));
      if (!hasRoom) noteWait();
      return hasRoom;
    };
    const end = Reflect.get(stream, 'end') as (...given: unknown[]) => typeof stream;
    // Later calls need the stream, so it stays open.
    const endTap = (...given: unknown[]): typeof stream => {
      if (isOver) return end.apply(stream, given);
      const done = typeof given.at(-1) === 'function' ? (given.pop() as () => void) : undefined;
      if (given[0] != null) tap(given[0] as string | Uint8Array, given[1]);
      if (done !== undefined) process.nextTick(done);
      // `pipeline` and `finished` wait for both.
      for (const event of ['finish', 'close']) process.nextTick(() => stream.emit(event));
      return stream;
    };
    stream.write = tap;
    stream.end = endTap;
    stream.emit = emitTap;
    stream.on('newListener', noteListener);
    return (): void => {
      joined.flush();
      stream.off('newListener', noteListener);
      // Other code may have replaced the taps in turn.
      if (stream.write === tap) stream.write = write;
      if (stream.end === endTap) stream.end = end;
      if (stream.emit === emitTap) stream.emit = emit;
    };
  });
  return () => {
    isOver = true;
    for (const each of undo) each();
  };
}

/** Passes all output to `send`, which writes it to `socket`. The result ends that. */
export function forwardOutput(socket: Socket, send: (index: number, bytes: Buffer) => void): () => void {
  let isPaused = false;

  // Backpressure: while the streams are corked, their writers get no `drain` and no callback.
  const pause = (): void => {
    if (!isPaused) for (const name of STREAMS) process[name].cork();
    isPaused = true;
  };
  const resume = (): void => {
    if (!isPaused) return;
    isPaused = false;
    for (const name of STREAMS) process[name].uncork();
  };
  for (const event of ['drain', 'close']) socket.on(event, resume);

  const endTap = tapOutput((index, bytes) => {
    send(index, bytes);
    if (socket.writableNeedDrain) pause();
    return true;
  });
  return () => {
    resume();
    endTap();
  };
}
