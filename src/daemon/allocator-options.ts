/** Allocator options from the configuration of a master. */
import { customSorterNames } from '../allocator/roles/custom-sorter.js';
import type { AllocatorOptions } from '../allocator/state.js';
import type { LogFunction } from '../base/core.js';
import type { MasterConfiguration } from './settings/master-settings.js';
import { flowOptions, OFFERS_PER_RUN } from './settings/offer-flow.js';
import { ENGINE_NOTE, loadSorters, type Sorters } from './settings/sorters.js';

/** A key is computed for each offer. */
const KEY_ERROR_INTERVAL_MS = 60_000;

/** Loads the sorters of a master, which keeps running if a key fails. Throws MeteError INVALID_ARGUMENT. */
export async function masterSorters(config: MasterConfiguration, log: LogFunction): Promise<Sorters> {
  let loggedMs = -Infinity;
  const sorters = await loadSorters(config, ({ message }) => {
    if (performance.now() - loggedMs < KEY_ERROR_INTERVAL_MS) return;
    loggedMs = performance.now();
    log('error', 'a sort key has failed; using that of DRF in its place', { error: message });
  });

  for (const [setting, { name }] of Object.entries(customSorterNames(sorters)))
    log('info', ENGINE_NOTE, { [setting]: name });
  return sorters;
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
