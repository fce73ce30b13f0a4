/** The resources of offers, by number. Those of a large run stay packed until a caller asks for them. */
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
  /** The position of each value in `numbers`. */
  readonly offsets: readonly number[];
  readonly codec: ValueCodec;
  /** The number of the cycle. Until the next cycle, the engine still has the same values. */
  readonly run: number;
}

/** Equal offers of a cycle have one value. No object exists for a value until it is unpacked. */
export class OfferedValues {
  private constructor(
    private readonly unpacked: (Resources | undefined)[],
    /** Null for a value that the engine has not made. */
    readonly cycle: ValuesCycle | null,
  ) {}

  /** One value, with the number 0. */
  static of(resources: Resources): OfferedValues {
    return new OfferedValues([resources], null);
  }

  /** The values of the engine's last cycle, which made `count` grants, by `GrantField.VALUE`. */
  static ofCycle({ codec, program }: EngineLedger, run: number, count: number): OfferedValues {
    const { grants, amounts } = program.engine;
    const offsets = offsetsOf(grants, count);
    if (offsets.length <= FEW_VALUES) {
      const unpacked = offsets.map((offset) => codec.unpack(amounts, offset));
      return new OfferedValues(unpacked, { numbers: null, offsets, codec, run });
    }

    const end = valueEnd(amounts, offsets.at(-1)!);
    const numbers = program.engine.takeAmounts?.(end) ?? amounts.slice(0, end);
    return new OfferedValues(new Array<Resources | undefined>(offsets.length), { numbers, offsets, codec, run });
  }

  resources(number: number): Resources {
    return (this.unpacked[number] ??= this.unpack(number));
  }

  /** Whether the argument is the object that `resources` has returned. `===` would miss the CPU cache. */
  is(number: number, resources: unknown): boolean {
    return resources !== undefined && Object.is(this.unpacked[number], resources);
  }

  contains(number: number, resources: Resources): boolean {
    const { cycle } = this;
    return (
      this.unpacked[number]?.contains(resources) ??
      cycle!.codec.contains(cycle!.numbers!, cycle!.offsets[number]!, resources)
    );
  }

  private unpack(number: number): Resources {
    const { codec, numbers, offsets } = this.cycle!;
    const offset = offsets[number]!;
    return offsets.length > SHARED_VALUES ? codec.unpackOneOfMany(numbers!, offset) : codec.unpack(numbers!, offset);
  }
}

function offsetsOf(grants: Int32Array, count: number): number[] {
  const offsets: number[] = [];
  for (let at = 0; at < count * GRANT_STRIDE; at += GRANT_STRIDE) {
    if (grants[at + GrantField.VALUE] === offsets.length) offsets.push(grants[at + GrantField.OFFSET]!);
  }
  return offsets;
}
