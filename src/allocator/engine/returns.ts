/**
 * Returns: resources that clients give back, such as declined offers and ended tasks. Twin of native/core/returns.
 *
 * The caller first stages any number of returns, which does not change the ledger. `finish` then releases all of them
 * or none. The result is the same as if they were released one after the other.
 */
import { grown } from './grown.js';
import { ReleaseVerdict } from './opcodes.js';
import type { EngineTables } from './tables.js';
import { EMPTY } from './values.js';

/** Each staged return has this many integers in `fields`. */
const FIELDS = 6;
const CLIENT = 0;
const AGENT = 1;
/** The staged value that the client returns. The client must hold all of it. */
const OFFERED = 2;
/**
 * The part of the value that the client does not keep for tasks. Only this part is released. The return holds a
 * reference to it.
 */
const UNUSED = 3;
/** 1 if the client declines the unused part. */
const IS_DECLINED = 4;
/** The client's holding before this return was subtracted. It is set only during `finish`. */
const HELD_BEFORE = 5;

type ReturnTables = Pick<EngineTables, 'holdings' | 'ledger' | 'output' | 'refusals' | 'values'>;

export class Returns {
  valueCount = 0;
  count = 0;
  private staged = new Int32Array(16);
  private fields = new Int32Array(16 * FIELDS);
  private useCount = 0;
  /** The number of the first use that did not fit into its return; -1 if all fit. */
  private misfit = -1;

  constructor(private readonly tables: ReturnTables) {}

  /**
   * Stages a value, and takes over the caller's reference to it. Returns and uses refer to the value by its position.
   */
  stageValue(value: number): void {
    if (this.valueCount === this.staged.length) this.staged = grown(Int32Array, this.staged, 2 * this.valueCount);
    this.staged[this.valueCount++] = value;
  }

  stageReturn(client: number, agent: number, position: number, isDeclined: number): void {
    const at = this.count++ * FIELDS;
    if (at === this.fields.length) this.fields = grown(Int32Array, this.fields, 2 * at);

    const { fields } = this;
    fields[at + CLIENT] = client;
    fields[at + AGENT] = agent;
    fields[at + OFFERED] = this.staged[position]!;
    fields[at + UNUSED] = this.tables.values.keep(this.staged[position]!);
    fields[at + IS_DECLINED] = isDeclined;
  }

  /** Records that the client keeps a part of a staged return for a task. */
  stageUse(number: number, position: number): void {
    const { values } = this.tables;
    const unused = this.fields[number * FIELDS + UNUSED]!;
    const used = this.staged[position]!;
    if (this.misfit < 0 && !values.contains(unused, used)) this.misfit = this.useCount;

    this.fields[number * FIELDS + UNUSED] = values.minus(unused, used);
    values.drop(unused);
    this.useCount++;
  }

  /**
   * Releases the staged returns if all are valid. With `isCheck`, it only validates them. Writes the output of
   * `Op.RELEASE`.
   */
  finish(isCheck: boolean): void {
    const { output } = this.tables;
    let valid = 0;
    while (valid < this.count && this.subtract(valid * FIELDS)) valid++;

    output.clear();
    if (valid < this.count) output.pushPair(ReleaseVerdict.NOT_HELD, valid);
    else if (this.misfit >= 0) output.pushPair(ReleaseVerdict.MISFIT, this.misfit);
    else output.pushPair(ReleaseVerdict.VALID, this.count);

    if (isCheck || valid < this.count || this.misfit >= 0) {
      while (valid > 0) this.restore(--valid * FIELDS);
    } else {
      for (let number = 0; number < this.count; number++) output.push(this.release(number * FIELDS));
      this.tables.ledger.finishReleases();
    }
    this.clear();
  }

  /**
   * Subtracts a return from the client's holding, and saves the old holding for `restore`. Returns false if the client
   * does not hold the returned resources.
   */
  private subtract(at: number): boolean {
    const { holdings, values } = this.tables;
    const { fields } = this;
    const agent = fields[at + AGENT]!;
    const place = holdings.find(agent, fields[at + CLIENT]!);
    if (place < 0) return false;

    const held = holdings.value(agent, place);
    const unused = fields[at + UNUSED]!;
    if (values.isSame(held, unused) && unused === fields[at + OFFERED]) {
      // Release the holding's own value instead of the equal staged one, because other agents and filters may share it.
      fields[at + UNUSED] = values.keep(held);
      values.drop(unused);
    } else if (!values.contains(held, fields[at + OFFERED]!)) {
      return false;
    }

    fields[at + HELD_BEFORE] = held;
    holdings.setValue(agent, place, values.minus(held, fields[at + UNUSED]!));
    return true;
  }

  /** Undoes `subtract`. */
  private restore(at: number): void {
    const { holdings, values } = this.tables;
    const agent = this.fields[at + AGENT]!;
    const place = holdings.find(agent, this.fields[at + CLIENT]!);
    values.drop(holdings.value(agent, place));
    holdings.setValue(agent, place, this.fields[at + HELD_BEFORE]!);
  }

  /**
   * Frees the resources of a return that `subtract` has processed. If the client declined them, it adds a filter and
   * returns the filter's refusal; otherwise it returns -1.
   */
  private release(at: number): number {
    const { ledger, refusals, values } = this.tables;
    const client = this.fields[at + CLIENT]!;
    const agent = this.fields[at + AGENT]!;
    const unused = this.fields[at + UNUSED]!;
    values.drop(this.fields[at + HELD_BEFORE]!);
    if (unused === EMPTY) return -1;

    ledger.release(client, agent, unused);
    return this.fields[at + IS_DECLINED] === 1 ? refusals.addFilter(client, agent, unused) : -1;
  }

  private clear(): void {
    const { values } = this.tables;
    while (this.count > 0) values.drop(this.fields[--this.count * FIELDS + UNUSED]!);
    while (this.valueCount > 0) values.drop(this.staged[--this.valueCount]!);
    this.useCount = 0;
    this.misfit = -1;
  }
}
