/** What the oracle remembers for plans, and resources by pool. */
import { type Lot, makeLot } from '../../../src/resources/lot.js';
import { Resources } from '../../../src/resources/resources.js';
import { type Amounts, minus, NOTHING, plus } from '../amounts.js';
import { countMilli } from '../chop.js';
import { isForTasks } from '../demand.js';
import { type Parts, UNRESERVED } from './space.js';
import type { Start } from './turns.js';

export interface Holder {
  readonly frameworkId: string;
  readonly role: string;
  readonly agentId: string;
}

/** A part of a holding with a known end. */
interface End extends Holder {
  readonly endMs: number;
  readonly isEstimate: boolean;
  parts: Parts;
}

export class OraclePlan {
  ends: End[] = [];
  /** The later starts of the last plan, and its time. */
  later: readonly Start[] = [];
  plannedMs: number | null = null;
  /** Whether anything has changed since. */
  isStale = false;
  /** Until when a role gets no new promise. */
  readonly rests = new Map<string, number>();
  /** What the cycle does not see, by agent. */
  withheld = new Map<string, Resources>();
  tickets = 0;

  endsOf({ frameworkId, role, agentId }: Holder): End[] {
    return this.ends.filter((end) => end.frameworkId === frameworkId && end.role === role && end.agentId === agentId);
  }

  /** If less is held than the ends add up to, estimates are dropped first, then the earliest ends. */
  trimEnds(holder: Holder, held: Resources): void {
    const own = this.endsOf(holder).sort((a, b) => Number(b.isEstimate) - Number(a.isEstimate) || a.endMs - b.endMs);
    if (own.length === 0) return;
    let excess = minusParts(own.map(({ parts }) => parts).reduce(plusParts, NO_PARTS), partsOf(held));
    for (const end of own) [end.parts, excess] = [minusParts(end.parts, excess), minusParts(excess, end.parts)];
    this.ends = this.ends.filter(({ parts }) => parts.size > 0);
  }
}

/** The role of its reservation, and whether that is refined. */
export function poolOf({ descriptor: { reservedRole, refined } }: Lot): string {
  return reservedRole === null ? UNRESERVED : `${reservedRole}${refined ? ' refined' : ''}`;
}

function combine(a: Parts, b: Parts, operation: (x: Amounts, y: Amounts) => Amounts): Parts {
  const pools = [...new Set([...a.keys(), ...b.keys()])];
  const parts = pools.map((pool) => [pool, operation(a.get(pool) ?? NOTHING, b.get(pool) ?? NOTHING)] as const);
  return new Map(parts.filter(([, amounts]) => amounts.size > 0));
}

export const NO_PARTS: Parts = new Map();

export function plusParts(a: Parts, b: Parts): Parts {
  return combine(a, b, plus);
}

export function minusParts(a: Parts, b: Parts): Parts {
  return combine(a, b, minus);
}

export function part(pool: string, name: string, amount: number): Parts {
  return amount > 0 ? new Map([[pool, new Map([[name, amount]])]]) : NO_PARTS;
}

export function partsOf({ lots }: Resources): Parts {
  const parts = lots.filter(isForTasks).map((lot) => part(poolOf(lot), lot.descriptor.name, countMilli(lot)));
  return parts.reduce(plusParts, NO_PARTS);
}

/** The resources that have these parts: from the last lot on, and of ranges the highest numbers. Sets are not used. */
export function lastOf({ lots }: Resources, parts: Parts): Resources {
  let missing = parts;
  return Resources.of(
    lots
      .filter(isForTasks)
      .reverse()
      .flatMap((lot) => {
        const { descriptor, ranges } = lot;
        const amount = Math.min(countMilli(lot), missing.get(poolOf(lot))?.get(descriptor.name) ?? 0);
        missing = minusParts(missing, part(poolOf(lot), descriptor.name, amount));
        if (amount === 0) return [];
        if (descriptor.type === 'SCALAR') return [makeLot(descriptor, amount, [], [], 1)];
        const numbers: number[] = [];
        for (let at = 0; at < ranges.length; at += 2)
          for (let n = ranges[at]!; n <= ranges[at + 1]!; n++) numbers.push(n);
        return numbers.slice(-Math.ceil(amount / 1000)).map((n) => makeLot(descriptor, 0, [n, n], [], 1));
      }),
  );
}
