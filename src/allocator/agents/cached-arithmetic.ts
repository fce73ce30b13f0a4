/**
 * Arithmetic on the resources of agents, with cached results. Most agents of a cluster are equal, but each registers
 * with its own values. Here equal operands give the same value, so what is stored with a value (its quantities, its
 * encoding, its messages) exists once for all of them.
 *
 * The caches are small and direct-mapped: a new result replaces another one with the same hash.
 */
import type { Lot } from '../../resources/lot.js';
import type { Resources } from '../../resources/resources.js';

const SLOTS = 1024;

/** Values with more lots are not compared: that would take as long as an operation on them. */
const MAX_LOTS = 32;

/** A slot for a value with few lots; -1 for others. Equal values have equal slots. */
function slotOf(resources: Resources): number {
  return resources.lots.length > MAX_LOTS ? -1 : resources.hash & (SLOTS - 1);
}

/** Whether two values can replace each other. Equal ones may differ in details of a disk or a label. */
function isSame(a: Resources, b: Resources): boolean {
  if (a === b) return true;
  if (a.lots.length !== b.lots.length) return false;
  for (let i = 0; i < a.lots.length; i++) if (!isSameLot(a.lots[i]!, b.lots[i]!)) return false;
  return true;
}

function isSameLot(a: Lot, b: Lot): boolean {
  if (a === b) return true;
  if (a.descriptor !== b.descriptor || a.amountMilli !== b.amountMilli || a.copies !== b.copies) return false;
  return isSameList(a.ranges, b.ranges) && isSameList(a.items, b.items);
}

function isSameList<T>(a: readonly T[], b: readonly T[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** Results of a function of one value. */
export class ResultCache<T> {
  private readonly operands = new Array<Resources | undefined>(SLOTS);
  private readonly results = new Array<T | undefined>(SLOTS);
  /** The agents of a batch ask for the same value in a row. */
  private lastOperand: Resources | undefined;
  private lastResult: T | undefined;

  constructor(private readonly compute: (resources: Resources) => T) {}

  /** Whether there is a result for this very value. */
  has(resources: Resources): boolean {
    const slot = slotOf(resources);
    return slot >= 0 && this.operands[slot] === resources;
  }

  of(resources: Resources): T {
    if (resources !== this.lastOperand) {
      this.lastResult = this.lookUp(resources);
      this.lastOperand = resources;
    }
    return this.lastResult!;
  }

  private lookUp(resources: Resources): T {
    const slot = slotOf(resources);
    if (slot < 0) return this.compute(resources);
    const known = this.operands[slot];
    if (known !== undefined && isSame(known, resources)) return this.results[slot]!;
    const result = this.compute(resources);
    this.operands[slot] = resources;
    this.results[slot] = result;
    return result;
  }
}

/** Results of a function of two values. */
class PairCache<T> {
  private readonly entries = new Array<{ a: Resources; b: Resources; result: T } | undefined>(SLOTS);
  private last: { a: Resources; b: Resources; result: T } | undefined;

  constructor(private readonly compute: (a: Resources, b: Resources) => T) {}

  of(a: Resources, b: Resources): T {
    if (this.last?.a === a && this.last.b === b) return this.last.result;
    const first = slotOf(a);
    const second = slotOf(b);
    if (first < 0 || second < 0) return this.compute(a, b);
    const slot = (Math.imul(first, 31) + second) & (SLOTS - 1);
    const known = this.entries[slot];
    if (known !== undefined && isSame(known.a, a) && isSame(known.b, b)) return (this.last = known).result;
    const result = this.compute(a, b);
    this.entries[slot] = this.last = { a, b, result };
    return result;
  }
}

/** How a value differs from an earlier one. */
export interface Change {
  readonly isEqual: boolean;
  /** Whether nothing was removed. */
  readonly isGrowth: boolean;
  readonly added: Resources;
  readonly removed: Resources;
}

function changeOf(from: Resources, to: Resources): Change {
  return { isEqual: from.equals(to), isGrowth: to.contains(from), added: to.minus(from), removed: from.minus(to) };
}

export class CachedArithmetic {
  private readonly changes = new PairCache(changeOf);
  private readonly values = new ResultCache((resources) => resources);
  private readonly sums = new PairCache((a, b) => a.plus(b));
  private readonly ownParts = new ResultCache((resources) => resources.nonShared());
  private readonly differences = new PairCache((a, b) => {
    const own = b.nonShared();
    return { left: a.minus(own), isContained: a.contains(own) };
  });

  /** One value for equal ones. */
  share(resources: Resources): Resources {
    return this.values.of(resources);
  }

  change(from: Resources, to: Resources): Change {
    return this.changes.of(from, to);
  }

  /** Throws MeteError (LIMIT_EXCEEDED) as `Resources.plus`. */
  plus(a: Resources, b: Resources): Resources {
    if (a.isEmpty) return b;
    return b.isEmpty ? a : this.sums.of(a, b);
  }

  nonShared(resources: Resources): Resources {
    return this.ownParts.of(resources);
  }

  /** `a` minus the part of `b` that is not shared, and whether `a` contains that part. */
  without(a: Resources, b: Resources): { readonly left: Resources; readonly isContained: boolean } {
    return this.differences.of(a, b);
  }
}
