/** Changes of descriptors: adding and removing reservations, and turning persistent volumes into plain disk. */
import { type Descriptor, type Reservation, withDisk, withReservations } from './descriptor.js';
import { type Lot, makeLot } from './lot.js';
import { printLot } from './print-text.js';
import { refuse } from './refusals.js';
import { Resources } from './resources.js';

/** The same amount with another descriptor of the same type. */
export function retype(lot: Lot, descriptor: Descriptor): Lot {
  return makeLot(descriptor, lot.amountMilli, lot.ranges, lot.items, lot.copies);
}

/** The resources with `reservation` on top of each stack. Throws MeteError if it does not refine a stack. */
export function pushReservation(resources: Resources, reservation: Reservation): Resources {
  return Resources.of(
    resources.lots.map((lot) => {
      const { descriptor } = lot;
      return retype(lot, withReservations(descriptor, [...descriptor.reservations, reservation]));
    }),
  );
}

/** The resources without the last reservation of each stack. Throws MeteError if something is unreserved. */
export function popReservation(resources: Resources): Resources {
  return Resources.of(resources.lots.map(popLot));
}

/** The lot without the last reservation of its stack. Throws MeteError if it is unreserved. */
export function popLot(lot: Lot): Lot {
  const { reservations } = lot.descriptor;
  if (reservations.length === 0) {
    const hint = 'give reserved resources; the last reservation of their stack is removed';
    refuse(lot.descriptor.name, printLot(lot), 'it is not reserved', hint);
  }
  return retype(lot, withReservations(lot.descriptor, reservations.slice(0, -1)));
}

/** The resources without any reservations. Everything else is unchanged. */
export function toUnreserved(resources: Resources): Resources {
  if (resources.lots.every((lot) => lot.descriptor.reservations.length === 0)) return resources;
  return Resources.of(
    resources.lots.map((lot) => {
      if (lot.descriptor.reservations.length === 0) return lot;
      return retype(lot, withReservations(lot.descriptor, []));
    }),
  );
}

/**
 * The plain resources of which dynamic reservations and persistent volumes were made: without the latter, and without
 * the dynamic part of each stack.
 */
export function plainOf(checkpointed: Resources): Resources {
  return Resources.of(
    checkpointed.lots.map((lot) => {
      let plain = lot.descriptor.disk?.persistence === undefined ? lot : toPlainDisk(lot);
      while (plain.descriptor.reservations.at(-1)?.type === 'DYNAMIC') plain = popLot(plain);
      return plain;
    }),
  );
}

/** The disk of a persistent volume: the same size without persistence, volume and sharing. */
export function toPlainDisk(volume: Lot): Lot {
  const source = volume.descriptor.disk?.source;
  const descriptor = withDisk(volume.descriptor, source === undefined ? null : { source });
  return makeLot(descriptor, volume.amountMilli, volume.ranges, volume.items, 1);
}

/** What both have. */
export function intersection(a: Resources, b: Resources): Resources {
  return a.minus(a.minus(b));
}
