/** The allocator calls with which the master manages job queues (docs/run/queue.md). They are not public API. */
import { checkRequest } from '../demand/demand-checks.js';
import { wantedTasksOf } from '../demand/demand.js';
import { compareRequest, demandIn, type StatedDemand, type UnmetRequest } from '../demand/stated-demand.js';
import { constraintCompiler } from '../filters/offer-constraints.js';
import type { Client, DemandRequest } from '../model.js';
import type { ClientName } from '../preemption/preemption-calls.js';
import type { AllocatorState } from '../state.js';
import { triggerAll } from '../triggers.js';
import { hasPromises, promisesOf, recoverPromises } from './claims/promises.js';
import { checkSchedulerInvariants } from './invariants.js';
import type { Gpu } from './model.js';
import { type AgentCondition, canDoWithout, setCondition } from './requests/agent-conditions.js';
import { noteTaskEnd, type OpenOffer, putRequest, queueOf, removeRecord } from './requests/changes.js';
import { type LayoutFields, type Queue, type QueueFields, requestOfTask } from './requests/records.js';
import type { PromisedStart } from './table.js';
import { explainQueued, type QueueExplanation } from './views/explain.js';
import { type LayoutCapacity, capacityForLayout } from './views/layout-capacity.js';
import { positionsOf } from './views/positions.js';
import { entryOf, type PlannedStartView, viewOf } from './views/view.js';

export class QueueCalls {
  constructor(private readonly settledState: () => AllocatorState) {}

  has(name: ClientName): boolean {
    return this.find(name) !== undefined;
  }

  /**
   * Adds or replaces a request, whose `count` may be 0. `open` lists the unanswered offers for the request.
   *
   * Returns true if those offers stay valid. Returns false if the request is new or its task requirements have changed;
   * the caller must then rescind the offers. Throws MeteError if the request is invalid.
   *
   * REQUIRES: the client's stated demand is an empty list, so that all its requests come through its job queue.
   */
  put(
    name: ClientName,
    request: DemandRequest & { readonly id: string },
    fields: QueueFields,
    open: readonly OpenOffer[],
  ): boolean {
    const state = this.settledState();
    const isSame = putRequest(state, this.clientOf(name)!, request, fields, open);
    if (request.count > 0 || state.scheduler.withheld.size > 0) triggerAll(state);
    return isSame;
  }

  /** The requests that a framework has made in a role. For a job queue, `id` narrows the result to one request. */
  demand(name: ClientName, id: string | undefined): StatedDemand {
    return demandIn(this.settledState(), this.clientOf(name)!, id);
  }

  /** How many tasks a client wants to start, according to its job queue or stated demand. Null if it has neither. */
  wantedTasks(name: ClientName): number | null {
    const client = this.clientOf(name);
    return client === undefined ? null : wantedTasksOf(this.settledState(), client);
  }

  /** The serial number of a request, which its offers carry in `planned.serial`. */
  serialOf(name: ClientName, id: string): number | undefined {
    return this.find(name)?.byId.get(id)?.identity.serial;
  }

  remove(name: ClientName, id: string): void {
    const record = this.find(name)?.byId.get(id);
    if (record === undefined) return;
    const state = this.settledState();
    removeRecord(state, record);
    if (state.scheduler.queues.waiting.has(record)) triggerAll(state);
  }

  /** Sets the agents to avoid for all of a client's requests. `failing` maps each agent id to the reason. */
  setFailing(name: ClientName, failing: ReadonlyMap<string, string>): void {
    const state = this.settledState();
    const queue = queueOf(state, this.clientOf(name)!);
    const isSame = failing.size === queue.failing.size && [...failing.keys()].every((id) => queue.failing.has(id));
    queue.failing = failing;
    if (isSame) return;
    state.scheduler.outdate();
    triggerAll(state);
  }

  /** The reason why queued requests avoid this agent (see `setFailing`); null if no queue avoids it. */
  failureOf(agentId: string): string | null {
    for (const { failing } of this.settledState().scheduler.queues.byClient.values()) {
      if (failing.has(agentId)) return failing.get(agentId)!;
    }
    return null;
  }

  /** Reset the condition of an agent when it is removed. */
  setCondition(agentId: string, condition: AgentCondition): void {
    setCondition(this.settledState(), agentId, condition);
  }

  /** Whether an agent is silent, and answering agents could run all that a framework has stated in this role. */
  canDoWithout(name: ClientName, agentId: string): boolean {
    return canDoWithout(this.settledState(), this.clientOf(name)!, agentId);
  }

