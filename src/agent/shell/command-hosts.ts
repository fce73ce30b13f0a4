/**
 * Manages the command hosts of an agent: processes that run the executors of its command tasks
 * (src/agent/executor/host/command-host.ts). One host is started with the first command. After an upgrade the host of
 * the former release keeps its commands and gets no new ones. A crashed host is restarted and adopts its commands.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readdirSync, rmSync, statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MeteError } from '../../base/errors.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import { DEFAULT_PATH } from '../../containers/launch/command.js';
import { UNKNOWN_STATUS } from '../../containers/launch/wait-status.js';
import {
  HOST_VARIABLE,
  type HostedContainer,
  type HostedProcess,
  type InputPart,
  type MessageFromHost,
  type MessageToHost,
  type NestedContainer,
} from '../executor/protocol/messages.js';
import { endOomProtection } from '../../containers/processes/oom-score.js';
import { survivesHost } from '../../containers/launch/container-launcher.js';
import { withoutOpenFiles } from '../../containers/launch/open-files.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { connectHost, type HostConnection } from './host-connection.js';

/** The task of an executor whose host has crashed. */
export interface GivenTask {
  readonly task: TaskInfo;
  /** The agent has received TASK_RUNNING. */
  readonly isRunning: boolean;
}

/** What a new host needs to adopt an executor; `given` is null if its task was not delivered. */
export interface Description {
  readonly container: HostedContainer;
  readonly given: GivenTask | null;
}

/** Callbacks of an executor. */
export interface HostedEvents {
  /** Opens the link between executor and core. */
  readonly link: (open: (handlers: LinkHandlers) => Link) => void;
  readonly started: (process: HostedProcess) => void;
  readonly exited: (status: number) => void;
  /** Prepares the container of a task in a group. */
  readonly prepare?: (request: NestedRequest) => Promise<NestedContainer>;
  readonly release?: (nestedId: string) => void;
  /** Called after a crash of the host; null: no task is left. */
  readonly describe: () => Description | null;
}

export type NestedRequest = Extract<MessageFromHost, { type: 'PREPARE' }>;

export interface CommandHostsOptions {
  /** Has a subdirectory for each host. */
  readonly directory: string;
  /** Program and arguments that start mete. */
  readonly program: readonly string[];
  /** Boot id of the machine. */
  readonly bootId: string;
  readonly version: string;
  readonly log: (level: 'info' | 'warn' | 'error', text: string, fields?: Record<string, string | number>) => void;
}

interface Host {
  readonly directory: string;
  connection: HostConnection;
  /** Resolves when its process has exited, if it is a child of this agent. */
  ended: () => Promise<unknown>;
  nextChannel: number;
  readonly containers: Map<string, HostedEvents>;
  /** Times of recent crashes. */
  crashesMs: number[];
}

/** Timeout for the start of a host. */
const START_MS = 60_000;
const POLL_MS = 10;
/** After more crashes within this time the host is not restarted. */
const MAX_CRASHES = 5;
const CRASHES_MS = 60_000;

/** A hash of the program on disk, which differs between releases. */
function releaseOf(program: readonly string[], version: string): string {
  const hash = createHash('sha256').update(version);
  for (const part of program) {
    const stats = isAbsolute(part) ? statSync(part, { throwIfNoEntry: false }) : undefined;
    hash.update(`\0${part}\0${stats?.mtimeMs ?? ''}`);
  }
  return hash.digest('hex').slice(0, 8);
}

export class CommandHosts {
  private readonly hosts = new Set<Host>();
  /** The host for new commands. */
  private current: Promise<Host> | null = null;
  private readonly prefix: string;
  /** Waiting requests with data for commands, by container. */
  private readonly inputs = new Map<string, (position: number | null) => void>();
  private isRecovered = false;
  private isClosing = false;

  private constructor(private readonly options: CommandHostsOptions) {
    const boot = options.bootId.slice(0, 8) || 'boot';
    this.prefix = `${boot}-${releaseOf(options.program, options.version)}-`;
  }

