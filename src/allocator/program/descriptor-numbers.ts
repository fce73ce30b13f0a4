/**
 * Assigns the engine's numbers to resource descriptors (engine/descriptors.ts). Each size of an indivisible resource
 * gets its own number. So does each variant of a resource's details: arithmetic ignores them, but offers must keep
 * them.
 */
import type { Descriptor } from '../../resources/descriptor.js';
import type { Lot } from '../../resources/lot.js';
import { LotFlag } from '../engine/opcodes.js';
import type { EngineProgram } from './program.js';

/** Looks up the engine's numbers for the resource name and the role in a descriptor. */
interface NameNumbers {
  kindIfKnown(name: string): number | undefined;
  role(name: string): number;
}

export interface NumberedDescriptor {
  readonly number: number;
  /** The number of the first variant of this resource. All variants of a resource have the same identity. */
  readonly identity: number;
  readonly descriptor: Descriptor;
  /** The size of an indivisible resource; 0 for others. */
  readonly sizeMilli: number;
}

/** This many UTF-16 code units of a key fit into one double without rounding. */
const UNITS_PER_NUMBER = 3;
const UNIT_VALUES = 2 ** 16 + 1;

export class DescriptorNumbers {
  readonly list: NumberedDescriptor[] = [];
  /** The last entry for each position. Values mostly have the same descriptors, and this is faster than a map. */
  private readonly byPosition: (NumberedDescriptor | null)[] = [];
  private readonly byObject = new WeakMap<Descriptor, NumberedDescriptor>();
  private readonly byDetails = new Map<string, NumberedDescriptor>();
  private readonly identities = new Map<string, number>();

  constructor(
    private readonly program: EngineProgram,
    private readonly names: NameNumbers,
  ) {}

  /**
   * The entry of the lot at a position of its value; null if the lot's name has no number. A new entry is sent to the
   * engine.
   */
  of(lot: Lot, position: number): NumberedDescriptor | null {
    const { descriptor } = lot;
    const sizeMilli = descriptor.divisible ? 0 : lot.amountMilli;
    const last = this.byPosition[position];
    if (last?.descriptor === descriptor && last.sizeMilli === sizeMilli) return last;
    return (this.byPosition[position] = this.find(descriptor, sizeMilli));
  }

  private find(descriptor: Descriptor, sizeMilli: number): NumberedDescriptor | null {
    const known = this.byObject.get(descriptor);
    if (known?.sizeMilli === sizeMilli) return known;

    const details = JSON.stringify([descriptor.key, sizeMilli, descriptor.reservations, descriptor.disk]);
    const entry = this.byDetails.get(details) ?? this.define(descriptor, sizeMilli);
    if (entry === null) return null;

    this.byDetails.set(details, entry);
    this.byObject.set(descriptor, entry);
    return entry;
  }

  private define(descriptor: Descriptor, sizeMilli: number): NumberedDescriptor | null {
    const kind = this.names.kindIfKnown(descriptor.name);
    if (kind === undefined) return null;

    const number = this.list.length;
    const resource = `${descriptor.key}#${sizeMilli}`;
    const identity = this.identities.get(resource) ?? number;
    if (identity === number) {
      const role = descriptor.reservedRole === null ? -1 : this.names.role(descriptor.reservedRole);
      const key = [...sortKeyOf(descriptor.key), 0, sizeMilli];
      this.program.defineDescriptor(number, { kind, flags: flagsOf(descriptor), role, unit: sizeMilli || 1, key });
      this.identities.set(resource, number);
    } else {
      this.program.defineVariant(number, identity);
    }

    const entry = { number, identity, descriptor, sizeMilli };
    this.list.push(entry);
    return entry;
  }
}

function flagsOf(descriptor: Descriptor): number {
  let flags = 0;
  if (descriptor.reservedRole !== null) flags |= LotFlag.RESERVED;
  if (descriptor.revocable) flags |= LotFlag.REVOCABLE;
  if (descriptor.shared) flags |= LotFlag.SHARED;
  if (descriptor.refined) flags |= LotFlag.REFINED;
  if (!descriptor.divisible) flags |= LotFlag.INDIVISIBLE;
  if (descriptor.type !== 'SCALAR') flags |= LotFlag.NON_SCALAR;
  if (descriptor.disk !== null || descriptor.providerId !== null) flags |= LotFlag.SPECIAL;
  return flags;
}

/** Encodes text as positive numbers that sort like the text, so that an engine orders lots as `Resources` does. */
function sortKeyOf(text: string): number[] {
  const key: number[] = [];
  for (let start = 0; start < text.length; start += UNITS_PER_NUMBER) {
    let number = 0;
    for (let at = start; at < start + UNITS_PER_NUMBER; at++) {
      number = number * UNIT_VALUES + (at < text.length ? text.charCodeAt(at) + 1 : 0);
    }
    key.push(number);
  }
  return key;
}
