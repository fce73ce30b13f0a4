/**
 * Forecasts when a waiting framework gets enough resources for a task. It simulates many random futures of the cluster
 * (future.ts) with the observed run times (task-lengths.ts), and reports an interval. It is deterministic.
 */
import { nameSalt } from '../../../base/mix32.js';
import type { Quantities } from '../../../resources/quantities.js';
import type { MasterState } from '../state.js';
import { type Client, type Cluster, copyCluster, type CopyOptions } from './cluster.js';
import { simulateFuture, type Subject } from './future.js';
import type { Source } from './wants.js';

/**
 * Why a framework's task can never run: no agent is large enough (`agents`), quota forbids it (`quota`), or constraints
 * or capabilities rule out the agents (`unsuitable`).
 */
export interface Never {
  readonly type: 'never';
  readonly reason: 'agents' | 'quota' | 'unsuitable';
  readonly role: string;
  /** The resource that is too scarce, and the amount that a task needs. */
  readonly name: string;
  readonly milli: number;
}

export type Forecast = { readonly source: Source; readonly needs: readonly Quantities[] } & (
  | Never
  /** Too few tasks have ended for an estimate. */
  | { readonly type: 'unknown'; readonly endedTasks: number }
  /** There is no forecast for gangs. */
  | { readonly type: 'gang' }
  /**
   * A 90 % prediction interval for the wait, in milliseconds. A bound is Infinity if too many simulations ended before
   * the framework got its resources.
   */
  | { readonly type: 'interval'; readonly fromMs: number; readonly toMs: number; readonly endedTasks: number }
);

/** How many agents are examined before the generator yields. */
const AGENTS_PER_STEP = 250;

/** The minimum number of ended tasks for a forecast. */
const MIN_ENDED = 5;

/**
 * The number of simulations for one forecast. Each simulation picks a random end time for every running task. With many
 * tasks there are fewer simulations, so that about `MAX_DRAWS` end times are picked in total.
 */
const FUTURES = 100;
const MIN_FUTURES = 20;
const MAX_DRAWS = 500_000;

/** The work limit of a forecast: the number of task ends and filter expiries that it may simulate. */
const MAX_WAKEUPS = 40_000;
/** Limits the number of share comparisons in a forecast. All clients are compared whenever a simulated task ends. */
const MAX_COMPARISONS = 1_000_000;

/** The predicted interval omits this fraction of the shortest simulated waits, and the same fraction of the longest. */
const OUTSIDE = 0.05;
/**
 * The factor that widens the predicted interval, because the future may differ from the past: 30 to 60 s becomes 20 to
 * 90 s. `mete sim --forecasts` measures how many real waits fall into the widened interval.
 */
const MARGIN = 1.5;

/**
 * How far a simulation looks ahead, as a multiple of the longest simulated time so far. If earlier simulations covered
 * at most 10 minutes, the next one saves work by ignoring the ends of running tasks that are over 30 minutes away.
 */
const HORIZON = 3;

export interface ForecastOptions extends CopyOptions {
  /** For each agent that the framework has declined: when the offer filter expires. Keyed by agent id. */
  readonly refusedUntil?: ReadonlyMap<string, number>;
}

/** Forecasts the framework's wait; null if it wants no offers in these roles. Yields often, so the caller can pause. */
export function* forecastWait(state: MasterState, options: ForecastOptions): Generator<'', Forecast | null> {
  const { framework, nowMs, refusedUntil } = options;
  const cluster = yield* copyCluster(state, options);
  const subjects = cluster.clients.filter(({ isSubject }) => isSubject);
  const [subject] = subjects;
  if (subject === undefined) return null;
  const { source, needs } = subject.wants;
  const about = { source, needs: needs.map(({ amounts }) => amounts) };
  const never = yield* obstacleTo(cluster, subjects);
  if (never !== null) return { ...about, ...never };
  if (subject.wants.isGang) return { ...about, type: 'gang' };
  const refused = new Map<number, number>();
  cluster.agents.forEach(({ id }, at) => {
    const untilMs = refusedUntil?.get(id);
    if (untilMs !== undefined) refused.set(at, Math.max(0, untilMs - nowMs));
  });
  const maxWakeups = Math.min(MAX_WAKEUPS, MAX_COMPARISONS / cluster.clients.length) / MIN_FUTURES;
  const openAgents = yield* openAgentsOf(cluster, maxWakeups);
  const simulated = { cluster, refused, openAgents, maxWakeups, wakeups: 0, reachedMs: 1 };
  const waits = yield* simulateWaits(simulated, nameSalt(framework.id));
  const [fromMs, toMs] = [OUTSIDE, 1 - OUTSIDE].map((share) => waits[Math.floor(share * waits.length)]!);
  const { endedTasks } = cluster;
  if (endedTasks < MIN_ENDED && toMs! > 0) return { ...about, type: 'unknown', endedTasks };
  return { ...about, type: 'interval', fromMs: fromMs! / MARGIN, toMs: toMs! * MARGIN, endedTasks };
}

