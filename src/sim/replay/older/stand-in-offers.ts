/** Offers that stand in for those of a recorded call, if the replay has made others. */
import type { Offer as AllocatorOffer } from '../../../allocator/model.js';
import { requestOfTask } from '../../../allocator/scheduler/requests/records.js';
import type { MasterEffect } from '../../../master/core/events.js';
import { activateFramework } from '../../../master/core/frameworks/frameworks.js';
import { tasksOf } from '../../../master/core/offers/accept.js';
import { openOffersOf } from '../../../master/core/offers/offer-table.js';
import { discardOffer } from '../../../master/core/offers/offers.js';
import { sendAllocation } from '../../../master/core/offers/send-offers.js';
import { releaseRooms } from '../../../master/core/preemption/room.js';
import type { Agent, Framework, MasterState, Offer } from '../../../master/core/state.js';
import type { Resource } from '../../../protocol/messages/common.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import { jobOfRequest } from '../../../base/request-id.js';
import type { OfferId } from '../../../protocol/schema/schema.js';
import { Resources } from '../../../resources/resources.js';
import { isVolume } from './needs.js';

/** What the offers of a recorded call must have been. */
export interface Wanted {
  readonly framework: Framework;
  readonly operations: readonly OperationMessage[];
  readonly needs: ReadonlyMap<Agent, Resources>;
}

function resourcesIn(operation: OperationMessage): readonly Resource[] {
  const { reserve, unreserve, create, destroy, growVolume, shrinkVolume } = operation;
  const resized = growVolume ?? shrinkVolume;
  if (resized !== undefined) return [resized.volume];

  const converted = (reserve ?? unreserve)?.resources ?? (create ?? destroy)?.volumes;
  return converted ?? tasksOf(operation)[0]?.resources ?? [];
}

/** The role of the offers, if the call shows it. */
export function namedRole(
  { allocator }: MasterState,
  { id: frameworkId, roles, usesQueue }: Framework,
  operations: readonly OperationMessage[],
): string | undefined {
  if (roles.size === 1) return [...roles][0];

  const resources = operations.flatMap(resourcesIn);
  const allocated = resources.find(({ allocationInfo }) => allocationInfo !== undefined)?.allocationInfo?.role;
  const [task] = usesQueue ? operations.flatMap(tasksOf) : [];
  const isQueued = (role: string): boolean => {
    return task !== undefined && allocator.queue.priorityOfTask({ frameworkId, role }, task.name) !== undefined;
  };
  const owners = resources.flatMap(({ reservations }) => reservations?.at(-1)?.role ?? []);
  const isReserved = (role: string): boolean =>
    owners.length > 0 && owners.every((owner) => `${role}/`.startsWith(`${owner}/`));
  return allocated ?? [...roles].find(isQueued) ?? [...roles].find(isReserved);
}

/** Whether the replay has made the wanted offers, with these ids. */
export function areOffered(state: MasterState, wanted: Wanted, ids: readonly OfferId[]): boolean {
  const { framework, operations, needs } = wanted;
  const offers = ids.flatMap((id) => state.offers.get(id) ?? []).filter((offer) => offer.framework === framework);
  const role = namedRole(state, framework, operations) ?? offers[0]?.role;
  const isWanted = ({ agent, gang, role: offeredRole }: Offer): boolean => {
    const isWhole = gang === null ? needs.size === 1 : gang === offers[0]!.gang && gang.offers.size === offers.length;
    return isWhole && needs.has(agent) && offeredRole === role;
  };
  if (offers.length < ids.length || !offers.every(isWanted)) return false;

  const [task] = framework.usesQueue ? operations.flatMap(tasksOf) : [];
  const job = task === undefined ? undefined : requestOfTask(task.name);
  if (job !== undefined && offers.some(({ planned }) => jobOfRequest(planned?.request ?? '') !== job)) return false;

  return [...needs].every(([agent, needed]) => {
    const there = offers.filter((offer) => offer.agent === agent);
    const offered = there.reduce((sum, { resources }) => sum.plus(resources), Resources.EMPTY);

    // Stated demand claims its volumes in the call.
    const isClaimed = role !== undefined && framework.demandRoles.has(role);
    return needed.minus(offered).lots.every((lot) => isClaimed && isVolume(lot) && !lot.descriptor.shared);
  });
}

/** Takes back what the replay has offered on an agent, or holds there for waiting work. */
export function clearAgent(state: MasterState, agent: Agent): void {
  const { preemption } = state.allocator;
  for (const offer of openOffersOf(agent)) {
    for (const one of [...(offer.gang?.offers ?? [offer])]) discardOffer(state, one);
  }

  for (const gathered of preemption.gatheredOn(agent.id)) preemption.returnGathered(gathered);

  for (const running of state.preemption?.running ?? []) {
    const there = running.rooms.filter((room) => room.agent === agent);
    releaseRooms(state, running, there);
  }
}

/** Offers the framework all that is free on the wanted agents. Returns no ids if it cannot get offers of them. */
export function makeOffers(state: MasterState, wanted: Wanted, effects: MasterEffect[]): OfferId[] {
  const { framework, operations, needs } = wanted;
  const { roles, suppressedRoles } = framework;
  const { preemption } = state.allocator;
  const role =
    namedRole(state, framework, operations) ?? [...roles].find((one) => !suppressedRoles.has(one)) ?? [...roles][0];
  if (role === undefined || !roles.has(role)) return [];

  activateFramework(state, framework);
  for (const agent of needs.keys()) clearAgent(state, agent);

  const client = { frameworkId: framework.id, role };
  const offers = [...needs.keys()].map(({ id: agentId, total }): AllocatorOffer => {
    const resources = preemption.available(agentId).plus(total.sharedOnly()).allocatableTo(role);
    return { ...client, agentId, resources, unavailability: null, ...(needs.size > 1 ? { gang: 0 } : {}) };
  });
  if (offers.some(({ resources }) => resources.isEmpty)) return [];

  for (const { agentId, resources } of offers) preemption.hold(client, agentId, resources);
  sendAllocation(state, { offers, inverseOffers: [] }, effects);
  return [...needs.keys()].flatMap((agent) => [...agent.offers].map(({ id }) => id));
}
