/**
 * HierarchicalAllocator: Mesos' two-stage hierarchical allocator as a library. This class has the calls that change
 * the state, allocator-queries.ts those that read it. It checks arguments and delegates to frameworks.ts, agents.ts,
 * allocated-resources.ts, quota.ts, inverse-offers.ts and run.ts.
 *
 * It is deterministic: the same calls with the same arguments give the same offers with either engine. There are no
 * callbacks and no clock: `run` and `allocate` return the offers, and time is an argument. Invalid arguments throw a
 * MeteError and leave the state unchanged.
 */
import { invalid } from '../base/errors.js';
import type { Conversion, Operation } from '../resources/operations.js';
import type { Resources } from '../resources/resources.js';
import {
  checkAgentBatch,
  checkAgentIds,
  checkAgentOptions,
  checkAgentUpdate,
  checkBatchUpdate,
  checkUses,
} from './checks/agent-checks.js';
import * as agents from './agents/agents.js';
import { addAgent, addAgents } from './agents/new-agents.js';
import * as operations from './offers/allocated-resources.js';
import { AllocatorQueries, closed } from './allocator-queries.js';
import { CallChecks } from './checks/call-checks.js';
import { checkId, checkResources, checkTime } from './checks/checks.js';
import { checkEndedTasks, checkLaunchedTasks, isListLike } from './checks/task-columns.js';
import type { Verdict } from './engine/explaining-visit.js';
import { explainingEngine, type Explanation, nameVerdicts } from './explain/explain.js';
import * as frameworks from './roles/frameworks.js';
import {
  checkConversions,
  checkFilters,
  checkFlag,
  checkForce,
  checkFrameworkOptions,
  checkFrameworkUpdate,
  checkList,
  checkOperations,
  checkRequests,
  checkResourcesOf,
  checkRoleUsages,
  checkText,
  checkUnavailability,
  checkWeights,
  listOfHostnames,
  quotaOf,
  quotasOf,
} from './checks/input-checks.js';
import * as inverse from './offers/inverse-offers.js';
import type {
  AgentBatch,
  AgentOptions,
  AgentUpdate,
  Allocation,
  DemandRequest,
  EndedTasks,
  ExpectedEnd,
  Filters,
  FrameworkOptions,
  FrameworkUpdate,
  HeldResources,
  InverseOfferResponse,
  LaunchedTasks,
  OfferRows,
  PlainDemandRequest,
  QuotaAmounts,
  ReturnedOffer,
  Unavailability,
  Used,
} from './model.js';
import { checkEnd, checkExpectedEnds, checkHeld } from './scheduler/cluster/checks.js';
import { expectEnds, moveEnd } from './scheduler/cluster/ends.js';
import { PreemptionCalls } from './preemption/preemption-calls.js';
import * as quota from './roles/quota.js';
import { OfferColumns } from './offers/offer-rows.js';
import { OptimisticCalls } from './offers/optimistic-calls.js';
import { answerOffer, answerRows } from './offers/answers.js';
import {
  checkOffer,
  isOffer,
  recoverOffers,
  recoverOpen,
  recoverResources,
  recoverRows,
  releaseTasks,
} from './offers/returned-offers.js';
import { SteeringCalls } from './offers/steering-calls.js';
import * as runs from './run.js';
import type { AllocatorSnapshot } from './snapshot/snapshot-format.js';
import { optionsFor, restoreInto } from './snapshot/snapshot.js';
import { type AllocatorOptions, createState } from './state.js';
import type { OfferedResources } from './demand/new-offers.js';
import { setUsage } from './roles/usage.js';
import type { RoleUsage } from './roles/usage-table.js';
import type { AwaitedFrameworks } from './filters/windows.js';

function checkRows(offers: OfferRows, rows: ArrayLike<number> | null): asserts offers is OfferColumns {
  if (!(offers instanceof OfferColumns)) {
    throw invalid('offers', offers, 'it is not a table of offers', 'give the result of runRows or allocateRows');
  }
  if (rows !== null && !isListLike(rows)) {
    throw invalid('rows', rows, 'it is not a list', 'give a list of row numbers, or null for all');
  }
}

