/**
 * Copies the descriptions of agents for the allocator's records, because callers may change their objects later.
 * Consecutive agents with equal capabilities share one set.
 */
import type { Attribute } from '../../resources/attributes.js';
import type { FaultDomain, Maintenance, Unavailability, Used } from '../model.js';

const NO_ATTRIBUTES: readonly Attribute[] = [];

export function copyAttributes(attributes: readonly Attribute[] = NO_ATTRIBUTES): readonly Attribute[] {
  return attributes.length === 0 ? NO_ATTRIBUTES : attributes.map(copyAttribute);
}

function copyAttribute(attribute: Attribute): Attribute {
  return attribute.type === 'RANGES' ? { ...attribute, ranges: attribute.ranges.slice() } : { ...attribute };
}

export function copyDomain(domain: FaultDomain | null): FaultDomain | null {
  return domain === null ? null : { region: domain.region, zone: domain.zone };
}

export function copyUsed({ frameworkId, role, resources }: Used): Used {
  return { frameworkId, role, resources };
}

export function maintenanceOf(unavailability: Unavailability | null): Maintenance | null {
  if (unavailability === null) return null;
  // The window is frozen because offers and views pass this same object to callers.
  return { unavailability: Object.freeze({ ...unavailability }), outstanding: new Set(), statuses: new Map() };
}

/** Converts lists of capabilities to sets. It reuses the previous set if the list is the same. */
export class CapabilitySets {
  private latestNames: readonly string[] = [];
  private latest: ReadonlySet<string> = new Set();

  of(names: readonly string[]): ReadonlySet<string> {
    const { latestNames } = this;
    let isSame = names.length === latestNames.length;
    for (let i = 0; isSame && i < names.length; i++) isSame = names[i] === latestNames[i];
    if (!isSame) {
      this.latestNames = names.slice();
      this.latest = new Set(names);
    }
    return this.latest;
  }
}
