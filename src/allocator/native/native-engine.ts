/**
 * The C++ engine behind the interface of all engines: owns the buffers, makes one call per operation batch and cycle,
 * and enlarges the buffers for grants if necessary.
 */
import {
  type AllocationEngine,
  type EngineCounters,
  type EngineOptions,
  GRANT_STRIDE,
  OPS_CAPACITY,
} from '../engine/engine.js';
import type { NativeAddon, NativeFunctions } from './load-addon.js';

export class NativeEngine implements AllocationEngine {
  readonly name = 'native';
  readonly kinds: number;
  ops = new Float64Array(OPS_CAPACITY);
  grants = new Int32Array(256 * GRANT_STRIDE);
  /** The buffer with the latest output: `ops` if the output fitted there, otherwise an array of its own. */
  amounts = this.ops;
  private readonly native: NativeFunctions;

  /** Throws a RangeError for invalid options. */
  constructor(addon: NativeAddon, options: EngineOptions) {
    const { kinds, seed, randomRoles, randomFrameworks, hierarchicalRoles, incremental } = options;
    const { createEngine } = addon;
    this.native = createEngine(kinds, seed, randomRoles, randomFrameworks, hierarchicalRoles, incremental);
    this.kinds = kinds;
  }

  enlarge(length: number): void {
    this.ops = new Float64Array(length);
  }

  apply(length: number): void {
    const outputLength = this.native.apply(this.ops, length);
    this.amounts = this.ops;
    if (outputLength > this.ops.length) this.fetchOutput();
  }

  cycle(run: number, allAgents: boolean, length = 0): number {
    const count = this.native.cycle(run, allAgents, this.grants, this.ops, length);
    this.amounts = this.ops;
    return count >= 0 ? count : this.fetchMore(-1 - count);
  }

  takeAmounts(length: number): Float64Array {
    return this.amounts === this.ops ? this.ops.slice(0, length) : this.amounts;
  }

  /** Enlarges the buffers for `count` grants and copies them. */
  private fetchMore(count: number): number {
    if (count * GRANT_STRIDE > this.grants.length) {
      this.grants = new Int32Array(Math.max(count * GRANT_STRIDE, this.grants.length * 2));
    }
    this.fetchOutput();
    return this.native.fetchGrants(this.grants);
  }

  private fetchOutput(): void {
    // The engine overwrites all of the array, so it need not be cleared first.
    const length = this.native.outputLength();
    this.amounts = new Float64Array(Buffer.allocUnsafeSlow(length * Float64Array.BYTES_PER_ELEMENT).buffer, 0, length);
    this.native.fetchOutput(this.amounts);
  }

  sort(root: number, out: Int32Array): number {
    return this.native.sort(root, out);
  }

  shuffle(root: number, salt: number, out: Int32Array): number {
    return this.native.shuffle(root, salt, out);
  }

  readNode(node: number, out: Float64Array): void {
    this.native.readNode(node, out);
  }

  readQuota(role: number, out: Float64Array): void {
    this.native.readQuota(role, out);
  }

  counters(): EngineCounters {
    return this.native.counters();
  }

  close(): void {
    this.native.close();
  }
}
