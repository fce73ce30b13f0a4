/**
 * The connection to a native launcher. It reconnects, starts a launcher if none runs, and then resends requests without
 * a response.
 */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { nextBackoffMs } from '../../base/backoff.js';
import { timerMs } from '../../base/duration.js';
import { MeteError } from '../../base/errors.js';
import { type Field, type Frame, FrameReader, PROTOCOL, Tag, Type, TYPE_OFFSET, writeFrame } from './frame.js';
import { startLauncher, versionOf } from './program.js';

export interface ConnectionOptions {
  readonly program: string;
  readonly directory: string;
  /** How long an idle launcher waits for a client; null: its default. */
  readonly idleMs: number | null;
  readonly log: (text: string) => void;
  /** Receives events, including those of a new connection for existing processes, and STARTED responses. */
  readonly onEvent: (frame: Frame) => void;
  /** A new connection has received the events of all processes. */
  readonly onWelcome: (welcome: Frame) => void;
}

interface Request {
  readonly frame: Buffer;
  readonly resolve: (response: Frame) => void;
  readonly reject: (error: Error) => void;
}

/** Of the path of a unix socket. */
const MAX_BYTES = 107;
/** Pauses between attempts to connect, and the timeout. */
const RETRY_MS = 10;
const MAX_RETRY_MS = 1000;
const OPEN_MS = 10_000;

function unavailable(reason: string, cause?: unknown): MeteError {
  const hint = 'see launcher.log below meta/commands in the work directory of the agent';
  return new MeteError('UNAVAILABLE', { field: 'launcher', value: 'connection', reason, hint, cause });
}

async function connectTo(directory: string): Promise<Socket> {
  const path = join(directory, 'launcher.socket');
  if (Buffer.byteLength(path) <= MAX_BYTES) return connected(connect(path));
  const descriptor = openSync(directory, 'r');
  try {
    return await connected(connect(`/proc/self/fd/${descriptor}/launcher.socket`));
  } finally {
    closeSync(descriptor);
  }
}

async function connected(socket: Socket): Promise<Socket> {
  await once(socket, 'connect');
  return socket;
}

export class LauncherConnection {
  private socket: Socket | null = null;
  private sequence = 0;
  private readonly unanswered = new Map<number, Request>();
  private waiting: Buffer[] = [];
  private isClosed = false;
  /** The version of the last upgrade. */
  private upgradedTo = '';

  constructor(private readonly options: ConnectionOptions) {}

  /** Connects, and starts a launcher if none runs. Rejects with MeteError. */
  async open(): Promise<void> {
    const untilMs = performance.now() + OPEN_MS;
    for (let pauseMs = RETRY_MS; !this.isClosed; pauseMs = nextBackoffMs(pauseMs, MAX_RETRY_MS)) {
      try {
        return await this.handshake(await connectTo(this.options.directory));
      } catch (error) {
        if (error instanceof MeteError && error.code !== 'UNAVAILABLE') throw error;
        if (performance.now() > untilMs) throw unavailable(`it does not respond: ${(error as Error).message}`, error);
      }
      if (pauseMs > RETRY_MS) await sleep(timerMs(pauseMs));
      await startLauncher(this.options.program, this.options.directory, this.options.idleMs);
    }
  }

  /** Resolves to the response, also to REFUSED. Rejects when the connection is closed. */
  request(type: number, fields: readonly Field[]): Promise<Frame> {
    const sequence = ++this.sequence;
    const frame = writeFrame(type, sequence, fields);
    if (this.isClosed) return Promise.reject(unavailable('it was closed'));
    return new Promise((resolve, reject) => {
      this.unanswered.set(sequence, { frame, resolve, reject });
      this.send(frame);
    });
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.socket?.end(Buffer.concat([...this.waiting, writeFrame(Type.LEAVE, 0, [])]));
    this.waiting = [];
    for (const { reject } of this.unanswered.values()) reject(unavailable('it was closed'));
    this.unanswered.clear();
  }

