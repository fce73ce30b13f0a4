/**
 * What happened in the last hour, for the charts of the web UI: use by role, waiting frameworks, offers and ended
 * tasks, in samples. Memory is bounded by the number of samples and of roles in each.
 */
import { fromMilli } from '../../resources/amount.js';
import type { HistoryJson } from '../../protocol/master-responses.js';
import { TERMINAL_STATES } from '../core/counters.js';
import { allocationsIn } from '../core/frameworks/roles.js';
import type { Framework, MasterState } from '../core/state.js';

/** Time between two samples. */
export const SAMPLE_MS = 10_000;

const SAMPLES = 360;

/** Roles of a sample; the use of all others is one sum. */
const ROLES_PER_SAMPLE = 12;

/** Roles in a response. */
const SHOWN_ROLES = 5;

interface Sample {
  readonly atMs: number;
  /** Cpus of all agents, and of tasks and executors by top-level role. */
  readonly total: number;
  readonly used: ReadonlyMap<string, number>;
  /** Cpus of the roles that are not in `used`. */
  readonly rest: number;
  readonly waiting: number;
  /** Tasks in the stated demand of frameworks. */
  readonly waitingTasks: number;
  /** Totals since the start of the master. */
  readonly offers: number;
  readonly ended: number;
  readonly failed: number;
}

export interface RecentUse {
  /** Takes a sample. */
  record(state: MasterState, atMs: number): void;
  /** The response of /history; the use of roles that are not visible is in `others`. */
  view(isVisible: (role: string) => boolean): HistoryJson;
}

/** Non-revocable cpus of tasks and executors by top-level role, in thousandths. */
function usedByRole(state: MasterState): Map<string, number> {
  const used = new Map<string, number>();
  for (const [role, resources] of allocationsIn(state)) {
    const top = role.split('/', 1)[0]!;
    used.set(top, (used.get(top) ?? 0) + resources.nonRevocable().get('cpus'));
  }
  return used;
}

/**
 * Whether a framework wants offers and has none. One without work should suppress them, unless it has been offered all
 * that it states.
 */
function isWaiting(state: MasterState, framework: Framework): boolean {
  const { active, roles, suppressedRoles, offers } = framework;
  if (!active || offers.size > 0) return false;
  const isMet = (role: string): boolean => state.allocator.queue.wantedTasks({ frameworkId: framework.id, role }) === 0;
  return [...roles].some((role) => !suppressedRoles.has(role) && !isMet(role));
}

/** Tasks that a framework waits for in a role. An upper bound says nothing about their number. */
function waitingIn({ allocator }: MasterState, { id, upperBounds }: Framework, role: string): number {
  const client = { frameworkId: id, role };
  const bounds = upperBounds.get(role);
  if (bounds === undefined) return allocator.queue.wantedTasks(client) ?? 0;

  const requests = allocator.queue.demand(client, undefined).requests ?? [];
  return sumOf(requests.map(({ wanted }, at) => (bounds.includes(at) ? 0 : wanted)));
}

/** Tasks that frameworks have stated to wait for. */
function waitingTasks(state: MasterState): number {
  let sum = 0;
  for (const framework of state.frameworks.values()) {
    for (const role of framework.demandRoles) {
      if (framework.suppressedRoles.has(role)) continue;
      sum += waitingIn(state, framework, role);
    }
  }
  return sum;
}

function largest(used: ReadonlyMap<string, number>, count: number): [role: string, amount: number][] {
  return [...used].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1)).slice(0, count);
}

const sumOf = (values: Iterable<number>): number => [...values].reduce((sum, value) => sum + value, 0);

/** The increase of a total per second, at each sample but the first. */
function rates(samples: readonly Sample[], total: (sample: Sample) => number): number[] {
  return samples.slice(1).map((sample, i) => {
    const before = samples[i]!;
    const rate = (total(sample) - total(before)) / Math.max(1, (sample.atMs - before.atMs) / 1000);
    return Math.round(Math.max(0, rate) * 1000) / 1000;
  });
}

function viewSamples(samples: readonly Sample[], isVisible: (role: string) => boolean): HistoryJson {
  const shown = samples.slice(1);
  const sums = new Map<string, number>();
  for (const { used } of shown) for (const [role, cpus] of used) sums.set(role, (sums.get(role) ?? 0) + cpus);
  const visible = new Map([...sums].filter(([role, sum]) => sum > 0 && isVisible(role)));
  const names = largest(visible, SHOWN_ROLES).map(([role]) => role);
  const others = ({ used, rest }: Sample): number =>
    rest + sumOf([...used].filter(([role]) => !names.includes(role)).map(([, cpus]) => cpus));
  return {
    times: shown.map(({ atMs }) => atMs / 1000),
    cpus: {
      total: shown.map(({ total }) => fromMilli(total)),
      roles: names.map((name) => ({ name, used: shown.map(({ used }) => fromMilli(used.get(name) ?? 0)) })),
      others: shown.map((sample) => fromMilli(others(sample))),
    },
    waiting_frameworks: shown.map(({ waiting }) => waiting),
    waiting_tasks: shown.map((sample) => sample.waitingTasks),
    // Per second.
    offers: rates(samples, ({ offers }) => offers),
    ended_tasks: rates(samples, ({ ended }) => ended),
    failed_tasks: rates(samples, ({ failed }) => failed),
  };
}

export function createRecentUse(): RecentUse {
  const samples: Sample[] = [];
  return {
    record(state, atMs) {
      const all = usedByRole(state);
      const used = new Map(largest(all, ROLES_PER_SAMPLE));
      const { ended, total } = state.counters;
      const endedAll = sumOf(TERMINAL_STATES.map((taskState) => ended[taskState]));
      samples.push({
        atMs,
        total: total.nonRevocable.get('cpus') ?? 0,
        used,
        rest: sumOf(all.values()) - sumOf(used.values()),
        waiting: [...state.frameworks.values()].filter((framework) => isWaiting(state, framework)).length,
        waitingTasks: waitingTasks(state),
        offers: state.offers.serials,
        ended: endedAll,
        failed: endedAll - ended.TASK_FINISHED - ended.TASK_KILLED,
      });
      // One more than shown: rates need the sample before.
      if (samples.length > SAMPLES + 1) samples.shift();
    },
    view: (isVisible) => viewSamples(samples, isVisible),
  };
}

/** Takes samples of a running master. */
export function watchRecentUse(state: MasterState, nowMs: () => number): Pick<RecentUse, 'view'> & { stop(): void } {
  const recent = createRecentUse();
  const take = (): void => {
    if (state.electedMs !== null) recent.record(state, nowMs());
    timer = setTimeout(take, SAMPLE_MS).unref();
  };
  let timer = setTimeout(take, 0).unref();

  return { view: (isVisible) => recent.view(isVisible), stop: () => clearTimeout(timer) };
}
