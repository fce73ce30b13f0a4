/**
 * Resources in the format of Mesos' state endpoints: the sum for each name; `cpus`, `gpus`, `mem` and `disk` are always
 * present, revocable resources have separate names, ranges and sets are text.
 */
import { setOwn } from '../base/fields.js';
import { fromMilli } from './amount.js';
import { printRanges } from './print-text.js';
import { addRanges, NO_RANGES, type Ranges } from './ranges.js';
import type { Resources } from './resources.js';
import { addItems, type Items, NO_ITEMS } from './sets.js';

/** `{"cpus": 1.5, "gpus": 0, "mem": 128, "disk": 0, "ports": "[31000-31001]"}` */
export type ResourceModel = Record<string, number | string>;

/** The sums of some resources by name. A shared volume counts once, for any number of copies. */
export function resourceModel(resources: Resources): ResourceModel {
  const model: ResourceModel = { cpus: 0, gpus: 0, mem: 0, disk: 0 };
  addTo(model, resources.nonRevocable(), '');
  addTo(model, resources.revocable(), '_revocable');
  return model;
}

function addTo(model: ResourceModel, resources: Resources, suffix: string): void {
  for (const [name, milli] of resources.scalarQuantities()) setOwn(model, `${name}${suffix}`, fromMilli(milli));
  if (resources.lots.every(({ descriptor }) => descriptor.type === 'SCALAR')) return;

  const ranges = new Map<string, Ranges>();
  const sets = new Map<string, Items>();
  for (const lot of resources.lots) {
    const { name, type } = lot.descriptor;
    if (type === 'RANGES') ranges.set(name, addRanges(ranges.get(name) ?? NO_RANGES, lot.ranges));
    else if (type === 'SET') sets.set(name, addItems(sets.get(name) ?? NO_ITEMS, lot.items));
  }
  for (const [name, all] of ranges) setOwn(model, `${name}${suffix}`, printRanges(all));
  for (const [name, items] of sets) setOwn(model, `${name}${suffix}`, `{${items.join(', ')}}`);
}

/** The reserved resources by the role they are reserved for. */
export function reservedByRole(resources: Resources): Map<string, Resources> {
  const roles = new Set<string>();
  for (const { descriptor } of resources.lots) if (descriptor.reservedRole !== null) roles.add(descriptor.reservedRole);
  return new Map([...roles].map((role) => [role, resources.reserved(role)]));
}
