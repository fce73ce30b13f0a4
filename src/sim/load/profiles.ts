/**
 * Framework profiles: offer behavior and tasks. Services, continuous integration and dispatchers are those of Mesos'
 * benchmarks.
 */
import { invalid } from '../../base/errors.js';
import { HABITS } from '../workloads/model/habits.js';
import { MESOS_KINDS } from '../workloads/model/mesos-kinds.js';
import { DEFAULT_BEHAVIOR, type Need, type OfferBehavior } from '../workloads/model/workload.js';

export interface Profile {
  readonly about: string;
  readonly behavior: OfferBehavior;
  readonly need: Need;
  /** The tasks of each job need another size, up to twice `need`. */
  readonly hasManySizes?: boolean;
  /** Tasks per job. */
  readonly jobTasks: number;
  /** Infinity: until the test ends. */
  readonly lengthMs: number;
  /** Runs one task after the other, independent of the rate; its latency is reported separately. */
  readonly isProbe?: boolean;
}

const { service, ci, dispatcher } = MESOS_KINDS;

/** The kinds that differ only in how they handle offers have the same jobs. */
const SMALL_JOBS = { need: { cpus: 0.5, mem: 256 }, jobTasks: 10, lengthMs: 1000 };

/** The kinds of the scenario `mixed-tasks`. With one task per offer, the tasks spread over the agents. */
const SPREAD_JOBS = {
  behavior: { ...DEFAULT_BEHAVIOR, tasksPerOffer: 1 },
  need: { cpus: 2, mem: 4096 },
  jobTasks: 8,
  lengthMs: 20_000,
};

export const PROFILES: Readonly<Record<string, Profile>> = {
  batch: {
    about: 'many small tasks, answers offers at once',
    behavior: DEFAULT_BEHAVIOR,
    need: { cpus: 0.1, mem: 32 },
    jobTasks: 100,
    lengthMs: 1000,
  },
  service: {
    about: 'long-running tasks',
    behavior: { ...DEFAULT_BEHAVIOR, tasksPerOffer: service.tasksPerOffer },
    need: service.need,
    jobTasks: 100,
    lengthMs: Infinity,
  },
  ci: {
    about: 'few tasks, one per offer',
    behavior: { ...DEFAULT_BEHAVIOR, tasksPerOffer: ci.tasksPerOffer },
    need: ci.need,
    jobTasks: ci.tasks,
    lengthMs: 30_000,
  },
  dispatcher: {
    about: 'jobs of 20 tasks, five per offer',
    behavior: { ...DEFAULT_BEHAVIOR, tasksPerOffer: dispatcher.tasksPerOffer },
    need: dispatcher.need,
    jobTasks: dispatcher.tasks,
    lengthMs: 10_000,
  },
  greedy: {
    about: 'holds unused offers instead of declining them',
    behavior: { ...DEFAULT_BEHAVIOR, holdMs: Infinity, suppresses: false },
    need: { cpus: 1, mem: 1000 },
    jobTasks: 20,
    lengthMs: 10_000,
  },
  picky: {
    about: 'accepts one rack of ten, set as an offer constraint',
    behavior: { ...DEFAULT_BEHAVIOR, requiredAttribute: 'rack:r1' },
    need: { cpus: 0.1, mem: 32 },
    jobTasks: 20,
    lengthMs: 5000,
  },
  churn: {
    about: 'answers offers after a delay, and kills half of its tasks',
    behavior: {
      ...DEFAULT_BEHAVIOR,
      tasksPerOffer: 20,
      holdMs: 50,
      suppresses: false,
      refuseSeconds: 1,
      killShare: 0.5,
    },
    need: { cpus: 0.5, mem: 128 },
    jobTasks: 10,
    lengthMs: 5000,
  },
  equal: { ...SPREAD_JOBS, about: 'equal tasks, one per offer' },
  sizes: { ...SPREAD_JOBS, about: 'the same, but each job has a random size, up to twice this', hasManySizes: true },
  ports: {
    ...SPREAD_JOBS,
    about: 'as sizes, and each task takes a random port',
    behavior: { ...SPREAD_JOBS.behavior, takesPorts: true },
    hasManySizes: true,
  },
  probe: {
    about: 'one 10 s task every 10 s, with its latency reported separately',
    behavior: DEFAULT_BEHAVIOR,
    need: { cpus: 1, mem: 32 },
    jobTasks: 1,
    lengthMs: 10_000,
    isProbe: true,
  },
  ...Object.fromEntries(Object.entries(HABITS).map(([name, habit]) => [name, { ...habit, ...SMALL_JOBS }])),
};

/** Whether frameworks of this kind get the jobs that make up the rate. */
export function takesJobs({ isProbe, behavior }: Profile): boolean {
  return isProbe !== true && behavior.tasksPerOffer > 0;
}

export interface MixPart {
  readonly profile: string;
  readonly frameworks: number;
}

/** Parses `batch:20,ci:5`: profiles with their number of frameworks. Throws MeteError INVALID_ARGUMENT. */
export function parseMix(text: string): MixPart[] {
  return text.split(',').map((part) => {
    const [profile = '', count = '1'] = part.trim().split(':');
    if (Object.hasOwn(PROFILES, profile) && /^[1-9]\d{0,5}$/.test(count)) return { profile, frameworks: Number(count) };
    const hint = `write KIND:NUMBER, as batch:20,ci:5; the kinds are ${Object.keys(PROFILES).join(', ')}`;
    throw invalid('--mix', part, 'unknown kind of framework, or invalid number of frameworks', hint);
  });
}
