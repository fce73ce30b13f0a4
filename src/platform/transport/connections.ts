/**
 * The connections of a listener's HTTP port, with a limit for each of two groups. Anyone can open connections, so those
 * of unauthenticated clients give way: the one that has been idle for longest is closed for a new one. A client is
 * authenticated after a request that it was allowed to make. Its connection is never closed to make space, because some
 * clients do not reconnect; when there are too many, the requests of new clients get a 503 with the reason.
 *
 * An unauthenticated client that sends long requests, or only a part of one, takes several times as much memory as an
 * idle one: its headers, and the buffers for decryption. So of these, far fewer may stay.
 */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Log message when the limit is reached. */
export const FULL_WARNING = 'limit of HTTP connections reached: further clients get 503 (--max-connections)';

/** Share of the limit below which reaching it again is reported again. */
const RELIEF = 0.9;

/** Share of the limit that unauthenticated clients may always use: all are at first. */
const RESERVE = 0.1;

/** Most requests are shorter. */
const LONG_BYTES = 1024;

/** How often such clients are examined for long requests. Node reports no parts of a request. */
const EXAMINE_MS = 100;

export interface ConnectionLimits {
  /** Connections of both groups, and of admitted clients. */
  readonly maxConnections: number;
  readonly maxUnauthenticated: number;
  readonly maxLongUnauthenticated: number;
}

interface Unauthenticated {
  hasAsked: boolean;
  /** Bytes received until its last request; Infinity during a TLS handshake, whose certificates may be long. */
  askedBytes: number;
  /** It has sent more than `LONG_BYTES` for a request. */
  isLong: boolean;
  /** To its last request, until it is complete: credentials may still be checked, or a file be read. */
  response: ServerResponse | null;
}

export class Connections {
  private readonly all = new Set<Socket>();
  /** The one that has been idle for longest is first. */
  private readonly unauthenticated = new Map<Socket, Unauthenticated>();
  private readonly clients = new Set<Socket>();
  private isFull = false;
  private timer: NodeJS.Timeout | null = null;

  /** `onFull` is called when new clients start to be rejected. */
  constructor(
    private readonly limits: ConnectionLimits,
    private readonly onFull: () => void,
  ) {}

  /** A new connection; or one that was a `handshake`, or whose upgrade was ignored, and now sends requests. */
  add(socket: Socket, purpose: 'requests' | 'handshake' = 'requests'): void {
    const askedBytes = purpose === 'handshake' ? Infinity : 0;
    if (this.all.has(socket)) {
      const client = this.unauthenticated.get(socket);
      if (client?.askedBytes === Infinity) client.askedBytes = askedBytes;
      return;
    }
    while (this.unauthenticated.size >= this.maxUnauthenticated) {
      const [oldest] = this.unauthenticated.keys();
      this.drop(oldest!);
    }
    this.all.add(socket);
    this.unauthenticated.set(socket, { hasAsked: false, askedBytes, isLong: false, response: null });
    this.examineLater();
    socket.once('close', () => {
      this.all.delete(socket);
      this.unauthenticated.delete(socket);
      this.clients.delete(socket);
      if (this.clients.size < this.limits.maxConnections * RELIEF) this.isFull = false;
    });
  }

  /** A request begins. Returns false if there are too many clients: respond with 503. */
  begin(socket: Socket, response: ServerResponse): boolean {
    const client = this.unauthenticated.get(socket);
    if (client === undefined) return true;
    client.isLong = hasSentLong(socket, client);
    client.hasAsked = true;
    client.askedBytes = socket.bytesRead;
    client.response = response;
    response.once('close', () => {
      if (client.response === response) client.response = null;
    });
    this.unauthenticated.delete(socket);
    this.unauthenticated.set(socket, client);
    if (this.clients.size < this.limits.maxConnections) return true;
    if (!this.isFull) this.onFull();
    this.isFull = true;
    return false;
  }

  /** The client may use this server. */
  admit(socket: Socket): void {
    if (this.unauthenticated.delete(socket)) this.clients.add(socket);
  }

  /** Another limit applies from now on: to WebSocket connections, or to the decrypted connection after a handshake. */
  release(socket: Socket): void {
    this.unauthenticated.delete(socket);
    this.clients.delete(socket);
  }

  destroySilent(): void {
    for (const [socket, { hasAsked }] of this.unauthenticated) if (!hasAsked) socket.destroy();
  }

  destroyAll(): void {
    for (const socket of this.all) socket.destroy();
  }

  private drop(socket: Socket): void {
    this.unauthenticated.delete(socket);
    socket.destroy();
  }

  private examineLater(): void {
    if (this.timer !== null || this.unauthenticated.size <= this.limits.maxLongUnauthenticated) return;
    this.timer = setTimeout(() => {
      this.timer = null;
      const long = [...this.unauthenticated].filter(([socket, client]) => {
        return client.response === null && hasSentLong(socket, client);
      });
      const excess = Math.max(0, long.length - this.limits.maxLongUnauthenticated);
      for (const [socket] of long.slice(0, excess)) this.drop(socket);
      this.examineLater();
    }, EXAMINE_MS).unref();
  }

  private get maxUnauthenticated(): number {
    const { maxConnections, maxUnauthenticated } = this.limits;
    const free = Math.max(maxConnections - this.clients.size, Math.ceil(maxConnections * RESERVE));
    return Math.min(maxUnauthenticated, free);
  }
}

function hasSentLong(socket: Socket, { askedBytes, isLong }: Unauthenticated): boolean {
  return isLong || socket.bytesRead - askedBytes > LONG_BYTES;
}
