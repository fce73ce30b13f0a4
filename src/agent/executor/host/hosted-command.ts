/**
 * One executor of the command host: of one command, or the default executor of task groups with images. To the agent it
 * is an executor like others, but it has neither a process nor a connection. The launcher starts its command in the
 * sandbox, with the container id as id of the process.
 */
import { rmSync } from 'node:fs';
import { UNKNOWN_STATUS } from '../../../containers/launch/wait-status.js';
import { Executor } from '../executor.js';
import type { HostedContainer, HostedProcess, InputPart, MessageFromHost } from '../protocol/messages.js';
import type { Link, LinkHandlers } from '../../../base/link.js';
import type { Launch, LaunchedProcess, Launcher } from '../../../containers/launch/launcher.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { decodeEvents, encodeCalls } from '../agent-link.js';
import { launcherFor } from '../../../containers/launch/container-launcher.js';
import { withDirectStarts } from '../../../containers/launch/direct-command.js';
import { type CommandContext, reportOf, startCommandTask } from '../command-task.js';
import { CommandInput } from './command-input.js';
import { readEnvironment } from '../environment.js';
import { hasInput, launchOf } from './hosted-launch.js';
import type { NestedRequests } from './nested-requests.js';
import { isRange } from '../../../protocol/messages/ranges.js';
import { startRangeTask } from './range-task.js';
import { nestedCommand } from './nested-commands.js';
import type { TaskEvents, TaskHandle } from '../task-handle.js';
import type { TaskReport } from '../updates.js';

const INPUT_LOST = 'The standard input of the command was interrupted by a crash of the command host';

/** Wait status of a destroyed executor. */
const KILLED = 9;

export interface HostedCommandOptions {
  readonly container: HostedContainer;
  /** The pipe for its standard input, if it has one. */
  readonly inputPath: string;
  readonly launcher: Launcher;
  /** The soft limit of open files to set for the command; null: none. */
  readonly openFiles: (wanted: number | null) => Promise<number | null>;
  readonly post: (message: MessageFromHost) => void;
  /** Prepares the containers of a group's tasks. */
  readonly nested: NestedRequests;
  /** Called once, when no process of the container is left. */
  readonly over: () => void;
}

export class HostedCommand {
  private readonly executor: Executor;
  private readonly context: CommandContext;
  private link: Link | null = null;
  private readonly tasks = new Set<TaskHandle>();
  /** Numbers the containers of a group's tasks. */
  private started = 0;
  /** Acknowledged to the launcher when the agent has the last update. */
  private process: LaunchedProcess | null = null;
  private isDestroyed = false;
  private isOver = false;
  /** The launcher does not know the command of the crashed host. */
  private isLost = false;
  private input: CommandInput | null = null;
  /** There is no task. */
  private isIdle = false;
  private hasRange = false;

  constructor(private readonly options: HostedCommandOptions) {
    const { container, openFiles } = options;
    this.context = {
      launcher: container.setup ? launcherFor(container.setup, options.launcher) : withDirectStarts(options.launcher),
      prepare: async (info) => this.withInput(info, launchOf(info, container, await openFiles(container.openFiles))),
      started: this.noteStart,
      ended: () => undefined,
    };
    this.executor = new Executor({
      environment: readEnvironment(container.environment),
      send: (call) => {
        const { link } = this;
        if (link !== null) for (const frame of encodeCalls([call], link)) link.send(frame);
      },
      startTask: (info, _alone, events) => this.start(info, events),
      now: Date.now,
      log: () => undefined,
      done: (code) => this.exit(code << 8),
    });
  }

  private readonly noteStart = (process: LaunchedProcess): void => {
    if (this.process !== null) return;
    this.process = process;
    this.options.post({ type: 'STARTED', ...this.describe() });
  };

  /** Subscribes on a new link to the agent. */
  attach(open: (handlers: LinkHandlers) => Link): void {
    const link = open({
      frame: (_link, bytes) => {
        if (this.link === link) for (const event of decodeEvents(bytes)) this.executor.event(event);
      },
      closed: (_link, reason) => {
        if (this.link !== link) return;
        this.link = null;
        if (!this.isOver) this.executor.linkDown(reason);
      },
    });
    this.link = link;
    this.executor.linkUp();
    if (this.isIdle) this.executor.shutdown('the command was not started', 0, 0);
  }

  /**
   * Adopts the task of a crashed host; call it before `attach`. If the launcher does not know the command and the agent
   * has no TASK_RUNNING, the command was never started; the agent then drops the task on subscription.
   */
  takeOver(task: TaskInfo, isTold: boolean): void {
    const { container } = this.options;
    const { launcher } = this.context;
    const isKnown = launcher.processes().some(({ id }) => id === container.containerId);
    this.isLost = launcher.findsByStart !== true && !isKnown;
    this.isIdle = this.isLost && !isTold;
    if (!this.isIdle) this.executor.adopt(task, isTold);
  }

  /** Resolves to the position after the data; null: the command reads no input. */
  async takeInput(part: InputPart): Promise<number | null> {
    return (await this.input?.write(part)) ?? null;
  }

  private async withInput(info: TaskInfo, launch: Launch): Promise<Launch> {
    if (!hasInput(info)) return launch;
    this.input = await CommandInput.create(this.options.inputPath, launch.user);
    return { ...launch, stdin: this.input.path };
  }

  describe(): HostedProcess {
    const { pid = 0, startTicks = 0 } = this.process ?? {};
    return { containerId: this.options.container.containerId, pid, startTicks };
  }

  shutdown(reason: string, graceMs: number): void {
    this.executor.shutdown(reason, graceMs, 0);
  }

  /** Kills the command. Only the exit of the executor is reported. */
  destroy(): void {
    this.isDestroyed = true;
    // A range still reports the indices that have succeeded.
    if (!this.hasRange) this.link = null;
    if (this.tasks.size === 0) this.exit(KILLED);
    for (const task of this.tasks) task.kill(0);
  }

  private start(info: TaskInfo, events: TaskEvents): TaskHandle {
    let task: TaskHandle = { kill: () => undefined };
    // The host that received the input has crashed, so the command has seen an early end.
    const isCut = hasInput(info) && CommandInput.isCut(this.options.inputPath);
    const ended: TaskEvents['ended'] = (given) => {
      const report: TaskReport = isCut ? { state: 'TASK_FAILED', message: INPUT_LOST } : given;
      if (isCut) rmSync(this.options.inputPath, { force: true });
      this.tasks.delete(task);
      if (!this.isDestroyed) events.ended(report);
      else if (this.tasks.size === 0) this.exit(KILLED);
    };
    if (this.isLost) {
      queueMicrotask(() => ended(reportOf(UNKNOWN_STATUS)));
      return task;
    }
    this.hasRange = this.options.container.isDefault !== true && !hasInput(info) && isRange(info);
    const startTask = this.hasRange ? startRangeTask : startCommandTask;
    task = startTask(info, this.contextOf(), { ...events, ended });
    this.tasks.add(task);
    return task;
  }

  private contextOf(): CommandContext {
    const { options, noteStart } = this;
    if (options.container.isDefault !== true) return this.context;
    return nestedCommand({ ...options, number: ++this.started, started: noteStart });
  }

  private exit(status: number): void {
    if (this.isOver) return;
    this.isOver = true;
    this.input?.end();
    this.executor.close();
    this.process?.acknowledge();
    this.link?.close('the executor ends');
    this.options.post({ type: 'EXITED', containerId: this.options.container.containerId, status });
    this.options.over();
  }
}
