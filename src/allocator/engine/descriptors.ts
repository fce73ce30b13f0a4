/** Descriptors: the properties of resources except their amounts, by number. Twin of native/core/descriptors. */

export interface EngineDescriptor {
  /**
   * The first descriptor of the same resource. Two descriptors of one resource differ in details that only the caller
   * knows, such as where a volume is mounted. Their lots combine.
   */
  readonly identity: number;
  readonly kind: number;
  /** Bits of `LotFlag`; none for a plain resource. */
  readonly flags: number;
  /** The role that the resource is reserved for; -1: none. */
  readonly role: number;
  /** The thousandths in one copy of an indivisible resource; 1 for other resources. */
  readonly unit: number;
  /** Orders the lots of a value, as words in a dictionary. */
  readonly key: readonly number[];
}

export class DescriptorTable {
  readonly list: EngineDescriptor[] = [];
  /** The roles for which a resource was ever reserved. */
  readonly reservedRoles = new Set<number>();

  add(descriptor: EngineDescriptor): void {
    this.list.push(descriptor);
    if (descriptor.role >= 0) this.reservedRoles.add(descriptor.role);
  }

  /** Negative if the lots of `a` come before those of `b`, and 0 if they combine. */
  compare(a: number, b: number): number {
    return a === b ? 0 : compareKeys(this.list[a]!, this.list[b]!);
  }
}

function compareKeys(a: EngineDescriptor, b: EngineDescriptor): number {
  if (a.identity === b.identity) return 0;

  const length = Math.min(a.key.length, b.key.length);
  for (let at = 0; at < length; at++) {
    if (a.key[at] !== b.key[at]) return a.key[at]! < b.key[at]! ? -1 : 1;
  }
  return a.key.length - b.key.length || a.identity - b.identity;
}
