/** The output buffer: the numbers that a cycle or an operation returns to the caller. Twin of native/core/output. */
import { grown } from './grown.js';
import type { ValueStore } from './values.js';

export class Output {
  numbers = new Float64Array(1024);
  length = 0;

  constructor(private readonly values: ValueStore) {}

  clear(): void {
    this.length = 0;
  }

  push(number: number): void {
    this.reserve(1);
    this.numbers[this.length++] = number;
  }

  pushPair(first: number, second: number): void {
    this.push(first);
    this.push(second);
  }

  /** Writes the length of a value's lots, then the lots. */
  pushValue(value: number): void {
    const { values } = this;
    this.push(values.length(value));
    this.reserve(values.length(value));

    const { cells } = values;
    const { numbers } = this;
    let to = this.length;
    for (let at = values.begin(value), end = values.end(value); at < end; at++) numbers[to++] = cells[at]!;
    this.length = to;
  }

  private reserve(more: number): void {
    const needed = this.length + more;
    if (needed > this.numbers.length) this.numbers = grown(Float64Array, this.numbers, 2 * needed);
  }
}
