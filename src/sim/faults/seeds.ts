/**
 * Runs many seeds and reports the first violation: its seed, how to reproduce it, and a minimal plan that still fails.
 */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import type { Names } from '../scenarios/names.js';
import { createPlan, type Plan } from './plan.js';
import { runPlan, type RunResult } from './run-plan.js';
import { summarize } from '../scenarios/summaries.js';

export interface SeedsOptions {
  readonly firstSeed: number;
  readonly runs: number;
  readonly engine: EngineFactory;
  /** Makes the plan of a seed; default: `createPlan`. */
  readonly planOf?: (seed: number) => Plan;
  /** Called after each run: whether to continue. */
  readonly goesOn?: () => boolean;
  /** Called after each run. */
  readonly progress?: (seed: number, result: RunResult) => void;
}

export interface Breach {
  readonly seed: number;
  readonly failure: string;
  /** The plan without parts that are not needed for the failure. */
  readonly plan: Plan;
  readonly shrunkFailure: string;
}

export interface SeedsResult {
  readonly runs: number;
  readonly events: number;
  readonly tasks: number;
  readonly virtualMs: number;
  readonly ends: Readonly<Record<string, number>>;
  readonly breach: Breach | null;
}

export function runSeeds(options: SeedsOptions): SeedsResult {
  const { firstSeed, runs, engine, planOf = createPlan } = options;
  const ends: Record<string, number> = {};
  let events = 0;
  let tasks = 0;
  let virtualMs = 0;
  let run = 0;
  do {
    const seed = firstSeed + run++;
    const plan = planOf(seed);
    const result = runPlan(plan, { engine });
    options.progress?.(seed, result);
    events += result.events;
    tasks += result.tasks;
    virtualMs += result.virtualMs;
    for (const [state, count] of Object.entries(result.ends)) ends[state] = (ends[state] ?? 0) + count;
    if (result.failure === null) continue;
    const small = shrinkPlan(plan, result.failure, engine);
    const shrunkFailure = runPlan(small, { engine }).failure ?? '';
    const breach = { seed, failure: result.failure, plan: small, shrunkFailure };
    return { runs: run, events, tasks, virtualMs, ends, breach };
  } while (run < runs && options.goesOn?.() !== false);
  return { runs: run, events, tasks, virtualMs, ends, breach: null };
}

/** Describes a violation for the terminal. */
export function describeBreach(breach: Breach): string {
  const { plan } = breach;
  const faults = plan.faults.map(({ type, atMs, forMs, target }) => `${type}@${atMs}ms/${forMs}ms#${target}`);
  const command = `mete sim${plan.master.preemption === undefined ? '' : ' --preemption'} --seed ${breach.seed}`;
  return [
    `seed ${breach.seed}: ${breach.failure}`,
    `  reproduce: ${command} --runs 1; with all messages: ${command} --trace`,
    `  minimal: ${plan.agents.length} agents, ${plan.frameworks.map((f) => `${f.name} (${f.policy})`).join(', ')},`,
    `  faults: ${faults.length === 0 ? 'none' : faults.join(', ')}`,
    `  its failure: ${breach.shrunkFailure}`,
  ].join('\n');
}

const RAW_NAMES: Names = {
  agent: (id) => id ?? '?',
  framework: (id) => id ?? '?',
  offer: (id) => id,
  learn: () => undefined,
};

/**
 * Runs one seed and prints every message, fault and closed connection; if an invariant is violated, of the minimal
 * plan. Returns the violation, or null.
 */
export function traceRun(
  seed: number,
  engine: EngineFactory,
  print: (line: string) => void,
  planOf = createPlan,
): string | null {
  const plan = planOf(seed);
  const { failure } = runPlan(plan, { engine });
  const traced = failure === null ? plan : shrinkPlan(plan, failure, engine);
  const lines: string[] = [];
  const result = runPlan(traced, {
    engine,
    log: (line) => lines.push(`*** ${line}`),
    watch: {
      delivered: (from, to, message) => lines.push(`${from.name} -> ${to.name}  ${summarize(message, RAW_NAMES)}`),
      lost: (from, to, message, why) => {
        lines.push(`${from.name} -> ${to.name}  ${summarize(message, RAW_NAMES)}  (${why})`);
      },
      closed: (owner, other, reason) => lines.push(`${owner.name} || ${other.name}  ${reason}`),
    },
  });
  for (const line of lines) if (!/ {2}(PING|PONG|HEARTBEAT)( {2}\(.*\))?$/.test(line)) print(line);
  return result.failure;
}

const MAX_SHRINK_RUNS = 200;

/** Normalizes a failure by removing values that differ between runs: equal failures probably have the same cause. */
export function failureKind(failure: string): string {
  const what = failure.replace(/^at \S+ ms/, '').replace(/\{.*\}/, '');
  return what.replace(/[a-z]\d+(-\w+)?/g, 'x').replace(/[\d.]+/g, 'n').slice(0, 100);
}

/**
 * Minimizes a plan: removes faults, frameworks, agents and tasks one after the other while the failure stays the same.
 */
export function shrinkPlan(plan: Plan, failure: string, engine: EngineFactory): Plan {
  const kind = failureKind(failure);
  let best = plan;
  let runs = 0;
  const keep = (candidate: Plan): boolean => {
    if (runs++ >= MAX_SHRINK_RUNS) return false;
    const { failure: other } = runPlan(candidate, { engine });
    if (other === null || failureKind(other) !== kind) return false;
    best = candidate;
    return true;
  };
  for (let improved = true; improved && runs < MAX_SHRINK_RUNS; ) {
    improved = false;
    for (const key of ['faults', 'frameworks', 'agents'] as const) {
      for (let i = best[key].length - 1; i >= 0; i--) {
        const list = best[key].filter((_, at) => at !== i);
        if (keep({ ...best, [key]: list })) improved = true;
      }
    }
    const halved = best.frameworks.map((framework) => ({ ...framework, backlog: (framework.backlog ?? 0) >> 1 }));
    if (best.frameworks.some((framework) => (framework.backlog ?? 0) > 1)) {
      if (keep({ ...best, frameworks: halved })) improved = true;
    }
  }
  return best;
}
