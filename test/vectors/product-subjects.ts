/** Runs vectors on the product: its allocator and sorters on one engine, its role tree, its constraints. */
import { performance } from 'node:perf_hooks';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { compileOfferConstraints } from '../../src/allocator/filters/offer-constraints.js';
import { RoleTree } from '../../src/allocator/roles/role-tree.js';
import { DRFSorter, RandomSorter, weightedShuffle } from '../../src/allocator/roles/sorter.js';
import type { Subjects } from './subjects.js';

const SEED = 0;

/** The product with engines created by `engine`; `name` is used in reports. */
export function productSubjects(name: string, engine: EngineFactory): Subjects {
  const stopwatch = (): number => performance.now();
  return {
    engine: name,
    withoutKinds: [],
    engineFactory: engine,
    allocator: (options) => new HierarchicalAllocator({ ...options, engine, stopwatch }),
    sorter: (kind, { excludedResourceNames }) =>
      kind === 'drf'
        ? new DRFSorter({ engine, excludedResourceNames })
        : new RandomSorter({ engine, excludedResourceNames, seed: SEED }),
    roleTree: () => new RoleTree(),
    weightedShuffle: (items, weights, run) => weightedShuffle(items, weights, SEED, run),
    compileOfferConstraints: (json) => compileOfferConstraints(json),
  };
}
