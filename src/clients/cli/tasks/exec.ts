/** `mete exec TASK -- COMMAND`: runs a command beside a running task, in its container, with its user and variables. */
import { invalid, MeteError } from '../../../base/errors.js';
import { exitOfError } from '../../../base/start-error.js';
import { isNested } from '../../../containers/container-names.js';
import type { AgentJson, TaskJson } from '../../../protocol/master-responses.js';
import { accessOf, type ClientFlags, clientOf } from '../client-flags.js';
import { untilClosedOutput } from '../closed-output.js';
import type { CommandContext } from '../context.js';
import { findTarget } from '../lookup/find-object.js';
import { taskTextOf } from '../lookup/job-tasks.js';
import type { MasterClient } from '../master-client.js';
import { checkUtf8 } from '../raw-arguments.js';
import { printError } from '../report-error.js';
import { readerOf } from './agent-files.js';
import { openSession, type Session, type SessionCommand, type WindowSize } from './agent-session.js';

export interface ExecFlags extends ClientFlags {
  readonly interactive?: boolean;
  readonly tty?: boolean;
  readonly user?: string;
  readonly env?: readonly string[];
}

export const SIGNAL_BASE = 128;

function containerOf({ id, statuses, state, container, executor_id: executorId }: TaskJson): string {
  const status = statuses.findLast(({ container_status: found }) => found?.container_id !== undefined);
  const value = status?.container_status?.container_id?.value;
  if (value !== undefined && state === 'TASK_RUNNING') {
    if (isNested(value) || executorId === '' || container?.mesos?.image === undefined) return value;
    // In the container of the executor the command would see the files of the machine.
    const reason = 'its agent does not report the container of the task';
    throw new MeteError('NOT_AVAILABLE', { field: 'task', value: id, reason, hint: 'upgrade the agent' });
  }
  const hint = 'mete tasks lists the running tasks';
  throw new MeteError('NOT_FOUND', { field: 'task', value: id, reason: `it is not running (${state})`, hint });
}

/** Tasks that share the container of their executor have a directory of their own in its sandbox. */
function inDirectoryOf(
  { id, executor_id: executorId }: TaskJson,
  container: string,
  words: readonly string[],
): string[] {
  if (executorId === '' || isNested(container)) return [...words];
  return ['/bin/sh', '-c', 'cd "$0" 2> /dev/null; exec "$@"', `tasks/${id}`, ...words];
}

function commandOf(
  words: readonly string[],
  { user, env = [], tty }: ExecFlags,
  { environment: { TERM } }: CommandContext,
): SessionCommand {
  const given = [...(tty === true && TERM !== undefined ? [`TERM=${TERM}`] : []), ...env];
  const variables = given.map((text) => {
    const at = text.indexOf('=');
    if (at > 0) return { name: text.slice(0, at), value: text.slice(at + 1) };
    throw invalid('--env', text, 'it has no name and value', 'use --env NAME=value');
  });
  return {
    shell: false,
    value: words[0]!,
    arguments: words,
    environment: { variables },
    ...(user === undefined ? {} : { user }),
  };
}

/** Sends the input of this process. Returns a function that restores the terminal. */
function connectInput(session: Session, hasTerminal: boolean): () => void {
  const { stdin } = process;
  const isRaw = hasTerminal && stdin.isTTY;
  if (isRaw) stdin.setRawMode(true);
  stdin.on('data', (data: Buffer) => {
    if (session.write(data)) return;
    stdin.pause();
    session.onDrain(() => stdin.resume());
  });
  stdin.once('end', () => session.endInput());
  return () => {
    if (isRaw) stdin.setRawMode(false);
    stdin.pause();
  };
}

function sizeOf({ rows = 24, columns = 80 }: Partial<WindowSize>): WindowSize {
  return { rows, columns };
}

/** Prints why the agent cannot start the command, and returns the exit code of a shell. Throws other errors. */
function notStarted(error: unknown, context: CommandContext): number {
  const { exitCode } = exitOfError(error);
  if (exitCode === undefined || !(error instanceof MeteError)) throw error;
  printError(error, context.err);
  return exitCode;
}

/** Where the commands in a task run. */
export interface TaskContainer {
  readonly task: TaskJson;
  readonly parent: string;
  readonly agent: AgentJson;
}

/** Throws MeteError unless the task runs on a registered agent. */
export async function findContainer(request: MasterClient, text: string): Promise<TaskContainer> {
  const { record: task } = await findTarget(request, ['task'], text);
  const parent = containerOf(task);
  const query = new URLSearchParams({ slave_id: task.slave_id }).toString();
  const {
    slaves: [agent],
  } = (await request(`/slaves?${query}`)) as { slaves: AgentJson[] };
  if (agent !== undefined) return { task, parent, agent };
  const hint = 'wait until it has registered again';
  const reason = 'it is not registered with the master';
  throw new MeteError('UNAVAILABLE', { field: 'agent', value: task.slave_id, reason, hint });
}

/** Returns the exit status of the command, 128 + n if it was killed by signal n. */
export async function runInTask(
  text: string,
  words: readonly string[],
  flags: ExecFlags,
  context: CommandContext,
): Promise<number> {
  checkUtf8('command', words);
  if (flags.tty === true && flags.interactive === true && !process.stdin.isTTY) {
    const reason = 'standard input is not a terminal';
    const hint = 'use -i alone to pass input from a pipe or file';
    throw invalid('--tty', true, reason, hint);
  }
  const request = clientOf(flags, context);
  const container = await findContainer(request, await taskTextOf(request, text, true));
  return untilClosedOutput(() => runInContainer(container, words, flags, context));
}

async function runInContainer(
  { task, parent, agent }: TaskContainer,
  words: readonly string[],
  flags: ExecFlags,
  context: CommandContext,
): Promise<number> {
  const { interactive = false, tty = false } = flags;
  const { stdout } = process;
  const opening = openSession({
    agent,
    reader: readerOf(agent, accessOf(flags, context), clientOf(flags, context)),
    parent,
    command: commandOf(inDirectoryOf(task, parent, words.length === 0 ? ['sh'] : words), flags, context),
    size: tty ? sizeOf(stdout) : null,
    onOutput: (type, data) => {
      if (type === 'STDERR') context.writeErr(data);
      else context.write(data);
      return context.drained?.();
    },
  });
  const session = await opening.catch((error: unknown) => notStarted(error, context));
  if (typeof session === 'number') return session;
  const resize = (): void => session.resize(sizeOf(stdout));
  if (tty) stdout.on('resize', resize);
  const restore = interactive ? connectInput(session, tty) : () => undefined;
  if (!interactive) session.endInput();
  try {
    const status = await session.ended;
    if (status === null) return 1;
    return (status & 0x7f) === 0 ? status >> 8 : SIGNAL_BASE + (status & 0x7f);
  } finally {
    restore();
    stdout.off('resize', resize);
  }
}
