/** The metrics of jobs, from the state of their controllers. */
import { gauge, counter, type Metric, type Sample } from '../../platform/telemetry/typed-metrics.js';
import { awaitingCount, expectedCount, healthyCount } from '../core/lost-agents.js';
import { isService } from '../core/policies.js';
import { isOver, isStartable, type Job, roleOf } from '../core/state.js';
import { isFailing, isRefused } from '../core/view.js';
import type { FoundJob } from './found-job.js';

interface RoleFigures {
  jobs: number;
  refused: number;
  waiting: number;
  running: number;
  awaiting: number;
  stalledMs: number;
}

export interface JobFigures {
  readonly roles: ReadonlyMap<string, RoleFigures>;
  /** Those that have jobs. */
  readonly principals: ReadonlySet<string>;
  /** Those that are not stopped; the failing ones first, so that no limit drops them. */
  readonly services: readonly FoundJob[];
  readonly schedules: readonly FoundJob[];
}

/** Looks at each job once, and only at the instances of services and of jobs that may wait for an agent. */
export function jobFiguresOf(jobs: readonly FoundJob[], nowMs: number): JobFigures {
  const roles = new Map<string, RoleFigures>();
  const active = jobs.filter(({ job }) => !isOver(job));
  for (const { state, job } of active) {
    const role = roles.get(roleOf(job)) ?? { jobs: 0, refused: 0, waiting: 0, running: 0, awaiting: 0, stalledMs: 0 };
    roles.set(roleOf(job), role);
    role.jobs++;
    if (isRefused(state, job)) role.refused++;
    role.running += job.counts.running;
    role.awaiting += awaitingCount(state, job);
    if (job.counts.ready === 0 || !isStartable(job)) continue;

    role.waiting += job.counts.ready;
    role.stalledMs = Math.max(role.stalledMs, nowMs - Math.max(job.stored.changedMs, job.progressMs, job.endedMs));
  }

  const wanted = jobs.filter(({ job }) => job.stored.stopped !== true);
  const rank = ({ state, job }: FoundJob): number => (isFailing(state, job) ? 0 : 1);
  const services = wanted.filter(({ job }) => isService(job.stored.spec)).sort((a, b) => rank(a) - rank(b));
  const principals = new Set(jobs.flatMap(({ state }) => state.principal ?? []));
  return { roles, principals, services, schedules: wanted.filter(({ job }) => job.stored.spec.schedule !== undefined) };
}

type Source = { readonly jobs: JobFigures };

function byRole(name: string, help: string, valueOf: (role: RoleFigures) => number): Metric<Source> {
  return gauge(name, help, ['role'], ({ jobs }) => [...jobs.roles].map(([role, figures]) => [valueOf(figures), role]));
}

/** `job` is the label that Prometheus gives to a target. */
const OF_JOB = ['role', 'name'];

function each(kind: 'services' | 'schedules', valueOf: (found: FoundJob) => number): Metric<Source>['read'] {
  return ({ jobs }) =>
    jobs[kind].map((found): Sample => [valueOf(found), roleOf(found.job), found.job.stored.spec.name]);
}

function lastSuccessOf({ stored: { runs = [] } }: Job): number {
  return (runs.find(({ state }) => state === 'SUCCEEDED')?.endedMs ?? 0) / 1000;
}

/** A run that a user has stopped is no failure. */
function hasFailedLast({ stored: { runs = [] } }: Job): boolean {
  const last = runs.find(({ state }) => state !== 'RUNNING');
  return last !== undefined && last.state !== 'SUCCEEDED' && last.state !== 'STOPPED';
}

export const JOB_METRICS: readonly Metric<Source>[] = [
  byRole('mete_jobs_active', 'Jobs that have not ended.', ({ jobs }) => jobs),
  byRole(
    'mete_jobs_refused',
    'Jobs that may start no instances, as after the revocation of their owner, or if a restore has held them.',
    ({ refused }) => refused,
  ),
  byRole('mete_instances_running', 'Instances of jobs that run.', ({ running }) => running),
  byRole('mete_instances_waiting', 'Instances that wait for resources.', ({ waiting }) => waiting),
  byRole('mete_instances_awaiting_agent', 'Instances that wait for an unreachable agent.', ({ awaiting }) => awaiting),
  byRole(
    'mete_queue_wait_seconds',
    'Longest time for which a job has waited for resources since its last change, or the last end of its tasks.',
    ({ stalledMs }) => Math.max(0, stalledMs) / 1000,
  ),
  gauge(
    'mete_service_instances_wanted',
    'Instances that a service should have.',
    OF_JOB,
    each('services', ({ state, job }) => expectedCount(state, job)),
  ),
  gauge(
    'mete_service_instances_running',
    'Instances of a service that run.',
    OF_JOB,
    each('services', ({ job }) => job.counts.running),
  ),
  gauge(
    'mete_service_instances_healthy',
    'Instances of a service that are healthy. Those on silent agents do not count.',
    OF_JOB,
    each('services', ({ state, job }) => healthyCount(state, job)),
  ),
  gauge(
    'mete_service_failing',
    '1 while an instance of a service keeps crashing.',
    OF_JOB,
    each('services', ({ state, job }) => Number(isFailing(state, job))),
  ),
  counter(
    'mete_service_restarts_total',
    'Tasks of a service that have exited or were lost under this leader.',
    OF_JOB,
    each('services', ({ job }) => job.restarts ?? 0),
  ),
  gauge(
    'mete_schedule_failing',
    '1 if the last run of a schedule has failed, or was missed, skipped or replaced.',
    OF_JOB,
    each('schedules', ({ job }) => Number(hasFailedLast(job))),
  ),
  gauge(
    'mete_schedule_last_success_timestamp_seconds',
    'End of the last run of a schedule that succeeded; 0 if none of its last 20 runs did.',
    OF_JOB,
    each('schedules', ({ job }) => lastSuccessOf(job)),
  ),
];
