/**
 * The command host: one process with the executors of all command tasks of an agent. It listens on a socket in its
 * directory, to which a restarted agent connects again. A launcher starts the commands, so they also survive a crash of
 * the host; the next host in the directory adopts them.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { once } from 'node:events';
import { startInterval, startTimer } from '../../../base/long-timer.js';
import { HOST_SOCKET, type MessageFromHost, type MessageToHost } from '../protocol/messages.js';
import { SharedSocket } from '../protocol/shared-socket.js';
import { socketPath } from '../../../platform/system/system.js';
import { ownerOf } from '../../../containers/container-names.js';
import { CHECK_SUFFIX, type Launcher } from '../../../containers/launch/launcher.js';
import { openLauncher } from '../../../containers/launch/open-launcher.js';
import { NestedRequests } from './nested-requests.js';
import { SpawnLauncher } from '../../../containers/launch/spawn-launcher.js';
import { PROTOCOL_VERSION } from '../../../protocol/versions.js';
import { HostedCommand } from './hosted-command.js';
import { limiterOf } from '../soft-limit.js';
import { isRemoved, onStopSignals } from '../stop-signals.js';

type Agent = SharedSocket<MessageToHost, MessageFromHost>;

/** Grace period after a signal, which shuts down all executors and the host. */
const SIGNAL_GRACE_MS = 5000;

/** Timeout of a host without commands and agent. */
const IDLE_MS = 5000;
/** The same for commands of a crashed host: the default recovery timeout of executors. */
const ORPHANS_MS = 15 * 60_000;

function log(text: string): void {
  process.stderr.write(`${new Date().toISOString()} ${text}\n`);
}

class CommandHost {
  private readonly commands = new Map<string, HostedCommand>();
  private agent: Agent | null = null;
  private readonly nested = new NestedRequests((message) => this.agent?.post(message));
  private isEnding = false;
  private timer: NodeJS.Timeout | null = null;
  private limiter: (() => Promise<number | null>) | null = null;
  private readonly watch: NodeJS.Timeout;

  constructor(
    private readonly launcher: Launcher,
    private readonly options: { readonly directory: string; readonly idleMs: number; readonly done: () => void },
  ) {
    // Nothing waits for the checks of a crashed host.
    for (const process of launcher.processes()) if (process.id.includes(CHECK_SUFFIX)) void end(process);
    this.watch = startInterval(() => this.endIfUnreachable(), options.idleMs).unref();
    this.leaveIfIdle();
  }

  readonly accept = (socket: Socket): void => {
    this.agent?.end();
    const agent: Agent = new SharedSocket<MessageToHost, MessageFromHost>({
      socket,
      remote: 'agent',
      message: (message) => this.receive(agent, message),
      closed: () => {
        if (this.agent === agent) this.agent = null;
        this.leaveIfIdle();
      },
    });
    this.agent = agent;
    this.leaveIfIdle();
    const containers = [...this.commands.values()].map((command) => command.describe());
    const known = this.launcher.processes().map(({ id }) => ownerOf(id));
    const orphans = [...new Set(known)].filter((id) => !this.commands.has(id));
    agent.post({ type: 'HELLO', protocolVersion: PROTOCOL_VERSION, containers, orphans });
  };

  readonly shutdown = (reason: string): void => {
    log(`ending: ${reason}`);
    this.isEnding = true;
    for (const command of [...this.commands.values()]) command.shutdown(reason, SIGNAL_GRACE_MS);
    this.leaveIfIdle();
  };

  private receive(agent: Agent, message: MessageToHost): void {
    switch (message.type) {
      case 'HELLO':
        agent.protocolVersion = message.protocolVersion;
        return;
      case 'START':
      case 'TAKE_OVER': {
        const command = this.add(message.container);
        if (message.type === 'TAKE_OVER') command.takeOver(message.task, message.isRunning);
        return command.attach((handlers) => agent.open(message.channel, handlers));
      }
      case 'ATTACH':
        this.commands.get(message.containerId)?.attach((handlers) => agent.open(message.channel, handlers));
        return this.nested.resend(message.containerId);
      case 'PREPARED':
        return this.nested.answered(message);
      case 'INPUT':
        return void this.takeInput(message);
      case 'DESTROY':
        return this.destroy(message.containerId);
      case 'END':
        this.isEnding = true;
        return this.leaveIfIdle();
    }
  }

