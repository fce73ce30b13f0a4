/**
 * DRF with past use as specified in docs/internals/allocator.md. Usages are kept by role, also of roles that are no
 * clients any more.
 */
import { decayOver, stepsAt } from '../../src/base/half-life.js';
import { OracleDrfSorter, type SorterNode, type SorterOptions } from './sorter.js';

export interface Usage {
  readonly role: string;
  readonly usage: number;
  readonly ownUsage: number;
}

/** Roles that are no clients are forgotten below this usage. */
const LEAST = 1 / 16384;

export class OracleUsageSorter extends OracleDrfSorter {
  private steps = 0;
  private usages: Usage[] = [];

  constructor(
    options: SorterOptions,
    private readonly halfLifeMs: number,
  ) {
    super(options);
  }

  /** The clock has reached `nowMs`. */
  advance(nowMs: number): void {
    const passed = stepsAt(nowMs, this.halfLifeMs) - this.steps;
    if (passed === 0) return;
    this.steps += passed;
    const old = decayOver(passed);
    const nodes = this.nodes(this.root);
    const paths = nodes.filter((node) => !isVirtual(node)).map((node) => node.path);
    const roles = new Set([...this.usages.map(({ role }) => role), ...paths]);
    const next = [...roles].map((role) => {
      const before = this.usageOf(role);
      const node = nodes.find(({ path }) => path === role);
      const leaf = nodes.find(({ kind, client }) => kind !== 'inner' && client === role);
      const share = node === undefined ? 0 : this.dominantShareOf(node);
      const ownShare = leaf === undefined ? 0 : this.dominantShareOf(leaf);
      return {
        role,
        usage: before.usage * old + share * (1 - old),
        ownUsage: before.ownUsage * old + ownShare * (1 - old),
      };
    });
    this.usages = next.filter(({ role, usage }) => usage > 0 && (usage >= LEAST || paths.includes(role)));
    if (next.length > this.usages.length) this.note('past use forgotten');
  }

  recover(nowMs: number, atMs: number, usages: readonly Usage[]): void {
    const old = decayOver(Math.max(0, stepsAt(nowMs, this.halfLifeMs) - stepsAt(atMs, this.halfLifeMs)));
    this.usages = usages
      .map(({ role, usage, ownUsage }) => ({ role, usage: usage * old, ownUsage: ownUsage * old }))
      .filter(({ usage }) => usage > 0);
  }

  usageOf(role: string): Usage {
    return this.usages.find((usage) => usage.role === role) ?? { role, usage: 0, ownUsage: 0 };
  }

  override shareOf(node: SorterNode): number {
    const past = isVirtual(node) ? this.usageOf(node.client).ownUsage : this.usageOf(node.path).usage;
    if (past > 0) this.note('past use counts');
    return (this.dominantShareOf(node) + past) / this.weightOf(node);
  }
}

function isVirtual(node: SorterNode): boolean {
  return node.path !== node.client;
}