export class HierarchicalAllocator extends AllocatorQueries {
  /** Checks the arguments of calls without changes, for callers that store them first. */
  readonly checks: CallChecks;
  /** For the master's preemption; not part of the library's interface. */
  readonly preemption: PreemptionCalls;
  /** For the master's offers; not part of the library's interface. */
  readonly steering: SteeringCalls;
  /** For the master's optimistic offers; not part of the library's interface. */
  readonly optimistic: OptimisticCalls;

  /** Throws MeteError (INVALID_ARGUMENT) for options out of range. */
  constructor(options: AllocatorOptions) {
    super(createState(options));
    this.checks = new CallChecks(() => this.settledState());
    this.preemption = new PreemptionCalls(() => this.settledState());
    this.steering = new SteeringCalls(() => this.settledState(), this.returns);
    this.optimistic = new OptimisticCalls(() => this.settledState());
  }

  /** Processes what is due at `atMs`: a pending event-driven run, expired filters, the batch. Time never goes back. */
  run(atMs: number, awaited?: AwaitedFrameworks): Allocation {
    if (this.isClosed) closed();
    return this.opened(runs.runRows(this.settledState(), atMs, awaited)).toAllocation();
  }

  /** Works like `run`, but returns the offers as rows. */
  runRows(atMs: number, awaited?: AwaitedFrameworks): OfferRows {
    if (this.isClosed) closed();
    return this.opened(runs.runRows(this.settledState(), atMs, awaited));
  }

  /** Runs a batch over all agents at `atMs`, regardless of the timer; the next batch is one interval later. */
  allocate(atMs: number, awaited?: AwaitedFrameworks): Allocation {
    if (this.isClosed) closed();
    return this.opened(runs.allocateRows(this.settledState(), atMs, awaited)).toAllocation();
  }

  /** Works like `allocate`, but returns the offers as rows. */
  allocateRows(atMs: number, awaited?: AwaitedFrameworks): OfferRows {
    if (this.isClosed) closed();
    return this.opened(runs.allocateRows(this.settledState(), atMs, awaited));
  }

  private opened(offers: OfferColumns): OfferColumns {
    this.returns.returnedRows.adopt(offers);
    return this.returns.openRows.replace(offers);
  }

  /**
   * The offers that `run` would return at `atMs` (`allocate`, with `isBatch`), and the reasons for and against each.
   * Works on a copy and evaluates every agent; this allocator stays unchanged.
   */
  explain(atMs: number, isBatch = false, awaited?: AwaitedFrameworks): Explanation {
    const asked: Verdict[] = [];
    const options = { ...this.settledState().settings, engine: explainingEngine(asked), incremental: false };
    const copy = HierarchicalAllocator.restore(this.snapshot(), options);
    const allocation = isBatch ? copy.allocate(atMs, awaited) : copy.run(atMs, awaited);
    return { allocation, asked: nameVerdicts(copy.settledState(), asked) };
  }

  /** Adds a framework; if active, a run over all agents becomes pending. Throws ALREADY_EXISTS, INVALID_ROLE … */
  addFramework(options: FrameworkOptions): void {
    checkFrameworkOptions(options);
    frameworks.addFramework(this.settledState(), options);
  }

  /** Changes roles, capabilities, suppressed roles, minimums and constraints of a framework in place. */
  updateFramework(frameworkId: string, update: FrameworkUpdate): void {
    checkFrameworkUpdate(update);
    frameworks.updateFramework(this.settledState(), frameworkId, update);
  }

  /** Removes a framework with its filters; its resources become available. */
  removeFramework(frameworkId: string): void {
    frameworks.removeFramework(this.settledState(), frameworkId);
  }

  activateFramework(frameworkId: string): void {
    frameworks.activateFramework(this.settledState(), frameworkId);
  }

