/**
 * Explains the planned start of a request, and tries what would make it earlier: more agents, a shorter duration, a
 * higher priority. The trials are plans on a cache of their own.
 */
import type { Resources } from '../../../resources/resources.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import { countTasks, requestsOf } from '../../demand/demand.js';
import type { Client, RequestRecord } from '../../model.js';
import { countOf, type PlannedStart, type Slot, type Waiting } from '../search/plan-model.js';
import { planIn } from '../search/planner.js';
import { ordered } from '../search/request-order.js';
import type { AllocatorState } from '../../state.js';
import { amountAt, keyOf, plannedAmounts, UNRESERVED } from './pools.js';
import { waitingRoles } from './roles.js';
import { LATER_STARTS } from './run.js';
import { savedSlot, savedStarts } from './saved-starts.js';
import type { PlanCache, Entry, SavedStart } from './table.js';
import { cacheWith, waitingRequests } from './update.js';
import { isFirm } from './view.js';

export interface PlanExplanation {
  /** The position of the request in the demand. */
  readonly index: number;
  /** Null: there is none, because the ends of running tasks are unknown or too late. */
  readonly start: ExplainedStart | null;
  /** Number of requests of its role that come first. */
  readonly behind: number;
  /** When it would start with so many more agents like this one, with this duration, or as the first of its role. */
  readonly withAgents: { readonly count: number; readonly total: Resources; readonly startMs: number } | null;
  readonly withDuration: { readonly durationMs: number; readonly startMs: number } | null;
  readonly withPriority: { readonly priority: number; readonly startMs: number } | null;
}

/** The first tasks of a request. */
export interface ExplainedStart {
  readonly startMs: number;
  readonly isPromised: boolean;
  readonly tasks: number;
  readonly agentIds: readonly string[];
  /** The frameworks with tasks that end before it on these agents, the last one first. */
  readonly waitsFor: readonly { readonly frameworkId: string; readonly endMs: number; readonly isEstimate: boolean }[];
  /** Whether other requests are planned on these agents before it. */
  readonly isAfterOthers: boolean;
  /** Whether the quota of its role, or guarantees of others, would not allow it now. */
  readonly isOverQuota: boolean;
}

const MORE_AGENTS = [1, 2, 3, 4, 6, 8, 16, 32, 64];
const SHORTER = [0.9, 0.75, 0.5, 0.25, 0.1];

/** A request that has no start in the allocator's plan gets one in a plan with so many. */
const MANY_STARTS = 1000;

/** Explains the request with this id, or the client's first in the plan's order; null if none waits. */
export function* explainPlan(
  state: AllocatorState,
  client: Client,
  id: string | undefined,
): Generator<undefined, PlanExplanation | null> {
  const all = requestsOf(state, client) ?? [];
  const isOrdered = (record: RequestRecord): boolean => {
    const entry = state.plan.cache?.queued.get(record.identity!.serial);
    if (entry === undefined || state.plan.isOutdated || state.plan.queues.changed.has(entry.record)) return false;
    return record.durationMs !== undefined && entry.isFeasible;
  };
  const waiting = state.plan.queues.byClient.has(client) ? all.filter(isOrdered) : waitingRequests(client);
  const own = waiting.filter((request) => request.wanted > 0 && (id === undefined || request.id === id));
  if (own.length === 0 || state.plan.plannedMs === null) return null;
  const trials = new Trials(state, new Set(own));
  const { subject, behind } = trials;
  const index = all.indexOf(subject.record);
  const start = trials.explainStart();
  const isEarlier = (startMs: number): boolean => startMs < (start?.startMs ?? Infinity);
  /** The first value with which it starts earlier. */
  function* search<T>(values: readonly T[], startOf: (value: T) => number): Generator<undefined, [T, number] | null> {
    for (const value of values) {
      yield;
      const startMs = startOf(value);
      if (isEarlier(startMs)) return [value, startMs];
    }
    return null;
  }
  const durations = SHORTER.map((part) => roundDown(part * subject.work.lengthMs)).filter((ms) => ms > 0);
  const shorter = yield* search(durations, (lengthMs) => trials.startOf({ work: { ...subject.work, lengthMs } }));
  const priorities = behind > 0 || trials.highest > subject.priority ? [trials.highest + 1] : [];
  const higher = yield* search(priorities, (priority) => trials.startOf({ priority }));
  const more = yield* search(trials.model === undefined ? [] : MORE_AGENTS, (count) => trials.startWithAgents(count));
  return {
    index,
    start,
    behind,
    withAgents: more && { count: more[0], total: trials.model!.total.unreserved(), startMs: more[1] },
    withDuration: shorter && { durationMs: shorter[0], startMs: shorter[1] },
    withPriority: higher && { priority: higher[0], startMs: higher[1] },
  };
}

/** Whole seconds; from two minutes on whole minutes. */
function roundDown(ms: number): number {
  const unit = ms >= 120_000 ? 60_000 : 1000;
  return Math.floor(ms / unit) * unit;
}

/** After its construction it does not depend on the allocator, which may change between trials. */
class Trials {
  readonly subject: Entry;
  readonly behind: number;
  /** The highest priority in the role. */
  readonly highest: number;
  /** The suitable agent with unreserved room for the most tasks. */
  readonly model: AgentRecord | undefined;
  private readonly cache: PlanCache;
  private readonly waiting: Waiting<Entry>;
  private readonly queue: readonly Entry[];
  private readonly promises: readonly PlannedStart<Entry>[];
  private readonly laterStarts: number;
  private added = 0;

