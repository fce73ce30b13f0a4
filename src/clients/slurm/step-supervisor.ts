/**
 * `mete slurm supervise`: runs the tasks of a step on a node other than that of srun. srun starts it as `mete exec`
 * would, but it leaves that session. So it belongs to the job on that node, and survives a restart of the agent.
 *
 * To reconnect, srun runs the same command again. That process finds the supervisor's socket in the sandbox, and only
 * relays the connection. So a start can be repeated, too.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type Server, Socket } from 'node:net';
import { errorMessage } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { killAll, SESSION_VARIABLE } from '../../containers/processes/members.js';
import { isAlive, readProcess } from '../../platform/system/processes.js';
import { SUPERVISOR_VARIABLE } from '../../protocol/messages/task-signals.js';
import type { CommandContext } from '../cli/context.js';
import { FORWARDED } from './own-signals.js';
import { StepChannel } from './step-channel.js';
import { type Order, type Report, STEP_PROTOCOL } from './step-messages.js';
import { TaskRunner } from './task-runner.js';

export const HEARTBEAT_MS = 10_000;
/** If its agent still runs so long after a connection has closed, srun has died. A stopping agent exits sooner. */
const RECONNECT_MS = 15_000;
/** Not standard input and output: Node's streams for these cannot be closed, and the program exits at their errors. */
const [INPUT_FD, OUTPUT_FD] = [3, 4];

/**
 * The session's command. Its arguments: a name for the step, and the program of srun. A node that lacks this program
 * uses that of its agent. The agent kills the session's processes, which it finds by their variable, their session
 * and their parent; the supervisor has none of these. When the two `cat` are killed, it sees the connection close.
 * Its errors go through a file, since an agent does not exit while a pipe of a session is open.
 */
export const SUPERVISE = `cd "$MESOS_SANDBOX" || exit
_name=$1
shift
echo $PPID > ".$_name.agent"
for _script; do :; done
[ -x "$1" ] && [ -r "$_script" ] || set -- "\${MESOS_SANDBOX%/slaves/*}/bin/mete"
! command -v setsid > /dev/null || set -- setsid "$@"
exec 3<&0
{ cat <&3 & } | (
  exec 3<&0 4>&1 < /dev/null >> ".$_name.log" 2>&1
  unset ${SESSION_VARIABLE}
  ${SUPERVISOR_VARIABLE}=$_name "$@" slurm supervise ${STEP_PROTOCOL} &
) | cat
cat ".$_name.log" >&2`;

interface Streams {
  readonly input: Socket;
  readonly output: Socket;
}

function killTasks(name: string): Promise<void> {
  return killAll({ variable: `${SUPERVISOR_VARIABLE}=${name}`, sessions: new Set() });
}

class Supervisor {
  private readonly channel = new StepChannel<Order, Report>((order) => this.handle(order));
  private readonly runner: TaskRunner;
  private disconnect = (): void => undefined;
  private abandoned: NodeJS.Timeout | undefined;

  constructor(
    private readonly name: string,
    private readonly context: CommandContext,
  ) {
    this.runner = new TaskRunner(context.environment, (report) => this.channel.send(report), name);
    setInterval(() => this.channel.acknowledge(), HEARTBEAT_MS);
  }

  /** Replaces the connection to srun. */
  attach({ input, output }: Streams): void {
    this.disconnect();
    clearTimeout(this.abandoned);

    const agent = orElse(() => readProcess(Number(readFileSync(`.${this.name}.agent`, 'latin1'))), null);
    const endIfAbandoned = (): void => {
      if (agent !== null && isAlive(agent.pid, agent.startTicks)) void this.abort();
    };
    const disconnect = (): void => {
      if (this.disconnect !== disconnect) return;
      this.disconnect = () => undefined;
      this.abandoned = setTimeout(endIfAbandoned, RECONNECT_MS);
      for (const stream of [input, output]) stream.destroy();
    };
    this.disconnect = disconnect;
    for (const stream of [input, output]) stream.on('error', disconnect).on('close', disconnect);

    // srun writes first, so a response proves that the agent permits both directions.
    let receive: ((bytes: Uint8Array) => void) | undefined;
    input.on('data', (received: Buffer) => {
      receive ??= this.channel.connect((bytes) => void (output.destroyed || output.write(bytes)));
      receive(received);
    });
  }

  private handle(order: Order): void {
    // Exiting keeps the file of the socket, so that a late connection starts no second supervisor.
    if (order.type === 'finish') process.exit(0);
    this.runner.handle(order);
  }

  private async abort(): Promise<void> {
    this.context.err(`srun has not reconnected within ${RECONNECT_MS / 1000} s, so the tasks were killed`);
    this.runner.kill();
    await killTasks(this.name);
    process.exit(1);
  }
}

/** Null if the socket exists. */
async function listen(path: string): Promise<Server | null> {
  const umask = process.umask(0o077);
  const server = createServer().listen(path);
  process.umask(umask);

  try {
    await once(server, 'listening');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return null;
    throw error;
  }
  return server;
}

/** Rejects if the supervisor has died. */
async function relay(path: string, { input, output }: Streams): Promise<void> {
  const socket = connect(path);
  await once(socket, 'connect');

  input.pipe(socket).pipe(output);
  await new Promise((resolve) => {
    for (const stream of [input, socket, output]) stream.on('error', resolve).on('close', resolve);
  });
}

/** srun prints what this writes to standard error if it cannot connect. REQUIRES: `SUPERVISE` has started it. */
export async function supervise(protocol: string, context: CommandContext): Promise<void> {
  // A signal to the whole job is meant for the tasks. At SIGUSR1, Node would open its debugger to all users.
  for (const signal of [...FORWARDED, 'SIGQUIT']) process.on(signal, () => undefined);

  const fail = (reason: string): never => {
    context.err(reason);
    process.exit(1);
  };
  const name = context.environment[SUPERVISOR_VARIABLE] ?? fail('only srun runs this command');

  // The path is relative, since that of a socket has only about 100 bytes.
  const path = `.${name}.socket`;
  const server = await listen(path).catch((error: unknown) => fail(errorMessage(error)));
  const session = {
    input: new Socket({ fd: INPUT_FD, readable: true, writable: false }),
    output: new Socket({ fd: OUTPUT_FD, readable: false, writable: true }),
  };

  if (server === null) {
    await relay(path, session).catch(async () => {
      await killTasks(name);
      fail('the supervisor of the step has ended, or was killed since the job has exceeded its memory');
    });
    process.exit(0);
  }

  // A relay works with any version, so mete may be upgraded during a step.
  if (protocol !== STEP_PROTOCOL) fail('its version of mete differs; install that of srun on the shared file system');

  const supervisor = new Supervisor(name, context);
  supervisor.attach(session);
  server.on('connection', (socket) => supervisor.attach({ input: socket, output: socket }));
}
