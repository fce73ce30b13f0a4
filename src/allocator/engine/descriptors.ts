/**
 * The table of descriptors. A descriptor has all properties of a resource except its amount, and is identified by a
 * number. Twin of native/core/descriptors.
 */

export interface EngineDescriptor {
  /**
   * The number of the first descriptor of the same resource. Descriptors with the same identity differ only in details
   * that the engine does not know, such as where a volume is mounted. Their lots are added up.
   */
  readonly identity: number;
  readonly kind: number;
  /** The bits of `LotFlag`; 0 for a plain resource. */
  readonly flags: number;
  /** The role that the resource is reserved for; -1: none. */
  readonly role: number;
  /** For an indivisible resource, the amount of one copy in thousandths. For other resources, 1. */
  readonly unit: number;
  /** The sort key of the resource. The lots of a value are sorted by their keys, in lexicographic order. */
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

  /**
   * Compares two descriptors. The result is negative if lots of `a` come first, and 0 if both describe the same
   * resource.
   */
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
