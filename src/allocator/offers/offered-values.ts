/** The resources of offers. Those of a large run stay packed until a caller asks for them. */
import type { Resources } from '../../resources/resources.js';
import { SHARED_VALUES } from '../agents/shared-values.js';
import { GRANT_STRIDE, GrantField } from '../engine/engine.js';
import type { EngineLedger } from '../program/ledger.js';
import { type ValueCodec, valueEnd } from '../program/value-codec.js';

/** Up to this many values are unpacked immediately, which is faster than copying their packed form. */
const FEW_VALUES = 8;

/** The cycle that has made some values. */
interface ValuesCycle {
  /** An immutable copy of the packed values; null if they were unpacked immediately. */
  readonly numbers: Float64Array | null;
  readonly codec: ValueCodec;
  /** The number of the cycle. Until the next cycle, the engine still has the same values. */
  readonly run: number;
  readonly valueCount: number;
}

/** The resources of one offer, or of several equal ones. */
export class OfferedValue {
  private constructor(
    private unpacked: Resources | null,
    /** Null for a value that the engine has not made. */
    readonly cycle: ValuesCycle | null,
    readonly offset: number,
    /** The value's number in its cycle (`GrantField.VALUE`). */
    readonly number: number,
  ) {}

  static of(resources: Resources): OfferedValue {
    return new OfferedValue(resources, null, 0, 0);
  }

  /** The values of the engine's last cycle, which made `count` grants, by `GrantField.VALUE`. */
  static ofCycle({ codec, program }: EngineLedger, run: number, count: number): OfferedValue[] {
    const { grants, amounts } = program.engine;
    const offsets = offsetsOf(grants, count);
    const isFew = offsets.length <= FEW_VALUES;
    const numbers = isFew ? null : amounts.slice(0, valueEnd(amounts, offsets.at(-1)!));
    const cycle = { numbers, codec, run, valueCount: offsets.length };
    return offsets.map(
      (offset, number) => new OfferedValue(isFew ? codec.unpack(amounts, offset) : null, cycle, offset, number),
    );
  }

  get resources(): Resources {
    return (this.unpacked ??= this.unpack());
  }

  private unpack(): Resources {
    const { codec, numbers, valueCount } = this.cycle!;
    return valueCount > SHARED_VALUES
      ? codec.unpackOneOfMany(numbers!, this.offset)
      : codec.unpack(numbers!, this.offset);
  }

  /** Whether the argument is the same object that the getter `resources` has returned. */
  is(resources: Resources): boolean {
    return this.unpacked === resources;
  }

  contains(resources: Resources): boolean {
    const { cycle, unpacked } = this;
    return unpacked?.contains(resources) ?? cycle!.codec.contains(cycle!.numbers!, this.offset, resources);
  }
}

function offsetsOf(grants: Int32Array, count: number): number[] {
  const offsets: number[] = [];
  for (let at = 0; at < count * GRANT_STRIDE; at += GRANT_STRIDE) {
    if (grants[at + GrantField.VALUE] === offsets.length) offsets.push(grants[at + GrantField.OFFSET]!);
  }
  return offsets;
}
