/**
 * Explains a request's planned start, and tests whether the request would start earlier with more agents, a shorter
 * duration or a higher priority. Each test needs its own simulation, and the caller can pause between tests.
 */
import type { Resources } from '../../../resources/resources.js';
import { requestsOf } from '../../demand/demand.js';
import type { Client, RequestRecord } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import { claimOf } from '../claims/claims.js';
import { isEnough, suits, tasksNow, tasksOnEmpty } from '../cluster/filters.js';
import { exceedsLimit, isShortOf, quotaLeftNow } from '../cluster/quotas.js';
import type { SchedulerCache, Entry, TaskClass, Host } from '../model.js';
import { isBefore } from '../order.js';
import { withMargin } from '../pass/offers.js';
import { isQueued } from '../requests/records.js';
import { bookInOrder, Forecast, isOutOfReach } from './estimates.js';
import { entryOf, startOf, startsBefore } from './view.js';

export interface PlanExplanation {
  /** The index of the request in its client's list of requests. */
  readonly index: number;
  /** The planned start; null if no start time can be predicted. */
  readonly start: ExplainedStart | null;
  /** The number of requests that this request waits behind, among those of the same user and tier. */
  readonly behind: number;
  /** The start time with `count` more agents, each of size `total`; null if adding agents gave no earlier start. */
  readonly withAgents: { readonly count: number; readonly total: Resources; readonly startMs: number } | null;
  /** The earlier start that a shorter duration would allow; null if none was found. */
  readonly withDuration: { readonly durationMs: number; readonly startMs: number } | null;
  /** The earlier start that a higher priority would allow; null if none was found. */
  readonly withPriority: { readonly priority: number; readonly startMs: number } | null;
}

/** When and where the first tasks of a request start, and what they wait for. */
export interface ExplainedStart {
  readonly startMs: number;
  readonly isPromised: boolean;
  readonly tasks: number;
  readonly agentIds: readonly string[];
  /**
   * The frameworks whose tasks on these agents must end before the request can start. Sorted by end time, latest first.
   */
  readonly waitsFor: readonly { readonly frameworkId: string; readonly endMs: number; readonly isEstimate: boolean }[];
  /** Whether other requests are planned to start on these agents first. */
  readonly isAfterOthers: boolean;
  /** Whether the role's quota limit, or the guarantees of other roles, would forbid a start now. */
  readonly isOverQuota: boolean;
}

const MORE_AGENTS = [1, 2, 3, 4, 6, 8, 16, 32, 64];

/** The maximum number of shorter time limits to try when checking whether the request could start now as backfill. */
const GAPS = 5;

/**
 * Selects the request to explain: the request with this id or, without an id, the client's first waiting request. Only
 * requests with a duration are considered. Returns null if there is none, or if the selected request is a job that not
 * even an idle cluster could run.
 */
function subjectOf(state: AllocatorState, client: Client, id: string | undefined): Entry | null {
  let first: Entry | null = null;
  for (const record of requestsOf(state, client, id) ?? []) {
    const entry = record.durationMs === undefined || (id ?? record.id) !== record.id ? null : entryOf(state, record);
    if (entry === null) continue;
    if (first === null || entry.tier > first.tier || (entry.tier === first.tier && isBefore(entry, first)))
      first = entry;
  }
  return first !== null && (!isQueued(first.record) || isFeasible(state.scheduler.cache!, first.taskClass!))
    ? first
    : null;
}

/** Whether an idle cluster could run the class's first request. */
export function isFeasible(cache: SchedulerCache, taskClass: TaskClass): boolean {
  if (exceedsLimit(cache, taskClass) && cache.reservedHosts === 0) return false;

  const tasksOn = (host: Host): number => Math.min(taskClass.maxPerAgent, tasksOnEmpty(cache, taskClass, host, false));
  return (
    taskClass.hasCapacity === true ||
    isEnough(taskClass, cache.hosts, (host) => (suits(taskClass, host) ? tasksOn(host) : 0))
  );
}

