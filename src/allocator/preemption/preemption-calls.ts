/**
 * What the master needs from the allocator to preempt tasks (docs/run/preemption.md). The allocator knows no tasks, so
 * the master chooses the victims. These calls do not check their arguments.
 */
import type { Quantities } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import { attributeValue } from '../filters/constraint-rows.js';
import { countTasks, requestAt, sendDemand, stateOf } from '../demand/demand.js';
import { refreshGang, stopGang } from '../demand/gangs.js';
import { recountAvailable, trackUsed } from '../offers/holdings.js';
import type { Client, DemandState, Offer, PlannedOffer, Used } from '../model.js';
import { addEnd } from '../scheduler/cluster/ends.js';
import { plannedAmounts } from '../scheduler/cluster/pools.js';
import { isBefore } from '../scheduler/order.js';
import { noteServed } from '../scheduler/requests/changes.js';
import { isQueued, type QueuedRecord, tasksByAgent, tierOf } from '../scheduler/requests/records.js';
import type { Quota } from '../roles/role-tree.js';
import { entryOf } from '../scheduler/views/view.js';
import { isFeasible } from '../scheduler/views/what-if.js';
import type { AllocatorState } from '../state.js';
import { triggerAll } from '../triggers.js';
import { viewWaitingClient } from '../explain/waiting-client.js';
import { consumedByRoles, heldByRoles } from './loads.js';
import { averageOf, type Sizes, sizesOf } from './sizes.js';
import { runTrial, type Trial, type TrialResult } from './trial.js';

export interface ClientName {
  readonly frameworkId: string;
  readonly role: string;
}

/** A request with wanted tasks. A gang wants all of them, whatever it has gathered. */
export interface WaitingRequest extends DemandState {
  /** Its position in the demand; in a queue its serial number. */
  readonly index: number;
  /** Only in a queue. */
  readonly sinceMs?: number;
  readonly maxPerAgent?: number;
}

/** The agents as one request sees them. */
export interface RequestView {
  readonly sizes: Sizes;
  /** The value of the attribute `near`, '' without one; null: the agent does not suit the request. */
  placeOf(agentId: string): string | null;
  /** How many more of its tasks may run on the agent; Infinity without `maxPerAgent`. */
  allowedOn(agentId: string): number;
  /** What the client's gang has gathered on the agent. */
  gathered(agentId: string): Resources;
  available(agentId: string): Resources;
}

function waitingRequestOf(state: AllocatorState, record: QueuedRecord): WaitingRequest {
  const {
    identity: { serial, sinceMs },
    queued: { maxPerAgent },
  } = record;
  const resources = averageOf(state, record);
  return { ...stateOf(record), resources, index: serial, sinceMs, ...(maxPerAgent === null ? {} : { maxPerAgent }) };
}

function allowedByAgent(record: QueuedRecord): (agentId: string) => number {
  const tasks = tasksByAgent(record);
  return (agentId) => (record.queued.maxPerAgent ?? Infinity) - (tasks.get(agentId) ?? 0);
}

export class PreemptionCalls {
  constructor(private readonly currentState: () => AllocatorState) {}

  private get state(): AllocatorState {
    return this.currentState();
  }

  /** The requests for which a client waits, in order; none if it is inactive or unknown. */
  waiting({ frameworkId, role }: ClientName): WaitingRequest[] {
    const client = this.state.frameworks.get(frameworkId)?.clients.get(role);
    if (client?.role.frameworks.isActive(frameworkId) !== true) return [];
    if (this.state.scheduler.queues.byClient.has(client)) return this.queued(client);
    return (client.demand ?? []).flatMap((request, index) => {
      if (request.wanted === 0) return [];
      // What a gang has gathered goes back before it gets room. A gang that was launched in part wants only the rest.
      const pieces = client.gang?.request === request ? [...client.gang.pieces.values()] : [];
      return [{ ...stateOf(request), index, wanted: pieces.reduce((sum, { tasks }) => sum + tasks, request.wanted) }];
    });
  }

  /** The request of a queue with this serial number; null if it does not wait, undefined if there is no queue. */
  queuedRequest({ frameworkId, role }: ClientName, serial: number): WaitingRequest | null | undefined {
    const client = this.state.frameworks.get(frameworkId)?.clients.get(role);
    const queue = client && this.state.scheduler.queues.byClient.get(client);
    if (queue === undefined) return undefined;
    const record = queue.bySerial.get(serial);
    return record === undefined || record.wanted === 0 || !queue.isActive ? null : waitingRequestOf(this.state, record);
  }

  /** The waiting requests of a queue in higher tiers than this one, the highest first; none without a queue. */
  above(name: ClientName, serial: number): WaitingRequest[] {
    const client = this.clientOf(name);
    const record = this.state.scheduler.queues.byClient.get(client)?.bySerial.get(serial);
    return record === undefined ? [] : this.queued(client, tierOf(record));
  }

  /** Without requests that no agent could run. */
  private queued(client: Client, aboveTier = -Infinity): WaitingRequest[] {
    const { board } = this.state.scheduler;
    const ofRole = [...(board?.queuesOf.get(client.role) ?? [])];
    const lanes = ofRole.flatMap((one) => (one.client === client && one.tier > aboveTier ? one.lanes : []));
    const entries = lanes.flatMap((lane) => (isFeasible(board!, lane) ? lane.entries : []));
    entries.sort((a, b) => b.tier - a.tier || (isBefore(a, b) ? -1 : 1));
    return entries.flatMap(({ record }) =>
      isQueued(record) && record.wanted > 0 ? [waitingRequestOf(this.state, record)] : [],
    );
  }

