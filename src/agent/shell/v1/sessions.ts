/**
 * Processes of operators whose input and output are streams of records: debug sessions, as `mesos task exec` starts
 * them, and containers with a terminal. A session ends with its container, or when the client that started it
 * disconnects. Other clients can attach to its output and input.
 */
import type { Readable } from 'node:stream';
import { MeteError } from '../../../base/errors.js';
import type { Exchange } from '../../../base/exchange.js';
import { exitOfError } from '../../../base/start-error.js';
import { openRecordStream, type RecordStream } from '../../../platform/http/record-stream.js';
import { respondText } from '../../../platform/http/responses.js';
import type { AgentOperatorCallBody, ProcessIo } from '../../../protocol/messages/agent-operator.js';
import type { AttachedProcess } from '../../../containers/launch/attached-process.js';
import { EXIT_CODE_HEADER } from '../../../protocol/messages/command-exit.js';
import { type Reader, recordOutput } from './container-output.js';
import { openProcess, type OperatorLaunch, type ParentContainer, type ParentPlace } from './open-process.js';

export type ContainerName = OperatorLaunch['containerId'];
type Input = AgentOperatorCallBody<'ATTACH_CONTAINER_INPUT'>;

/** Headers and encoding of the response. */
export interface SessionForm {
  readonly headers: Readonly<Record<string, string>>;
  readonly print: (record: ProcessIo) => Uint8Array | string;
}

const HEARTBEAT_MS = 30_000;
const MAX_BUFFERED_BYTES = 2 ** 20;
/** Number of exit statuses kept. */
const MAX_REMEMBERED = 1000;

export function keyOf({ value, parent }: ContainerName): string {
  return `${parent?.value ?? ''}/${value}`;
}

class Session {
  isOver = false;
  private readonly readers = new Set<Reader>();

  /** `user`: the one that its command names. */
  constructor(
    readonly process: AttachedProcess,
    readonly user: string | undefined,
  ) {}

  /** Copies the output to all readers, at the pace of the slowest. Resolves at its end. */
  async copy(): Promise<void> {
    const pump = async (from: Readable, type: 'STDOUT' | 'STDERR'): Promise<void> => {
      for await (const data of from) {
        const record = { type: 'DATA', body: { type, data: data as Uint8Array } } as const;
        // A reader that fails, such as a full disk, misses output; the process continues.
        await Promise.all([...this.readers].map(({ send }) => send(record).catch(() => undefined)));
      }
    };
    const { stdout, stderr, ended } = this.process;
    await Promise.all([pump(stdout, 'STDOUT'), pump(stderr, 'STDERR'), ended]).catch(() => undefined);
    this.isOver = true;
    for (const reader of this.readers) reader.close();
  }

  add(reader: Reader): void {
    this.readers.add(reader);
  }

  /** Streams further output to a client. `onLeave`: it disconnected before the end. */
  attach(exchange: Exchange, { headers, print }: SessionForm, onLeave: () => void): void {
    const leave = (): void => {
      clearInterval(timer);
      this.readers.delete(reader);
      onLeave();
    };
    const stream = openRecordStream(exchange, { headers, maxBufferedBytes: MAX_BUFFERED_BYTES, onEnd: leave });
    const send = inTurn(stream, print);
    const heartbeat = { type: 'HEARTBEAT', heartbeat: { intervalMs: HEARTBEAT_MS } } as const;
    const timer = setInterval(() => void send({ type: 'CONTROL', body: heartbeat }), HEARTBEAT_MS).unref();
    const reader: Reader = {
      send,
      close: () => {
        clearInterval(timer);
        stream.close();
      },
    };
    if (this.isOver) reader.close();
    else this.readers.add(reader);
  }
}

/** Serializes concurrent writes of records. */
function inTurn(stream: RecordStream, print: SessionForm['print']): Reader['send'] {
  let last = Promise.resolve();
  return (record) => (last = last.then(() => stream.writeParts([Buffer.from(print(record))])));
}

function respondFailure(exchange: Exchange, error: unknown): void {
  if (!(error instanceof MeteError)) throw error;
  if (error.code === 'NOT_FOUND') return respondText(exchange, 404, error.reason);
  if (error.code !== 'NOT_AVAILABLE') return respondText(exchange, 400, error.message);

  const { exitCode } = exitOfError(error);
  const headers = exitCode === undefined ? {} : { [EXIT_CODE_HEADER]: String(exitCode) };
  return respondText(exchange, 500, `Failed to launch nested container: ${error.message}`, headers);
}

