/** The settings of this process on which the results of its code depend, and the variables that take them to agents. */
import { readlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { defined } from '../../../base/defined.js';
import { orElse } from '../../../base/or-else.js';
import { CALLER_PREFIX, LOCALE_VARIABLES } from '../../../protocol/job-identity.js';

type Variables = Readonly<Record<string, string>>;

/** By the value of TZ. */
const zones = new Map<string | undefined, string | undefined>();

/** Intl is asked last, because its first use takes tens of milliseconds. */
function findZone(variable: string | undefined): string | undefined {
  const given = variable?.replace(/^:/, '') ?? '/etc/localtime';
  if (!given.startsWith('/')) return given || 'UTC';

  const [, linked] = /\/zoneinfo\/(?:posix\/)?(.+)/.exec(orElse(() => readlinkSync(given), given)) ?? [];
  const zone = linked ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
  return zone === 'Etc/Unknown' ? undefined : zone;
}

/** Elsewhere than on Linux, a process without variables has the locale of its system. */
function defaultLocale(): string {
  return process.platform === 'linux' ? 'C' : Intl.DateTimeFormat().resolvedOptions().locale.replace('-', '_');
}

/** Node has read it at its start. Without one, the locale of an agent would apply. */
const LOCALE: Variables = {
  [`${CALLER_PREFIX}LANG`]: process.env['LANG'] || `${defaultLocale()}.UTF-8`,
  ...Object.fromEntries(
    LOCALE_VARIABLES.flatMap((name) => (process.env[name] ? [[CALLER_PREFIX + name, process.env[name]]] : [])),
  ),
};

/** The variables that give code on agents the time zone, the NODE_ENV and the locale that this process has now. */
export function currentSettings(): Variables {
  const { TZ, NODE_ENV } = process.env;
  if (!zones.has(TZ)) zones.set(TZ, findZone(TZ));
  return { ...LOCALE, ...defined({ METE_CALLER_TZ: zones.get(TZ), METE_CALLER_NODE_ENV: NODE_ENV }) };
}

function nodeFlags(): string[] {
  const ofVariable = process.env['NODE_OPTIONS']?.match(/(?:"[^"]*"|[^\s"])+/g) ?? [];
  return [...ofVariable.map((word) => word.replaceAll('"', '')), ...process.execArgv];
}

/** Whether tsx, Vitest, Jest or the like loads the code of this process. Jest's `require` knows no extensions. */
export function hasRunner(): boolean {
  const extensions = Object.keys(Reflect.get(createRequire(process.execPath), 'extensions'));
  const hasLoader = nodeFlags().some((word) => /^--(?:experimental-)?loader|\b(?:tsx|swc-node)\b/.test(word));
  return hasLoader || extensions.sort().join('') !== '.js.json.node' || '__vitest_worker__' in globalThis;
}

/** The values of `--conditions`. */
function givenConditions(): string[] {
  const words = nodeFlags();
  const values = words.flatMap((word, i) =>
    ['--conditions', '-C'].includes(word) ? (words[i + 1] ?? []) : (/^--conditions=(.+)/.exec(word)?.[1] ?? []),
  );
  return [...new Set(values)];
}

/** Node read them at its start. The program may change NODE_OPTIONS later, for its children. */
const GIVEN_CONDITIONS = givenConditions();

/** The export conditions of this process, besides `node`, `import`, `require` and `default`. */
export function exportConditions(): string[] {
  return ['node-addons', ...(process.features.require_module ? ['module-sync'] : []), ...GIVEN_CONDITIONS];
}

export function conditionFlags(): string[] {
  return GIVEN_CONDITIONS.map((name) => `--conditions=${name}`);
}

/** For a process in which Node itself loads packages or sent scripts. */
export function withConditions(env: Variables | undefined): Variables {
  if (GIVEN_CONDITIONS.length === 0) return { ...env };

  const flags = GIVEN_CONDITIONS.map((name) => `--conditions=${/\s/.test(name) ? `"${name}"` : name}`);
  return { ...env, NODE_OPTIONS: [env?.['NODE_OPTIONS'] ?? [], flags].flat().join(' ') };
}
