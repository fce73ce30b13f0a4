/**
 * The interface between the allocator, which uses names, and the engines, which use integers.
 *
 * Agents, roles, clients (a framework in a role), sorter nodes and resource kinds are small integers assigned by the
 * caller; amounts are integers of thousandths held in doubles (exact below 2^53). State changes are a program of
 * operations in `ops` (see `opcodes.ts`); one call runs an allocation cycle. There are two implementations,
 * `typescript-engine.ts` and `native/core`, which must agree bit for bit. An engine keeps the ledger: what is free,
 * held and filtered on each agent (docs/internals/allocator/ledger.md).
 */

/** Integers per grant in `AllocationEngine.grants`. */
export const GRANT_STRIDE = 4;

export const GrantField = {
  CLIENT: 0,
  AGENT: 1,
  /**
   * The index of the grant's value among the values of the cycle, in the order of their first grants. Equal grants
   * often share an index.
   */
  VALUE: 2,
  /** The position of the value in `AllocationEngine.amounts`. */
  OFFSET: 3,
} as const;

/** Maximum number of resource kinds. */
export const MAX_KINDS = 1024;

/** Doubles in a new operation buffer: 512 KiB, a few thousand operations. */
export const OPS_CAPACITY = 65536;

/**
 * What an engine has done since its creation. The counts of visits, checks and sorts measure the cost of an algorithm.
 */
export interface EngineCounters {
  cycles: number;
  visits: number;
  clientChecks: number;
  grants: number;
  sorts: number;
}

/**
 * Computes the sort key of a role or a framework; the smallest key gets the next offer. Amounts are by resource name,
 * in thousandths. Both records have the same names: those of the cluster's resources that count for fair sharing.
 */
export type SortKey = (
  allocation: Readonly<Record<string, number>>,
  totals: Readonly<Record<string, number>>,
  weight: number,
) => number;

/** Custom sort keys that replace the dominant share. Null selects the built-in sorter. */
export interface SortKeys {
  readonly roles: SortKey | null;
  readonly frameworks: SortKey | null;
  /** The resource name of each kind. */
  readonly kindNames: () => readonly string[];
}

export interface EngineOptions {
  /** The number of resource kinds in a vector. A caller that needs more kinds must create a new engine. */
  readonly kinds: number;
  readonly seed: number;
  readonly randomRoles: boolean;
  readonly randomFrameworks: boolean;
  /** The tree of roles (root 0) is ordered by H-DRF, not by naive DRF. */
  readonly hierarchicalRoles: boolean;
  /**
   * If false, every visit sorts everything again, and every cycle visits every agent. This exists only to compare
   * results and costs with the incremental engine.
   */
  readonly incremental: boolean;
  /** Custom sort keys. Only the TypeScript engine supports them. */
  readonly sortKeys?: SortKeys;
}

/** Throws a RangeError unless an engine can be made with these options. */
export function checkOptions(options: EngineOptions): void {
  const { kinds, seed } = options;
  if (!Number.isInteger(kinds) || kinds < 0 || kinds > MAX_KINDS) {
    throw new RangeError(`${kinds} kinds are not within 0 and ${MAX_KINDS}`);
  }
  if (!Number.isInteger(seed) || Math.abs(seed) > 0xffffffff) {
    throw new RangeError(`seed ${seed} is not a 32-bit integer`);
  }
}

export interface AllocationEngine {
  readonly name: 'native' | 'typescript';
  readonly kinds: number;
  /** Operation buffer, written by the caller, read by `apply`. */
  readonly ops: Float64Array;
  /** The grants of the last cycle, in the order in which they were made. Each has `GRANT_STRIDE` integers. */
  readonly grants: Int32Array;
  /**
   * The output of the last cycle or program; valid until the next write to `ops`. For each value that it grants, a
   * cycle writes the length of the packed lots, the lots, the number of requests in the client's stated demand, and the
   * number of tasks granted for each request.
   */
  readonly amounts: Float64Array;
  /** Returns an array that begins with the first `length` of `amounts`, and never changes. It can save a copy. */
  takeAmounts?(length: number): Float64Array;
  /**
   * Replaces `ops` by an empty buffer for `length` numbers. Only resources with very long lists of ranges need this.
   */
  enlarge?(length: number): void;
  /**
   * Executes the operations in `ops[0, length)`. Throws a RangeError at the first invalid operation; the operations
   * before it have been executed.
   */
  apply(length: number): void;
  /**
   * Runs the allocation cycle numbered `run`, over all agents or over those named since the last cycle. It first
   * applies the program in `ops[0, length)`, which saves a separate call of the addon. Returns the number of grants.
   * `grants` and `amounts` are valid until the next write to `ops`, or the next call. Throws a RangeError unless `run`
   * is a natural number.
   */
  cycle(run: number, allAgents: boolean, length?: number): number;
  /**
   * Writes the active leaves below `root` in sorted order into `out`; returns their number. Throws a RangeError if
   * there is no such node or `out` is too short.
   */
  sort(root: number, out: Int32Array): number;
  /** Like `sort`, but in the order of a weighted shuffle, which depends only on the weights and the 32-bit salt. */
  shuffle(root: number, salt: number, out: Int32Array): number;
  /**
   * Writes a node's state into `out`: its share, its number of grants, then `kinds` allocated amounts. Throws a
   * RangeError if there is no such node or `out` is too short.
   */
  readNode(node: number, out: Float64Array): void;
  /**
   * Writes two vectors into `out`: the quota consumption of the top-level role of `role`, and the free unreserved,
   * non-revocable resources of the cluster. Throws a RangeError if there is no such role or `out` is too short. A
   * master needs this method, and so does `explainWaiting` if there is a quota.
   */
  readQuota?(role: number, out: Float64Array): void;
  counters(): EngineCounters;
  /** Frees the engine; every later call throws. */
  close(): void;
}

/** Creates an engine. The allocator receives a factory and does not import a particular engine. */
export type EngineFactory = (options: EngineOptions) => AllocationEngine;
