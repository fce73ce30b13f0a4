/**
 * Encodes names as integers for an engine: kinds of resources, roles, and through `codec` descriptors and set items.
 *
 * Numbers are never reused; when too many are unused, the allocator renumbers by rebuilding its engine. Launches and
 * ends of tasks need no new numbers.
 */
import { MeteError } from '../../base/errors.js';
import { nameSalt } from '../../base/mix32.js';
import type { Limits } from '../../resources/limits.js';
import type { Quantities } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { SharedValues } from '../agents/shared-values.js';
import { DescriptorNumbers } from './descriptor-numbers.js';
import { Numbering } from './numbering.js';
import type { EngineProgram } from './program.js';
import { ValueCodec } from './value-codec.js';

/** Maximum kinds of resources (names) in a cluster. */
export const MAX_KINDS = 256;

/** An accumulator with an amount for each kind. */
type MutableVector = Float64Array | number[];

export class Encoding {
  readonly codec: ValueCodec;
  private readonly kindNumbers = new Numbering();
  private readonly roles = new Numbering();
  /** The last value for which `knowsKindsOf` returned true. */
  private lastKnown = Resources.EMPTY;

  constructor(
    private readonly program: EngineProgram,
    shared = new SharedValues(),
  ) {
    this.codec = new ValueCodec(new DescriptorNumbers(program, this), shared);
  }

  get kinds(): number {
    return this.program.engine.kinds;
  }

  /** How many descriptors, set items and roles have a number. The allocator renumbers when this grows too much. */
  get size(): number {
    return this.codec.size + this.roles.size;
  }

  kindNames(): string[] {
    return this.kindNumbers.names.slice();
  }

  /** Whether the engine has enough kinds to give each of these names a number. */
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
    if (resources === this.lastKnown) return true;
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

  /**
   * Adds `sign` times the unshared scalars of `resources` to `all`. Adds those that count towards quota (unreserved and
   * not revocable) to `governed` too.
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
