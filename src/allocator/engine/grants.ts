/** The grants of one cycle, as `AllocationEngine.grants` describes them. Twin of native/core/grants. */
import { GRANT_STRIDE, GrantField } from './engine.js';
import { grown } from './grown.js';
import type { Output } from './output.js';
import type { ValueStore } from './values.js';

/** The number of tasks in a grant, for each of the `count` requests that its client has stated. */
interface GrantedTasks {
  readonly tasks: Float64Array;
  readonly count: number;
}

export const NO_TASKS: GrantedTasks = { tasks: new Float64Array(0), count: 0 };

export class GrantList {
  records = new Int32Array(256 * GRANT_STRIDE);
  count = 0;
  /**
   * The granted values, indexed by `GrantField.VALUE`. The list holds a reference to each, because most of them are
   * returned before the next cycle.
   */
  readonly granted: number[] = [];
  /**
   * The number of grants in all earlier cycles. When a grant writes a value to the output, the value is marked with the
   * grant's number, counted over all cycles. So marks from earlier cycles need no clearing.
   */
  private earlier = 0;

  constructor(
    private readonly values: ValueStore,
    private readonly output: Output,
  ) {}

  clear(): void {
    this.earlier += this.count;
    this.count = 0;
    while (this.granted.length > 0) this.values.drop(this.granted.pop()!);
    this.output.clear();
  }

  add(client: number, agent: number, value: number, { tasks, count }: GrantedTasks): void {
    const { output, values } = this;
    const at = this.count * GRANT_STRIDE;
    if (at === this.records.length) this.records = grown(Int32Array, this.records, 2 * at);

    const { records } = this;
    records[at + GrantField.CLIENT] = client;
    records[at + GrantField.AGENT] = agent;

    const equalGrant = values.mark(value) - this.earlier;
    if (equalGrant >= 0 && count === 0) {
      records[at + GrantField.VALUE] = records[equalGrant * GRANT_STRIDE + GrantField.VALUE]!;
      records[at + GrantField.OFFSET] = records[equalGrant * GRANT_STRIDE + GrantField.OFFSET]!;
    } else {
      records[at + GrantField.VALUE] = this.granted.push(values.keep(value)) - 1;
      records[at + GrantField.OFFSET] = output.length;
      if (count === 0) values.setMark(value, this.earlier + this.count);

      output.pushValue(value);
      output.push(count);
      for (let r = 0; r < count; r++) output.push(tasks[r]!);
    }
    this.count++;
  }
}
