/**
 * Configuration of a process from its table of settings. Precedence: flag, environment variable (`METE_…`, or `MESOS_…`
 * for flags that Mesos has), JSON file, default. `loadConfig` is the entry point.
 */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { type Fields, isObject } from '../../base/fields.js';
import {
  type Config,
  flagOf,
  publicName,
  rejectValue,
  type Setting,
  type Settings,
  spellings,
  variableOf,
  type Warn,
} from '../../platform/settings/setting.js';
import { readJsonFile } from '../../platform/settings/text-file.js';

export { type Config, flagOf, type Settings } from '../../platform/settings/setting.js';

function readFile(path: string): Fields {
  const content = readJsonFile(path, 'configuration file', 'give a readable JSON file');
  if (isObject(content)) return content;
  return rejectValue('configuration file', path, 'it is not a JSON object', 'write {"name": value, …}');
}

function rejectUnknown(settings: Settings, fields: Fields, file: string): void {
  const known = new Set(Object.entries(settings).flatMap(([name, entry]) => spellings(name, entry)));
  for (const name of Object.keys(fields)) {
    if (known.has(name)) continue;
    const names = Object.entries(settings).map(([own, entry]) => publicName(own, entry));
    rejectValue(`configuration file ${file}`, name, 'unknown setting', `use ${names.join(', ')}`);
  }
}

/** In a variable or file, a plain number is a duration only under a name that ends with the unit: `pingTimeoutMs`. */
function withUnit({ form }: Setting<unknown>, key: string, value: unknown): unknown {
  if (!form.startsWith('<duration') || !(typeof value === 'number' || /^[\d.]+$/.test(String(value)))) return value;
  return /(Ms|_MS)$/.test(key) ? Number(value) : String(value);
}

/** Finds the value of a setting and its source. Empty environment variables count as unset. */
function given(
  name: string,
  entry: Setting<unknown>,
  flags: Fields,
  environment: Readonly<Record<string, string | undefined>>,
  file: { readonly path: string; readonly fields: Fields },
  warn: Warn,
): [value: unknown, source: string] | undefined {
  const known = publicName(name, entry);
  const keys = spellings(name, entry);
  const flag = keys.find((key) => flags[key] !== undefined);
  if (flag !== undefined) return [flags[flag], flagOf(known)];
  const variables = [variableOf(known), variableOf(name)];
  if (entry.mesos !== undefined) variables.push(variableOf(entry.mesos, 'MESOS'));
  const variable = variables.find((key) => environment[key] !== undefined && environment[key] !== '');
  if (variable !== undefined) return [withUnit(entry, variable, environment[variable]), variable];
  const key = keys.find((candidate) => file.fields[candidate] !== undefined);
  if (key === undefined) return undefined;
  const value = withUnit(entry, key, file.fields[key]);
  const source = `${key} in ${file.path}`;
  const isPath = entry.besideFile === true && typeof value === 'string' && value !== '';
  return [isPath ? pathIn(file.path, value, source, warn) : value, source];
}

/** The files that were found beside a configuration file. If one vanishes, a reload must not take another for it. */
const FOUND_BESIDE = new Set<string>();

/** A path is relative to the configuration file; if no file is there, to the working directory, as in 0.1. */
function pathIn(configPath: string, path: string, source: string, warn: Warn): string {
  const beside = resolve(dirname(configPath), path);
  if (existsSync(beside)) FOUND_BESIDE.add(beside);
  if (FOUND_BESIDE.has(beside)) return beside;

  if (existsSync(path)) warn(`${source}: there is no ${beside}, so ${resolve(path)} is used; give its absolute path`);
  return path;
}

/**
 * Loads the configuration of a process. `flags` are the command line options by any accepted name of a setting; other
 * options are ignored. `file` is the path of a configuration file. `warn` receives warnings about its
 * paths. Throws MeteError for invalid values and for unknown names in the file.
 */
export function loadConfig<S extends Settings>(
  settings: S,
  flags: Fields,
  environment: Readonly<Record<string, string | undefined>>,
  file: string | undefined,
  warn: Warn = () => undefined,
): Config<S> {
  const content = { path: file ?? '', fields: file === undefined ? {} : readFile(file) };
  if (file !== undefined) rejectUnknown(settings, content.fields, file);
  const config: Record<string, unknown> = {};
  for (const [name, entry] of Object.entries(settings)) {
    const found = given(name, entry, flags, environment, content, warn);
    config[name] = found === undefined ? entry.default : entry.read(...found);
  }
  return config as Config<S>;
}

/** The declaration of a command line flag. */
export interface FlagDeclaration {
  /** `--port <port>` */
  readonly flags: string;
  readonly doc: string;
  /** The flag is repeatable. */
  readonly repeats?: true;
}

/** Flags for a table of settings. Boolean settings also get a `--no-…` flag. */
export function flagDeclarations(settings: Settings): FlagDeclaration[] {
  return Object.entries(settings).flatMap(([name, entry]) => {
    const known = publicName(name, entry);
    const fallback = entry.print(entry.default);
    const unset = fallback === '' ? '' : `default: ${fallback}, `;
    const doc = `${entry.doc} (${unset}$${variableOf(known)})`;
    const repeats = entry.repeats === true ? { repeats: true as const } : {};
    if (entry.form !== '') return [{ flags: `${flagOf(known)} ${entry.form}`, doc, ...repeats }];
    const no = { flags: flagOf(`no-${known}`), doc: `disable ${flagOf(known)}` };
    return [{ flags: `${flagOf(known)} [true|false]`, doc }, no];
  });
}

/** Converts flags in Mesos' spelling (`--work_dir=x`) to kebab case (`--work-dir=x`). Values stay as they are. */
export function kebabArguments(args: readonly string[]): string[] {
  const end = args.indexOf('--');
  return args.map((arg, i) => {
    if (!arg.startsWith('--') || (end >= 0 && i >= end)) return arg;
    const equals = arg.indexOf('=');
    const name = equals < 0 ? arg : arg.slice(0, equals);
    return name.replace(/_/g, '-') + arg.slice(name.length);
  });
}

/** The printed values of a configuration by public name, for `/flags`. Unset settings are omitted. */
export function configTexts<S extends Settings>(settings: S, config: Config<S>): Record<string, string> {
  const texts: Record<string, string> = {};
  for (const [name, entry] of Object.entries(settings)) {
    const value: unknown = config[name];
    if (value !== undefined) texts[publicName(name, entry)] = entry.print(value);
  }
  return texts;
}
