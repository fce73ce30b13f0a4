/** Imports the allocation settings of a running master into a simulation, from its flags. */
import { SORTER_OPTIONS } from '../../../allocator/roles/custom-sorter.js';
import type { AllocatorOptions } from '../../../allocator/state.js';
import { invalid } from '../../../base/errors.js';
import { loadConfig } from '../../../daemon/settings/config.js';
import { MASTER_SETTINGS } from '../../../daemon/settings/master-settings.js';
import { type FlowOptions, flowOptions } from '../../../daemon/settings/offer-flow.js';
import { isSorterModule, loadSorters, SORTER_FLAGS, type SorterTexts } from '../../../daemon/settings/sorters.js';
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
  readonly allocator: Omit<AllocatorOptions, 'engine'>;
  readonly master: FlowOptions['master'] & { readonly offerTimeoutMs?: number };
}

/** Throws MeteError INVALID_ARGUMENT for a value that this version does not support. */
export async function importSettings(
  flags: readonly { readonly name: string; readonly value?: string | undefined }[],
  given: SorterTexts = {},
): Promise<ImportedSettings> {
  const values = new Map(flags.map(({ name, value = '' }) => [name, value]));
  const settings: Record<string, string> = {};
  for (const name of IMPORTED) {
    const known = publicName(name, MASTER_SETTINGS[name]);
    const value = values.get(known) ?? '';
    if (value !== '') settings[known] = value;
  }
  for (const option of SORTER_OPTIONS) {
    const flag = SORTER_FLAGS[option];
    const known = publicName(option, MASTER_SETTINGS[option]);
    if (given[option] !== undefined) settings[known] = given[option];
    else if (isSorterModule(settings[known])) {
      // A response must not choose code that runs here.
      throw invalid(
        flag,
        undefined,
        `the master has the sorter ${settings[known]}`,
        `add ${flag} with a copy of that module`,
      );
    }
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
  return { settings, allocator: allocatorOptions(config, await loadSorters(config)), master };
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
