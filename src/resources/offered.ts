/**
 * The cpus, mem and gpus of an offer, and the part that tasks use. Amounts are counted in thousandths, so there are no
 * rounding errors. Resources reserved for the role are used first, each under its own reservation.
 * Revocable and shared resources and disks are not used.
 */
import type { Resource } from '../protocol/messages/common.js';
import type { OfferMessage } from '../protocol/messages/offer.js';

/** What tasks may need. */
const KINDS = ['cpus', 'mem', 'gpus'] as const;
type Kind = (typeof KINDS)[number];

/** Amounts of cpus, mem (MB) and gpus in thousandths. */
export type MilliNeeds = Readonly<Record<Kind, number>>;

function isKind(name: string): name is Kind {
  return name === 'cpus' || name === 'mem' || name === 'gpus';
}

interface Lot {
  readonly resource: Resource;
  leftMilli: number;
}

export interface Offered extends Readonly<Record<Kind, Lot[]>> {
  /** What the latest task took, and from which lots. */
  latest: { readonly needs: MilliNeeds; readonly resources: Resource[]; readonly parts: readonly Part[] } | null;
}

interface Part {
  readonly lot: Lot;
  readonly milli: number;
}

export function milliNeeds(cpus: number, memMb: number, gpus = 0): MilliNeeds {
  return { cpus: Math.round(cpus * 1000), mem: Math.round(memMb * 1000), gpus: Math.round(gpus * 1000) };
}

export function offeredBy(offer: OfferMessage): Offered {
  const offered: Offered = { cpus: [], mem: [], gpus: [], latest: null };
  for (const resource of offer.resources) {
    if (!isKind(resource.name) || resource.scalar === undefined) continue;
    if (resource.revocable === true || resource.shared === true || resource.disk !== undefined) continue;
    const lot = { resource, leftMilli: Math.round(resource.scalar * 1000) };
    if (isReserved(resource)) offered[resource.name].unshift(lot);
    else offered[resource.name].push(lot);
  }
  return offered;
}

function isReserved({ role, reservations }: Resource): boolean {
  return (reservations !== undefined && reservations.length > 0) || (role !== undefined && role !== '*');
}

function left(lots: readonly Lot[]): number {
  let sum = 0;
  for (const lot of lots) sum += lot.leftMilli;
  return sum;
}

/** How many tasks fit; Infinity for those that need nothing. */
export function roomFor(offered: Offered, needs: MilliNeeds): number {
  let room = Infinity;
  for (const kind of KINDS) {
    if (needs[kind] > 0) room = Math.min(room, Math.floor(left(offered[kind]) / needs[kind]));
  }
  return room;
}

/** Subtracts the needs of one task, which must fit, and returns them as resources. Equal tasks share the list. */
export function takeTask(offered: Offered, needs: MilliNeeds): Resource[] {
  const { latest } = offered;
  if (latest?.needs === needs && latest.parts.every(({ lot, milli }) => lot.leftMilli >= milli)) {
    for (const { lot, milli } of latest.parts) lot.leftMilli -= milli;
    return latest.resources;
  }
  const resources: Resource[] = [];
  const parts: Part[] = [];
  for (const kind of KINDS) take(offered[kind], needs[kind], resources, parts);
  offered.latest = { needs, resources, parts };
  return resources;
}

function take(lots: readonly Lot[], amountMilli: number, taken: Resource[], parts: Part[]): void {
  let missing = amountMilli;
  for (const lot of lots) {
    if (missing === 0) return;
    const milli = Math.min(missing, lot.leftMilli);
    if (milli === 0) continue;
    lot.leftMilli -= milli;
    missing -= milli;
    parts.push({ lot, milli });
    const { name, type, role, reservations } = lot.resource;
    taken.push({
      name,
      type,
      scalar: milli / 1000,
      ...(role === undefined ? {} : { role }),
      ...(reservations === undefined ? {} : { reservations }),
    });
  }
}
