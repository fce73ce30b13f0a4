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

  protected get state(): AllocatorState {
    this.returns.settle();
    return this.returns.state;
  }

  /** The engine in use: 'native' or 'typescript'. */
  get engineName(): string {
    return this.state.program.engine.name;
  }

  /** Whether allocation is paused: until `resume`, or until enough agents have reregistered after a failover. */
  get isPaused(): boolean {
    return this.state.paused;
  }

  /** How many agents must be added for a run to become pending: one, unless allocation is paused. */
  get agentsUntilRun(): number {
    const { paused, expectedAgents, agents } = this.state;
    return paused ? Math.max(1, (expectedAgents ?? Infinity) - agents.size) : 1;
  }

  /** The time of the last `run` or `allocate`, in milliseconds. */
  get clockMs(): number {
    return this.state.clockMs;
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
    const framework = frameworkOf(this.state, frameworkId);
    return explainWaiting(this.state, framework, frameworks.rolesOf(framework, roles), atMs, requestId);
  }

  /** Explains for a sample of agents why these clients are not offered them. The caller may pause at each yield. */
  sampleWaiting<C extends WaitingClient>(clients: readonly C[], atMs: number): Generator<WaitSample<C> | null> {
    return sampleWaiting(this.state, clients, atMs);
  }

  /** What the framework waits for in this role, and which agents it may be offered. */
  waitingClient(frameworkId: string, role: string): WaitingClientView {
    return viewWaitingClient(this.state, frameworkOf(this.state, frameworkId), role);
  }

  /** The clients that are offered free resources before the framework in this role. */
  precedence(frameworkId: string, role: string): Precedence {
    return precedenceOf(this.state, frameworks.clientOf(this.state, frameworkId, role));
  }

  /** The next time at which `run` has work, in milliseconds of the caller's clock. */
  nextDeadlineMs(): number {
    return runs.nextDeadlineMs(this.state);
  }

  /** The last responses to inverse offers, by agent and framework. */
  inverseOfferStatuses(): Record<string, Record<string, InverseOfferResponse>> {
    return inverse.inverseOfferStatuses(this.state);
  }

  /** What a framework waits for in a role, and whether the agents can meet it. */
  demand(frameworkId: string, role: string): StatedDemand {
    return demandIn(this.state, frameworks.clientOf(this.state, frameworkId, role));
  }

  /** The calls for the master's job queue. They are not part of the library's interface. */
  get queue(): QueueCalls {
    return new QueueCalls(() => this.state);
  }

  /** Whether requests with a duration still wait after the last run. */
  get isPlanning(): boolean {
    return isPlanning(this.state);
  }

  /** The earliest planned start of a framework's requests in a role, or of one of them; null if the plan has none. */
  plannedStart(frameworkId: string, role: string, index?: number): PlannedStartView | null {
    return plannedStartOf(this.state, frameworks.clientOf(this.state, frameworkId, role), index);
  }

  /**
   * Explains what delays the first request with a duration, or the request `id`. The caller may pause at each yield.
   */
  explainPlan(frameworkId: string, role: string, id?: string): Generator<undefined, PlanExplanation | null> {
    return explainPlan(this.state, frameworks.clientOf(this.state, frameworkId, role), id);
  }

  /** Past use of roles, by name; empty unless the role sorter is `usage`. */
  roleUsages(): RoleUsage[] {
    return usageOfRoles(this.state);
  }

  /** Returns all metrics, under the names that Mesos uses. */
  metrics(): Record<string, number> {
    return collectMetrics(this.state);
  }

  /** Returns only the metrics on the duration of recent runs, which are cheap to compute in a cluster of any size. */
  runTimes(): Record<string, number> {
    return collectRunTimes(this.state);
  }

  counters(): EngineCounters {
    this.state.program.flush();
    return this.state.program.engine.counters();
  }

  /** A view of an agent. Throws UNKNOWN_AGENT. */
  agent(agentId: string): AgentView {
    return viewAgent(this.state, agentOf(this.state, agentId));
  }

  /** Whether the whitelist allows agents with this hostname. */
  allowsHostname(hostname: string): boolean {
    return allowsHostname(this.state, hostname);
  }

  /** A view of a framework. Throws UNKNOWN_FRAMEWORK. */
  framework(frameworkId: string): FrameworkView {
    return viewFramework(this.state, frameworkOf(this.state, frameworkId));
  }

  /** A view of a role; roles that nothing refers to have weight 1 and no quota. */
  role(name: string): RoleView {
    validateRole(name, 'name');
    return viewRole(this.state, name);
  }

  /** Ids of all agents, frameworks, and names of all roles that something refers to. */
  list(): { agents: string[]; frameworks: string[]; roles: string[] } {
    if (this.isClosed) closed();
    const roles = [...this.state.roleTree.roles()].map((role) => role.name);
    return { agents: [...this.state.agents.keys()], frameworks: [...this.state.frameworks.keys()], roles };
  }

  /** The whole state as JSON values; `restore` creates an allocator that continues identically. */
  snapshot(): AllocatorSnapshot {
    return takeSnapshot(this.state);
  }
}
