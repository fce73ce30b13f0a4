/**
 * What the master needs from the allocator to preempt tasks (docs/run/preemption.md). The allocator knows no tasks, so
 * the master chooses the victims. These calls do not check their arguments.
 */
import type { Quantities } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import { attributeValue } from '../filters/exclusion-masks.js';
import { countTasks, requestAt, sendDemand } from '../demand/demand.js';
import { countOfferFor } from '../demand/new-offers.js';
import { refreshGang, stopGang } from '../demand/gangs.js';
import { trackUsed } from '../offers/holdings.js';
import type { Client, Offer, PlannedOffer, Used } from '../model.js';
import { addEnd } from '../scheduler/cluster/ends.js';
import { afterMaintenance } from '../scheduler/cluster/filters.js';
import { plannedAmounts } from '../scheduler/cluster/sections.js';
import type { UserQueue } from '../scheduler/model.js';
import { outranks } from '../scheduler/order.js';
import { keptBy } from '../scheduler/pass/withheld.js';
import { noteServed } from '../scheduler/requests/changes.js';
import {
  addTimes,
  isQueued,
  keepsPlace,
  type QueuedRecord,
  tasksByAgent,
  tierOf,
} from '../scheduler/requests/records.js';
import type { Quota } from '../roles/role-tree.js';
import { updateCache } from '../scheduler/update.js';
import { entryOf } from '../scheduler/views/view.js';
import type { AllocatorState } from '../state.js';
import { triggerAll } from '../triggers.js';
import { viewWaitingClient } from '../explain/waiting-client.js';
import { limitBorrowers, type RightsOfWork } from './borrowers.js';
import { consumedByRoles, heldByRoles } from './loads.js';
import { inOrder, type Portion } from './shortage-order.js';
import {
  allShortages,
  recordsOf,
  renewed,
  searchKeyOf,
  type Shortage,
  shortagesOf,
  tasksStartingBy,
  type WaitingRequest,
  waitingRequestOf,
  waitingStated,
  wantedOf,
} from './shortages.js';
import { partFor, type Sizes, sizesOf } from './sizes.js';
import { runTrial, type Trial, type TrialResult } from './trial.js';

export interface ClientName {
  readonly frameworkId: string;
  readonly role: string;
}

/** The agents as one request sees them. */
export interface RequestView {
  readonly sizes: Sizes;
  /** Returns the agent's value of the `near` attribute ('' without `near`), or null if the agent is unsuitable. */
  placeOf(agentId: string): string | null;
  /** How many more tasks of the request may run on the agent. Infinity means no limit. */
  allowedOn(agentId: string): number;
  /** What the client's gang has gathered on the agent. */
  gathered(agentId: string): Resources;
  available(agentId: string): Resources;
}

function allowedByAgent(record: QueuedRecord): (agentId: string) => number {
  const tasks = tasksByAgent(record);
  return (agentId) => (record.queued.maxPerAgent ?? Infinity) - (tasks.get(agentId) ?? 0);
}

export class PreemptionCalls {
  constructor(private readonly settledState: () => AllocatorState) {}

  /** Returns the shortages that the last run has left, both of jobs and of frameworks that state demand. */
  shortages(): Shortage[] {
    return allShortages(this.settledState());
  }

  /** Returns the shortages of one client, in the tiers above `aboveTier`. */
  shortagesOf({ frameworkId, role }: ClientName, aboveTier?: number): Shortage[] {
    const state = this.settledState();
    const client = state.frameworks.get(frameworkId)?.clients.get(role);
    return client === undefined ? [] : shortagesOf(state, client, aboveTier);
  }

  /** Orders the tasks of shortages as a scheduler pass would. Jobs that were submitted after `byMs` are left out. */
  inOrder(shortages: readonly Shortage[], byMs: number): Portion[] {
    return inOrder(this.settledState(), shortages, byMs);
  }

  /** Returns the current state of a shortage from an earlier run, or null if none of its tasks still waits. */
  renewed(shortage: Shortage): Shortage | null {
    return renewed(this.settledState(), shortage);
  }

  /** The requests of a shortage in their order. Jobs that were submitted after `byMs` are left out. */
  *requestsOf(shortage: Shortage, byMs = Infinity): Generator<WaitingRequest> {
    for (const record of recordsOf(shortage, byMs))
      yield waitingRequestOf(this.settledState(), shortage.queue.client, record);
  }

