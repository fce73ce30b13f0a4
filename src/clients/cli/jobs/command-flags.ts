/**
 * The flags of `mete run` and `mete execute` that describe a task or a job. Each field of the job schema is a flag with
 * its description: `killTimeout` is `--kill-timeout`, `health.path` is `--health-path`, and the map `labels` is a
 * repeatable `--label NAME=value`. `mete run` gets them only if they precede the name of a module, because modules have
 * options of their own, perhaps with the same names.
 */
import { resolve } from 'node:path';
import { type Command, Option } from 'commander';
import { defined } from '../../../base/defined.js';
import { printDuration } from '../../../base/duration.js';
import { invalid } from '../../../base/errors.js';
import type { Fields } from '../../../base/fields.js';
import { flagOf } from '../../../daemon/settings/config.js';
import { duration as durationType } from '../../../platform/settings/value-types.js';
import { shapeFault, taskFault } from '../../../framework/task/core/check-task.js';
import { jobSpec } from '../../../protocol/messages/job.js';
import { TASK_FIELDS, type TaskSpec, taskSpec } from '../../../protocol/messages/task-spec.js';
import { type Node, nodeOf } from '../../../protocol/schema/shape.js';
import { collect } from '../settings-flags.js';
import type { ArrayOutput } from '../tasks/job-output.js';

interface Described {
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Described>>;
}

interface FieldFlag {
  readonly flag: string;
  /** `health`, `path` */
  readonly path: readonly [string, string?];
  readonly node: Node;
  readonly help: string;
}

/** Fields of a task that are settings of both commands: they also come from variables and configuration files. */
const SETTING_FIELDS = ['image', 'role', 'priority', 'preemptible', 'user'] as const;
/** Fields that are operands or settings, or whose flags are written out in `addCommandFlags`. */
const OTHERWISE: readonly string[] = [
  ...SETTING_FIELDS,
  'name',
  'command',
  'script',
  'module',
  'resources',
  'stdin',
  'after',
  'specificResources',
  'imageHealthCheck',
];
/** Fields of a task whose flags make it a job of the master, as all other fields of a job do. */
const ASKING_FOR_JOB: readonly string[] = ['health', 'secrets', 'killTimeout', 'minRuntime'];
/** The inner fields that have the flag of their object. */
const MAIN: ReadonlySet<string> = new Set(['health.type', 'notify.url', 'warning.signal']);
/** Fields whose flags are read as durations of settings. */
const TIME_LIMITS: readonly string[] = ['timeout', 'duration'];
const EXAMPLES: Readonly<Record<string, string>> = {
  '--constraint': 'rack=r1',
  '--secret': 'TOKEN=api-token',
  '--after': 'import=ended',
  '--host-port': 'http=31080',
  '--container-port': 'http=80',
  '--tasks-resource': 'mem=2048',
  '--any-of': 'rack=r1,r2',
  '--none-of': 'hostname=n1,n2',
};