/**
 * Explains the planned start of a request. If `id` is undefined, picks the client's first waiting request.
 * Returns null if no such request waits.
 */
export function* explainPlan(
  state: AllocatorState,
  client: Client,
  id: string | undefined,
): Generator<undefined, PlanExplanation | null> {
  const subject = subjectOf(state, client, id);
  if (subject === null) return null;

  const { record } = subject;
  const cache = state.scheduler.cache!;
  const index = requestsOf(state, client, id)!.indexOf(record);
  const start = explainStart(state, cache, subject);
  const { behind, highest } = standingOf(cache, subject);
  const model = isOutOfReach(cache, subject) ? undefined : modelFor(cache, subject.taskClass!);

  /**
   * Tries hypothetical values, such as shorter durations. Returns the first value that gives an earlier start than the
   * planned one, with that start time; null if none does. Yields before each try, so that the caller can pause. The
   * real request may start during a pause, so each try looks the request up again.
   */
  function* search<T>(
    values: readonly T[],
    trial: (value: T, now: Trial) => number,
  ): Generator<undefined, [T, number] | null> {
    for (const value of values) {
      yield;
      const now = trialOf(state, record);
      const fromMs = now === null ? Infinity : trial(value, now);
      const startMs = fromMs <= state.clockMs ? state.clockMs : withMargin({ fromMs });
      if (startMs < (start?.startMs ?? Infinity)) return [value, startMs];
    }
    return null;
  }

  const shorter = yield* search(gapsFor(cache, subject.taskClass!, state.clockMs), startWithDuration);
  const higher = yield* search(behind > 0 || highest > (record.priority ?? 0) ? [highest + 1] : [], startAsFirst);
  const more = yield* search(model === undefined ? [] : MORE_AGENTS, (count, now) =>
    startWithAgents(now, model!, count),
  );
  return {
    index,
    start,
    behind,
    withAgents: more && { count: more[0], total: model!.profile.total.unreserved(), startMs: more[1] },
    withDuration: shorter && { durationMs: shorter[0], startMs: shorter[1] },
    withPriority: higher && { priority: higher[0], startMs: higher[1] },
  };
}

/**
 * Finds shorter durations that would let a task start now, and returns the longest few. The task must end before a
 * maintenance window begins, or before the resources are needed by a request that has claimed them.
 */
function gapsFor(cache: SchedulerCache, taskClass: TaskClass, nowMs: number): number[] {
  const gaps = new Set<number>();
  for (const host of cache.hosts) {
    if (host.parts.length === 0 && host.maintenance === null) continue;

    const endsMs = [...host.parts.map(({ claim }) => claim.fromMs), (host.maintenance?.startMs ?? Infinity) - 1];
    for (const durationMs of endsMs.map((endMs) => roundDown(endMs - nowMs))) {
      const isShorter = durationMs > 0 && durationMs < taskClass.durationMs;
      if (isShorter && taskClass.kinds !== null && tasksNow(cache, { ...taskClass, durationMs }, host, nowMs, null) > 0)
        gaps.add(durationMs);
    }
  }
  return [...gaps].sort((a, b) => b - a).slice(0, GAPS);
}

/** Rounds a duration down to whole minutes, or to whole seconds if it is shorter than two minutes. */
function roundDown(ms: number): number {
  const unit = ms >= 120_000 ? 60_000 : 1000;
  return Math.floor(ms / unit) * unit;
}

interface Trial {
  readonly state: AllocatorState;
  readonly cache: SchedulerCache;
  readonly entry: Entry;
  /** A copy of the request's task class that contains only this request. */
  readonly taskClass: TaskClass;
}

function trialOf(state: AllocatorState, record: RequestRecord): Trial | null {
  const entry = entryOf(state, record);
  return entry && { state, cache: state.scheduler.cache!, entry, taskClass: { ...entry.taskClass!, entries: [entry] } };
}