  /** Counts the waiting tasks of a shortage, up to `most`. Jobs that were submitted after `byMs` are left out. */
  countWaiting(shortage: Shortage, byMs: number, most: number): number {
    let tasks = 0;
    for (const record of recordsOf(shortage, byMs)) {
      tasks += wantedOf(shortage.queue.client, record);
      if (tasks >= most) return most;
    }
    return tasks;
  }

  limitBorrowers(shortages: readonly Shortage[], rights: RightsOfWork): void {
    limitBorrowers(this.settledState(), shortages, rights);
  }

  /**
   * Updates the places that are kept for restarting services. Call it before preemptions collect resources, so that
   * they do not take what these services need.
   */
  updatePlaces(): void {
    const state = this.settledState();
    if ([...state.scheduler.queues.changed].some(keepsPlace)) updateCache(state);
  }

  searchKeyOf(shortage: Shortage): string {
    return searchKeyOf(this.settledState(), shortage);
  }

  tasksStartingBy(shortage: Shortage, byMs: number): number {
    return tasksStartingBy(this.settledState(), shortage, byMs);
  }

  /** What the waiting tasks of each role need, also those of stated requests that wait for earlier ones. */
  wantedByRoles(shortages: readonly Shortage[]): ReadonlyMap<string, Quantities> {
    const byRole = new Map(shortages.map(({ role }) => [role, new Map<string, number>()]));
    const stating = new Set<Client>();
    for (const shortage of shortages) {
      const { role, taskClass, queue, request } = shortage;
      if (taskClass === null) stating.add(queue.client);
      else addTimes(byRole.get(role)!, request.resources, this.countWaiting(shortage, Infinity, Infinity));
    }

    for (const client of stating) {
      const sum = byRole.get(client.role.name)!;
      for (const record of waitingStated(client)) addTimes(sum, record.resources, wantedOf(client, record));
    }
    return byRole;
  }

  /** Returns the part of `resources` that this many tasks of a request take. REQUIRES: the request has no layout. */
  partFor(name: ClientName, index: number, tasks: number, resources: Resources): Resources {
    const state = this.settledState();
    return partFor(state, requestAt(state, this.clientOf(name), index), tasks, resources);
  }

  /** Lists the clients whose priority is not 0. The next run's offers to them are for tasks with that priority. */
  prioritized(): (ClientName & { readonly priority: number })[] {
    const { roles, rerankedRoles } = this.settledState();
    const found = [];
    for (const role of roles.values()) {
      if (!role.hasPriorities && !rerankedRoles.has(role)) continue;
      for (const { framework, priority } of role.clients) {
        if (priority !== 0) found.push({ frameworkId: framework.id, role: role.name, priority });
      }
    }
    return found;
  }

  /** What the clients of each role hold, without the roles below it. */
  heldByRoles(): ReadonlyMap<string, Quantities> {
    return heldByRoles(this.settledState());
  }

  /** The quota consumption of the top-level roles; empty without quotas. */
  consumption(): ReadonlyMap<string, Quantities> {
    return consumedByRoles(this.settledState());
  }

  quota(role: string): Quota {
    return this.settledState().roleTree.quota(role);
  }

  /**
   * Returns a request's view of the agents. An agent is unsuitable if the client has declined enough for a task on it.
   */
  view(name: ClientName, index: number): RequestView {
    const state = this.settledState();
    const client = this.clientOf(name);
    const request = requestAt(state, client, index);
    const taskClass = entryOf(state, request)?.taskClass;
    const waiting = viewWaitingClient(state, client.framework, name.role);
    const declined = new Set<number>();
    for (const { agent, resources } of state.filters.ofClient(client)) {
      if (countTasks(request, amountsFor(resources), 1) > 0) declined.add(agent.index);
    }
    const allowedOn = isQueued(request) ? allowedByAgent(request) : (): number => Infinity;
    const sizes = sizesOf(state, request);
    const queue = { client, tier: tierOf(request) };
    return {
      sizes,
      allowedOn: (agentId) => Math.min(sizes.mostPerAgent, allowedOn(agentId)),
      placeOf(agentId) {
        if (!waiting.suits(agentId) || allowedOn(agentId) <= 0) return null;
        const agent = state.agents.get(agentId)!;
        if (request.excludes?.(agent) === true) return null;
        if (taskClass && (taskClass.excluded.has(agentId) || (!taskClass.isService && taskClass.avoided.has(agentId))))
          return null;
        if (declined.has(agent.index)) return null;

        const host = state.scheduler.cache?.hostOf.get(agent.index);
        if (taskClass && host && afterMaintenance(taskClass, host, state.clockMs) > state.clockMs) return null;

        return request.near === undefined ? '' : attributeValue(agent, request.near);
      },
      gathered: (agentId) => client.gang?.pieces.get(agentId)?.resources ?? Resources.EMPTY,
      available: (agentId) => this.availableTo({ queue }, agentId),
    };
  }

