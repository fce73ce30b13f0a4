/** Raw HTTP on a socket: exact requests and responses, chunk by chunk. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { TestContext } from 'node:test';

const closers = new WeakMap<TestContext, (() => void)[]>();

/** Disconnects the clients before their server is closed, so that it does not wait for them. */
export function beforeClosing(t: TestContext, leave: () => void): void {
  const known = closers.get(t) ?? [];
  known.push(leave);
  closers.set(t, known);
}

export function leaveAll(t: TestContext): void {
  for (const leave of closers.get(t) ?? []) leave();
}

export interface RawHead {
  readonly status: number;
  /** Values by name in lower case. */
  readonly headers: Readonly<Record<string, string>>;
}

export interface RawAnswer extends RawHead {
  readonly body: string;
}

export class RawConnection {
  private data = Buffer.alloc(0);
  /** Received after `data`. Joining each piece at once would copy a large response many times. */
  private readonly pieces: Buffer[] = [];
  private unreadBytes = 0;
  private wake: (() => void) | null = null;
  /** The server has closed the connection. */
  isEnded = false;

  private constructor(readonly socket: Socket) {
    socket.on('data', (piece) => {
      this.pieces.push(piece);
      this.unreadBytes += piece.length;
      this.wake?.();
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.isEnded = true;
      this.wake?.();
    });
  }

  static async open(t: TestContext, port: number): Promise<RawConnection> {
    const socket = connect({ host: '127.0.0.1', port });
    const connection = new RawConnection(socket);
    beforeClosing(t, () => socket.destroy());
    await once(socket, 'connect');
    return connection;
  }

  write(bytes: string | Uint8Array): void {
    this.socket.write(bytes);
  }

  /** The next `length` bytes, or those up to and including `end`. Throws if the connection closes before. */
  private async take(wanted: number | string): Promise<Buffer> {
    for (;;) {
      const isIncomplete = typeof wanted === 'number' && this.unreadBytes < wanted && !this.isEnded;
      if (!isIncomplete && this.pieces.length > 0) this.data = Buffer.concat([this.data, ...this.pieces.splice(0)]);

      const at = typeof wanted === 'number' ? wanted : this.data.indexOf(wanted) + wanted.length;
      const isThere = typeof wanted === 'number' ? this.data.length >= wanted : this.data.includes(wanted);
      if (isThere) {
        const taken = this.data.subarray(0, at);
        this.data = this.data.subarray(at);
        this.unreadBytes -= at;
        return taken;
      }
      if (this.isEnded) throw new Error(`connection ended, left: ${this.data.toString()}`);
      await new Promise<void>((resolve) => (this.wake = resolve));
      this.wake = null;
    }
  }

  async head(): Promise<RawHead> {
    const [first = '', ...lines] = (await this.take('\r\n\r\n')).toString().trimEnd().split('\r\n');
    const headers = Object.fromEntries(
      lines.map((line) => [line.slice(0, line.indexOf(':')).toLowerCase(), line.slice(line.indexOf(':') + 1).trim()]),
    );
    return { status: Number(first.split(' ')[1]), headers };
  }

  /** One chunk of a chunked response; null is its end. */
  async chunk(): Promise<Buffer | null> {
    const length = Number.parseInt((await this.take('\r\n')).toString(), 16);
    const chunk = (await this.take(length + 2)).subarray(0, length);
    return length === 0 ? null : chunk;
  }

  /** This number of bytes. */
  bytes(length: number): Promise<Buffer> {
    return this.take(length);
  }

  /** A complete response with a Content-Length. */
  async answer(): Promise<RawAnswer> {
    const head = await this.head();
    const length = Number(head.headers['content-length']);
    if (Number.isNaN(length)) throw new Error(`no Content-Length: ${JSON.stringify(head)}`);
    const body = await this.take(length);
    return { ...head, body: body.toString() };
  }

  /** Resolves when the server has closed the connection. */
  async ended(): Promise<void> {
    while (!this.isEnded) await new Promise<void>((resolve) => (this.wake = resolve));
  }
}

/** A request as bytes; `lines` are its header lines. */
export function request(method: string, path: string, lines: readonly string[], body: string | Buffer = ''): Buffer {
  const bytes = Buffer.from(body);
  const head = [`${method} ${path} HTTP/1.1`, 'Host: x', ...lines, `Content-Length: ${bytes.length}`];
  return Buffer.concat([Buffer.from(`${head.join('\r\n')}\r\n\r\n`), bytes]);
}