export class Sessions {
  private readonly known = new Map<string, Session | null>();

  /** `parentId` is the container of the executor, or that of a task in its group. */
  constructor(private readonly placeOf: (executor: ParentContainer, parentId: string) => ParentPlace) {}

  /** Runs the command and streams its output. The response ends with it. */
  async launch(exchange: Exchange, executor: ParentContainer, body: OperatorLaunch, form: SessionForm): Promise<void> {
    const key = keyOf(body.containerId);
    if (this.known.has(key)) {
      return respondText(exchange, 409, `Container '${body.containerId.value}' is already started`);
    }
    this.known.set(key, null);
    let session: Session;
    try {
      session = new Session(await this.open(executor, body), body.command?.user);
    } catch (error) {
      this.known.delete(key);
      return respondFailure(exchange, error);
    }
    this.remember(key, session);
    session.attach(exchange, form, () => session.process.kill());
    void session.copy();
  }

  /**
   * Starts a nested container: its output is also in files of the executor's sandbox, and it does not end with its
   * client. Returns false if it exists. Rejects with MeteError.
   */
  async start(executor: ParentContainer, body: OperatorLaunch): Promise<boolean> {
    const key = keyOf(body.containerId);
    if (this.known.has(key)) return false;
    this.known.set(key, null);
    let record: Reader | null = null;
    try {
      record = recordOutput(executor.directory, body.containerId.value);
      const session = new Session(await this.open(executor, body), body.command?.user);
      session.add(record);
      this.remember(key, session);
      void session.copy();
      return true;
    } catch (error) {
      record?.close();
      this.known.delete(key);
      throw error;
    }
  }

  private async open(executor: ParentContainer, body: OperatorLaunch): Promise<AttachedProcess> {
    const place = this.placeOf(executor, body.containerId.parent?.value ?? executor.containerId);
    const opened = await openProcess(executor, body, place);
    // It does not descend from the container's processes, so without a cgroup nothing else ends it.
    const running = new Set([opened]);
    void opened.ended.then(() => running.clear());
    void place.ended?.then(() => running.forEach((process) => process.kill()));
    return opened;
  }

  /** Forgets the oldest session that has ended, if there are many. */
  private remember(key: string, session: Session): void {
    this.known.set(key, session);
    if (this.known.size <= MAX_REMEMBERED) return;
    const ended = [...this.known].find(([, known]) => known?.isOver === true);
    if (ended !== undefined) this.known.delete(ended[0]);
  }

  /** Resolves to the wait status; undefined for an unknown session. */
  wait(name: ContainerName): Promise<number> | undefined {
    return this.known.get(keyOf(name))?.process.ended;
  }

  /** The user that the command of a session names; undefined: none, or the session is unknown. */
  userOf(name: ContainerName): string | undefined {
    return this.known.get(keyOf(name))?.user;
  }

  /** Returns false for an unknown session. */
  attachOutput(exchange: Exchange, name: ContainerName, form: SessionForm): boolean {
    const session = this.known.get(keyOf(name)) ?? null;
    session?.attach(exchange, form, () => undefined);
    return session !== null;
  }

  /** Handles one record of input; resolves when the process can take more. False for an unknown or ended session. */
  async input(name: ContainerName, { processIo }: Input): Promise<boolean> {
    const session = this.known.get(keyOf(name)) ?? null;
    if (session === null || session.isOver) return false;
    const { data, control } = processIo ?? {};
    if (data?.type === 'STDIN') {
      if (data.data.length === 0) session.process.endInput();
      else await session.process.write(data.data);
    }
    const { windowSize } = control?.ttyInfo ?? {};
    if (windowSize !== undefined) session.process.resize(windowSize);
    return true;
  }

  /** Returns false for an unknown or ended session. */
  kill(name: ContainerName): boolean {
    const session = this.known.get(keyOf(name)) ?? null;
    if (session === null || session.isOver) return false;
    session.process.kill();
    return true;
  }

  /** Forgets an ended session. Returns false while it starts or runs. */
  remove(name: ContainerName): boolean {
    const session = this.known.get(keyOf(name));
    if (session !== undefined && session?.isOver !== true) return false;
    this.known.delete(keyOf(name));
    return true;
  }
}
