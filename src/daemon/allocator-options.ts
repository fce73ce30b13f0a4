/** Allocator options from the configuration of a master. */
import type { AllocatorOptions } from '../allocator/state.js';
import type { MasterConfiguration } from './settings/master-settings.js';

/** A master needs about 20 ms for this many offers, from the allocator to the sockets. */
const OFFERS_PER_RUN = 2000;

export function allocatorOptions(config: MasterConfiguration): Omit<AllocatorOptions, 'engine'> {
  const { offerConstraintsRe2MaxProgramSize } = config;
  return {
    allocationIntervalMs: config.allocationIntervalMs,
    ...(config.firstOffers === 0 ? {} : { firstOffers: config.firstOffers }),
    offersPerRun: OFFERS_PER_RUN,
    minAllocatable: config.minAllocatableResources,
    fairSharingExcludedResourceNames: config.fairSharingExcludedResourceNames,
    filterGpuResources: config.filterGpuResources,
    roleSorter: config.roleSorter,
    usageHalfLifeMs: config.usageHalfLifeMs,
    frameworkSorter: config.frameworkSorter,
    planOrder: config.planOrder,
    domain: config.domain ?? null,
    agentRecoveryFactor: config.agentRecoveryFactor,
    recoveryTimeoutMs: config.allocatorRecoveryTimeoutMs,
    offerConstraintLimits: { re2MaxProgramSize: offerConstraintsRe2MaxProgramSize },
  };
}
