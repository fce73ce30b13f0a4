/** Imports the allocation settings of a running master into a simulation, from its flags. */
import type { SorterIdentity, SorterOption } from '../../../allocator/roles/custom-sorter.js';
import type { AllocatorOptions } from '../../../allocator/state.js';
import { loadConfig } from '../../../daemon/settings/config.js';
import { MASTER_SETTINGS } from '../../../daemon/settings/master-settings.js';
import { type FlowOptions, flowOptions } from '../../../daemon/settings/offer-flow.js';
import { publicName } from '../../../platform/settings/setting.js';
import { allocatorOptions } from '../../../daemon/allocator-options.js';

/** Settings that affect offers. */
const IMPORTED = [
  'roleSorter',
  'frameworkSorter',
  'usageHalfLifeMs',
  'allocationIntervalMs',
  'offerFlow',
  'reofferIntervalMs',
  'firstOffers',
  'offerBudget',
  'minAllocatableResources',
  'fairSharingExcludedResourceNames',
  'filterGpuResources',
  'offerTimeoutMs',
  'planOrder',
] as const;

export interface ImportedSettings {
  /** Values by the name of the master's flag. */
  readonly settings: Readonly<Record<string, string>>;
  readonly sorters: Readonly<Record<SorterOption, SorterIdentity>>;
  /** Without the sorters. */
  readonly allocator: Omit<AllocatorOptions, 'engine'>;
  readonly master: FlowOptions['master'] & { readonly offerTimeoutMs?: number };
}

/** Throws MeteError INVALID_ARGUMENT for a value that this version does not support. */
export function importSettings(
  flags: readonly { readonly name: string; readonly value?: string | undefined }[],
): ImportedSettings {
  const values = new Map(flags.map(({ name, value = '' }) => [name, value]));
  const settings: Record<string, string> = {};
  for (const name of IMPORTED) {
    const known = publicName(name, MASTER_SETTINGS[name]);
    const value = values.get(known) ?? '';
    if (value !== '') settings[known] = value;
  }

  const config = loadConfig(MASTER_SETTINGS, settings, {}, undefined);
  // Mesos has no such flag: it offers freed resources in the next allocation cycle.
  const isMesos = flags.length > 0 && !values.has(publicName('reofferIntervalMs', MASTER_SETTINGS.reofferIntervalMs));
  const { allocationIntervalMs, offerTimeoutMs } = config;
  const reofferIntervalMs = isMesos ? allocationIntervalMs : config.reofferIntervalMs;
  const master = {
    ...flowOptions({ ...config, reofferIntervalMs }).master,
    ...(offerTimeoutMs === undefined ? {} : { offerTimeoutMs }),
  };
  const sorters = { roleSorter: { name: config.roleSorter }, frameworkSorter: { name: config.frameworkSorter } };
  return { settings, sorters, allocator: allocatorOptions(config), master };
}

/** Leaves out the sorters that a simulation has replaced. */
export function withoutSorters(imported: ImportedSettings, options: readonly SorterOption[]): ImportedSettings {
  const names = options.map((option) => publicName(option, MASTER_SETTINGS[option]));
  const kept = Object.entries(imported.settings).filter(([name]) => !names.includes(name));
  return { ...imported, settings: Object.fromEntries(kept) };
}

/** The sorters, and settings that differ from their defaults. */
export function describeImportedSettings({ settings }: ImportedSettings): string {
  const values = IMPORTED.flatMap((name) => {
    const entry = MASTER_SETTINGS[name];
    const known = publicName(name, entry);
    const value = settings[known];
    const isTold = name.endsWith('Sorter') || value !== entry.print(entry.default as never);
    return value === undefined || !isTold ? [] : [`${known}=${value}`];
  });
  return values.join(', ');
}
