/** The settings of this process on which the results of its code depend, and the variables that take them to agents. */
import { readlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { orElse } from '../../../base/or-else.js';
import { CALLER_ZONE_VARIABLE } from '../../../protocol/job-identity.js';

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

/** The time zone that this process has now; undefined if it has no name. */
export function currentZone(): string | undefined {
  const variable = process.env['TZ'];
  if (!zones.has(variable)) zones.set(variable, findZone(variable));
  return zones.get(variable);
}

export function withZone(env: Variables | undefined, zone = currentZone()): Variables {
  return zone === undefined ? { ...env } : { ...env, [CALLER_ZONE_VARIABLE]: zone };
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
  const { require_module: requiresModules } = process.features as { readonly require_module?: boolean };
  return ['node-addons', ...(requiresModules === true ? ['module-sync'] : []), ...GIVEN_CONDITIONS];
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
