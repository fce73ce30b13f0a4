/** Sharing policies for simulations: the sorters of the allocator, and the size of offers. */
import type { AllocatorOptions } from '../../allocator/state.js';
import { withBehavior, type Workload } from './model/workload.js';
import type { ToMaster } from './virtual-master.js';
import { addMarker, WHOLE_AGENTS } from './exclusive-agents.js';

export interface Policy {
  readonly about: string;
  /** Allocator options of the policy. */
  readonly allocator: Partial<AllocatorOptions>;
  /** Adapts the workload to the policy. */
  readonly workload: (workload: Workload) => Workload;
  /** Rewrites messages to the master; absent: unchanged. */
  readonly toMaster?: (message: ToMaster) => ToMaster;
}

const unchanged = (workload: Workload): Workload => workload;

function withoutWeights({ weights: _, ...workload }: Workload): Workload {
  return workload;
}

/**
 * Frameworks launch one task per offer and return the rest at once, so that every task is a separate allocation
 * decision.
 */
const taskByTask = (workload: Workload): Workload => withBehavior(workload, { tasksPerOffer: 1, refuseSeconds: 0 });

const stateDemand = (workload: Workload): Workload => withBehavior(workload, { statesDemand: true });

function stateDurations(workload: Workload): Workload {
  return withBehavior(workload, { statesDemand: true, statesDurations: true });
}

/** Set explicitly, because a running master that is simulated (what-if.ts) may use other sorters. */
const BY_SHARE = { roleSorter: 'drf', frameworkSorter: 'drf' } as const;

export const POLICIES = {
  weighted: { about: 'dominant resource fairness (DRF) with weights', allocator: BY_SHARE, workload: unchanged },
  drf: { about: 'dominant resource fairness, all weights 1', allocator: BY_SHARE, workload: withoutWeights },
  hdrf: {
    about: 'hierarchical DRF: no branch of the role tree starves',
    allocator: { ...BY_SHARE, roleSorter: 'hdrf' },
    workload: unchanged,
  },
  usage: {
    about: 'DRF with past use: roles that used less come first',
    allocator: { ...BY_SHARE, roleSorter: 'usage' },
    workload: unchanged,
  },
  random: {
    about: 'weighted random',
    allocator: { roleSorter: 'random', frameworkSorter: 'random' },
    workload: unchanged,
  },
  coarse: {
    about: 'as weighted, but only agents without tasks are offered',
    allocator: { ...BY_SHARE, ...WHOLE_AGENTS },
    workload: unchanged,
    toMaster: addMarker,
  },
  fine: { about: 'as weighted, but one task per offer', allocator: BY_SHARE, workload: taskByTask },
  demand: {
    about: 'as weighted, but frameworks state what their tasks need, and are offered no more',
    allocator: BY_SHARE,
    workload: stateDemand,
  },
  durations: {
    about: 'as demand, but frameworks also state how long their tasks take, and their starts are planned',
    allocator: BY_SHARE,
    workload: stateDurations,
  },
} as const satisfies Record<string, Policy>;

export type PolicyName = keyof typeof POLICIES;
