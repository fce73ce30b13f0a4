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
  /** The references that `finish` drops. */
  private owned = new Int32Array(16);
  private ownedCount = 0;
  private readonly returns = new ReturnList();
  /** Each use has two integers: the number of its return, and its value. */
  private uses = new Int32Array(16);
  private useCount = 0;

  constructor(private readonly tables: ReturnTables) {}

  get count(): number {
    return this.returns.count;
  }

  /**
   * Stages a value, and takes over the caller's reference to it. Returns and uses refer to the value by its position.
   */
  stageValue(value: number): void {
    this.stageGranted(value);
    this.own(value);
  }

  /** Stages a value of the last cycle. It is only borrowed, because counting a reference would miss the cache. */
  stageGranted(value: number): void {
    if (this.valueCount === this.staged.length) this.staged = grown(Int32Array, this.staged, 2 * this.valueCount);
    this.staged[this.valueCount++] = value;
  }

  /** Keeps the borrowed values alive. Call it before each cycle. */
  keepAll(): void {
    for (let at = 0; at < this.valueCount; at++) this.own(this.tables.values.keep(this.staged[at]!));
  }

  private own(value: number): void {
    if (this.ownedCount === this.owned.length) this.owned = grown(Int32Array, this.owned, 2 * this.ownedCount);
    this.owned[this.ownedCount++] = value;
  }

  stageReturn(client: number, agent: number, position: number, isDeclined: number): void {
    this.returns.add(client, agent, this.staged[position]!, isDeclined);
  }

  /** Records that the client keeps a part of a staged return for a task. */
  stageUse(number: number, position: number): void {
    const at = 2 * this.useCount++;
    if (at === this.uses.length) this.uses = grown(Int32Array, this.uses, 2 * at);
    this.uses[at] = number;
    this.uses[at + 1] = this.staged[position]!;
  }

  /**
   * Releases the staged returns if all are valid. With `isCheck`, it only validates them. Writes the output of
   * `Op.RELEASE`.
   */
  finish(isCheck: boolean): void {
    const { ledger, output } = this.tables;
    output.clear();
    output.pushPair(ReleaseVerdict.VALID, this.count);

    const misfit = this.subtractUses();
    const mayRelease = !isCheck && misfit < 0;
    const held = mayRelease ? ledger.release(this.returns, this.addFilter) : ledger.countHeld(this.returns);

    if (held < this.count || misfit >= 0) output.clear();
    if (held < this.count) output.pushPair(ReleaseVerdict.NOT_HELD, held);
    else if (misfit >= 0) output.pushPair(ReleaseVerdict.MISFIT, misfit);
    this.clear();
  }

  /** Subtracts the uses from their returns. The result is the number of the first use that does not fit, or -1. */
  private subtractUses(): number {
    const { values } = this.tables;
    const { unused, rest } = this.returns;
    for (let use = 0; use < this.useCount; use++) {
      const number = this.uses[2 * use]!;
      const used = this.uses[2 * use + 1]!;
      if (!values.contains(unused[number]!, used)) return use;

      const before = rest[number]!;
      unused[number] = rest[number] = values.minus(unused[number]!, used);
      values.drop(before);
    }
    return -1;
  }

  /** Adds a filter for the unused part of a freed return, if that is declined. Writes its refusal, or -1. */
  private readonly addFilter = (at: number): void => {
    const { output, refusals, values } = this.tables;
    const { client, agent, unused, rest, isDeclined } = this.returns;
    const isFiltered = isDeclined[at] === 1 && unused[at] !== EMPTY;
    output.push(isFiltered ? refusals.addFilter(client[at]!, agent[at]!, unused[at]!) : -1);
    values.drop(rest[at]!);
    rest[at] = EMPTY;
  };

  private clear(): void {
    const { values } = this.tables;
    const { returns } = this;
    while (returns.count > 0) values.drop(returns.rest[--returns.count]!);
    while (this.ownedCount > 0) values.drop(this.owned[--this.ownedCount]!);
    this.valueCount = 0;
    this.useCount = 0;
  }
}