  /** Connects to the hosts of a former run of the agent. */
  static async open(options: CommandHostsOptions): Promise<CommandHosts> {
    const all = new CommandHosts(options);
    mkdirSync(options.directory, { recursive: true, mode: 0o700 });
    await Promise.all(readdirSync(options.directory).map((name) => all.recoverHost(name)));
    return all;
  }

  /** Running executors of former runs. */
  living(): HostedProcess[] {
    return [...this.hosts].flatMap(({ connection }) => [...connection.containers.values()]);
  }

  /** The lowest protocol version of a host with running executors of former runs; Infinity if there is none. */
  oldestVersion(): number {
    const connections = [...this.hosts].map(({ connection }) => connection);
    return Math.min(...connections.flatMap((one) => (one.containers.size > 0 ? [one.protocolVersion] : [])));
  }

  /** The process of an executor of a former run. */
  processOf(containerId: string): HostedProcess | undefined {
    for (const { connection } of this.hosts) {
      const process = connection.containers.get(containerId);
      if (process !== undefined) return process;
    }
    return undefined;
  }

  /** Containers with commands of a crashed host. */
  orphans(): string[] {
    return [...this.hosts].flatMap(({ connection }) => [...connection.orphans]);
  }

  /** Starts an executor. Rejects with MeteError if no host can be started. */
  async start(container: HostedContainer, events: HostedEvents): Promise<void> {
    const host = await this.currentHost();
    this.enter(host, container.containerId, events, (channel) => ({ type: 'START', channel, container }));
  }

  /** Adopts an executor of a former run, or the command of a crashed host. */
  adopt(containerId: string, events: HostedEvents): void {
    for (const host of this.hosts) {
      if (host.connection.containers.has(containerId)) {
        this.enter(host, containerId, events, (channel) => ({ type: 'ATTACH', channel, containerId }));
        return;
      }
      if (host.connection.orphans.has(containerId)) return this.takeOver(host, containerId, events);
    }
    if (!survivesHost(events.describe()?.container.setup)) setImmediate(events.exited, UNKNOWN_STATUS);
    else
      this.currentHost().then(
        (host) => this.takeOver(host, containerId, events),
        () => {
          events.exited(UNKNOWN_STATUS);
        },
      );
  }

  /**
   * Passes data on to the standard input of a command. Resolves to the position after it when the command can take
   * more; null: the command has ended, or has no input.
   */
  input(containerId: string, part: InputPart): Promise<number | null> {
    const host = [...this.hosts].find(({ containers }) => containers.has(containerId));
    if (host === undefined) return Promise.resolve(null);
    return new Promise((resolve) => {
      this.inputs.get(containerId)?.(null);
      this.inputs.set(containerId, resolve);
      host.connection.post({ type: 'INPUT', containerId, ...part });
    });
  }

  /** Kills a command and its executor. */
  destroy(containerId: string): void {
    for (const host of this.hosts) {
      if (host.containers.has(containerId)) host.connection.post({ type: 'DESTROY', containerId });
    }
  }

  /** Kills the containers of former runs, except those of `keep`. */
  async sweep(keep: ReadonlySet<string>): Promise<void> {
    const ended: Promise<void>[] = [];
    for (const host of this.hosts) {
      const { containers, orphans } = host.connection;
      for (const containerId of [...containers.keys(), ...orphans]) {
        if (keep.has(containerId)) continue;
        ended.push(
          new Promise((resolve) => {
            const ignored = { link: () => undefined, started: () => undefined, describe: () => null };
            host.containers.set(containerId, { ...ignored, exited: () => resolve() });
          }),
        );
        host.connection.post({ type: 'DESTROY', containerId });
      }
    }
    await Promise.all(ended);
  }

  /** Call it when the commands of former runs are adopted. Before, a host that replaces a crashed one has none. */
  recovered(): void {
    this.isRecovered = true;
    for (const host of this.hosts) this.endIfUnused(host);
  }

