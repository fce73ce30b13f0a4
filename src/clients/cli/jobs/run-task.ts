/** Runs a command as the only task of a framework, prints its output and returns its exit status. */
import { createReadStream } from 'node:fs';
import { DEFAULT_MASTER } from '../../../base/mesos-defaults.js';
import type { AgentAccess } from '../../../framework/task/shell/agent-reader.js';
import { credentialOfClient } from '../../../platform/settings/credentials.js';
import type { ExecuteConfiguration } from '../../../daemon/settings/execute-settings.js';
import { jobCredential } from '../../../daemon/settings/job-access.js';
import { tlsOfClient } from '../../../daemon/settings/tls-settings.js';
import { defaultConnectMs, parseMasters } from '../../../framework/driver/shell/master-source.js';
import type { TaskTemplate } from '../../../framework/task/core/template.js';
import { executeCommand, type ExecuteOptions } from '../../../framework/task/shell/execute.js';
import { exitCodeOf, hasOwnExit, interruptionOf } from '../../../framework/task/shell/exit-code.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import { clientLog } from '../client-log.js';
import { onClosedOutput } from '../closed-output.js';
import { type CommandContext, ExitCode } from '../context.js';
import { reachMaster, withReachableMaster } from '../reach-master.js';
import { withShortIds } from '../short-ids.js';
import type { ServerSettings } from './detached/package.js';
import { type AttachedFiles, attachFiles } from './files/attached-files.js';
import { inputFile } from './files/command-input.js';
import type { LocalFiles } from './files/local-files.js';
import { type ClientSettings, jobClientOf } from './managed/submit.js';
import { explainsWaiting } from './waiting.js';

const LINE_END = 10;

function lineOf({ taskId, state, agentId, message, reason, source }: TaskStatus): string {
  const more = [agentId && `on ${agentId}`, message && `'${message}'`, reason, state === 'TASK_RUNNING' ? '' : source];
  return `${taskId}: ${[state, ...more.filter(Boolean)].join(', ')}`;
}

/** A command, and how this process reaches the cluster. */
export interface Task
  extends
    ClientSettings,
    ServerSettings,
    Pick<ExecuteConfiguration, 'name' | 'quiet' | 'zkSessionTimeoutMs' | 'logLevel' | 'logFile' | 'logFormat'> {
  readonly template: TaskTemplate;
  /** The flag that has set the shortest time limit. */
  readonly limitFlag: string;
  readonly files?: LocalFiles;
  /** `--stdin` */
  readonly stdin?: string | undefined;
}

function inputOf({ stdin = '-' }: Task, { driver, openInput }: CommandContext): ExecuteOptions['input'] {
  if (stdin !== '-') return createReadStream(inputFile(stdin).path);
  return driver === undefined ? openInput?.() : null;
}

/** Null if the command has no files. */
async function filesOf(
  task: Task,
  access: AgentAccess,
  { driver, err }: CommandContext,
): Promise<AttachedFiles | null> {
  const { files, master = parseMasters([DEFAULT_MASTER]) } = task;
  if (files === undefined || files.entries.length === 0) return null;

  await reachMaster(master, task.connectTimeoutMs);
  return attachFiles(files, {
    store: driver === undefined ? jobClientOf(master, access, err).store : null,
    serve: async () => (await import('./detached/package.js')).serveFiles(task, access.tls ?? null),
    warn: (text) => err(`mete: ${text}`),
  });
}

function explainFailure(last: TaskStatus, { name, limitFlag, quiet }: Task, { err }: CommandContext): void {
  if (last.reason === 'REASON_MAX_COMPLETION_TIME_REACHED') {
    err(`mete: ${name} was killed: it exceeded its time limit (${limitFlag})`);
  } else if (quiet && (last.state !== 'TASK_FAILED' || last.reason !== undefined || !hasOwnExit(last))) {
    // A command with a status itself says why it has failed.
    err(`mete: ${lineOf(last)}`);
  }
}

/**
 * Returns the exit status of the command, 128 + n if it was killed by signal n, 75 if it was preempted or lost, 64 if
 * the ACLs deny it, or 1 if the task has none.
 */
export async function runTask(config: Task, context: CommandContext): Promise<number> {
  const masters = config.master ?? [DEFAULT_MASTER];
  const log = await clientLog('execute', config, context.err);
  const cancel = new AbortController();
  let atLineStart = true;
  let isComplete = true;
  let files: AttachedFiles | null = null;
  const onSignal = (): void => cancel.abort();
  const removeListener = onClosedOutput(onSignal);
  try {
    const { driver } = context;
    const warn = (text: string): void => context.err(`mete: ${text}`);
    const password = driver?.credential ?? credentialOfClient(config, warn);
    const tls = tlsOfClient(config, context.environment, warn, driver?.certificate);
    const credential = password ?? jobCredential(parseMasters(masters), tls, context.environment);
    files = await filesOf(config, { credential, tls }, context);

    // Until here, a signal has nothing to cancel.
    process.on('SIGINT', onSignal).on('SIGTERM', onSignal);
    const options: ExecuteOptions = {
      masters,
      ...(tls === null ? {} : { tls }),
      sessionTimeoutMs: config.zkSessionTimeoutMs,
      name: config.name,
      task: { ...config.template, ...files?.fields },
      principal: config.principal,
      connectTimeoutMs: config.connectTimeoutMs ?? defaultConnectMs(masters),
      transport: config.transport,
      ...(credential === null ? {} : { credential }),
      onStatus: (status) => {
        if (config.quiet) return;
        // Start a new line if the output did not end with one.
        context.out(`${atLineStart ? '' : '\n'}${withShortIds(lineOf(status), context.terminal)}`);
        atLineStart = true;
      },
      onOutput: (stream, bytes) => {
        if (stream === 'stderr') context.writeErr(bytes);
        else {
          context.write(bytes);
          atLineStart = bytes.at(-1) === LINE_END;
        }
        return context.drained?.();
      },
      input: inputOf(config, context),
      onOutputLost: (reason) => {
        isComplete = false;
        context.err(`mete: output is missing: it could not be read from the agent: ${reason}`);
      },
      onLog: log.log,
      onWaiting: explainsWaiting(masters, credential, tls, context.err),
      signal: cancel.signal,
      frameworkId: driver?.frameworkId,
    };
    const last = await (config.connectTimeoutMs === undefined
      ? withReachableMaster(masters, cancel, () => executeCommand(options))
      : executeCommand(options));
    if (last === null) return ExitCode.CANCELLED;
    const interruption = interruptionOf(last);
    if (interruption !== null) {
      context.err(`mete: ${config.name} ${interruption}; run it again, or as a job with --count 1`);
      return ExitCode.TRY_AGAIN;
    }
    const code = exitCodeOf(last);
    if (code === ExitCode.OK) return isComplete ? code : ExitCode.OUTPUT_LOST;
    explainFailure(last, config, context);
    return last.reason === 'REASON_TASK_UNAUTHORIZED' ? ExitCode.USAGE : code;
  } catch (error) {
    throw log.explain(error);
  } finally {
    await files?.release();
    log.close();
    removeListener();
    process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
  }
}
