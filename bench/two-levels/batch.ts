/**
 * The values of a batch between front and core. Values that recur, such as agent ids and commands, are sent once and
 * then by their number. Batches are trusted: nothing is validated.
 */

/** In place of the number of a recurring value: its JSON text follows. */
const IS_NEW = 0x8000_0000;

const CAPACITY = 2 ** 24;

export class BatchWriter {
  private readonly out = Buffer.allocUnsafeSlow(CAPACITY);
  private readonly view = new DataView(this.out.buffer);
  private at = 0;
  private readonly numbers = new Map<unknown, number>();
  private readonly numbersByText = new Map<string, number>();

  /** `keepsObjects`: equal values are mostly the same object, as in the core. A front decodes new ones. */
  constructor(private readonly keepsObjects: boolean) {}

  /** The batch, valid until the next value is written. */
  end(): Uint8Array {
    const batch = this.out.subarray(0, this.at);
    this.at = 0;
    return batch;
  }

  integer(value: number): void {
    this.view.setUint32(this.at, value, true);
    this.at += 4;
  }

  double(value: number): void {
    this.view.setFloat64(this.at, value, true);
    this.at += 8;
  }

  /** An id of up to 255 ASCII characters. */
  id(value: string): void {
    const { out } = this;
    let { at } = this;
    out[at++] = value.length;
    for (let i = 0; i < value.length; i++) out[at++] = value.charCodeAt(i);
    this.at = at;
  }

  bytes(value: Uint8Array): void {
    this.integer(value.length);
    this.out.set(value, this.at);
    this.at += value.length;
  }

  recurring(value: unknown): void {
    const known = this.numbers.get(value);
    if (known !== undefined) return this.integer(known);
    const text = JSON.stringify([value]);
    const number = this.numbersByText.get(text) ?? this.numbersByText.size;
    if (this.keepsObjects || typeof value !== 'object') this.numbers.set(value, number);
    if (number < this.numbersByText.size) return this.integer(number);
    this.numbersByText.set(text, number);
    this.integer(IS_NEW);
    this.bytes(Buffer.from(text));
  }
}

const CODES = Array.from({ length: 256 }, (_, length) => new Array<number>(length).fill(0));

export class BatchReader {
  private batch: Buffer = Buffer.alloc(0);
  private view: DataView = new DataView(this.batch.buffer);
  private at = 0;
  private readonly values: unknown[] = [];

  begin(batch: Buffer): void {
    this.batch = batch;
    this.view = new DataView(batch.buffer, batch.byteOffset, batch.length);
    this.at = 0;
  }

  get isDone(): boolean {
    return this.at === this.batch.length;
  }

  integer(): number {
    return this.view.getUint32((this.at += 4) - 4, true);
  }

  double(): number {
    return this.view.getFloat64((this.at += 8) - 8, true);
  }

  id<T extends string>(): T {
    const { batch, at } = this;
    const codes = CODES[batch[at]!]!;
    for (let i = 0; i < codes.length; i++) codes[i] = batch[at + 1 + i]!;
    this.at = at + 1 + codes.length;
    return String.fromCharCode(...codes) as T;
  }

  bytes(): Uint8Array {
    const copy = new Uint8Array(this.integer());
    const { batch, at } = this;
    for (let i = 0; i < copy.length; i++) copy[i] = batch[at + i]!;
    this.at = at + copy.length;
    return copy;
  }

  recurring<T>(): T {
    const number = this.integer();
    if (number !== IS_NEW) return this.values[number] as T;
    const [value] = JSON.parse(Buffer.from(this.bytes()).toString()) as [T | null];
    this.values.push(value ?? undefined);
    return (value ?? undefined) as T;
  }
}
