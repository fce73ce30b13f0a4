/** The scenarios that submit jobs over HTTP, as `sbatch` and `mete run --detach` do. */
import type { Scenario, ScenarioParameters } from '../scenario-types.js';

const COMMON = ['agents', 'agentResources', 'racks', 'durationMs', 'linkDrops', 'masterFlag', 'jobPrincipals'] as const;

const GENERATED = [
  ...COMMON,
  ...([
    'jobUsers',
    'rate',
    'arrivals',
    'growth',
    'stepMs',
    'tasks',
    'jobTasks',
    'taskLengthMs',
    'lengthSpread',
  ] as const),
  ...(['taskCpus', 'taskMem', 'gangs', 'priorities', 'warmUpMs', 'restartAtMs'] as const),
];

const QUEUED = [...COMMON, 'jobCount', 'jobUsers', 'jobLimits', 'taskLengthMs', 'gangs'] as const;

/** The timeout of scenarios that end by themselves. */
const LONG_MS = 600_000;

/** `base`: the parameters that these scenarios do not set. */
export function jobScenarios(base: ScenarioParameters): Record<string, Scenario> {
  const cluster = { ...base, agentResources: 'cpus:16;mem:65536;ports:[21100-21999]', mix: 'batch:1', jobUsers: 50 };
  const large = { ...cluster, agents: 1000, warmUpMs: 0 };
  const queued = { ...large, jobCount: 10_000, jobLimits: 0.8, taskLengthMs: 10_000 };
  return {
    jobs: {
      about: 'single jobs at a steady rate, each in its own request',
      jobs: { script: null, kind: 'rate', parameters: GENERATED },
      parameters: { ...cluster, rate: 200, jobTasks: 1 },
    },
    'job-array': {
      about: 'one array of 100,000 instances of 3 s',
      jobs: { script: null, kind: 'backlog', parameters: GENERATED },
      parameters: {
        ...large,
        rate: 10_000_000,
        tasks: 100_000,
        jobTasks: 100_000,
        taskLengthMs: 3000,
        taskCpus: 1,
        taskMem: 128,
        durationMs: LONG_MS,
      },
    },
    'job-submit': {
      about: '16 clients submit jobs to a full cluster with a backlog, each as fast as it gets responses',
      jobs: { script: 'submit', kind: 'requests', parameters: QUEUED },
      parameters: { ...queued, durationMs: 5000 },
    },
    'job-backlog': {
      about: '10,000 jobs of 50 users wait; a new one is submitted for each that starts',
      jobs: { script: 'backlog', kind: 'backlog', parameters: QUEUED },
      parameters: queued,
    },
    'job-gangs': {
      about: 'as job-backlog, but 5 % of the jobs are gangs',
      jobs: { script: 'backlog', kind: 'backlog', parameters: QUEUED },
      parameters: { ...queued, gangs: 0.05 },
    },
    'job-services': {
      about: '1,000 services of 10 instances start, and get a rolling update',
      jobs: { script: 'services', kind: 'requests', parameters: [...COMMON, 'jobCount'] },
      parameters: { ...large, jobCount: 1000, durationMs: LONG_MS },
    },
    'job-restart': {
      about: 'the master is killed and restarted while 50,000 jobs wait: time until a job starts',
      jobs: { script: 'restart', kind: 'requests', parameters: QUEUED },
      parameters: { ...queued, jobCount: 50_000, restartAtMs: 1, durationMs: LONG_MS },
    },
    'job-join': {
      about: "the master's CPU time for a new agent while 10,000 jobs wait",
      jobs: { script: 'join', kind: 'requests', parameters: QUEUED },
      parameters: { ...queued, durationMs: LONG_MS },
    },
    'job-reads': {
      about: 'the requests of squeue, mete jobs, mete why and the web UI while 10,000 jobs wait',
      jobs: { script: 'reads', kind: 'requests', parameters: QUEUED },
      parameters: { ...queued, durationMs: LONG_MS },
    },
  };
}
