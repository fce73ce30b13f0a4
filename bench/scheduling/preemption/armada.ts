/** The trace as input of Armada's simulator: its files for `--clusters` and `--workloads`, as JSON. */
import { GPUS_PER_AGENT, type Job, tasksOf, WEEK_MS } from './philly-trace.js';

/** Armada rounds the memory of a node down to 100 Mi. With 8 Gi, jobs that need a whole node would never start. */
function resourcesOf(gpus: number): Record<string, string> {
  return { cpu: String(gpus), memory: `${1000 * gpus}Mi`, 'nvidia.com/gpu': String(gpus) };
}

function durationOf(ms: number): { seconds: number } {
  return { seconds: Math.round(ms / 1000) };
}

export function armadaCluster(agents: number): object {
  const nodeTemplates = [{ number: agents, totalResources: { resources: resourcesOf(GPUS_PER_AGENT) } }];
  return { clusters: [{ name: 'philly', pool: 'default', nodeTemplates }] };
}

function templateOf(job: Job, index: number): object {
  const { count, gpus } = tasksOf(job);
  return {
    jobSet: String(index),
    number: count,
    gangCardinality: count > 1 ? count : 0,
    // A preempted job keeps its place in the queue.
    queuePriority: index,
    priorityClassName: 'armada-preemptible',
    requirements: { resourceRequirements: { requests: resourcesOf(gpus) } },
    earliestSubmitTime: durationOf(job.atMs),
    // The simulator runs until all jobs have ended. What happens after the measured week does not count.
    runtimeDistribution: { minimum: durationOf(Math.min(job.lengthMs, 2 * WEEK_MS - job.atMs)) },
  };
}

export function armadaWorkload(jobs: readonly Job[]): object {
  const queues = [...new Set(jobs.map(({ group }) => group))].map((name) => {
    const jobTemplates = jobs.flatMap((job, index) => (job.group === name ? [templateOf(job, index)] : []));
    return { name, weight: 1, jobTemplates };
  });
  return { randomSeed: 1, queues };
}
