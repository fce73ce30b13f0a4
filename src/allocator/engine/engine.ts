/**
 * The interface between the allocator, which uses names, and the engines, which use integers.
 *
 * Agents, roles, clients (a framework in a role), sorter nodes and resource kinds are small integers assigned by the
 * caller; amounts are integers of thousandths held in doubles (exact below 2^53). State changes are a program of
 * operations in `ops` (see `opcodes.ts`); one call runs an allocation cycle. There are two implementations,
 * `typescript-engine.ts` and `native/core`, which must agree bit for bit. An engine keeps the ledger: what is free, held and
 * filtered on each agent (docs/internals/allocator/ledger.md).
 */

/** Integers per grant in `AllocationEngine.grants`. */
export const GRANT_STRIDE = 4;

export const GrantField = {
  CLIENT: 0,
  AGENT: 1,
  /** Numbers the values of a cycle from 0, in order of their first grants. Equal grants often have the same one. */
  VALUE: 2,
  /** The position of the value in `AllocationEngine.amounts`. */
  OFFSET: 3,
} as const;

/** Maximum number of resource kinds. */
export const MAX_KINDS = 1024;

/** Doubles in a new operation buffer: 512 KiB, a few thousand operations. */
export const OPS_CAPACITY = 65536;

/** Counters of an engine since its creation; the work counters show the cost of an algorithm. */
export interface EngineCounters {
  cycles: number;
  visits: number;
  clientChecks: number;
  grants: number;
  sorts: number;
}

/**
 * Gives the key of a role or a framework; the smallest key gets the next offer. Amounts are by resource name, in
 * thousandths. Both records have the same names: those that the cluster has, and that count for fair sharing.
 */
export type SortKey = (
  allocation: Readonly<Record<string, number>>,
  totals: Readonly<Record<string, number>>,
  weight: number,
) => number;

/** Keys that replace the dominant share; null: that sorter is built in. */
export interface SortKeys {
  readonly roles: SortKey | null;
  readonly frameworks: SortKey | null;
  /** The resource name of each kind. */
  readonly kindNames: () => readonly string[];
}

export interface EngineOptions {
  /** Resource kinds per vector. A caller that meets more kinds rebuilds the engine with more. */
  readonly kinds: number;
  readonly seed: number;
  readonly randomRoles: boolean;
  readonly randomFrameworks: boolean;
  /** The tree of roles (root 0) is ordered by H-DRF, not by naive DRF. */
  readonly hierarchicalRoles: boolean;
  /** False: re-sort everything at each visit and visit every agent at each cycle. For comparison only. */
  readonly incremental: boolean;
  /** Only the TypeScript engine takes them. */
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
  /** Grants of the last cycle in order of granting, `GRANT_STRIDE` integers each. */
  readonly grants: Int32Array;
  /**
   * The output of the last cycle or program; valid until the next write to `ops`. A cycle writes for each value of its
   * grants: the length of its packed lots, the lots, the number of requests in the client's stated demand, and the
   * tasks that are granted for each.
   */
  readonly amounts: Float64Array;
  /** Replaces `ops` by an empty buffer for `length` numbers. Only very long lists of ranges need it. */
  enlarge?(length: number): void;
  /**
   * Executes the operations in `ops[0, length)`. Throws a RangeError, having changed nothing, on a malformed program.
   */
  apply(length: number): void;
  /**
   * Runs one allocation cycle numbered `run` over all agents, or over those named since the last cycle.
   * It first applies a program of this `length`, which saves a small cycle one call of the addon. Returns the number of
   * grants; `grants` and `amounts` are valid until `ops` is written, or the next call. Throws a RangeError unless `run`
   * is a natural number.
   */
  cycle(run: number, allAgents: boolean, length?: number): number;
  /**
   * Writes the active leaves below `root` in sorted order into `out`; returns their number. Throws a RangeError if
   * there is no such node or `out` is too short.
   */
  sort(root: number, out: Int32Array): number;
  /** As `sort`, in the order of a weighted shuffle, which depends only on the weights and the salt (32 bits). */
  shuffle(root: number, salt: number, out: Int32Array): number;
  /** Copies a node's state into `out`: share, grants, then `kinds` allocated amounts. Throws a RangeError as `sort`. */
  readNode(node: number, out: Float64Array): void;
  /**
   * Writes two vectors into `out`: the quota consumption of the top-level role of `role`, and the free unreserved,
   * non-revocable resources of the cluster. Throws a RangeError if there is no such role or `out` is too short.
   * A master needs it, and so does `explainWaiting` under quota.
   */
  readQuota?(role: number, out: Float64Array): void;
  counters(): EngineCounters;
  /** Frees the engine; every later call throws. */
  close(): void;
}

/** Creates an engine. The allocator receives a factory and does not import a particular engine. */
export type EngineFactory = (options: EngineOptions) => AllocationEngine;
