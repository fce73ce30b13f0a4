/** Finds out whether all tasks of a gang fit at once, and on which value of its `near` attribute. */
import { compareUtf8 } from '../../base/utf8.js';
import type { Lot } from '../../resources/lot.js';
import type { Resources } from '../../resources/resources.js';
import { isSelfOrAncestor } from '../../resources/role-name.js';
import { amountsFor } from '../../resources/task-resources.js';
import { attributeValue, isExcluded } from '../filters/exclusion-masks.js';
import { countTasks } from './demand.js';
import type { Client, RequestRecord } from '../model.js';
import { barsOf, isOfferable, lacksOf } from '../program/send.js';
import type { AllocatorState } from '../state.js';

/** How many tasks fit on the agents with one value of the `near` attribute. Without `near`, the only value is ''. */
interface Places {
  readonly value: string;
  /** The number of tasks that fit into the free resources. */
  free: number;
  /** The number of tasks that would fit if the agents were idle. */
  total: number;
}

/**
 * Returns a value of the `near` attribute whose agents can take all wanted tasks, or null if there is none. With
 * `isTotal` the agents count as idle. Prefers the value with the most free places, then the first in byte order.
 */
export function findPlaces(
  state: AllocatorState,
  client: Client,
  request: RequestRecord,
  isTotal: boolean,
): string | null {
  let best: Places | null = null;
  for (const places of placesOf(state, client, request, isTotal)) {
    if ((isTotal ? places.total : places.free) < request.wanted) continue;
    const isBetter = best === null || places.free > best.free;
    if (isBetter || (places.free === best!.free && compareUtf8(places.value, best!.value) < 0)) best = places;
  }
  return best?.value ?? null;
}

function placesOf(state: AllocatorState, client: Client, request: RequestRecord, isTotal: boolean): Iterable<Places> {
  const byValue = new Map<string, Places>();
  const { framework, role } = client;
  const lacks = lacksOf(framework, role.name);
  const isConstrained = framework.constraints?.roles.includes(role.name) ?? false;
  const isUsable = usableBy(client);
  const tasksIn = (resources: Resources): number => {
    return countTasks(request, amountsFor(resources, isUsable), request.wanted);
  };
  for (const agent of state.agents.values()) {
    const value = request.near === undefined ? '' : attributeValue(agent, request.near);
    if (value === null || !isOfferable(state, agent) || (barsOf(state, agent) & lacks) !== 0) continue;
    if (request.excludes?.(agent) === true || (isConstrained && isExcluded(client, agent))) continue;
    let places = byValue.get(value);
    if (places === undefined) byValue.set(value, (places = { value, free: 0, total: 0 }));
    places.free += tasksIn(agent.available);
    if (isTotal) places.total += tasksIn(agent.total);
    // Without `near` there is only one value, so the search can stop once enough tasks fit.
    if (request.near === undefined && (isTotal ? places.total : places.free) >= request.wanted) break;
  }
  return byValue.values();
}

/** Returns a test of whether the client may use a lot, given its reservation and the framework's capabilities. */
function usableBy({ framework, role }: Client): (lot: Lot) => boolean {
  const refined = framework.capabilities.has('RESERVATION_REFINEMENT');
  return ({ descriptor }) => {
    if (descriptor.refined && !refined) return false;
    return descriptor.reservedRole === null || isSelfOrAncestor(descriptor.reservedRole, role.name);
  };
}
