/** What the benchmarks of a whole master compare: the paths by which work reaches it, and the contenders on each. */
import type { ScenarioParameters } from '../../src/sim/load/scenario-types.js';
import { findScenario, type Setup } from '../../src/sim/load/scenarios.js';
import type { Api } from '../../src/sim/load/worker-context.js';

export const CONTENDERS = {
  native: { title: 'mete', color: '#0067b0' },
  typescript: { title: 'mete, TypeScript engine', color: '#d1570b' },
  relay: { title: 'bare relay', color: '#5b6675' },
  kubernetes: { title: 'Kubernetes', color: '#00875f' },
} as const;

export type Contender = keyof typeof CONTENDERS;

export interface Path {
  readonly name: string;
  readonly title: string;
  /** Jobs are stored on disk, and have a peer. */
  readonly work: 'tasks' | 'jobs';
  readonly agents: number;
  /** Per second, from `ratesFrom`. */
  readonly rates: readonly number[];
  /** Capacity is measured with so many tasks submitted and not started: enough to keep the servers busy. */
  readonly inFlight: number;
  /** Latency and CPU time are compared at this rate, which every contender holds on two cores. */
  readonly openRate: number;
  readonly api?: Api;
  /** Differences from the scenario `steady` or `jobs` of `mete load`. */
  readonly parameters?: Partial<ScenarioParameters>;
}

/** Each task has another command, and a framework launches one task on an offer. */
const SINGLE = { mix: 'ci:20', jobTasks: 1, taskLengthMs: 1000, lengthSpread: 0.2, taskMem: 32 };

/** The factor between the rates of two steps. */
const GROWTH = 2;

export function ratesFrom(first: number, steps: number): number[] {
  return Array.from({ length: steps }, (_, step) => first * GROWTH ** step);
}

export const PATHS: readonly Path[] = [
  {
    name: 'bulk',
    title: 'Equal tasks in bulk',
    work: 'tasks',
    agents: 5000,
    rates: ratesFrom(4000, 6),
    inFlight: 4000,
    openRate: 8000,
  },
  {
    name: 'single',
    title: 'Each task on its own offer',
    work: 'tasks',
    agents: 15_000,
    rates: ratesFrom(500, 6),
    inFlight: 256,
    openRate: 500,
    parameters: SINGLE,
  },
  {
    name: 'v1',
    title: 'The v1 API with JSON',
    work: 'tasks',
    agents: 5000,
    rates: ratesFrom(1000, 6),
    inFlight: 1000,
    openRate: 1000,
    api: 'json',
  },
  {
    name: 'jobs',
    title: 'Single stored jobs',
    work: 'jobs',
    agents: 1000,
    rates: ratesFrom(40, 7),
    inFlight: 128,
    openRate: 80,
  },
];

export function setupOf({ work, agents, parameters }: Path, rate: number, seed: number): Setup {
  const scenario = work === 'jobs' ? 'jobs' : 'steady';
  return { scenario, seed, parameters: { ...findScenario(scenario).parameters, ...parameters, agents, rate } };
}

/** Kubernetes runs only jobs. */
export function contendersOn({ work }: Path, contenders: readonly Contender[]): Contender[] {
  return contenders.filter((name) => name !== 'kubernetes' || work === 'jobs');
}
