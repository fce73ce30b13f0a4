/** The names of the figures of a load test for people. JSON, pipes and `--until` use their keys. */
import type { FIGURES } from './figures.js';
import { type Latency, LATENCY_NAMES, PERCENTILE_NAMES } from './histograms.js';

export const LATENCY_TITLES: Readonly<Record<Latency, string>> = {
  offerLatencyMs: 'offer latency',
  startLatencyMs: 'launch to running',
  startupLatencyMs: 'submission to running',
  taskLatencyMs: 'task latency',
  probeLatencyMs: 'probe latency',
  submitLatencyMs: 'submission latency',
};

const FIGURE_TITLES: Readonly<Record<keyof typeof FIGURES, string>> = {
  submittedPerSecond: 'tasks submitted',
  launchesPerSecond: 'tasks launched',
  endsPerSecond: 'tasks ended',
  offersPerSecond: 'offers',
  offersPerTask: 'offers per task',
  waitingTasks: 'waiting tasks',
  liveTasks: 'running tasks',
  jobsPerSecond: 'jobs accepted',
  agentUse: 'cpus used by jobs',
  agents: 'agents',
  frameworks: 'frameworks',
  messagesPerSecond: 'messages',
  bytesPerSecond: 'traffic per second',
  clusterUse: 'cluster utilization',
  masterCpus: 'master CPUs',
  masterTaskMs: 'master CPU time per task',
  masterOfferMs: 'master CPU per offer',
  masterJobMs: 'master CPU time per job',
  masterRssBytes: 'master memory',
  masterQueue: 'events queued in master',
  masterLoopDelayMs: 'master event loop delay',
  masterPauseMs: 'longest pause of master',
  allocationMs: 'allocation cycle p99',
  generatorCpus: 'generator CPUs',
  generatorUse: 'generator utilization',
  generatorPauseMs: 'longest generator pause',
  generatorTaskMs: 'generator CPU per task',
  machineUse: 'machine CPU',
  generatorRssBytes: 'generator memory',
};

const TITLES: ReadonlyMap<string, string> = new Map([
  ...Object.entries(FIGURE_TITLES),
  ...LATENCY_NAMES.flatMap((name) =>
    PERCENTILE_NAMES.map(
      (rank) => [`${name}.${rank}`, `${LATENCY_TITLES[name]} ${rank.replace('999', '99.9')}`] as const,
    ),
  ),
]);

export function figureTitle(name: string): string {
  return TITLES.get(name) ?? name;
}
