/**
 * Converts resources and attributes to messages (protocol/messages/common.ts) and back. Messages have been validated
 * against their schema; further rules for resources are checked here. The list for a value and role is cached, since an
 * agent is often offered as a whole; callers must not change it. Parsing needs no cache: two plain amounts take 50 ns.
 */
import { invalid } from '../base/errors.js';
import type {
  AttributeMessage,
  DiskInfo as DiskMessage,
  Range,
  Reservation as ReservationMessage,
  Resource,
} from '../protocol/messages/common.js';
import type { ResourceProviderId } from '../protocol/schema/schema.js';
import { fromMilli, MAX_MILLI } from './amount.js';
import type { Attribute } from './attributes.js';
import {
  describe,
  describeBare,
  type Descriptor,
  type DiskInfo,
  type DiskSource,
  type DiskVolume,
  type Label,
  type Reservation,
} from './descriptor.js';
import { type Lot, makeLot, scalarLot } from './lot.js';
import { countRanges, listRanges, NO_RANGES, normalizeRanges, type Ranges } from './ranges.js';
import { checkValueFields, refuse, scalarMilli } from './refusals.js';
import { Resources } from './resources.js';
import { NO_ITEMS, normalizeItems } from './sets.js';

/**
 * Parses a list of resources; a missing list is empty, allocations are ignored. Throws MeteError (INVALID_RESOURCES,
 * INVALID_ROLE, LIMIT_EXCEEDED) with the path of the field, starting with `field`.
 */
export function resourcesFromMessages(list: readonly Resource[] | undefined, field = 'resources'): Resources {
  if (list === undefined || list.length === 0) return Resources.EMPTY;
  const lots: Lot[] = [];
  for (let i = 0; i < list.length; i++) lots.push(lotFromMessage(list[i]!, field, i));
  return Resources.of(lots);
}

function lotFromMessage(message: Resource, field: string, index: number): Lot {
  const { name, type, scalar } = message;
  const bare = isBare(message);
  if (bare && type === 'SCALAR' && scalar !== undefined && message.ranges === undefined && message.set === undefined) {
    // The fast path: nearly all are plain amounts.
    const milli = Math.round(scalar * 1000);
    if (milli > 0 && milli <= MAX_MILLI && name !== '') return scalarLot(describeBare(name), milli);
  }
  const path = `${field}[${index}]`;
  const descriptor = bare ? describeBare(name, type, path) : describe(describedBy(message, path), path);
  return valueOf(message, descriptor, path);
}

function isBare(message: Resource): boolean {
  return (
    message.role === undefined &&
    message.reservation === undefined &&
    message.reservations === undefined &&
    message.disk === undefined &&
    message.revocable !== true &&
    message.shared !== true &&
    message.providerId === undefined
  );
}

function valueOf(message: Resource, descriptor: Descriptor, path: string): Lot {
  const { type, scalar, ranges, set } = message;
  checkValueFields(message, type, path);
  if (type === 'SCALAR') return scalarLot(descriptor, scalarMilli(scalar!, `${path}.scalar`));
  if (type === 'RANGES') return makeLot(descriptor, 0, rangesOf(ranges!, `${path}.ranges`), NO_ITEMS, 1);
  return makeLot(descriptor, 0, NO_RANGES, itemsOf(set!, `${path}.set`), 1);
}

function rangesOf(list: readonly Range[], path: string, disjoint = true): Ranges {
  const pairs: number[] = [];
  for (const { begin, end } of list) pairs.push(begin, end);
  const normal = normalizeRanges(pairs, path, disjoint ? 'INVALID_RESOURCES' : 'INVALID_ARGUMENT');
  if (disjoint && list.length > 1 && countRanges(normal) !== countRanges(pairs)) {
    refuse(path, list, 'ranges overlap', 'give each integer once');
  }
  return normal;
}

function itemsOf(list: readonly string[], path: string): readonly string[] {
  const items = normalizeItems(list);
  if (items.length !== list.length) refuse(path, list, 'an item is repeated', 'give each item once');
  if (items.includes('')) refuse(path, list, 'an item is empty', 'give non-empty items');
  return items;
}

function describedBy(message: Resource, path: string): Parameters<typeof describe>[0] {
  const { name, type, disk, revocable = false, shared = false, providerId = null } = message;
  const reservations = reservationsOf(message, path);
  return { name, type, reservations, disk: disk === undefined ? null : diskOf(disk), revocable, shared, providerId };
}

/** The stack of reservations from either format. */
function reservationsOf(message: Resource, path: string): readonly Reservation[] {
  const { role, reservation, reservations } = message;
  if (reservations !== undefined && reservations.length > 0) {
    const only = reservations.length === 1 ? reservations[0]!.role : undefined;
    if (role === undefined || role === only) return reservations;
    refuse(`${path}.role`, role, "it is not the role of the field 'reservations'", "use 'reservations' only");
  }
  if (role === undefined || role === '*') {
    if (reservation === undefined) return [];
    const reason = 'resources cannot be dynamically reserved for the role "*"';
    refuse(`${path}.role`, role, reason, 'give the role that the resource is reserved for');
  }
  return [reservation === undefined ? { type: 'STATIC', role } : { ...reservation, type: 'DYNAMIC', role }];
}

function diskOf({ persistence, volume, source }: DiskMessage): DiskInfo {
  return {
    ...(persistence === undefined ? {} : { persistence }),
    ...(volume === undefined ? {} : { volume: volumeOf(volume) }),
    ...(source === undefined ? {} : { source: sourceOf(source) }),
  };
}

