/** Settings that a program gives: values with their types, or text as on the command line. */
import { closestName } from '../../base/closest-name.js';
import { type Config, rejectValue, type Setting, type Settings, spellings } from '../../platform/settings/setting.js';

/** What a program may give for a setting of type T; structured values also as JSON. */
export type GivenValue<T> = T extends undefined
  ? undefined
  : T extends boolean
    ? boolean
    : T extends number
      ? number | string
      : T extends string
        ? T
        : T extends readonly string[]
          ? readonly string[] | string
          : string | object;

/** The settings of a table, all optional. Durations are in milliseconds, or text such as `10s`. */
export type GivenSettings<S extends Settings> = {
  readonly [K in keyof S]?: (S[K] extends Setting<infer T> ? GivenValue<T> : never) | undefined;
};

/** Objects such as Resources are read in their text form. */
function plain(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  const { toString } = value as { readonly toString: () => string };
  return toString === Object.prototype.toString ? value : toString.call(value);
}

/**
 * Reads settings; `defaults` replace those of the table. Names in the spellings of configuration files are accepted,
 * too. Throws MeteError INVALID_ARGUMENT for invalid values and unknown names.
 */
export function readSettings<S extends Settings>(
  settings: S,
  values: Readonly<Record<string, unknown>>,
  defaults: Partial<Config<S>> = {},
): Config<S> {
  const rest = new Map(Object.entries(values).filter(([, value]) => value !== undefined));
  const config: Record<string, unknown> = {};
  for (const [name, entry] of Object.entries(settings)) {
    const key = spellings(name, entry).find((spelling) => rest.has(spelling));
    config[name] = key === undefined ? (defaults[name] ?? entry.default) : entry.read(plain(rest.get(key)), key);
    if (key !== undefined) rest.delete(key);
  }
  for (const [name, value] of rest) {
    const like = closestName(name, Object.keys(settings));
    rejectValue(name, value, 'unknown setting', like === null ? 'remove it' : `did you mean ${like}?`);
  }
  return config as Config<S>;
}
