/**
 * A TLS client whose writes reach the kernel at once, like those of a TCP socket. Node's TLS socket sends one write in
 * each turn of the event loop, so a thread that computes would keep all later writes, and lose them when it is ended.
 */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';

/** Node's private adapter between TLS and a stream that is no socket. No public function completes a write early. */
interface StreamAdapter {
  readonly _handle: unknown;
  finishWrite?(handle: unknown, status: number): void;
}

/** Hides that `tcp` is a socket, whose writes Node would complete in native code. It has no buffer for reads. */
function streamOver(tcp: Socket): Duplex {
  const stream = new Duplex({
    write: (records: Buffer, _encoding, done) => void tcp.write(records, done),
    final: (done) => void tcp.end(done),
    destroy(error, done) {
      tcp.destroy();
      done(error);
    },
  });

  tcp.on('data', (records: Buffer) => stream.emit('data', records));
  tcp.on('end', () => stream.emit('end'));
  tcp.on('error', (error) => stream.destroy(error));
  return Object.assign(stream, { read: () => null, pause: () => tcp.pause(), resume: () => tcp.resume() });
}

/** Starts TLS on `tcp`, which may still be connecting. A write waits only while the kernel has no room. */
export function connectWriteThrough(tcp: Socket, options: ConnectionOptions): TLSSocket {
  const stream = streamOver(tcp);
  const socket = connect({ ...options, socket: stream });

  // The end of the peer must end TLS first, which still reads and writes through the layers below.
  tcp.allowHalfOpen = true;
  socket.allowHalfOpen = false;

  // With a Node that lacks the function, the connection works like any other.
  const adapter = (socket as { _handle?: { _parentWrap?: StreamAdapter } })._handle?._parentWrap;
  if (adapter?.finishWrite === undefined) return socket;

  let isWriting = false;
  const complete = (): void => {
    // Completing a write may start the next TLS records of a large payload, so loop until none is pending.
    while (isWriting && tcp.writableLength === 0 && !tcp.destroyed) {
      isWriting = false;
      adapter.finishWrite!(adapter._handle, 0);
    }
  };

  stream.cork = stream.uncork = () => undefined;
  stream.write = (records: Buffer): boolean => {
    isWriting = true;
    return tcp.write(records, complete);
  };

  const write = socket._write.bind(socket);
  socket._write = (chunk, encoding, done): void => {
    write(chunk, encoding, done);
    complete();
  };
  return socket;
}
