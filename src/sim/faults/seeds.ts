/**
 * Runs many seeds and reports the first violation: its seed, how to reproduce it, and a minimal play that still fails.
 */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import type { Names } from '../scenarios/names.js';
import { createPlay, type Play } from './play.js';
import { runPlay, type RunResult } from './run-play.js';
import { summarize } from '../scenarios/summaries.js';

export interface SeedsOptions {
  readonly firstSeed: number;
  readonly runs: number;
  readonly engine: EngineFactory;
  /** Makes the play of a seed; default: `createPlay`. */
  readonly playOf?: (seed: number) => Play;
  /** Called after each run: whether to continue. */
  readonly goesOn?: () => boolean;
  /** Called after each run. */
  readonly progress?: (seed: number, result: RunResult) => void;
}

export interface Breach {
  readonly seed: number;
  readonly failure: string;
  /** The play without parts that are not needed for the failure. */
  readonly play: Play;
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
  const { firstSeed, runs, engine, playOf = createPlay } = options;
  const ends: Record<string, number> = {};
  let events = 0;
  let tasks = 0;
  let virtualMs = 0;
  let run = 0;
  do {
    const seed = firstSeed + run++;
    const play = playOf(seed);
    const result = runPlay(play, { engine });
    options.progress?.(seed, result);
    events += result.events;
    tasks += result.tasks;
    virtualMs += result.virtualMs;
    for (const [state, count] of Object.entries(result.ends)) ends[state] = (ends[state] ?? 0) + count;
    if (result.failure === null) continue;
    const small = shrinkPlay(play, result.failure, engine);
    const shrunkFailure = runPlay(small, { engine }).failure ?? '';
    const breach = { seed, failure: result.failure, play: small, shrunkFailure };
    return { runs: run, events, tasks, virtualMs, ends, breach };
  } while (run < runs && options.goesOn?.() !== false);
  return { runs: run, events, tasks, virtualMs, ends, breach: null };
}

/** Describes a violation for the terminal. */
export function describeBreach(breach: Breach): string {
  const { play } = breach;
  const faults = play.faults.map(({ type, atMs, forMs, target }) => `${type}@${atMs}ms/${forMs}ms#${target}`);
  const command = `mete sim${play.master.preemption === undefined ? '' : ' --preemption'} --seed ${breach.seed}`;
  return [
    `seed ${breach.seed}: ${breach.failure}`,
    `  reproduce: ${command} --runs 1; with all messages: ${command} --trace`,
    `  minimal: ${play.agents.length} agents, ${play.frameworks.map((f) => `${f.name} (${f.policy})`).join(', ')},`,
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
 * play. Returns the violation, or null.
 */
export function traceRun(
  seed: number,
  engine: EngineFactory,
  print: (line: string) => void,
  playOf = createPlay,
): string | null {
  const play = playOf(seed);
  const { failure } = runPlay(play, { engine });
  const traced = failure === null ? play : shrinkPlay(play, failure, engine);
  const lines: string[] = [];
  const result = runPlay(traced, {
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
  return what
    .replace(/[a-z]\d+(-\w+)?/g, 'x')
    .replace(/[\d.]+/g, 'n')
    .slice(0, 100);
}

/**
 * Minimizes a play: removes faults, frameworks, agents and tasks one after the other while the failure stays the same.
 */
export function shrinkPlay(play: Play, failure: string, engine: EngineFactory): Play {
  const kind = failureKind(failure);
  let best = play;
  let runs = 0;
  const keep = (candidate: Play): boolean => {
    if (runs++ >= MAX_SHRINK_RUNS) return false;
    const { failure: other } = runPlay(candidate, { engine });
    if (other === null || failureKind(other) !== kind) return false;
    best = candidate;
    return true;
  };
  for (let improved = true; improved && runs < MAX_SHRINK_RUNS;) {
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