  /** Clients with another priority than 0: the next run offers them tasks with this priority. */
  prioritized(): (ClientName & { readonly priority: number })[] {
    const { roles, rerankedRoles } = this.state;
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
    return heldByRoles(this.state);
  }

  /** The quota consumption of the top-level roles; empty without quotas. Visits all agents. */
  consumption(): ReadonlyMap<string, Quantities> {
    return consumedByRoles(this.state);
  }

  quota(role: string): Quota {
    return this.state.roleTree.quota(role);
  }

  /** Agents on which the client has declined enough for a task of the request do not suit it. */
  view(name: ClientName, index: number): RequestView {
    const { state } = this;
    const client = this.clientOf(name);
    const request = requestAt(state, client, index);
    const lane = isQueued(request) ? entryOf(state, request)?.lane : null;
    const waiting = viewWaitingClient(state, client.framework, name.role);
    const declined = new Set<number>();
    for (const { agent, resources } of state.filters.ofClient(client)) {
      if (countTasks(request, amountsFor(resources), 1) > 0) declined.add(agent.index);
    }
    const allowedOn = isQueued(request) ? allowedByAgent(request) : (): number => Infinity;
    const sizes = sizesOf(state, request);
    return {
      sizes,
      allowedOn: (agentId) => Math.min(sizes.mostPerAgent, allowedOn(agentId)),
      placeOf(agentId) {
        if (!waiting.suits(agentId) || allowedOn(agentId) <= 0) return null;
        const agent = state.agents.get(agentId)!;
        if (request.excludes?.(agent) === true) return null;
        if (lane && (lane.excluded.has(agentId) || (!lane.isService && lane.avoided.has(agentId)))) return null;
        if (declined.has(agent.index)) return null;
        return request.near === undefined ? '' : attributeValue(agent, request.near);
      },
      gathered: (agentId) => client.gang?.pieces.get(agentId)?.resources ?? Resources.EMPTY,
      available: (agentId) => this.available(agentId),
    };
  }

  available(agentId: string): Resources {
    return this.state.agents.get(agentId)!.available.nonShared();
  }

  /** What the client would be offered; this allocator stays unchanged. */
  trial(name: ClientName, trial: Trial): TrialResult {
    const { state } = this;
    const client = this.clientOf(name);
    return runTrial(state, client, trial, sizesOf(state, requestAt(state, client, trial.request)).needOn);
  }

  /** What a gang has gathered on the agent and holds back. */
  gatheredOn(agentId: string): Used[] {
    const gang = this.state.gangs.gathering?.gang;
    const piece = gang?.pieces.get(agentId);
    if (gang === undefined || piece === undefined) return [];
    return [{ frameworkId: gang.client.framework.id, role: gang.client.role.name, resources: piece.resources }];
  }

  /** Frees what the client's gang has gathered. */
  returnGathered(name: ClientName): void {
    const { gang } = this.clientOf(name);
    if (gang !== null) stopGang(this.state, gang);
  }

  /** Allocates available resources to a client. `recoverResources` frees them. */
  hold({ frameworkId, role }: ClientName, agentId: string, resources: Resources): void {
    const { state } = this;
    const agent = state.agents.get(agentId)!;
    trackUsed(state, state.frameworks.get(frameworkId)!, agent, { frameworkId, role, resources });
    recountAvailable(state, agent);
  }

  /** Grants what a trial has offered, as a run would. REQUIRES: the resources are available. */
  grant(name: ClientName, index: number, result: TrialResult): Offer[] {
    const { state } = this;
    const client = this.clientOf(name);
    const request = requestAt(state, client, index);
    const { identity, id, durationMs = Infinity } = request;
    const endMs = state.clockMs + durationMs;
    const named = id === undefined ? {} : { request: id };
    const planned = identity && { serial: identity.serial, durationMs, endMs, ...named };
    const offers = result.offers.map(({ tasks, ...offer }): Offer => {
      if (isQueued(request)) noteServed(state, request, offer, Math.min(tasks, request.wanted));
      this.hold(name, offer.agentId, offer.resources);
      if (planned === undefined) return offer;
      const amounts = plannedAmounts(offer.resources);
      addEnd(state.scheduler, state.agents.get(offer.agentId)!, { client, endMs, isEstimate: false, amounts });
      return { ...offer, planned };
    });
    if (!isQueued(request)) request.wanted -= result.tasks;
    refreshGang(state, client);
    sendDemand(state, client);
    triggerAll(state);
    return offers;
  }

  /** The priority of the request for which the plan has made an offer; undefined if it is no longer stated. */
  plannedPriority({ frameworkId, role }: ClientName, { serial }: PlannedOffer): number | undefined {
    const client = this.state.frameworks.get(frameworkId)?.clients.get(role);
    const queued = client && this.state.scheduler.queues.byClient.get(client)?.bySerial.get(serial);
    const request = queued ?? client?.demand?.find(({ identity }) => identity?.serial === serial);
    return request && (request.priority ?? 0);
  }

  private clientOf({ frameworkId, role }: ClientName): Client {
    return this.state.frameworks.get(frameworkId)!.clients.get(role)!;
  }
}