  /** Records the GPUs that an agent has reported. They are stored only if the agent has several GPU models. */
  setGpus(agentId: string, gpus: readonly Gpu[]): void {
    const state = this.settledState();
    const { scheduler, agents } = state;
    const index = agents.indexOf(agentId);
    const isMixed = gpus.some(({ model }) => model !== gpus[0]!.model);
    if (!isMixed && !scheduler.gpus.has(index)) return;

    if (isMixed) scheduler.gpus.set(index, gpus);
    else scheduler.gpus.delete(index);
    scheduler.touchAgent(index);
    if (scheduler.queues.waiting.size > 0) triggerAll(state);
  }

  /** Records the end of a task. `taskId` is null if the task's resources should not be kept for a restart. */
  taskEnded(name: ClientName, taskName: string, agentId: string, taskId: string | null = null): void {
    const record = this.find(name)?.byId.get(requestOfTask(taskName));
    if (record !== undefined) noteTaskEnd(this.settledState(), record, agentId, taskId);
  }

  isTaskOfService(name: ClientName, taskName: string): boolean {
    return this.find(name)?.byId.get(requestOfTask(taskName))?.queued.isService ?? false;
  }

  /** The current priority of the request to which a task belongs; undefined if no such request is queued. */
  priorityOfTask(name: ClientName, taskName: string): number | undefined {
    const record = this.find(name)?.byId.get(requestOfTask(taskName));
    return record && (record.priority ?? 0);
  }

  /**
   * The planned start time of a request; null if it has none. The time comes from the request's claim, or else from an
   * estimate. `isPromise` turns the estimate off, so that a request without a claim gives null.
   */
  plannedStart(name: ClientName, id: string, isPromise = false): PlannedStartView | null {
    return viewOf(this.settledState(), this.find(name)?.byId.get(id), isPromise);
  }

  hasPromises(): boolean {
    return hasPromises(this.settledState());
  }

  /** The start times promised to waiting jobs. The master stores them, so that they still hold after a failover. */
  promises(): PromisedStart[] {
    return promisesOf(this.settledState());
  }

  /**
   * Restores the start times that the previous leader promised to waiting jobs. The agents on which these jobs are to
   * start have `waitMs` to reregister.
   */
  recoverPromises(promises: readonly PromisedStart[], waitMs: number): void {
    recoverPromises(this.settledState(), promises, waitMs);
  }

  /** Returns a function that looks up a request's current queue position, or Infinity if the request is not waiting. */
  positions(): (name: ClientName, id: string) => number {
    const state = this.settledState();
    const positions = positionsOf(state);
    return (name, id) => {
      const entry = entryOf(state, this.find(name)?.byId.get(id));
      return (entry && positions.get(entry)) ?? Infinity;
    };
  }

  /** Explains why a request cannot start yet. Returns null if the request is not waiting. */
  explain(name: ClientName, id: string): QueueExplanation | null {
    const record = this.find(name)?.byId.get(id);
    return record === undefined ? null : explainQueued(this.settledState(), record);
  }

  /**
   * Checks whether an idle cluster could run one task or gang of the request in this role. Returns null if so, and
   * otherwise the reason. `among` restricts the check to these agent ids. Throws MeteError if the request is invalid.
   */
  compare(role: string, request: DemandRequest, maxPerAgent?: number, among?: Set<string>): UnmetRequest | null {
    const state = this.settledState();
    const record = checkRequest('request', request, constraintCompiler(state.settings.offerConstraintLimits));
    const excludes: typeof record.excludes = (agent) =>
      among?.has(agent.id) === false || record.excludes?.(agent) === true;
    return compareRequest(state, role, { ...record, excludes }, maxPerAgent);
  }

  /**
   * How many tasks of a request would fit in an idle cluster, given its per-agent requirements (`layout`), such as
   * exclusive use. Throws MeteError if the request is invalid.
   */
  compareLayout(role: string, request: DemandRequest, layout: LayoutFields): LayoutCapacity {
    const state = this.settledState();
    const record = checkRequest('request', request, constraintCompiler(state.settings.offerConstraintLimits));
    return capacityForLayout(state, role, record, layout);
  }

  /** Throws MeteError (INTERNAL) if the records of the scheduler contradict each other. For tests and simulations. */
  checkInvariants(): void {
    checkSchedulerInvariants(this.settledState());
  }

  private clientOf({ frameworkId, role }: ClientName): Client | undefined {
    return this.settledState().frameworks.get(frameworkId)?.clients.get(role);
  }

  private find(name: ClientName): Queue | undefined {
    const client = this.clientOf(name);
    return client && this.settledState().scheduler.queues.byClient.get(client);
  }
}
