/**
 * Formats resources as Mesos does in error messages, with all their reservations and the role they are allocated to.
 */
import type { DiskInfo, Resource } from '../../../protocol/messages/common.js';
import { printReservation } from '../../../resources/print-text.js';
import type { Resources } from '../../../resources/resources.js';
import { resourcesToMessages } from '../../../resources/message-form.js';
import { lotsToJson } from '../../../resources/print-json.js';
import { printAmount } from './refusal.js';

/**
 * Formats a resource, such as `cpus(allocated: ads):2`. `allocatedTo` is the role to show if the resource has no
 * `allocationInfo`.
 */
export function printResource(resource: Resource, allocatedTo?: string): string {
  const role = resource.allocationInfo?.role ?? allocatedTo;
  let text = resource.name;
  if (role !== undefined) text += `(allocated: ${role})`;
  const { reservations: stack = [] } = resource;
  if (stack.length > 0) text += `(reservations: [${stack.map((layer) => `(${printReservation(layer)})`).join(',')}])`;
  if (resource.disk !== undefined) text += `[${printDisk(resource.disk)}]`;
  if (resource.revocable === true) text += '{REV}';
  if (resource.shared === true) text += '<SHARED>';
  return `${text}:${printValue(resource)}`;
}

/** Formats a list of resources; `{}` if it is empty. */
export function printResourceList(resources: readonly Resource[] | undefined, allocatedTo?: string): string {
  if (resources === undefined || resources.length === 0) return '{}';
  return resources.map((resource) => printResource(resource, allocatedTo)).join('; ');
}

/** Formats resources that are allocated to one role. */
export function printResources(resources: Resources, allocatedTo?: string): string {
  return printResourceList(resourcesToMessages(resources), allocatedTo);
}

/** Formats resources in the JSON form of Mesos' v1 API, which some of Mesos' error messages use. */
export function printResourcesJson(resources: Resources, allocatedTo?: string): string {
  return JSON.stringify(lotsToJson(resources.lots, allocatedTo));
}

function printValue(resource: Resource): string {
  switch (resource.type) {
    case 'SCALAR':
      return printAmount(resource.scalar ?? 0);
    case 'RANGES':
      return `[${(resource.ranges ?? []).map(({ begin, end }) => `${begin}-${end}`).join(', ')}]`;
    case 'SET':
      return `{${(resource.set ?? []).join(', ')}}`;
  }
}

function printDisk({ source, persistence, volume }: DiskInfo): string {
  let text = source === undefined ? '' : printSource(source);
  if (persistence !== undefined) text += `${source === undefined ? '' : ','}${persistence.id}`;
  if (volume === undefined) return text;
  const { hostPath, containerPath, mode } = volume;
  return `${text}:${hostPath === undefined ? containerPath : `${hostPath}:${containerPath}:${mode.toLowerCase()}`}`;
}

function printSource(source: NonNullable<DiskInfo['source']>): string {
  const { type, vendor = '', id, profile } = source;
  if (type === 'UNKNOWN') return type;
  if (id !== undefined || profile !== undefined) return `${type}(${vendor},${id ?? ''},${profile ?? ''})`;
  const root = type === 'MOUNT' ? source.mount?.root : type === 'PATH' ? source.path?.root : undefined;
  return root === undefined ? type : `${type}:${root}`;
}