  private async takeInput(message: Extract<MessageToHost, { type: 'INPUT' }>): Promise<void> {
    const { containerId } = message;
    const position = (await this.commands.get(containerId)?.takeInput(message)) ?? null;
    this.agent?.post({ type: 'INPUT_TAKEN', containerId, position });
  }

  private add(container: Extract<MessageToHost, { type: 'START' }>['container']): HostedCommand {
    const { containerId } = container;
    const command = new HostedCommand({
      container,
      inputPath: join(this.options.directory, `stdin-${containerId}`),
      launcher: this.launcher,
      openFiles: this.openFiles,
      nested: this.nested,
      post: (message) => this.agent?.post(message),
      over: () => {
        this.commands.delete(containerId);
        this.leaveIfIdle();
      },
    });
    this.commands.set(containerId, command);
    this.leaveIfIdle();
    return command;
  }

  /** Children of this process inherit its limit, which is the same for all commands of an agent. */
  private readonly openFiles = async (wanted: number | null): Promise<number | null> => {
    if (!(this.launcher instanceof SpawnLauncher)) return wanted;
    return (this.limiter ??= limiterOf(wanted))();
  };

  private destroy(containerId: string): void {
    const command = this.commands.get(containerId);
    if (command !== undefined) return command.destroy();
    const orphans = this.launcher.processes().filter(({ id }) => ownerOf(id) === containerId);
    const report = (): void => this.agent?.post({ type: 'EXITED', containerId, status: -1 });
    void Promise.all(orphans.map(end)).then(report);
  }

  /** Checks whether the host may exit; called after every change. */
  private leaveIfIdle(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    if (this.commands.size > 0) return;
    if (this.isEnding) this.leave();
    else if (this.agent === null) this.timer = startTimer(() => void this.giveUp(), this.idleMs());
  }

  /** Without its socket no agent can connect again: the working directory of the agent was removed. */
  private endIfUnreachable(): void {
    if (this.agent !== null || this.isEnding || !isRemoved(join(this.options.directory, HOST_SOCKET))) return;
    clearInterval(this.watch);
    const orphans = this.launcher.processes().filter(({ id }) => !this.commands.has(ownerOf(id)));
    void Promise.all(orphans.map(end)).then(() => this.shutdown('its directory was removed'));
  }

  /** No agent has connected in time. */
  private async giveUp(): Promise<void> {
    await Promise.all(this.launcher.processes().map(end));
    if (this.agent === null && this.commands.size === 0) this.leave();
  }

  /** Commands of a crashed host wait for the agent as long as executors do. */
  private idleMs(): number {
    return this.launcher.processes().length > 0 ? ORPHANS_MS : this.options.idleMs;
  }

  private leave(): void {
    clearInterval(this.watch);
    this.agent?.end();
    this.options.done();
  }
}

async function end(process: ReturnType<Launcher['processes']>[number]): Promise<void> {
  await process.destroy();
  process.acknowledge();
}

function listen(server: Server, path: string): Promise<void> {
  return once(server.listen(path), 'listening').then(() => undefined);
}

/** Runs a command host in a directory, which is removed at the end. Resolves to the exit code. */
export async function runCommandHost(directory: string, idleMs = IDLE_MS): Promise<number> {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const launcher = await openLauncher({ directory: join(directory, 'launcher'), log });
  const { path, release } = socketPath(directory, HOST_SOCKET);
  // The socket of a crashed host.
  rmSync(path, { force: true });
  let done!: () => void;
  const isDone = new Promise<void>((resolve) => (done = resolve));
  const host = new CommandHost(launcher, { directory, idleMs, done });
  const server = createServer(host.accept);
  await listen(server, path).finally(release);
  const ignoreSignals = onStopSignals(host.shutdown, SIGNAL_GRACE_MS);
  await isDone;
  ignoreSignals();
  server.close();
  launcher.close();

  // The launcher removes its own files meanwhile. In Node 24, `rmSync` stops without an error at a file that is gone.
  await rm(directory, { recursive: true, force: true });
  return 0;
}