  /** Authenticates; resolves when the events of all processes have arrived. */
  private async handshake(socket: Socket): Promise<void> {
    const secret = readFileSync(join(this.options.directory, 'launcher.secret'), 'latin1');
    let isWelcome = false;
    const reader = new FrameReader();
    const welcome = new Promise<Frame>((resolve, reject) => {
      socket.on('data', (bytes: Buffer) => {
        for (const frame of reader.read(bytes)) {
          if (frame.type === Type.WELCOME) resolve(frame);
          else this.take(frame);
        }
      });
      socket.on('error', () => undefined);
      socket.on('close', () => {
        reject(unavailable('it closed the connection'));
        if (!isWelcome || this.socket !== socket) return;
        this.socket = null;
        this.reconnect();
      });
    });
    socket.write(writeFrame(Type.HELLO, 0, [[Tag.SECRET, secret]]));
    const greeting = await welcome;
    await this.check(socket, greeting);
    isWelcome = true;
    this.socket = socket;
    this.waiting = [];
    socket.write(Buffer.concat([...this.unanswered.values()].map(({ frame }) => frame)));
    this.options.onWelcome(greeting);
    if (this.isClosed) socket.end(writeFrame(Type.LEAVE, 0, []));
  }

  /** Upgrades a launcher of another version, which closes the connection: then it rejects. */
  private async check(socket: Socket, welcome: Frame): Promise<void> {
    const { program, log } = this.options;
    const version = versionOf(program);
    if (welcome.text(Tag.FILE) !== version && this.upgradedTo !== version) {
      this.upgradedTo = version;
      log(`the launcher (process ${welcome.number(Tag.PID)}) is being upgraded in place`);
      const sequence = ++this.sequence;
      const refused = new Promise<Frame>((resolve, reject) => {
        this.unanswered.set(sequence, { frame: Buffer.alloc(0), resolve, reject });
        socket.on('close', () => reject(unavailable('it is upgraded')));
      });
      socket.write(writeFrame(Type.UPGRADE, sequence, [[Tag.PROGRAM, program]]));
      try {
        log(`the launcher cannot be upgraded: errno ${(await refused).number(Tag.ERROR)}`);
      } finally {
        this.unanswered.delete(sequence);
      }
    }
    const protocol = welcome.number(Tag.PROTOCOL);
    if (protocol === PROTOCOL) return;
    socket.destroy();
    throw new MeteError('NOT_AVAILABLE', {
      field: 'launcher',
      value: program,
      reason: `it uses protocol version ${protocol}, but mete requires version ${PROTOCOL}`,
      hint: 'rebuild it with npm run build',
    });
  }

  private take(frame: Frame): void {
    if (frame.type === Type.REPLACED) {
      this.options.log('another process has connected to the launcher');
      return this.close();
    }
    if (frame.sequence === 0 || frame.type === Type.STARTED) this.options.onEvent(frame);
    const request = this.unanswered.get(frame.sequence);
    this.unanswered.delete(frame.sequence);
    request?.resolve(frame);
  }

  /** Retries until the launcher runs again, since commands depend on it; starts fail meanwhile. */
  private reconnect(): void {
    if (this.isClosed) return;
    this.open().catch(async (error: Error) => {
      this.options.log(`connection to the launcher lost, retrying: ${error.message}`);
      for (const [sequence, { frame, reject }] of this.unanswered) {
        if (frame[TYPE_OFFSET] !== Type.START) continue;
        this.unanswered.delete(sequence);
        reject(error);
      }
      await sleep(MAX_RETRY_MS);
      this.reconnect();
    });
  }

  /** Frames of one iteration of the event loop are sent together. */
  private send(frame: Buffer): void {
    if (this.socket === null || this.waiting.push(frame) > 1) return;
    setImmediate(() => {
      const frames = this.waiting;
      this.waiting = [];
      if (frames.length > 0) this.socket?.write(Buffer.concat(frames));
    });
  }
}
