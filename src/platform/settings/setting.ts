/**
 * A setting of a process: its parser, default and names. The key in a table of settings has the unit last
 * (`agentPingTimeoutMs`). The public name is that of Mesos' flag if there is one (`agent_ping_timeout`, also accepted
 * as `agent-ping-timeout`), otherwise the key without its unit, since values have units.
 */
import { MeteError } from '../../base/errors.js';

/** The type of a setting's value: how it is parsed and printed. */
export interface ValueType<T> {
  /** Placeholder in help: `<duration>`; '' for boolean flags. */
  readonly form: string;
  /** Parses a value from a flag or variable (string) or from a file (JSON). Throws MeteError with field `source`. */
  readonly read: (value: unknown, source: string) => T;
  /**
   * Prints a value in the form `read` accepts. (A method, so that its parameter type stays bivariant in `Settings`.)
   */
  print(value: T): string;
  /** The flag is repeatable: `read` gets a list of strings. */
  readonly repeats?: true;
  /** A path that is relative to the configuration file that contains it. */
  readonly besideFile?: true;
}

export interface Setting<T> extends ValueType<T> {
  readonly default: T;
  readonly doc: string;
  /** Name of the equivalent Mesos flag, if there is one. */
  readonly mesos: string | undefined;
}

export type Settings = Readonly<Record<string, Setting<unknown>>>;

/** The configuration type of a table of settings. */
export type Config<S extends Settings> = { readonly [K in keyof S]: S[K] extends Setting<infer T> ? T : never };

/** A setting with a default. `mesos` is the name of the equivalent Mesos flag. */
export function setting<T>(kind: ValueType<T>, fallback: T, doc: string, mesos?: string): Setting<T> {
  return { ...kind, default: fallback, doc, mesos };
}

/** A setting without a default. */
export function optional<T>(kind: ValueType<T>, doc: string, mesos?: string): Setting<T | undefined> {
  const print = (value: T | undefined): string => (value === undefined ? '' : kind.print(value));
  return { ...kind, print, default: undefined, doc, mesos };
}

export type Warn = (text: string) => void;

/** Rejects a value with INVALID_ARGUMENT. `source` is the flag, variable or field it came from. */
export function rejectValue(source: string, value: unknown, reason: string, hint: string, cause?: unknown): never {
  const detail = { field: source, value, reason, hint };
  throw new MeteError('INVALID_ARGUMENT', cause === undefined ? detail : { ...detail, cause });
}

function kebab(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`).replace(/_/g, '-');
}

/** The flag of a name: `--agent-ping-timeout` of `agentPingTimeout` and of `agent_ping_timeout`. */
export function flagOf(name: string): string {
  return `--${kebab(name)}`;
}

/** The environment variable of a name. */
export function variableOf(name: string, prefix = 'METE'): string {
  return `${prefix}_${kebab(name).replace(/-/g, '_').toUpperCase()}`;
}

type Named = Pick<Setting<unknown>, 'mesos' | 'form'>;

/** The documented name of a setting: Mesos' if there is one; otherwise the key without the unit of its values. */
export function publicName(name: string, { mesos, form }: Named): string {
  if (mesos !== undefined) return mesos;
  return form.startsWith('<duration') || form === '<bytes>' ? name.replace(/(Ms|Bytes)$/, '') : name;
}

/** Accepted names of a setting in flags and files: its key, and the public name as `aB`, `a_b` and `a-b`. */
export function spellings(name: string, entry: Named): string[] {
  const words = kebab(publicName(name, entry)).split('-');
  const camel = words.map((word, i) => (i === 0 ? word : word.slice(0, 1).toUpperCase() + word.slice(1))).join('');
  return [...new Set([name, camel, words.join('_'), words.join('-')])];
}