function fieldFlags(node: Node, schema: Described, outer?: string): FieldFlag[] {
  return (node.kind === 'object' ? node.fields : []).flatMap(({ name, node: inner }): FieldFlag[] => {
    const own = schema.properties![name]!;
    if (inner.kind === 'object') return fieldFlags(inner, own, name);
    if (inner.kind === 'list' || (outer === undefined && OTHERWISE.includes(name))) return [];
    const word = flagOf(inner.kind === 'map' ? name.replace(/s$/, '') : name);
    const flag = outer === undefined ? word : flagOf(outer) + (MAIN.has(`${outer}.${name}`) ? '' : word.slice(1));
    const help = own.description!.replace(/`|\.$/g, '').replace(/^[A-Z](?![A-Z])/, (first) => first.toLowerCase());
    return [{ flag, path: outer === undefined ? [name] : [outer, name], node: inner, help }];
  });
}

const FIELD_FLAGS = fieldFlags(nodeOf(jobSpec), jobSpec as Described);

function asksForJob({ path: [name] }: FieldFlag): boolean {
  return !(name in TASK_FIELDS) || ASKING_FOR_JOB.includes(name);
}

function addFieldFlag(command: Command, { flag, path, node, help }: FieldFlag): void {
  if (node.kind === 'flag') command.option(flag, help).addOption(new Option(`--no-${flag.slice(2)}`).hideHelp());
  else if (node.kind === 'map') command.option(`${flag} <name=value>`, `${help}; repeatable`, collect);
  else if (node.kind === 'word') command.option(`${flag} <${node.words.join('|')}>`, help);
  else if (TIME_LIMITS.includes(path[0])) command.option(`${flag} <duration>`, help);
  else command.option(`${flag} <${node.kind === 'text' ? 'text' : 'n'}>`, help);
}

export function addCommandFlags(command: Command): void {
  command
    .option('--file <path>', 'copy this file or directory into the sandbox; repeatable', collect)
    .option('--stdin <file>', 'standard input of the command; -: wait for that of mete, however long it takes')
    .option('--gpus <n>', 'number of GPUs');
  for (const field of FIELD_FLAGS) if (!asksForJob(field)) addFieldFlag(command, field);
  command.option(
    '--after <job[=state]>',
    'wait until a job has succeeded, failed, ended or started; repeatable',
    collect,
  );
  command.option('--inherit-env', 'give the command the environment variables of this process');
  if (command.name() !== 'run')
    command.option('--port <names>', 'names of ports; http is in PORT_HTTP, and the first also in PORT');
  else command.option('--script', 'the command is a local script; its text is stored with the job');
  for (const field of FIELD_FLAGS) if (asksForJob(field)) addFieldFlag(command, field);
  command
    .option(
      '-k, --keep-order',
      'print the output of an array by index; default: each index in one piece, when it has ended',
    )
    .addOption(new Option('--line-buffer', 'print the lines of an array as they arrive').conflicts('keepOrder'));
}

const TIME_LIMIT = durationType({ min: 1 });

export function numberIn(flag: string, text: string): number {
  if (/^-?\d+(?:\.\d+)?$/.test(text.trim())) return Number(text);
  throw invalid(flag, text, 'it is not a number', `write ${flag} ${EXAMPLES[flag] ?? 3}`);
}

function gpusIn(text: string): number {
  const count = numberIn('--gpus', text);
  if (Number.isInteger(count) && count >= 0) return count;
  throw invalid('--gpus', text, 'it is not a whole number', 'write 1');
}

/** The value of a name that a flag gives again. Conditions add up, so none of them may replace another. */
function repeatedValue(flag: string, name: string, former: string, value: string): string {
  if (flag === '--any-of' || flag === '--none-of') return `${former},${value}`;
  if (former === value || (flag !== '--constraint' && flag !== '--after')) return value;

  const hint = flag === '--after' ? 'give one state' : `write --any-of ${name}=${former},${value}`;
  throw invalid(flag, `${name}=${value}`, `${name}=${former} is given, too`, hint);
}

/** `NAME=value` of each use of a flag. */
function pairsIn(flag: string, given: readonly string[]): Record<string, string> {
  const hint = `write ${flag} ${EXAMPLES[flag] ?? 'NAME=value'}`;
  const pairs = new Map<string, string>();
  for (const text of given) {
    const at = text.indexOf('=');
    if (at < 1) throw invalid(flag, text, 'it has no name or no value', hint);

    const [name, value] = [text.slice(0, at), text.slice(at + 1)];
    const former = pairs.get(name);
    pairs.set(name, former === undefined ? value : repeatedValue(flag, name, former, value));
  }
  return Object.fromEntries(pairs);
}

function valueOf(field: FieldFlag, given: unknown): unknown {
  const { flag, path, node } = field;
  if (node.kind === 'map') {
    const pairs = Object.entries(pairsIn(flag, given as string[]));
    return Object.fromEntries(pairs.map(([name, text]) => [name, valueOf({ ...field, node: node.value }, text)]));
  }
  if (node.kind === 'integer' || node.kind === 'number') return numberIn(flag, given as string);
  if (path[0] === 'chdir') return resolve(given as string);
  return TIME_LIMITS.includes(path[0]) ? printDuration(TIME_LIMIT.read(given, flag)) : given;
}

/** The flag that has set a field of a job, for errors. */
export function flagOfField(field: string): string | undefined {
  return FIELD_FLAGS.find(({ path }) => path.join('.') === field)?.flag;
}

export interface SplitFlags {
  /** What applies to a task whether or not it belongs to a job of the master. `resources` has only `--gpus`. */
  readonly task: TaskSpec;
  /** `--file` */
  readonly files: readonly string[];
  readonly stdin: string | undefined;
  /** `--keep-order`, `--line-buffer` */
  readonly arrayOutput: ArrayOutput;
  /**
   * Fields of a job, not validated; without any, no flag asks for a job of the master. `script` and `inheritEnv` are
   * true if their flags are given.
   */
  readonly fields: Readonly<Record<string, unknown>>;
  readonly others: Fields;
}

/** Throws MeteError INVALID_ARGUMENT. */
export function splitFlags(flags: Fields): SplitFlags {
  const { file = [], stdin, gpus, after, port, script, inheritEnv, keepOrder, lineBuffer, ...rest } = flags;
  const task: Record<string, unknown> = {};
  const fields: Record<string, unknown> = defined({ script, inheritEnv });
  const others = new Map(Object.entries(rest));
  for (const field of FIELD_FLAGS) {
    const key = new Option(field.flag).attributeName();
    if (!others.has(key)) continue;
    const [name, inner] = field.path;
    const value = valueOf(field, others.get(key));
    const target = asksForJob(field) ? fields : task;
    target[name] = inner === undefined ? value : { ...(target[name] as object | undefined), [inner]: value };
    others.delete(key);
  }
  const gpuCount = gpus === undefined ? 0 : gpusIn(gpus as string);
  if (gpuCount > 0) task['resources'] = { gpus: gpuCount };
  const health = fields['health'] as object | undefined;
  if (health !== undefined) fields['health'] = { type: 'command' in health ? 'command' : 'http', ...health };
  // A number is the port of `mete run` itself.
  if (typeof port === 'string' && !/^\s*\d*\s*$/.test(port)) fields['ports'] = port.split(',');
  else if (port !== undefined) others.set('port', port);
  const names = (after as readonly string[] | undefined)?.flatMap((text) => text.split(','));
  const states = names?.map((text) => (text.includes('=') ? text : `${text}=succeeded`));
  if (states !== undefined) fields['after'] = pairsIn('--after', states);
  const sent = { files: file as string[], stdin: stdin as string | undefined };
  const arrayOutput = keepOrder === true ? 'ordered' : lineBuffer === true ? 'lines' : 'pieces';
  return { task: checked(task), ...sent, arrayOutput, fields, others: Object.fromEntries(others) };
}

function checked(task: TaskSpec): TaskSpec {
  // A command that is not a job may have a longer timeout than the master stores.
  const { timeout: _timeout, chdir: _absolute, ...rest } = task;
  const found = shapeFault(nodeOf(taskSpec), task) ?? taskFault(rest);
  if (found === null) return task;
  throw invalid(flagOfField(found.field) ?? found.field, found.value, found.reason, found.hint);
}

/** The flags that `splitFlags` turns into this task, for a driver. */
export function taskArguments(task: TaskSpec): string[] {
  const gpus = task.resources?.['gpus'];
  const words = FIELD_FLAGS.flatMap(({ flag, path: [name, inner], node }) => {
    const outer = (task as Fields)[name];
    const value = inner === undefined ? outer : (outer as Fields | undefined)?.[inner];
    if (value === undefined) return [];
    if (node.kind === 'flag') return [value === true ? flag : `--no-${flag.slice(2)}`];
    if (node.kind !== 'map') return [`${flag}=${value as string}`];
    return Object.entries(value as Record<string, string>).map(([key, text]) => `${flag}=${key}=${text}`);
  });
  return [...(gpus === undefined ? [] : [`--gpus=${gpus}`]), ...words];
}

type TaskSettings = { readonly [K in (typeof SETTING_FIELDS)[number]]?: TaskSpec[K] | undefined };

/** The fields of a task that the settings of a command give; the default role is left out. */
export function taskOfSettings(config: TaskSettings): TaskSpec {
  const given = SETTING_FIELDS.filter((name) => config[name] !== undefined && (name !== 'role' || config.role !== '*'));
  return Object.fromEntries(given.map((name) => [name, config[name]]));
}
