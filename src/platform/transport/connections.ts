/**
 * The connections of a listener's HTTP port, with a limit for each of two groups. Anyone can open connections, so those
 * of strangers give way: the one that has been idle for longest is closed for a new one. A client is no stranger after
 * a request that it was allowed to make. Its connection is never closed to make space, because some clients do not
 * reconnect; when there are too many, the requests of new clients get a 503 with the reason.
 *
 * A stranger that sends long requests, or only a part of one, takes several times as much memory as an idle one: its
 * headers, and the buffers for decryption. So of these, far fewer may stay.
 */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Log message when the limit is reached. */
export const FULL_WARNING = 'limit of HTTP connections reached: further clients get 503 (--max-connections)';

/** Share of the limit below which reaching it again is reported again. */
const RELIEF = 0.9;

/** Share of the limit that strangers may always use: new clients are strangers at first. */
const RESERVE = 0.1;

/** Most requests are shorter. */
const LONG_BYTES = 1024;

/** How often strangers are examined for long requests. Node reports no parts of a request. */
const EXAMINE_MS = 100;

export interface ConnectionLimits {
  /** Connections of both groups, and of admitted clients. */
  readonly maxConnections: number;
  readonly maxStrangers: number;
  readonly maxLongStrangers: number;
}

interface Stranger {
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
  private readonly strangers = new Map<Socket, Stranger>();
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
      const stranger = this.strangers.get(socket);
      if (stranger?.askedBytes === Infinity) stranger.askedBytes = askedBytes;
      return;
    }
    while (this.strangers.size >= this.maxStrangers) {
      const [oldest] = this.strangers.keys();
      this.drop(oldest!);
    }
    this.all.add(socket);
    this.strangers.set(socket, { hasAsked: false, askedBytes, isLong: false, response: null });
    this.examineLater();
    socket.once('close', () => {
      this.all.delete(socket);
      this.strangers.delete(socket);
      this.clients.delete(socket);
      if (this.clients.size < this.limits.maxConnections * RELIEF) this.isFull = false;
    });
  }

  /** A request begins. Returns false if there are too many clients: respond with 503. */
  begin(socket: Socket, response: ServerResponse): boolean {
    const stranger = this.strangers.get(socket);
    if (stranger === undefined) return true;
    stranger.isLong = hasSentLong(socket, stranger);
    stranger.hasAsked = true;
    stranger.askedBytes = socket.bytesRead;
    stranger.response = response;
    response.once('close', () => {
      if (stranger.response === response) stranger.response = null;
    });
    this.strangers.delete(socket);
    this.strangers.set(socket, stranger);
    if (this.clients.size < this.limits.maxConnections) return true;
    if (!this.isFull) this.onFull();
    this.isFull = true;
    return false;
  }

  /** The client may use this server. */
  admit(socket: Socket): void {
    if (this.strangers.delete(socket)) this.clients.add(socket);
  }

  /** Another limit applies from now on: to WebSocket connections, or to the decrypted connection after a handshake. */
  release(socket: Socket): void {
    this.strangers.delete(socket);
    this.clients.delete(socket);
  }

  destroySilent(): void {
    for (const [socket, { hasAsked }] of this.strangers) if (!hasAsked) socket.destroy();
  }

  destroyAll(): void {
    for (const socket of this.all) socket.destroy();
  }

  private drop(stranger: Socket): void {
    this.strangers.delete(stranger);
    stranger.destroy();
  }

  private examineLater(): void {
    if (this.timer !== null || this.strangers.size <= this.limits.maxLongStrangers) return;
    this.timer = setTimeout(() => {
      this.timer = null;
      const long = [...this.strangers].filter(([socket, stranger]) => {
        return stranger.response === null && hasSentLong(socket, stranger);
      });
      const excess = Math.max(0, long.length - this.limits.maxLongStrangers);
      for (const [socket] of long.slice(0, excess)) this.drop(socket);
      this.examineLater();
    }, EXAMINE_MS).unref();
  }

  private get maxStrangers(): number {
    const { maxConnections, maxStrangers } = this.limits;
    const free = Math.max(maxConnections - this.clients.size, Math.ceil(maxConnections * RESERVE));
    return Math.min(maxStrangers, free);
  }
}

function hasSentLong(socket: Socket, { askedBytes, isLong }: Stranger): boolean {
  return isLong || socket.bytesRead - askedBytes > LONG_BYTES;
}
