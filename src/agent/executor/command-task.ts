/**
 * Runs command tasks: start, kill and the report of the exit. Directory, environment and user come from the executor:
 * one with its own process (sandbox-commands.ts), or one in the command host (hosted-command.ts).
 * Facts: Mesos' command executor.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { timerMs } from '../../base/duration.js';
import { startTimer } from '../../base/long-timer.js';
import { exitOfError } from '../../base/start-error.js';
import { atMost } from '../../base/wait.js';
import { describeExcess, type Excess } from '../../containers/cgroups/cgroup-files.js';
import { readListening } from '../../containers/processes/listening-ports.js';
import { killAll, signal as signalProcess, TASK_VARIABLE } from '../../containers/processes/members.js';
import { variablesOf } from '../../containers/launch/command-variables.js';
import {
  describeWaitStatus,
  exitOfWaitStatus,
  isSuccess,
  UNKNOWN_STATUS,
} from '../../containers/launch/wait-status.js';
import type { Launch, LaunchedProcess, Launcher } from '../../containers/launch/launcher.js';
import { readProcessTable } from '../../containers/processes/proc.js';
import { exclusivePortsOf } from '../../protocol/messages/ports-label.js';
import { labelValue } from '../../protocol/messages/preemption-labels.js';
import {
  HOLDER_LABEL,
  STEP_VARIABLE,
  SUPERVISOR_VARIABLE,
  type TaskSignal,
} from '../../protocol/messages/task-signals.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { setupFailureOf } from './setup-failure.js';
import type { TaskEvents, TaskHandle } from './task-handle.js';
import type { TaskReport } from './updates.js';

export interface CommandContext {
  readonly launcher: Launcher;
  /** The container of the task; absent: that of its executor. */
  readonly containerId?: string;
  /** Prepares the launch. Rejects with MeteError on failure; `signal` is aborted if the task is killed. */
  readonly prepare: (info: TaskInfo, kill: Pick<AbortController, 'signal'>) => Promise<Launch>;
  /** The process could not be started after `prepare`. */
  readonly failed?: () => void;
  /** The process was started. */
  readonly started: (process: LaunchedProcess) => void;
  /** The process and all its descendants have exited. */
  readonly ended: (process: LaunchedProcess) => void;
}

/** The environment of a command: the inherited variables, those of the task, and those of the command. */
export function environmentOfTask(
  info: TaskInfo,
  given: Readonly<Record<string, string>>,
  containerId: string,
  directory: string,
): Record<string, string> {
  const environment = { ...given };
  const role = info.resources?.find((resource) => resource.allocationInfo !== undefined)?.allocationInfo?.role;
  if (role !== undefined) environment['MESOS_ALLOCATION_ROLE'] = role;
  environment['MESOS_TASK_ID'] = info.taskId;
  environment['MESOS_SANDBOX'] = directory;
  Object.assign(environment, variablesOf(info.command));
  environment[TASK_VARIABLE] = `${containerId}/${info.taskId}`;
  return environment;
}

/**
 * The final report for a wait status, or for a limit that the command has exceeded. `missing`: bytes of output that
 * could not be written; the command cannot know, so its success is not one.
 */
export function reportOf(status: number, excess: Excess | null = null, missing: number | 'some' = 0): TaskReport {
  if (excess !== null) {
    const message = describeExcess(excess);
    return { state: 'TASK_FAILED', reason: 'REASON_CONTAINER_LIMITATION_MEMORY', message };
  }

  // The parent of the command has died, often together with it. With this reason, jobs count a loss and no failure.
  if (status === UNKNOWN_STATUS) {
    return {
      state: 'TASK_FAILED',
      reason: 'REASON_EXECUTOR_TERMINATED',
      message: 'Failed to get exit status for Command',
    };
  }

  const state = isSuccess(status) && missing === 0 ? 'TASK_FINISHED' : 'TASK_FAILED';
  const loss = `${missing} bytes of its output are missing, since the disk of the agent was full`;
  const message = `Command ${describeWaitStatus(status)}${missing === 0 ? '' : `, but ${loss}`}`;
  return { state, message, ...exitOfWaitStatus(status) };
}

class TakenPortError extends Error {
  constructor(readonly port: number) {
    super(`Port ${port} is in use by another program`);
  }
}

function checkPortsAreFree(info: TaskInfo): void {
  const ports = exclusivePortsOf(info);
  const taken = ports.length === 0 ? undefined : [...readListening().values()].find((port) => ports.includes(port));
  if (taken !== undefined) throw new TakenPortError(taken);
}

function markOf({ environment }: Launch): string {
  return `${TASK_VARIABLE}=${environment[TASK_VARIABLE]}`;
}

/** Steps may have been started beside the command, by `mete exec`. They inherit the variable of its task. */
function stepsOf(launch: Launch, variable = STEP_VARIABLE): number[] {
  const { processes, wasStartedWith, variableOf } = readProcessTable();
  const mark = markOf(launch);
  const isStep = (pid: number): boolean => wasStartedWith(pid, mark) && variableOf(pid, variable) !== null;
  return processes.map(({ pid }) => pid).filter(isStep);
}

