/** What the curves compare: the paths by which work reaches a master, and the contenders on each. */
export const CONTENDERS = {
  native: { title: 'mete', color: '#0067b0' },
  typescript: { title: 'mete, TypeScript engine', color: '#d1570b' },
  relay: { title: 'limit: bare relay', color: '#5b6675' },
  kubernetes: { title: 'Kubernetes', color: '#00875f' },
} as const;

export type Contender = keyof typeof CONTENDERS;

export interface Path {
  readonly name: string;
  readonly title: string;
  /** Jobs are stored on disk, use TLS, and have a peer. */
  readonly work: 'tasks' | 'jobs';
  readonly agents: number;
  /** Per second, from `ratesFrom`. */
  readonly rates: readonly number[];
  /** Of `mete load`. */
  readonly flags: readonly string[];
}

/** Each task has another command, and a framework launches one task on an offer. */
const SINGLE = '--mix ci:20 --job-tasks 1 --task-length 1secs --length-spread 0.2 --task-mem 32'.split(' ');

/** The factor between the rates of two steps. */
export const GROWTH = 2;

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
    flags: ['steady'],
  },
  {
    name: 'single',
    title: 'Each task on its own offer',
    work: 'tasks',
    agents: 15_000,
    rates: ratesFrom(500, 6),
    flags: ['steady', ...SINGLE],
  },
  {
    name: 'v1',
    title: 'The v1 API with JSON',
    work: 'tasks',
    agents: 5000,
    rates: ratesFrom(1000, 6),
    flags: ['steady', '--api', 'json'],
  },
  {
    name: 'jobs',
    title: 'Single stored jobs with TLS',
    work: 'jobs',
    agents: 1000,
    rates: ratesFrom(40, 7),
    flags: ['jobs'],
  },
];

/** One run of one contender: a step that warms up, and a step for each rate until one is not held. */
export interface RunPlan {
  readonly path: Path;
  readonly contender: Contender;
  readonly seed: number;
  readonly stepMs: number;
}

/** The rate of the step that warms up. */
export function warmUpRate({ rates }: Path): number {
  return rates[0]! / GROWTH;
}
