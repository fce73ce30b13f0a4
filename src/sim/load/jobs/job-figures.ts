/** The figures that scenarios of jobs measure themselves, and their progress. */
import { valueText } from '../../../charts/units.js';

/** `subject`: how the answer of a test names the figure, before "takes 3 ms"; null: it leaves it out. */
export const JOB_FIGURES = {
  retriedRequests: { about: 'retried requests', unit: '', subject: null },
  gangsStarted: { about: 'gangs started', unit: '', subject: null },
  servicesUpMs: { about: 'all services run after', unit: 'ms', subject: 'starting all services' },
  servicesUpdateMs: { about: 'rolling update of all', unit: 'ms', subject: 'a rolling update of all' },
  jobsAnswerMs: { about: 'jobs are readable after', unit: 'ms', subject: null },
  joinCpuMs: { about: 'CPU time per new agent', unit: 'ms', subject: "the master's work for a new agent" },
  queueCpuMs: { about: 'squeue: CPU time', unit: 'ms', subject: null },
  queueMs: { about: 'squeue: under load', unit: 'ms', subject: 'squeue under load' },
  queueOneCpuMs: { about: 'squeue -j: CPU time', unit: 'ms', subject: null },
  queueOneMs: { about: 'squeue -j: under load', unit: 'ms', subject: null },
  listCpuMs: { about: 'mete jobs: CPU time', unit: 'ms', subject: null },
  listMs: { about: 'mete jobs: under load', unit: 'ms', subject: 'mete jobs' },
  whyCpuMs: { about: 'mete why: CPU time', unit: 'ms', subject: null },
  whyMs: { about: 'mete why: under load', unit: 'ms', subject: 'mete why' },
  overviewCpuMs: { about: 'overview: CPU time', unit: 'ms', subject: null },
  overviewMs: { about: 'overview: under load', unit: 'ms', subject: null },
} as const;

export type JobFigure = keyof typeof JOB_FIGURES;

export type JobFigures = Readonly<Partial<Record<JobFigure, number>>>;

export interface JobProgress {
  /** `running`: the scenario lasts as long as the test. `unfinished`: it has an end, which is `done`. */
  readonly phase: 'preparing' | 'running' | 'unfinished' | 'done';
  readonly figures: JobFigures;
  /** Why the scenario cannot go on. */
  readonly failure?: string;
}

/** The facts of a test of jobs; none for other tests. */
export function jobFacts(
  figures: JobFigures | undefined,
  steady: Readonly<Record<string, number>>,
): [name: string, value: string][] {
  if (figures === undefined) return [];

  const { jobsPerSecond = 0, masterJobMs = NaN } = steady;
  const own = Object.entries(JOB_FIGURES).flatMap(([name, { about, unit }]): [string, string][] => {
    const value = figures[name as JobFigure];
    return value === undefined ? [] : [[about, valueText(value, unit)]];
  });
  const accepted = `${valueText(jobsPerSecond, 'jobs/s')}; CPU time of the master per job ${valueText(masterJobMs, 'ms')}`;
  return [...own, ['jobs accepted', jobsPerSecond > 0 ? accepted : 'none']];
}
