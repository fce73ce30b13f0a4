/**
 * Prepares the arguments of `mete` for commander: which words are options of mete, and which belong to the command that
 * `mete run` and `mete exec` pass on.
 */
import type { Command, Option } from 'commander';
import { kebabArguments } from '../../daemon/settings/config.js';
import { readWords } from './completion/typed-command.js';
import { addCommandFlags } from './jobs/command-flags.js';
import { AS_COMMAND } from './settings-flags.js';

/** Number of arguments of `mete exec` that precede the command: the task. */
const EXEC_ARGUMENTS = 1;

function withInner(command: Command): Command[] {
  return [command, ...command.commands.flatMap(withInner)];
}

/** Commander takes a value with brackets in its form, as `<[role:]first-last>`, for both required and optional. */
function isBoolean({ optional, required, flags }: Option): boolean {
  return optional && !required && !flags.endsWith('[file]');
}

/** Boolean flags take the next argument only if it is true or false: in `run --local pi`, `pi` is the module. */
function plainFlags(program: Command, args: readonly string[]): string[] {
  // Another command may have a flag of the same name without a value.
  const used = program.commands.find((command) => [command.name(), ...command.aliases()].includes(args[0] ?? ''));
  const flags = withInner(used ?? program).flatMap(({ options }) => options.filter(isBoolean));
  const names = new Set(flags.map((option) => option.long));
  const end = args.indexOf('--');
  const isPlain = (arg: string, i: number): boolean =>
    names.has(arg) && (end < 0 || i < end) && !/^(?:true|false)$/.test(args[i + 1] ?? '');
  return args.map((arg, i) => (isPlain(arg, i) ? `${arg}=true` : arg));
}

/** `exec TASK id -u root` runs `id -u root`: inserts `--` before the command, unless it is there. */
function separateCommand(program: Command, args: readonly string[]): readonly string[] {
  if (args[0] !== 'exec') return args;
  const named = kebabArguments(args);
  for (let end = 1; end <= args.length; end++) {
    const { argumentCount, isPlain } = readWords(program, named.slice(0, end));
    if (isPlain) break;
    if (argumentCount > EXEC_ARGUMENTS) return [...args.slice(0, end - 1), '--', ...args.slice(end - 1)];
  }
  return args;
}

/** The flags of commands that precede the name of a module; null if no name follows. Others are left to the module. */
function flagsBeforeModule(run: Command, words: readonly string[]): Option[] | null {
  const known = run.options.length;
  addCommandFlags(run);
  const [module] = run.parseOptions([...words]).operands;
  if (module === undefined) return null;
  const names = words.slice(0, words.lastIndexOf(module)).map((word) => word.split('=')[0]);
  return run.options.slice(known).filter(({ long }) => names.includes(long));
}

/**
 * `run -- COMMAND [ARGUMENT…]` runs a command instead of a module if only flags precede `--`. Modules have options of their
 * own, after their name; before it, and before a command, an unknown option is an error.
 */
function markCommand(program: Command, scratch: () => Command, args: readonly string[]): readonly string[] {
  const runOf = ({ commands }: Command): Command | undefined => commands.find((command) => command.name() === 'run');
  if (args[0] !== 'run') return args;
  // Without flags there are none to parse or to declare.
  if (args[1] === '--') return ['run', AS_COMMAND, ...args.slice(1)];
  const run = runOf(scratch());
  if (run === undefined) return args;
  const end = args.indexOf('--');
  const words = args.slice(1, end < 0 ? args.length : end);
  const { operands, unknown } = run.parseOptions(words);
  if (operands.length > 0) return args;
  const used = runOf(program);
  const leading = unknown.length === 0 ? null : flagsBeforeModule(run, words);
  if (leading !== null) {
    for (const option of leading) used?.addOption(option);
    return args;
  }
  if (used !== undefined) addCommandFlags(used);
  if (unknown.length > 0) used?.allowUnknownOption(false);
  return end < 0 ? args : [...args.slice(0, end), AS_COMMAND, ...args.slice(end)];
}

/** `run pi -h` asks for the help of a module: its name, or null. `run` is changed by parsing. */
export function moduleAskedAbout(run: () => Command, args: readonly string[]): string | null {
  const words = args.filter((word) => word !== '-h' && word !== '--help');
  if (args[0] !== 'run' || args.includes('--') || words.length === args.length || words.length === 1) return null;

  const command = run();
  addCommandFlags(command);
  return command.parseOptions(plainFlags(command, kebabArguments(words.slice(1)))).operands[0] ?? null;
}

/** `scratch` builds a second program, since commander stores the flags that it parses. Throws CommanderError. */
export function commandLine(program: Command, scratch: () => Command, args: readonly string[]): readonly string[] {
  return markCommand(program, scratch, plainFlags(program, kebabArguments(separateCommand(program, args))));
}
