/** The methods of HierarchicalAllocator that only read its state: views, explanations, metrics and snapshots. */
import { MeteError } from '../base/errors.js';
import { validateRole } from '../resources/role-name.js';
import { agentOf, frameworkOf } from './checks/checks.js';
import type { EngineCounters } from './engine/engine.js';
import * as frameworks from './roles/frameworks.js';
import * as inverse from './offers/inverse-offers.js';
import { Returns } from './offers/returns.js';
import { collectMetrics, collectRunTimes } from './metrics.js';
import type { InverseOfferResponse } from './model.js';
import { isPlanning, plannedStartOf, type PlannedStartView } from './scheduler/views/view.js';
import { explainPlan, type PlanExplanation } from './scheduler/views/what-if.js';
import { type Precedence, precedenceOf } from './explain/precedence.js';
import { allowsHostname } from './program/send.js';
import * as runs from './run.js';
import type { AllocatorSnapshot } from './snapshot/snapshot-format.js';
import { takeSnapshot } from './snapshot/snapshot.js';
import { QueueCalls } from './scheduler/queue-calls.js';
import type { AllocatorState } from './state.js';
import { demandIn, type StatedDemand } from './demand/stated-demand.js';
import { usageOfRoles } from './roles/usage.js';
import type { RoleUsage } from './roles/usage-table.js';
import { type AgentView, type FrameworkView, type RoleView, viewAgent, viewFramework, viewRole } from './views.js';
import { viewWaitingClient, type WaitingClientView } from './explain/waiting-client.js';
import { sampleWaiting, type WaitingClient, type WaitSample } from './explain/waiting-sample.js';
import { explainWaiting, type WaitVerdict } from './explain/why.js';

export function closed(): never {
  const detail = { field: 'allocator', value: 'closed', reason: 'close() was called', hint: 'create a new allocator' };
  throw new MeteError('UNAVAILABLE', detail);
}

export abstract class AllocatorQueries {
  protected isClosed = false;
  protected readonly returns: Returns;

  protected constructor(state: AllocatorState) {
    this.returns = new Returns(state);
  }

  /**
   * Releases the deferred returns, and returns the state. Methods get the state only from here, so no caller can see
   * that a return was deferred. Getters do not call it: they read only what returns do not change.
   */
  protected settledState(): AllocatorState {
    this.returns.settle();
    return this.returns.state;
  }

  /** The engine in use: 'native' or 'typescript'. */
  get engineName(): string {
    return this.returns.state.program.engine.name;
  }

  /** Whether allocation is paused: until `resume`, or until enough agents have reregistered after a failover. */
  get isPaused(): boolean {
    return this.returns.state.paused;
  }

  /** How many agents must be added for a run to become pending: one, unless allocation is paused. */
  get agentsUntilRun(): number {
    const { paused, expectedAgents, agents } = this.returns.state;
    return paused ? Math.max(1, (expectedAgents ?? Infinity) - agents.size) : 1;
  }

  /** The time of the last `run` or `allocate`, in milliseconds. */
  get clockMs(): number {
    return this.returns.state.clockMs;
  }

  /**
   * Explains for each agent why it is not offered to the framework in these roles (all if none is named). Yields a few
   * hundred agents at a time, so that the caller can pause. Other frameworks count only with what they hold.
   */
  explainWaiting(
    frameworkId: string,
    atMs: number,
    roles: readonly string[] = [],
    requestId?: string,
  ): Generator<readonly WaitVerdict[]> {
    const state = this.settledState();
    const framework = frameworkOf(state, frameworkId);
    return explainWaiting(state, framework, frameworks.rolesOf(framework, roles), atMs, requestId);
  }

  /** Explains for a sample of agents why these clients are not offered them. The caller may pause at each yield. */
  sampleWaiting<C extends WaitingClient>(clients: readonly C[], atMs: number): Generator<WaitSample<C> | null> {
    return sampleWaiting(this.settledState(), clients, atMs);
  }

