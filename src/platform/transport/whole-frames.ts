/**
 * Takes the usual frames out of a socket before `ws` parses them: binary messages in one frame, with a masking key of
 * zeros, that arrive in one chunk. `ws` is a stream and a state machine, which costs more than decoding such a message.
 *
 * `ws` gets all other bytes, in order, and makes all decisions on them. After a frame that may change its state, such
 * as a fragment, a close or an invalid one, it gets the whole socket back.
 */
import type { Socket } from 'node:net';

/** First bytes of frames that are whole messages (RFC 6455, 5.2). */
export const WHOLE_BINARY = 0x82;
const PING = 0x89;
const PONG = 0x8a;

export const MASKED = 0x80;
export const KEY_BYTES = 4;

/** In place of a length: the next two bytes have it. */
export const LENGTH_FOLLOWS = 126;

/** The payload length of the frame at `at`; -1 unless it is a valid binary frame below 64 KiB, a ping or a pong. */
function lengthAt(chunk: Buffer, at: number, isMasked: boolean): number {
  if (at + 2 > chunk.length) return -1;
  const kind = chunk[at];
  const length = chunk[at + 1]! ^ (isMasked ? MASKED : 0);
  if (length < LENGTH_FOLLOWS) return kind === WHOLE_BINARY || kind === PING || kind === PONG ? length : -1;
  if (length > LENGTH_FOLLOWS || kind !== WHOLE_BINARY || at + 4 > chunk.length) return -1;
  return (chunk[at + 2]! << 8) | chunk[at + 3]!;
}

/** `isMasked`: the peer is a client. REQUIRES: the last listener of the socket is that of `ws`, and has had no data. */
export function takeWholeFrames(socket: Socket, isMasked: boolean, onFrame: (payload: Buffer) => void): void {
  const toWs = socket.listeners('data').at(-1) as (this: Socket, chunk: Buffer) => void;
  /** The missing bytes of a frame that `ws` is reading. */
  let missing = 0;

  const handBack = (rest: Buffer): void => {
    // An earlier listener may have removed all listeners, so that nothing more is read.
    if (socket.listenerCount('data', onData) === 0) return;
    socket.off('data', onData).on('data', toWs);
    toWs.call(socket, rest);
  };

  const onData = (chunk: Buffer): void => {
    let at = Math.min(missing, chunk.length);
    missing -= at;
    if (at > 0) toWs.call(socket, chunk.subarray(0, at));

    while (at < chunk.length) {
      const length = lengthAt(chunk, at, isMasked);
      if (length < 0) return handBack(chunk.subarray(at));

      const start = at + ((chunk[at + 1]! & ~MASKED) === LENGTH_FOLLOWS ? 4 : 2) + (isMasked ? KEY_BYTES : 0);
      const end = start + length;
      const isWhole = chunk[at] === WHOLE_BINARY && end <= chunk.length;
      if (isWhole && (!isMasked || chunk.readInt32LE(start - KEY_BYTES) === 0)) onFrame(chunk.subarray(start, end));
      else toWs.call(socket, chunk.subarray(at, end));
      missing = Math.max(0, end - chunk.length);
      at = end;
    }
  };

  socket.off('data', toWs).on('data', onData);
  // `ws` reads what a closed socket still has, which is also reported as data.
  socket.prependListener('close', () => socket.off('data', onData));
}
