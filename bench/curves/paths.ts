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
  /** Per second, ascending. */
  readonly rates: readonly number[];
  /** Of `mete load`. */
  readonly flags: readonly string[];
}

/** Each task has another command, and a framework launches one task on an offer. */
const SINGLE = '--mix ci:20 --job-tasks 1 --task-length 1secs --length-spread 0.2 --task-mem 32'.split(' ');

export const PATHS: readonly Path[] = [
  {
    name: 'bulk',
    title: 'Equal tasks in bulk',
    work: 'tasks',
    agents: 5000,
    rates: [4000, 8000, 16_000, 32_000],
    flags: ['steady'],
  },
  {
    name: 'single',
    title: 'Each task on its own offer',
    work: 'tasks',
    agents: 15_000,
    rates: [500, 1000, 2000, 4000],
    flags: ['steady', ...SINGLE],
  },
  {
    name: 'v1',
    title: 'The v1 API with JSON',
    work: 'tasks',
    agents: 5000,
    rates: [1000, 2000, 4000, 8000],
    flags: ['steady', '--api', 'json'],
  },
  {
    name: 'jobs',
    title: 'Single stored jobs with TLS',
    work: 'jobs',
    agents: 1000,
    rates: [30, 75, 150, 400, 1000],
    flags: ['jobs'],
  },
];

/** One run of one contender. */
export interface RunPlan {
  readonly path: Path;
  readonly contender: Contender;
  readonly rate: number;
  readonly seed: number;
  readonly warmUpMs: number;
  /** Including the warm-up. */
  readonly durationMs: number;
}
