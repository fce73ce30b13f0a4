/**
 * Collects the operands of `Op.RELEASE`, which has too many for one operation: resources that clients give back, such
 * as declined offers and ended tasks. Twin of native/core/staged_returns.
 *
 * Staging does not change the ledger. `finish` releases all returns or none, and adds the filters of declined ones. The
 * result is the same as if they were released one after the other.
 */
import { grown } from './grown.js';
import { ReleaseVerdict } from './opcodes.js';
import { ReturnList } from './return-list.js';
import type { EngineTables } from './tables.js';
import { EMPTY } from './values.js';

type ReturnTables = Pick<EngineTables, 'ledger' | 'output' | 'refusals' | 'values'>;

export class StagedReturns {
  valueCount = 0;
  private staged = new Int32Array(16);
  private readonly returns = new ReturnList();
  private useCount = 0;
  /** The number of the first use that did not fit into its return; -1 if all fit. */
  private misfit = -1;

  constructor(private readonly tables: ReturnTables) {}

  get count(): number {
    return this.returns.count;
  }

  /**
   * Stages a value, and takes over the caller's reference to it. Returns and uses refer to the value by its position.
   */
  stageValue(value: number): void {
    if (this.valueCount === this.staged.length) this.staged = grown(Int32Array, this.staged, 2 * this.valueCount);
    this.staged[this.valueCount++] = value;
  }

  stageReturn(client: number, agent: number, position: number, isDeclined: number): void {
    this.returns.add(client, agent, this.tables.values.keep(this.staged[position]!), isDeclined);
  }

  /** Records that the client keeps a part of a staged return for a task. */
  stageUse(number: number, position: number): void {
    const { values } = this.tables;
    const unused = this.returns.unused[number]!;
    const used = this.staged[position]!;
    if (this.misfit < 0 && !values.contains(unused, used)) this.misfit = this.useCount;

    this.returns.unused[number] = values.minus(unused, used);
    values.drop(unused);
    this.useCount++;
  }

  /**
   * Releases the staged returns if all are valid. With `isCheck`, it only validates them. Writes the output of
   * `Op.RELEASE`.
   */
  finish(isCheck: boolean): void {
    const { ledger, output } = this.tables;
    const mayRelease = !isCheck && this.misfit < 0;
    const held = mayRelease ? ledger.release(this.returns) : ledger.countHeld(this.returns);

    output.clear();
    if (held < this.count) {
      output.pushPair(ReleaseVerdict.NOT_HELD, held);
    } else if (this.misfit >= 0) {
      output.pushPair(ReleaseVerdict.MISFIT, this.misfit);
    } else {
      output.pushPair(ReleaseVerdict.VALID, this.count);
      if (mayRelease) this.addFilters();
    }
    this.clear();
  }

  /** Adds a filter for the unused part of each declined return. Writes its refusal, or -1 for a return without one. */
  private addFilters(): void {
    const { output, refusals } = this.tables;
    const { count, client, agent, unused, isDeclined } = this.returns;
    for (let at = 0; at < count; at++) {
      const isFiltered = isDeclined[at] === 1 && unused[at] !== EMPTY;
      output.push(isFiltered ? refusals.addFilter(client[at]!, agent[at]!, unused[at]!) : -1);
    }
  }

  private clear(): void {
    const { values } = this.tables;
    const { returns } = this;
    while (returns.count > 0) values.drop(returns.unused[--returns.count]!);
    while (this.valueCount > 0) values.drop(this.staged[--this.valueCount]!);
    this.useCount = 0;
    this.misfit = -1;
  }
}