/**
 * Finds the agents that have room for a waiting task right now. Returns at most `limit` agents, because every
 * simulation tries every client on each agent. If there are too many, prefers those with room for the framework that
 * the forecast is for.
 */
function* openAgentsOf({ agents, clients, free, kinds }: Cluster, limit: number): Generator<'', number[]> {
  const needs = clients.flatMap((client) => client.needs);
  const own = clients.flatMap((client) => (client.isSubject ? client.needs : []));
  const open: number[] = [];
  const ofSubject: number[] = [];
  for (let agent = 0; agent < agents.length; agent++) {
    const from = agent * kinds.length;
    const has = (amount: number, kind: number): boolean => {
      return amount <= free.unreserved[from + kind]! + free.reserved[from + kind]!;
    };
    if (needs.some((need) => need.every(has))) open.push(agent);
    if (own.some((need) => need.every(has))) ofSubject.push(agent);
    if (agent % AGENTS_PER_STEP === AGENTS_PER_STEP - 1) yield '';
  }
  return open.length <= limit ? open : [...new Set([...ofSubject, ...open])].slice(0, Math.ceil(limit));
}

/** Simulates many futures, and returns their waits in ascending order. */
function* simulateWaits(subject: Subject, seed: number): Generator<'', number[]> {
  const { length } = subject.cluster.tasks;
  const futures = Math.max(MIN_FUTURES, Math.min(FUTURES, Math.floor(MAX_DRAWS / (length + 1))));
  const waits: number[] = [];
  let horizonMs = Infinity;
  while (waits.length < futures && (waits.length < MIN_FUTURES || subject.wakeups < subject.maxWakeups * MIN_FUTURES)) {
    waits.push(yield* simulateFuture(subject, seed + waits.length, horizonMs));
    if (waits.length > 1) horizonMs = HORIZON * subject.reachedMs;
    yield '';
  }
  return waits.sort((a, b) => a - b);
}

/** The reason why none of the framework's tasks could ever run; null if at least one could. */
function* obstacleTo(cluster: Cluster, subjects: readonly Client[]): Generator<'', Never | null> {
  let first: Never | null = null;
  for (const client of subjects) {
    for (let need = 0; need < client.needs.length; need++) {
      const never = yield* neverOf(cluster, client, need);
      if (never === null) return null;
      first ??= never;
    }
  }
  return first;
}

/** Why the task `client.needs[which]` could not run even on an idle cluster; null if it could. */
function* neverOf(
  { empty, kinds, names, agents, shares }: Cluster,
  client: Client,
  which: number,
): Generator<'', Never | null> {
  const { role } = client;
  const need = client.needs[which]!;
  const never = (reason: Never['reason'], kind: number): Never => {
    return { type: 'never', reason, role, name: kinds[kind] ?? '', milli: need[kind] ?? 0 };
  };
  const unknown = [...client.wants.needs[which]!.amounts].find(([name]) => !names.has(name));
  if (unknown !== undefined) return { type: 'never', reason: 'agents', role, name: unknown[0], milli: unknown[1] };
  const most = new Float64Array(kinds.length);
  let isAnySuitable = false;
  let isEnoughElsewhere = false;
  for (let agent = 0; agent < agents.length; agent++) {
    if (agent % AGENTS_PER_STEP === AGENTS_PER_STEP - 1) yield '';
    const has = kinds.map((_, kind) => {
      const at = agent * kinds.length + kind;
      return empty.unreserved[at]! + empty.reserved[at]!;
    });
    const isEnough = has.every((amount, kind) => amount >= need[kind]!);
    if (!client.suits(agent, which)) {
      isEnoughElsewhere ||= isEnough && !client.mayUse(agent);
      continue;
    }
    isAnySuitable = true;
    if (isEnough) {
      const forbidden = shares.forbidden(role, need);
      return forbidden === undefined ? null : never('quota', kinds.indexOf(forbidden));
    }
    has.forEach((amount, kind) => (most[kind] = Math.max(most[kind]!, amount)));
  }
  if (!isAnySuitable || isEnoughElsewhere) return never('unsuitable', 0);
  const missing = kinds.findIndex((_, kind) => need[kind]! > most[kind]!);
  return never('agents', missing < 0 ? need.findIndex((amount) => amount > 0) : missing);
}
