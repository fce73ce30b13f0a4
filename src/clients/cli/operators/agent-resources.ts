/** The free and reserved resources of an agent, as `/slaves` describes them. */
import { MeteError } from '../../../base/errors.js';
import type { AgentJson } from '../../../protocol/master-responses.js';
import type { Lot } from '../../../resources/lot.js';
import { parseResourcesJson } from '../../../resources/parse-json.js';
import { Resources } from '../../../resources/resources.js';
import { retype, toUnreserved } from '../../../resources/transform.js';

export interface AgentResources {
  /** Unreserved resources that no task uses; they may be offered. */
  readonly free: Resources;
  /** With volumes. */
  readonly reserved: Resources;
  readonly used: Resources;
}

export function resourcesOf(agent: AgentJson): AgentResources {
  const used = parseResourcesJson(agent.used_resources_full);
  const reserved = Object.values(agent.reserved_resources_full)
    .map((list) => parseResourcesJson(list))
    .reduce((sum, part) => sum.plus(part), Resources.EMPTY);
  return { free: parseResourcesJson(agent.unreserved_resources_full).minus(used.unreserved()), reserved, used };
}

/** Whether a lot is reserved at run time, not by `--resources` of its agent. */
export function isDynamic({ descriptor: { reservations } }: Lot): boolean {
  return reservations.at(-1)?.type === 'DYNAMIC';
}

export function isVolume({ descriptor: { disk } }: Lot): boolean {
  return disk?.persistence !== undefined;
}

/** `cpus:2; mem:1024`, without roles; `none` if there are none. */
export function amountsOf(resources: Resources): string {
  return resources.isEmpty ? 'none' : String(toUnreserved(resources));
}

/**
 * A part of resources, with their reservations and disks, that has the wanted amounts. Throws MeteError NOT_AVAILABLE
 * with what there is.
 */
export function takeFrom(pool: Resources, wanted: Resources, what: string): Resources {
  return wanted.lots.reduce((taken, lot) => {
    const rest = pool.minus(taken);
    const same = rest.lots.filter(({ descriptor: { name, type } }) => {
      return name === lot.descriptor.name && type === lot.descriptor.type;
    });
    const fitting = same.map((one) => Resources.of([retype(lot, one.descriptor)])).find((part) => rest.contains(part));
    if (fitting !== undefined) return taken.plus(fitting);
    const reason = pool.isEmpty ? `nothing is ${what}` : `only ${amountsOf(pool)} is ${what}`;
    const hint = 'request less; mete status AGENT shows its resources';
    throw new MeteError('NOT_AVAILABLE', { field: 'resources', value: String(Resources.of([lot])), reason, hint });
  }, Resources.EMPTY);
}