  /** Deactivates a framework: it keeps its resources, gets no offers and loses its filters. */
  deactivateFramework(frameworkId: string): void {
    frameworks.deactivateFramework(this.settledState(), frameworkId);
  }

  addAgent(options: AgentOptions): void {
    checkAgentOptions(options);
    addAgent(this.settledState(), options);
  }

  /** Adds equal agents, all or none; as `addAgent` for each of them, but faster. */
  addAgents(batch: AgentBatch): void {
    checkAgentBatch(batch);
    addAgents(this.settledState(), batch);
  }

  updateAgent(agentId: string, update: AgentUpdate): void {
    checkAgentUpdate(update);
    agents.updateAgents(this.settledState(), [agentId], update, 'agentId');
  }

  /** Gives agents the same update, all or none; as `updateAgent` for each of them, but faster. */
  updateAgents(ids: readonly string[], update: AgentUpdate): void {
    checkAgentIds(ids);
    checkBatchUpdate(update);
    agents.updateAgents(this.settledState(), ids, update, 'ids');
  }

  removeAgent(agentId: string): void {
    agents.removeAgent(this.settledState(), agentId);
  }

  activateAgent(agentId: string): void {
    agents.setAgentActive(this.settledState(), agentId, true);
  }

  /** The agent is not offered until it is activated again. */
  deactivateAgent(agentId: string): void {
    agents.setAgentActive(this.settledState(), agentId, false);
  }

  addResourceProvider(agentId: string, total: Resources, used: readonly Used[] = []): void {
    checkUses(used);
    agents.addResourceProvider(this.settledState(), agentId, total, used);
  }

  /** Only agents with these hostnames are offered; null offers all. */
  updateWhitelist(hostnames: Iterable<string> | null): void {
    agents.updateWhitelist(this.settledState(), listOfHostnames(hostnames));
  }

  /** Checks the ids and otherwise ignores the call, as Mesos does. */
  requestResources(frameworkId: string, requests: readonly { readonly agentId?: string }[]): void {
    checkRequests(requests);
    frameworks.requestResources(this.settledState(), frameworkId, requests);
  }

  /**
   * Applies conversions to resources that the framework holds (docs/internals/allocator.md). Throws NOT_HELD,
   * NOT_AVAILABLE.
   */
  updateAllocation(
    frameworkId: string,
    agentId: string,
    role: string,
    offered: Resources,
    conversions: readonly Conversion[],
  ): void {
    checkText('role', role);
    checkConversions(conversions);
    operations.updateAllocation(this.settledState(), frameworkId, agentId, role, offered, conversions);
  }

  /** Applies an operator's operations to free resources. Throws NOT_AVAILABLE if the resources are not free. */
  updateAvailable(agentId: string, list: readonly Operation[]): void {
    checkOperations(list);
    operations.updateAvailable(this.settledState(), agentId, list);
  }

  updateUnavailability(agentId: string, unavailability: Unavailability | null): void {
    checkUnavailability(unavailability);
    agents.updateUnavailability(this.settledState(), agentId, unavailability);
  }

  updateInverseOffer(
    agentId: string,
    frameworkId: string,
    status: InverseOfferResponse | null,
    filters: Filters | null = null,
  ): void {
    checkFilters(filters);
    inverse.updateInverseOffer(this.settledState(), agentId, frameworkId, status, filters);
  }

