/**
 * The candidates for the word at the cursor. Commands and flags come from the program itself, so that no script lists
 * them; ids, roles and names come from the cluster, within a second.
 */
import type { Command, Option } from 'commander';
import { atMost } from '../../../base/wait.js';
import { readContexts } from '../../../daemon/settings/saved-contexts.js';
import { TASK_STATES } from '../../../protocol/messages/task.js';
import { clientOf } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import type { ObjectKind } from '../lookup/records.js';
import { type Candidate, jobNames, namesInCluster } from './cluster-names.js';
import { optionNamed, readWords, type TypedCommand } from './typed-command.js';

/** `files`: the shell completes the names of files. */
export type Candidates = readonly Candidate[] | 'files';

/** After this time the shell gets what is known without the cluster. */
const TIMEOUT_MS = 1_000;

const KINDS: readonly ObjectKind[] = ['task', 'framework', 'agent', 'role'];

/** Commands for which tasks that have ended are of no use. */
const FOR_RUNNING: ReadonlySet<string> = new Set(['kill', 'why']);

/** Commands whose argument is a job of the master. */
const FOR_JOBS: ReadonlySet<string> = new Set([
  'job',
  'scale',
  'restart',
  'stop',
  'wait',
  'retry',
  'hold',
  'release',
  'requeue',
  'rollback',
  'delete',
  'services',
]);

/** The built-in modules; others are files. */
const MODULES: readonly Candidate[] = [{ value: 'pi' }, { value: 'wordcount' }];

/** Forms of values that look like a list of words, and are none. */
const TYPES = /\b(?:path|file|time|duration|name|n)\b/;

/** The values that a placeholder such as `<json|table|tsv>` or `<role>` stands for. */
async function valuesOf(
  form: string,
  typed: TypedCommand,
  current: string,
  context: CommandContext,
): Promise<Candidates> {
  if (/^(?:path|file)\b/.test(form)) return 'files';
  if (form === 'module') return MODULES.some(({ value }) => value.startsWith(current)) ? MODULES : 'files';
  const words = form.replace(/\.\.\.$/, '').split('|');
  if (words.includes('context')) {
    const { contexts } = readContexts(context.environment);
    return [...contexts].map(([value, { master }]) => ({ value, about: master }));
  }
  if (words.includes('state')) {
    return Object.keys(TASK_STATES).map((state) => ({ value: state.replace('TASK_', '').toLowerCase() }));
  }
  if (words[0] === 'name' && FOR_JOBS.has(typed.command.name())) {
    return jobNames(clientOf(typed.flags, context), current);
  }
  const kinds = KINDS.filter((kind) => words.includes(kind));
  if (kinds.length > 0) {
    const request = clientOf(typed.flags, context);
    return namesInCluster(request, kinds, current, !FOR_RUNNING.has(typed.command.name()));
  }
  const isList = words.length > 1 && !TYPES.test(form) && words.every((word) => /^[a-z][\w-]*$/.test(word));
  return isList ? words.map((value) => ({ value })) : [];
}

/** Flags whose placeholder is a type. */
const FORMS: Readonly<Record<string, string>> = { '--context': 'context', '--role': 'role' };

function formOf({ flags, long }: Option): string {
  return FORMS[long ?? ''] ?? /[<[](.*)[>\]]$/.exec(flags)?.[1] ?? '';
}

function flagsOf(command: Command, used: Readonly<Record<string, string>>): Candidate[] {
  const shown = command.createHelp().visibleOptions(command);
  return shown.flatMap((option) => {
    const { long, description } = option;
    return long == null || Object.hasOwn(used, option.attributeName()) ? [] : [{ value: long, about: description }];
  });
}

function commandsOf(command: Command): Candidate[] {
  const commands = command
    .createHelp()
    .visibleCommands(command)
    .filter((inner) => inner.name() !== 'help');
  return commands.flatMap((inner) => {
    const about = inner.summary() || inner.description();
    return [inner.name(), ...inner.aliases()].map((value) => ({ value, about }));
  });
}

async function candidatesFor(typed: TypedCommand, current: string, context: CommandContext): Promise<Candidates> {
  const { command, option, argumentCount, isPlain } = typed;
  if (option !== null) return valuesOf(formOf(option), typed, current, context);
  if (isPlain) return 'files';
  const [, name, value] = /^(--[^=]+)=(.*)$/s.exec(current) ?? [];
  const assigned = name === undefined ? undefined : optionNamed(command, name);
  if (assigned !== undefined) {
    const values = await valuesOf(formOf(assigned), typed, value!, context);
    return values === 'files' ? values : values.map((one) => ({ ...one, value: `${name}=${one.value}` }));
  }
  if (current.startsWith('-')) return flagsOf(command, typed.flags);
  if (argumentCount === 0 && command.commands.length > 0) return commandsOf(command);
  const { registeredArguments: known } = command;
  const last = known.at(-1);
  const argument = known[argumentCount] ?? (last?.variadic === true ? last : undefined);
  return argument === undefined ? [] : valuesOf(argument.name(), typed, current, context);
}

/** Never throws: without a cluster, or with invalid flags, there are no candidates. */
export async function complete(
  program: Command,
  words: readonly string[],
  current: string,
  context: CommandContext,
): Promise<Candidates> {
  const found = candidatesFor(readWords(program, words), current, context).catch((): Candidates => []);
  const candidates = await atMost<Candidates, Candidates>(TIMEOUT_MS, found, []);
  if (candidates === 'files') return candidates;
  // Control characters cannot be typed, and a name that begins with a dash would be a flag.
  const isUsable = ({ value }: Candidate): boolean => {
    if (/[\p{Cc}\p{Cf}\u2028\u2029]/u.test(value) || !value.startsWith(current)) return false;
    return current !== '' || !value.startsWith('-');
  };
  return candidates.filter(isUsable);
}
