/** The flags of preemption for simulations: those of `mete master`. */
import type { Command } from 'commander';
import { flagDeclarations, loadConfig } from '../../../daemon/settings/config.js';
import { PREEMPTION_SETTINGS, preemptionOf } from '../../../daemon/settings/preemption-settings.js';
import { flagOf, rejectValue } from '../../../platform/settings/setting.js';
import type { PreemptionSettings } from '../../../master/core/preemption/settings.js';

export function withPreemptionFlags(command: Command, about: string): Command {
  command.option('--preemption', about).option('--no-preemption', 'simulate without preemption (default)');
  const { preemption: _, ...others } = PREEMPTION_SETTINGS;
  // Variables configure masters, not simulations.
  for (const { flags, doc } of flagDeclarations(others)) command.option(flags, doc.replace(/(, | \()\$\w+\)$/, closed));
  return command;
}

function closed(_: string, before: string): string {
  return before === ', ' ? ')' : '';
}

function isOwn([name]: readonly [string, unknown]): boolean {
  return name.startsWith('preemption');
}

/** Undefined without `--preemption`. Throws MeteError INVALID_ARGUMENT. */
export function preemptionOfFlags(flags: object): PreemptionSettings | undefined {
  const given: Record<string, unknown> = Object.fromEntries(Object.entries(flags).filter(isOwn));
  const [idle] = given['preemption'] === undefined ? Object.keys(given) : [];
  if (idle !== undefined) rejectValue(flagOf(idle), given[idle], 'preemption is off', 'add --preemption');
  return preemptionOf(loadConfig(PREEMPTION_SETTINGS, given, {}, undefined));
}

export function withoutPreemptionFlags(flags: object): Record<string, unknown> {
  return Object.fromEntries(Object.entries(flags).filter((entry) => !isOwn(entry)));
}
