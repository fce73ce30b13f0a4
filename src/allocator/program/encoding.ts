/**
 * Encodes names as integers for the engines: resource kinds, lot identities, set items, roles; and Resources as the
 * vector and lots that engines work on.
 *
 * Numbers are never reused; when too many are unused, the allocator renumbers by rebuilding its engine.
 */
import { MeteError } from '../../base/errors.js';
import { nameSalt } from '../../base/mix32.js';
import type { Limits } from '../../resources/limits.js';
import type { Lot } from '../../resources/lot.js';
import type { Quantities } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { amountOf } from '../../resources/task-resources.js';
import { ResultCache } from '../agents/cached-arithmetic.js';
import { LotFlag } from '../engine/opcodes.js';
import type { EngineProgram, ProgramLot, Vector } from './program.js';

/** Maximum kinds of resources (names) in a cluster. */
export const MAX_KINDS = 256;

/** An accumulator with an amount for each kind. */
type MutableVector = Float64Array | number[];

/** Numbers given to names in order of first use. */
class Numbering {
  private readonly numbers = new Map<string, number>();

  get size(): number {
    return this.numbers.size;
  }

  of(name: string): number {
    const known = this.numbers.get(name);
    if (known !== undefined) return known;
    const number = this.numbers.size;
    this.numbers.set(name, number);
    return number;
  }

  get(name: string): number | undefined {
    return this.numbers.get(name);
  }

  names(): string[] {
    return [...this.numbers.keys()];
  }
}

/**
 * An agent's available resources as an engine sees them: plain scalars, and the other lots in their order (see
 * `thingsIn`).
 */
export interface EncodedResources {
  readonly by: Encoding;
  readonly resources: Resources;
  readonly plain: Vector;
  readonly programLots: readonly ProgramLot[];
  /** All non-shared scalars, and the part of them under quota. */
  readonly all: Vector;
  readonly governed: Vector;
  /** The shared lots, which stay available after an allocation. */
  readonly sharedPart: Resources;
}

/** What a holding counts in sorters and quota. */
export type Sums = Pick<EncodedResources, 'all' | 'governed' | 'sharedPart'>;

/** Contents with more numbers than this are also cached by identity, since comparing them is slow. */
const LONG = 64;

/** Numbers for the contents of ranges and sets; equal contents get one number. */
class ValueNumbering {
  private readonly byContent = new Map<number, { content: readonly number[]; value: number }[]>();
  private readonly byIdentity = new WeakMap<readonly number[], number>();
  size = 0;

  constructor(private readonly program: EngineProgram) {}

  of(content: readonly number[]): number {
    const isLong = content.length > LONG;
    const known = isLong ? this.byIdentity.get(content) : undefined;
    if (known !== undefined) return known;
    const hash = hashOf(content);
    let bucket = this.byContent.get(hash);
    if (bucket === undefined) this.byContent.set(hash, (bucket = []));
    let entry = bucket.find((candidate) => equalContents(candidate.content, content));
    if (entry === undefined) {
      entry = { content, value: this.size++ };
      bucket.push(entry);
      this.program.defineValue(entry.value, content);
    }
    if (isLong) this.byIdentity.set(content, entry.value);
    return entry.value;
  }
}

function hashOf(content: readonly number[]): number {
  let hash = content.length;
  for (let i = 0; i < content.length; i++) hash = Math.imul(hash ^ content[i]!, 0x01000193);
  return hash;
}

