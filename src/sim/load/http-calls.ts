/**
 * Sends calls over one persistent connection with HTTP pipelining, as Mesos' own library does. All calls of one event
 * loop turn are one write. With `awaitsResponses` it sends one call at a time, as most other clients do. Only the parts
 * of HTTP that a master's responses use are supported.
 */
import { hostPort } from '../../base/host-port.js';
import { connect } from 'node:net';
import { connect as connectWithTls } from 'node:tls';
import { clientOptions, type TlsIdentity } from '../../platform/tls/tls.js';

export interface CallPipeOptions {
  readonly host: string;
  readonly port: number;
  readonly localAddress?: string | undefined;
  /** Null: clear text. */
  readonly tls: TlsIdentity | null;
  /** Header lines of every call, each with its line end. */
  readonly headers: string;
  readonly awaitsResponses: boolean;
  readonly defer: (flush: () => void) => void;
  /** A response with a status other than 2xx. */
  readonly onRejected: (status: number, text: string) => void;
  /** The connection was closed by the other side. */
  readonly onLost: () => void;
}

export interface CallPipe {
  readonly post: (body: Uint8Array) => void;
  /** Closes the connection after pending data was written. */
  readonly close: () => void;
}

const LINE_END = '\r\n\r\n';

export function openCallPipe(options: CallPipeOptions): CallPipe {
  const { host, port, localAddress, tls, headers, awaitsResponses, defer, onRejected, onLost } = options;
  const address = { host, port, noDelay: true, ...(localAddress === undefined ? {} : { localAddress }) };
  const socket = tls === null ? connect(address) : connectWithTls({ ...address, ...clientOptions(tls, 'master') });
  let isClosed = false;
  let bodies: Uint8Array[] = [];
  /** The number of `bodies` that were sent. */
  let sent = 0;
  let isAwaiting = false;
  const head = `POST /api/v1/scheduler HTTP/1.1\r\nhost: ${hostPort(host, port)}\r\n${headers}content-length: `;
  const flush = (): void => {
    const end = awaitsResponses && !isClosed ? Math.min(bodies.length, sent + (isAwaiting ? 0 : 1)) : bodies.length;
    const waiting = bodies.slice(sent, end);
    sent = end;
    if (sent * 2 >= bodies.length) {
      bodies = bodies.slice(sent);
      sent = 0;
    }
    if (socket.destroyed || waiting.length === 0) return;

    isAwaiting = true;
    socket.cork();
    for (const body of waiting) {
      socket.write(`${head}${body.length}${LINE_END}`, 'latin1');
      socket.write(body);
    }
    socket.uncork();
  };
  const read = createResponseReader((status, text) => {
    if (status < 200 || status > 299) onRejected(status, text);
    isAwaiting = false;
    if (awaitsResponses) flush();
  });
  socket.on('data', (chunk: Buffer) => read(chunk.toString('latin1')));
  socket.on('error', () => undefined); // 'close' follows
  socket.on('close', () => {
    if (!isClosed) onLost();
  });
  return {
    post(body) {
      if (bodies.push(body) === 1) defer(flush);
    },
    close() {
      isClosed = true;
      flush();
      socket.end();
      socket.unref();
    },
  };
}

/** Parses responses with a content length from chunks of any size; reports status and body of each. */
export function createResponseReader(onResponse: (status: number, text: string) => void): (chunk: string) => void {
  let rest = '';
  return (chunk) => {
    rest += chunk;
    let at = 0;
    for (;;) {
      const end = rest.indexOf(LINE_END, at);
      if (end < 0) break;
      const head = rest.slice(at, end);
      const length = Number(/\r\ncontent-length: *(\d+)/i.exec(head)?.[1] ?? 0);
      const next = end + LINE_END.length + length;
      if (next > rest.length) break;
      onResponse(Number(head.slice(9, 12)), rest.slice(end + LINE_END.length, next));
      at = next;
    }
    rest = rest.slice(at);
  };
}
