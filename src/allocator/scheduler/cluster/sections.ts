/**
 * Splits an agent's resources into sections, according to who may use them. Unreserved resources form one section, and
 * each role's reservations form another. A role's refined reservations (made on top of another reservation) are a
 * separate section, since only frameworks with RESERVATION_REFINEMENT may use them.
 */
import { cached } from '../../../base/cached.js';
import type { Descriptor } from '../../../resources/descriptor.js';
import { type Lot, makeLot, scalarLot } from '../../../resources/lot.js';
import type { Quantities } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { isSelfOrAncestor } from '../../../resources/role-name.js';
import { amountOf, isPlain } from '../../../resources/task-resources.js';
import type { Client } from '../../model.js';
import type { SchedulerCache, Host, Shape } from '../model.js';

/** A section is named after its role. Sections of refined reservations add this suffix, which no role name can have. */
const REFINED = '/.';

export const UNRESERVED = '';

const ONLY_UNRESERVED: readonly string[] = [UNRESERVED];

function sectionOf({ reservedRole, refined }: Descriptor): string {
  return reservedRole === null ? UNRESERVED : refined ? reservedRole + REFINED : reservedRole;
}

function roleOf(section: string): string {
  return section.endsWith(REFINED) ? section.slice(0, -REFINED.length) : section;
}

/**
 * Lists the names of an agent's sections. The unreserved section comes first, followed by the reserved sections in the
 * order in which tasks use them (a child role's before its parent's).
 */
export function sectionsIn(total: Resources): readonly string[] {
  if (total.lots.every(({ descriptor }) => descriptor.reservedRole === null)) return ONLY_UNRESERVED;
  const sections = new Set(total.lots.map(({ descriptor }) => sectionOf(descriptor)));
  sections.delete(UNRESERVED);
  return [UNRESERVED, ...[...sections].sort((a, b) => roleOf(b).length - roleOf(a).length || b.length - a.length)];
}

/** Whether a client may use a section of reserved resources. */
function mayUse({ role, framework }: Client, section: string): boolean {
  if (section.endsWith(REFINED) && !framework.capabilities.has('RESERVATION_REFINEMENT')) return false;
  return isSelfOrAncestor(roleOf(section), role.name);
}

const FIRST_SECTION: readonly number[] = [0];

/**
 * The sections of an agent that the tasks may use: first the reservations open to their role, then the unreserved
 * section. Returns each section's offset in a section vector such as `Host.free`. With 4 resource kinds, section 2 has
 * the offset 8.
 */
export function sectionsFor({ names }: SchedulerCache, { client }: Shape, { sections }: Host): readonly number[] {
  if (sections.length === 1) return FIRST_SECTION;

  const reserved = sections.flatMap((section, at) => (at > 0 && mayUse(client, section) ? [at * names.length] : []));
  return [...reserved, 0];
}

/**
 * Sums one resource (`kind`) over some of an agent's sections: for example, its unreserved cpus plus the cpus reserved
 * for one role. `vector` is an array such as `Host.free`, and `sections` comes from `sectionsFor`.
 */
export function sumOf(vector: readonly number[], sections: readonly number[], kind: number): number {
  let sum = 0;
  for (const section of sections) sum += vector[section + kind]!;
  return sum;
}

/**
 * An agent's amount of one resource (`kind`), reserved and unreserved together. `vector` is an array such as
 * `Host.free`, and `kinds` is the number of resource names.
 */
export function sumOfSections(vector: readonly number[], kind: number, kinds: number): number {
  let sum = 0;
  for (let at = kind; at < vector.length; at += kinds) sum += vector[at]!;
  return sum;
}

/**
 * The map key for a resource in a section: `cpus` for unreserved cpus, and `(ads) cpus` for cpus reserved for the role
 * `ads`. Role names contain no spaces, so the keys are unambiguous.
 */
export function keyOf(section: string, name: string): string {
  return section === UNRESERVED && !name.startsWith('(') ? name : `(${section}) ${name}`;
}

/**
 * The map key under which a resource is counted, such as `cpus`, or `(ads) cpus` if it is reserved for the role `ads`.
 * Null for resources that the scheduler does not place, such as volumes.
 */
export function keyOfLot(lot: Lot): string | null {
  return isPlain(lot) ? keyOf(sectionOf(lot.descriptor), lot.descriptor.name) : null;
}

/** The total amount of the resource that `key` names (see `keyOf`). */
export function amountAt({ lots }: Resources, key: string): number {
  let sum = 0;
  for (const lot of lots) if (keyOfLot(lot) === key) sum += amountOf(lot);
  return sum;
}

/** Sums resources by reservation and name (see `keyOf`). Omits what the scheduler does not place, such as volumes. */
export const plannedAmounts = cached(({ lots }: Resources): Quantities => {
  const amounts = new Map<string, number>();
  for (const lot of lots) {
    const key = keyOfLot(lot);
    if (key !== null) amounts.set(key, (amounts.get(key) ?? 0) + amountOf(lot));
  }
  return amounts;
});

/**
 * Picks the given amounts (keyed by `keyOf`) from a list of resources, starting at the end of the list. Ranges and sets
 * are also taken from the end: picking two ports from 1000-1009 gives 1008 and 1009.
 */
export function lastOf(lots: readonly Lot[], amounts: Quantities): Resources {
  if (amounts.size === 0) return Resources.EMPTY;
  const missing = new Map(amounts);
  const parts: Lot[] = [];
  for (const lot of [...lots].reverse()) {
    const key = keyOfLot(lot);
    const amount = key === null ? 0 : (missing.get(key) ?? 0);
    if (amount <= 0) continue;
    parts.unshift(lastPart(lot, amount));
    missing.set(key!, amount - amountOf(lot));
  }
  return Resources.ofNormal(parts);
}

function lastPart(lot: Lot, amount: number): Lot {
  const { descriptor } = lot;
  if (amount >= amountOf(lot)) return lot;
  if (descriptor.type === 'SCALAR') return scalarLot(descriptor, amount);
  const items = Math.ceil(amount / 1000);
  return makeLot(descriptor, 0, lastNumbers(lot.ranges, items), lot.items.slice(-items), 1);
}

function lastNumbers(ranges: readonly number[], count: number): number[] {
  const last: number[] = [];
  for (let at = ranges.length - 2, left = count; at >= 0 && left > 0; at -= 2) {
    const end = ranges[at + 1]!;
    const begin = Math.max(ranges[at]!, end - left + 1);
    last.unshift(begin, end);
    left -= end - begin + 1;
  }
  return last;
}
