/** Sorters that users write: a function gives the key by which a role or a framework is ordered among its siblings. */
import { invalid, type MeteError, printValue } from '../../base/errors.js';
import { isObject } from '../../base/fields.js';
import type { SortKey } from '../engine/engine.js';
import { weightedShare } from '../engine/share-order.js';

/** A sorter of your own; see docs/tools/sorters.md. It needs the TypeScript engine. */
export interface CustomSorter {
  /** Names the sorter in errors, snapshots and journals. It can be the path of the sorter's module. */
  readonly name: string;
  /** The hash of the sorter's code, so that results and journals show when the code has changed. */
  readonly sha256?: string;
  readonly key: SortKey;
  /**
   * Called when `key` throws or returns no number; the key of DRF is then used. Without it the allocator throws the
   * error, and allocates no more.
   */
  readonly onError?: (error: MeteError) => void;
}

/** The options of the allocator that take a sorter. */
export const SORTER_OPTIONS = ['roleSorter', 'frameworkSorter'] as const;
export type SorterOption = (typeof SORTER_OPTIONS)[number];

export function isCustomSorter(value: unknown): value is CustomSorter {
  return isObject(value) && typeof value['name'] === 'string' && typeof value['key'] === 'function';
}

/** Identifies a sorter. A built-in sorter has a name but no hash. */
export type SorterIdentity = Pick<CustomSorter, 'name' | 'sha256'>;

export function sorterIdentity(sorter: string | SorterIdentity = 'drf'): SorterIdentity {
  if (typeof sorter === 'string') return { name: sorter };

  const { name, sha256 } = sorter;
  return sha256 === undefined ? { name } : { name, sha256 };
}

const SHOWN_HASH_DIGITS = 12;

export function sorterText({ name, sha256 }: SorterIdentity): string {
  return sha256 === undefined ? name : `${name} (sha256 ${sha256.slice(0, SHOWN_HASH_DIGITS)})`;
}

export const SORTER_TITLES = { roleSorter: 'role sorter', frameworkSorter: 'framework sorter' } as const;

/** What snapshots and journals store of custom sorters. */
export type SorterNames = Partial<Record<SorterOption, SorterIdentity>>;

export function customSorterNames(options: Partial<Record<SorterOption, string | SorterIdentity>>): SorterNames {
  const names: SorterNames = {};
  for (const option of SORTER_OPTIONS) {
    const sorter = options[option];
    if (typeof sorter === 'object') names[option] = sorterIdentity(sorter);
  }
  return names;
}

const drfKey: SortKey = (allocation, totals, weight) => {
  const shares = Object.entries(totals).map(([name, total]) => allocation[name]! / total || 0);
  return weightedShare(Math.max(0, ...shares), 0, weight);
};

/** Wraps a custom sorter's key function so that it never returns NaN. Returns null for a built-in sorter. */
export function checkedKey(sorter: string | CustomSorter): SortKey | null {
  if (typeof sorter === 'string') return null;

  return (allocation, totals, weight) => {
    let fault: string;
    let cause: unknown;
    try {
      const key: unknown = sorter.key(allocation, totals, weight);
      if (typeof key === 'number' && !Number.isNaN(key)) return key;
      fault = `returned ${printValue(key)}`;
    } catch (error) {
      cause = error;
      fault = `failed with ${printValue(error instanceof Error ? error.message : error)}`;
    }

    const given = `allocation ${printValue(allocation)}, totals ${printValue(totals)} and weight ${weight}`;
    const error = invalid('sorter', sorter.name, `its key ${fault} for ${given}`, 'return a number', cause);
    if (sorter.onError === undefined) throw error;

    sorter.onError(error);
    return drfKey(allocation, totals, weight);
  };
}
