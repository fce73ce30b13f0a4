/** Turns the settings of the flow of offers into options, for masters, the simulator and test clusters. */
import type { AllocatorOptions } from '../../allocator/state.js';
import { defined } from '../../base/defined.js';
import type { MasterConfig } from '../../master/core/config.js';

export const OFFER_FLOWS = ['mete', 'mesos'] as const;

export type OfferFlow = (typeof OFFER_FLOWS)[number];

interface FlowSettings {
  readonly offerFlow: OfferFlow;
  readonly reofferIntervalMs: number;
  readonly firstOffers: number;
  readonly offerBudget?: number | undefined;
}

export interface FlowOptions {
  readonly master: Pick<MasterConfig, 'adaptiveOffers' | 'reofferIntervalMs' | 'offerBudget'>;
  readonly allocator: Pick<AllocatorOptions, 'firstOffers'>;
}

export const FLOW_DEFAULTS: FlowSettings = { offerFlow: 'mete', reofferIntervalMs: 5, firstOffers: 8 };

/** A master needs about 20 ms for this many offers, from the allocator to the sockets. */
export const OFFERS_PER_RUN = 2000;

export function flowOptions(settings: Partial<FlowSettings> = {}): FlowOptions {
  const { offerFlow, reofferIntervalMs, firstOffers, offerBudget } = { ...FLOW_DEFAULTS, ...settings };
  if (offerFlow === 'mesos') return { master: { adaptiveOffers: false }, allocator: {} };

  return {
    master: defined({ reofferIntervalMs, offerBudget }),
    allocator: firstOffers === 0 ? {} : { firstOffers },
  };
}
