/**
 * Calls with which a master steers offers to the frameworks that want them (docs/internals/allocator/filters.md); not
 * part of the library's interface.
 */
import type { Resources } from '../../resources/resources.js';
import { topLevelRole } from '../../resources/role-name.js';
import { amountsFor } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { agentOf, frameworkOf } from '../checks/checks.js';
import { countTasks } from '../demand/demand.js';
import type { Client, RequestRecord, ReturnedOffer, Used } from '../model.js';
import { nextExpiryMs, skipBatches } from '../run.js';
import { hasReservations } from '../scheduler/claims/choice.js';
import { isShortOf } from '../scheduler/cluster/quotas.js';
import type { Board, Lane } from '../scheduler/model.js';
import { addOpenOffers } from '../scheduler/pass/open-offers.js';
import type { AllocatorState } from '../state.js';
import { triggerAgent, triggerAll } from '../triggers.js';

/** An active framework that may want a declined agent. */
export interface Taker {
  readonly frameworkId: string;
  /** Whether it wants any resources in the roles in which it states no demand. */
  readonly isBusy: boolean;
}

export class SteeringCalls {
  constructor(private readonly currentState: () => AllocatorState) {}

  get intervalMs(): number {
    return this.currentState().settings.allocationIntervalMs;
  }

  /** Whether a run over all agents is due, so that no agent needs to be passed on. */
  get isFullRunDue(): boolean {
    const { pending, pendingAll } = this.currentState();
    return pending && pendingAll;
  }

  get nextExpiryMs(): number {
    return nextExpiryMs(this.currentState());
  }

  /** For a master in virtual time; see `skipBatches`. */
  skipBatches(untilMs: number): void {
    skipBatches(this.currentState(), untilMs);
  }

  /** Reduces the windows that `reviveOffers` has just opened to this size. Returns how many it has reduced. */
  narrowWindows(frameworkId: string, size: number): number {
    const state = this.currentState();
    let count = 0;
    for (const client of frameworkOf(state, frameworkId).clients.values()) {
      if (state.windows.narrow(client, size, state.program)) count++;
    }
    return count;
  }

  /** Gives narrow windows the rest of their first offers. */
  widenWindows(frameworkId: string): void {
    const state = this.currentState();
    for (const client of frameworkOf(state, frameworkId).clients.values()) {
      if (state.windows.widen(client, state.program)) triggerAll(state);
    }
  }

  /** Reports a launch to the scheduler. An agent may report a task before the allocator knows it or the framework. */
  noteLaunch(frameworkId: string, role: string, agentId: string): void {
    const { scheduler, frameworks, agents } = this.currentState();
    if (scheduler.board === null || scheduler.board.entries.size === 0) return;

    const client = frameworks.get(frameworkId)?.clients.get(role);
    const agent = agents.get(agentId);
    if (client !== undefined && agent !== undefined) scheduler.noteLaunch(client, agent.index);
  }

  /** Makes a run in which the scheduler can tell these offers from tasks. They are read only if requests may wait. */
  withOpenOffers<T>(offers: Iterable<Used>, run: () => T): T {
    const state = this.currentState();
    const { scheduler } = state;
    const { board, queues, changedClients } = scheduler;
    if ((board?.lanes.size ?? 0) + queues.changed.size + changedClients.size > 0) addOpenOffers(state, offers);

    const result = run();
    scheduler.openOffers = null;
    return result;
  }

  /** Requests a run for those of the recovered offers whose agent one of the takers wants, and returns them. */
  passOn<O extends ReturnedOffer>(offers: readonly O[], takers: readonly Taker[]): O[] {
    const state = this.currentState();
    const wanted = this.wanted(offers, takers);
    for (const { agentId } of wanted) triggerAgent(state, agentOf(state, agentId));
    return wanted;
  }

  /** Those of the recovered offers whose agent one of the takers wants. */
  wanted<O extends ReturnedOffer>(offers: readonly O[], takers: readonly Taker[]): O[] {
    const state = this.currentState();
    const wishes: Wish[] = [];
    for (const taker of takers) addWishes(state, taker, wishes);
    if (wishes.length === 0) return [];

    return offers.filter(({ agentId }) => {
      const agent = agentOf(state, agentId);
      const refusing = state.filters.clientsRefusing(agent, agent.available);
      return wishes.some((wish) => !refusing.has(wish.client.index) && wish.isMetBy(agent));
    });
  }

