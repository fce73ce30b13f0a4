/** Allocator options from the configuration of a master. */
import { customSorterNames, sorterIdentity, type SorterOption } from '../allocator/roles/custom-sorter.js';
import type { AllocatorOptions } from '../allocator/state.js';
import type { LogFunction } from '../base/core.js';
import type { SorterJson, SortersJson } from '../protocol/master-responses.js';
import type { MasterConfiguration } from './settings/master-settings.js';
import { flowOptions, OFFERS_PER_RUN } from './settings/offer-flow.js';
import { ENGINE_NOTE, loadSorters, type Sorters } from './settings/sorters.js';

/** A key is computed for each offer. */
const KEY_ERROR_INTERVAL_MS = 60_000;

export interface MasterSorters {
  readonly sorters: Sorters;
  readonly sorterStatus: () => SortersJson;
}

/** Loads the sorters of a master, which keeps running if a key fails. Throws MeteError INVALID_ARGUMENT. */
export async function masterSorters(config: MasterConfiguration, log: LogFunction): Promise<MasterSorters> {
  const failed = new Map<SorterOption, { failures: number; error: string }>();
  let loggedMs = -Infinity;
  const sorters = await loadSorters(config, ({ message, reason }, option) => {
    failed.set(option, { failures: (failed.get(option)?.failures ?? 0) + 1, error: reason });

    if (performance.now() - loggedMs < KEY_ERROR_INTERVAL_MS) return;
    loggedMs = performance.now();
    log('error', 'a sort key has failed; using that of DRF in its place', { error: message });
  });

  for (const [setting, { name, sha256 }] of Object.entries(customSorterNames(sorters)))
    log('info', ENGINE_NOTE, { [setting]: name, sha256 });

  const statusOf = (option: SorterOption): SorterJson => {
    return { ...sorterIdentity(sorters[option]), failures: 0, ...failed.get(option) };
  };
  return { sorters, sorterStatus: () => ({ roles: statusOf('roleSorter'), frameworks: statusOf('frameworkSorter') }) };
}

export function allocatorOptions(config: MasterConfiguration, sorters: Sorters = {}): Omit<AllocatorOptions, 'engine'> {
  const { offerConstraintsRe2MaxProgramSize } = config;
  return {
    allocationIntervalMs: config.allocationIntervalMs,
    ...flowOptions(config).allocator,
    offersPerRun: OFFERS_PER_RUN,
    minAllocatable: config.minAllocatableResources,
    fairSharingExcludedResourceNames: config.fairSharingExcludedResourceNames,
    filterGpuResources: config.filterGpuResources,
    ...sorters,
    usageHalfLifeMs: config.usageHalfLifeMs,
    planOrder: config.planOrder,
    domain: config.domain ?? null,
    agentRecoveryFactor: config.agentRecoveryFactor,
    recoveryTimeoutMs: config.allocatorRecoveryTimeoutMs,
    offerConstraintLimits: { re2MaxProgramSize: offerConstraintsRe2MaxProgramSize },
  };
}
