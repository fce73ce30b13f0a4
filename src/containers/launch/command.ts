/** The command of a CommandInfo, validated. */
import { invalid } from '../../base/errors.js';

/** A shell command, or a program with its arguments including argv[0]. */
export type Command =
  | { readonly shell: true; readonly value: string }
  | { readonly shell: false; readonly value: string; readonly arguments: readonly string[] };

/** Extracts the command from a CommandInfo. Throws MeteError if it is empty. */
export function commandOf(info: { shell?: boolean; value?: string; arguments?: readonly string[] }): Command {
  const value = info.value ?? '';
  if (value === '') {
    const hint = 'set a shell command, or a program with shell=false';
    throw invalid('command.value', info.value, 'the command is empty', hint);
  }
  if (info.shell ?? true) return { shell: true, value };
  return { shell: false, value, arguments: info.arguments ?? [] };
}

/** The program of a command and its arguments including argv[0]. */
export function programOf(command: Command): { program: string; argv: readonly string[] } {
  if (command.shell) return { program: '/bin/sh', argv: ['sh', '-c', command.value] };
  return { program: command.value, argv: [command.arguments[0] ?? command.value, ...command.arguments.slice(1)] };
}

/** The search path of processes that get none from their environment or image. */
export const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