  /** Disconnects from hosts with commands and stops the others. */
  async close(): Promise<void> {
    this.isClosing = true;
    await this.current?.catch(() => undefined);
    await Promise.all(
      [...this.hosts].map(async (host) => {
        if (this.hasCommands(host)) return host.connection.end();
        host.connection.post({ type: 'END' });
        await host.connection.closed;
        await host.ended();
      }),
    );
  }

  /** Before the agent has adopted the commands of former runs, only their host knows them. */
  private hasCommands({ containers, connection }: Host): boolean {
    const isUnknown = !this.isRecovered && connection.containers.size + connection.orphans.size > 0;
    return containers.size > 0 || isUnknown;
  }

  private isCurrent({ directory }: Host): boolean {
    return directory.startsWith(join(this.options.directory, this.prefix));
  }

  /** A host of a former release gets no new commands. */
  private endIfUnused(host: Host): void {
    if (!this.isRecovered || host.containers.size > 0 || this.isCurrent(host)) return;
    host.connection.post({ type: 'END' });
  }

  /** Reconnects to a command host of a former run, or restarts it if it has crashed. */
  private async recoverHost(name: string): Promise<void> {
    const directory = join(this.options.directory, name);
    const connection = await connectHost(directory).catch(() => null);
    const ended = (): Promise<void> => Promise.resolve();
    if (connection !== null) this.add({ directory, connection, ended });
    else if (name.startsWith(this.prefix.split('-', 1)[0]!)) this.add(await this.run(directory));
    // Of a former boot: no process is left.
    else rmSync(directory, { recursive: true, force: true });
  }

  private currentHost(): Promise<Host> {
    // A launch may outlast the agent's stop, as when it fetches files. A new connection would keep the process alive.
    if (this.isClosing) {
      const detail = { field: 'command host', value: this.options.directory, reason: 'the agent is stopping' };
      return Promise.reject(new MeteError('NOT_AVAILABLE', { ...detail, hint: 'start the agent again' }));
    }

    if (this.current !== null) return this.current;
    const known = [...this.hosts].find((host) => this.isCurrent(host));
    const names = new Set([...this.hosts].map(({ directory }) => directory));
    let n = 1;
    while (names.has(join(this.options.directory, `${this.prefix}${n}`))) n++;
    const directory = join(this.options.directory, `${this.prefix}${n}`);
    const current = known === undefined ? this.run(directory).then((ran) => this.add(ran)) : Promise.resolve(known);
    this.current = current;
    current.catch(() => {
      if (this.current === current) this.current = null;
    });
    return current;
  }

  private add(ran: Pick<Host, 'directory' | 'connection' | 'ended'>): Host {
    const host: Host = { ...ran, nextChannel: 1, containers: new Map(), crashesMs: [] };
    this.hosts.add(host);
    this.follow(host);
    return host;
  }

  private follow(host: Host): void {
    const { connection, containers } = host;
    connection.onMessage((message) => {
      if (message.type === 'STARTED') containers.get(message.containerId)?.started(message);
      if (message.type === 'PREPARE') void this.prepare(host, message);
      if (message.type === 'RELEASE') containers.get(message.containerId)?.release?.(message.nestedId);
      if (message.type === 'INPUT_TAKEN') this.answerInput(message.containerId, message.position);
      if (message.type !== 'EXITED') return;
      this.answerInput(message.containerId, null);
      const events = containers.get(message.containerId);
      containers.delete(message.containerId);
      events?.exited(message.status);
      this.endIfUnused(host);
    });
    void connection.closed.then((reason) => this.lost(host, reason));
  }

  private answerInput(containerId: string, position: number | null): void {
    this.inputs.get(containerId)?.(position);
    this.inputs.delete(containerId);
  }

  private async prepare({ connection, containers }: Host, request: NestedRequest): Promise<void> {
    const { nestedId, containerId } = request;
    try {
      const prepared = (await containers.get(containerId)?.prepare?.(request)) ?? { setup: null };
      connection.post({ type: 'PREPARED', nestedId, ...prepared });
    } catch (error) {
      connection.post({ type: 'PREPARED', nestedId, setup: null, error: (error as Error).message });
    }
  }