  /**
   * Recovers resources from a framework. With `filters` they are not offered to it again for `refuseSeconds` (5 if
   * absent). `isUnused`: they are from an offer, not from an ended task, and count as demand again. Throws NOT_HELD,
   * and INVALID_ARGUMENT for the rest of an offer if the stated demand has several sizes: use `answerOffer` then.
   */
  recoverResources(
    frameworkId: string,
    agentId: string,
    role: string,
    resources: Resources,
    filters: Filters | null = null,
    isUnused = filters !== null,
  ): void {
    checkFilters(filters);
    checkFlag('isUnused', isUnused);
    // The names of an open offer are valid. Checking them would read the strings, which misses the CPU cache.
    const row = this.returns.openRows.find(frameworkId, agentId, role, resources);
    if (row >= 0 && recoverOpen(this.returns, row, resources, filters, isUnused)) return;

    checkId('frameworkId', frameworkId);
    checkId('agentId', agentId);
    checkText('role', role);
    checkResources('resources', resources);
    recoverResources(this.returns, { frameworkId, agentId, role, resources }, filters, isUnused);
  }

  /**
   * Answers an offer. Its framework keeps what the tasks use, and they count against its stated demand. The rest is
   * recovered as by `recoverOffers`. Throws NOT_HELD, which names the offer or the task.
   */
  answerOffer(offer: ReturnedOffer, tasks: readonly Resources[], filters: Filters | null = null): void {
    if (!isOffer(offer)) checkOffer('offer', offer);
    checkList('tasks', tasks, checkResourcesOf);
    checkFilters(filters);
    answerOffer(this.returns, offer, tasks, filters);
  }

  /** Recovers unused offers, all or none; as `recoverResources` for each of them, but faster. Throws NOT_HELD. */
  recoverOffers(offers: readonly ReturnedOffer[], filters: Filters | null = null): void {
    checkFilters(filters);
    recoverOffers(this.returns, offers, filters);
  }

  /**
   * As `recoverOffers` for rows of `runRows` or `allocateRows`; null: all rows. Throws NOT_HELD, which
   * names the row, also if it was answered or recovered before.
   */
  recoverRows(offers: OfferRows, rows: ArrayLike<number> | null = null, filters: Filters | null = null): void {
    checkRows(offers, rows);
    checkFilters(filters);
    recoverRows(this.returns, offers, rows, filters);
  }

  /**
   * Answers rows of offers (null: all), all or none. Their frameworks keep what the tasks use, and the rest is
   * recovered as by `recoverRows`. Throws NOT_HELD, which names the row or the task.
   */
  answerRows(
    offers: OfferRows,
    rows: ArrayLike<number> | null,
    tasks: LaunchedTasks,
    filters: Filters | null = null,
  ): void {
    checkRows(offers, rows);
    checkLaunchedTasks(tasks);
    checkFilters(filters);
    answerRows(this.returns, offers, rows, tasks, filters);
  }

  /**
   * Recovers ended tasks, all or none; as `recoverResources` for each, but faster. Throws NOT_HELD, naming the task.
   */
  releaseTasks(tasks: EndedTasks): void {
    checkEndedTasks(tasks);
    releaseTasks(this.returns, tasks);
  }

  /** Suppresses offers in these roles (all if none is named) until they are revived. Filters stay. */
  suppressOffers(frameworkId: string, roles: readonly string[] = []): void {
    frameworks.suppressOffers(this.settledState(), frameworkId, roles);
  }

  /** Revives offers in these roles (all if none is named) and drops their filters; a run over all agents is due. */
  reviveOffers(frameworkId: string, roles: readonly string[] = []): void {
    frameworks.reviveOffers(this.settledState(), frameworkId, roles);
  }

  /**
   * States what a framework waits for in a role, so that it is offered no more. Null: it states nothing, and is offered
   * everything; an empty list: it waits for nothing. A run over all agents becomes pending. Tasks that fit into
   * `unanswered` offers of the framework count as offered.
   */
  setDemand(
    frameworkId: string,
    role: string,
    requests: readonly (DemandRequest | PlainDemandRequest)[] | null,
    unanswered: readonly OfferedResources[] = [],
  ): void {
    // The cast is safe because `checkDemand` converts plain amounts.
    frameworks.setDemand(
      this.settledState(),
      frameworkId,
      role,
      requests as readonly DemandRequest[] | null,
      unanswered,
    );
  }

