/** Command line flags for a table of settings, and the resulting configuration. */
import type { Command } from 'commander';
import type { Fields } from '../../base/fields.js';
import type { SettingsSource } from '../../daemon/reload.js';
import { type Config, flagDeclarations, loadConfig, type Settings } from '../../daemon/settings/config.js';
import { readCredential } from '../../platform/settings/credentials.js';
import { PATH } from '../../platform/settings/value-types.js';
import type { ValueType } from '../../platform/settings/setting.js';
import type { CommandContext } from './context.js';

/** Inserted before the `--` of `mete run -- COMMAND`. */
export const AS_COMMAND = '--as-command';

/** Collects the values of a repeatable flag. */
export function collect(value: string, before: string[] | undefined): string[] {
  return [...(before ?? []), value];
}

/** Adds a flag for each setting, and `--config FILE`. */
export function withSettings(command: Command, settings: Settings): Command {
  for (const { flags, doc, repeats } of flagDeclarations(settings)) {
    if (repeats === true) command.option(flags, doc, collect);
    else command.option(flags, doc);
  }
  return command.option('--config <file>', 'JSON file with settings, as {"engine": "typescript"}');
}

/**
 * The environment without a file of a credential that flags replace. Such a file takes precedence over a principal and
 * its secret, so a command would otherwise act as another principal than the one that its flags name.
 */
function belowFlags(
  { principal, secretFile }: Fields,
  environment: CommandContext['environment'],
): CommandContext['environment'] {
  const { METE_CREDENTIAL: own, MESOS_CREDENTIAL: ofMesos, ...others } = environment;
  const path = own || ofMesos;
  if (!path || (principal ?? secretFile) === undefined) return environment;
  if (secretFile !== undefined) return others;

  const source = own ? 'METE_CREDENTIAL' : 'MESOS_CREDENTIAL';
  return readCredential(PATH.read(path, source), source, () => undefined).principal === principal
    ? environment
    : others;
}

/** Loads the configuration from flags, environment and file. Throws MeteError INVALID_ARGUMENT. */
export function configOf<S extends Settings>(
  settings: S,
  flags: Readonly<Record<string, unknown>>,
  context: CommandContext,
): Config<S> {
  const { config, ...given } = flags;
  const file = typeof config === 'string' ? config : undefined;
  const environment = belowFlags(given, context.environment);
  return loadConfig(settings, given, environment, file, (text) => context.err(`mete: warning: ${text}`));
}

/** Where a daemon reads its settings again. */
export function sourceOf<S extends Settings>(
  settings: S,
  flags: Readonly<Record<string, unknown>>,
  context: CommandContext,
): SettingsSource<Config<S>> {
  const { config } = flags;
  return { file: typeof config === 'string' ? config : undefined, read: () => configOf(settings, flags, context) };
}

/** A commander parser for a flag with values of this type. It throws MeteError INVALID_ARGUMENT. */
export function flagReader<T>(kind: ValueType<T>, flag: string): (text: string) => T {
  return (text) => kind.read(text, flag);
}