  private enter(
    host: Host,
    containerId: string,
    events: HostedEvents,
    message: (channel: number) => MessageToHost,
  ): void {
    host.containers.set(containerId, events);
    const channel = host.nextChannel++;
    events.link((handlers) => host.connection.open(channel, handlers));
    host.connection.post(message(channel));
  }

  private takeOver(host: Host, containerId: string, events: HostedEvents): void {
    const description = events.describe();
    if (description === null) {
      host.containers.set(containerId, events);
      host.connection.post({ type: 'DESTROY', containerId });
      return;
    }
    const { container, given } = description;
    this.enter(host, containerId, events, (channel) =>
      given === null ? { type: 'START', channel, container } : { type: 'TAKE_OVER', channel, container, ...given },
    );
  }

  /** The connection to a host is closed: the host has exited or crashed. */
  private async lost(host: Host, reason: string): Promise<void> {
    if (this.isClosing || host.containers.size === 0) {
      this.forget(host);
      return;
    }
    const { log } = this.options;
    const { directory, containers } = host;
    log('error', 'the command host has crashed and is restarted', { directory, reason, commands: containers.size });
    const nowMs = performance.now();
    host.crashesMs = [...host.crashesMs.filter((atMs) => nowMs - atMs < CRASHES_MS), nowMs];
    try {
      if (host.crashesMs.length > MAX_CRASHES) throw new Error('it crashed too often');
      Object.assign(host, await this.run(directory), { nextChannel: 1 });
    } catch (error) {
      log('error', 'command tasks are lost', { directory, error: (error as Error).message });
      this.forget(host);
      for (const events of containers.values()) events.exited(UNKNOWN_STATUS);
      return;
    }
    const before = [...containers];
    containers.clear();
    this.follow(host);
    for (const [containerId, events] of before) this.takeOver(host, containerId, events);
  }

  private forget(host: Host): void {
    this.hosts.delete(host);
    if (this.current !== null)
      void this.current.then(
        (current) => {
          if (current === host) this.current = null;
        },
        () => undefined,
      );
  }

  /** Starts the process of a host. Rejects with MeteError NOT_AVAILABLE on failure or timeout. */
  private async run(directory: string): Promise<Pick<Host, 'directory' | 'connection' | 'ended'>> {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const log = openSync(join(directory, 'log'), 'a', 0o600);
    const [execPath = '', ...args] = this.options.program;
    const given: Record<string, string> = {};
    for (const name of ['LANG', 'TZ', 'METE_LAUNCHER']) {
      const value = process.env[name];
      if (value !== undefined) given[name] = value;
    }
    const child = spawn(execPath, [...args, 'executor'], {
      cwd: '/',
      env: { PATH: process.env['PATH'] ?? DEFAULT_PATH, ...given, [HOST_VARIABLE]: directory },
      stdio: withoutOpenFiles(['ignore', log, log]),
      detached: true,
    });
    closeSync(log);
    endOomProtection(child.pid);
    child.unref();
    let end: string | null = null;
    const exit = new Promise<void>((resolve) => {
      const over = (text: string): void => {
        end = text;
        resolve();
      };
      child.once('error', (error) => over(error.message));
      child.once('exit', (code, signal) => over(`it exited with ${signal ?? `status ${code ?? ''}`}`));
    });
    // Only who waits for the exit keeps the agent alive for it.
    const ended = (): Promise<void> => {
      if (end === null) child.ref();
      return exit;
    };
    const untilMs = performance.now() + START_MS;
    while (end === null && performance.now() < untilMs) {
      await sleep(POLL_MS);
      const connection = await connectHost(directory).catch(() => null);
      if (connection !== null) return { directory, connection, ended };
    }
    child.kill('SIGKILL');
    throw new MeteError('NOT_AVAILABLE', {
      field: 'command host',
      value: directory,
      reason: end ?? `it is not listening after ${START_MS / 1000} seconds`,
      hint: `see ${join(directory, 'log')}`,
    });
  }
}