function volumeOf({ mode, containerPath, hostPath }: NonNullable<DiskMessage['volume']>): DiskVolume {
  return { mode, container_path: containerPath, ...(hostPath === undefined ? {} : { host_path: hostPath }) };
}

function sourceOf({ path, mount, ...rest }: NonNullable<DiskMessage['source']>): DiskSource {
  const root = (path ?? mount)?.root;
  // `describe` rejects unknown types.
  return { ...rest, type: rest.type as DiskSource['type'], ...(root === undefined ? {} : { root }) };
}

/**
 * The list for a value: one message per copy of an indivisible resource, reservations as a stack. `allocatedTo` sets
 * the allocation role. The list is cached: do not change it.
 */
export function resourcesToMessages(resources: Resources, allocatedTo?: string): Resource[] {
  const { lists } = resources;
  if (allocatedTo === undefined) return (lists.plain ??= messagesOf(resources.lots, undefined));
  if (lists.allocated !== null && lists.role === allocatedTo) return lists.allocated;

  // A list is cached only when a role asks for the second time in a row. Most values with ports are sent once. Their
  // lists would outlive the young generation, and V8 would then create all lists in the old one.
  const list = messagesOf(resources.lots, { role: allocatedTo });
  lists.allocated = lists.role === allocatedTo ? list : null;
  lists.role = allocatedTo;
  return list;
}

function messagesOf(lots: readonly Lot[], allocationInfo: { role: string } | undefined): Resource[] {
  const list: Resource[] = [];
  for (const lot of lots) {
    const message = lotToMessage(lot, allocationInfo);
    for (let copy = 0; copy < lot.copies; copy++) list.push(message);
  }
  return list;
}

function lotToMessage(lot: Lot, allocationInfo: { role: string } | undefined): Resource {
  const { descriptor } = lot;
  const { name, type } = descriptor;
  if (descriptor.plain) {
    const scalar = fromMilli(lot.amountMilli);
    return allocationInfo === undefined ? { name, type, scalar } : { name, type, scalar, allocationInfo };
  }
  const message: Resource = { name, type };
  if (type === 'SCALAR') message.scalar = fromMilli(lot.amountMilli);
  if (type === 'RANGES') message.ranges = listRanges(lot.ranges);
  if (type === 'SET') message.set = lot.items.slice();
  if (allocationInfo !== undefined) message.allocationInfo = allocationInfo;
  if (descriptor.reservations.length > 0) message.reservations = descriptor.reservations.map(reservationToMessage);
  if (descriptor.disk !== null) message.disk = diskToMessage(descriptor.disk);
  if (descriptor.revocable) message.revocable = true;
  if (descriptor.shared) message.shared = true;
  if (descriptor.providerId !== null) message.providerId = descriptor.providerId as ResourceProviderId;
  return message;
}

function labelsToMessage(labels: readonly Label[]): Label[] {
  return labels.map((label) => ({ ...label }));
}

function reservationToMessage({ labels, ...rest }: Reservation): ReservationMessage {
  return labels === undefined ? rest : { ...rest, labels: labelsToMessage(labels) };
}

function diskToMessage({ persistence, volume, source }: DiskInfo): DiskMessage {
  const message: DiskMessage = {};
  if (persistence !== undefined) message.persistence = { ...persistence };
  if (volume !== undefined) message.volume = volumeToMessage(volume);
  if (source !== undefined) {
    const { root, metadata, ...rest } = source;
    message.source = { ...rest };
    if (root !== undefined) message.source[source.type === 'MOUNT' ? 'mount' : 'path'] = { root };
    if (metadata !== undefined) message.source.metadata = labelsToMessage(metadata);
  }
  return message;
}

function volumeToMessage(volume: DiskVolume): NonNullable<DiskMessage['volume']> {
  const { mode, container_path: containerPath, host_path: hostPath } = volume;
  return typeof hostPath === 'string' ? { mode, containerPath, hostPath } : { mode, containerPath };
}

/**
 * Parses a list of attributes; a missing list is empty. Throws MeteError (INVALID_ARGUMENT) with the field. Sets are
 * rejected: Mesos declares them but does not support them either.
 */
export function attributesFromMessages(
  list: readonly AttributeMessage[] | undefined,
  field = 'attributes',
): Attribute[] {
  return (list ?? []).map((message, i) => attributeFromMessage(message, `${field}[${i}]`));
}

function attributeFromMessage({ name, type, scalar, ranges, text }: AttributeMessage, path: string): Attribute {
  if (name === '') throw invalid(`${path}.name`, name, 'it is empty', 'name the attribute');
  if (type === 'SCALAR' && scalar !== undefined) return { name, type, value: scalar };
  if (type === 'RANGES' && ranges !== undefined) {
    return { name, type, ranges: rangesOf(ranges, `${path}.ranges`, false) };
  }
  if (type === 'TEXT' && text !== undefined) return { name, type, text };
  if (type === 'SET') throw invalid(`${path}.type`, type, 'attributes cannot be sets', 'use another type');
  throw invalid(`${path}.${type.toLowerCase()}`, undefined, `an attribute of type ${type} needs it`, 'set the field');
}

/** The list of attributes. */
export function attributesToMessages(attributes: readonly Attribute[]): AttributeMessage[] {
  return attributes.map((attribute) => {
    const { name, type } = attribute;
    if (type === 'SCALAR') return { name, type, scalar: attribute.value };
    if (type === 'RANGES') return { name, type, ranges: listRanges(attribute.ranges) };
    return { name, type, text: attribute.text };
  });
}
