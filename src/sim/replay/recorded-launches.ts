/**
 * Journals before 0.4 were written with other rules for offers. A journal has only the inputs of the master, so a
 * replay makes the offers itself, and they may differ from those that the recorded calls accept. Then the replay makes
 * an offer for the recorded tasks, and logs that. So it shows every task that was launched.
 */
import type { Offer as AllocatorOffer } from '../../allocator/model.js';
import { requestOfTask } from '../../allocator/scheduler/requests/records.js';
import { groupBy } from '../../base/group-by.js';
import type { MasterEffect, MasterEvent } from '../../master/core/events.js';
import { tasksOf } from '../../master/core/offers/accept.js';
import { discardOffer, sendAllocation } from '../../master/core/offers/offers.js';
import { reduceMaster } from '../../master/core/reduce.js';
import { warn } from '../../master/core/send.js';
import type { Framework, MasterState } from '../../master/core/state.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { OfferId } from '../../protocol/schema/schema.js';
import { resourcesFromMessages } from '../../resources/message-form.js';
import { addQuantities, containsQuantities, NO_QUANTITIES, type Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { jobOfRequest } from '../../protocol/messages/request-id.js';

/** The first version of journals that were written with today's scheduler and order of agents. */
export const RULES_SINCE_VERSION = 6;

/** The same for today's flow of offers. */
export const FLOW_SINCE_VERSION = 7;

/** Reduces the events of one journal. */
export class RecordedLaunches {
  /** The number of calls for which the replay has made other offers. */
  differences = 0;

  readonly reduce = (state: MasterState, event: MasterEvent, effects: MasterEffect[]): void => {
    reduceMaster(state, this.withRecordedOffers(state, event, effects), effects);
  };

  private withRecordedOffers(state: MasterState, event: MasterEvent, effects: MasterEffect[]): MasterEvent {
    if (event.type !== 'MessageReceived' || event.message.type !== 'ACCEPT') return event;

    const owner = state.links.get(event.link)?.owner;
    if (owner?.type !== 'framework') return event;

    const { message } = event;
    const tasks = (message.operations ?? []).flatMap(tasksOf);
    if (tasks.length === 0 || areOffered(state, owner.framework, message, tasks)) return event;

    const offerIds = offerAgents(state, owner.framework, tasks, effects);
    if (offerIds.length === 0) return event;

    this.differences++;
    warn(effects, 'this version would have decided differently; the replay follows the journal', {
      task: tasks[0]!.taskId,
    });
    return { ...event, message: { ...message, offerIds } };
  }
}

function sumOf(parts: readonly Resources[]): Quantities {
  return parts.reduce((sum, resources) => addQuantities(sum, resources.scalarQuantities()), NO_QUANTITIES);
}

/** Whether the offers of a call are open in the replay, and are for its tasks. */
function areOffered(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'ACCEPT'>,
  tasks: readonly TaskInfo[],
): boolean {
  const offers = call.offerIds.flatMap((id) => state.offers.get(id) ?? []);
  if (offers.length < call.offerIds.length || offers.some((offer) => offer.framework !== framework)) return false;
  if (offers.some(({ gang }) => gang !== null && gang.offers.size !== offers.length)) return false;

  const byAgent = groupBy(tasks, ({ agentId }) => agentId);
  if (offers.some(({ agentId }) => !byAgent.has(agentId))) return false;

  return [...byAgent].every(([agentId, own]) => {
    const there = offers.filter((offer) => offer.agentId === agentId);
    const request = framework.usesQueue ? requestOfTask(own[0]!.name) : undefined;
    if (request !== undefined && there.some(({ planned }) => jobOfRequest(planned?.request ?? '') !== request))
      return false;

    const offered = there.map(({ resources }) => resources);
    const needed = own.map(({ resources = [] }) => resourcesFromMessages(resources));
    const ports = needed.map((resources) => resources.filter(({ descriptor }) => descriptor.type !== 'SCALAR'));
    const hasPorts = ports.every((some) => some.isEmpty || offered.some((resources) => resources.contains(some)));
    return hasPorts && containsQuantities(sumOf(offered), sumOf(needed));
  });
}

function roleOf(
  { allocator }: MasterState,
  { id: frameworkId, roles }: Framework,
  { name, resources }: TaskInfo,
): string | undefined {
  const queued = [...roles].find((role) => allocator.queue.priorityOfTask({ frameworkId, role }, name) !== undefined);
  return queued ?? resources?.[0]?.allocationInfo?.role ?? [...roles][0];
}

/** Offers the framework all that is free on the agents of its tasks, in place of the offers that are open there. */
function offerAgents(
  state: MasterState,
  framework: Framework,
  tasks: readonly TaskInfo[],
  effects: MasterEffect[],
): OfferId[] {
  const { preemption } = state.allocator;
  const ids = [...new Set(tasks.map(({ agentId }) => agentId))];
  const role = roleOf(state, framework, tasks[0]!);
  if (role === undefined || !ids.every((id) => state.agents.get(id)?.active === true)) return [];

  const offers = ids.map((agentId): AllocatorOffer => {
    for (const offer of [...state.agents.get(agentId)!.offers]) discardOffer(state, offer);
    for (const gathered of preemption.gatheredOn(agentId)) preemption.returnGathered(gathered);

    const client = { frameworkId: framework.id, role };
    const resources = preemption.available(agentId).allocatableTo(role);
    preemption.hold(client, agentId, resources);
    return { ...client, agentId, resources, unavailability: null, ...(ids.length > 1 ? { gang: 0 } : {}) };
  });

  const before = new Set(framework.offers);
  sendAllocation(state, { offers, inverseOffers: [] }, effects);
  return [...framework.offers].filter((offer) => !before.has(offer)).map(({ id }) => id);
}
