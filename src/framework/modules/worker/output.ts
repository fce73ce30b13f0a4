/** Takes what user code writes to the standard streams of its thread, for the client. */
import { AsyncResource } from 'node:async_hooks';
import type { Socket } from 'node:net';

export const STREAMS = ['stdout', 'stderr'] as const;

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
    let emitDrain = emit;
    const noteWait = (): void => void (emitDrain = AsyncResource.bind(emit, 'drain', stream));
    const noteListener = (event: string | symbol): void => {
      if (event === 'drain') noteWait();
    };
    const emitTap = (...given: unknown[]): boolean => (given[0] === 'drain' ? emitDrain : emit).apply(stream, given);
    const tap = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
      const encoding = typeof rest[0] === 'string' ? (rest[0] as BufferEncoding) : 'utf8';
      const bytes = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : Buffer.from(chunk);
      if (isOver) return write.call(stream, chunk, ...rest);
      const done = typeof rest.at(-1) === 'function' ? AsyncResource.bind(rest.pop() as () => void) : undefined;
      if (!onWrite(index, bytes)) {
        if (done !== undefined) process.nextTick(done);
        return true;
      }
      const hasRoom = write.call(stream, chunk, rest[0], done);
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