  /**
   * Changes the time by which held resources become free, as when a task with a time limit starts or ends. Infinity
   * means that the time is unknown.
   */
  moveEnd(held: HeldResources, fromMs: number, toMs: number): void {
    checkHeld('held', held);
    checkEnd('fromMs', fromMs);
    checkEnd('toMs', toMs);
    moveEnd(this.settledState(), held, fromMs, toMs);
  }

  /** Replaces the estimated end times of tasks without a time limit. Plans use estimates, but promises do not. */
  expectEnds(ends: readonly ExpectedEnd[]): void {
    checkExpectedEnds(ends);
    expectEnds(this.settledState(), ends);
  }

  /**
   * Sets the quota of several roles, all or none. Unless forced, guarantees above the cluster's capacity and limits
   * below a role's consumption are rejected with INVALID_QUOTA.
   */
  updateQuotas(quotas: ReadonlyMap<string, QuotaAmounts>, options: { readonly force?: boolean } = {}): void {
    const checked = quotasOf(quotas);
    checkForce(options);
    quota.updateQuotas(this.settledState(), checked, options.force ?? false);
  }

  /** Sets guarantees and limits of a top-level role without checking capacity. Throws INVALID_QUOTA. */
  updateQuota(role: string, value: QuotaAmounts): void {
    quota.updateQuota(this.settledState(), role, quotaOf(role, value));
  }

  /** Sets weights of roles against their siblings; all or none. Throws INVALID_WEIGHT. */
  updateWeights(weights: readonly { readonly role: string; readonly weight: number }[]): void {
    checkWeights(weights);
    quota.updateWeights(this.settledState(), weights);
  }

  /**
   * Replaces the past use of roles by what `roleUsages` returned at `atMs`, for example to a former leader; it decays
   * for the time since. No effect with other role sorters.
   */
  recoverRoleUsages(atMs: number, usages: readonly RoleUsage[]): void {
    checkTime('atMs', atMs);
    checkRoleUsages('usages', usages);
    setUsage(this.settledState(), atMs, usages);
  }

  /** Pauses allocation until `resume`; events do not trigger runs. */
  pause(): void {
    runs.pause(this.settledState());
  }

  resume(): void {
    runs.resume(this.settledState());
  }

  /** Pauses allocation after a failover until enough agents have reregistered; see docs/internals/allocator.md. */
  recover(expectedAgentCount: number, quotas: ReadonlyMap<string, QuotaAmounts>): void {
    quota.recover(this.settledState(), expectedAgentCount, quotasOf(quotas));
  }

  /** Restores a snapshot. `options` must be as before, except engine and stopwatch. Throws INVALID_SNAPSHOT. */
  static restore(snapshot: AllocatorSnapshot, options: AllocatorOptions): HierarchicalAllocator {
    return new HierarchicalAllocator(optionsFor(snapshot, options)).load(snapshot);
  }

  /** REQUIRES: this allocator is new, and has the options that `optionsFor` returns. */
  protected load(snapshot: AllocatorSnapshot): this {
    restoreInto(this.settledState(), snapshot);
    return this;
  }

  /** Calls the `restore` of the class that forks belong to. */
  protected restored(snapshot: AllocatorSnapshot, options: AllocatorOptions): HierarchicalAllocator {
    return HierarchicalAllocator.restore(snapshot, options);
  }

  /** An independent copy, for what-if analysis. */
  fork(): HierarchicalAllocator {
    const fork = this.restored(this.snapshot(), this.settledState().settings);
    fork.returns.returnedRows.inherit(this.returns.returnedRows);
    return fork;
  }

  /** Frees the engine; the allocator must not be used afterwards. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;

    const state = this.settledState();
    state.program.engine.close();

    // Every call that changes state uses the program or the ledger, so these getters make all such calls throw.
    Object.defineProperty(state, 'program', { get: closed });
    Object.defineProperty(state, 'ledger', { get: closed });
    Object.defineProperty(state.agents, 'ledger', { get: closed });
  }
}