/** The start time with a shorter duration: now if the request then fits into a backfill gap, else Infinity. */
function startWithDuration(durationMs: number, { state: { clockMs }, cache, entry, taskClass }: Trial): number {
  const shorter = { ...taskClass, durationMs };
  const quotaLeft = quotaLeftNow(cache, entry, shorter, clockMs);
  return isEnough(shorter, cache.hosts, (host) => tasksNow(cache, shorter, host, clockMs, quotaLeft))
    ? clockMs
    : Infinity;
}

/**
 * When the request would start if it had the highest priority in its role. The only requests ahead of it would then be
 * those in other roles that have already claimed resources.
 */
function startAsFirst(_priority: number, { state, cache, entry, taskClass }: Trial): number {
  const forecast = new Forecast(cache, state.clockMs);
  forecast.bookClaims((owner) => owner.client.role !== entry.client.role);
  return forecast.place(entry, taskClass, taskClass.gangSize)?.startMs ?? Infinity;
}

function startWithAgents({ state, cache, entry, taskClass }: Trial, model: Host, count: number): number {
  const free = model.total.map((amount, at) => (at < cache.names.length ? amount : 0));
  const services = cache.names.map(() => 0);
  const gpus = model.gpus?.map((gpu) => ({ ...gpu, isFree: true })) ?? null;
  const empty = { ...model, free, services, gpus, ends: [], parts: [], maintenance: null };
  const more = Array.from({ length: count }, () => ({ ...empty }));

  const forecast = new Forecast(cache, state.clockMs, more);
  forecast.bookClaims((owner) => owner !== entry);

  const isNext = claimOf(entry) !== null || bookInOrder(state, cache, forecast, (next) => next === entry).isReached;
  return (
    (isNext ? forecast.place(entry, { ...taskClass, running: null }, taskClass.gangSize)?.startMs : undefined) ??
    Infinity
  );
}

/** Chooses the agent to copy when simulating a larger cluster: the suitable agent on which the most tasks would fit. */
function modelFor(cache: SchedulerCache, taskClass: TaskClass): Host | undefined {
  // More agents cannot help a request that is pinned to one agent id.
  if (taskClass.sample.agentId !== undefined) return undefined;

  let best: Host | undefined;
  let most = 0;
  for (const host of cache.hosts) {
    const tasks = Math.min(taskClass.entries[0]!.left, tasksOnEmpty(cache, taskClass, host, false));
    if (tasks <= most || !suits(taskClass, host)) continue;

    best = host;
    most = tasks;
  }
  return best;
}

/**
 * Returns how many requests of the same user and tier this request waits behind (`behind`), and the highest priority of
 * any waiting request in its role (`highest`).
 */
function standingOf(cache: SchedulerCache, entry: Entry): { behind: number; highest: number } {
  let behind = 0;
  for (const { entries } of entry.taskClass!.claimGroup.queue.classes)
    for (const other of entries) behind += Number(startsBefore(other, entry));

  const queues = [...cache.queuesOf.get(entry.client.role)!];
  const highest = queues.reduce((most, { classes }) => Math.max(most, classes[0]!.sample.priority ?? 0), -Infinity);
  return { behind, highest };
}

function explainStart(state: AllocatorState, cache: SchedulerCache, entry: Entry): ExplainedStart | null {
  const start = startOf(state, entry);
  if (start === null) return null;

  const { startMs, isPromised, tasks, hosts, isAfterOthers } = start;
  const last = new Map<string, ExplainedStart['waitsFor'][number]>();
  for (const { client, endMs, isEstimate } of hosts.flatMap(
    ({ agent }) => state.scheduler.ends.get(agent.index) ?? [],
  )) {
    const frameworkId = client.framework.id;
    const isLater = endMs > (last.get(frameworkId)?.endMs ?? -Infinity);
    if (endMs <= startMs && isLater) last.set(frameworkId, { frameworkId, endMs, isEstimate });
  }

  return {
    startMs,
    isPromised,
    tasks,
    agentIds: hosts.map(({ agent }) => agent.id),
    waitsFor: [...last.values()].sort((a, b) => b.endMs - a.endMs),
    isAfterOthers,
    isOverQuota: isShortOf(cache, quotaLeftNow(cache, entry, entry.shape, state.clockMs), entry.shape),
  };
}