  constructor(
    private readonly state: AllocatorState,
    own: ReadonlySet<RequestRecord>,
  ) {
    const all = new Map([...state.plan.clients].map((one) => [one, waitingRequests(one)]));
    const starts = savedStarts(state);
    const plain = cacheWith(state, all, starts);
    const isOwn = ({ record }: Entry): boolean => own.has(record);
    const queueIn = ({ roles }: Waiting<Entry>): readonly Entry[] => roles.find((one) => one.queue.some(isOwn))!.queue;
    const queue = queueIn(waitingRoles(state, plain));
    this.behind = queue.findIndex(isOwn);
    const [highest] = plain.subqueues.get(queue[0]!.client.role)?.[0]?.entries ?? queue;
    this.highest = Math.max(queue[0]!.priority, highest!.priority);
    this.model = modelFor(plain, queue[this.behind]!);
    const spare = this.model === undefined ? [] : new Array<AgentRecord>(MORE_AGENTS.at(-1)!).fill(this.model);
    this.cache = cacheWith(state, all, starts, spare);
    this.waiting = waitingRoles(state, this.cache, 'plan');
    this.queue = queueIn(this.waiting);
    this.subject = this.queue[this.behind]!;
    const { later, space } = this.cache;
    for (const { request, slots } of later) space.release(request.work, slots);
    this.promises = later.filter(({ isPromised }) => isPromised);
    this.laterStarts = later.some(({ request }) => request === this.subject) ? LATER_STARTS : MANY_STARTS;
  }

  /** The start in the allocator's plan, or in one with more starts. */
  explainStart(): ExplainedStart | null {
    const { state, cache, subject } = this;
    const planned = cache.later.find(({ request }) => request === subject);
    const found = planned ?? this.plan(subject);
    if (found === undefined) return null;
    const { startMs } = found.slots[0]!;
    const first = found.slots.filter((slot) => slot.startMs === startMs);
    const slots = first.map((slot) => savedSlot(cache, slot));
    const start = { serial: subject.id, isPromised: planned?.isPromised ?? false, slots };
    const tasks = countOf(first);
    const places = new Set(first.map(({ agent }) => agent));
    const isBefore = (slot: Slot): boolean => slot.startMs < startMs && places.has(slot.agent);
    const { sums } = cache.space;
    const isFree = subject.work.need.every((one, k) => one * tasks <= sums.free[k]!);
    return {
      startMs,
      isPromised: isFirm(state, start),
      tasks,
      agentIds: slots.map(({ agent }) => agent.id),
      waitsFor: endsBefore(state, start),
      isAfterOthers: cache.later.some((other) => other.slots.some(isBefore)),
      isOverQuota: isFree && sums.tasksIn(subject.work, 0, 0, tasks) < tasks,
    };
  }

  startOf(changes: Partial<Entry>): number {
    return this.plan({ ...this.subject, ...changes })?.slots[0]!.startMs ?? Infinity;
  }

  /** REQUIRES: the count is larger than that of the call before. */
  startWithAgents(count: number): number {
    const { cache } = this;
    const load = cache.numbering.names.map((name) => amountAt(this.model!.total, keyOf(UNRESERVED, name)));
    const first = cache.agents.length - MORE_AGENTS.at(-1)!;
    while (this.added < count) cache.space.setLoad(first + this.added++, load);
    return this.startOf({});
  }

  /** The first start of the subject in this form. The space is as before afterwards. */
  private plan(changed: Entry): PlannedStart<Entry> | undefined {
    const {
      cache: { space, total },
      promises,
      laterStarts,
    } = this;
    const order = this.state.settings.planOrder;
    const promised = new Set(promises.map(({ request }) => request.id));
    const entries = this.queue.map((entry) => (entry === this.subject ? changed : entry));
    const queue = ordered(entries, { order, nowMs: space.line.nowMs, total, promised });
    queue.length = queue.indexOf(changed) + 1;
    const roles = this.waiting.roles.map((role) => {
      if (role.queue !== this.queue) return role;
      const tier = role.tier === undefined ? {} : { tier: role.tier + 2 * (changed.priority - this.subject.priority) };
      return { ...role, ...tier, queue, depth: Infinity };
    });
    const { due, later } = planIn(space, { roles, total }, promises, { order, laterStarts });
    const starts = [...due, ...later];
    for (const { request, slots } of starts) space.release(request.work, slots);
    return starts.find(({ request }) => request === changed);
  }
}

function modelFor({ agents }: PlanCache, { record, work: { excluded, places } }: Entry): AgentRecord | undefined {
  // Another agent would have another id.
  if (record.agentId !== undefined) return undefined;
  let best: AgentRecord | undefined;
  let most = 0;
  agents.forEach((agent, at) => {
    if (excluded?.[at] === 1 || places?.[at] === -1) return;
    const tasks = countTasks(record, plannedAmounts(agent.total), record.wanted);
    if (tasks > most) [best, most] = [agent, tasks];
  });
  return best;
}

function endsBefore({ plan }: AllocatorState, { slots }: SavedStart): ExplainedStart['waitsFor'] {
  const last = new Map<string, ExplainedStart['waitsFor'][number]>();
  for (const { agent, startMs } of slots) {
    for (const {
      client: {
        framework: { id },
      },
      endMs,
      isEstimate,
    } of plan.ends.get(agent.index) ?? []) {
      const isLater = endMs > (last.get(id)?.endMs ?? -Infinity);
      if (endMs <= startMs && isLater) last.set(id, { frameworkId: id, endMs, isEstimate });
    }
  }
  return [...last.values()].sort((a, b) => b.endMs - a.endMs);
}