  /** What the framework waits for in this role, and which agents it may be offered. */
  waitingClient(frameworkId: string, role: string): WaitingClientView {
    const state = this.settledState();
    return viewWaitingClient(state, frameworkOf(state, frameworkId), role);
  }

  /** The clients that are offered free resources before the framework in this role. */
  precedence(frameworkId: string, role: string): Precedence {
    const state = this.settledState();
    return precedenceOf(state, frameworks.clientOf(state, frameworkId, role));
  }

  /** The next time at which `run` has work, in milliseconds of the caller's clock. */
  nextDeadlineMs(): number {
    return runs.nextDeadlineMs(this.settledState());
  }

  /** The last responses to inverse offers, by agent and framework. */
  inverseOfferStatuses(): Record<string, Record<string, InverseOfferResponse>> {
    return inverse.inverseOfferStatuses(this.settledState());
  }

  /** What a framework waits for in a role, and whether the agents can meet it. */
  demand(frameworkId: string, role: string): StatedDemand {
    const state = this.settledState();
    return demandIn(state, frameworks.clientOf(state, frameworkId, role));
  }

  /** The calls for the master's job queue. They are not part of the library's interface. */
  get queue(): QueueCalls {
    return new QueueCalls(() => this.settledState());
  }

  /** Whether requests with a duration still wait after the last run. */
  get isPlanning(): boolean {
    return isPlanning(this.returns.state);
  }

  /** The earliest planned start of a framework's requests in a role, or of one of them; null if the plan has none. */
  plannedStart(frameworkId: string, role: string, index?: number): PlannedStartView | null {
    const state = this.settledState();
    return plannedStartOf(state, frameworks.clientOf(state, frameworkId, role), index);
  }

  /**
   * Explains what delays the first request with a duration, or the request `id`. The caller may pause at each yield.
   */
  explainPlan(frameworkId: string, role: string, id?: string): Generator<undefined, PlanExplanation | null> {
    const state = this.settledState();
    return explainPlan(state, frameworks.clientOf(state, frameworkId, role), id);
  }

  /** Past use of roles, by name; empty unless the role sorter is `usage`. */
  roleUsages(): RoleUsage[] {
    return usageOfRoles(this.settledState());
  }

  /** Returns all metrics, under the names that Mesos uses. */
  metrics(): Record<string, number> {
    return collectMetrics(this.settledState());
  }

  /** Returns only the metrics on the duration of recent runs, which are cheap to compute in a cluster of any size. */
  runTimes(): Record<string, number> {
    return collectRunTimes(this.settledState());
  }

  counters(): EngineCounters {
    const state = this.settledState();
    state.program.flush();
    return state.program.engine.counters();
  }

  /** A view of an agent. Throws UNKNOWN_AGENT. */
  agent(agentId: string): AgentView {
    const state = this.settledState();
    return viewAgent(state, agentOf(state, agentId));
  }

  /** Whether the whitelist allows agents with this hostname. */
  allowsHostname(hostname: string): boolean {
    return allowsHostname(this.settledState(), hostname);
  }

  /** A view of a framework. Throws UNKNOWN_FRAMEWORK. */
  framework(frameworkId: string): FrameworkView {
    const state = this.settledState();
    return viewFramework(state, frameworkOf(state, frameworkId));
  }

  /** A view of a role; roles that nothing refers to have weight 1 and no quota. */
  role(name: string): RoleView {
    validateRole(name, 'name');
    return viewRole(this.settledState(), name);
  }

  /** Ids of all agents, frameworks, and names of all roles that something refers to. */
  list(): { agents: string[]; frameworks: string[]; roles: string[] } {
    if (this.isClosed) closed();
    const { agents, frameworks: byId, roleTree } = this.settledState();
    const roles = [...roleTree.roles()].map((role) => role.name);
    return { agents: [...agents.keys()], frameworks: [...byId.keys()], roles };
  }

  /** The whole state as JSON values; `restore` creates an allocator that continues identically. */
  snapshot(): AllocatorSnapshot {
    return takeSnapshot(this.settledState());
  }
}
