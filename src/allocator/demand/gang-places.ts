/** Where the tasks of a gang fit: how many at once, on which value of an attribute. */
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

/** The places with one value of the attribute; without an attribute there is one value, the empty text. */
interface Places {
  readonly value: string;
  /** Tasks for which resources are free. */
  free: number;
  /** Tasks that would fit if nothing was in use. */
  total: number;
}

/**
 * The value on which the wanted tasks fit together: with `isTotal` if nothing was in use, otherwise now. Of several the
 * one with the most free places, then the first in the order of bytes. Null: none.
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
    // Without an attribute there are no other values to compare with.
    if (request.near === undefined && (isTotal ? places.total : places.free) >= request.wanted) break;
  }
  return byValue.values();
}

/** Whether the client may use a lot: by its reservation and the framework's capabilities. */
function usableBy({ framework, role }: Client): (lot: Lot) => boolean {
  const refined = framework.capabilities.has('RESERVATION_REFINEMENT');
  return ({ descriptor }) => {
    if (descriptor.refined && !refined) return false;
    return descriptor.reservedRole === null || isSelfOrAncestor(descriptor.reservedRole, role.name);
  };
}
