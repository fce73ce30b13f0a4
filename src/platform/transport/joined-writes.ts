/**
 * Joins the short responses of a connection that are written in one iteration of the event loop. A framework of the v1
 * API pipelines a request for each acknowledgement, and a system call for each empty response takes a fifth of the
 * master's time. `cork` does not help, because node:http begins a response only when the one before was written. So
 * this wraps the methods with which a socket implements `Writable`, and reports a short text as written at once.
 *
 * - The bytes and their order stay the same. Held text goes out before any other data, the end, or a `destroy`.
 * - A client that does not read still stops the writer, after at most `MAX_HELD` more bytes.
 */
import type { Duplex } from 'node:stream';

const MAX_HELD = 16_384;

/** node:http writes a response without a body as one text in this encoding. */
const ENCODING = 'latin1';

const NOTHING = Buffer.alloc(0);

export function joinShortWrites(socket: Duplex): void {
  const writeAll = socket._writev!.bind(socket);
  const final = socket._final.bind(socket);
  const destroy = socket._destroy.bind(socket);
  let held = '';

  const writeAfterHeld: typeof writeAll = (chunks, done) => {
    const first = held;
    held = '';
    writeAll(first === '' ? chunks : [{ chunk: first, encoding: ENCODING }, ...chunks], done);
  };

  // The write goes through the stream, so that later ones wait for it.
  const flush = (): void => {
    if (held !== '' && socket.writable) socket.write(NOTHING);
  };

  socket._writev = writeAfterHeld;

  socket._write = (chunk: string | Buffer, encoding, done) => {
    const isShort = typeof chunk === 'string' && encoding === ENCODING && held.length + chunk.length <= MAX_HELD;
    if (!isShort) return writeAfterHeld([{ chunk, encoding }], done);

    if (held === '') setImmediate(flush);
    held += chunk;
    done();
  };

  socket._final = (done) => {
    if (held === '') final(done);
    else writeAfterHeld([], (error) => (error ? done(error) : final(done)));
  };

  socket._destroy = (error, done) => {
    if (held !== '') writeAfterHeld([], () => undefined);
    destroy(error, done);
  };
}
