/**
 * `mete/allocator`: the allocator, the sorters, the role tree, and resources. Engines are chosen here: `engine` may be
 * 'auto' (default: native if it can be loaded, else TypeScript), 'native', 'typescript', or a factory of your own.
 */
import { HierarchicalAllocator as Core } from '../allocator/hierarchical-allocator.js';
import type { AllocatorSnapshot } from '../allocator/snapshot/snapshot-format.js';
import { optionsFor } from '../allocator/snapshot/snapshot.js';
import {
  DRFSorter as DRFCore,
  HDRFSorter as HDRFCore,
  RandomSorter as RandomCore,
  type SorterOptions,
} from '../allocator/roles/sorter.js';
import type { AllocatorOptions } from '../allocator/state.js';
import type { EngineFactory } from '../allocator/engine/engine.js';
import type { EngineChoice } from '../allocator/native/create-engine.js';
import { engineOfProgram } from './engine-of-program.js';

export type {
  FaultDomain,
  Unavailability,
  Used,
  UsedOnAgent,
  OfferFilterOptions,
  DemandRequest,
  PlainDemandRequest,
  QuotaAmounts,
  DemandState,
  FrameworkUpdate,
  FrameworkOptions,
  AgentUpdate,
  AgentOptions,
  AgentBatch,
  AllocatorOffer,
  PlannedOffer,
  HeldResources,
  ExpectedEnd,
  ReturnedOffer,
  InverseOffer,
  Allocation,
  OfferRows,
  TaskColumns,
  LaunchedTasks,
  EndedTasks,
  Filters,
  InverseOfferResponse,
  RequestIdentity,
} from '../allocator/model.js';
export { compileOfferConstraints, type OfferConstraintLimits } from '../allocator/filters/offer-constraints.js';
export type { OfferConstraintsFilter } from '../allocator/filters/offer-constraints.js';
export { RoleTree, type Quota } from '../allocator/roles/role-tree.js';
export type { AllocatorSnapshot } from '../allocator/snapshot/snapshot-format.js';
export { weightedShuffle } from '../allocator/roles/sorter.js';
export type { CustomSorter } from '../allocator/roles/custom-sorter.js';
export type { SortKey, SortKeys } from '../allocator/engine/engine.js';
export type { Asked, Explanation } from '../allocator/explain/explain.js';
export type { WaitReason, WaitVerdict } from '../allocator/explain/why.js';
export type { PlanOrder } from '../allocator/scheduler/model.js';
export type { PlannedStartView } from '../allocator/scheduler/views/view.js';
export type { PlanExplanation } from '../allocator/scheduler/views/what-if.js';
export type { Precedence } from '../allocator/explain/precedence.js';
export type { AgentView, FrameworkView, Holding, RoleView } from '../allocator/views.js';
export type { AllocationEngine, EngineCounters, EngineFactory, EngineOptions } from '../allocator/engine/engine.js';
export type { ErrorFacts } from '../base/error-facts.js';
export { ERRORS, type ErrorCode, MeteError } from '../base/errors.js';
export { chooseEngine, type ChosenEngine, type EngineChoice } from '../allocator/native/create-engine.js';
export { type Attribute, attributesFromJson, attributesToJson, parseAttributes } from '../resources/attributes.js';
export { describe, type Description, type Descriptor, type Reservation } from '../resources/descriptor.js';
export { type Limits, limitsContain, limitsFromRecord, limitsToRecord, NO_LIMITS } from '../resources/limits.js';
export { type Lot, ranges, scalar, set } from '../resources/lot.js';
export { applyConversions, applyOperation, conversionsOf } from '../resources/operations.js';
export type { Conversion, Operation } from '../resources/operations.js';
export { parseResourcesJson } from '../resources/parse-json.js';
export { parseResources } from '../resources/parse-text.js';
export { addQuantities, containsQuantities, NO_QUANTITIES } from '../resources/quantities.js';
export { quantitiesFromRecord, quantitiesToRecord, subtractQuantities } from '../resources/quantities.js';
export type { Quantities } from '../resources/quantities.js';
export { popReservation, pushReservation, toUnreserved } from '../resources/transform.js';
export { Resources } from '../resources/resources.js';
export { validateRole } from '../resources/role-name.js';

/** How an engine is named in options. */
export type EngineOption = EngineChoice | EngineFactory;

/** Options of the allocator; `engine` may be left out. */
export type HierarchicalAllocatorOptions = Omit<AllocatorOptions, 'engine'> & { readonly engine?: EngineOption };

function factoryOf(engine: EngineOption | undefined): EngineFactory {
  return typeof engine === 'function' ? engine : engineOfProgram(engine).factory;
}

/** Mesos' two-stage hierarchical allocator; see docs/internals/allocator.md. */
export class HierarchicalAllocator extends Core {
  /** Throws MeteError: INVALID_ARGUMENT for options out of range, ENGINE_UNAVAILABLE if 'native' cannot be loaded. */
  constructor(options: HierarchicalAllocatorOptions = {}) {
    super({ ...options, engine: factoryOf(options.engine) });
  }

  /** As in the allocator's own class, with the engine chosen as in the constructor. */
  static override restore(
    snapshot: AllocatorSnapshot,
    options: HierarchicalAllocatorOptions = {},
  ): HierarchicalAllocator {
    const chosen = { ...options, engine: factoryOf(options.engine) };
    return new HierarchicalAllocator(optionsFor(snapshot, chosen)).load(snapshot);
  }

  protected override restored(snapshot: AllocatorSnapshot, options: AllocatorOptions): HierarchicalAllocator {
    return HierarchicalAllocator.restore(snapshot, options);
  }

  /** An independent copy, for what-if analysis. */
  override fork(): HierarchicalAllocator {
    return super.fork() as HierarchicalAllocator;
  }
}

/** Options of the sorters; `engine` may be left out. */
export type LibrarySorterOptions = Omit<SorterOptions, 'engine'> & { readonly engine?: EngineOption };

/** Orders clients by weighted dominant share. */
export class DRFSorter extends DRFCore {
  constructor(options: LibrarySorterOptions = {}) {
    super({ ...options, engine: factoryOf(options.engine) });
  }
}

/** Orders clients by dynamic hierarchical DRF. */
export class HDRFSorter extends HDRFCore {
  constructor(options: LibrarySorterOptions = {}) {
    super({ ...options, engine: factoryOf(options.engine) });
  }
}

/** Orders clients by a weighted shuffle. */
export class RandomSorter extends RandomCore {
  constructor(options: LibrarySorterOptions = {}) {
    super({ ...options, engine: factoryOf(options.engine) });
  }
}