  /** The open offers of those agents that one of the takers would want if these offers were recovered. */
  inTheWay<O extends ReturnedOffer>(byAgent: ReadonlyMap<string, readonly O[]>, takers: readonly Taker[]): O[] {
    const state = this.currentState();

    // Offers to a job's own role may be what uses up its limit.
    const holding = new Set([...byAgent.values()].flat().map(({ role }) => topLevelRole(role)));
    const mayStart = (lane: Lane): boolean => holding.has(lane.quotaRole) || !isAtLimit(state.scheduler.board!, lane);

    const wishes: Wish[] = [];
    for (const taker of takers) addWishes(state, taker, wishes, mayStart);
    if (wishes.length === 0) return [];

    return [...byAgent].flatMap(([agentId, offers]) => {
      const agent = agentOf(state, agentId);
      const free = state.arithmetic.share(offers.reduce((sum, { resources }) => sum.plus(resources), agent.available));
      return wishes.some((wish) => wish.isMetBy(agent, free)) ? offers : [];
    });
  }

  /** Filters a recovered offer until this time at least. A batch at exactly this time may offer it again. */
  filterUntil({ frameworkId, role, agentId, resources }: ReturnedOffer, deadlineMs: number): void {
    const state = this.currentState();
    const client = frameworkOf(state, frameworkId).clients.get(role)!;
    state.filters.extend(client, agentOf(state, agentId), resources, deadlineMs, 0);
  }
}

/** What a client waits for. */
class Wish {
  /** The requests that fit into free resources. Many agents of one decline have the same. */
  private readonly fitting = new Map<Resources, readonly RequestRecord[]>();

  /** `requests` null: any resources. */
  constructor(
    readonly client: Client,
    private readonly requests: readonly RequestRecord[] | null,
  ) {}

  isMetBy(agent: AgentRecord, available = agent.available): boolean {
    const { framework, role } = this.client;
    if (framework.constraints?.isAgentExcluded(role.name, agent) === true) return false;
    if (this.requests === null) return !available.allocatableTo(role.name).isEmpty;

    let fitting = this.fitting.get(available);
    if (fitting === undefined) {
      const amounts = amountsFor(available.allocatableTo(role.name));
      fitting = this.requests.filter((request) => countTasks(request, amounts, 1) > 0);
      this.fitting.set(available, fitting);
    }
    return fitting.some((request) => request.excludes?.(agent) !== true);
  }
}

function isAtLimit(board: Board, lane: Lane): boolean {
  const quota = board.quotas.get(lane.quotaRole);
  if (quota === undefined || lane.kinds === null) return false;

  const room = lane.kinds.map((kind) => quota.limits[kind]! - quota.used[kind]!);
  return isShortOf(board, room, lane) && !hasReservations(board, lane);
}

type LaneFilter = (lane: Lane) => boolean;

function addWishes(state: AllocatorState, { frameworkId, isBusy }: Taker, wishes: Wish[], mayStart?: LaneFilter): void {
  const { roles, suppressed, clients } = frameworkOf(state, frameworkId);
  for (const role of roles) {
    const client = clients.get(role)!;
    // A client that has used up its window gets a run for all agents when the window grows.
    if (suppressed.has(role) || client.room === 0) continue;

    const requests = waitingRequests(state, client, mayStart);
    if (requests === null ? isBusy : requests.length > 0) wishes.push(new Wish(client, requests));
  }
}

/** Null if the client states no demand. A queue may have a hundred thousand requests, so equal ones count once. */
function waitingRequests({ scheduler }: AllocatorState, client: Client, mayStart?: LaneFilter): RequestRecord[] | null {
  if (!scheduler.queues.byClient.has(client)) return client.demand?.filter(({ wanted }) => wanted > 0) ?? null;

  const requests: RequestRecord[] = [];
  for (const queue of scheduler.board?.queuesOf.get(client.role) ?? []) {
    if (queue.client !== client) continue;

    for (const lane of queue.lanes)
      if (lane.hasRoom !== false && mayStart?.(lane) !== false) requests.push(lane.sample);
  }
  return requests;
}
