/** The resources of offers. Those of a large run stay packed until a caller asks for them. */
import type { Resources } from '../../resources/resources.js';
import { GRANT_STRIDE, GrantField } from '../engine/engine.js';
import type { EngineLedger } from '../program/ledger.js';
import { type ValueCodec, valueEnd } from '../program/value-codec.js';

/** Up to this many values are unpacked immediately, which is faster than copying their packed form. */
const FEW_VALUES = 8;

/** An immutable copy of the packed values of one cycle. */
interface PackedValues {
  readonly numbers: Float64Array;
  readonly codec: ValueCodec;
  /** The number of the cycle. Until the next cycle, the engine still has the same values. */
  readonly run: number;
}

/** The resources of one offer, or of several equal ones. */
export class OfferedValue {
  /** The last batch of returns that staged this value, and the value's position in that batch. */
  stagedIn = 0;
  stagedAt = 0;

  private constructor(
    private unpacked: Resources | null,
    readonly packed: PackedValues | null,
    readonly offset: number,
    /** The value's number in its cycle (`GrantField.VALUE`). It is only meaningful for a packed value. */
    readonly number: number,
  ) {}

  static of(resources: Resources): OfferedValue {
    return new OfferedValue(resources, null, 0, 0);
  }

  /** The values of the engine's last cycle, which made `count` grants, by `GrantField.VALUE`. */
  static ofCycle({ codec, program }: EngineLedger, run: number, count: number): OfferedValue[] {
    const { grants, amounts } = program.engine;
    const offsets = offsetsOf(grants, count);
    if (offsets.length <= FEW_VALUES) return offsets.map((offset) => OfferedValue.of(codec.unpack(amounts, offset)));

    const packed = { numbers: amounts.slice(0, valueEnd(amounts, offsets.at(-1)!)), codec, run };
    return offsets.map((offset, number) => new OfferedValue(null, packed, offset, number));
  }

  get resources(): Resources {
    return (this.unpacked ??= this.packed!.codec.unpack(this.packed!.numbers, this.offset));
  }

  /** Whether the argument is the same object that the getter `resources` has returned. */
  is(resources: Resources): boolean {
    return this.unpacked === resources;
  }

  contains(resources: Resources): boolean {
    const { packed, unpacked } = this;
    return unpacked?.contains(resources) ?? packed!.codec.contains(packed!.numbers, this.offset, resources);
  }
}

function offsetsOf(grants: Int32Array, count: number): number[] {
  const offsets: number[] = [];
  for (let at = 0; at < count * GRANT_STRIDE; at += GRANT_STRIDE) {
    if (grants[at + GrantField.VALUE] === offsets.length) offsets.push(grants[at + GrantField.OFFSET]!);
  }
  return offsets;
}
