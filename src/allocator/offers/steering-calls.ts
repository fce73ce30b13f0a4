/**
 * Calls with which a master steers the flow of offers (docs/internals/offer-flow.md); not part of the library's
 * interface. They do not check their arguments.
 */
import { defined } from '../../base/defined.js';
import type { Resources } from '../../resources/resources.js';
import { agentOf, frameworkOf } from '../checks/checks.js';
import { type Answer, countAnswer, countFailedLaunch, type Launch } from '../demand/answered-offers.js';
import { AgentSet } from '../engine/agent-set.js';
import type { Verdict } from '../engine/explaining-visit.js';
import { type Asked, explainingEngine, nameVerdicts } from '../explain/explain.js';
import type { Client, Filters } from '../model.js';
import { rebuildEngine } from '../program/rebuild.js';
import { nextExpiryMs, skipBatches } from '../run.js';
import { addOpenOffers, isUsable, type OpenOffers } from '../scheduler/pass/open-offers.js';
import type { AllocatorState } from '../state.js';
import { triggerAgent, triggerAgents } from '../triggers.js';
import { filterDeadlineMs } from './allocated-resources.js';
import { partsToKeepUp, withoutLeftovers } from './fair-shares.js';
import { GpuAgents } from './gpu-agents.js';
import { ReservedAgents } from './reserved-agents.js';
import { recoverResources } from './returned-offers.js';
import type { Returns } from './returns.js';
import type { Steer } from './steered-cycle.js';
import { hasQueued, isUnmet, type Wish, wishesOf } from './wishes.js';

/** The generation that marks the filters of `skip`. As the lowest, it makes them expire before a simultaneous batch. */
const SKIP_GENERATION = 0;

/** The largest grant limit that the engines accept. It exceeds any possible number of agents. */
const MAX_GRANTS = 2 ** 24 - 1;

export class SteeringCalls {
  private readonly reserved = new ReservedAgents();
  private readonly withGpus = new GpuAgents();
  /** The set that `agentsFrom` and `usableAmong` return. Each call overwrites it. */
  private readonly named = new AgentSet();
  private nothing = new Float64Array(0);

  /** Only the getters read `returns.state` directly. Deferred returns do not affect them. */
  constructor(
    private readonly settledState: () => AllocatorState,
    private readonly returns: Returns,
  ) {}

  get intervalMs(): number {
    return this.returns.state.settings.allocationIntervalMs;
  }

  get nextBatchMs(): number {
    return this.returns.state.nextBatchMs;
  }

  /** Whether a run over all agents is due, so that no agent needs to be passed on. */
  get isFullRunDue(): boolean {
    const { pending, pendingAll } = this.returns.state;
    return pending && pendingAll;
  }

  /** Whether stated demand has agents of several families to choose from, and no request waits for a planned start. */
  get mayMatchLater(): boolean {
    const { families, scheduler } = this.returns.state;
    return families.areSeveral && scheduler.queues.waiting.size === 0;
  }

  nextExpiryMs(): number {
    return nextExpiryMs(this.settledState());
  }

  /** Skips idle batches for a master that runs in virtual time. See `skipBatches` in run.ts. */
  skipBatches(untilMs: number): void {
    skipBatches(this.settledState(), untilMs);
  }

  /** Returns a framework's client in a role. The client is valid while the framework is subscribed to the role. */
  clientOf(frameworkId: string, role: string): Client {
    return frameworkOf(this.settledState(), frameworkId).clients.get(role)!;
  }

  /** Appends a framework's active clients that have queued jobs or unmet demand. This runs for each used offer. */
  addWaitingClients(frameworkId: string, clients: Client[]): void {
    const state = this.settledState();
    for (const client of frameworkOf(state, frameworkId).clients.values()) {
      const mayWait = client.demand?.some(isUnmet) === true || hasQueued(state, client);
      if (mayWait && client.role.frameworks.isActive(frameworkId)) clients.push(client);
    }
  }

  /** Limits the further grants of a client, if it still exists. The overdraft counts in visits that allow it. */
  setLimits(client: Client, grants: number, overdraftGrants: number): void {
    const { clients, program } = this.settledState();
    if (clients.records[client.index] !== client) return;

    const room = grants < MAX_GRANTS ? grants : -1;
    if (client.room !== room) program.setRoom(client.index, room);
    client.room = room;

    const overdraft = Math.min(overdraftGrants, MAX_GRANTS);
    if (client.overdraft !== overdraft) program.setOverdraft(client.index, overdraft);
    client.overdraft = overdraft;
  }

  /** Changes a client's count of grants. Among equal shares, the client with fewer grants comes first. */
  addGrants(client: Client, grants: number): void {
    const { program, encoding } = this.settledState();
    if (this.nothing.length !== encoding.kinds) this.nothing = new Float64Array(encoding.kinds);
    program.hold(client.index, grants, 1, this.nothing, this.nothing);
  }

  partOfCpus(cpusMilli: number): number {
    return cpusMilli === 0 ? 0 : cpusMilli / (this.settledState().totals.amounts().get('cpus') ?? Infinity);
  }

  /** Promises that every offer for stated demand is returned whole, or passed to `answer`. */
  reportLaunches(): void {
    this.settledState().reportsLaunches = true;
  }

