/**
 * Converts resources from Mesos' older reservation format (the fields `role` and `reservation`) to the current one
 * (`reservations`). As in Mesos, operations are converted when they arrive, so the rest of the master sees only one
 * format. Invalid resources are left unchanged, for validation to report.
 */
import type { Fields } from '../../../base/fields.js';
import { type Resource, resource as resourceSchema } from '../../../protocol/messages/common.js';
import { operation as operationSchema, type OperationMessage } from '../../../protocol/messages/offer.js';
import { type Node, nodeOf } from '../../../protocol/schema/shape.js';
import { validateReservations } from './resources.js';

/** Converts a value; returns the same value if there is nothing to convert. */
type Upgrade = (value: unknown) => unknown;

/** Converts an operation's resources to the current reservation format, including task and executor resources. */
export function upgradeOperation(operation: OperationMessage): OperationMessage {
  return upgrade(operation) as OperationMessage;
}

/** Memoizes the last conversion. Equal tasks share one list of resources, and so share the converted list, too. */
function withLatest(convert: Upgrade): Upgrade {
  let given: unknown;
  let converted: unknown;
  return (value) => {
    if (value !== given) [given, converted] = [value, convert(value)];
    return converted;
  };
}

function upgradeResource(resource: Resource): Resource {
  if (resource.role === undefined && resource.reservation === undefined) return resource;
  if (validateReservations(resource) !== null) return resource;
  const { role, reservation, ...rest } = resource;
  if (role === undefined || role === '*' || (rest.reservations ?? []).length > 0) return rest;
  return {
    ...rest,
    reservations: [reservation === undefined ? { type: 'STATIC', role } : { ...reservation, type: 'DYNAMIC', role }],
  };
}

/** Builds the converter for a node of a message schema; null if the node contains no resources. */
function upgradeOf(node: Node): Upgrade | null {
  if (node === nodeOf(resourceSchema)) return (value) => upgradeResource(value as Resource);
  if (node.kind === 'list') {
    const item = upgradeOf(node.item);
    return item === null ? null : upgradeOfList(item, node.item);
  }
  if (node.kind !== 'object') return null;
  const fields = node.fields.flatMap(({ name, node: field }) => {
    const inner = upgradeOf(field);
    return inner === null ? [] : [{ name, inner }];
  });
  return fields.length === 0 ? null : (value) => upgradeFields(value as Fields, fields);
}

function upgradeOfList(item: Upgrade, of: Node): Upgrade {
  const convert: Upgrade = (value) => upgradeList(value as readonly unknown[], item);
  return of === nodeOf(resourceSchema) ? withLatest(convert) : convert;
}

function upgradeList(list: readonly unknown[], item: Upgrade): readonly unknown[] {
  const first = list.findIndex((value) => item(value) !== value);
  return first === -1 ? list : list.map(item);
}

function upgradeFields(object: Fields, fields: readonly { readonly name: string; readonly inner: Upgrade }[]): Fields {
  let upgraded = object;
  for (const { name, inner } of fields) {
    const value = object[name];
    const next = value === undefined ? undefined : inner(value);
    if (next !== value) upgraded = { ...upgraded, [name]: next };
  }
  return upgraded;
}

const upgrade = upgradeOf(nodeOf(operationSchema))!;
