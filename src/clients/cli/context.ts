/** The context of a command: output streams, environment, and how to start this program again. */
import { type Command, CommanderError } from 'commander';
import { MeteError } from '../../base/errors.js';
import type { Host } from '../../daemon/host.js';
import type { PrincipalSecret } from '../../platform/settings/credentials.js';
import type { Certificate } from '../../platform/tls/certificates.js';
import type { FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import { hintForCommand } from './other-words.js';
import { ExitCode, printError } from './report-error.js';
import { withShortIds } from './short-ids.js';
import type { TerminalSize } from './table.js';

export { ExitCode };

/** Of a detached job: this process is a task of the framework that it takes over. */
export interface DriverContext {
  readonly frameworkId: FrameworkId;
  readonly taskId: TaskId;
  readonly credential: PrincipalSecret | null;
  /** The client's certificate and key. */
  readonly certificate: Certificate | null;
  /** Paths of the inputs; absent: the job has none. */
  readonly inputs?: readonly string[];
}

export interface CommandContext extends Host {
  readonly out: (line: string) => void;
  readonly err: (line: string) => void;
  /** Writes to standard output without adding a line end. */
  readonly write: (piece: string | Uint8Array) => void;
  /** Writes to standard error without adding a line end. */
  readonly writeErr: (piece: string | Uint8Array) => void;
  /** Resolves when the reader of standard output has taken what was written; absent: it always has. */
  readonly drained?: () => Promise<void>;
  /** Opens standard input for a command on the cluster; null or absent: there is none. */
  readonly openInput?: () => AsyncIterable<Uint8Array> | null;
  /** Whether `out` is a terminal, and its width. */
  readonly terminal: TerminalSize;
  readonly driver?: DriverContext;
  /** The command runs as the driver of a job with a module. */
  readonly isDriver?: boolean;
  /** Runs another command line of this program. */
  readonly run?: (args: readonly string[], context: CommandContext) => Promise<number>;
  /** Runs the benchmarks. */
  readonly bench: (args: string[]) => Promise<number>;
}

/** `mete registry show` */
function fullName(command: Command): string {
  return command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;
}

/** `use mete quota show, set or remove`; null for a command that has no commands of its own. */
function commandsOf(group: Command): string | null {
  if (group.parent === null) return null;
  const visible = group
    .createHelp()
    .visibleCommands(group)
    .map((command) => command.name());
  const names = visible.filter((name) => name !== 'help');
  const last = names.pop();
  if (last === undefined) return null;
  return `use ${fullName(group)} ${names.length === 0 ? '' : `${names.join(', ')} or `}${last}`;
}

/** What is wrong with the arguments, and what to use instead. */
function usageText(error: CommanderError, command: Command): string {
  const name = fullName(command);
  const isUnknown = error.code === 'commander.unknownCommand';
  const commands = commandsOf(command);
  const [first = ''] = command.args;
  const isExtra = commands !== null && error.code === 'commander.excessArguments' && !first.startsWith('-');
  const [, word = ''] = isUnknown ? (/'(.*?)'/.exec(error.message) ?? []) : isExtra ? ['', first] : [];
  const hint = command.parent === null ? hintForCommand(word) : commands;
  if (word !== '' && hint !== null) return `unknown command '${word}'; ${hint}`;
  if (error.code === 'commander.help') return `a command is missing; ${commands ?? `${name} --help lists them`}`;
  const listed = command.parent === null ? 'the commands' : 'its arguments and options';
  return `${error.message.replace(/^error: /, '')}; ${name} --help lists ${listed}`;
}

/** `mete quota lst` shows the quota of a role: names the commands, too, if there is no such role. */
function withCommands(error: unknown, command: Command): unknown {
  const commands = commandsOf(command);
  if (commands === null || !(error instanceof MeteError) || error.code !== 'NOT_FOUND') return error;
  const { field, value, reason, hint } = error;
  if (value !== command.args[0]) return error;
  return new MeteError(error.code, { field, value, reason, hint: `${hint}, or ${commands}`, cause: error });
}

/** Prints an error in one line and returns the exit code. `command`: the one that has failed. */
export function reportError(error: unknown, context: CommandContext, command: Command): number {
  if (error instanceof CommanderError) {
    if (error.exitCode === 0) return ExitCode.OK;
    context.err(`mete: ${usageText(error, command)}`);
    return ExitCode.USAGE;
  }
  return printError(withCommands(error, command), (line) => context.err(withShortIds(line, context.terminal)));
}