function equalContents(a: readonly number[], b: readonly number[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

export class Encoding {
  private readonly kindNumbers = new Numbering();
  private readonly descriptors = new Numbering();
  private readonly items = new Numbering();
  private readonly roles = new Numbering();

  private readonly values: ValueNumbering;
  private readonly encoded = new ResultCache((resources) => this.encodeAnew(resources));
  private readonly summed = new ResultCache((resources) => this.sumsAnew(resources));
  /** Zero amounts of all kinds. */
  private readonly none: number[] = [];
  /** The last value whose names were looked up and have numbers. */
  private lastKnown = Resources.EMPTY;

  constructor(private readonly program: EngineProgram) {
    this.values = new ValueNumbering(program);
    for (let k = 0; k < program.engine.kinds; k++) this.none.push(0);
  }

  get kinds(): number {
    return this.program.engine.kinds;
  }

  /** The number of used numbers, to decide whether to renumber. */
  get size(): number {
    return this.descriptors.size + this.items.size + this.roles.size + this.values.size;
  }

  kindNames(): string[] {
    return this.kindNumbers.names();
  }

  /** Whether all these names have numbers, or fit. */
  hasRoomFor(names: ReadonlySet<string>): boolean {
    let fresh = 0;
    for (const name of names) if (this.kindNumbers.get(name) === undefined) fresh++;
    return this.kindNumbers.size + fresh <= this.kinds;
  }

  kind(name: string): number {
    const kind = this.kindNumbers.of(name);
    if (kind >= this.kinds) {
      throw new MeteError('INTERNAL', {
        field: 'resource kinds',
        value: name,
        reason: `this engine supports at most ${this.kinds} kinds of resources`,
        hint: 'report this bug',
      });
    }
    return kind;
  }

  /** The number of kinds with a number. */
  get kindCount(): number {
    return this.kindNumbers.size;
  }

  /** Whether all names in `resources` have numbers. */
  knowsKindsOf(resources: Resources): boolean {
    if (resources === this.lastKnown || this.summed.has(resources)) return true;
    if (!resources.lots.every((lot) => this.kindNumbers.get(lot.descriptor.name) !== undefined)) return false;
    this.lastKnown = resources;
    return true;
  }

  kindIfKnown(name: string): number | undefined {
    return this.kindNumbers.get(name);
  }

  /** The engine's number of a role; ancestors are numbered before it. */
  role(name: string): number {
    const known = this.roles.get(name);
    if (known !== undefined) return known;
    const slash = name.lastIndexOf('/');
    const parent = slash < 0 ? -1 : this.role(name.slice(0, slash));
    const role = this.roles.of(name);
    this.program.setRole(role, -1, -1, parent, nameSalt(name));
    return role;
  }

  /** Sends the sorter nodes of a role to the engine; -1: none. */
  setRoleNodes(name: string, roleNode: number, frameworkRoot: number): void {
    const role = this.role(name);
    const slash = name.lastIndexOf('/');
    const parent = slash < 0 ? -1 : this.role(name.slice(0, slash));
    this.program.setRole(role, roleNode, frameworkRoot, parent, nameSalt(name));
  }

  /** Quantities as a vector. */
  vector(quantities: Quantities): Float64Array {
    const vector = new Float64Array(this.kinds);
    for (const [name, amount] of quantities) vector[this.kind(name)] = amount;
    return vector;
  }

  /** Limits as a vector; absent is Infinity. */
  limitVector(limits: Limits): Float64Array {
    const vector = new Float64Array(this.kinds).fill(Infinity);
    for (const [name, amount] of limits) vector[this.kind(name)] = amount;
    return vector;
  }

  /** Equal resources share one result. */
  encode(resources: Resources): EncodedResources {
    return this.encoded.of(resources);
  }

  private encodeAnew(resources: Resources): EncodedResources {
    const plain = this.zeros();
    let programLots: ProgramLot[] | null = null;
    let plainOnly = true;
    for (const lot of resources.lots) {
      if (lot.descriptor.plain) {
        plain[this.kind(lot.descriptor.name)]! += lot.amountMilli;
      } else {
        const encoded = this.encodeLot(lot);
        for (let things = thingsIn(lot); things > 0; things--) {
          if (programLots === null) programLots = [encoded];
          else programLots.push(encoded);
        }
        if (lot.descriptor.type === 'SCALAR') plainOnly = false;
      }
    }
    const sums = plainOnly ? { all: plain, governed: plain, sharedPart: Resources.EMPTY } : this.sums(resources);
    return { by: this, resources, plain, programLots: programLots ?? NO_PROGRAM_LOTS, ...sums };
  }

  private zeros(): number[] {
    return this.none.slice();
  }

  encodeLot(lot: Lot): ProgramLot {
    const { descriptor } = lot;
    const role = descriptor.reservedRole === null ? -1 : this.role(descriptor.reservedRole);
    let flags = 0;
    if (role >= 0) flags |= LotFlag.RESERVED;
    if (descriptor.revocable) flags |= LotFlag.REVOCABLE;
    if (descriptor.shared) flags |= LotFlag.SHARED;
    if (descriptor.refined) flags |= LotFlag.REFINED;
    if (!descriptor.divisible) flags |= LotFlag.INDIVISIBLE;
    if (descriptor.type !== 'SCALAR') flags |= LotFlag.NON_SCALAR;
    if (descriptor.disk !== null || descriptor.providerId !== null) flags |= LotFlag.SPECIAL;
    return {
      descriptor: this.descriptors.of(descriptor.divisible ? descriptor.key : `${descriptor.key}#${lot.amountMilli}`),
      kind: this.kind(descriptor.name),
      flags,
      role,
      amount: amountOf(lot),
      value: descriptor.type === 'SCALAR' ? -1 : this.values.of(contentOf(lot, this.items)),
    };
  }

  /** The scalars of `resources`, and the part of them that quota governs. */
  sums(resources: Resources): Sums {
    return this.summed.of(resources);
  }

  private sumsAnew(resources: Resources): Sums {
    const all = this.zeros();
    const governed = this.zeros();
    this.sumInto(resources, 1, all, governed);
    return { all, governed, sharedPart: resources.sharedOnly() };
  }

  /**
   * Adds `sign` times the scalars of `resources` (shared ones left out) to `all`, and those quota governs to
   * `governed`.
   */
  sumInto(resources: Resources, sign: number, all: MutableVector, governed: MutableVector): void {
    for (const lot of resources.lots) {
      const { descriptor } = lot;
      if (descriptor.type !== 'SCALAR' || descriptor.shared) continue;
      const kind = this.kind(descriptor.name);
      const amount = sign * lot.amountMilli * lot.copies;
      all[kind]! += amount;
      if (descriptor.reservedRole === null && !descriptor.revocable) governed[kind]! += amount;
    }
  }
}

/**
 * The number of equal lots that an engine sees: they may go to several clients; a shared volume is one, however often
 * it is held.
 */
export function thingsIn(lot: Lot): number {
  return lot.descriptor.shared ? 1 : lot.copies;
}

/** Ranges unchanged; a set as ranges of item numbers, so that engines compare sets like ranges. */
function contentOf(lot: Lot, items: Numbering): readonly number[] {
  if (lot.descriptor.type !== 'SET') return lot.ranges;
  const numbers = lot.items.map((item) => items.of(item)).sort((a, b) => a - b);
  const ranges: number[] = [];
  for (const number of numbers) {
    if (ranges.length > 0 && ranges[ranges.length - 1] === number - 1) ranges[ranges.length - 1] = number;
    else ranges.push(number, number);
  }
  return ranges;
}

const NO_PROGRAM_LOTS: readonly ProgramLot[] = [];
