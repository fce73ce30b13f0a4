/**
 * Multiplexes links over one stream socket, so that an agent needs one connection for thousands of executors in one
 * process. A packet has the length of its content, the number of the channel and the content. Channel 0 carries control
 * messages as msgpack; every other channel carries the frames of one link.
 *
 * Both peers are processes of one user on one machine and trust each other.
 */
import type { Socket } from 'node:net';
import type { Link, LinkHandlers, SendResult } from '../../../base/link.js';
import { pack, unpack } from '../../../protocol/codec/pack.js';

const HEADER_BYTES = 8;
const MESSAGES = 0;

/** Control message that closes a channel. */
interface Close {
  readonly type: 'CLOSE_CHANNEL';
  readonly channel: number;
  readonly reason: string;
}

export interface SharedSocketOptions<In> {
  readonly socket: Socket;
  /** Name of the peer, for logs. */
  readonly remote: string;
  readonly message: (message: In) => void;
  /** Called once, after `closed` of every link. */
  readonly closed: (reason: string) => void;
}

class Channel implements Link {
  protocolVersion: number | undefined;

  constructor(
    private readonly shared: SharedSocket<unknown, unknown>,
    readonly channel: number,
    readonly handlers: LinkHandlers,
  ) {
    this.protocolVersion = shared.protocolVersion;
  }

  get remote(): string {
    return this.shared.remote;
  }

  get bufferedBytes(): number {
    return this.shared.waitingBytes;
  }

  send(frame: Uint8Array): SendResult {
    this.shared.write(this.channel, frame);
    return 'sent';
  }

  close(reason: string): void {
    this.shared.closeChannel(this.channel, reason);
  }
}

export class SharedSocket<In, Out> {
  /** Protocol version of the peer; undefined: the same source. */
  protocolVersion: number | undefined;
  readonly remote: string;
  private readonly channels = new Map<number, Channel>();
  private readonly socket: Socket;
  private waiting: Uint8Array[] = [];
  /** Received bytes of an incomplete packet. */
  private rest: Buffer[] = [];
  private restBytes = 0;
  private neededBytes = HEADER_BYTES;
  private isOpen = true;

  constructor(private readonly options: SharedSocketOptions<In>) {
    this.socket = options.socket;
    this.remote = options.remote;
    let reason = 'the peer has closed the connection';
    this.socket.on('data', (chunk: Buffer) => this.receive(chunk));
    this.socket.on('error', (error) => (reason = error.message));
    this.socket.on('close', () => {
      this.isOpen = false;
      const channels = [...this.channels.values()];
      this.channels.clear();
      for (const channel of channels) channel.handlers.closed(channel, reason);
      options.closed(reason);
    });
  }

  get waitingBytes(): number {
    return this.socket.writableLength;
  }

  /** Opens the link of a channel. Numbers start at 1 and are not reused. */
  open(channel: number, handlers: LinkHandlers): Link {
    const link = new Channel(this as SharedSocket<unknown, unknown>, channel, handlers);
    this.channels.set(channel, link);
    return link;
  }

  post(message: Out): void {
    this.write(MESSAGES, pack(message));
  }

  /** Batches the writes of one turn of the event loop. */
  write(channel: number, content: Uint8Array): void {
    if (!this.isOpen) return;
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    header.writeUInt32LE(content.length, 0);
    header.writeUInt32LE(channel, 4);
    if (this.waiting.push(header, content) === 2) setImmediate(() => this.flush());
  }

  closeChannel(channel: number, reason: string): void {
    const link = this.channels.get(channel);
    if (link === undefined) return;
    this.channels.delete(channel);
    const close: Close = { type: 'CLOSE_CHANNEL', channel, reason };
    this.write(MESSAGES, pack(close));
    setImmediate(() => link.handlers.closed(link, reason));
  }

  /** Flushes and closes the socket. */
  end(): void {
    this.flush();
    this.socket.end();
  }

  private flush(): void {
    if (this.waiting.length === 0) return;
    const all = this.waiting;
    this.waiting = [];
    this.socket.write(Buffer.concat(all));
  }

  private receive(chunk: Buffer): void {
    if (this.restBytes > 0) {
      this.rest.push(chunk);
      this.restBytes += chunk.length;
      if (this.restBytes < this.neededBytes) return;
      chunk = Buffer.concat(this.rest);
      this.rest = [];
      this.restBytes = 0;
    }
    let at = 0;
    for (;;) {
      const isWhole = chunk.length - at >= HEADER_BYTES;
      this.neededBytes = HEADER_BYTES + (isWhole ? chunk.readUInt32LE(at) : 0);
      if (chunk.length - at < this.neededBytes) break;
      const start = at + HEADER_BYTES;
      at += this.neededBytes;
      this.take(chunk.readUInt32LE(start - 4), chunk.subarray(start, at));
    }
    if (at === chunk.length) return;
    this.rest = [chunk.subarray(at)];
    this.restBytes = chunk.length - at;
  }

  private take(channel: number, content: Buffer): void {
    if (channel !== MESSAGES) {
      const link = this.channels.get(channel);
      link?.handlers.frame(link, content);
      return;
    }
    const message = unpack(content) as In | Close;
    if (!isClose(message)) return this.options.message(message);
    const link = this.channels.get(message.channel);
    this.channels.delete(message.channel);
    link?.handlers.closed(link, message.reason);
  }
}

function isClose(message: unknown): message is Close {
  return (message as Close).type === 'CLOSE_CHANNEL';
}