/** Steps are not children of the launcher, so their end is polled. */
const STEP_POLL_MS = 200;
/** How long the supervisor of a step may pass on the last output and the exit statuses of its tasks. */
const SUPERVISOR_MS = 1_000;

/** The supervisor of a step has left its session and outlives the agent, so nothing else may end it. */
async function endSteps(launch: Launch): Promise<void> {
  const isSupervised = (): boolean => stepsOf(launch, SUPERVISOR_VARIABLE).length > 0;
  if (!isSupervised()) return;

  const endMs = performance.now() + SUPERVISOR_MS;
  for (const pid of stepsOf(launch)) signalProcess(pid, 'SIGKILL');
  do await sleep(STEP_POLL_MS);
  while (performance.now() < endMs && isSupervised());

  await killAll({ variable: markOf(launch), sessions: new Set() });
}

class CommandTask implements TaskHandle {
  private launch: Launch | null = null;
  private isHolder = false;
  private process: LaunchedProcess | null = null;
  private killAtMs: number | null = null;
  private timer: NodeJS.Timeout | null = null;
  private readonly giveUp = new AbortController();

  constructor(
    private readonly context: CommandContext,
    private readonly events: TaskEvents,
  ) {}

  async run(info: TaskInfo): Promise<void> {
    const { context, events } = this;
    checkPortsAreFree(info);
    // Node creates a signal when it is first read, which is slow.
    const launch = await context.prepare(info, this.giveUp);
    const process = await context.launcher.start(launch).catch((error: unknown) => {
      context.failed?.();
      throw error;
    });
    this.launch = launch;
    this.isHolder = labelValue(info.labels, HOLDER_LABEL) !== undefined;
    context.started(process);
    const { networkInfos = [], healthCheck, imageDigest } = process;
    const { launcher, containerId } = context;
    const place = { launch, launcher, networkInfos, healthCheck, imageDigest };
    events.running(containerId === undefined ? place : { ...place, containerId });
    await this.follow(process, launch);
  }

  /** Follows the command until no process of it is left. */
  private async follow(process: LaunchedProcess, launch: Launch): Promise<void> {
    this.process = process;
    if (this.killAtMs !== null) {
      process.signal('SIGTERM');
      this.armKill();
    }
    const status = await process.ended;
    await this.leaveTime(process, launch);
    await process.destroy();
    // Other tasks have no steps from other nodes, and are spared the scan of all processes.
    if (this.isHolder || 'METE_HOSTS' in launch.environment) await endSteps(launch);
    this.process = null;
    if (this.timer !== null) clearTimeout(this.timer);
    this.context.ended(process);
    const report = reportOf(status, await process.exceeded?.(), process.missingOutput?.());
    this.events.ended(setupFailureOf(status, launch.directory) ?? report);
  }

  signal({ signal, target }: TaskSignal): void {
    const { process, launch } = this;
    if (process === null || launch === null) return;
    if (target === 'steps') for (const pid of stepsOf(launch)) signalProcess(pid, `SIG${signal}`);
    else process.signal(`SIG${signal}`, target === 'all' ? 'members' : 'process');
  }

  kill(graceMs: number): void {
    const atMs = performance.now() + graceMs;
    if (this.killAtMs !== null && this.killAtMs <= atMs) return;
    const isFirst = this.killAtMs === null;
    this.killAtMs = atMs;
    this.giveUp.abort();
    if (this.process === null) return;
    // A stopped process handles SIGTERM only after SIGCONT.
    for (const signal of isFirst && graceMs > 0 ? (['TERM', 'CONT'] as const) : []) {
      if (this.isHolder) this.signal({ signal, target: 'steps' });
      this.process.signal(`SIG${signal}`);
    }
    this.armKill();
  }

  /** The process has exited. During a kill its descendants and steps get the rest of the grace period. */
  private async leaveTime(process: LaunchedProcess, launch: Launch): Promise<void> {
    const leftMs = (): number => (this.killAtMs ?? 0) - performance.now();
    if (leftMs() > 0) await atMost(leftMs(), process.gone);
    while (this.isHolder && leftMs() > 0 && stepsOf(launch).length > 0) {
      await sleep(timerMs(Math.min(leftMs(), STEP_POLL_MS)));
    }
  }

  private armKill(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    const leftMs = Math.max(0, this.killAtMs! - performance.now());
    this.timer = startTimer(() => void this.process?.destroy(), leftMs);
  }
}

/** Starts the command and reports its states to `events`. */
export function startCommandTask(info: TaskInfo, context: CommandContext, events: TaskEvents): TaskHandle {
  const task = new CommandTask(context, events);
  task.run(info).catch((error: Error) => {
    const fields = error instanceof TakenPortError ? { takenPort: error.port } : exitOfError(error);
    events.ended({ state: 'TASK_FAILED', reason: 'REASON_CONTAINER_LAUNCH_FAILED', message: error.message, ...fields });
  });
  return task;
}