  available(agentId: string): Resources {
    return this.settledState().agents.get(agentId)!.available.nonShared();
  }

  /** Returns an agent's free resources, minus those kept for restarting services that the shortage does not outrank. */
  availableTo({ queue }: { readonly queue: Pick<UserQueue, 'client' | 'tier'> }, agentId: string): Resources {
    const { scheduler, agents } = this.settledState();
    const host = scheduler.cache?.hostOf.get(agents.indexOf(agentId));
    const places = host?.parts.filter(({ claim }) => claim.kind === 'place' && !outranks(queue, claim.owner)) ?? [];
    const available = this.available(agentId);
    return places.length === 0 ? available : available.minus(keptBy(scheduler.cache!, host!, places));
  }

  /** Returns what the client would be offered after a preemption, without changing this allocator. */
  trial(name: ClientName, trial: Trial): TrialResult {
    const state = this.settledState();
    const client = this.clientOf(name);
    return runTrial(state, client, trial, sizesOf(state, requestAt(state, client, trial.request)).needOn);
  }

  /** What a gang has gathered on the agent and holds back. */
  gatheredOn(agentId: string): Used[] {
    const gang = this.settledState().gangs.gathering?.gang;
    const piece = gang?.pieces.get(agentId);
    if (gang === undefined || piece === undefined) return [];
    return [{ frameworkId: gang.client.framework.id, role: gang.client.role.name, resources: piece.resources }];
  }

  /** Frees what the client's gang has gathered. */
  returnGathered(name: ClientName): void {
    const { gang } = this.clientOf(name);
    if (gang !== null) stopGang(this.settledState(), gang);
  }

  /** Allocates available resources to a client. `recoverResources` frees them. */
  hold({ frameworkId, role }: ClientName, agentId: string, resources: Resources): void {
    const state = this.settledState();
    const agent = state.agents.get(agentId)!;
    trackUsed(state, state.frameworks.get(frameworkId)!, agent, { frameworkId, role, resources });
  }

  /** Grants what a trial has offered, as a run would. REQUIRES: the resources are available. */
  grant(name: ClientName, index: number, result: TrialResult): Offer[] {
    const state = this.settledState();
    const client = this.clientOf(name);
    const request = requestAt(state, client, index);
    const { identity, id, durationMs = Infinity } = request;
    const endMs = state.clockMs + durationMs;
    const named = id === undefined ? {} : { request: id };
    const planned = identity && { serial: identity.serial, durationMs, endMs, ...named };
    const offers = result.offers.map(({ tasks, ...offer }): Offer => {
      if (isQueued(request)) noteServed(state, request, offer, Math.min(tasks, request.wanted));
      else countOfferFor(state, client, request, { ...offer, planned }, tasks);
      this.hold(name, offer.agentId, offer.resources);
      if (planned === undefined) return offer;
      const amounts = plannedAmounts(offer.resources);
      addEnd(state.scheduler, state.agents.get(offer.agentId)!, { client, endMs, isEstimate: false, amounts });
      return { ...offer, planned };
    });
    refreshGang(state, client);
    sendDemand(state, client);
    triggerAll(state);
    return offers;
  }

  /** The priority of the request for which the plan has made an offer; undefined if it is no longer stated. */
  plannedPriority({ frameworkId, role }: ClientName, { serial }: PlannedOffer): number | undefined {
    const state = this.settledState();
    const client = state.frameworks.get(frameworkId)?.clients.get(role);
    const queued = client && state.scheduler.queues.byClient.get(client)?.bySerial.get(serial);
    const request = queued ?? client?.demand?.find(({ identity }) => identity?.serial === serial);
    return request && (request.priority ?? 0);
  }

  private clientOf({ frameworkId, role }: ClientName): Client {
    return this.settledState().frameworks.get(frameworkId)!.clients.get(role)!;
  }
}