  /** Recovers the rests of accepted offers, and corrects stated demand by the launches. */
  answer(frameworkId: string, role: string, answer: Answer, filters: Filters): void {
    const state = this.settledState();
    const { agentId, rests } = answer;
    for (const { resources, planned } of rests) {
      recoverResources(
        this.returns,
        { frameworkId, role, agentId, resources, ...defined({ planned }) },
        filters,
        false,
      );
    }

    const client = frameworkOf(state, frameworkId).clients.get(role);
    if (client !== undefined) countAnswer(state, client, answer);
  }

  /** Counts a launch that gets TASK_ERROR against stated demand. Call it before `answer`. */
  failLaunch(frameworkId: string, role: string, agentId: string, launch: Launch): void {
    const state = this.settledState();
    const client = frameworkOf(state, frameworkId).clients.get(role);
    if (client !== undefined) countFailedLaunch(state, client, agentId, launch);
  }

  /** Reports a launch to the scheduler. An agent may report a task before the allocator knows it or the framework. */
  noteLaunch(frameworkId: string, role: string, agentId: string): void {
    const { scheduler, frameworks, agents } = this.settledState();
    if (scheduler.cache === null || scheduler.cache.entries.size === 0) return;

    const client = frameworks.get(frameworkId)?.clients.get(role);
    const agent = agents.get(agentId);
    if (client !== undefined && agent !== undefined) scheduler.noteLaunch(client, agent.index);
  }

  /** Calls `run` with `steer` directing its cycles. `open` is read only if the scheduler may have waiting requests. */
  steer<T>(open: Iterable<OpenOffers>, steer: Steer, run: () => T): T {
    const state = this.settledState();
    const { scheduler } = state;
    const { cache, queues, changedClients } = scheduler;
    if ((cache?.classes.size ?? 0) + queues.changed.size + changedClients.size > 0) addOpenOffers(state, open);

    state.steer = steer;
    const result = run();
    state.steer = null;
    scheduler.openOffers = null;
    return result;
  }

  /** Returns the engine's decisions during `run`, for a replay. The slow, recording engine stays in use afterwards. */
  decisionsOf(run: () => void): Asked[] {
    const state = this.settledState();
    const verdicts: Verdict[] = [];
    rebuildEngine(state, state.encoding.kinds, { engine: explainingEngine(verdicts), incremental: false });

    run();
    return nameVerdicts(state, verdicts);
  }

  /** An upper bound on agent numbers: all of them are smaller. */
  get agentNumbers(): number {
    return this.returns.state.agents.capacity;
  }

  /** Returns the existing agents whose numbers are from `start` to `start + count - 1`. */
  agentsFrom(start: number, count: number): AgentSet {
    const { all } = this.settledState().agents;
    this.named.clear();
    for (let index = start; index < start + count; index++) if (all.has(index)) this.named.add(index);
    return this.named;
  }

  /**
   * Returns the listed agents that exist and whose free resources pass `isEnough` (by default, more than leftovers).
   */
  usableAmong(ids: Iterable<string>, isEnough: (free: Resources) => boolean = isUsable): AgentSet {
    const { agents, ledger } = this.settledState();
    this.named.clear();
    for (const id of ids) {
      const index = agents.indexOf(id);
      if (index >= 0 && isEnough(ledger.freeOn(index))) this.named.add(index);
    }
    return this.named;
  }

  gpuAgents(): AgentSet {
    return this.withGpus.of(this.settledState());
  }

  reservedFor(role: string): AgentSet[] {
    return this.reserved.of(this.settledState(), role);
  }

  partsToKeepUp(clients: readonly Client[], taken: ReadonlyMap<Client, number>): number[] {
    return partsToKeepUp(this.settledState(), clients, taken);
  }

  withoutLeftovers(open: Iterable<OpenOffers>, visit: () => void): void {
    withoutLeftovers(this.settledState(), open, visit);
  }

  /** Triggers a run for each of these agents that one of the `takers` may want. If `takers` is null, all count. */
  passOn(agentIds: readonly string[], takers: readonly Client[] | null): void {
    const state = this.settledState();
    if (takers === null) {
      const indices = agentIds.map((id) => state.agents.indexOf(id));
      return triggerAgents(state, indices);
    }

    const wishes = wishesOf(state, takers);
    if (wishes.length === 0) return;

    for (const agentId of agentIds) {
      const agent = agentOf(state, agentId);
      const isWanted = (wish: Wish): boolean =>
        !state.ledger.refusesFree(wish.client.index, agent.index) && wish.isMetBy(agent);
      if (wishes.some(isWanted)) triggerAgent(state, agent);
    }
  }

  /** Returns when a filter that is added now expires. 0 means that no filter is needed. */
  filterDeadlineMs(filters: Filters): number {
    return filterDeadlineMs(this.settledState(), filters);
  }

  /** When the first of a client's filters ends; Infinity without any. */
  firstFilterEndMs(client: Client): number {
    return this.settledState().filters.firstDeadlineMs(client);
  }

  /** Keeps these resources from being offered to the client until `deadlineMs`, or until `unskip`. */
  skip(client: Client, agentId: string, resources: Resources, deadlineMs: number): void {
    const state = this.settledState();
    state.filters.add(client, agentOf(state, agentId), resources, deadlineMs, SKIP_GENERATION);
  }

  /** Ends the filters of `skip` on an agent: of one client, or of all. */
  unskip(agentId: string, client?: Client): void {
    const { agents, filters } = this.settledState();
    const index = agents.indexOf(agentId);
    if (index >= 0) filters.dropGeneration({ index }, SKIP_GENERATION, client);
  }
}
