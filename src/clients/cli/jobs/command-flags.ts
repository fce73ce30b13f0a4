/**
 * The flags of `mete run` and `mete execute` that describe a job. Each plain field of the job schema is a flag with its
 * description: `killTimeout` is `--kill-timeout`, `health.path` is `--health-path`. `mete run` gets them only if they
 * precede the name of a module, because modules have options of their own, perhaps with the same names.
 */
import { type Command, Option } from 'commander';
import { MeteError } from '../../../base/errors.js';
import { flagOf } from '../../../daemon/settings/config.js';
import { duration as durationType } from '../../../daemon/settings/value-types.js';
import { jobSpec } from '../../../protocol/messages/job.js';
import { type Node, nodeOf } from '../../../protocol/schema/shape.js';
import { collect } from '../settings-flags.js';

type Flags = Readonly<Record<string, unknown>>;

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

/** Fields that are operands or settings of the commands, or have the flags below. */
const OTHERWISE = [
  'name', 'command', 'image', 'module', 'role', 'priority', 'preemptible', 'user', 'timeout', 'duration', 'stdin',
];
/** The inner fields that have the flag of their object. */
const MAIN: ReadonlySet<string> = new Set(['health.type', 'notify.url']);

function fieldFlags(node: Node, schema: Described, outer?: string): FieldFlag[] {
  return (node.kind === 'object' ? node.fields : []).flatMap(({ name, node: inner }): FieldFlag[] => {
    const own = schema.properties![name]!;
    if (inner.kind === 'object') return fieldFlags(inner, own, name);
    if (inner.kind === 'list' || inner.kind === 'map' || (outer === undefined && OTHERWISE.includes(name))) return [];
    const last = MAIN.has(`${outer}.${name}`) ? '' : flagOf(name).slice(1);
    const flag = outer === undefined ? flagOf(name) : flagOf(outer) + last;
    const help = own.description!.replace(/`|\.$/g, '').replace(/^[A-Z](?![A-Z])/, (first) => first.toLowerCase());
    return [{ flag, path: outer === undefined ? [name] : [outer, name], node: inner, help }];
  });
}

const FIELD_FLAGS = fieldFlags(nodeOf(jobSpec), jobSpec as Described);

function placeholderOf(node: Node): string {
  if (node.kind === 'word') return node.words.join('|');
  return node.kind === 'text' ? 'text' : 'n';
}

export function addCommandFlags(command: Command): void {
  command
    .optionsGroup('Options of commands:')
    .option('--env <NAME=value>', 'environment variable; repeatable', collect)
    .option('--file <path>', 'copy this file or directory into the sandbox; repeatable', collect)
    .option('--stdin <file>', 'standard input of the command; -: wait for that of mete, however long it takes')
    .option('--constraint <name=value>', 'attribute that the agent must have, or hostname; repeatable', collect)
    .option('--gpus <n>', 'number of GPUs; of a module: for each task')
    .option('--timeout <duration>', 'kill the command, or all tasks of a module, after this time')
    .option('--duration <duration>', 'the same, and the master plans with it; of a module: for each task')
    .optionsGroup('Options that make it a job of the master (docs/run/services.md):')
    .option('--after <job[=state]>', 'start after this job has succeeded, failed or ended; repeatable', collect)
    .option('--secret <NAME=secret>', 'environment variable from a secret of the agent; repeatable', collect);
  if (command.name() !== 'run') command.option('--port <names>', 'names of ports; http is in PORT_HTTP');
  for (const { flag, node, help } of FIELD_FLAGS) command.option(`${flag} <${placeholderOf(node)}>`, help);
  command.optionsGroup('Options:');
}

export const TIME_LIMIT = durationType({ min: 1 });

export function invalidFlag(field: string, value: unknown, reason: string, hint: string): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field, value, reason, hint });
}

export function numberIn(flag: string, text: string): number {
  if (/^-?\d+(?:\.\d+)?$/.test(text.trim())) return Number(text);
  throw invalidFlag(flag, text, 'it is not a number', `write ${flag} 3`);
}

export function gpusIn(text: string | undefined): number {
  const count = text === undefined ? 0 : numberIn('--gpus', text);
  if (Number.isInteger(count) && count >= 0) return count;
  throw invalidFlag('--gpus', text, 'it is not a whole number', 'write 1');
}

/** `NAME=value` of each use of a flag. */
function pairsIn(flag: string, given: unknown, example: string): Record<string, string> {
  return Object.fromEntries(((given ?? []) as readonly string[]).map((text) => {
    const at = text.indexOf('=');
    if (at < 1) throw invalidFlag(flag, text, 'it has no name or no value', `write ${flag} ${example}`);
    return [text.slice(0, at), text.slice(at + 1)];
  }));
}

function valueOf({ flag, node }: FieldFlag, text: string): unknown {
  return node.kind === 'integer' || node.kind === 'number' ? numberIn(flag, text) : text;
}

/** The flag that has set a field of a job, for errors. */
export function flagOfField(field: string): string | undefined {
  return FIELD_FLAGS.find(({ path }) => path.join('.') === field)?.flag;
}

/** What applies to a command whether or not it is a job of the master. */
export interface CommandFlags {
  readonly env: Readonly<Record<string, string>>;
  readonly constraints: Readonly<Record<string, string>>;
  readonly files: readonly string[];
  readonly stdin: string | undefined;
  readonly gpus: string | undefined;
  readonly timeout: string | undefined;
  readonly duration: string | undefined;
}

export interface SplitFlags {
  readonly command: CommandFlags;
  /** Fields of a job, not validated; without any, no flag asks for a job of the master. */
  readonly fields: Readonly<Record<string, unknown>>;
  readonly others: Flags;
}

/** Throws MeteError INVALID_ARGUMENT. */
export function splitFlags(flags: Flags): SplitFlags {
  const { env, file = [], stdin, constraint, gpus, timeout, duration, after, secret, port, ...rest } = flags;
  const fields: Record<string, unknown> = {};
  const others = new Map(Object.entries(rest));
  for (const field of FIELD_FLAGS) {
    const key = new Option(field.flag).attributeName();
    const [name, inner] = field.path;
    if (!others.has(key)) continue;
    const value = valueOf(field, others.get(key) as string);
    fields[name] = inner === undefined ? value : { ...(fields[name] as object | undefined), [inner]: value };
    others.delete(key);
  }
  const health = fields['health'] as object | undefined;
  if (health !== undefined) fields['health'] = { type: 'command' in health ? 'command' : 'http', ...health };
  // A number is the port of `mete run` itself.
  if (typeof port === 'string' && !/^\s*\d*\s*$/.test(port)) fields['ports'] = port.split(',');
  else if (port !== undefined) others.set('port', port);
  if (secret !== undefined) fields['secrets'] = pairsIn('--secret', secret, 'TOKEN=api-token');
  const names = (after as readonly string[] | undefined)?.flatMap((text) => text.split(','));
  const states = names?.map((text) => (text.includes('=') ? text : `${text}=succeeded`));
  if (states !== undefined) fields['after'] = pairsIn('--after', states, 'import=ended');
  const texts = { stdin, gpus, timeout, duration } as Pick<CommandFlags, 'stdin' | 'gpus' | 'timeout' | 'duration'>;
  const constraints = pairsIn('--constraint', constraint, 'rack=r1');
  const pairs = { env: pairsIn('--env', env, 'NAME=value'), constraints };
  return { command: { ...texts, ...pairs, files: file as string[] }, fields, others: Object.fromEntries(others) };
}
